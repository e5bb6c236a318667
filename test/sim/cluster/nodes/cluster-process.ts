// One process of a cluster node. It consists of the production parts (Raft host and core, evaluator, sweeper, Redis
// adapter) over the in-memory twin of storage. It does nothing by itself: the world provides time, network, disk and
// clients. Hooks report to the checkers from outside.
import { BasaltError, SeededRandom, assert } from "../../../../src/base/index";
import { Evaluator, EvaluatorStatistics, Sweeper, SweeperStatistics } from "../../../../src/kv/index";
import { StateType } from "../../../../src/raft/core/index";
import { NodeHost } from "../../../../src/raft/host/index";
import type { RaftGroup, SnapshotEvent } from "../../../../src/raft/host/index";
import { UNMEASURED_DISK } from "../../../../src/adapters/redis/accounting/disk-space";
import type { Connection } from "../../../../src/adapters/redis/connection/connection";
import type { CommandSpec } from "../../../../src/adapters/redis/index";
import { StandIn } from "../../../../src/adapters/redis/forwarding/stand-in";
import { CommandTable, RedisServer, StandIns, settingsWith } from "../../../../src/adapters/redis/index";
import { ALL_COMMANDS } from "../../../../src/adapters/redis/commands/index";
import { OutputBlockPool } from "../../../../src/resp/index";
import { RoutePlacement, ShardCatalog, SlotOffers } from "../../../../src/cluster/index";
import type { StoredEntry } from "../../../../src/storage/index";
import type { MemoryStorage } from "../../../../src/storage/memory/index";
import { createLogger } from "../../../../src/observability/index";
import { Cluster } from "../../../../src/node/cluster/cluster";
import { TransactionGroups } from "../../../../src/cluster/shards/transaction-groups";
import type { ClusterStart } from "../../../../src/cluster/start/cluster-start";
import { ShardGroups } from "../../../../src/cluster/shards/shard-groups";
import type { Replica as LocalReplica } from "../../../../src/cluster/shards/shard-groups";
import { EvaluationNotes } from "../../checks/evaluation-notes";
import { unrecordedOperation } from "../../checks/history";
import type { Operation, Order } from "../../checks/history";
import { evaluatorLimits } from "../../node-limits";
import type { NodeLimits } from "../../node-limits";
import { logicalDatabase, noteLosses, noteSweeps } from "../../checks/process-notes";
import type { Proposals } from "../../checks/proposals";
import { STAGED_HASH } from "../../workload/staged-hash";
import type { Agenda } from "../agenda";
import { ClusterLink } from "../clients/cluster-link";
import type { ClusterNode } from "./cluster-node";
import { ForwardingPath } from "../clients/forwarding-path";
import type { PathSurroundings } from "../clients/forwarding-path";
import { NodeLinks } from "./node-links";
import type { LinksSurroundings } from "./node-links";
import type { ProcessBasis } from "./process-basis";
import type { ProcessLife } from "./process-life";
import { noteCommits, noteProposals } from "../checks/replica";
import type { Replica } from "../checks/replica";
import type { ReplicationLimits } from "./replication-limits";
import { SecondGroup } from "./second-group";
import type { Counters } from "./second-group";
import { observedBy } from "./shard-replica";
import type { ShardReplica, Sharding } from "./shard-replica";
import type { StorageThreads } from "./storage-threads";
import { WorkClock } from "./work-clock";

export const GROUP = 1;
const REDIS_PORT = 6379;
const SILENT = createLogger("silent");

/** A bug put in on purpose. It changes a process before that process does anything. */
export type ClusterSabotage = (process: ClusterProcess) => void;

/** Everything that the processes of a run share, and the events that they report. */
export interface ClusterSurroundings {
  readonly agenda: Agenda;
  readonly limits: NodeLimits;
  readonly replication: ReplicationLimits;
  readonly proposals: Proposals;
  readonly sabotage: ClusterSabotage | undefined;
  readonly turnMs: number;
  readonly path: PathSurroundings;
  /** At most this many clients of other nodes have stand-ins on one node. */
  readonly maxStandIns: number;
  readonly links: LinksSurroundings;
  /** Undefined if the nodes have only one group. */
  readonly counters: Counters | undefined;
  /** Undefined if group 1 owns all keys. */
  readonly sharding?: Sharding | undefined;
  /** A node cannot be a member of the cluster, and its process ends. */
  expelled(node: ClusterNode, error: BasaltError): void;
  /** Called after everything that the process does. */
  ran(process: ClusterProcess): void;
  committed(process: ClusterProcess, entry: StoredEntry): void;
  leading(process: ClusterProcess, term: number): void;
  lost(process: ClusterProcess): void;
  snapshotEvent(process: ClusterProcess, event: SnapshotEvent): void;
  swept(logical: number, userKey: string, nowMs: number, order: Order): void;
}

