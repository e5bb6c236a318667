// The evaluator of one group: it runs commands on the leader, collects their effects in batches, and releases their
// replies. A batch becomes one Raft entry. The next batch need not wait until that entry is committed. README.md in
// this folder follows a command from its session to its reply. This file joins the parts, and follows changes of leadership. Adapters call the methods of evaluations.ts.
//
// An evaluator belongs to one JavaScript thread. Clock, scheduler and storage are passed in, so simulation runs this
// very code.
//
// Rules:
// - Nothing is evaluated before an entry of the leader's own term has been applied.
// - A batch is proposed only in the term in which it was evaluated.
// - When leadership is lost, the overlay is dropped. Every reply that was not released is in doubt (batches/doubt.ts).
// - Too many bytes that are not applied cause congestion: adapters then stop reading commands.
import { assert } from "../base/index";
import type { ByteString } from "../base/index";
import type { GroupHandle, GroupListener } from "../raft/host/index";
import { MetaField, metaKey, notInMemory } from "../storage/index";
import { BatchPipeline } from "./batches/batch-pipeline";
import { propose } from "./batches/proposals";
import { Databases } from "./databases";
import type { EvaluatorOptions } from "./evaluator-options";
import { Evaluations } from "./evaluations";
import { StreamRescue } from "./feeds/stream-rescue";
import { EvaluatedChanges } from "./key-events/evaluated-changes";
import { KeyChanges } from "./key-events/key-changes";
import type { CommittedEntry, KeyChangeListener } from "./key-events/key-changes";
import { KeyWaits } from "./key-events/key-waits";
import { presentValue } from "./key-events/present-value";
import { LongReads } from "./long/long-reads";
import { LongWrites } from "./long/long-writes";
import { PinnedViews } from "./long/pinned-views";
import { Ownership } from "./ownership/ownership";
import { Loads } from "./rows/loads";
import { MarkerRuns } from "./rows/marker-runs";
import { RoundRecovery } from "./rounds/round-recovery";
import type { PartAnswer } from "./rounds/round-services";
import type { RoundMember } from "./rounds/round";
import { readOldHeads } from "./rounds/round-rows";
import type { PartName, Reign } from "./rounds/round-rows";
import { GroupSession } from "./session";

export class Evaluator extends Evaluations implements GroupListener {
  readonly session: GroupSession;
  private readonly recovery: RoundRecovery | undefined;
  readonly batches: BatchPipeline;
  /** The clients that wait for data. After each command, an adapter calls `serve` if a key is ready. */
  readonly keyWaits: KeyWaits = new KeyWaits((physical, userKey) => presentValue(this, physical, userKey));
  /** The keys that the group serves, if it has ever taken part in a move. */
  readonly ownership: Ownership = new Ownership(this);
  readonly markerRuns: MarkerRuns = new MarkerRuns(
    (lower, upper) =>
      !this.busy &&
      this.overlay.rowsIn(lower, upper, false).every(({ sequence }) => sequence <= this.releasedSequence),
  );
  readonly streamRescue: StreamRescue = new StreamRescue(this);
  protected readonly evaluatedChanges: EvaluatedChanges;
  private readonly keyChanges = new KeyChanges();
  readonly longWrites: LongWrites;
  readonly longReads: LongReads;
  /** Snapshots of the data. */
  readonly views: PinnedViews;
  protected readonly loads: Loads;

  constructor(raft: GroupHandle, options: EvaluatorOptions) {
    super(raft, options);
    const { clock, scheduler, storage, memory } = options;
    this.evaluatedChanges = new EvaluatedChanges(
      this.watches,
      this.keyWaits,
      this.locks,
      this.recentChanges,
      this.markerRuns,
    );
    memory.join(this, this.cache);
    this.feeds.onStranded = this.streamRescue.stranded;
    this.batches = new BatchPipeline(this, this.limits, {
      group: raft,
      clock,
      scheduler,
      hlc: this.hlc,
      overlay: this.overlay,
      awaiting: this.awaiting,
      statistics: this.statistics,
    });
    this.session = new GroupSession(this);
    this.longWrites = new LongWrites(new GroupSession(this), this);
    this.views = new PinnedViews(this);
    this.longReads = new LongReads(this);
    this.loads = new Loads(this);
    const { hlc, limits, statistics, views } = this;
    const services = options.rounds;
    this.recovery =
      services &&
      new RoundRecovery({ group: raft, hlc, limits, scheduler, services, statistics, storage, views });
  }

