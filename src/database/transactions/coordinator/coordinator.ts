// Runs commands whose keys lie in several groups, for the clients of this node. docs/architecture.md follows such a command.
//
// A transaction consists of attempts (transaction-attempt.ts). A refused one has had no effect, and the next one begins at
// once. Its start lies above the floors that the refusals have named. It keeps the age of the first attempt, so it wins
// against younger transactions in the end. After two refusals, it locks its keys before it reads them.
import { rarely, reached } from "../../../base/primitives/index";
import type { ByteString, Clock, Scheduler, Span } from "../../../base/primitives/index";
import { FIRST_TIME, isLater, laterTime, nextTime } from "../../kv/index";
import { FeedList } from "../../kv/index";
import type { AwaitedKeys, EvaluatorStatistics, KeyEvents, Placement, Site } from "../../kv/index";
import type { Attempt, HlcTime, TransactionTransport } from "../protocol";
import type { LeaderEvents } from "./decision";
import { OptimisticReads } from "./optimistic-reads";
import { Habits } from "./habits";
import { PopQuestions } from "./pop-questions";
import { afterSizePause } from "./size-pause";
import { TransactionAttempt } from "./transaction-attempt";
import type { AttemptEnd, AttemptScope } from "./transaction-attempt";
import type { TransactionCommand, TransactionEnd } from "./transaction-command";
import { WatchedKeys } from "./watched-keys";

export interface CoordinatorOptions {
  readonly node: number;
  /** A number that differs between successive processes of this node. */
  readonly processNumber: number;
  readonly placement: Placement;
  readonly transport: TransactionTransport;
  /** The waits that all requests share (dispatch/leader-waits.ts). Undefined if others have waited for this group in vain. */
  readonly leaderWaits: {
    readonly changes: LeaderEvents;
    of(site: Site | undefined): ((resume: (hasLeader: boolean) => void) => void) | undefined;
  };
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly statistics: EvaluatorStatistics;
  /** Receives the events of keys that commands do not report themselves. */
  readonly events: () => KeyEvents | undefined;
  /** The feeds of which this node has heard. Default: none. */
  readonly knownFeeds?: () => FeedList;
  /** See `NodeMemoryLimits`. */
  readonly feedBytes?: number;
}

const REFUSALS_BEFORE_LOCKS = 2;
/** Among the keys of many commands, one may expire during each attempt. */
const REFUSALS_BEFORE_DECLINE = 8;
/** Slow attempts that miss a leader let the shared wait begin anew each time. So a transaction also has a limit of its own. */
const MAX_LEADERLESS_MS = 30_000;
/** A transaction that is still refused this long after its first refusal, although it locks its keys, gives up. */
const MAX_REFUSED_MS = 30_000;
/** The first retry begins at once. Later ones wait a little longer each time. */
const MAX_DELAY_MS = 10;

export class Coordinator {
  readonly statistics = {
    committed: 0,
    unknown: 0,
    leaderless: 0,
    contended: 0,
    tooLarge: 0,
    waiting: 0,
    declined: 0,
    refused: 0,
  };
  readonly optimisticReads: OptimisticReads;
  private readonly habits = new Habits();
  private readonly attemptScope: AttemptScope;
  private lastNumber = 0;
  private lastStart = FIRST_TIME;

  constructor(private readonly options: CoordinatorOptions) {
    const { clock, scheduler, statistics, events, placement, transport } = options;
    const { changes } = options.leaderWaits;
    const siteOf = (group: number): Site | undefined => placement.all.find((site) => site.group === group);
    this.attemptScope = {
      clock,
      scheduler,
      statistics,
      events,
      knownFeeds: options.knownFeeds ?? (() => FeedList.EMPTY),
      feedBytes: options.feedBytes,
      routes: placement,
      memory: { readBytes: 0 },
      // Groups come and go.
      allGroups: () => placement.all.map(({ group }) => group),
      areWritesStopped: () => placement.readOnly?.isAll === true,
      changes,
      siteOf,
      send: (group, request, done) => transport.request(siteOf(group)?.leader ?? 0, group, request, done),
    };
    this.optimisticReads = new OptimisticReads(this.attemptScope);
  }

