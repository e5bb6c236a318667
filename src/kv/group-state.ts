// The state that the parts of a group's evaluator share: its rows in memory, its locks and clock, and what others want to hear of it.
import type { Clock, Scheduler } from "../base/index";
import type { GroupHandle } from "../raft/host/index";
import type { RowStorage } from "../storage/index";
import { Awaiting } from "./batches/awaiting";
import { firstBatch } from "./batches/batch-buffers";
import type { RowWriter } from "./batches/held-changes";
import { Databases } from "./databases";
import { limitsOf } from "./evaluator-options";
import type { EvaluatorLimits, EvaluatorOptions, GroupTransactions } from "./evaluator-options";
import { EvaluatorStatistics } from "./evaluator-statistics";
import type { KeyUsage } from "./eviction/key-usage";
import { GroupFeeds } from "./feeds/group-feeds";
import { HybridClock } from "./hybrid-clock";
import type { CommittedEntry } from "./key-events/key-changes";
import { RecentChanges } from "./key-events/recent-changes";
import { Watches } from "./key-events/watches";
import type { NodeMemory } from "./node-memory";
import { Overlay } from "./rows/overlay";
import { RowCache } from "./rows/row-cache";
import type { KeyEvents } from "./session";
import { KeyLocks } from "./locks/key-locks";

export abstract class GroupState {
  readonly group: number;
  readonly limits: EvaluatorLimits;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly storage: RowStorage;
  readonly hlc: HybridClock;
  protected readonly cache: RowCache;
  readonly memory: NodeMemory;
  readonly usage: KeyUsage;
  /** Uses of keys before this time are unknown, because another leader has served them. */
  leadsSinceMs = 0;
  /** The last batch that has deleted orphaned elements. */
  orphanSequence = 0;
  readonly overlay: Overlay;
  readonly awaiting = new Awaiting();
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
  protected readonly relieved: (() => void)[] = [];
  /** The term in which commands are evaluated, or were evaluated last. */
  leadershipTerm = 0;
  /** True from `leading` to `following`: the batches and the overlay belong to the present leadership. */
  leads = false;
  /** Size of the batches that are proposed and not applied. */
  inFlightBytes = 0;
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
  /** Set by the evictor while it falls behind. */
  isOverfull = false;
  /** The same for a search index. */
  isIndexBehind = false;
  /** Set by an adapter that publishes events about keys. */
  events: KeyEvents | undefined;
  /** Called when commands may be evaluated again: in a new term, or after a failed handover. */
  onLeading: ((term: number) => void) | undefined;
  /** Receives the time from sealing to commit for every batch. */
  onCommit: ((ms: number) => void) | undefined;
  /** Adds the receipts of forwarded commands to a batch. */
  beforeSeal: ((batch: RowWriter) => void) | undefined;
  /** Receives the committed entries while keys move to another group. */
  onEntries: ((entries: readonly CommittedEntry[]) => void) | undefined;
  /** The same while the group has a search index. */
  onIndexedEntries: ((entries: readonly CommittedEntry[]) => void) | undefined;
  readonly statistics: EvaluatorStatistics;

  constructor(
    protected readonly raft: GroupHandle,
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
    this.hlc = new HybridClock(clock);
    this.locks = new KeyLocks(scheduler);
    // The rows of a transaction come from other nodes, and are read once.
    this.cache = new RowCache(() => memory.allowanceUsed(), options.claimAllKeys === undefined);
    this.cache.headers.admitsAll = !memory.hasHotRows;
    this.overlay = new Overlay(this.cache, firstBatch());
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

  get cacheStatistics(): { rows: number; bytes: number; hitsTotal: number; missesTotal: number } {
    return { rows: this.cache.rows, bytes: this.cache.bytes, ...this.cache.statistics };
  }

  /** Also counts the effects of prepared transactions, which stay in memory. */
  changeInFlight(bytes: number): void {
    this.inFlightBytes += bytes;
    this.memory.inFlightBytes += bytes;
  }

  relieve(): void {
    for (const resume of this.relieved.splice(0)) resume();
  }
}
