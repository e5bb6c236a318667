// A command that makes a large value from keys of other groups that this node leads: RENAME, COPY, ZUNIONSTORE. A transaction would carry all rows,
// and stop these groups meanwhile. So the rows are staged ahead, as an incarnation that no header names, and the command then only changes headers:
//
//   first turn        the command finds that the value is large, and is taken back
//   sources' groups   watch the sources, and pin views
//   target's group    watch the target, and build the value in short long writes. Writers of these keys wait, and all others go on
//   all groups        the command runs again, in one round. If no key has changed, it takes the staged value
//
// A lost leadership, a move or a flush counts as a change. The staged rows are garbage then, and the work begins again.
import { slotOfString } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import {
  JoinedView,
  OwnedView,
  PinnedReader,
  Watcher,
  answerOf,
  loaded,
} from "../../../../database/kv/index";
import type {
  Announcement,
  Evaluator,
  GroupSession,
  ReadView,
  Reader,
  Steps,
} from "../../../../database/kv/index";
import { ReplyWriter } from "../../../../formats/resp/index";
import { keyPositions } from "../../table/command-keys";
import type { Command, Preparation } from "../../table/context";
import type { BuiltValue, StagedValue, WantedValue } from "../../table/data-context";
import type { Client } from "../client";
import { ledSitesOf } from "../routing/led-groups";
import { HOLD_MS } from "./prepared-writes";
import { readOnlyRefusal } from "../admission/read-only";

const TRIES = 3;
/** Two groups cannot share a round while one has a long write, for example. The command waits so long for a moment when they can. */
const JOIN = { polls: 100, pollMs: 5 } as const;
/** The command may wait for other things, or end with an error. Its rows are kept so long. */
const KEPT_MS = 5000;

/** Keys of one group and database. */
interface Reservation extends Preparation {
  readonly keys: Set<ByteString>;
}

/** Steps that stage the value which the command has just asked for. It then runs again. Undefined if a transaction has to run it. */
export function stageAhead(client: Client, command: Command): Steps | undefined {
  const { wantedValue, stagedValue } = client;
  if (wantedValue === undefined) return undefined;
  const tries = (stagedValue?.tries ?? 0) + 1;
  stagedValue?.end();
  if (tries > TRIES) return undefined;
  const value = new ValueAhead(client, command, wantedValue, tries);
  client.stagedValue = value;
  return value.run();
}

class ValueAhead implements StagedValue {
  private readonly watcher = new Watcher(true);
  private readonly target: Reservation;
  private readonly sources: Reservation[] = [];
  /** Tells the command from later ones of its client. */
  private readonly number: number;
  /** A key that expires changes without a write. */
  private firstExpiryMs = Infinity;
  private readonly announcements: Announcement[] = [];
  /** Set when all rows are staged. */
  private built: BuiltValue | undefined;
  private releaseRows: (() => void) | undefined;
  private cancelEnd: (() => void) | undefined;

  constructor(
    private readonly client: Client,
    private readonly command: Command,
    private readonly wanted: WantedValue,
    public tries: number,
  ) {
    const { args, database, replies } = client;
    this.number = replies.answeredCount;
    this.target = this.reservation(wanted.logical, args.string(wanted.keyAt));
    for (const at of keyPositions(command.spec, args).filter((each) => each !== wanted.keyAt)) {
      const key = args.string(at);
      const others = this.sources.find(({ evaluator }) => evaluator === this.evaluatorOf(key));
      if (others === undefined) this.sources.push(this.reservation(database, key));
      else others.keys.add(key);
    }
  }

  take(reader: Reader): BuiltValue | undefined {
    const { built, client } = this;
    const isCurrent = this.number === client.replies.answeredCount && reader.nowMs < this.firstExpiryMs;
    if (built === undefined || !isCurrent || !this.isValid) return undefined;
    for (const each of this.announcements) reader.announce(each);
    this.end();
    return built;
  }

  end(): void {
    this.built = undefined;
    this.watcher.end();
    this.releaseRows?.();
    this.releaseRows = undefined;
    this.cancelEnd?.();
    if (this.client.stagedValue === this) this.client.stagedValue = undefined;
  }

  *run(): Steps {
    const { preparations, scheduler } = this.client.server;
    const views: ReadView[] = [];
    for (const each of this.all) preparations.add(each);
    try {
      if (yield* this.watchAndPin(views)) yield* this.build(views);
      for (let polls = 0; polls < JOIN.polls && this.isValid && !this.mayJoin; polls++)
        yield (resume) => void scheduler.after(JOIN.pollMs, resume);
    } finally {
      for (const view of views) view.release();
      for (const each of this.all) {
        preparations.delete(each);
        for (const resume of each.waiters) scheduler.atTurnEnd("evaluate", resume);
      }
      this.cancelEnd = scheduler.after(KEPT_MS, () => this.end());
    }
  }