function siteOf(raft: RaftGroup, evaluator: Evaluator): LocalReplica {
  return {
    group: raft.id,
    raft,
    evaluator,
    get leader() {
      return raft.leader;
    },
  };
}

export class ClusterProcess implements Replica {
  readonly life: ProcessLife;
  readonly storage: MemoryStorage;
  readonly threads: StorageThreads;
  readonly cluster: Cluster;
  /** The connections to the other nodes. */
  readonly peers: NodeLinks;
  readonly host: NodeHost;
  readonly group: RaftGroup;
  readonly evaluator: Evaluator;
  readonly second: SecondGroup | undefined;
  /** Of all groups that own keys. The first one is this object itself. */
  readonly replicas: (ClusterProcess | ShardReplica)[] = [this];
  /** Undefined if group 1 owns all keys. */
  readonly placement: RoutePlacement | undefined;
  readonly offers: SlotOffers | undefined;
  /** Calls of an operator that are under way. Any event may resolve their promises. */
  awaitedCalls = 0;
  readonly transactions: TransactionGroups;
  readonly sweeper: Sweeper;
  readonly shards: ShardCatalog;
  readonly server: RedisServer;
  readonly standIns: StandIns;
  readonly pool = new OutputBlockPool();
  readonly links: ClusterLink[] = [];
  readonly longExecs: number;
  readonly startedMs: number;
  /** Set when the host reports that the node cannot continue. */
  failure: Error | undefined;
  /** The failure was noticed, and the process will end soon. */
  isExiting = false;
  /** The last step at which the process lost leadership. */
  lastLossStep = -1;
  readonly notes: EvaluationNotes;
  /** Called for each group that is opened while the process runs. */
  private readonly groupListeners: ((replica: ShardReplica) => void)[] = [];
  private readonly isBuilt: boolean = false;