  /**
   * Runs a command until it has taken effect, or certainly has not. `done` is called once, on a later turn. `earlier` is the transaction
   * with which the same command has waited for data.
   */
  run(command: TransactionCommand, done: (end: TransactionEnd) => void, earlier?: Transaction): Transaction {
    const scope = {
      newAttempt: (age: HlcTime | undefined, floor: HlcTime) => this.newAttempt(age, floor),
      attemptScope: this.attemptScope,
      habits: this.habits,
      refused: () => void this.statistics.refused++,
      ended: (end: TransactionEnd) => {
        this.statistics[end]++;
        done(end);
      },
    };
    const transaction = new Transaction(this.options, command, scope, earlier);
    // A blind write gets its first attempt even if its client leaves at once.
    if (command.blindEffects !== undefined) transaction.begin();
    else afterSizePause(this.options.scheduler, command.keys.length, () => transaction.begin());
    return transaction;
  }

  /** Watches keys of several groups for a client, from its WATCH to its EXEC. */
  watch(): WatchedKeys {
    const { scheduler } = this.options;
    return new WatchedKeys(scheduler, (ended) => {
      const attempt = this.newAttempt(undefined, FIRST_TIME);
      return new TransactionAttempt(this.attemptScope, attempt, "nothing", (end) => {
        // The watches are gone with their leader. EXEC answers as if a key had changed, and the client tries again.
        const isLost = end.kind === "leaderless";
        ended(isLost ? { kind: "refused", floor: FIRST_TIME } : end);
      });
    });
  }

  /** For a blocking pop whose keys lie in several groups. */
  popQuestions(awaited: Pick<AwaitedKeys, "database" | "keys" | "type">): PopQuestions {
    return new PopQuestions(this.attemptScope, (age) => this.newAttempt(age, FIRST_TIME), awaited);
  }

  private newAttempt(age: HlcTime | undefined, floor: HlcTime): Attempt {
    const { node, processNumber, clock } = this.options;
    const last = laterTime(this.lastStart, floor);
    const ms = clock.wallMs();
    const started = ms > last.ms ? { ms, counter: 0 } : nextTime(last);
    this.lastStart = started;
    return { started, node, process: processNumber, number: ++this.lastNumber, age: age ?? started };
  }
}

interface TransactionScope {
  readonly attemptScope: AttemptScope;
  readonly habits: Habits;
  newAttempt(age: HlcTime | undefined, floor: HlcTime): Attempt;
  refused(): void;
  ended(end: TransactionEnd): void;
}

/** One command, with all its attempts. */
export class Transaction {
  /** The commit index of the home, once the command has taken effect. 0 if it had no effects. */
  commitIndex = 0;
  refusals = 0;
  private age: HlcTime | undefined;
  private floor = FIRST_TIME;
  /** The rows that the next attempt will probably need: those of the last one, or else the usual ones. */
  private known: readonly ByteString[];
  /** The attempts read usual rows, which the command may not need. */
  private followsHabit: boolean;
  /** The command reads the keys of whole databases. */
  private needsAllKeys = false;
  private current: TransactionAttempt | undefined;
  private isCancelled = false;
  /** Since when all attempts have missed a leader; monotonic. */
  private leaderlessSinceMs: number | undefined;
  private firstRefusedMs: number | undefined;

  constructor(
    private readonly options: Pick<CoordinatorOptions, "clock" | "leaderWaits" | "placement" | "scheduler">,
    private readonly command: TransactionCommand,
    private readonly scope: TransactionScope,
    private earlier?: Transaction,
  ) {
    this.age = earlier?.age;
    this.known = command.kind === undefined ? [] : scope.habits.usualRows(command.kind);
    this.followsHabit = this.known.length > 0;
  }

  begin(): void {
    const { command, scope } = this;
    if (this.isCancelled) return this.end("leaderless");
    const attempt = scope.newAttempt(this.age, this.floor);
    this.age = attempt.age;
    const expectsConflicts = command.locksFirst === true || this.refusals >= REFUSALS_BEFORE_LOCKS;
    const locks = expectsConflicts || rarely("a first attempt locks its keys") ? "keys" : "nothing";
    const firstLocks = this.needsAllKeys ? "allKeys" : locks;
    const span = command.span?.child("transaction", {
      "basalt.refusals": this.refusals,
      "basalt.locks": firstLocks,
    });
    const attemptScope = span === undefined ? scope.attemptScope : tracedScope(scope.attemptScope, span);
    this.current = new TransactionAttempt(attemptScope, attempt, firstLocks, (end) => {
      span?.end(end.kind === "committed" || end.kind === "waiting" ? undefined : end.kind);
      this.attemptEnded(end);
    });
    this.current.run(command, this.known);
  }

