// Another node of the cluster, with its lanes.
import type { LaneName } from "../proto/index";
import { CommandLane } from "./command-lane";
import type { Identity } from "./handshake";
import type { Lane } from "./lane";
import { LinkLog } from "./link-log";
import type { LinkStatistics, NodeLinksOptions } from "./node-links-options";
import { PeerDialling } from "./peer-dialling";
import { RaftLane } from "./raft-lane";
import { TransactionLane } from "./transaction-lane";

export class Peer {
  readonly urgent: RaftLane;
  readonly bulk: RaftLane;
  readonly commands: CommandLane;
  readonly transactions: TransactionLane;
  readonly log: LinkLog;
  address: string | undefined;
  private dialling: PeerDialling | undefined;
  private isReporting = false;
  private isClosed = false;

  constructor(
    private readonly node: number,
    private readonly identity: Identity,
    private readonly options: NodeLinksOptions,
    statistics: LinkStatistics,
  ) {
    const { nodeId, received, limits, logger, clock } = options;
    const raft = { nodeId, received, lost: () => this.reportLost(), maxQueuedBytes: limits?.queuedRaftBytes };
    this.urgent = new RaftLane("urgent", node, statistics.urgent, raft);
    this.bulk = new RaftLane("bulk", node, statistics.bulk, raft);
    const { forwarded, released, heard } = options;
    const maxUnansweredBytes = limits?.unansweredBytes;
    this.commands = new CommandLane(node, statistics.commands, {
      forwarded,
      released,
      heard,
      maxUnansweredBytes,
    });
    this.transactions = new TransactionLane(node, statistics.transactions, options.transactionRequested);
    this.log = new LinkLog(node, logger, clock, () => this.isConnected);
  }

  get isConnected(): boolean {
    return this.lanes.every((lane) => lane.isConnected);
  }

  private get lanes(): readonly Lane[] {
    return [this.urgent, this.bulk, this.commands, this.transactions];
  }

  lane(name: LaneName): Lane {
    return this[name];
  }

  /** Opens the streams from this side, if that is this side's task. The node with the higher id opens them. */
  setAddress(address: string): void {
    this.address = address;
    if (this.identity.nodeId < this.node) return;
    if (this.dialling !== undefined) return this.dialling.setAddress(address);
    const { urgent, identity, log, options } = this;
    const others = this.lanes.filter((lane) => lane !== urgent);
    this.dialling = new PeerDialling({ urgent, others, identity, log, tls: options.tls }, address);
  }

  /** Ends the connections. `reason` is for the other node. */
  close(reason: string): void {
    this.isClosed = true;
    this.dialling?.stop(reason);
    for (const lane of this.lanes) lane.disconnect(reason);
  }

  /** Tells the host once per turn. It must not be called from within `send`. */
  private reportLost(): void {
    if (this.isReporting || this.isClosed) return;
    this.isReporting = true;
    setImmediate(() => {
      this.isReporting = false;
      this.options.unreachable(this.node);
    });
  }
}
