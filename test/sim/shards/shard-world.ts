// A run of a cluster, with one shard or several. It assembles the nodes, and the parts that its seed has turned on.
//
// A run has some seconds with clients and faults. Then the faults stop, everything must come to rest, and one order of all commands must
// explain every reply. Raft's guarantees and the equality of the nodes' states are checked all the time.
import { LOWEST_LEVEL, assert, slotOfString } from "../../../src/base/primitives/index";
import type { SeededRandom } from "../../../src/base/primitives/index";
import { RunRecords } from "../cluster/checks/run-records";
import { ClusterClients } from "../cluster/clients/cluster-clients";
import type { ClusterHistory } from "../cluster/clients/cluster-history";
import { ForwardedOperations } from "../cluster/clients/forwarded-operations";
import { PatientClients } from "../cluster/clients/patient-clients";
import { pictureOf } from "../cluster/cluster-picture";
import { ClusterFaults } from "../cluster/faults/cluster-faults";
import { ClusterMembers } from "../cluster/faults/cluster-members";
import { ClusterOperator } from "../cluster/faults/cluster-operator";
import { mute } from "../cluster/faults/network-faults";
import { FAIR_WEATHER, Network, randomWeather } from "../cluster/network";
import type { Passage } from "../cluster/network";
import { ClusterNode } from "../cluster/nodes/cluster-node";
import type { ClusterSabotage, ClusterSurroundings } from "../cluster/nodes/cluster-process";
import { addressOfNode } from "../cluster/nodes/node-links";
import { SHORT_LOG, randomReplicationLimits } from "../cluster/nodes/replication-limits";
import { FOUNDING_MS, SimulatedCluster } from "../cluster/simulated-cluster";
import type { Part } from "../cluster/simulated-cluster";
import { ShardFeeds } from "../feeds/shard-feeds";
import { randomLimits } from "../node-limits";
import type { NodeLimits } from "../node-limits";
import { FIRST_FACTOR, ReplicaOperator } from "../replicas/replica-operator";
import { SimulationFailure, failureOf } from "../simulation-failure";
import { ShardStandby } from "../standby/shard-standby";
import { Swarm } from "../swarm";
import type { Figures } from "../swarm";
import { withDocuments } from "../workload/document-workload";
import { ALL_KEYS, ORDINARY_WORKLOAD, narrowed, narrowedWorkload } from "../workload/workload";
import type { Workload } from "../workload/workload";
import { AccessChecks } from "./access-checks";
import { Crowds } from "./crowds";
import { Exporter } from "./exporter";
import { Lulls } from "./lulls";
import { OutcomeChecks } from "./outcome-checks";
import { Resharder } from "./resharder";
import { RollingUpgrade } from "./rolling-upgrade";
import { ShardArchive } from "./shard-archive";
import { ShardBackups } from "./shard-backups";
import { EAGER_BALANCER, EAGER_LIMITS, ShardBalancer } from "./shard-balancer";
import { ShardBank } from "./shard-bank";
import { MAX_CLOCK_ERROR_MS, ShardEnding } from "./shard-ending";
import { ADDED_GROUPS, FIRST_GROUPS, SHARD_KEYS, STRINGS } from "./shard-keys";
import type { ShardFeature } from "./shard-features";
import { ShardOperator } from "./shard-operator";
import { ShardRounds } from "./shard-rounds";
import { ShardSearches } from "./shard-searches";
import { ShardTables } from "./shard-tables";
import { SHARD_PIPELINES, ShardWorkload } from "./shard-workload";
import { ShortcutCounts } from "./shortcut-counts";
import { Stragglers } from "./stragglers";
import { Subscribers } from "./subscribers";

export interface ShardOptions {
  /** A test drives the run. Its network loses nothing, and its limits are wide. */
  readonly isScripted?: boolean;
  readonly sabotage?: ClusterSabotage | undefined;
}