  /** The client has left. The command still takes effect if its groups are preparing it already. */
  cancel(): void {
    this.isCancelled = true;
    this.current?.cancel();
  }

  /** Whether groups are preparing the command. Otherwise it has no effect once it is cancelled. */
  get isPreparing(): boolean {
    return this.current?.isPreparing === true;
  }

  /** The command waits for data. Calls `found` when there may be some. Until `close`, its client keeps its place. */
  awaitData(found: (readyKey: ByteString | undefined) => void): void {
    this.current?.awaitData(found);
    this.closeEarlier();
  }

  /** The command has its data, or does not wait any more. */
  close(): void {
    this.current?.close();
    this.closeEarlier();
  }

  private closeEarlier(): void {
    this.earlier?.close();
    this.earlier = undefined;
  }

  private end(end: TransactionEnd): void {
    this.closeEarlier();
    this.scope.ended(end);
  }

  /** The usual rows may have caused the failure: they may be large, or lie in a group that has no leader. */
  private beginWithoutHabit(): void {
    reached("a transaction gives up its habit");
    const { kind } = this.command;
    if (kind !== undefined) this.scope.habits.forget(kind);
    this.followsHabit = false;
    this.known = [];
    this.options.scheduler.after(0, () => this.begin());
  }

  private attemptEnded(end: AttemptEnd): void {
    const { clock, leaderWaits, placement, scheduler } = this.options;
    if (end.kind === "waiting") return this.scope.ended("waiting");
    const { kind, mayBeDeclined = false } = this.command;
    if (end.kind !== "committed") this.known = this.current?.known ?? [];
    else if (kind !== undefined) this.scope.habits.note(kind, this.current?.used ?? []);
    this.needsAllKeys ||= this.current?.needsAllKeys === true;
    this.commitIndex = this.current?.commitIndex ?? 0;
    this.current = undefined;
    const nowMs = clock.monotonicMs();
    if (end.kind === "refused") {
      this.scope.refused();
      this.refusals++;
      this.leaderlessSinceMs = undefined;
      this.firstRefusedMs ??= nowMs;
      if (mayBeDeclined && this.refusals >= REFUSALS_BEFORE_DECLINE) return this.end("declined");
      if (this.refusals > REFUSALS_BEFORE_LOCKS && nowMs - this.firstRefusedMs >= MAX_REFUSED_MS)
        return this.end("contended");
      if (isLater(end.floor, this.floor)) this.floor = end.floor;
      return void scheduler.after(Math.min(this.refusals - 1, MAX_DELAY_MS), () => this.begin());
    }
    if (this.followsHabit && (end.kind === "leaderless" || end.kind === "tooLarge"))
      return this.beginWithoutHabit();
    if (end.kind !== "leaderless" || this.isCancelled) return this.end(end.kind);
    if (mayBeDeclined) return this.end("declined");
    this.leaderlessSinceMs ??= nowMs;
    if (nowMs - this.leaderlessSinceMs >= MAX_LEADERLESS_MS) return this.end("leaderless");
    const wait = leaderWaits.of(placement.all.find(({ group }) => group === end.group));
    if (wait === undefined) this.end("leaderless");
    else wait((hasLeader) => (hasLeader ? this.begin() : this.end("leaderless")));
  }
}

/** Each message of the attempt gets a span, from its sending to its answer. That includes the group's wait for locks, and its commit. */
function tracedScope(scope: AttemptScope, attempt: Span): AttemptScope {
  return {
    ...scope,
    send: (group, request, done) => {
      const span = attempt.child(request.kind, { "basalt.shard": group });
      scope.send(group, request, (outcome) => {
        span.end(["refused", "notSent", "unknown"].includes(outcome.kind) ? outcome.kind : undefined);
        done(outcome);
      });
    },
  };
}
