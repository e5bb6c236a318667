// The data side of a node: its Raft groups with their evaluators, their part in transactions, and the catalog that says which keys they own.
//
//   catalog ──changes──▶ groups (opens and deletes replicas) ──▶ sites ──▶ placement (the group of a key)
import { machineCount, reached } from "../../base/primitives/index";
import type { Pacer, Scheduler } from "../../base/primitives/index";
import {
  AbandonedSlots,
  Bans,
  ClusterReports,
  GroupSites,
  GroupTimes,
  JoinPoint,
  NodeMoves,
  RoundQuestions,
  RoutePlacement,
  SILENT_MS,
  ShardCatalog,
  ShardGroups,
  SharedRowCopies,
  TransactionGroups,
  TroubleKind,
  livesElsewhere,
} from "../../cluster/control/index";
import type { OpenGroup } from "../../cluster/control/index";
import type { GroupState } from "../../database/facade/index";
import { LeaderChanges, PeerCalls } from "../../database/dispatch/index";
import { EvaluatorStatistics, NodeMemory, SweeperStatistics } from "../../database/kv/index";
import type { NodeHost } from "../../raft/host/index";
import { FIRST_GROUP } from "../../database/routing/index";
import type { ReplicaSet } from "../../database/routing/index";
import type { NodeOptions } from "./node-options";

/** Only while a retired replica is kept. */
const RETIREMENT_POLL_MS = 250;

/** The parts that are built on top of the shards. */
export interface ShardUsers {
  readonly groupState: GroupState;
  readonly pacer: Pacer;
  /** Whether clients are paused. */
  readonly isHeld: () => boolean;
  /** Hears of each group before any client can use it. */
  readonly opened: (group: OpenGroup) => void;
  /** This node has begun to lead a group. */
  readonly elected: () => void;
}

export class NodeShards {
  readonly groups: ShardGroups;
  readonly memory: NodeMemory;
  /** Group 1. It always exists. It holds the catalog, and all keys unless there are more groups. */
  readonly first: OpenGroup;
  readonly transactions: TransactionGroups;
  readonly rounds: RoundQuestions;
  readonly catalog: ShardCatalog;
  readonly placement: RoutePlacement;
  readonly rowCopies: SharedRowCopies;
  readonly moves: NodeMoves;
  readonly calls: PeerCalls;
  /** What all nodes have reported, with the leader of each group. */
  readonly reports: ClusterReports;
  readonly times: GroupTimes;
  readonly bans: Bans;
  /** The number of groups with which the cluster has begun. */
  readonly foundedCount: number;
  private readonly abandonedSlots: AbandonedSlots;
  private readonly sites: GroupSites;
  /** undefined if this node may open replicas from its start. */
  private readonly joinPoint: JoinPoint | undefined;
  private readonly scheduler: Scheduler;
  private cancelPoll: (() => void) | undefined;
  private isStopped = false;

  constructor(
    readonly host: NodeHost,
    options: NodeOptions,
    { groupState, pacer, isHeld, opened, elected }: ShardUsers,
  ) {
    const { config, logger, clock, scheduler, hotRowsBytes, standby, tuning = {} } = options;
    const { storage, start } = options.disk;
    const self = { node: config.nodeId, process: options.processNumber, connection: 0 };
    this.calls = new PeerCalls(self, new LeaderChanges(scheduler));
    const shared = { storage, clock, scheduler, logger, level: options.disk.level };
    this.scheduler = scheduler;
    this.bans = new Bans(storage);
    this.reports = new ClusterReports(clock);
    this.times = new GroupTimes({
      ...shared,
      groups: () => this.groups.all,
      isOneMachine: () => {
        const { voters, votersOutgoing, learners } = this.first.raft.configuration;
        return machineCount([...voters, ...votersOutgoing, ...learners]) === 1;
      },
      isAheadElsewhere: () =>
        [...this.reports.nodes.values()].some(
          ({ node, troubles = [], heardMs }) =>
            node !== config.nodeId &&
            heardMs > clock.monotonicMs() - SILENT_MS &&
            troubles.some(({ kind }) => kind === TroubleKind.timeAhead),
        ),
    });
    const transactions = new TransactionGroups({
      ...shared,
      node: config.nodeId,
      placement: () => this.placement,
      calls: this.calls,
    });
    this.transactions = transactions;
    this.rounds = new RoundQuestions({
      ...shared,
      calls: this.calls,
      siteOf: (group) => this.sites.all.find((site) => site.group === group),
      isRemoved: (group) => transactions.removed.has(group) || this.bans.emptyGroups.includes(group),
    });
    this.memory = new NodeMemory({
      hotRowsBytes,
      maxInFlightBytes: options.maxInFlightBytes,
      feedBytes: options.feedBytes,
    });
    const groups = new ShardGroups({
      ...shared,
      host,
      transactions,
      rounds: this.rounds,
      memory: this.memory,
      statistics: new EvaluatorStatistics(),
      sweeperStatistics: new SweeperStatistics(),
      standby,
      pacer,
      rowsPerSecond: config.sweepRate,
      evaluatorOptions: tuning.evaluator,
      isHeld,
      opened,
      retired: (group) => logger.info({ group }, "a shard has moved away: this node deletes its replica"),
      deleted: () => this.follow(),
      leading: (group, term) => {
        if (standby !== undefined) return this.serve(group);
        if (group === this.first && !group.raft.isAlone) logger.info({ term }, "this node leads");
        this.times.catchUp(group.evaluator);
        this.placement.leads(group);
        this.moves.leads(group.group, group.evaluator);
        this.calls.changes.changed();
        elected();
      },
    });
    this.groups = groups;

    // The first groups of a cluster are open before the first election. Those that were added later are in the directory.
    this.foundedCount = start.kind === "founding" ? (config.shards ?? 1) : start.record.shards;
    const founded = Array.from({ length: this.foundedCount }, (_, at) => FIRST_GROUP + at);
    const founders = [...(start.kind === "founding" ? start.addresses : start.record.founders).keys()];
    const hasJoined =
      start.kind === "member" && start.record.founders.get(config.nodeId) !== storage.incarnation;
    const isRestoring = start.kind === "member" && start.isRestoring === true;
    groups.start(hasJoined ? [FIRST_GROUP] : founded, founders, isRestoring, hasJoined);
    this.first = groups.all[0]!;
    const { evaluator } = this.first;
    this.sites = new GroupSites(this.first, config.nodeId, this.reports);
    const sites = this.sites.all;

    const catalog = new ShardCatalog({ ...shared, group: FIRST_GROUP, evaluator });
    this.catalog = catalog;
    const { routes } = catalog;
    this.updateSites();
    const placement = new RoutePlacement(routes, sites, storage, catalog, scheduler, standby);
    this.placement = placement;
    const { changed } = this.calls.changes;
    host.onLeaderChange = changed;
    placement.onChange = changed;
    this.reports.watch(changed);
    this.moves = new NodeMoves({
      ...shared,
      placement,
      calls: this.calls,
      pacer,
      state: groupState,
      isRecovering: () => this.bans.isUnfinished,
      chunkBytes: tuning.moves?.chunkBytes,
    });
    this.rowCopies = new SharedRowCopies({ ...shared, sites, routes });
    this.abandonedSlots = new AbandonedSlots({ ...shared, sites, catalog, evaluator });
    const follow = (): void => this.follow();
    routes.watch({ changed: follow, replaced: follow });
    this.bans.onFinish = follow;
    if (hasJoined) this.joinPoint = new JoinPoint({ storage, catalog, scheduler, reached: follow });
  }