  /** The group was removed from this node. */
  close(): void {
    this.following();
    this.doubt?.giveUp();
    this.cache.clear(this.overlay.open.sequence);
    this.memory.leave(this, this.cache);
  }

  /** True if adapters must stop reading commands until `whenRelieved` calls back. */
  get congested(): boolean {
    // The evictor waits for a long write, so that must not wait for the evictor.
    return this.memory.isCongested(this) || ((this.isOverfull || this.isIndexBehind) && !this.busy);
  }

  whenRelieved(resume: () => void): void {
    if (this.relieved.length === 0) this.statistics.congestionsTotal++;
    this.relieved.push(resume);
    // Otherwise the evictor or the index relieves the group.
    if (!(this.isOverfull || this.isIndexBehind) || this.memory.isCongested(this))
      this.memory.awaitRelief(this);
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

  get reign(): Reign {
    return { term: this.leadershipTerm, sinceMs: Math.floor(this.leadsSinceMs) };
  }

  /** Keys that this group has released may have no owner. A transaction over all keys would miss them. On a standby, their target has them at once. */
  get isHandingOverKeys(): boolean {
    return this.ownership.row?.move?.phase === "released" && this.options.standby === undefined;
  }

  get followsLog(): boolean {
    return this.onEntries !== undefined || this.keyChanges.isHeard;
  }

  /** Tells the new leader of another group whether this group has logged its part of a round. Undefined: ask again. */
  tellOfPart(part: PartName, done: (answer: PartAnswer | undefined) => void): void {
    const { term, sinceMs } = this.reign;
    const isOwn = this.leads && part.reign.term === term && part.reign.sinceMs === sinceMs;
    if (!isOwn) return this.recovery!.tell(part, done);
    if (part.sequence <= this.overlay.committedSequence)
      return done({ isLogged: true, clock: this.hlc.read() });
    // The other group will show the round's effects, while reads here would still miss them.
    this.renewTerm();
    done(undefined);
  }

  /** The batches in flight rest on a round whose outcome this leader may never learn. Its next term finds out. */
  renewTerm(): void {
    this.following();
    this.options.rounds!.renewTerm();
  }

  /**
   * Logs rows on a standby, and returns the index of their last entry, or 0 if the disk has failed. As after a loss of leadership, nothing in
   * memory is valid any more. Call `leading` when the entry is applied.
   */
  copy(write: (session: GroupSession) => void): number {
    const { hlc, limits, raft, session } = this;
    this.following();
    this.databases = new Databases(this.metaRow(MetaField.databases));
    session.begin(false, "anywhere", hlc.nowMs());
    write(session);
    const batch = this.overlay.open;
    this.batches.clear();
    this.recentChanges.touchAll();
    return propose({ group: raft, hlc, limits, scheduler: this.scheduler }, batch, this.leadershipTerm);
  }

  // ── Called by the Raft host ───────────────────────────────────────────────────────────────────────────────────────

  logSynced(): void {
    this.batches.timing.logSynced();
  }

  leading(term: number): void {
    // If this node leads the term already, a handover has failed, and the state is still valid.
    if (this.leads && this.leadershipTerm === term) return this.evaluateIn(term);
    const applied = this.storage.readApplied(this.group);
    this.hlc.observe(applied.hlcMs, applied.hlcCounter);
    if (this.recovery === undefined || this.options.standby !== undefined) this.beginTerm(term);
    else this.recovery.leading(term, () => this.beginTerm(term));
  }

  private evaluateIn(term: number): void {
    this.available = true;
    this.onLeading?.(term);
  }

  private beginTerm(term: number): void {
    this.leadershipTerm = term;
    this.leadsSinceMs = this.clock.wallMs();
    this.orphanSequence = 0;
    this.databases = new Databases(this.metaRow(MetaField.databases));
    this.leads = true;
    this.ownership.load(this.metaRow(MetaField.ownedKeys));
    // The unfinished work in a standby's rows belongs to its primary, whose log ends it.
    if (this.options.standby === undefined) this.takeUpWork();
    this.evaluateIn(term);
  }

  private takeUpWork(): void {
    if (this.recovery !== undefined) this.batches.proposals.oldHeads = readOldHeads(this.storage, this.group);
    this.feeds.leading();
    this.transactions?.leading();
    this.streamRescue.leading();
  }

  private metaRow(field: number): ByteString | null {
    const row = this.storage.get(this.group, metaKey(field), "anywhere");
    assert(row !== notInMemory, "a read that may block is answered");
    return row;
  }

  /**
   * A handover begins. The open batch is proposed without the effects of a long write, which is dropped. Nothing more
   * is evaluated.
   */
  yielding(): void {
    this.recovery?.cancel();
    if (!this.available) return;
    this.available = false;
    this.longWrites.takeBack();
    this.batches.seal();
    this.batches.hurryEnds(0);
    this.longWrites.lost();
    this.relieve();
  }

  get isDraining(): boolean {
    return this.batches.isDraining;
  }

  failing(): void {
    this.available = false;
  }

  following(): void {
    this.recovery?.following();
    if (!this.leads) return;
    // Waiters may turn to another group at once. So first all groups stop whose batches rest on those of this one.
    const broken = new Set<RoundMember>();
    this.batches.roundBroken(broken);
    this.available = false;
    this.leads = false;
    this.changeInFlight(-this.inFlightBytes);
    this.batches.lost();
    this.ownership.load(null);
    this.feeds.following();
    this.streamRescue.following();
    this.watches.touchAll();
    this.markerRuns.clear();
    this.transactions?.following();
    this.locks.clear();
    this.longWrites.lost();
    this.keyWaits.leadershipLost();
    this.views.leadershipLost();
    this.relieve();
    this.memory.freed();
    for (const member of broken) if (member !== this.batches) member.renewTerm();
  }

  /** A snapshot has replaced all rows of the group. No row in memory is valid any more. */
  restored(index: number): void {
    this.following();
    this.doubt?.giveUp();
    this.committedIndex = index;
    this.appliedIndex = index;
    this.batches.clear();
    this.keyChanges.restored();
    this.views.appliedUpTo(index);
  }

  /** From now on, `listener` hears of all changed keys. It costs nothing while nobody listens. */
  listenToChanges(listener: KeyChangeListener | undefined): void {
    const isBehind = !this.leads && this.appliedIndex < this.committedIndex;
    this.keyChanges.listen(listener, isBehind ? this.committedIndex : undefined);
  }

  /** `listener` hears of the keys that each evaluation changes, before they are committed. */
  listenToEvaluations(listener: EvaluatedChanges["listener"]): void {
    this.evaluatedChanges.listener = listener;
  }

  entriesCommitted(entries: readonly (CommittedEntry & { readonly term: number })[]): void {
    this.keyChanges.add(entries);
    this.onEntries?.(entries);
    this.onIndexedEntries?.(entries);
    if (this.doubt?.isOpen === true) this.doubt.entriesCommitted(entries);
  }

  committed(index: number): void {
    this.committedIndex = index;
    this.batches.committed(index);
    if (this.leads) this.keyChanges.release(index);
  }

  applied(index: number): void {
    const sequence = this.batches.applied(index);
    this.appliedIndex = index;
    this.keyChanges.release(index);
    this.views.appliedUpTo(index);
    if (sequence === 0) return;
    this.views.applied(sequence);
    this.feeds.applied();
    this.memory.freed();
  }
}
