// The network between the nodes of a cluster: Raft batches, and commands that clients have sent to another node than the
// leader. Several lanes lead to each node, each with a queue of its own.
import { machineOf, nextPoll } from "../../base/primitives/index";
import type { ClientName, ForwardAnswer, ForwardedRequest, PeerLinks } from "../../database/dispatch/index";
import type { TransactionOutcome, TransactionRequest } from "../../database/transactions/index";
import type { LaneName } from "../messages/index";
import type { PeerBatch, PeerTransport } from "../../raft/host/index";
import { Admission } from "./connecting/admission";
import type { Introduction, IntroductionPurpose } from "./introductions";
import type { Identity } from "./connecting/handshake";
import { LaneStatistics } from "./lanes/lane";
import { LinkLog } from "./connecting/link-log";
import type { LinkStatistics, NodeLinksOptions } from "./node-links-options";
import { CHECK_EVERY_MS, Peer } from "./peer";
import { openGrpcPort } from "./transport/peer-port";
import type { OpenPort, PeerPort } from "./transport/peer-port";
import type { Relay } from "./connecting/route";
import { SecretChoice } from "./connecting/secret-choice";
import type { SignTarget } from "./busy/busy-call";
import { socketWires } from "./transport/socket-wires";
import type { Wires } from "./transport/wires";

export class NodeLinks implements PeerTransport, PeerLinks {
  /** Counters of each lane, for all nodes together. */
  readonly statistics: LinkStatistics = {
    urgent: new LaneStatistics(),
    bulk: new LaneStatistics(),
    commands: new LaneStatistics(),
    transactions: new LaneStatistics(),
  };
  private readonly peers = new Map<number, Peer>();
  private readonly identity: Identity;
  private readonly secrets: SecretChoice;
  private readonly admission: Admission;
  private readonly peerPort: PeerPort;
  private cancelCheck: (() => void) | undefined;
  port = 0;
  private isClosed = false;

  /** The simulators pass `wires` and `openPort`. */
  constructor(
    private readonly options: NodeLinksOptions,
    private readonly wires: Wires = socketWires(options),
    openPort: OpenPort = openGrpcPort,
  ) {
    const { secret = "", logger, clock } = options;
    const identity = { ...options, secret };
    this.identity = identity;
    this.secrets = new SecretChoice(identity);
    const strangerLog = new LinkLog(undefined, logger, clock, () => false);
    const admission = new Admission({
      identity,
      secrets: this.secrets,
      wires,
      strangerLog,
      laneTo: (node, name) => {
        const peer = this.peer(node);
        return { lane: peer.lane(name), log: peer.log };
      },
      logOf: (node) => this.peers.get(node)?.log,
      addressOf: (node) => this.directAddressOf(this.peers.get(node)),
    });
    this.admission = admission;
    const busy = (node: number): void => {
      const peer = this.peers.get(node);
      // Waiting helps only a node that can be heard afterwards.
      if (peer?.urgent.isConnected !== true) return;
      peer.excuse();
      options.busy(node);
    };
    const signTargets = (): SignTarget[] => this.signTargets();
    this.peerPort = openPort(options, { identity, admission, strangerLog, busy, signTargets });
  }

  /** Opens the port. Resolves when other nodes can connect. Connections to them are opened in the background. */
  async listen(): Promise<void> {
    const { host, port, addresses } = this.options;
    this.port = await this.peerPort.listen(host, port);
    this.checkLater();
    for (const [node, address] of addresses) this.setAddress(node, address);
  }

  /** Introduces this node to the one at `address`. Rejects with a BasaltError. */
  introduce(
    address: string,
    purpose: IntroductionPurpose,
    introduction: Introduction,
  ): Promise<Introduction> {
    return this.peerPort.introduce(address, purpose, introduction);
  }

  /** Items that wait for the network in the lanes of this name, for all nodes together. */
  queueLength(lane: LaneName): number {
    return [...this.peers.values()].reduce((sum, peer) => sum + peer.lane(lane).queueLength, 0);
  }

