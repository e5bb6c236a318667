// Three complete nodes in one process, each with a Raft host, an evaluator and a Redis server over in-memory storage. A
// test can cut the network between them. Everything is deterministic: time passes and disks work only when a test says
// so. This file is shared by tests and holds no test.
import type { StandIns } from "../../../../src/protocols/redis/path/stand-ins/stand-ins";
import type { RedisServer } from "../../../../src/protocols/redis/redis-server";
import { SeededRandom, assert, slotOfString } from "../../../../src/base/primitives/index";
import type { ByteString } from "../../../../src/base/primitives/index";
import type { ClusterMember, ClusterView, LedGroup } from "../../../../src/database/facade/cluster-view";
import { settingsWith } from "../../../../src/database/facade/settings/live-settings";
import type { LiveSettings } from "../../../../src/database/facade/settings/live-settings";
import {
  Forwarder,
  LeaderChanges,
  PeerCalls,
  transactionCalls,
  LeaderWaits,
  NodeReceipts,
  Receiver,
} from "../../../../src/database/dispatch/index";
import type { PeerLinks } from "../../../../src/database/dispatch/index";
import { Evaluator, NodeMemory } from "../../../../src/database/kv/index";
import { Participant, TransactionRouter } from "../../../../src/database/transactions/index";
import type {
  OwnershipRow,
  Placement,
  RoundServices,
  Session,
  Site,
} from "../../../../src/database/kv/index";
import { KeySet } from "../../../../src/database/routing/index";
import type { TransactionTransport } from "../../../../src/database/transactions/index";
import type { RaftGroup } from "../../../../src/raft/host/index";
import type { SocketHandler } from "../../../../src/protocols/redis/sockets/socket-layer";
import { OutputBlockPool, ReplyError, ReplyParser, encodeCommand } from "../../../../src/formats/resp/index";
import type { Reply } from "../../../../src/formats/resp/index";
import { fixedLevel } from "../../../support/fixed-level";
import { TestScheduler } from "../../database/kv/kv-node";
import { ELECTION_MS, HostCluster, TICK_MS } from "../../raft/host/host-cluster";
import type { HostNode } from "../../raft/host/host-node";
import type { Connection } from "../../../../src/protocols/redis/path/connection/connection";
import { TestSocket } from "./connection-node";
import { InProcessForwarding } from "./in-process-forwarding";
import { reusedTable } from "./reused-tables";
import { serverOnDatabase } from "./server-on-database";
import { TestDisk } from "./test-disk";

/** In turns. Longer than a node waits for a leader. */
const PATIENCE = 11_000 / TICK_MS;

export class ClusterClient {
  private readonly handler: SocketHandler;
  readonly socket: TestSocket;
  private readonly parser = new ReplyParser();

  constructor(
    private readonly cluster: RedisCluster,
    node: ClusterNode,
  ) {
    this.socket = new TestSocket(node.pool);
    this.handler = node.server.accept(this.socket);
  }

  send(...words: readonly (ByteString | number)[]): void {
    this.handler.chunk(encodeCommand(words.map(String)));
  }

  /** All further requests go to a stand-in, as those of a client whose requests overlap do. */
  withStandIn(): this {
    (this.handler as Connection).client.standInRequests = Infinity;
    return this;
  }

  /** Sends several commands in one chunk. */
  sendAll(...commands: readonly (readonly (ByteString | number)[])[]): void {
    this.handler.chunk(Buffer.concat(commands.map((words) => encodeCommand(words))));
  }

  sendBytes(bytes: Buffer): void {
    this.handler.chunk(bytes);
  }

  /** The client closes its side of the connection, but still reads. */
  endInput(): void {
    this.handler.peerEnded?.();
  }

  /** The server has ended the connection. */
  get hasEnded(): boolean {
    return this.socket.ended;
  }

  /** The replies that have arrived. An error becomes its text. */
  taken(): Reply[] {
    for (const bytes of this.socket.received.splice(0)) this.parser.push(bytes);
    const replies: Reply[] = [];
    for (let reply = this.parser.next(); reply !== undefined; reply = this.parser.next()) {
      replies.push(reply instanceof ReplyError ? reply.message : reply);
    }
    return replies;
  }

  call(...words: readonly (ByteString | number)[]): Reply {
    this.send(...words);
    for (let turn = 0; turn < PATIENCE; turn++) {
      const [reply] = this.taken();
      if (reply !== undefined) return reply;
      this.cluster.settle();
      if (turn > 2) this.cluster.pass(TICK_MS);
    }
    throw new Error(`no reply to ${JSON.stringify(words)}`);
  }

  close(): void {
    this.handler.closed();
  }
}

