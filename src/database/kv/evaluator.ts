// The evaluator of one group: it runs commands on the leader, collects their effects in batches, and releases their
// replies. A batch becomes one Raft entry. The next batch need not wait until that entry is committed. README.md in
// this folder follows a command from its session to its reply. This file joins the parts, and has the life of an evaluation: it begins, and then it is
// finished, abandoned, or tried again when its rows are loaded. session/endings.ts keeps its effects, and leadership.ts follows the Raft group.
//
// An evaluator belongs to one JavaScript thread. Clock, scheduler and storage are passed in, so simulation runs this
// very code.
import { assert, timeInEra } from "../../base/primitives/index";
import type { ByteString, Clock, Scheduler } from "../../base/primitives/index";
import type { GroupHandle } from "../../raft/host/index";
import type { RowStorage } from "../../storage/engine/index";
import { Backpressure } from "./batches/backpressure";
import { Awaiting } from "./batches/awaiting";
import { LightLoad } from "./batches/light-load";
import { effectsNotProposed } from "./batches/batch";
import { firstBatch } from "./batches/batch-buffers";
import { BatchPipeline } from "./batches/batch-pipeline";
import type { Doubt } from "./batches/doubt";
import type { RowWriter } from "./batches/held-changes";
import type { Holding } from "./batches/held-changes";
import type { ReleaseWaiter } from "./batches/release";
import type { CarriedCommands } from "./carried-commands";
import { Databases } from "./databases";
import { limitsOf } from "./evaluator-options";
import type { EvaluatorLimits, EvaluatorOptions, GroupTransactions } from "./evaluator-options";
import { EvaluatorStatistics } from "./evaluator-statistics";
import type { KeyUsage } from "./eviction/key-usage";
import { GroupFeeds } from "./feeds/group-feeds";
import { StreamRescue } from "./feeds/stream-rescue";
import { isLater } from "./hlc-time";
import { HybridClock } from "./hybrid-clock";
import { EvaluatedChanges } from "./key-events/evaluated-changes";
import { KeyWaits } from "./key-events/key-waits";
import type { KeyWaiter } from "./key-events/key-waits";
import { presentValue } from "./key-events/present-value";
import { RecentChanges } from "./key-events/recent-changes";
import { Watches } from "./key-events/watches";
import { Leadership } from "./leadership";
import type { HlcTime } from "./locks/attempt";
import { KeyLocks } from "./locks/key-locks";
import { LongReads } from "./long/long-reads";
import { LongWrites } from "./long/long-writes";
import { PinnedViews } from "./long/pinned-views";
import type { NodeMemory } from "./node-memory";
import { Ownership } from "./ownership/ownership";
import { beginWith, finishSpan, loadSpan, mayJoin } from "./rounds/spanning-evaluation";
import { SpanningSession } from "./rounds/spanning-session";
import type { SlotOwners } from "./rounds/spanning-session";
import { hotKeysOf } from "./rows/hot-keys";
import { Loads } from "./rows/loads";
import { MarkerRuns } from "./rows/marker-runs";
import { Overlay } from "./rows/overlay";
import { changedRows } from "./rows/overlay/changed-rows";
import { RowCache } from "./rows/row-cache";
import { GroupSession } from "./session";
import type { KeyEvents, Session } from "./session";
import { Endings } from "./session/endings";

/** After this many attempts, the next one may block on the disk, so that every command ends. */
const ATTEMPTS_IN_MEMORY = 3;