  private get all(): readonly Reservation[] {
    return [...this.sources, this.target];
  }

  private reservation(logical: number, key: ByteString): Reservation {
    const evaluator = this.evaluatorOf(key)!;
    return { evaluator, databases: [logical], keys: new Set([key]), isContested: true, waiters: [] };
  }

  private evaluatorOf(key: ByteString): Evaluator | undefined {
    return this.client.placement.siteOf(slotOfString(key)).evaluator;
  }

  private get isValid(): boolean {
    const isOwner = ({ evaluator, keys }: Reservation): boolean =>
      evaluator.available && [...keys].every((key) => this.evaluatorOf(key) === evaluator);
    return !this.watcher.touched && this.all.every(isOwner);
  }

  private get mayJoin(): boolean {
    return (
      this.all.every(({ evaluator }) => !evaluator.busy) &&
      ledSitesOf(this.client, this.command) !== undefined
    );
  }

  /** Adds a view of each source's group. Returns false if the work has become useless. */
  private *watchAndPin(views: ReadView[]): Steps<boolean> {
    for (const each of this.all)
      if (!(yield* this.within(each.evaluator, (session) => this.watch(each, session)))) return false;
    for (const { evaluator } of this.sources) {
      const view = yield* evaluator.views.pinned();
      if (view === undefined) return false;
      views.push(new OwnedView(view));
    }
    return true;
  }

  /** From the end of this long write on. */
  private *watch(reservation: Reservation, session: GroupSession): Steps {
    const { databases, evaluator, keys } = reservation;
    const logical = databases[0]!;
    const physical = session.database(logical);
    for (const userKey of keys) {
      evaluator.watches.watch(this.watcher, { logical, userKey, physical, seen: null });
      // This deletes an expired key. Later, that would count as a change.
      const header = yield* loaded(() => session.header(physical, userKey));
      this.firstExpiryMs = Math.min(this.firstExpiryMs, header?.expiryMs || Infinity);
    }
    if (reservation === this.target) this.releaseRows = evaluator.longWrites.keepStaged();
  }

  private *build(views: readonly ReadView[]): Steps {
    const { client, sources, wanted } = this;
    const { evaluator } = this.target;
    const { args, server } = client;
    const viewOf = (slot: number): ReadView =>
      views[sources.findIndex((each) => each.evaluator === client.placement.siteOf(slot).evaluator)] ??
      views[0]!;
    const view = views.length === 1 ? views[0]! : new JoinedView(views, viewOf);
    const reader = new PinnedReader(view, (announcement) => this.announcements.push(announcement));
    const reply = new ReplyWriter(client.reply.pool);
    const steps = wanted.build({
      server,
      connection: client,
      args,
      reply,
      reader,
      session: evaluator.longWrites.session,
    });
    const outcome: { isDone: boolean; built?: BuiltValue | undefined } = { isDone: false };
    function* slice(): Steps {
      const endMs = server.clock.monotonicMs() + HOLD_MS;
      let step = steps.next();
      for (; step.done !== true; step = steps.next()) {
        if (reader.hasMissed) yield (resume) => reader.load(resume);
        else yield step.value;
        if (server.clock.monotonicMs() >= endMs) break;
      }
      if (step.done === true) Object.assign(outcome, { isDone: true, built: step.value });
      // Watches do not hear of staged rows.
      yield evaluator.longWrites.stage;
    }
    try {
      while (!outcome.isDone) {
        if (!(yield* this.within(evaluator, slice))) return;
        // Other writes would wait behind a queue of staged rows in the log.
        yield (resume) =>
          evaluator.available
            ? evaluator.views.locate(() => server.scheduler.atTurnEnd("evaluate", resume))
            : resume();
      }
      this.built = outcome.built;
      // The command has failed. A transaction finds its error again.
      if (outcome.built === undefined) this.tries = TRIES;
    } finally {
      steps.return(undefined);
      reply.discard();
    }
  }

  /** Runs a long write. Returns false if it has not happened, because the work has become useless. */
  private *within(evaluator: Evaluator, write: (session: GroupSession) => Steps): Steps<boolean> {
    const { client, command } = this;
    const outcome = { isWanted: false };
    const isWanted = (): boolean =>
      this.isValid && !client.isClosed && readOnlyRefusal(client, command, client.args) === undefined;
    function* steps(session: GroupSession): Steps {
      session.nameChanges(command.event);
      outcome.isWanted = isWanted();
      if (outcome.isWanted) yield* write(session);
    }
    // Neither a long write nor the command may begin within a call of an evaluator.
    const { scheduler } = client.server;
    const sequence = yield* answerOf<number>((done) =>
      scheduler.atTurnEnd("evaluate", () =>
        evaluator.longWrites.run(steps, (given) => scheduler.atTurnEnd("evaluate", () => done(given))),
      ),
    );
    return sequence >= 0 && outcome.isWanted;
  }
}