/** What a node knows about the cluster, from its Raft group. */
export class GroupView implements ClusterView {
  readonly clusterId = "test";

  /** Where clients reach a member. */
  endpointOf = (id: number): { host: string; redisPort: number; redisTlsPort?: number } => ({
    host: `10.0.0.${id}`,
    redisPort: 6379,
  });
  /** Members to which this node has no connection. */
  readonly unreachable = new Set<number>();

  constructor(private readonly host: HostNode) {}

  get self(): number {
    return this.host.storage.nodeId;
  }

  get members(): readonly ClusterMember[] {
    const { voters, learners } = this.host.group.configuration;
    const { progress } = this.host.group["node"].status();
    return [...voters, ...learners].map((id) => ({
      id,
      ...this.endpointOf(id),
      grpcPort: 7379,
      role: voters.includes(id) ? "voter" : "learner",
      isConnected: !this.unreachable.has(id),
      syncedIndex: id === this.self ? this.lastIndex : (progress.get(id)?.match ?? 0),
    }));
  }

  get leader(): number {
    return this.host.group.leader;
  }

  get term(): number {
    return this.host.group["node"].status().term;
  }

  get lastIndex(): number {
    return this.host.group.status.lastIndex;
  }

  get appliedIndex(): number {
    return this.host.group.status.appliedIndex;
  }

  get ledGroups(): readonly LedGroup[] {
    return this.host.groups
      .filter(({ status }) => status.leading)
      .map(({ id: group, status, progress }) => {
        const { commitIndex, lastIndex } = status;
        const others = [...progress].filter(([node]) => node !== this.self);
        return {
          group,
          lastIndex,
          commitIndex,
          syncedIndexes: new Map(others.map(([node, { match }]) => [node, match])),
        };
      });
  }

  preload(_group: number, _to: number, done: (hasAnswered: boolean) => void, _limitMs: number): void {
    done(true);
  }

  handOver(group: number, to: number): void {
    this.host.groups.find(({ id }) => id === group)?.transferLeadership(to);
  }
}

export class ClusterNode {
  /** The evaluator of group 1, and those of all groups. */
  readonly evaluator: Evaluator;
  readonly evaluators: readonly Evaluator[];
  readonly view: GroupView;
  readonly server: RedisServer;
  readonly receiver: Receiver;
  readonly standIns: StandIns;
  readonly forwarder: Forwarder;
  readonly transactions: TransactionRouter;
  readonly pool = new OutputBlockPool();
  readonly disk = new TestDisk();

  constructor(
    readonly host: HostNode,
    forwarding: InProcessForwarding,
    links: PeerLinks,
    { level, maxStandIns, settings }: RedisClusterOptions,
    ask: RoundServices["ask"] | undefined,
  ) {
    const { storage, scheduler, clock } = host;
    const { nodeId } = storage;
    const memory = new NodeMemory({ hotRowsBytes: 1 << 20, maxInFlightBytes: 1 << 20 });
    const changes = new LeaderChanges(scheduler);
    const calls = new PeerCalls({ node: nodeId, process: 1, connection: 0 }, changes, links);
    const groupOf = (id: number): RaftGroup | undefined => host.groups.find((each) => each.id === id);
    const network = transactionCalls(calls, groupOf);
    const transport = new TransactionRouter({ node: nodeId, scheduler, network });
    this.transactions = transport;
    const leaderOf = (id: number): number => groupOf(id)?.leader ?? 0;
    this.evaluators = host.groups.map((each) => {
      const rounds = ask && {
        get voters() {
          return each.voterNodes;
        },
        renewTerm: () => each.renewTerm(),
        ask,
      };
      const evaluator = new Evaluator(each, { storage, clock, scheduler, memory, ...(rounds && { rounds }) });
      const scope = { group: each.id, storage, clock, scheduler, transport, leaderOf };
      this.transactions.add(each.id, new Participant(evaluator, scope));
      each.listen(evaluator.leadership);
      return evaluator;
    });
    const evaluator = this.evaluators[0]!;
    this.evaluator = evaluator;
    host.host.onLeaderChange = changes.changed;
    const leaderWaits = new LeaderWaits({
      nodeId,
      clock,
      changes,
    });
    this.forwarder = new Forwarder({ calls, leaderWaits });
    this.view = new GroupView(host);
    this.server = serverOnDatabase({
      evaluator,
      ...(host.groups.length > 1 && {
        placement: new SpreadPlacement(host.groups, this.evaluators),
        transactions: { processNumber: 1, transport },
      }),
      storage,
      clock,
      scheduler,
      random: new SeededRandom(nodeId),
      pool: this.pool,
      table: reusedTable(),
      settings: settingsWith({ maxClients: 100, ...settings }),
      diskSpace: this.disk,
      version: "0.0.0",
      nodeId,
      dataDirectory: "/data",
      shutdown: () => undefined,
      maxStandIns,
      ...(level !== undefined && { level: fixedLevel(level) }),
      network: { view: this.view, forwarder: this.forwarder },
      leaderWaits,
    });
    this.receiver = new Receiver(new NodeReceipts({ placement: this.server.placement, storage, scheduler }));
    this.server.offerServices(this.receiver);
    this.standIns = this.receiver.commands as StandIns;
    forwarding.attach(nodeId, this);
  }
}