/** A short run has clients and faults for at least this long, and then until it has seen this many moves of keys or replicas. */
const SHORT_MS = 1200;
const SHORT_MOVES = 3;
const MANY_MOVES = 15;
const LONGEST_SHORT_MS = 4500;
/** A leader measures its shard every five seconds, and the balancer needs that size. */
const BALANCED_MS = 7000;
const WIDE_LIMITS = {
  hotRowsBytes: 1 << 20,
  maxInFlightBytes: 1 << 20,
  maxEntryBytes: 1 << 20,
  maxLogBytes: 1 << 28,
  keepEntries: 1000,
  sweptRowsPerSecond: 20_000,
};
const PACKET_BYTES = 1500;
const LAGGING_MS = 6000;
const COMPARE_MS = 500;
/** With tiny chunks, the catalog of several shards would take minutes over a network that loses some of them. */
const LARGE_CHUNKS = { snapshots: { chunkBytes: 8_000, chunksInFlight: 4 }, snapshotFileBytes: 10_000 };

export class ShardWorld extends SimulatedCluster {
  readonly isSharded: boolean;
  readonly keys: readonly string[];
  readonly records: RunRecords;
  readonly history: ClusterHistory;
  readonly network: Network;
  readonly nodes: readonly ClusterNode[];
  readonly clients: ClusterClients;
  readonly faults: ClusterFaults;
  readonly workload = new ShardWorkload();
  /** The commands that the clients of this run send. */
  readonly commands: Workload;
  readonly access: AccessChecks;
  readonly parts: Part[] = [];
  readonly bank: ShardBank;
  readonly operator: ShardOperator | undefined;
  readonly resharder: Resharder | undefined;
  readonly replicaOperator: ReplicaOperator | undefined;
  readonly subscribers: Subscribers | undefined;
  readonly tables: ShardTables | undefined;
  readonly searches: ShardSearches | undefined;
  readonly feeds: ShardFeeds | undefined;
  readonly archive: ShardArchive | undefined;
  readonly standby: ShardStandby | undefined;
  isAuditing = false;
  private readonly nodeOperator: ClusterOperator | undefined;
  private readonly forwarded = new ForwardedOperations();
  private readonly isShort: boolean;
  /** It has a fault of its own, which needs a cluster that serves. So its network is fair, and random faults begin late. */
  private readonly isGentle: boolean;
  private readonly firstShards: number;
  private snapshots = 0;
  /** For the picture of a failure with one shard: the fate of each batch, and the time of each step. */
  private readonly passages: Passage[] = [];
  private readonly stepTimes: number[] = [0];

