// The snapshots that the leader of a group sends. The Raft core decides which member needs one. It then sends that
// member nothing else until the member answers or the transfer fails.
import { nodeOfReplica } from "../../../base/primitives/index";
import type { Clock } from "../../../base/primitives/index";
import type { LogIndex, Message, NodeId, ProgressStatus } from "../../core/index";
import { GroupExports } from "./group-exports";
import type { ExportScope } from "./group-exports";
import { OutgoingTransfer } from "./outgoing-transfer";
import type { TransferScope } from "./outgoing-transfer";
import type { SnapshotEvent } from "./snapshot-events";
import type { SendBudget } from "./snapshot-limits";
import type { SnapshotMessage } from "./snapshot-message";

/** Ticks without progress after which the log is no longer kept for a member that has its snapshot: 30 s. */
const CATCH_UP_TICKS = 600;

export interface OutgoingScope extends ExportScope {
  readonly clock: Clock;
  readonly budget: SendBudget;
  readonly lastIndex: LogIndex;
  takesSnapshot(node: NodeId): boolean;
  send(to: NodeId, message: SnapshotMessage): void;
  /** Tells the Raft core that the member has not received its snapshot. */
  reportFailure(member: NodeId): void;
}

/**
 * A member that has its snapshot and still lacks entries that were written during the transfer. If these were compacted
 * now, it would need another snapshot, and never catch up under load.
 */
interface CatchingUp {
  readonly goal: LogIndex;
  match: LogIndex;
  idleTicks: number;
}

export class OutgoingSnapshots {
  readonly exports: GroupExports;
  private readonly transfers = new Map<NodeId, OutgoingTransfer>();
  private readonly catchingUp = new Map<NodeId, CatchingUp>();
  /** Members that need a snapshot but have no room for one. The core sends them nothing until `reportFailure`. */
  private readonly full = new Set<NodeId>();
  private readonly transferScope: TransferScope;

  constructor(private readonly scope: OutgoingScope) {
    const { storage, limits, budget, observer } = scope;
    this.exports = new GroupExports(scope);
    this.transferScope = {
      storage,
      limits,
      budget,
      send: (to, message) => {
        observer.statistics.sentBytesTotal += message.kind === "chunk" ? message.bytes.length : 0;
        scope.send(nodeOfReplica(to), message);
      },
      failed: (transfer, reason) => {
        this.exports.release(transfer.source);
        this.fail(transfer, reason);
      },
    };
  }

  /** Sends the snapshot that the core addresses to a member. */
  begin({ to, term, snapshot }: Message): void {
    const source = this.exports.find(snapshot);
    // The snapshot was released in the same turn. The core gets another one.
    if (source === undefined) return this.scope.reportFailure(to);
    this.transfers.get(to)?.end(false);
    this.catchingUp.delete(to);
    this.transfers.delete(to);
    if (!this.scope.takesSnapshot(nodeOfReplica(to))) return void this.full.add(to);
    const { clock } = this.scope;
    const transfer = new OutgoingTransfer(to, source, term, clock.monotonicMs(), this.transferScope);
    this.transfers.set(to, transfer);
    transfer.offer();
  }

  /** A member has told how much it has received. */
  answered(from: NodeId, message: SnapshotMessage): void {
    const transfer = this.transfers.get(from);
    if (transfer?.source.description.id !== message.id) return;
    if (transfer.answered(message) && transfer.unsentBytes > 0)
      this.tell("sending", transfer, transfer.unsentBytes);
  }

  interrupted(member: NodeId): void {
    this.transfers.get(member)?.interrupted();
  }

  /** The log must keep all entries after this one. */
  get heldIndex(): LogIndex {
    let held = this.exports.heldIndex;
    for (const { match } of this.catchingUp.values()) held = Math.min(held, match);
    return held;
  }

  get isIdle(): boolean {
    return (
      this.exports.isEmpty && this.transfers.size === 0 && this.catchingUp.size === 0 && this.full.size === 0
    );
  }

  get unsentBytes(): number {
    let bytes = 0;
    for (const transfer of this.transfers.values()) bytes += transfer.unsentBytes;
    return bytes;
  }

  /** `progress` is what the core knows about the members. */
  tick(progress: ReadonlyMap<NodeId, ProgressStatus>): void {
    for (const transfer of [...this.transfers.values()]) this.check(transfer, progress.get(transfer.to));
    for (const member of [...this.full]) {
      if (progress.has(member) && !this.scope.takesSnapshot(nodeOfReplica(member))) continue;
      this.full.delete(member);
      this.scope.reportFailure(member);
    }
    for (const [member, state] of [...this.catchingUp]) {
      const match = progress.get(member)?.match ?? state.goal;
      state.idleTicks = match > state.match ? 0 : state.idleTicks + 1;
      state.match = match;
      if (match >= state.goal || state.idleTicks >= CATCH_UP_TICKS) this.catchingUp.delete(member);
    }
    this.exports.tick();
  }

  private check(transfer: OutgoingTransfer, progress: ProgressStatus | undefined): void {
    const { to, source } = transfer;
    if (progress === undefined) return this.stop(transfer, "the node is no longer a member");
    if (progress.state === "snapshot") {
      if (!transfer.tick()) this.fail(transfer, "the node does not answer");
      return;
    }
    transfer.end(false);
    this.transfers.delete(to);
    if (progress.match < source.snapshot.index) return;
    this.catchingUp.set(to, { goal: this.scope.lastIndex, match: progress.match, idleTicks: 0 });
    this.tell("sent", transfer, source.layout.totalBytes);
  }

  /** This node no longer leads. The next leader sends its own snapshots. */
  end(): void {
    for (const transfer of [...this.transfers.values()])
      this.stop(transfer, "this node no longer leads", false);
    this.catchingUp.clear();
    this.full.clear();
    this.exports.end();
  }

  private fail(transfer: OutgoingTransfer, reason: string): void {
    this.stop(transfer, reason, false);
    this.scope.reportFailure(transfer.to);
  }

  private stop(transfer: OutgoingTransfer, reason: string, isCancelled = true): void {
    transfer.end(isCancelled);
    this.transfers.delete(transfer.to);
    this.tell("stopped", transfer, transfer.unsentBytes, reason);
  }

  private tell(kind: SnapshotEvent["kind"], sent: OutgoingTransfer, bytes: number, reason?: string): void {
    const { group, observer } = this.scope;
    const { to, source, startedMs } = sent;
    const { index } = source.snapshot;
    observer.tell(kind, { group, node: nodeOfReplica(to), index, startedMs }, bytes, reason);
  }
}
