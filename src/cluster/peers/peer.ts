// Another node of the cluster, with its lanes. It notices when they fall silent.
import { IDLE_PULSE_MS, Level } from "../../base/primitives/index";
import type { LaneName } from "../messages/index";
import { CommandLane } from "./lanes/command-lane";
import { Departures } from "./lanes/departures";
import type { Lane } from "./lanes/lane";
import { LinkLog } from "./connecting/link-log";
import type { LinkStatistics, NodeLinksOptions } from "./node-links-options";
import { LANES_MISSING, PeerDialling } from "./connecting/peer-dialling";
import { LARGE_PACKETS_LOST } from "./connecting/probe";
import { RaftLane } from "./lanes/raft-lane";
import type { RouteOptions } from "./connecting/route";
import { TransactionLane } from "./lanes/transaction-lane";

/** `check` is called this often. Checks are counted, not time, so a pause of this node does not count as silence of the other. */
export const CHECK_EVERY_MS = IDLE_PULSE_MS;
const SILENT_CHECKS = 7;
/** For lanes that fail to connect although the urgent one has. It is longer than a handshake may take. */
const UNCONNECTED_CHECKS = 20;
const PADDING_CHECKS = 25;

export class Peer {
  readonly urgent: RaftLane;
  readonly bulk: RaftLane;
  readonly commands: CommandLane;
  readonly transactions: TransactionLane;
  readonly log: LinkLog;
  address: string | undefined;
  private dialling: PeerDialling | undefined;
  /** Since `commands` has connected. */
  private checks = 0;
  /** Both are as of the last check. */
  private connections = 0;
  private wasConnected = false;
  private isReporting = false;
  private isClosed = false;

  constructor(
    private readonly node: number,
    private readonly reach: Omit<RouteOptions, "node" | "log">,
    private readonly options: NodeLinksOptions,
    statistics: LinkStatistics,
  ) {
    const { nodeId, received, limits, logger, clock } = options;
    const raft = { nodeId, received, lost: () => this.reportLost(), maxQueuedBytes: limits?.queuedRaftBytes };
    this.urgent = new RaftLane("urgent", node, statistics.urgent, raft);
    this.bulk = new RaftLane("bulk", node, statistics.bulk, raft);
    const { forwarded, released, heard } = options;
    const maxUnansweredBytes = limits?.unansweredBytes;
    const departures = new Departures(reach.wires);
    this.commands = new CommandLane(node, statistics.commands, {
      departures,
      forwarded,
      released,
      heard,
      maxUnansweredBytes,
    });
    this.transactions = new TransactionLane(
      node,
      statistics.transactions,
      options.transactionRequested,
      departures,
    );
    this.log = new LinkLog(node, logger, clock, () => this.isConnected);
  }

  get isConnected(): boolean {
    return (
      this.urgent.isConnected &&
      this.bulk.isConnected &&
      this.commands.isConnected &&
      this.transactions.isConnected
    );
  }

  /** Only the node that opens the streams knows this. */
  get isRelayed(): boolean {
    return this.dialling?.isRelayed === true;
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
    if (this.options.nodeId < this.node) return;
    if (this.dialling !== undefined) return this.dialling.setAddress(address);
    const { node, urgent, log } = this;
    const others = this.lanes.filter((lane) => lane !== urgent);
    this.dialling = new PeerDialling({ ...this.reach, node, urgent, others, log }, address);
  }

  /** Gives up connections that swallow packets. `commands` stands for the trunk. */
  check(): void {
    const { urgent, commands, dialling } = this;
    // A node that has connected again may have missed messages.
    const { connections } = commands.statistics;
    if (connections !== this.connections || this.isConnected !== this.wasConnected)
      this.reach.wires.polls?.stir();
    this.connections = connections;
    this.wasConnected = this.isConnected;
    if (!urgent.isConnected) return this.excuse();
    dialling?.check();
    urgent.check();
    commands.check();
    this.checks = commands.isConnected ? this.checks + 1 : 0;
    if (urgent.highestLevel >= Level.probes && this.checks % PADDING_CHECKS === 1) commands.sendPadding();
    const limit = commands.isConnected ? SILENT_CHECKS : UNCONNECTED_CHECKS;
    if (urgent.silentChecks < SILENT_CHECKS && commands.silentChecks < limit) return;
    // A cut silences both trunks within three checks of each other.
    const stalled = commands.isConnected ? LARGE_PACKETS_LOST : LANES_MISSING;
    const reason = urgent.silentChecks <= 2 ? stalled : "Nothing has arrived for more than a second.";
    dialling?.giveUp(reason);
    for (const lane of this.lanes) lane.disconnect(reason);
  }

  /** The node's silence has another cause than the network. */
  excuse(): void {
    this.urgent.silentChecks = 0;
    this.commands.silentChecks = 0;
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
    this.reach.wires.afterTurn(() => {
      this.isReporting = false;
      this.options.unreachable(this.node);
    });
  }
}
