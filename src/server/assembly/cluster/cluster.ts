// The parts of a node that only a cluster needs. A node that has always been alone, and whose gRPC port is closed, has none.
import { IDLE_POLL_MS, nextPoll } from "../../../base/primitives/index";
import type { ByteString, Tracer } from "../../../base/primitives/index";
import {
  ARCHIVE_SERVICE,
  ArchiveAdministration,
  Archiving,
  Backups,
  Balancing,
  CONTROL_SERVICE,
  CatalogCluster,
  ClusterLog,
  FirstLevel,
  GroupAdministration,
  JobAdministration,
  Jobs,
  LogTimes,
  MOVE_SERVICE,
  Management,
  MemberLogs,
  Membership,
  MembershipUpkeep,
  NodeDirectory,
  PRELOAD_SERVICE,
  PeerLevels,
  PlannedSwitch,
  Preloads,
  REMOVAL_SERVICE,
  Release,
  RemovalChecks,
  ReplicaAdministration,
  ReplicaDigests,
  Replication,
  Reporter,
  ShardAdministration,
  ShardChanges,
  ShardDistribution,
  Survivor,
  Upgrade,
  eventually,
  leave,
  listReplicas,
  notLeading,
  redisAddressOf,
  storeUser,
} from "../../../cluster/control/index";
import type { ClusterView, Database, DiskSpace } from "../../../database/facade/index";
import type { RaftGroup } from "../../../raft/host/index";
import { Forwarder } from "../../../database/dispatch/index";
import type { LeaderWaits, PeerLinks } from "../../../database/dispatch/index";
import type {
  AdministeredNode,
  ArchivingOptions,
  GroupTimes,
  BalancerTuning,
  ManagementOptions,
  NodeMoves,
  RedisPorts,
  Refused,
  ReplicaControl,
  ReportedDisk,
  ReporterOptions,
  SharedRowCopies,
  StoreUserOptions,
} from "../../../cluster/control/index";
import { ownsKeys } from "../../../database/routing/index";
import type { AllKeysLock } from "../../../database/transactions/index";
import { renewRow } from "../restored-rows";
import { wantedNodesOf } from "../../../database/routing/index";
import { ClusterSpace } from "./cluster-space";
import { ClusterNetwork } from "./cluster-network";
import type { ClusterNetworkOptions } from "./cluster-network";
import type { Links } from "./links";
import { Standing } from "./standing";
import { ServerClusterView } from "./cluster-view";

/** A cluster builds these itself. */
type OwnScope = "self" | "group" | "evaluator" | "directory" | "isConnected" | "addressOf" | "notLeading";
type OwnCalls = "groups" | "isSettled" | "isRecovering" | "ask" | "untilAnswered" | "preload";
type OwnParts = "memberLogs" | "membership" | "release" | "administered" | "peerLevels" | "listeners";

export interface ClusterOptions
  extends
    Omit<ClusterNetworkOptions, OwnScope | OwnCalls | OwnParts>,
    Pick<ReporterOptions, "processor" | "commandCounts" | "troubles" | "diskDelays" | "arrivals">,
    Pick<ManagementOptions, "traffic" | "spread">,
    Pick<StoreUserOptions, "access">,
    Pick<ArchivingOptions, "openArchive" | "archiveLimits">,
    Pick<AdministeredNode, "activity" | "feeds" | "openPorts" | "standby"> {
  readonly times: GroupTimes;
  readonly diskSpace: DiskSpace & ReportedDisk;
  readonly moves: NodeMoves;
  readonly newLock: () => AllKeysLock;
  readonly isReadableRow: (key: ByteString, value: ByteString) => boolean;
  readonly balancerTuning?: BalancerTuning | undefined;
  readonly leaderWaits: LeaderWaits;
  readonly tracer: Tracer | undefined;
  readonly rowCopies: Pick<SharedRowCopies, "areSettled">;
  /** About this much of a job goes in one move. */
  readonly moveBytes: number | undefined;
}

const WATCH_EVERY_MS = 500;
const FIRST_REPORT_MS = 2000;