export class Evaluator {
  readonly group: number;
  readonly limits: EvaluatorLimits;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly storage: RowStorage;
  readonly hlc: HybridClock;
  private readonly cache: RowCache;
  readonly memory: NodeMemory;
  readonly usage: KeyUsage;
  /** Uses of keys before this time are unknown, because another leader has served them. */
  leadsSinceMs = 0;
  /** The last batch that has deleted orphaned elements. */
  orphanSequence = 0;
  readonly overlay: Overlay;
  readonly awaiting: Awaiting;
  /** The keys that clients watch between WATCH and EXEC, and those that transactions over several groups have read. */
  readonly watches = new Watches();
  /** The keys that transactions over several groups have locked. */
  readonly locks: KeyLocks;
  /** Set by the group's participant in such transactions. */
  transactions: GroupTransactions | undefined;
  readonly recentChanges: RecentChanges = new RecentChanges(() => {
    const { isEmpty, sequence } = this.overlay.open;
    return isEmpty ? sequence - 1 : sequence;
  });
  /** The map of databases, in the latest and in the committed view. */
  databases = new Databases(null);
  readonly feeds: GroupFeeds = new GroupFeeds(this);
  readonly backpressure: Backpressure = new Backpressure(this);
  /** The term in which commands are evaluated, or were evaluated last. */
  leadershipTerm = 0;
  /** True from `leading` to `following`: the batches and the overlay belong to the present leadership. */
  leads = false;
  /** True while commands may be evaluated. */
  available = false;
  /** The last log entry that was applied since this node started. */
  appliedIndex = 0;
  /** The last log entry that this node knows to be committed, whether or not it leads. */
  committedIndex = 0;
  /**
   * True while a long write holds the group. Then only committed views may begin, and everything else waits for
   * `whenIdle`. This is a field because every command reads it. Only `LongWrites` changes it.
   */
  busy = false;
  /** Set by an adapter that publishes events about keys. */
  events: KeyEvents | undefined;
  /** Set by the adapter whose commands travel with transactions. Returns undefined if it cannot read them. */
  decodeCommands: ((encoded: Buffer) => CarriedCommands | undefined) | undefined;
  /** Receives the time from sealing to commit for every batch. */
  onCommit: ((ms: number) => void) | undefined;
  /** Adds the receipts of forwarded commands to a batch. */
  beforeSeal: ((batch: RowWriter) => void) | undefined;
  readonly statistics: EvaluatorStatistics;
  readonly session: GroupSession;
  readonly leadership: Leadership;
  readonly batches: BatchPipeline;
  /** The clients that wait for data. After each command, an adapter calls `serve` if a key is ready. */
  readonly keyWaits: KeyWaits = new KeyWaits((physical, userKey) => presentValue(this, physical, userKey));
  /** The keys that the group serves, if it has ever taken part in a move. */
  readonly ownership: Ownership = new Ownership(this);
  readonly markerRuns: MarkerRuns = new MarkerRuns(
    (lower, upper) =>
      !this.busy &&
      changedRows(this.overlay, lower, upper, false).every(
        ({ sequence }) => sequence <= this.releasedSequence,
      ),
  );
  readonly streamRescue: StreamRescue = new StreamRescue(this);
  readonly endings: Endings;
  readonly longWrites: LongWrites;
  readonly longReads: LongReads;
  /** Snapshots of the data. */
  readonly views: PinnedViews;
  /** Set while the present evaluation spans other groups. */
  private span: SpanningSession<this> | undefined;
  private attempt = 0;

  constructor(
    private readonly raft: GroupHandle,
    readonly options: EvaluatorOptions,
  ) {
    const { clock, scheduler, storage, memory } = options;
    this.group = raft.id;
    this.limits = limitsOf(options);
    this.clock = clock;
    this.scheduler = scheduler;
    this.storage = storage;
    this.memory = memory;
    this.usage = memory.usage;
    this.statistics = options.statistics ?? new EvaluatorStatistics();
    this.awaiting = new Awaiting(options.load ?? new LightLoad());
    this.hlc = new HybridClock(clock);
    this.locks = new KeyLocks(scheduler);
    // The rows of a transaction come from other nodes, and are read once.
    this.cache = new RowCache(() => memory.allowanceUsed(), options.claimAllKeys === undefined);
    this.cache.headers.admitsAll = !memory.hasHotRows;
    this.overlay = new Overlay(this.cache, firstBatch());
    memory.join(this.backpressure, this.cache);
    this.feeds.onStranded = this.streamRescue.stranded;
    this.batches = new BatchPipeline(this, this.limits, {
      group: raft,
      clock,
      scheduler,
      pacer: options.pacer,
      hlc: this.hlc,
      overlay: this.overlay,
      awaiting: this.awaiting,
      statistics: this.statistics,
    });
    this.session = new GroupSession(this);
    this.longWrites = new LongWrites(new GroupSession(this), this);
    this.views = new PinnedViews(this);
    this.longReads = new LongReads(this);
    const changes = new EvaluatedChanges(
      this.watches,
      this.keyWaits,
      this.locks,
      this.recentChanges,
      this.markerRuns,
    );
    this.endings = new Endings(this, changes, new Loads(this));
    this.leadership = new Leadership(this, raft);
  }

  /** The group was removed from this node. */
  close(): void {
    this.leadership.following();
    this.doubt?.giveUp();
    this.cache.clear(this.overlay.open.sequence);
    this.memory.leave(this.backpressure, this.cache);
  }

  /** Like `available`, but also during the short pauses of a standby, for which commands only wait. */
  get serves(): boolean {
    return this.available || this.options.standby !== undefined;
  }