  constructor(
    readonly node: ClusterNode,
    basis: ProcessBasis,
    start: ClusterStart,
    number: number,
    random: SeededRandom,
    private readonly surroundings: ClusterSurroundings,
  ) {
    const { agenda, limits, replication, sabotage, proposals } = surroundings;
    const { nodeId, clock, config } = node;
    this.startedMs = agenda.nowMs;
    this.longExecs = limits.longExecs;
    const { life, storage, threads } = basis;
    this.life = life;
    this.storage = storage;
    this.threads = threads;
    basis.ran = (): void => surroundings.ran(this);
    this.host = new NodeHost({
      nodeId,
      storage: this.storage,
      scheduler: this.life,
      clock,
      random: random.fork(),
      transport: { send: (batch) => this.cluster.send(batch) },
      failed: (error) => {
        this.failure = error;
        this.cluster.halt();
        this.shards.stop();
        this.offers?.stop();
        this.server.stop();
      },
      compaction: replication.compaction,
      snapshotLimits: replication.snapshots,
      snapshotEvent: (event) => surroundings.snapshotEvent(this, event),
      maxLogBytes: limits.maxLogBytes,
    });
    const founders = start.kind === "founding" ? start.addresses : start.record.founders;
    const voters = [...founders.keys()];
    this.group = this.host.openGroup(GROUP, voters);
    noteCommits(this.group, (entry) => surroundings.committed(this, entry));
    noteProposals(this.group, proposals, () => this.evaluator["overlay"].open.sequence);
    const { counters, sharding } = surroundings;
    if (counters !== undefined) {
      this.second = new SecondGroup(this, voters, counters, evaluatorLimits(limits), random.fork());
    }
    this.evaluator = new Evaluator(this.group, {
      storage: this.storage,
      clock: new WorkClock(clock, random.fork(), limits.slowSteps),
      scheduler: this.life,
      ...evaluatorLimits(limits),
    });
    this.transactions = new TransactionGroups({
      node: nodeId,
      storage,
      clock,
      scheduler: life,
      placement: () => this.placement,
      network: {
        request: (to, group, request, done) => this.peers.requestTransaction(to, group, request, done),
      },
    });
    this.transactions.add(this.group, this.evaluator);
    this.notes = new EvaluationNotes(this, this.evaluator, random.fork(), sharding?.numbersOf(GROUP));
    this.listen();
    const catalog = { storage: this.storage, scheduler: this.life, group: GROUP, evaluator: this.evaluator };
    this.shards = new ShardCatalog(catalog);
    const first = siteOf(this.group, this.evaluator);
    const shards = start.kind === "founding" ? (config.shards ?? 1) : start.record.shards;
    const groups = sharding && this.groupsOf(first, sharding, random);
    if (groups !== undefined) {
      const ids = new Set([...Array.from({ length: shards }, (_, at) => at + 1), ...storage.groups()]);
      groups.add([...ids].map((id) => ({ id, founders: voters })));
      this.placement = this.placementOf(groups);
      this.offers = new SlotOffers({
        sites: groups.all,
        routes: this.shards.routes,
        writer: this.shards.writer,
        storage,
        scheduler: life,
        released: ({ group }, slots) => this.placement?.release(group, slots),
      });
    }
    const path = new ForwardingPath(() => this, surroundings.path);
    this.cluster = new Cluster({
      config,
      start,
      storage,
      level: basis.level,
      clock,
      scheduler: life,
      logger: SILENT,
      host: this.host,
      replicas: groups?.all ?? [
        first,
        ...(this.second === undefined ? [] : [siteOf(this.second.group, this.second.evaluator)]),
      ],
      diskSpace: UNMEASURED_DISK,
      catalog: this.shards,
      shards,
      offers: this.offers ?? { areSettled: true },
      transactions: this.transactions.router,
      port: 7379,
      processNumber: number,
      createLinks: (options, administered) => {
        return new NodeLinks(options, administered, life, path, surroundings.links);
      },
      failed: (error) => surroundings.expelled(node, error),
    });
    const { links } = this.cluster;
    assert(links instanceof NodeLinks, "the process uses the simulated network");
    this.peers = links;
    this.sweeper = new Sweeper(this.evaluator, {
      storage: this.storage,
      scheduler: this.life,
      group: GROUP,
      rowsPerSecond: limits.sweptRowsPerSecond,
    });
    noteSweeps(this.sweeper, this.evaluator, (database, userKey) => {
      this.expiredAhead(database, userKey, this.evaluator.session.nowMs, this.notes.openOrder);
    });
    const observed = (spec: CommandSpec): CommandSpec => {
      if (sharding === undefined) return this.notes.observed(spec);
      if (spec.subcommands !== undefined) return { ...spec, subcommands: spec.subcommands.map(observed) };
      return observedBy(this.replicas, spec, sharding.observed(this, spec));
    };
    this.server = new RedisServer({
      evaluator: this.evaluator,
      storage: this.storage,
      clock,
      scheduler: this.life,
      random: new SeededRandom(nodeId),
      pool: this.pool,
      ...(this.placement !== undefined && {
        placement: this.placement,
        transactions: { processNumber: number, transport: this.transactions.router },
      }),
      table: new CommandTable([...ALL_COMMANDS, STAGED_HASH].map(observed)),
      settings: settingsWith({ maxClients: 1000, outputLimitBytes: limits.outputLimitBytes }),
      version: "0.0.0",
      nodeId,
      dataDirectory: "/data",
      shutdown: () => undefined,
      level: basis.level,
      forwarder: this.cluster.forwarder,
      cluster: this.cluster.view,
      bus: this.cluster,
    });
    surroundings.path.forwarded.watch(this);
    this.standIns = new StandIns(this.server, surroundings.maxStandIns);
    sabotage?.(this);
    this.isBuilt = true;
    for (const { sweeper } of this.replicas) sweeper.start();
    this.offers?.start();
    this.server.start();
    void this.shards.start();
    agenda.begin(() => this.enter());
  }