  /** The groups in which this node does background work. */
  readonly ledGroups = (): readonly number[] =>
    this.placement.standby === undefined
      ? this.groups.all.filter(({ evaluator }) => evaluator.available).map(({ group }) => group)
      : [];

  /** A standby's group serves reads again. It takes up none of the primary's work. */
  private serve(group: OpenGroup): void {
    this.placement.leads(group);
    this.moves.leads(group.group, group.evaluator);
    this.calls.changes.changed();
  }

  private follow(): void {
    if (this.isStopped) return;
    const { groups, version } = this.catalog.routes.catalog;
    this.groups.follow(groups, {
      mayOpen: this.joinPoint?.isReached ?? true,
      mayRetire: (group, set) => this.bans.mayRetireBy(version) && this.mayRetireNow(group, set),
    });
    this.updateSites();
    this.placement.refresh();
  }

  private mayRetireNow(group: number, set: ReplicaSet): boolean {
    if (livesElsewhere(set, this.reports.groupOf(group)?.leader ?? 0, this.calls.connectedNodes)) return true;
    reached("a retired replica is kept");
    this.cancelPoll?.();
    this.cancelPoll = this.scheduler.after(RETIREMENT_POLL_MS, () => this.follow());
    return false;
  }

  /** The copy of the catalog may lack groups: the first ones before they have their slots, and stored ones after a start. */
  private updateSites(): void {
    const { groups, catalog, transactions, foundedCount } = this;
    const isPlaced = new Map<number, boolean>();
    for (let id = FIRST_GROUP; id <= foundedCount; id++) isPlaced.set(id, false);
    for (const { group } of groups.all) isPlaced.set(group, false);
    for (const id of [FIRST_GROUP, ...transactions.removed]) isPlaced.delete(id);
    for (const { id, isRemoved, replicas } of catalog.routes.catalog.groups) {
      // After a crash, the catalog may still route slots to a group that this node knows as removed.
      if (id !== FIRST_GROUP && !isRemoved) isPlaced.set(id, replicas !== undefined);
    }
    this.sites.update(isPlaced, (id) => groups.of(id));
  }

  /** Begins the periodic work: sweeping, and giving new groups their shared rows. */
  startUpkeep(): void {
    if (this.placement.standby !== undefined) return;
    this.groups.startSweepers();
    this.rowCopies.start();
    this.abandonedSlots.start();
    this.times.start();
    this.joinPoint?.start();
  }

  /** From now on, no part uses the storage. It has failed, or is about to close. */
  stop(): void {
    this.isStopped = true;
    this.cancelPoll?.();
    this.joinPoint?.stop();
    this.rounds.stop();
    this.times.stop();
    this.groups.stop();
    this.rowCopies.stop();
    this.abandonedSlots.stop();
    this.moves.stop();
    this.placement.owners.stop();
    this.catalog.stop();
    this.transactions.stop();
    this.host.stop();
  }
}