  /** Gives the group to a long write, or takes it back. */
  hold(isHeld: boolean): void {
    this.busy = isHeld;
    // The stages of a long write may have deleted expired keys.
    if (!isHeld) this.recentChanges.touchAll();
  }

  /** Drops all cached rows. Returns false, and does nothing, unless everything that was evaluated is applied. */
  forgetRows(): boolean {
    const { open, appliedSequence } = this.overlay;
    if (!open.isEmpty || appliedSequence !== open.sequence - 1) return false;
    this.overlay.clear(open);
    return true;
  }

  hotKeys(pageRows: number): Generator<ByteString[], undefined> {
    return hotKeysOf(this.cache, pageRows);
  }

  get cacheStatistics(): { rows: number; bytes: number; hitsTotal: number; missesTotal: number } {
    return { rows: this.cache.rows, bytes: this.cache.bytes, ...this.cache.statistics };
  }

  /** True if adapters must stop reading commands until `whenRelieved` calls back. */
  get congested(): boolean {
    return this.backpressure.isCongested;
  }

  whenRelieved(resume: () => void): void {
    this.backpressure.whenRelieved(resume);
  }

  /** Calls `resume` when the present long write has ended. Another one may have begun by then. */
  whenIdle(resume: () => void): void {
    this.longWrites.whenIdle(resume);
  }

  /**
   * Runs `task` at a moment without a long write: now, or in turn with the commands that wait. If background work only
   * polled `busy`, a steady stream of long writes would starve it.
   */
  whenFree(task: () => void): void {
    if (this.busy) this.whenIdle(() => this.whenFree(task));
    else task();
  }

  /** The rows that commands have looked up or written: a measure of the group's load. */
  get rowsTotal(): number {
    const { hitsTotal, missesTotal } = this.cache.statistics;
    return hitsTotal + missesTotal + this.batches.operationsTotal;
  }

  /** Keys that this group has released may have no owner. A transaction over all keys would miss them. On a standby, their target has them at once. */
  get isHandingOverKeys(): boolean {
    return this.ownership.row?.move?.phase === "released" && this.options.standby === undefined;
  }

  // ── Evaluations ───────────────────────────────────────────────────────────────────────────────────────────────────

  /**
   * Begins an evaluation that sees the effects of every earlier command, committed or not, and may write.
   *
   * `attempt` counts the earlier evaluations of this command that ended `notReady`. With `sameMoment` the evaluation
   * uses the clock reading of the previous one, which must have begun in the same turn. With `holding`, the command may go on
   * with changes that the open batch holds.
   */
  beginLatest(attempt = 0, sameMoment = false, holding: Holding = "nothing"): GroupSession {
    // A command that meets a lock must not have changed anything, so it reads the header.
    return this.begin(false, attempt, sameMoment, this.locks.count === 0 ? holding : "nothing");
  }

  /**
   * Begins an evaluation that sees only committed effects, so its reply need not wait for a commit. Only for reads, and
   * only while no earlier reply to the same client waits for a commit: otherwise the client could miss its own write.
   */
  beginCommitted(attempt = 0, sameMoment = false): GroupSession {
    return this.begin(true, attempt, sameMoment, "nothing");
  }

  private begin(committed: boolean, attempt: number, sameMoment: boolean, holding: Holding): GroupSession {
    assert(this.available, "evaluation without leadership");
    assert(committed || !this.busy, "nothing else is evaluated during a long write");
    // Reads fill the cache, too. At this point no command holds a row, so old rows may go.
    this.cache.rotateWhenFull();
    const nowMs = sameMoment ? this.hlc.lastReadMs() : this.hlc.nowMs();
    assert(this.span === undefined, "the last evaluation has ended");
    this.attempt = attempt;
    this.session.begin(committed, attempt < ATTEMPTS_IN_MEMORY ? "memory" : "anywhere", nowMs, holding);
    return this.session;
  }

  /**
   * Whether this node certainly leads now. Then an evaluation shows everything that any client has been told. Otherwise
   * call `confirm` before the evaluation.
   */
  get isCurrent(): boolean {
    return this.raft.hasLease;
  }

  /**
   * Finds out whether this node still leads, and calls `resume` on a later turn. If it does, an evaluation that begins
   * then shows everything that any client had been told before this call.
   */
  confirm(resume: (confirmed: boolean) => void): void {
    assert(this.available, "only a leader is confirmed");
    this.raft.confirmLeadership((confirmed) => this.scheduler.atTurnEnd("evaluate", () => resume(confirmed)));
  }