  constructor(
    override readonly swarm: Swarm<ShardFeature>,
    private readonly options: ShardOptions = {},
  ) {
    super(swarm);
    const { isScripted = false } = options;
    const isSharded = !swarm.has("one-shard");
    const isShort = (swarm.has("moves") || swarm.has("replicas")) && !swarm.has("long");
    [this.isSharded, this.isShort] = [isSharded, isShort];
    const searchesEarly = swarm.has("searches") && swarm.has("laggard");
    const hasOwnFault = swarm.has("lost-rounds") || swarm.has("late-catalog") || swarm.has("stragglers");
    this.isGentle = !isShort && (hasOwnFault || searchesEarly);
    this.keys = isSharded ? SHARD_KEYS : ALL_KEYS;
    this.firstShards = isSharded && !swarm.has("growth") ? FIRST_GROUPS.length : 1;
    const limits = {
      ...randomLimits(swarm.random("limits")),
      // The catalog needs a batch of some size.
      ...(isSharded && { maxEffectsBytes: 1 << 30 }),
      ...((isScripted || swarm.has("wide-limits")) && WIDE_LIMITS),
      ...(swarm.has("short-log") && { maxLogBytes: 2000 }),
    };
    this.records = new RunRecords(this, limits);
    this.history = this.records.history;
    const isFair = isScripted || this.isGentle || swarm.has("many-moves");
    const weather = isFair ? FAIR_WEATHER : randomWeather(swarm.random("weather"));
    this.network = new Network(
      this.agenda,
      swarm.random("network"),
      weather,
      isSharded ? undefined : this.passages,
    );
    const isOpen = swarm.has("bank") || swarm.has("backups") || swarm.has("archive");
    this.bank = new ShardBank(this, swarm.random("bank"), { isOpen, isSmall: isShort });
    this.resharder = this.part("moves", (own) => new Resharder(this, own, isShort, swarm.has("balancer")));
    // A gap spares a standby most of its steps.
    const hasGaps = swarm.random("gaps").chance(0.125) || !swarm.has("standby");
    this.archive = this.part("archive", (own) => new ShardArchive(this, own, hasGaps));
    this.nodeOperator = this.part("new-nodes", (own) => new ClusterOperator(this, own));
    this.nodes = this.newNodes(this.surroundings(limits));
    const usual = narrowedWorkload(isSharded ? this.workload : ORDINARY_WORKLOAD, swarm, this.keys);
    this.commands = withDocuments(usual, swarm);
    this.clients = this.newClients();
    this.faults = this.newFaults(this.part("crowds", (own) => new Crowds(this, own)));
    this.access = new AccessChecks(this, this.network, this.history.operations);
    this.operator = this.part(
      "new-groups",
      (own) => new ShardOperator(this, own, () => this.workload.rushScripts()),
    );
    this.replicaOperator = this.part("replicas", (own) => new ReplicaOperator(this, own, isShort));
    this.subscribers = this.part("subscribers", (own) => new Subscribers(this, own));
    this.tables = this.part("tables", (own) => new ShardTables(this, own, isShort));
    this.part("backups", (own) => new ShardBackups(this, own));
    this.searches = this.part(
      "searches",
      (own) => new ShardSearches(this, own, !swarm.has("standby") && (searchesEarly || own.chance(0.75))),
    );
    this.feeds = this.part("feed", (own) => new ShardFeeds(this, own));
    this.standby = this.part("standby", (own) => new ShardStandby(this, own));
    this.part("balancer", () => new ShardBalancer());
    this.part("stragglers", (own) => new Stragglers(this, own));
    this.part("exports", (own) => new Exporter(this, own));
    if (this.part("upgrade", (own) => new RollingUpgrade(this, own)))
      for (const node of this.nodes) node.release = LOWEST_LEVEL;
    this.part("member-changes", (own) => new ClusterMembers(this, own));
    if (isSharded)
      this.parts.push(this.bank, new ShortcutCounts(), new ShardRounds(this), new OutcomeChecks(this));
    if (this.onlyClients !== undefined) return;
    this.parts.push(this.clients);
    // A switch to a standby ends their waits, which the model does not know.
    if (this.standby === undefined) this.part("patient-clients", (own) => new PatientClients(this, own));
  }

  private part<T extends Part>(feature: ShardFeature, create: (random: SeededRandom) => T): T | undefined {
    if (!this.swarm.has(feature)) return undefined;
    const part = create(this.swarm.random(feature));
    this.parts.push(part);
    return part;
  }

  /** These replace the clients whose commands are in the history. */
  get onlyClients(): ShardSearches | ShardFeeds | undefined {
    return this.searches ?? this.feeds;
  }

  private newNodes(surroundings: ClusterSurroundings): ClusterNode[] {
    const { swarm, agenda, nodeOperator } = this;
    const random = swarm.random("nodes");
    const ids = swarm.has("replicas") || swarm.has("five-nodes") ? [1, 2, 3, 4, 5] : [1, 2, 3];
    const config = {
      cluster: new Map(ids.map((id) => [id, addressOfNode(id)])),
      shards: this.firstShards,
      ...(swarm.has("replicas") && { replicas: FIRST_FACTOR }),
      ...(swarm.has("rejoins") && { rejoin: "yes" as const }),
      ...this.bank.config,
      ...(swarm.has("balancer") && EAGER_LIMITS),
    };
    const hasNewcomer = nodeOperator !== undefined && random.chance(0.5);
    if (hasNewcomer) ids.push(ids.length + 1);
    const nodes = ids.map(
      (id) => new ClusterNode(id, config, swarm.random(`node ${id}`), agenda, surroundings),
    );
    if (hasNewcomer) nodeOperator.newcomer = nodes.at(-1);
    // A node whose clock is wrong by seconds leads no group, but it still runs the transactions of its clients.
    const errorMs = swarm.has("wrong-clock") ? random.pick([1_000, MAX_CLOCK_ERROR_MS]) : 0;
    random.pick(nodes).clock.offsetMs += random.between(-errorMs, errorMs);
    return nodes;
  }

