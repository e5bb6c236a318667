// The moves of one node: it serves their requests for the groups that it leads, and brings its own to other leaders.
import { Layout } from "../../../base/primitives/index";
import type { Pacer } from "../../../base/primitives/index";
import type { CallHandler, PeerCalls, PeerService } from "../../../database/dispatch/index";
import type { Evaluator, HlcTime, Site } from "../../../database/kv/index";
import { KeySet } from "../../../database/routing/index";
import type { BackupCalls } from "../backups/backup-calls";
import type { RoutePlacement } from "../catalog/route-placement";
import type { Surroundings } from "../surroundings";
import { CALL_FORMAT, MOVED_FORMAT, decodeMessage, encodeMessage } from "./move-messages";
import type {
  AnswerOf,
  Ask,
  CallName,
  Envelope,
  MoveStatus,
  RequestOf,
  MovedKeys,
  UntilAnswered,
} from "./move-messages";
import { MoveStatistics } from "./move-scope";
import type { MoveScope } from "./move-scope";
import { MoveSource } from "./move-source";
import { MoveTarget } from "./move-target";
import { findEmpty, findMiddle } from "./surveys";
import { Tenure } from "./tenure";
import { Throttle } from "./throttle";
import { Wiper } from "./wiper";
import type { CacheState } from "./wiper";

type MoveCall = { readonly head: Envelope; readonly body: Buffer };

/** `clock` is that of the answering group. */
type MoveReply = { readonly answer: unknown; readonly clock?: HlcTime | undefined };

const CLOCK = Layout.of({ ms: Layout.u48, counter: Layout.u16 });

export const MOVE_SERVICE: PeerService<MoveCall, MoveReply> = {
  name: "moves",
  codec: {
    encodeInput: ({ head, body }) => encodeMessage(CALL_FORMAT, head, body),
    decodeInput: (bytes) => decodeMessage(CALL_FORMAT, bytes) as MoveCall,
    encodeOutput: ({ answer, clock }) => encodeMessage(CALL_FORMAT, answer, clock && CLOCK.toMessage(clock)),
    decodeOutput(bytes) {
      const { head, body } = decodeMessage(CALL_FORMAT, bytes);
      return { answer: head, clock: CLOCK.ofMessage(body) };
    },
  },
};

export interface NodeMovesOptions
  extends Omit<Surroundings, "storage">, Pick<MoveScope, "storage" | "state"> {
  readonly placement: Pick<RoutePlacement, "all" | "hasSharedRows" | "owners" | "standby">;
  readonly calls: PeerCalls;
  readonly pacer: Pacer;
  /** A recovery is under way, so a target may have lost rows that its source takes for delivered. */
  readonly isRecovering?: () => boolean;
  readonly chunkBytes?: number | undefined;
}

const CHUNK_BYTES = 256 * 1024;
const TIMEOUT_MS = 10_000;
/** These read all keys of a group. */
const SLOW_CALLS: readonly CallName[] = ["findEmpty", "findMiddle", "sum"];
const MOVE_STEPS: readonly CallName[] = ["drive", "begin", "chunk", "validate", "own", "discard", "end"];
/**
 * A group that cannot follow the clock of these messages ignores them, so the move waits until the times agree. Otherwise some moments of the
 * archive would have the keys in neither group. The messages that abort a move always pass, and `own` forces its clock on the target.
 */
const ORDERED_REQUESTS: readonly CallName[] = ["drive", "begin", "chunk", "validate", "end"];
const ORDERED_ANSWERS: readonly CallName[] = ["begin", "chunk", "validate", "own"];
const NOTHING = Buffer.alloc(0);

export interface BackupServer {
  answer(
    scope: MoveScope,
    name: keyof BackupCalls,
    request: never,
    body: Buffer,
  ): Promise<unknown> | undefined;
}

interface LedGroup {
  readonly scope: MoveScope;
  readonly source: MoveSource;
  readonly target: MoveTarget;
  readonly wiper: Wiper;
  readonly cache: CacheState;
}

export class NodeMoves {
  readonly statistics = new MoveStatistics();
  /** Serves the requests of backups and restores. A node without a network has none. */
  backups: BackupServer | undefined;
  private readonly led = new Map<number, LedGroup>();
  private readonly throttle: Throttle;
  private isStopped = false;

  constructor(readonly options: NodeMovesOptions) {
    this.throttle = new Throttle(options.clock, options.pacer);
  }