/** Gives every group each n-th slot. */
class SpreadPlacement implements Placement {
  readonly only = undefined;
  readonly all: readonly Site[];

  constructor(groups: readonly RaftGroup[], evaluators: readonly Evaluator[]) {
    this.all = groups.map((group, at) => ({
      group: group.id,
      evaluator: evaluators[at],
      get leader() {
        return group.leader;
      },
      get term() {
        return group.term;
      },
    }));
  }

  siteOf(slot: number): Site {
    return this.all[slot % this.all.length]!;
  }

  groupOfOrderedKey(): number {
    return 1;
  }
}

export interface RedisClusterOptions {
  /** Default: group 1. */
  readonly groups?: readonly number[];
  readonly level?: number;
  /** Without rounds, every command over several groups is a transaction, wherever the leaders are. */
  readonly hasRounds?: boolean;
  readonly maxStandIns?: number;
  readonly settings?: Partial<LiveSettings>;
}

export class RedisCluster {
  readonly hosts: HostCluster;
  readonly nodes: ReadonlyMap<number, ClusterNode>;
  readonly forwarding: InProcessForwarding;
  private readonly hops = new TestScheduler();
  /** Nodes without a connection for the messages between servers, and nodes that lose such messages although they have one. */
  readonly disconnected = new Set<number>();
  readonly deaf = new Set<number>();

  constructor(options: RedisClusterOptions = {}) {
    this.forwarding = new InProcessForwarding(this.hops);
    this.hosts = new HostCluster([1, 2, 3], options.groups === undefined ? {} : { groups: options.groups });
    this.nodes = new Map(
      [...this.hosts.nodes].map(([id, host]) => [
        id,
        new ClusterNode(
          host,
          this.forwarding,
          this.linksOf(id),
          options,
          options.hasRounds === true ? this.askFrom(id) : undefined,
        ),
      ]),
    );
  }

  /** Carries the requests of transactions between nodes. Each message arrives in a later turn. */
  private readonly network: TransactionTransport = {
    request: (node, group, request, done) => {
      this.hops.atTurnEnd("evaluate", () =>
        this.node(node).transactions.serve(group, request, (answer) =>
          this.hops.atTurnEnd("evaluate", () => done(answer)),
        ),
      );
    },
  };

  /** Brings the questions about rounds to the leaders that are not `disconnected`. */
  private askFrom(self: number): RoundServices["ask"] {
    return (part, done) => {
      const { groups, scheduler } = this.node(self).host;
      const at = groups.findIndex(({ id }) => id === part.group);
      let isWanted = true;
      const ask = (): void => {
        const { leader } = groups[at]!;
        if (!isWanted) return;
        if (leader === 0 || this.disconnected.has(leader)) return void scheduler.after(5, ask);
        this.node(leader).evaluators[at]!.leadership.tellOfPart(part, (answer) =>
          scheduler.after(5, () => (answer === undefined ? ask() : isWanted && done(answer))),
        );
      };
      scheduler.after(5, ask);
      return () => {
        isWanted = false;
      };
    };
  }

  /** Carries messages to the servers of the other nodes, in the next turn. */
  private linksOf(self: number): PeerLinks {
    const { disconnected } = this;
    const others = (): number[] =>
      [1, 2, 3].filter((id) => id !== self && !disconnected.has(id) && !disconnected.has(self));
    const tell = (node: number, message: Buffer): boolean => {
      if (!others().includes(node)) return false;
      if (this.deaf.has(node)) return true;
      this.hops.atTurnEnd("evaluate", () => this.node(node).server.database.receive(message));
      return true;
    };
    return {
      request: (...given) => this.forwarding.request(...given),
      release: this.forwarding.release,
      requestTransaction: (...given) => this.network.request(...given),
      tell,
      broadcast: (message) => others().filter((node) => !tell(node, message)).length,
      get connectedNodes() {
        return others();
      },
    };
  }

  node(id: number): ClusterNode {
    const node = this.nodes.get(id);
    assert(node !== undefined, "the node exists");
    return node;
  }