  private newClients(): ClusterClients {
    const { swarm, isSharded } = this;
    const random = swarm.random("clients");
    const pipelined = {
      ...SHARD_PIPELINES,
      onOneKey: narrowed(SHARD_PIPELINES.onOneKey, swarm, SHARD_KEYS),
      overGroups: narrowed(SHARD_PIPELINES.overGroups, swarm, SHARD_KEYS),
    };
    return new ClusterClients({
      agenda: this.agenda,
      swarm,
      random,
      history: this.history,
      nodes: this.nodes,
      clients: this.isShort ? 3 : random.pick([4, 8]),
      thinkMs: random.pick(isSharded ? [40, 100] : [150, 500, 800]),
      latencyMs: random.pick([0.3, 2]),
      patienceMs: random.pick(swarm.has("lost-rounds") ? [4000] : [600, 2500]),
      workload: this.commands,
      pipelined: isSharded ? pipelined : undefined,
      note: (text) => this.note(text),
    });
  }

  private newFaults(crowds: Crowds | undefined): ClusterFaults {
    const { agenda, swarm, nodes, network, clients, isSharded } = this;
    return new ClusterFaults({
      agenda,
      swarm,
      nodes,
      network,
      clients,
      note: (text) => this.note(text),
      intervalMs: isSharded && !swarm.has("many-moves") ? 1000 : 1500,
      hasPackets: swarm.has("trunks"),
      outvotesOneClock: !swarm.has("new-nodes") && !swarm.has("member-changes"),
      resetsTime: isSharded && this.bank["kind"] !== "keeping",
      restartLater: (each: ClusterNode, delayMs) => {
        crowds?.changeUserWithout(each);
        this.startLater(each, delayMs);
      },
    });
  }

