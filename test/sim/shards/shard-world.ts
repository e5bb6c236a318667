// The simulator of a sharded cluster: three nodes, three groups that share the keys, and clients whose commands concern several
// groups. All of it is production code, as in ../cluster. At the end, one order of all commands must explain every reply.
import { SeededRandom, assert, slotOf } from "../../../src/base/index";
import { GroupChecks } from "../cluster/checks/group-checks";
import type { Replica } from "../cluster/checks/replica";
import { ClusterClients } from "../cluster/clients/cluster-clients";
import { ClusterHistory } from "../cluster/clients/cluster-history";
import { ForwardedOperations } from "../cluster/clients/forwarded-operations";
import { failureOf } from "../cluster/cluster-failure";
import { ClusterFaults } from "../cluster/faults/cluster-faults";
import { Network, randomWeather } from "../cluster/network";
import { ClusterNode } from "../cluster/nodes/cluster-node";
import { GROUP } from "../cluster/nodes/cluster-process";
import type { ClusterProcess, ClusterSabotage, ClusterSurroundings } from "../cluster/nodes/cluster-process";
import type { GroupRecords } from "../cluster/nodes/further-group";
import { addressOfNode } from "../cluster/nodes/node-links";
import { randomReplicationLimits } from "../cluster/nodes/replication-limits";
import { ShardReplica } from "../cluster/nodes/shard-replica";
import type { NotedGroup, ShardRecords, Sharding } from "../cluster/nodes/shard-replica";
import type { StoredEntry } from "../../../src/storage/index";
import { SimulatedCluster } from "../cluster/simulated-cluster";
import { randomLimits } from "../node-limits";
import type { NodeLimits } from "../node-limits";
import { Proposals } from "../checks/proposals";
import { SimulationFailure } from "../simulation-failure";
import { GlobalOrder } from "./global-order";
import { MAX_CLOCK_ERROR_MS, ShardEnding } from "./shard-ending";
import { SHARD_PIPELINES, SHARD_WORKLOAD } from "./shard-workload";
import { TransactionNotes } from "./transaction-notes";

export interface ShardOptions {
  readonly seed: number;
  /** Simulated time with clients and faults. */
  readonly mainMs?: number;
  readonly sabotage?: ClusterSabotage | undefined;
}

export interface ShardResult {
  readonly seed: number;
  readonly traceHash: number;
  readonly simulatedMs: number;
  readonly acknowledged: number;
  readonly unknown: number;
  readonly notRun: number;
  /** The number of terms that had a leader, in all groups together. */
  readonly terms: number;
  /** Transactions over several groups that were decided. */
  readonly transactions: number;
  readonly faults: Readonly<Record<string, number>>;
}

type NotedReplica = Replica & NotedGroup;

const NODES = [1, 2, 3];
export const GROUPS: readonly number[] = [1, 2, 3];
const MAIN_MS = 10_000;
const COMPARE_MS = 500;

export class ShardWorld extends SimulatedCluster {
  private readonly records: ReadonlyMap<number, GroupRecords>;
  /** By the positions of the groups in GROUPS, as the replicas of a process. */
  private readonly checks: readonly GroupChecks[];
  readonly order: GlobalOrder;
  readonly transactions: TransactionNotes;
  readonly history: ClusterHistory;
  readonly nodes: readonly ClusterNode[];
  readonly clients: ClusterClients;
  readonly faults: ClusterFaults;
  private readonly network: Network;
  private readonly forwarded = new ForwardedOperations();

  constructor(private readonly options: ShardOptions) {
    super(new SeededRandom(options.seed));
    const { agenda, forwarded, random } = this;
    const newRecords = (group: number): GroupRecords => ({
      checks: new GroupChecks(group),
      proposals: new Proposals(),
    });
    this.records = new Map(GROUPS.map((group) => [group, newRecords(group)]));
    this.checks = [...this.records.values()].map(({ checks }) => checks);
    this.order = new GlobalOrder(this.records, agenda);
    this.transactions = new TransactionNotes(this.order, () => this.processes);
    // The catalog needs a batch of some size.
    const limits = { ...randomLimits(random), maxEffectsBytes: 1 << 30 };
    this.history = new ClusterHistory(agenda, (order) => this.order.survived(order), forwarded, limits);
    this.network = new Network(agenda, random.fork(), randomWeather(random), () => undefined);
    const surroundings = this.surroundings(limits);
    const cluster = new Map(NODES.map((id) => [id, addressOfNode(id)]));
    const node = { cluster, shards: GROUPS.length };
    this.nodes = NODES.map((id) => new ClusterNode(id, node, random.fork(), agenda, surroundings));
    // A node whose clock is wrong by seconds leads no group, but it still runs the transactions of its clients.
    const clockErrorMs = random.pick([0, 1_000, MAX_CLOCK_ERROR_MS]);
    random.pick(this.nodes).clock.offsetMs += random.between(-clockErrorMs, clockErrorMs);
    const note = (text: string): void => this.note(text);
    this.clients = new ClusterClients({
      agenda,
      random: random.fork(),
      history: this.history,
      nodes: this.nodes,
      clients: 8,
      thinkMs: random.pick([40, 100]),
      latencyMs: random.pick([0.3, 2]),
      patienceMs: random.pick([600, 2500]),
      workload: SHARD_WORKLOAD,
      oneByOne: true,
      pipelined: SHARD_PIPELINES,
      mixBytes: (bytes) => this.trace.mixBytes(bytes),
      note,
    });
    this.faults = new ClusterFaults({
      agenda,
      random: random.fork(),
      nodes: this.nodes,
      network: this.network,
      clients: this.clients,
      note,
      intervalMs: 800,
      isSharded: true,
      restartLater: (each, delayMs) => this.startLater(each, delayMs),
    });
  }