  /** Makes node `id` the leader. */
  lead(id: number): ClusterNode {
    this.hosts.lead(id);
    return this.node(id);
  }

  connect(id: number): ClusterClient {
    return new ClusterClient(this, this.node(id));
  }

  /** Runs all nodes and forwarded commands until nothing is left to do. */
  settle(): void {
    for (let round = 0; round < 4; round++) {
      this.hops.endTurn();
      this.hosts.settle();
      this.loadAll();
      if (this.isIdle) return;
    }
  }

  private get isIdle(): boolean {
    for (const { storage, scheduler } of this.hosts.nodes.values())
      if (storage.pending || !scheduler.isIdle) return false;
    return this.hops.isIdle && this.hosts.wire.length === 0;
  }

  /** Carries the commands and answers that are on their way between the nodes, and does nothing else. */
  hop(): void {
    this.hops.endTurn();
  }

  pass(ms: number): void {
    for (let passed = 0; passed < ms; passed += TICK_MS) {
      this.hosts.pass(TICK_MS);
      this.settle();
    }
  }

  private loadAll(): void {
    for (const { storage, scheduler } of this.hosts.nodes.values()) {
      while (storage.pendingLoad) {
        storage.stepLoad();
        while (storage.deliver());
        scheduler.endTurn();
      }
    }
  }
}

/** A cluster with groups 1 to 3. Each is led by the node with its number. */
export function newShardedCluster(options: Omit<RedisClusterOptions, "groups"> = {}): RedisCluster {
  const groups = [1, 2, 3];
  const cluster = new RedisCluster({ ...options, groups });
  cluster.pass(2 * ELECTION_MS);
  for (const group of groups) {
    for (const { host } of cluster.nodes.values()) host.groups[group - 1]!.transferLeadership(group);
  }
  cluster.pass(2 * ELECTION_MS);
  for (const group of groups) {
    assert(cluster.node(group).evaluators[group - 1]!.available, "each node leads a group");
  }
  return cluster;
}

/** A cluster with groups 1 to 3, and with rounds. Node 1 leads all of them. */
export function newGatheredCluster(options: Omit<RedisClusterOptions, "groups"> = {}): RedisCluster {
  const cluster = newShardedCluster({ ...options, hasRounds: true });
  for (const node of [2, 3]) cluster.node(node).host.groups[node - 1]!.transferLeadership(1);
  cluster.pass(2 * ELECTION_MS);
  assert(
    cluster.node(1).evaluators.every(({ available }) => available),
    "node 1 leads all groups",
  );
  return cluster;
}

/** Makes a node the leader of these groups. */
export function gatherLeaders(
  cluster: RedisCluster,
  node: number,
  groups: readonly number[] = [1, 2, 3],
): void {
  for (const { host } of cluster.nodes.values())
    for (const group of groups) host.groups[group - 1]!.transferLeadership(node);
  cluster.pass(2 * ELECTION_MS);
  const { evaluators } = cluster.node(node);
  assert(
    groups.every((group) => evaluators[group - 1]!.available),
    "the node leads the groups",
  );
}

/** Gives the slot of a key to another group. Its data do not move. */
export function moveSlot(cluster: RedisCluster, key: string, group: number): void {
  for (const { server } of cluster.nodes.values()) {
    const { placement } = server;
    const siteOf = placement.siteOf.bind(placement);
    placement.siteOf = (slot) => (slot === slotOfString(key) ? placement.all[group - 1]! : siteOf(slot));
  }
}

/** From now on, only these nodes have the group, as far as the adapters can tell. */
export function placeGroup(cluster: RedisCluster, group: number, nodes: readonly number[]): void {
  for (const [id, { server }] of cluster.nodes) {
    const { placement } = server;
    const others = placement.nodesOf?.bind(placement);
    placement.nodesOf = (each) => (each === group ? { voters: nodes, learners: [] } : others?.(each));
    if (!nodes.includes(id)) Object.assign(placement.all[group - 1]!, { evaluator: undefined });
  }
}

/** Writes the ownership row of a group on the node with its number, after `before` has written its rows. */
export function setOwnership(
  cluster: RedisCluster,
  group: number,
  row: Pick<OwnershipRow, "owned"> & Partial<OwnershipRow>,
  before?: (session: Session) => void,
): void {
  const evaluator = cluster.node(group).evaluators[group - 1]!;
  const session = evaluator.beginLatest(0);
  before?.(session);
  evaluator.ownership.write(session, { garbage: KeySet.EMPTY, lastMove: 1, ...row });
  evaluator.finish();
  cluster.pass(4 * TICK_MS);
}