  private surroundings(limits: NodeLimits): ClusterSurroundings {
    const { agenda, swarm, forwarded, records, nodeOperator } = this;
    const random = swarm.random("settings");
    const network = (): Network => this.network;
    return {
      agenda,
      limits,
      records,
      replication: {
        ...randomReplicationLimits(random, limits.keepEntries),
        ...(this.isSharded && LARGE_CHUNKS),
        ...(swarm.has("short-log") && { compaction: SHORT_LOG }),
      },
      turnMs: random.pick([0.1, 1]),
      maxStandIns: this.isSharded ? 100 : random.pick([2, 100]),
      path: { random: swarm.random("forwarding"), network, nodeOf: (id) => this.nodeOf(id), forwarded },
      transactionLifeMs: this.bank.transactionLifeMs,
      moves: this.resharder?.limits,
      archive: this.archive,
      balancer: swarm.has("balancer") ? EAGER_BALANCER : undefined,
      sabotage: (process) => {
        process.eachReplica((replica) => replica.records.raft.watch(replica));
        records.transactions.watch(process);
        this.access.watch(process);
        if (swarm.has("laggard") && agenda.nowMs < LAGGING_MS) {
          // If node 3 were heard, it would often lead shard 1, or get a snapshot of it.
          const unmute = process.node.nodeId === 3 ? mute({ process }, 1) : mute({ process }, 1, [3], true);
          agenda.after(LAGGING_MS - agenda.nowMs, unmute);
        }
        if (swarm.has("late-catalog") && process.node.nodeId === 3) this.faults.delayCatalog(process);
        if (swarm.has("slow-snapshots")) this.faults.delaySnapshots(process);
        for (const part of this.parts) part.watch?.(process);
        this.options.sabotage?.(process);
      },
      links: {
        agenda,
        random: swarm.random("links"),
        network,
        usesTrunks: swarm.has("trunks"),
        linksOf: (nodeId) => this.nodeOf(nodeId).process?.peers,
        sending: (batch) => {
          for (const replica of this.nodeOf(batch.from).process?.replicas ?? []) {
            replica.records.raft.claims.check(replica, batch, agenda.nowMs);
            replica.records.raft.leases.sending(replica, batch);
          }
        },
        admitted: (nodeId) => nodeOperator?.admitted(this.nodeOf(nodeId)),
        refused: (nodeId, by, reason) => {
          const isUsual =
            /still waiting|disk .* has failed|Another process/.test(reason) || this.wasLate(nodeId, reason);
          assert(isUsual || nodeOperator !== undefined, `node ${by} admits node ${nodeId}: ${reason}`);
        },
      },
      expelled: (node, error) => {
        if (nodeOperator === undefined) throw error;
        nodeOperator.expelled(node, error);
      },
      ran: (process) => {
        for (const replica of process.replicas) replica.records.raft.ran(replica, this.replicasOf);
        this.access.checkStart(process);
        this.exitAfterFailure(process);
      },
      snapshotEvent: ({ node }, { kind, group, node: other, index, reason = "" }) => {
        if (kind === "restored") this.snapshots++;
        this.note(
          `n${node.nodeId}: snapshot of group ${group} at ${index}, with n${other}: ${kind} ${reason}`,
        );
      },
    };
  }

  /** The node's hello took so long that its log has grown meanwhile, or its replica has left. The node will try again. */
  private wasLate(nodeId: number, reason: string): boolean {
    const acknowledged = Number(/has acknowledged entry (\d+)/.exec(reason)?.[1]);
    const log = this.nodeOf(nodeId).disk.syncedLogs.get(Number(/^In shard (\d+)/.exec(reason)?.[1] ?? 1));
    return (this.swarm.has("replicas") ? Infinity : (log?.lastIndex ?? 0)) >= acknowledged;
  }

  protected override mayStart(node: ClusterNode): boolean {
    return this.nodeOperator?.mayStart(node) ?? true;
  }

  protected override advance(): void {
    super.advance();
    if (this.isSharded) this.access.poll();
    else this.stepTimes[this.agenda.step] = this.agenda.nowMs;
  }

  private get mainMs(): number {
    if (this.swarm.has("balancer")) return BALANCED_MS;
    if (this.standby !== undefined) return 4000;
    if (this.onlyClients !== undefined) return this.isShort ? 4000 : 8000;
    if (this.isShort) return SHORT_MS;
    if (this.isGentle) return 6000;
    return this.swarm.random("length").pick(this.isSharded ? [3000, 5000, 10_000] : [8000, 12_000, 25_000]);
  }

  async run(): Promise<Figures> {
    const { swarm, isShort, isSharded, mainMs } = this;
    try {
      for (const node of this.nodes) this.startLater(node, this.random.fraction() * 100);
      if (swarm.has("faults-at-founding")) for (const ms of FOUNDING_MS) this.faults.strikeWithin(ms);
      if (isShort) await this.runUntil("the cluster is founded", () => this.isFounded);
      else if (this.tables !== undefined) await this.tables.prepare();
      await this.standby?.prepare();
      if (this.isGentle) this.agenda.after(0.7 * mainMs, () => this.faults.start());
      else this.faults.start();
      for (const part of this.parts) part.start?.(mainMs);
      this.compareEvery(COMPARE_MS);
      await this.runFor(mainMs);
      if (isShort) await this.awaitMoves(LONGEST_SHORT_MS * (swarm.has("many-moves") ? 2 : 1) - mainMs);
      await this.part("lulls", (own) => new Lulls(this, own))?.run();
      if (swarm.has("broken-machine"))
        await this.serveBesideBrokenMachine(
          isSharded ? STRINGS : ["s0"],
          this.history["limits"].maxEffectsBytes > 2 * PACKET_BYTES ? PACKET_BYTES : 0,
        );
      const ending = new ShardEnding(this);
      await ending.run();
      await (this.standby?.judge() ?? this.archive?.restoreSome());
      const { figures } = this;
      if (swarm.has("last-blackout")) await ending.restartAll();
      return figures;
    } catch (error) {
      const failure = error instanceof SimulationFailure ? error : failureOf(swarm.seed, this, error);
      if (!isSharded) failure.picture = this.pictureAt(failure.step, `seed ${swarm.seed}: ${failure.reason}`);
      throw failure;
    }
  }