  /** Takes part in the cluster as soon as that exists. */
  private async enter(): Promise<void> {
    try {
      await this.cluster.listen(this.server, { plain: REDIS_PORT, tls: undefined });
      if (await this.cluster.connected()) this.host.start();
    } catch (error) {
      if (!(error instanceof BasaltError)) throw error;
      this.surroundings.expelled(this.node, error);
    }
  }

  private listen(): void {
    const { evaluator, surroundings } = this;
    noteLosses(evaluator, () => {
      this.lastLossStep = surroundings.agenda.step;
      surroundings.lost(this);
    });
    evaluator.onLeading = (term) => {
      this.leads(GROUP);
      surroundings.leading(this, term);
    };
    this.group.listen(evaluator);
  }

  /** The production code decides which groups are open. The simulator builds them, with small limits and with its hooks. */
  private groupsOf(first: LocalReplica, sharding: Sharding, random: SeededRandom): ShardGroups {
    const { host, storage, life, transactions, replicas } = this;
    const groups = new ShardGroups({
      first,
      host,
      storage,
      transactions,
      clock: this.node.clock,
      scheduler: life,
      memory: evaluatorLimits(this.surroundings.limits).memory,
      statistics: new EvaluatorStatistics(),
      sweeperStatistics: new SweeperStatistics(),
      rowsPerSecond: this.surroundings.limits.sweptRowsPerSecond,
      isHeld: () => false,
      opened: () => undefined,
      leading: () => undefined,
    });
    groups["openOne"] = ({ id, founders }) => {
      const replica = sharding.open(this, id, founders, random.fork());
      const { group, evaluator, sweeper } = replica;
      replicas.push(replica);
      if (this.isBuilt) {
        this.server.serve(evaluator);
        for (const listener of this.groupListeners) listener(replica);
        sweeper.start();
      }
      return Object.assign(siteOf(group, evaluator), { sweeper, leading: Promise.resolve() });
    };
    return groups;
  }

  /** Calls `visit` for each group that owns keys, also for those that are added later. */
  eachReplica(visit: (replica: ClusterProcess | ShardReplica) => void): void {
    for (const replica of this.replicas) visit(replica);
    this.groupListeners.push(visit);
  }

  private placementOf(groups: ShardGroups): RoutePlacement {
    const { routes } = this.shards;
    const placement = new RoutePlacement(routes, groups.all, this.storage, this.shards);
    const follow = (): void => {
      groups.follow(routes.catalog.groups);
      placement.refresh();
    };
    routes.watch({ changed: follow, replaced: follow });
    return placement;
  }

  /** This process begins to lead a group. */
  leads(group: number): void {
    const site = this.placement?.all.find((each) => each.group === group);
    if (site !== undefined) this.placement?.leads(site);
  }

  // ── For checkers and clients ───────────────────────────────────────────────────────────────────────────────────────

  /** The Raft core of the group, for checkers and canaries. */
  get core(): RaftGroup["node"] {
    return this.group["node"];
  }

  get isRaftLeader(): boolean {
    return this.core.state === StateType.leader;
  }

  /** A period of leadership is numbered by its term. */
  get epoch(): number {
    return this.evaluator.leadershipTerm;
  }

  get appliedIndex(): number {
    return this.storage.readApplied(GROUP).index;
  }

  /** The last batch of the current term that storage has applied. */
  get appliedSequence(): number {
    return this.surroundings.proposals.lastWithin(this.epoch, this.appliedIndex);
  }

  operationOf({ socket }: Connection): Operation {
    if (socket instanceof ClusterLink) return socket.running;
    if (!(socket instanceof StandIn)) return unrecordedOperation();
    return this.surroundings.path.forwarded.runningOn(socket);
  }

  replying(operation: Operation): void {
    this.surroundings.sharding?.replying(this, operation);
  }

  expiredAhead(database: number, userKey: string, nowMs: number, order: Order): void {
    const logical = logicalDatabase(this.evaluator, database);
    if (logical !== undefined) this.surroundings.swept(logical, userKey, nowMs, order);
  }

  /** Everything that began here has ended. */
  get isIdle(): boolean {
    const { storage, evaluator, core, second, replicas } = this;
    if (this.failure !== undefined || storage.pending || second?.isIdle === false) return false;
    if (replicas.some((each) => each !== this && !each.isIdle)) return false;
    return !evaluator.busy && evaluator.inFlightBytes === 0 && core.applied === core.lastIndex;
  }
}
