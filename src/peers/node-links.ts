// The network between the nodes of a cluster: Raft batches, and commands that clients have sent to another node than the
// leader. Several lanes lead to each node, each with a queue of its own.
import { logVerbosity, setLogVerbosity } from "@grpc/grpc-js";
import { Level } from "../base/index";
import type { ClientName, ForwardAnswer, ForwardedRequest, ForwardingTransport } from "../dispatch/index";
import type { TransactionOutcome, TransactionRequest } from "../transactions/index";
import type { LaneName } from "../proto/index";
import type { PeerBatch, PeerTransport } from "../raft/host/index";
import { Acceptor } from "./acceptor";
import { signRoutes } from "./busy/busy-call";
import { Watchdog } from "./busy/watchdog";
import { introduce } from "./introductions";
import type { Introduction, IntroductionPurpose } from "./introductions";
import type { Identity } from "./handshake";
import { LaneStatistics } from "./lane";
import { LinkLog } from "./link-log";
import type { LinkStatistics, NodeLinksOptions } from "./node-links-options";
import { Peer } from "./peer";
import { STRANGER_LIMITS } from "./strangers";

export class NodeLinks implements PeerTransport, ForwardingTransport {
  /** Counters of each lane, for all nodes together. */
  readonly statistics: LinkStatistics = {
    urgent: new LaneStatistics(),
    bulk: new LaneStatistics(),
    commands: new LaneStatistics(),
    transactions: new LaneStatistics(),
  };
  private readonly peers = new Map<number, Peer>();
  private readonly identity: Identity;
  private readonly acceptor: Acceptor;
  private readonly watchdog: Watchdog;
  private listeningPort = 0;
  private isClosed = false;

  constructor(private readonly options: NodeLinksOptions) {
    // This room logs or throws every failure. Without this line, gRPC would also write it to standard error.
    setLogVerbosity(logVerbosity.NONE);
    const { nodeId, secret = "", incarnation, logger, clock, introduced, services = [], tls } = options;
    this.identity = {
      nodeId,
      get clusterId() {
        return options.clusterId();
      },
      secret,
      incarnation,
      get address() {
        return options.address();
      },
      get redisAddress() {
        return options.redisAddress();
      },
      get lastIndex() {
        return options.lastIndex();
      },
      get otherLogs() {
        return options.otherLogs();
      },
      levels: options.levels,
      greeted: options.greeted,
    };
    this.acceptor = new Acceptor({
      identity: this.identity,
      introduced,
      busy: (node) => {
        // Waiting helps only a node that can be heard afterwards.
        if (this.peers.get(node)?.urgent.isConnected === true) options.busy(node);
      },
      laneTo: (node, name) => {
        const peer = this.peer(node);
        return { lane: peer.lane(name), log: peer.log };
      },
      strangerLog: new LinkLog(undefined, logger, clock, () => false),
      strangerLimits: { ...STRANGER_LIMITS, ...options.limits?.strangers },
      services,
      tls,
    });
    const routes = () => signRoutes(this.addressesForSigns(), this.identity, tls);
    this.watchdog = new Watchdog({ routes, logger });
  }

  /** Opens the port. Resolves when other nodes can connect. Connections to them are opened in the background. */
  async listen(): Promise<void> {
    const { host, port, addresses } = this.options;
    this.listeningPort = await this.acceptor.listen(host, port);
    for (const [node, address] of addresses) this.setAddress(node, address);
  }

  get port(): number {
    return this.listeningPort;
  }

  /** Introduces this node to the one at `address`. Rejects with a BasaltError. */
  introduce(
    address: string,
    purpose: IntroductionPurpose,
    introduction: Introduction,
  ): Promise<Introduction> {
    const { secret } = this.identity;
    return introduce(address, purpose, introduction, { secret, tls: this.options.tls });
  }

  /** Items that wait for the network in the lanes of this name, for all nodes together. */
  queueLength(lane: LaneName): number {
    return [...this.peers.values()].reduce((sum, peer) => sum + peer.lane(lane).queueLength, 0);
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

  /** Sends a request of a transaction. `kv/` describes the interface: `TransactionTransport`. */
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

  /** Sends a message to all known nodes. Returns to how many of them it did not leave. */
  broadcast(message: Buffer): number {
    return [...this.peers.values()].filter((peer) => !peer.commands.broadcast(message)).length;
  }

  /** Sends a message to one node, in order with the broadcasts. Returns false if it did not leave. */
  tell(node: number, message: Buffer): boolean {
    return this.peers.get(node)?.commands.broadcast(message) === true;
  }

  /** The nodes that such messages can reach. */
  get connectedNodes(): readonly number[] {
    return [...this.peers].filter(([, peer]) => peer.commands.isConnected).map(([node]) => node);
  }

  /** Ends all connections and frees the port. Unanswered requests get their outcome. */
  async close(): Promise<void> {
    this.isClosed = true;
    for (const peer of this.peers.values()) peer.close("The node is stopping.");
    await Promise.all([this.acceptor.close(), this.watchdog.stop()]);
  }

  private addressesForSigns(): string[] {
    if (this.options.levels().clusterLevel < Level.busySigns) return [];
    return [...this.peers.values()].flatMap(({ urgent, address = "" }) =>
      urgent.isConnected && URL.canParse(`http://${address}`) ? [address] : [],
    );
  }

  private peer(node: number): Peer {
    let peer = this.peers.get(node);
    if (peer === undefined) {
      peer = new Peer(node, this.identity, this.options, this.statistics);
      this.peers.set(node, peer);
    }
    return peer;
  }
}
