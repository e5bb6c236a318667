// The interfaces of a Raft group: to its users, and to its node.
import type { Clock } from "../../base/primitives/index";
import type { Storage } from "../../storage/engine/index";
import type { Entry, Message, NodeId, RaftStatus, RandomSource } from "../core/index";
import type { CompactionLimits, LogHold } from "./log/compaction";
import type { LogBatches } from "./log/log-batches";
import type { IncomingSnapshots } from "./snapshots/incoming-snapshots";
import type { OutgoingScope } from "./snapshots/outgoing-snapshots";
import type { NodeTime } from "./time/node-time";
import type { PeerClocks } from "./time/peer-clocks";
import type { SilentLeaders } from "./leadership/silent-leaders";
import type { SlowDisks } from "./leadership/slow-disks";
import type { NodePulses } from "./pulses/node-pulses";

/**
 * Receives the events of a group. The evaluator implements it. Events come from the host's own work, never from inside
 * `propose`.
 */
export interface GroupListener {
  /**
   * This node leads and has applied an entry of its own term, so commands may be evaluated. Sent again in the same term
   * if a handover was given up after `yielding`.
   */
  leading(term: number): void;
  /**
   * Leadership is about to be handed over. Collected effects may be proposed during this call, and after it only while
   * `isDraining`. Entries that were proposed may still commit. Then follows either `following` or, if the handover was given up,
   * `leading`.
   */
  yielding(): void;
  /** The listener has collected effects that it cannot propose yet. A handover waits for them. */
  readonly isDraining?: boolean;
  /** The disk has failed. All groups hear this before the first hears `following`, whose waiters may turn to another group. */
  failing?(): void;
  /** This node no longer leads, or its disk has failed. The outcome of uncommitted proposals is unknown. */
  following(): void;
  /** These entries are committed. Their data stay unchanged until they are applied. */
  entriesCommitted?(entries: readonly Entry[]): void;
  /** Entries up to `index` are committed. This node's own log may not have synced them yet. */
  committed(index: number): void;
  /** Entries up to `index` are applied. */
  applied(index: number): void;
  /**
   * A snapshot has replaced all rows, up to `index`. This node follows. Everything that was kept in memory about the
   * rows is outdated.
   */
  restored(index: number): void;
  /** Called once after `awaitLogSync`. Effects that were held back because of `logIsBusy` may be proposed now. */
  logSynced(): void;
}

/** What the evaluator needs of its group. */
export interface GroupHandle {
  readonly id: number;
  /** The leader known to this node, or 0. */
  readonly leader: NodeId;
  /**
   * True while no other node can be leader, so that committed state may be read without asking a quorum. Always true
   * for a single voter.
   */
  readonly hasLease: boolean;
  /**
   * True while a new entry would only wait for the log thread. The evaluator then collects more effects. Always false if
   * the group has other voters, because they can receive entries while the local log is still syncing.
   */
  readonly logIsBusy: boolean;
  /** The listener hears `logSynced` when the log thread has ended its present sync. */
  awaitLogSync(): void;
  /**
   * Appends an entry if this node leads in `term`. Returns its index, or 0 if it was certainly not appended.
   *
   * `isAwaited` says that there is little else to do until the entry is synced, so the JavaScript thread may sync it
   * itself.
   */
  propose(payload: Buffer, term: number, isAwaited?: boolean): number;
  /**
   * Asks a quorum whether this node still leads. `done(true)` means that it led at some moment after this call, and
   * that the listener knows everything committed by then. `done` is never called from inside this call.
   */
  confirmLeadership(done: (confirmed: boolean) => void): void;
}

/** A copy of a group's state for administration. */
export interface GroupReport extends RaftStatus {
  /** The entry that created the current configuration; 0 for the first one. */
  readonly configurationIndex: number;
  /** The last membership change that this leader has proposed. It is under way until it is applied. */
  readonly pendingChangeIndex: number;
  readonly isHandingOver: boolean;
  /** The voters that should not lead, because their disks are much slower than the others. */
  readonly slowVoters: readonly NodeId[];
  /** The other voters that would not campaign, because their clocks differ from those of a quorum. */
  readonly wrongClockVoters: readonly NodeId[];
  /** Time since the leader's last heartbeat. undefined if there was none since this node has started. */
  readonly lastContactMs: number | undefined;
}

/** Times of a group, in ticks of its node. `DEFAULT_TIMING` in node-host.ts has the values. */
export interface GroupTiming {
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /**
   * How much shorter the lease is than the election timeout. At least 1: a follower's first tick may come immediately.
   */
  readonly leaseMarginTicks: number;
}

/** Tells for which data the disks have room. A node drops all other messages with data, as if they were lost. */
export interface DiskRoom {
  /** Whether this node takes entries from the leader of this group. */
  takesEntries(group: number): boolean;
  /** Also asked about other nodes, so that the leader writes no snapshot in vain. */
  takesSnapshot(node: NodeId): boolean;
}

/** The work of a group, as its node sees it. */
export interface WorkingGroup {
  /** There is work for `process`. */
  readonly hasReady: boolean;
  process(writer: LogBatches): void;
  /** Something waits until more of the log is synced. */
  readonly awaitsSync: boolean;
  /** The log is durable up to `ticket`. */
  synced(ticket: number): void;
  logSynced(): void;
  /** Returns true if the group needs no more ticks until it has work again. */
  tick(): boolean;
}

/** The services of the node for a group. The node host provides them. */
export interface GroupSurroundings {
  readonly nodeId: NodeId;
  readonly storage: Storage;
  readonly clock: Clock;
  readonly clocks: PeerClocks;
  readonly time: Pick<NodeTime, "isKnown" | "readMachine">;
  readonly random: RandomSource;
  readonly timing: GroupTiming;
  readonly tickMs: number;
  readonly compaction: CompactionLimits;
  readonly holdOf?: ((group: number) => LogHold | undefined) | undefined;
  /** Queues a message to another member. `mayWait`: the message is for a spare follower. */
  send(group: number, message: Message, mayWait: boolean): void;
  /** Queues the messages that have waited. */
  releaseHeld(group: number): void;
  readonly snapshots: SnapshotSurroundings;
  readonly pulses: NodePulses;
  readonly silentLeaders: SilentLeaders;
  readonly slowDisks: SlowDisks;
  /** Requests a clock measurement from another node. */
  probeClock(node: NodeId): void;
  /** Schedules the group's work for the end of this turn, and its next tick. */
  wake(group: WorkingGroup): void;
  /** True while the log thread still has a log batch to sync. */
  readonly logIsBusy: boolean;
  /** Calls the group's `logSynced` after the next sync. */
  collects(group: WorkingGroup): void;
  /** The group's voters have changed. */
  reconfigured(): void;
  /** The group has another leader or term, as far as this node knows. Or this node has become ready to lead it, also after a handover that failed. */
  leaderChanged(): void;
  /** The next log batch will contain another entry. `isAwaited` has the same meaning as in `propose`. */
  proposed(isAwaited: boolean): void;
}

/** The services that send and restore snapshots. */
export interface SnapshotSurroundings extends Pick<
  OutgoingScope,
  "limits" | "budget" | "observer" | "takesSnapshot" | "send"
> {
  /** Replaces the group by the snapshot that its core has accepted. `done` is never called from inside this call. */
  restore: IncomingSnapshots["restore"];
}