  /** The replies to forwarded commands that wait for the network. */
  unsentReplyBytes(node: number): number {
    return this.peers.get(node)?.commands.waitingReplyBytes ?? 0;
  }

  /** True if all lanes to the node are connected. */
  isConnected(node: number): boolean {
    return this.peers.get(node)?.isConnected === true;
  }

  /** Adds a node, or changes its address. An open connection to the old address stays. */
  setAddress(node: number, address: string): void {
    if (node !== this.options.nodeId && !this.isClosed) this.peer(node).setAddress(address);
  }

  /** Ends the connections to a node that has left the cluster, and opens no new ones. */
  removeNode(node: number): void {
    this.peers.get(node)?.close("The node has left the cluster.");
    this.peers.delete(node);
  }

  send(batch: PeerBatch): void {
    if (!this.isClosed) this.peer(batch.to)[batch.lane].send(batch);
  }

  request(node: number, request: ForwardedRequest, done: (outcome: ForwardAnswer) => void): void {
    this.peer(node).commands.request(request, done);
  }

  requestTransaction(
    node: number,
    group: number,
    request: TransactionRequest,
    done: (outcome: TransactionOutcome) => void,
  ): void {
    this.peer(node).transactions.request(group, request, done);
  }

  release(node: number, client: ClientName): void {
    this.peers.get(node)?.commands.release(client);
  }

  broadcast(message: Buffer): number {
    return [...this.peers.values()].filter((peer) => !peer.commands.broadcast(message)).length;
  }

  tell(node: number, message: Buffer): boolean {
    return this.peers.get(node)?.commands.broadcast(message) === true;
  }

  get connectedNodes(): readonly number[] {
    return [...this.peers].filter(([, peer]) => peer.commands.isConnected).map(([node]) => node);
  }

  /** The nodes to which this one has opened its lanes through a third. */
  get relayedNodes(): readonly number[] {
    return [...this.peers].filter(([, peer]) => peer.isRelayed).map(([node]) => node);
  }

  /** The nodes whose direct links to this one carry only small packets. */
  get nodesLosingLargePackets(): readonly number[] {
    return [...this.peers].filter(([, peer]) => peer.log.losesLargePackets).map(([node]) => node);
  }

  /** Ends all connections and frees the port. Unanswered requests get their outcome. */
  async close(): Promise<void> {
    this.isClosed = true;
    for (const peer of this.peers.values()) peer.close("The node is stopping.");
    this.cancelCheck?.();
    this.admission.close();
    await this.peerPort.close();
  }

  private checkLater(): void {
    if (this.isClosed) return;
    this.cancelCheck = nextPoll(this.wires, this.check, CHECK_EVERY_MS);
  }

  private readonly check = (): void => {
    this.checkLater();
    for (const peer of this.peers.values()) peer.check();
  };

  /** undefined unless the node is connected, and without a relay as far as this node knows. */
  private directAddressOf(peer: Peer | undefined): string | undefined {
    const isDirect = peer?.urgent.isConnected === true && !peer.isRelayed;
    return isDirect && URL.canParse(`http://${peer.address ?? ""}`) ? peer.address : undefined;
  }

  private signTargets(): SignTarget[] {
    return [...this.peers].flatMap(([node, peer]) => {
      const address = this.directAddressOf(peer);
      return address === undefined ? [] : [{ address, secret: this.secrets.of(node) }];
    });
  }

  private relaysTo(target: number): Relay[] {
    // There is no network between the cores of a server. The other core is down, or has a new port.
    if (machineOf(target) === machineOf(this.options.nodeId)) return [];
    return [...this.peers].flatMap(([node, peer]) => {
      const address = node === target ? undefined : this.directAddressOf(peer);
      return address === undefined ? [] : [{ node, address }];
    });
  }

  private peer(node: number): Peer {
    let peer = this.peers.get(node);
    if (peer === undefined) {
      const reach = {
        identity: this.identity,
        secrets: this.secrets,
        wires: this.wires,
        relays: () => this.relaysTo(node),
      };
      peer = new Peer(node, reach, this.options, this.statistics);
      this.peers.set(node, peer);
    }
    return peer;
  }
}