  /** This node begins to lead a group, or goes on after a failed handover. */
  leads(group: number, evaluator: Evaluator): void {
    if (this.isStopped) return;
    const { scheduler, storage, logger, state, placement, chunkBytes = CHUNK_BYTES } = this.options;
    const { throttle, statistics, announce } = this;
    const ask: Ask = (...call) => this.askFor(evaluator, ...call);
    const before = this.led.get(group);
    before?.scope.tenure.end();
    for (const [other, { scope }] of this.led) if (!scope.tenure.evaluator.leads) this.led.delete(other);
    const tenure = new Tenure(evaluator, scheduler);
    const beforeRetry = (asked: number): Promise<void> =>
      tenure.wait((resume) => this.options.calls.changes.beforeRetry(this.siteOf(asked), resume));
    const calling = { ask, untilAnswered: this.untilAnswered, beforeRetry, announce };
    const scope = { group, tenure, storage, logger, throttle, statistics, state, chunkBytes, ...calling };
    const { leadershipTerm: term, ownership } = evaluator;
    const cache =
      before?.cache.term === term ? before.cache : { term, keys: ownership.row?.owned ?? KeySet.ALL };
    const wiper = new Wiper(scope, cache);
    const source = new MoveSource(scope);
    const target = new MoveTarget(scope, wiper, () => placement.hasSharedRows(group));
    this.led.set(group, { scope, source, target, wiper, cache });
    // A standby serves backups, but leaves the moves in its rows to the primary.
    if (ownership.row === undefined || placement.standby !== undefined) return;
    source.start();
    scheduler.atTurnEnd("evaluate", () => wiper.start());
  }

  /** From now on, this object leaves the storage alone. */
  stop(): void {
    this.isStopped = true;
    for (const { scope } of this.led.values()) scope.tenure.end();
  }

  /** For the work of group 1. */
  readonly ask: Ask = (...call) => this.askFor(this.options.placement.all[0]!.evaluator, ...call);

  readonly untilAnswered: UntilAnswered = (group, ask, check) =>
    this.options.calls.changes.untilAnswered(() => this.siteOf(group), ask, check);

  /** The clocks of both groups follow each other, so their logs agree on the order of the steps. */
  private async askFor<Name extends CallName>(
    asker: Evaluator | undefined,
    group: number,
    name: Name,
    request: RequestOf<Name>,
    body: Buffer = NOTHING,
  ): Promise<AnswerOf<Name>> {
    const site = this.siteOf(group);
    if (site === undefined || this.isStopped) return null;
    const reached = await this.options.calls.ask(site.leader, {
      service: MOVE_SERVICE,
      // The name decides the types of the request and its answer.
      input: { head: { group, name, request, clock: asker?.hlc.read() } as Envelope, body },
      here: ({ head }) => this.answer(head, body),
      whileLeading: site,
      timeoutMs: SLOW_CALLS.includes(name) ? undefined : TIMEOUT_MS,
    });
    if (typeof reached === "string") return null;
    const { answer, clock } = reached.output;
    const isOrdered =
      ORDERED_ANSWERS.includes(name) || (answer as Partial<MoveStatus> | null)?.kind === "moved";
    if (isOrdered && asker?.hlc.wouldLeap(clock?.ms ?? 0) === true) return null;
    asker?.hlc.follow(clock);
    return answer as AnswerOf<Name>;
  }

  private siteOf(group: number): Site | undefined {
    return this.options.placement.all.find((site) => site.group === group);
  }

  readonly serve: CallHandler<MoveCall, MoveReply> = ({ head, body }, done) =>
    void this.answer(head, body).then(done);

  /** Takes a broadcast. Returns false if it is not about a move. */
  receive(message: Buffer): boolean {
    if (message[0] !== MOVED_FORMAT) return false;
    this.options.placement.owners.hear(decodeMessage(MOVED_FORMAT, message).head as MovedKeys);
    return true;
  }

  private readonly announce = (moved: MovedKeys): void => {
    this.options.placement.owners.hear(moved);
    this.options.calls.broadcast(encodeMessage(MOVED_FORMAT, moved));
  };

  private async answer(envelope: Envelope, body: Buffer): Promise<MoveReply> {
    const group = this.led.get(envelope.group);
    if (group === undefined || group.scope.tenure.isOver) return { answer: null };
    if (this.options.isRecovering?.() === true && MOVE_STEPS.includes(envelope.name)) return { answer: null };
    const { hlc } = group.scope.tenure.evaluator;
    if (ORDERED_REQUESTS.includes(envelope.name) && hlc.wouldLeap(envelope.clock?.ms ?? 0))
      return { answer: null };
    hlc.follow(envelope.clock);
    // Keys leave only after a request. A leader may have got them without taking a chunk.
    const { cache, scope } = group;
    if (envelope.name !== "chunk")
      cache.keys = cache.keys.union(scope.tenure.evaluator.ownership.row?.owned ?? KeySet.EMPTY);
    const answer = await group.scope.tenure.settle(answerOf(group, envelope, body, this.backups));
    if (!group.scope.tenure.isOver) group.wiper.start();
    return { answer: answer ?? null, clock: hlc.read() };
  }
}

async function answerOf(
  { scope, source, target }: LedGroup,
  envelope: Envelope,
  body: Buffer,
  backups: BackupServer | undefined,
): Promise<unknown> {
  const { name } = envelope;
  // The name decides the type of the request.
  const request = envelope.request as never;
  if (name === "drive" || name === "end") return source[name](request);
  if (name === "findEmpty") return findEmpty(scope, envelope.request.keys);
  if (name === "findMiddle") return { key: await findMiddle(scope, envelope.request.keys) };
  if (name === "begin" || name === "chunk" || name === "validate" || name === "own" || name === "discard")
    return target[name](request, body);
  return backups?.answer(scope, name, request, body);
}