  /**
   * Ends a successful evaluation. Its operations join the open batch. Returns the sequence that the reply must wait
   * for, 0 if the reply may be sent now, `effectsTooLarge`, or `effectsNotProposed`.
   */
  finish(): number {
    const { span } = this;
    if (span === undefined) return this.endings.finish(this.session);
    this.span = undefined;
    return finishSpan(span);
  }

  /**
   * The same for effects that no client waits for. They join the next batch that is awaited, or leave after some
   * milliseconds.
   */
  finishCalmly(): number {
    const { open } = this.overlay;
    const { isAwaited } = open;
    const sequence = this.finish();
    open.isAwaited = isAwaited;
    return sequence;
  }

  /** Takes an evaluation back, as if it had not run. */
  abandon(): void {
    this.activeSession.rollback();
    this.span = undefined;
  }

  /**
   * Call this after `notReady`. Takes the evaluation back and calls `retry` when its rows are loaded, or when the lock that it
   * has met has ended.
   */
  loadThen(retry: () => void): void {
    const { span } = this;
    this.span = undefined;
    if (span !== undefined) return loadSpan(span, retry);
    this.session.rollback();
    this.endings.load(this.session, retry);
  }

  /** Batches up to this one are committed. A reply that depends on no later batch may be sent. */
  get releasedSequence(): number {
    return this.batches.releasedSequence;
  }

  /** Registers for the release or the loss of a batch that `finish` returned. */
  waitFor(sequence: number, waiter: ReleaseWaiter): void {
    this.batches.waitFor(sequence, waiter);
  }

  get doubt(): Doubt | undefined {
    return this.batches.doubt;
  }

  /** Logs the present time, for a reply that leaves out an expired key. Returns the same as `finish`. */
  logTime(): number {
    this.beginLatest().fixTime();
    return this.finish();
  }

  /** The time of the newest committed batch. No later leader judges expiry at an earlier time. */
  get committedClockMs(): number {
    return this.options.standby === undefined ? timeInEra(this.batches.committedClockMs) : Infinity;
  }

  /** Whether a committed batch has a clock at or above `time`. Then every later write of this group gets a later time, under any leader. */
  isClosed({ ms, counter }: HlcTime): boolean {
    const { standby } = this.options;
    if (standby !== undefined) return !isLater({ ms, counter }, standby.closedTime);
    const { committedClockMs, committedClockCounter } = this.batches;
    return ms < committedClockMs || (ms === committedClockMs && counter <= committedClockCounter);
  }

  /** Returns the same as `finish`. The time is closed when that batch is committed. */
  closeTime({ ms, counter }: HlcTime): number {
    // Only a later step closes it.
    if (this.options.standby !== undefined) return effectsNotProposed;
    this.hlc.observe(ms, counter);
    return this.logTime();
  }

  /** Registers a client that has found no data. Call it directly behind the evaluation. */
  awaitKeys(waiter: KeyWaiter): void {
    this.keyWaits.add(waiter, this.databases.physical(waiter.database, undefined));
  }

  /** For work after which no adapter serves the clients that wait. */
  serveWaitersSoon(): void {
    if (this.keyWaits.hasReady) this.scheduler.atTurnEnd("evaluate", () => this.keyWaits.serve());
  }

  // ── Rounds (rounds/README.md) ─────────────────────────────────────────────────────────────────────────────────────

  /** Whether the open batches of both groups can be committed together. */
  mayJoin(other: this): boolean {
    return mayJoin(this, other);
  }

  /** If `mayJoin` allows it: the open batch takes effect only together with that of `other`, and so after all of its earlier ones. */
  join(other: this): void {
    this.batches.rounds.join(other.batches.rounds);
  }

  /** Later writes in the other groups of the present evaluation take effect only with this group's open batch, even if it has only read there. */
  joinOthers(): void {
    for (const other of this.span?.groups ?? []) this.join(other);
  }

  /** The session of the present evaluation, in all its groups. */
  get activeSession(): Session {
    return this.span ?? this.session;
  }

  /**
   * Extends the present evaluation to another group. `finish`, `abandon` and `loadThen` then cover that group,
   * too. Returns false if it cannot take part now.
   */
  invite(other: this, owners: SlotOwners<this>): boolean {
    if (other === this || this.span?.groups.includes(other) === true) return true;
    if (!beginWith(this, other, this.attempt)) return false;
    this.span ??= new SpanningSession<this>(this, owners);
    this.span.add(other);
    return true;
  }
}
