// RENAME or COPY of a large value between two groups that this node leads. A transaction would carry all rows, and stop both groups meanwhile.
// So the rows are copied ahead, as an incarnation that no header names, and the command then only changes the headers, in one round:
//
//   first turn       the command finds a large value, and is taken back
//   source's group   watch the source, and pin a view
//   target's group   watch the target, and stage the rows in short long writes. Writers of both keys wait, and all others go on
//   both groups      the command runs again. If neither key has changed, it takes the staged version
//
// A lost leadership, a move or a flush counts as a change. The staged rows are garbage then, and the copy begins again.
import { slotOfString } from "../../../base/index";
import type { ByteString } from "../../../base/index";
import { OwnedView, PinnedReader, Watcher, answerOf, loaded } from "../../../kv/index";
import type { Evaluator, GroupSession, PinnedView, Steps } from "../../../kv/index";
import { changedHeader, hasElementRows } from "../../../storage/index";
import type { ValueHeader } from "../../../storage/index";
import { copyAllRows } from "../commands/keys/value-copy";
import { isPauseDue } from "../commands/many-arguments";
import { STEP_BYTES } from "../commands/pace";
import { elementsOf } from "../commands/strings/string-values";
import type { Command, Preparation } from "../table/context";
import type { StagedCopy, WantedCopy } from "../table/data-context";
import type { ExecutingClient } from "./executing-client";
import { ledSitesOf } from "./led-groups";
import { readOnlyRefusal } from "./read-only";

type Version = Pick<ValueHeader, "versionMs" | "versionCounter">;

const TRIES = 3;
/** One long write stages about this many rows. */
const ROWS_A_WRITE = 4000;
/** Two groups cannot share a round while one has a long write, for example. The command waits so long for a moment when they can. */
const JOIN = { polls: 100, pollMs: 5 } as const;
/** The command may wait for other things, or end with an error. Its rows are kept so long. */
const KEPT_MS = 5000;

/** Steps that copy the rows which the command has just asked for. It then runs again. Undefined if a transaction has to run it. */
export function copyAhead(client: ExecutingClient, command: Command): Steps | undefined {
  const { wantedCopy, stagedCopy } = client;
  if (wantedCopy === undefined) return undefined;
  const tries = (stagedCopy?.tries ?? 0) + 1;
  stagedCopy?.end();
  if (tries > TRIES) return undefined;
  const copy = new CopyAhead(client, command, wantedCopy, tries);
  client.stagedCopy = copy;
  return copy.run();
}

class CopyAhead implements StagedCopy {
  private readonly watcher = new Watcher(true);
  private readonly source: Evaluator;
  private readonly target: Evaluator;
  /** Set when all rows are staged. */
  private version: Version | undefined;
  private releaseRows: (() => void) | undefined;
  private cancelEnd: (() => void) | undefined;

  constructor(
    private readonly client: ExecutingClient,
    private readonly command: Command,
    private readonly wanted: WantedCopy,
    readonly tries: number,
  ) {
    this.source = this.evaluatorOf(wanted.from.key)!;
    this.target = this.evaluatorOf(wanted.to.key)!;
  }

  take({ from, to }: WantedCopy): Version | undefined {
    const { version, wanted } = this;
    const isSame = (one: WantedCopy["to"], other: WantedCopy["to"]): boolean =>
      one.logical === other.logical && one.key === other.key;
    if (version === undefined || !this.isValid || !isSame(from, wanted.from) || !isSame(to, wanted.to))
      return undefined;
    this.end();
    return version;
  }

  end(): void {
    this.version = undefined;
    this.watcher.end();
    this.releaseRows?.();
    this.releaseRows = undefined;
    this.cancelEnd?.();
    if (this.client.stagedCopy === this) this.client.stagedCopy = undefined;
  }

  *run(): Steps {
    const { client, wanted } = this;
    const { preparations, scheduler } = client.server;
    const reservations = [
      this.reservation(this.source, wanted.from),
      this.reservation(this.target, wanted.to),
    ];
    for (const each of reservations) preparations.add(each);
    try {
      this.version = yield* this.stageAll();
      for (let polls = 0; polls < JOIN.polls && this.isValid && !this.mayJoin; polls++)
        yield (resume) => void scheduler.after(JOIN.pollMs, resume);
    } finally {
      for (const each of reservations) {
        preparations.delete(each);
        for (const resume of each.waiters) scheduler.atTurnEnd("evaluate", resume);
      }
      this.cancelEnd = scheduler.after(KEPT_MS, () => this.end());
    }
  }

  private reservation(evaluator: Evaluator, { logical, key }: WantedCopy["to"]): Preparation {
    return { evaluator, databases: [logical], keys: new Set([key]), isContested: true, waiters: [] };
  }