export class Cluster {
  readonly view: ClusterView;
  readonly forwarder: Forwarder;
  readonly space: ClusterSpace;
  readonly replication: Replication;
  readonly replicaControl: ReplicaControl;
  readonly reporter: Reporter;
  readonly jobs: Jobs;
  readonly balancing: Balancing;
  readonly management: Management;
  readonly archiving: Archiving;
  readonly administered: AdministeredNode;
  /** The members' addresses for other nodes. After a start, the stored one of this node may differ from its current one. */
  readonly addresses: () => Readonly<Record<"own" | "others", readonly string[]>>;
  private readonly directory: NodeDirectory;
  private readonly backups: Backups;
  private readonly preloads: Preloads;
  private readonly network: ClusterNetwork;
  /** Parts that work from time to time. */
  private readonly periodic: readonly { start(): void; stop(): void }[];
  private readonly log: ClusterLog;
  private readonly logTimes = new LogTimes();
  private readonly peerLevels: PeerLevels;
  private readonly firstLevel: FirstLevel;
  readonly standing: Standing;
  private cancelWatch: (() => void) | undefined;

  constructor(private readonly options: ClusterOptions) {
    const { config, storage, scheduler, catalog, replicas } = options;
    const self = config.nodeId;
    const { raft: group, evaluator } = replicas[0]!;
    const directory = new NodeDirectory({
      storage,
      scheduler,
      evaluator,
      group: group.id,
      changed: (row) => this.network.connect(row),
    });
    this.directory = directory;
    const isConnected = (node: number): boolean => this.network.links.isConnected(node);
    this.preloads = new Preloads(options);
    options.receiver.offer(PRELOAD_SERVICE, this.preloads.serve);
    /** Most parts need some of these. */
    const shared = {
      ...options,
      self,
      group,
      evaluator,
      directory,
      isConnected,
      changes: options.calls.changes,
      ask: options.moves.ask,
      untilAnswered: options.moves.untilAnswered,
      preload: this.preloads.preload,
      addressOf: (node: number): string => membership.addressOf(node),
      notLeading: (): Refused => notLeading(group.report(), shared.addressOf),
      isRecovering: (): boolean => options.bans.isUnfinished,
      isSettled: (): boolean => shards.isSettled,
      groups: (): readonly RaftGroup[] => replicas.map(({ raft }) => raft),
    };
    const placed = new Replication({
      ...shared,
      drainingNodes: () => this.balancing.drainingNodes,
    });
    this.replication = placed;
    this.replicaControl = placed.control;
    const upkeep = new MembershipUpkeep({ ...shared, placed });
    const membership: Membership = new Membership({
      ...shared,
      upkeep,
      placed,
      unheardFounders: () => this.network.unheardFounders,
    });
    const groupOf = (id: number): RaftGroup | undefined =>
      replicas.find((replica) => replica.group === id)?.raft;
    const { level } = options;
    const tell = options.calls.broadcast;
    const peerLevels = new PeerLevels({ self, level, storage, tell });
    this.peerLevels = peerLevels;
    level.isAlone = (): boolean => group.isAlone && membership.isSettled && membership.nodes.length === 1;
    level.isFounded = (): boolean => this.network.clusterId !== "";
    const bytesOf = (id: number): number => options.reports.groupOf(id)?.bytes ?? 0;
    const jobs = new Jobs({
      ...shared,
      bytesOf,
      keysIn: (legs) => this.management.keysIn(legs),
      isShort: (id) => {
        const set = catalog.routes.catalog.groups.find((each) => each.id === id)?.replicas;
        const wanted = set && wantedNodesOf(set);
        const nodes = wanted === undefined ? membership.nodes : [...wanted.voters, ...wanted.learners];
        return nodes.some((node) => options.reports.nodes.get(node)?.isShort === true);
      },
      shards: { add: (id, nodes) => shards.found(id, nodes), remove: (id) => shards.removeEmptied(id) },
    });
    this.jobs = jobs;
    const { bans, failed } = options;
    const archiveScope = { ...shared, bans, failed, clusterId: (): string => this.network.clusterId };
    const archiving = new Archiving(archiveScope);
    this.archiving = archiving;
    const archive = new ArchiveAdministration(archiveScope, archiving);
    options.receiver.offer(ARCHIVE_SERVICE, archiving.serve);
    const removal = new RemovalChecks(shared, (id) => this.forwarder.awaits(id));
    options.receiver.offer(REMOVAL_SERVICE, removal.serve);
    const shards: ShardAdministration = new ShardAdministration({
      ...shared,
      jobs,
      removal,
      archive: { isOn: () => archiving.setting !== undefined, hasAllSoFar: () => archive.hasAllSoFar() },
      placement: placed.upkeep,
    });
    options.receiver.offer(MOVE_SERVICE, options.moves.serve);
    const balancing = new Balancing({
      ...shared,
      cluster: new CatalogCluster({
        ...shared,
        first: group,
        jobs,
        bans: options.bans,
        replicaControl: placed.control,
      }),
      mayLead: (node) => isConnected(node) && this.space.takesSnapshot(node) && !membership.isLeaving(node),
    });
    this.balancing = balancing;
    this.backups = new Backups({
      ...shared,
      jobs,
      renewRow,
      addressOf: (node) => directory.latestAddressOf(node),
      isShortOfSpace: () => this.space.isRefusedSomewhere,
    });
    options.moves.backups = this.backups;
    const administered: AdministeredNode = {
      times: options.times,
      activity: options.activity,
      feeds: options.feeds,
      openPorts: options.openPorts,
      storeUser: (change) => storeUser(shared, change),
      shardChanges: new ShardChanges({ ...shared, jobs, shards, replicaControl: placed.control }),
      audit: options.audit,
      archive,
      standby: options.standby,
      plannedSwitch: new PlannedSwitch({
        ...shared,
        archiving,
        nodes: () => membership.nodes,
        refusesWrites: async (node, timeoutMs) => {
          const reached = await this.management.calls.ask(node, "refusesWrites", null, timeoutMs);
          return typeof reached !== "string" && reached.output;
        },
      }),
      backups: this.backups,
      survivor: new Survivor({
        ...archiveScope,
        jobs,
        state: options.moves.options.state,
        placement: placed.upkeep,
        founders: () => this.network.founders,
        disconnect: (node) => this.network.links.removeNode(node),
      }),
      balancer: balancing.administration,
      upgrades: new Upgrade({ ...shared, peers: peerLevels, membership }),
      administration: new GroupAdministration({ ...shared, group: groupOf, directory: membership }),
      replicas: new ReplicaDigests({ group: groupOf, storage, scheduler }),
      listReplicas: () => listReplicas(self, shared.groups()),
      shards,
      replication: new ReplicaAdministration({ ...shared, control: placed.control }),
      resharding: new JobAdministration(jobs, () => catalog.routes.catalog, bytesOf),
      distribution: shared,
    };
    this.administered = administered;
    this.addresses = () => ({
      own: [this.network.address, shared.addressOf(self)],
      others: membership.nodes
        .filter((node) => node !== self)
        .flatMap((node) => [shared.addressOf(node), directory.latestAddressOf(node)]),
    });
    this.management = new Management({ ...shared, administered, jobs, balancing });
    options.receiver.offer(CONTROL_SERVICE, this.management.calls.serve);
    const memberLogs = new MemberLogs(shared);
    const space = new ClusterSpace({
      ...shared,
      disk: options.diskSpace,
      firstOwnsKeys: () => ownsKeys(catalog.routes.catalog, group.id),
      tell,
    });
    this.space = space;
    const { zone } = config;
    this.reporter = new Reporter({ ...shared, zone, disk: options.diskSpace, tell });
    const founders =
      options.start.kind === "founding" ? options.start.addresses : options.start.record.founders;
    const distribution = new ShardDistribution({ ...shared, ring: config, founders: [...founders.keys()] });
    const network = new ClusterNetwork({
      ...shared,
      membership,
      release: new Release(shared),
      memberLogs,
      administered,
      peerLevels,
      listeners: [space, peerLevels, options.reports, options.moves, balancing.handovers, placed],
    });
    this.network = network;
    this.standing = new Standing({ ...shared, network });
    const { reporter } = this;
    // A standby only shows its state.
    this.periodic = options.readOnly.isStandby
      ? [directory, reporter, { start: () => balancing.startWatching(), stop: () => balancing.stop() }]
      : [
          directory,
          network.search,
          network.disputes,
          upkeep,
          placed,
          memberLogs,
          distribution,
          balancing,
          reporter,
          jobs,
          archiving,
          options.receiver.receipts,
        ];
    this.forwarder = new Forwarder(options);
    this.log = new ClusterLog({
      ...shared,
      isOpponent: (node) => this.opponents.includes(node),
      isFounded: () => network.clusterId !== "",
      addressOf: (node) => directory.nodes.get(node)?.address,
    });
    this.firstLevel = new FirstLevel(storage);
    this.view = new ServerClusterView({
      ...shared,
      firstLevel: this.firstLevel,
      clusterId: () => network.clusterId,
    });
  }

