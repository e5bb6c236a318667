// Follows the Raft group for its evaluator: when commands may be evaluated, which entries are committed and applied, and what a lost leadership ends.
//
// - Nothing is evaluated before an entry of the leader's own term has been applied.
// - A batch is proposed only in the term in which it was evaluated.
// - When leadership is lost, the overlay is dropped. Every reply that was not released is in doubt (batches/doubt.ts).
import { assert } from "../../base/primitives/index";
import type { ByteString, Clock, Scheduler } from "../../base/primitives/index";
import type { GroupHandle, GroupListener } from "../../raft/host/index";
import { MetaField, metaKey, notInMemory } from "../../storage/engine/index";
import type { RowStorage } from "../../storage/engine/index";
import type { Backpressure } from "./batches/backpressure";
import type { BatchPipeline } from "./batches/batch-pipeline";
import type { Doubt } from "./batches/doubt";
import { propose } from "./batches/proposals";
import { Databases } from "./databases";
import type { EvaluatorLimits, EvaluatorOptions, GroupTransactions } from "./evaluator-options";
import type { EvaluatorStatistics } from "./evaluator-statistics";
import type { GroupFeeds } from "./feeds/group-feeds";
import type { StreamRescue } from "./feeds/stream-rescue";
import type { HybridClock } from "./hybrid-clock";
import { KeyChanges } from "./key-events/key-changes";
import type { CommittedEntry, KeyChangeListener } from "./key-events/key-changes";
import type { KeyWaits } from "./key-events/key-waits";
import type { RecentChanges } from "./key-events/recent-changes";
import type { Watches } from "./key-events/watches";
import type { KeyLocks } from "./locks/key-locks";
import type { LongWrites } from "./long/long-writes";
import type { PinnedViews } from "./long/pinned-views";
import type { NodeMemory } from "./node-memory";
import type { Ownership } from "./ownership/ownership";
import type { RoundMember } from "./rounds/round";
import { RoundRecovery } from "./rounds/round-recovery";
import { readOldHeads } from "./rounds/round-rows";
import type { PartName, LeaderEpoch } from "./rounds/round-rows";
import type { PartAnswer } from "./rounds/round-services";
import type { MarkerRuns } from "./rows/marker-runs";
import type { Overlay } from "./rows/overlay";
import type { GroupSession } from "./session";

type Entries = (entries: readonly CommittedEntry[]) => void;

/** The evaluator. Only its leadership changes the first fields. */
export interface LeadershipScope {
  leads: boolean;
  available: boolean;
  leadershipTerm: number;
  leadsSinceMs: number;
  committedIndex: number;
  appliedIndex: number;
  databases: Databases;
  orphanSequence: number;
  readonly group: number;
  readonly options: EvaluatorOptions;
  readonly limits: EvaluatorLimits;
  readonly statistics: EvaluatorStatistics;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly storage: RowStorage;
  readonly memory: NodeMemory;
  readonly hlc: HybridClock;
  readonly overlay: Overlay;
  readonly session: GroupSession;
  readonly batches: BatchPipeline;
  readonly doubt: Doubt | undefined;
  readonly backpressure: Backpressure;
  readonly ownership: Ownership;
  readonly feeds: GroupFeeds;
  readonly streamRescue: StreamRescue;
  readonly transactions: GroupTransactions | undefined;
  readonly locks: KeyLocks;
  readonly watches: Watches;
  readonly keyWaits: KeyWaits;
  readonly recentChanges: RecentChanges;
  readonly markerRuns: MarkerRuns;
  readonly longWrites: LongWrites;
  readonly views: PinnedViews;
}

export class Leadership implements GroupListener {
  /** Called when commands may be evaluated again: in a new term, or after a failed handover. */
  onLeading: ((term: number) => void) | undefined;
  /** Receives the committed entries while keys move to another group. */
  onEntries: Entries | undefined;
  /** The same while the group has a search index. */
  onIndexedEntries: Entries | undefined;
  private readonly recovery: RoundRecovery | undefined;
  private readonly keyChanges = new KeyChanges();

  constructor(
    private readonly scope: LeadershipScope,
    private readonly raft: GroupHandle,
  ) {
    const { hlc, limits, options, scheduler, statistics, storage, views } = scope;
    const services = options.rounds;
    this.recovery =
      services &&
      new RoundRecovery({ group: raft, hlc, limits, scheduler, services, statistics, storage, views });
  }

  get leaderEpoch(): LeaderEpoch {
    return { term: this.scope.leadershipTerm, sinceMs: Math.floor(this.scope.leadsSinceMs) };
  }

  get followsLog(): boolean {
    return this.onEntries !== undefined || this.keyChanges.isHeard;
  }

  /** Tells the new leader of another group whether this group has logged its part of a round. Undefined: ask again. */
  tellOfPart(part: PartName, done: (answer: PartAnswer | undefined) => void): void {
    const { scope } = this;
    const { term, sinceMs } = this.leaderEpoch;
    const isOwn = scope.leads && part.leaderEpoch.term === term && part.leaderEpoch.sinceMs === sinceMs;
    if (!isOwn) return this.recovery!.tell(part, done);
    if (part.sequence <= scope.overlay.committedSequence)
      return done({ isLogged: true, clock: scope.hlc.read() });
    // The other group will show the round's effects, while reads here would still miss them.
    this.renewTerm();
    done(undefined);
  }

  /** The batches in flight rest on a round whose outcome this leader may never learn. Its next term finds out. */
  renewTerm(): void {
    this.following();
    this.scope.options.rounds!.renewTerm();
  }

