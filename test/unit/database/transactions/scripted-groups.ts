// A coordinator with two groups that answer as a test says, and commands to run on it.
import { LeaderChanges, LeaderWaits } from "../../../../src/database/dispatch/index";
import { slotOfString } from "../../../../src/base/primitives/index";
import type { ByteString } from "../../../../src/base/primitives/index";
import { Coordinator } from "../../../../src/database/transactions/index";
import { EvaluatorStatistics, notReady } from "../../../../src/database/kv/index";
import type { Evaluator, NotReady, Session, Site } from "../../../../src/database/kv/index";
import type {
  TransactionCommand,
  TransactionEnd,
  TransactionOutcome,
  TransactionRequest,
} from "../../../../src/database/transactions/index";
import { ValueEncoding, ValueType, encodeValueHeader } from "../../../../src/storage/engine/index";
import { TestClock, TestScheduler } from "../kv/kv-node";

type Kind = TransactionRequest["kind"];
type Requested<K extends Kind> = Extract<TransactionRequest, { kind: K }>;

export const STEP_MS = 50;
export const CLOCK = { ms: 1000, counter: 5 };
export const DONE: TransactionOutcome = { kind: "done", clock: CLOCK };

/** A string that expires at the given time. */
export function stored(rest: ByteString, expiryMs = 0): ByteString {
  const { inline } = ValueEncoding;
  const version = { versionMs: 1, versionCounter: 1 };
  return encodeValueHeader({
    type: ValueType.string,
    encoding: inline,
    expiryMs,
    ...version,
    length: rest.length,
    rest,
  });
}

/** Slot n belongs to group n % 2 + 1. */
export class Groups {
  readonly scheduler = new TestScheduler();
  readonly clock = new TestClock();
  readonly sites: Site[] = [1, 2].map((group) => ({ group, leader: 1, term: 1, evaluator: undefined }));
  readonly requests: { readonly group: number; readonly request: TransactionRequest }[] = [];
  readonly values = new Map<ByteString, ByteString>();
  readonly clocks = new Map([[2, { ms: 5000, counter: 0 }]]);
  /** Answers a request in place of the usual answer. */
  answer: (request: TransactionRequest, group: number) => TransactionOutcome | undefined = () => undefined;
  ended: TransactionEnd | undefined;
  readonly coordinator = new Coordinator({
    node: 1,
    processNumber: 9,
    leaderWaits: new LeaderWaits({
      nodeId: 9,
      clock: this.clock,
      changes: new LeaderChanges(this.scheduler),
    }),
    placement: {
      only: undefined,
      all: this.sites,
      groupOfOrderedKey: () => 1,
      siteOf: (slot) => this.sites[slot % 2]!,
    },
    clock: this.clock,
    scheduler: this.scheduler,
    statistics: new EvaluatorStatistics(),
    events: () => undefined,
    transport: {
      request: (_node, group, request, done) => {
        this.requests.push({ group, request });
        const outcome = this.answer(request, group) ?? this.usual(request, group);
        this.scheduler.atTurnEnd("evaluate", () => done(outcome));
      },
    },
  });

  private usual(request: TransactionRequest, group: number): TransactionOutcome {
    if (request.kind !== "read") return DONE;
    const headers = request.keys.map(({ userKey }) => this.values.get(userKey) ?? null);
    return { kind: "rows", clock: this.clocks.get(group) ?? CLOCK, headers, rows: [], ranges: [] };
  }

  run(command: TransactionCommand): void {
    this.ended = undefined;
    this.requests.length = 0;
    this.coordinator.run(command, (end) => {
      this.ended = end;
    });
    for (let turns = 0; turns < 500 && this.ended === undefined; turns++) {
      this.clock.monotonic += STEP_MS;
      this.scheduler.pass(STEP_MS);
    }
  }

  of<K extends Kind>(kind: K): readonly (Requested<K> & { readonly group: number })[] {
    return this.requests.flatMap(({ group, request }) =>
      request.kind === kind ? [{ ...(request as Requested<K>), group }] : [],
    );
  }
}

/** Keys of group 1 and group 2. */
export const [A, B] = [1, 2].map((group) =>
  ["a", "b", "c", "d"].find((key) => slotOfString(key) % 2 === group - 1),
) as [string, string];

export function commandOf(
  userKeys: readonly string[],
  evaluate: (session: Session) => NotReady | void,
): TransactionCommand {
  const command: TransactionCommand = {
    keys: userKeys.map((userKey) => ({ database: 0, userKey })),
    mustWait: false,
    mayWait: false,
    run(evaluator: Evaluator, replied: () => void): void {
      if (evaluate(evaluator.beginLatest()) === notReady)
        return evaluator.loadThen(() => command.run(evaluator, replied));
      const sequence = evaluator.finish();
      if (sequence === 0) replied();
      else evaluator.waitFor(sequence, { released: replied, lost: () => undefined });
    },
    drop: () => undefined,
  };
  return command;
}

export function set(session: Session, userKey: string, rest: string): void {
  const version = session.newVersion();
  const { inline } = ValueEncoding;
  const header = { type: ValueType.string, encoding: inline, expiryMs: 0, length: rest.length, rest };
  session.putHeader(0, userKey, { ...header, ...version });
}

export const setBoth = commandOf([A, B], (session) => {
  set(session, A, "1");
  set(session, B, "2");
});