  private get first(): RaftGroup {
    return this.options.replicas[0]!.raft;
  }

  get port(): number {
    return this.network.links.port;
  }

  get links(): Links {
    return this.network.links;
  }

  get peerLinks(): PeerLinks {
    return this.network.peerLinks();
  }

  /** The members to which this node has had no connection for a while. */
  get unreachableNodes(): readonly number[] {
    return this.log.unreachableNodes;
  }

  /** The members that have another history than this node. */
  get opponents(): readonly number[] {
    return this.network.disputes.opponents;
  }

  /** Age of the oldest entry behind `syncedIndex`, in seconds. */
  secondsBehind(syncedIndex: number): number {
    return this.logTimes.msBehind(syncedIndex, this.options.clock.monotonicMs()) / 1000;
  }

  /** Opens the port for other nodes. `ports` are those for Redis clients. */
  async listen(database: Database, ports: RedisPorts): Promise<void> {
    const { advertiseHost } = this.options.config;
    this.network.redisAddress = redisAddressOf(advertiseHost, ports);
    await this.network.listen(database);
    this.options.scheduler.polls?.stir();
    for (const part of this.periodic) part.start();
    this.watch();
  }

  /** Resolves with true when this node may take part in elections, or with false if it was stopped before. */
  connected(): Promise<boolean> {
    return this.network.connected();
  }