  private evaluatorOf(key: ByteString): Evaluator | undefined {
    return this.client.placement.siteOf(slotOfString(key)).evaluator;
  }

  private get isValid(): boolean {
    const { source, target, wanted } = this;
    return (
      !this.watcher.touched &&
      source.available &&
      target.available &&
      source === this.evaluatorOf(wanted.from.key) &&
      target === this.evaluatorOf(wanted.to.key)
    );
  }

  private get mayJoin(): boolean {
    return !this.source.busy && !this.target.busy && ledSitesOf(this.client, this.command) !== undefined;
  }

  /** Returns undefined if the copy has become useless. */
  private *stageAll(): Steps<Version | undefined> {
    const { source, target, wanted } = this;
    const from = yield* this.within(source, (session) => this.watchSource(session));
    const to = from && (yield* this.within(target, (session) => this.watchTarget(session)));
    const view = to && (yield* answerOf<PinnedView | undefined>((done) => source.views.pin(done)));
    if (from === undefined || to === undefined || view === undefined) return undefined;
    try {
      const reader = new PinnedReader(new OwnedView(view), () => undefined);
      const rows: (readonly [key: ByteString, value: ByteString])[] = [];
      let bytes = 0;
      const put = (key: ByteString, value: ByteString): void => {
        rows.push([key, value]);
        bytes += key.length + value.length;
      };
      const prefix = elementsOf(from.database, wanted.from.key, from.header);
      const copies = elementsOf(to.database, wanted.to.key, to.version);
      for (const request of reader.during(copyAllRows({ put }, reader, from.header, prefix, copies))) {
        yield request;
        if (rows.length < ROWS_A_WRITE && bytes < STEP_BYTES) continue;
        if (!(yield* this.stage(rows.splice(0)))) return undefined;
        bytes = 0;
      }
      return (yield* this.stage(rows)) ? to.version : undefined;
    } finally {
      view.release();
    }
  }

  private *watchSource(session: GroupSession): Steps<{ database: number; header: ValueHeader } | undefined> {
    const database = this.watch(this.source, session, this.wanted.from);
    const header = yield* loaded(() => session.header(database, this.wanted.from.key));
    return header !== null && hasElementRows(header)
      ? { database, header: changedHeader(header, {}) }
      : undefined;
  }

  private *watchTarget(session: GroupSession): Steps<{ database: number; version: Version }> {
    const database = this.watch(this.target, session, this.wanted.to);
    // This deletes an expired key. Later, that would count as a change.
    yield* loaded(() => session.header(database, this.wanted.to.key));
    this.releaseRows = this.target.longWrites.keepStaged();
    return { database, version: session.newVersion() };
  }

  /** From the end of this long write on. Returns the physical database. */
  private watch(evaluator: Evaluator, session: GroupSession, { logical, key }: WantedCopy["to"]): number {
    const physical = session.database(logical);
    evaluator.watches.watch(this.watcher, { logical, userKey: key, physical, seen: null });
    return physical;
  }

  /** Also waits until the rows are applied. Other writes would wait behind a queue of them in the log. */
  private *stage(rows: readonly (readonly [ByteString, ByteString])[]): Steps<boolean> {
    const { target } = this;
    if ((yield* this.within(target, (session) => putRows(target, session, rows))) === undefined) return false;
    const { scheduler } = this.client.server;
    yield (resume) =>
      target.available ? target.views.locate(() => scheduler.atTurnEnd("evaluate", resume)) : resume();
    return true;
  }

  /** Runs a long write. Undefined if it has not happened, because the copy has become useless. */
  private *within<T>(evaluator: Evaluator, write: (session: GroupSession) => Steps<T>): Steps<T | undefined> {
    const { client, command } = this;
    const outcome: { result?: T } = {};
    const isWanted = (): boolean =>
      this.isValid && !client.isClosed && readOnlyRefusal(client, command, client.args) === undefined;
    function* steps(session: GroupSession): Steps {
      session.nameChanges(command.event);
      if (isWanted()) outcome.result = yield* write(session);
    }
    // Neither a long write nor the command may begin within a call of an evaluator.
    const { scheduler } = client.server;
    const sequence = yield* answerOf<number>((done) =>
      scheduler.atTurnEnd("evaluate", () =>
        evaluator.longWrites.run(steps, (given) => scheduler.atTurnEnd("evaluate", () => done(given))),
      ),
    );
    return sequence < 0 ? undefined : outcome.result;
  }
}

function* putRows(
  evaluator: Evaluator,
  session: GroupSession,
  rows: readonly (readonly [ByteString, ByteString])[],
): Steps<true> {
  for (const [at, [key, value]] of rows.entries()) {
    session.put(key, value);
    if (isPauseDue(at)) yield "pause";
  }
  // Watches do not hear of staged rows.
  yield evaluator.longWrites.stage;
  return true;
}