  /**
   * Logs rows on a standby, and returns the index of their last entry, or 0 if the disk has failed. As after a loss of leadership, nothing in
   * memory is valid any more. Call `leading` when the entry is applied.
   */
  copy(write: (session: GroupSession) => void): number {
    const { scope } = this;
    const { hlc, limits, session } = scope;
    this.following();
    scope.databases = new Databases(this.metaRow(MetaField.databases));
    session.begin(false, "anywhere", hlc.nowMs());
    write(session);
    const batch = scope.overlay.open;
    scope.batches.clear();
    scope.recentChanges.touchAll();
    return propose(
      { group: this.raft, hlc, limits, scheduler: scope.scheduler },
      batch,
      scope.leadershipTerm,
    );
  }

  logSynced(): void {
    this.scope.batches.timing.logSynced();
  }

  leading(term: number): void {
    const { scope } = this;
    // If this node leads the term already, a handover has failed, and the state is still valid.
    if (scope.leads && scope.leadershipTerm === term) return this.evaluateIn(term);
    const applied = scope.storage.readApplied(scope.group);
    scope.hlc.observe(applied.hlcMs, applied.hlcCounter);
    if (this.recovery === undefined || scope.options.standby !== undefined) this.beginTerm(term);
    else this.recovery.leading(term, () => this.beginTerm(term));
  }

  private evaluateIn(term: number): void {
    this.scope.available = true;
    this.onLeading?.(term);
  }

  private beginTerm(term: number): void {
    const { scope } = this;
    scope.leadershipTerm = term;
    scope.leadsSinceMs = scope.clock.wallMs();
    scope.orphanSequence = 0;
    scope.databases = new Databases(this.metaRow(MetaField.databases));
    scope.leads = true;
    scope.ownership.load(this.metaRow(MetaField.ownedKeys));
    // The unfinished work in a standby's rows belongs to its primary, whose log ends it.
    if (scope.options.standby === undefined) this.takeUpWork();
    this.evaluateIn(term);
  }

  private takeUpWork(): void {
    const { scope } = this;
    if (this.recovery !== undefined)
      scope.batches.proposals.oldHeads = readOldHeads(scope.storage, scope.group);
    scope.feeds.leading();
    scope.transactions?.leading();
    scope.streamRescue.leading();
  }

  private metaRow(field: number): ByteString | null {
    const row = this.scope.storage.get(this.scope.group, metaKey(field), "anywhere");
    assert(row !== notInMemory, "a read that may block is answered");
    return row;
  }

  /**
   * A handover begins. The open batch is proposed without the effects of a long write, which is dropped. Nothing more
   * is evaluated.
   */
  yielding(): void {
    const { scope } = this;
    this.recovery?.cancel();
    if (!scope.available) return;
    scope.available = false;
    scope.longWrites.takeBack();
    scope.batches.seal();
    scope.batches.rounds.hurryEnds(0);
    scope.longWrites.lost();
    scope.backpressure.relieve();
  }

  get isDraining(): boolean {
    return !this.scope.batches.proposals.isEmpty;
  }

  failing(): void {
    this.scope.available = false;
  }

  following(): void {
    const { scope } = this;
    this.recovery?.following();
    if (!scope.leads) return;
    // Waiters may turn to another group at once. So first all groups stop whose batches rest on those of this one.
    const broken = new Set<RoundMember>();
    scope.batches.rounds.roundBroken(broken);
    scope.available = false;
    scope.leads = false;
    // Without the 0, this could be -0, for which V8 would drop compiled code (perf-reports/latency.md).
    scope.backpressure.changeInFlight(0 - scope.backpressure.inFlightBytes);
    scope.batches.lost();
    scope.ownership.load(null);
    scope.feeds.following();
    scope.streamRescue.following();
    scope.watches.touchAll();
    scope.markerRuns.clear();
    scope.transactions?.following();
    scope.locks.clear();
    scope.longWrites.lost();
    scope.keyWaits.leadershipLost();
    scope.views.leadershipLost();
    scope.backpressure.relieve();
    scope.memory.freed();
    for (const member of broken) if (member !== scope.batches.rounds) member.renewTerm();
  }

  /** A snapshot has replaced all rows of the group. No row in memory is valid any more. */
  restored(index: number): void {
    const { scope } = this;
    this.following();
    scope.doubt?.giveUp();
    scope.committedIndex = index;
    scope.appliedIndex = index;
    scope.batches.clear();
    this.keyChanges.restored();
    scope.views.appliedUpTo(index);
  }

  /** From now on, `listener` hears of all changed keys. It costs nothing while nobody listens. */
  listenToChanges(listener: KeyChangeListener | undefined): void {
    const { scope } = this;
    const isBehind = !scope.leads && scope.appliedIndex < scope.committedIndex;
    this.keyChanges.listen(listener, isBehind ? scope.committedIndex : undefined);
  }

  entriesCommitted(entries: readonly (CommittedEntry & { readonly term: number })[]): void {
    const { scope } = this;
    this.keyChanges.add(entries);
    this.onEntries?.(entries);
    this.onIndexedEntries?.(entries);
    if (scope.doubt?.isOpen === true) scope.doubt.entriesCommitted(entries);
  }

  committed(index: number): void {
    const { scope } = this;
    scope.committedIndex = index;
    scope.batches.committed(index);
    if (scope.leads) this.keyChanges.release(index);
  }

  applied(index: number): void {
    const { scope } = this;
    const sequence = scope.batches.applied(index);
    scope.appliedIndex = index;
    this.keyChanges.release(index);
    scope.views.appliedUpTo(index);
    if (sequence === 0) return;
    scope.views.applied(sequence);
    scope.feeds.applied();
    scope.memory.freed();
  }
}