  /** Waits a moment for this node's row and its first report. A control plane that was built just now has neither. */
  async listsItself(): Promise<void> {
    const { config, reports, scheduler } = this.options;
    const isListed = (): boolean =>
      this.directory.nodes.has(config.nodeId) && reports.nodes.has(config.nodeId);
    await eventually(scheduler, FIRST_REPORT_MS, isListed);
  }

  /** Prepares a stop: another node takes over, and clients get replies to everything that they have sent. */
  async leave({ protocols }: Database): Promise<void> {
    const { replicas, calls, scheduler, logger, clock, reports } = this.options;
    if (this.first.isAlone || this.first.failed) return;
    this.standing.noteAcceptance();
    this.balancing.stop();
    this.reporter.announceStop();
    this.preloads.isStopping = true;
    await leave({
      groups: () => replicas.map(({ raft }) => raft),
      servedRequests: () => this.network.servedRequests,
      drain: async () => void (await Promise.all(protocols.map(async (each) => each.drain?.()))),
      changes: calls.changes,
      preload: this.preloads.preload,
      scheduler,
      logger,
      clock,
      reports,
    });
  }

  /** Storage has failed, and accepts no more calls. Connections stay open, so that the last replies can leave. */
  halt(): void {
    this.cancelWatch?.();
    this.backups.stop();
    this.administered.survivor.stop();
    this.management.stop();
    for (const part of this.periodic) part.stop();
  }

  async stop(): Promise<void> {
    this.halt();
    await this.network.close();
  }

  /** Tells the log about new leaders, and finds out if this node was removed. */
  private watch(): void {
    const { scheduler, clock } = this.options;
    const { first } = this;
    this.logTimes.unchangedUntil(clock.monotonicMs() - WATCH_EVERY_MS);
    this.logTimes.add(first.status.lastIndex, clock.monotonicMs());
    this.peerLevels.refresh();
    this.firstLevel.share(this.options.replicas[0]!.evaluator);
    this.log.poll();
    this.standing.poll();
    this.cancelWatch = nextPoll(scheduler, () => this.watch(), WATCH_EVERY_MS, IDLE_POLL_MS);
  }
}
