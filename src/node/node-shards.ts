// The data side of a node: its Raft groups with their evaluators, their part in transactions, and the catalog that says which keys they own.
//
//   catalog ──changes──▶ groups (opens and removes them) ──▶ placement (the group of a key) ◀──released slots── offers
import {
  ClusterReports,
  NodeMoves,
  RoutePlacement,
  ShardCatalog,
  ShardGroups,
  SlotOffers,
  TransactionGroups,
} from "../cluster/index";
import type { MoveNetwork, OpenGroup } from "../cluster/index";
import { EvaluatorStatistics, NodeMemory, SweeperStatistics } from "../kv/index";
import type { NodeHost } from "../raft/host/index";
import { FIRST_GROUP } from "../routing/index";
import type { TransactionTransport } from "../transactions/index";
import { GROUP_STATE } from "./group-state";
import type { NodeOptions } from "./node-options";

/** The parts that are built on top of the shards. */
export interface ShardUsers {
  /** Leads to the groups of other nodes. */
  readonly network: TransactionTransport;
  readonly moveNetwork: MoveNetwork;
  /** Whether clients are paused. */
  readonly isHeld: () => boolean;
  /** Hears of each group before any client can use it. */
  readonly opened: (group: OpenGroup) => void;
  /** This node has begun to lead a group. */
  readonly elected: () => void;
}

export class NodeShards {
  readonly groups: ShardGroups;
  /** Group 1. It always exists. It holds the catalog, and all keys unless there are more groups. */
  readonly first: OpenGroup;
  readonly transactions: TransactionGroups;
  readonly catalog: ShardCatalog;
  readonly placement: RoutePlacement;
  readonly offers: SlotOffers;
  readonly moves: NodeMoves;
  /** What all nodes have reported, with the leader of each group. */
  readonly reports: ClusterReports;
  /** The number of groups with which the cluster has begun. */
  readonly foundedCount: number;

  constructor(
    readonly host: NodeHost,
    options: NodeOptions,
    { network, moveNetwork, isHeld, opened, elected }: ShardUsers,
  ) {
    const { config, logger, clock, scheduler, hotRowsBytes, tuning = {} } = options;
    const { storage, start } = options.disk;
    const shared = { storage, clock, scheduler };
    this.reports = new ClusterReports(clock);
    const transactions = (this.transactions = new TransactionGroups({
      ...shared,
      node: config.nodeId,
      placement: () => this.placement,
      network,
    }));
    const groups = (this.groups = new ShardGroups({
      ...shared,
      host,
      transactions,
      memory: new NodeMemory({ hotRowsBytes, maxInFlightBytes: config.maxInFlightBytes }),
      statistics: new EvaluatorStatistics(),
      sweeperStatistics: new SweeperStatistics(),
      rowsPerSecond: config.sweepRate,
      evaluatorOptions: tuning.evaluator,
      isHeld,
      opened,
      leading: (group, term) => {
        if (group === this.first && !group.raft.isAlone) logger.info({ term }, "this node leads");
        this.placement.leads(group);
        this.moves.leads(group.group, group.evaluator);
        elected();
      },
    }));

    // The first groups of a cluster are open before the first election. Those that were added later are in the directory.
    this.foundedCount = start.kind === "founding" ? (config.shards ?? 1) : start.record.shards;
    const founded = Array.from({ length: this.foundedCount }, (_, at) => FIRST_GROUP + at);
    const keyless = tuning.keylessGroup === undefined ? [] : [tuning.keylessGroup];
    const founders = [...(start.kind === "founding" ? start.addresses : start.record.founders).keys()];
    groups.add(
      [...founded, ...keyless, ...storage.groups()].map((id) => ({ id, founders })),
      start.kind === "member" && start.isRestoring === true,
    );
    const { evaluator } = (this.first = groups.all[0]!);
    const sites = keyless.length === 0 ? groups.all : [this.first];

    const catalog = (this.catalog = new ShardCatalog({ storage, scheduler, group: FIRST_GROUP, evaluator }));
    const { routes, writer } = catalog;
    const placement = (this.placement = new RoutePlacement(routes, sites, storage, catalog, scheduler));
    this.moves = new NodeMoves({
      ...shared,
      node: config.nodeId,
      placement,
      network: moveNetwork,
      state: GROUP_STATE,
      logger,
      chunkBytes: tuning.moves?.chunkBytes,
    });
    this.offers = new SlotOffers({
      sites,
      routes,
      writer,
      storage,
      scheduler,
      level: options.disk.level,
      released: ({ group }, slots) => placement.release(group, slots),
    });
    const follow = (): void => {
      groups.follow(routes.catalog.groups);
      placement.refresh();
    };
    routes.watch({ changed: follow, replaced: follow });
  }

  /** Begins the periodic work: sweeping, and giving slots to new groups. */
  startUpkeep(): void {
    this.groups.startSweepers();
    this.offers.start();
  }

  /** From now on, no part uses the storage. */
  stop(): void {
    this.groups.stop();
    this.offers.stop();
    this.moves.stop();
    this.placement.owners.stop();
    this.catalog.stop();
    this.transactions.stop();
    this.host.stop();
  }
}