  pictureAt(step: number, title: string): string {
    const { passages, stepTimes, nodes } = this;
    const [{ events }, { operations }] = [this.trace, this.history];
    const nodeIds = nodes.map(({ nodeId }) => nodeId);
    return pictureOf({ nodeIds, passages, stepTimes, events, operations }, title, step);
  }

  /** A new cluster without clients and faults. Its clocks are later than any of this one. */
  async emptyCluster(): Promise<ShardWorld> {
    const world = new ShardWorld(Swarm.only(this.swarm.seed, "moves", "long"), { isScripted: true });
    world.resharder!.calm();
    for (const node of world.nodes) {
      node.clock.offsetMs = this.agenda.nowMs + 3 * MAX_CLOCK_ERROR_MS;
      world.startLater(node, 0);
    }
    await world.runUntil("a new cluster is founded", () => world.isFounded);
    return world;
  }

  private awaitMoves(limitMs: number): Promise<void> {
    const { agenda, swarm, resharder, replicaOperator } = this;
    const endMs = agenda.nowMs + limitMs;
    const moves = (): number => (resharder?.released.size ?? 0) + (replicaOperator?.moves ?? 0);
    return this.runUntil(
      "a few moves",
      () => moves() >= (swarm.has("many-moves") ? MANY_MOVES : SHORT_MOVES) || agenda.nowMs >= endMs,
    );
  }

  protected override get isFounded(): boolean {
    const sites = this.processes[0]?.placement.all ?? [];
    if (this.firstShards > 1 && this.replicaOperator?.isPlaced === false) return false;
    const removed = this.processes[0]?.shards.routes.catalog.groups.filter((each) => each.isRemoved) ?? [];
    return sites.length + removed.length >= this.firstShards && sites.every(({ leader }) => leader !== 0);
  }

  private get figures(): Figures {
    const { counts, operations } = this.history;
    const succeeded = (command: RegExp): number =>
      operations.filter(({ words, reply }) => reply?.startsWith("-") === false && command.test(words[0]!))
        .length;
    return {
      ...counts,
      steps: this.agenda.step,
      forwarded: this.forwarded.count,
      snapshots: this.snapshots,
      scripts: succeeded(/^EVAL/),
      "commands on streams": succeeded(/^X/),
      ...(this.isSharded && {
        transactions: this.records.transactions.decided,
        "calls of functions": succeeded(/^FCALL/),
        "changes of libraries and scripts": succeeded(/^(FUNCTION|SCRIPT)/),
        "checks of users and settings": this.access.witnessed,
        "added groups": this.processes[0]!.shards.routes.catalog.groups.length - this.firstShards,
        "keys in added groups": SHARD_KEYS.filter((key) => ADDED_GROUPS.includes(this.groupOf(key))).length,
      }),
      ...Object.fromEntries(this.parts.flatMap(({ figures = {} }) => Object.entries(figures))),
      ...this.faults.counts,
    };
  }

  /** The group that owns a key, as node 1 knows it. */
  groupOf(key: string): number {
    return this.nodes[0]!.process!.shards.routes.groupOf(slotOfString(key));
  }
}
