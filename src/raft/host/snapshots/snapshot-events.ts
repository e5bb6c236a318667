// Snapshots as operators see them: events for the log, and counters for metrics.
import type { Clock } from "../../../base/primitives/index";
import type { NodeId } from "../../core/index";

/**
 * - `sending`, `receiving`: a transfer has begun, or goes on after an interruption. `bytes` are still missing.
 * - `sent`: the member has the snapshot and gets log entries again.
 * - `restored`: the snapshot has replaced this node's copy of the group.
 * - `stopped`: a transfer has ended without success. `reason` says why. If it is still needed, it is tried again.
 */
export interface SnapshotEvent {
  readonly kind: "sending" | "sent" | "receiving" | "restored" | "stopped";
  readonly group: number;
  /** The other node. */
  readonly node: NodeId;
  /** The last log entry that the snapshot contains. */
  readonly index: number;
  readonly bytes: number;
  /** Time since the transfer began. */
  readonly ms: number;
  readonly reason?: string;
}

/** Figures of one node. Names that end in `Total` only grow. */
export class SnapshotStatistics {
  exportsTotal = 0;
  sentTotal = 0;
  restoredTotal = 0;
  stoppedTotal = 0;
  sentBytesTotal = 0;
  receivedBytesTotal = 0;
}

/** A transfer, or the writing of a snapshot. */
export type Observed = Pick<SnapshotEvent, "group" | "node" | "index"> & { readonly startedMs?: number };

export class SnapshotObserver {
  readonly statistics = new SnapshotStatistics();

  constructor(
    private readonly clock: Clock,
    private readonly listener?: (event: SnapshotEvent) => void,
  ) {}

  tell(kind: SnapshotEvent["kind"], { startedMs, ...place }: Observed, bytes: number, reason?: string): void {
    if (kind !== "sending" && kind !== "receiving") this.statistics[`${kind}Total`]++;
    const ms = startedMs === undefined ? 0 : this.clock.monotonicMs() - startedMs;
    this.listener?.({ kind, ...place, bytes, ms, ...(reason !== undefined && { reason }) });
  }
}