  private surroundings(limits: NodeLimits): ClusterSurroundings {
    const { agenda, random, history, forwarded, records } = this;
    const { checks, proposals } = records.get(GROUP)!;
    return {
      agenda,
      limits,
      // With tiny chunks, the catalog would take minutes over a network that loses some of them.
      replication: {
        ...randomReplicationLimits(random, limits.keepEntries),
        snapshots: { chunkBytes: 8_000, chunksInFlight: 4 },
        snapshotFileBytes: 10_000,
      },
      proposals,
      turnMs: random.pick([0.1, 1]),
      maxStandIns: 100,
      path: {
        random: random.fork(),
        network: () => this.network,
        nodeOf: (nodeId) => this.nodeOf(nodeId),
        forwarded,
      },
      counters: undefined,
      sharding: this.sharding(limits),
      sabotage: (process) => {
        process.replicas.forEach((replica, at) => this.checks[at]!.raft.watch(replica));
        this.transactions.watch(process);
        this.options.sabotage?.(process);
      },
      links: {
        agenda,
        random: random.fork(),
        network: () => this.network,
        linksOf: (nodeId) => this.nodeOf(nodeId).process?.peers,
        sending: (batch) => {
          const sender = this.nodeOf(batch.from).process;
          sender?.replicas.forEach((replica, at) => this.checks[at]!.sending(replica, batch, agenda.nowMs));
        },
        admitted: () => undefined,
        refused: (nodeId, by, reason) => {
          // Its log may have grown since it sent its greeting. Then it tries again.
          const isUsual = /still waiting|disk .* has failed|has acknowledged entry/.test(reason);
          assert(isUsual, `node ${by} admits node ${nodeId}, which has its own directory: ${reason}`);
        },
      },
      expelled: (node, error) => {
        throw new Error(`node ${node.nodeId} was expelled: ${error.message}`);
      },
      ran: (process) => this.ran(process),
      committed: (process, entry) => {
        this.committed(process, entry, checks.committed(process, entry));
      },
      leading: (process, term) => this.leading(GROUP, process, term),
      lost: ({ node }) => this.note(`n${node.nodeId}: leadership of group ${GROUP} lost`),
      snapshotEvent: () => undefined,
      swept: (logical, userKey, nowMs, order) => history.swept(logical, userKey, nowMs, order),
    };
  }

  private sharding(limits: NodeLimits): Sharding {
    const { history, order, agenda } = this;
    const others = [...this.records].filter(([id]) => id !== GROUP);
    const records = others.map(([id, each]): ShardRecords => ({
      ...each,
      id,
      numbers: order.numbersOf(id),
      committed: (replica, entry, isNew) => this.committed(replica, entry, isNew),
      leading: (replica, term) => this.leading(id, replica, term),
      lost: ({ process }) => {
        process.lastLossStep = agenda.step;
        this.note(`n${process.node.nodeId}: leadership of group ${id} lost`);
      },
      swept: (logical, userKey, nowMs, at) => history.swept(logical, userKey, nowMs, at),
    }));
    return {
      numbersOf: (group) => order.numbersOf(group),
      observed: (process, spec) =>
        this.transactions.observed(spec, (connection) => process.operationOf(connection)),
      replying: (process, operation) => this.transactions.replying(process, operation),
      open: (process, voters, random) =>
        records.map((each) => new ShardReplica(process, voters, each, limits, random.fork())),
    };
  }

  async run(): Promise<ShardResult> {
    const { seed, mainMs = MAIN_MS } = this.options;
    try {
      for (const node of this.nodes) this.startLater(node, this.random.fraction() * 100);
      this.clients.start();
      this.faults.start();
      this.compareEvery(COMPARE_MS);
      await this.runFor(mainMs);
      await new ShardEnding(this).run();
    } catch (error) {
      throw error instanceof SimulationFailure ? error : failureOf(seed, this, error);
    }
    const terms = this.checks.map(({ raft }) => raft.leaders.size);
    return {
      seed,
      traceHash: this.trace.hash,
      simulatedMs: this.agenda.nowMs,
      ...this.history.counts,
      transactions: this.transactions.decided,
      terms: terms.reduce((sum, each) => sum + each, 0),
      faults: this.faults.counts,
    };
  }

  /** The group that owns a key, as node 1 knows it. */
  groupOf(key: string): number {
    return this.nodes[0]!.process!.shards.routes.groupOf(slotOf(Buffer.from(key), 0, key.length));
  }

  private committed({ evaluator, group }: NotedReplica, { index, term }: StoredEntry, isNew: boolean): void {
    if (evaluator["leads"]) this.order.committed(group.id, index);
    if (isNew) this.history.committedIn(term, group.id);
  }

  private leading(group: number, { node, appliedIndex }: Replica, term: number): void {
    this.order.committed(group, appliedIndex);
    this.note(`n${node.nodeId}: leads group ${group} in term ${term}`);
    this.history.decideBefore(term, group);
  }

  /** Called after everything that a process does. */
  private ran(process: ClusterProcess): void {
    for (let at = 0; at < GROUPS.length; at++) {
      const replicas = (): Replica[] => this.processes.map((each) => each.replicas[at]!);
      this.checks[at]!.ran(process.replicas[at]!, replicas);
    }
    this.exitAfterFailure(process);
  }

  compareAll(): void {
    for (const process of this.processes) {
      if (process.failure !== undefined) continue;
      process.replicas.forEach((replica, at) => this.checks[at]!.states.compare(replica));
    }
  }
}
