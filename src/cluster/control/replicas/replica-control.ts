// Decides, on the leader of group 1, which nodes should have the replicas of a group. It only changes the catalog. The group's own
// leader then changes the members (member-changes.ts).
import { MAX_PLACED_NODE, machineCount } from "../../../base/primitives/index";
import type { Scheduler } from "../../../base/primitives/index";
import { changedSet, groupOf, wantedNodesOf, withReplicas } from "../../../database/routing/index";
import type { Catalog, ReplicaSet, WantedNodes } from "../../../database/routing/index";
import type { Storage } from "../../../storage/engine/index";
import type { CatalogOutcome } from "../catalog/catalog-writer";
import type { ShardCatalog } from "../catalog/shard-catalog";
import { eventually } from "../membership/membership-change";
import type { NodeDirectory } from "../nodes/node-directory";
import { NOT_STARTED } from "../nodes/node-row";
import type { Replica } from "../shards/shard-groups";
import { FACTOR_ROW } from "./replica-rows";

export interface ReplicaControlOptions {
  /** This node's replica of group 1. */
  readonly first: Replica;
  readonly catalog: Pick<ShardCatalog, "routes" | "writer">;
  readonly directory: Pick<NodeDirectory, "nodes">;
  readonly storage: Pick<Storage, "get">;
  readonly scheduler: Scheduler;
}

/** Nodes. With both, one replica replaces the other. */
export interface ReplicaChange {
  readonly add?: number | undefined;
  readonly drop?: number | undefined;
}

/**
 * - `unknownGroup`: there is no such group.
 * - `everywhere`: the group is on every node: it is group 1, or the nodes do not outnumber the replication factor.
 * - `unfitNode`: the node to add is not among `votingNodes`, or has a voter of the group already.
 * - `sameMachine`: two cores of one server would have a replica.
 * - `noReplica`: the node to drop has no voter of the group.
 * - `lastReplica`: the group would have no voter left.
 * - `notNow`: the group has just stopped being on every node, and its leader has not confirmed that yet.
 * - `exhausted`: the group has used up its replica ids.
 */
export type ReplicaRefusal =
  | "unknownGroup"
  | "everywhere"
  | "unfitNode"
  | "sameMachine"
  | "noReplica"
  | "lastReplica"
  | "notNow"
  | "exhausted";

const APPLY_TIMEOUT_MS = 5000;

export class ReplicaControl {
  private isStopped = false;

  constructor(private readonly options: ReplicaControlOptions) {}

  /** The number of voters that each group should have. undefined: every node keeps every group. Every node knows it. */
  get factor(): number | undefined {
    return FACTOR_ROW.read(this.options.storage);
  }

  /** From now on, waiting calls leave the storage alone. */
  stop(): void {
    this.isStopped = true;
  }

  /** The nodes that may have voters, in rising order. Once groups are placed, nodes whose ids are too high for that are left out. */
  get votingNodes(): readonly number[] {
    const nodes = this.votingMembers;
    return nodes.every(isPlaceable) || !this.isPlacing ? nodes : nodes.filter(isPlaceable);
  }

  /** The members that have started, are not leaving, and were not added as learners. */
  private get votingMembers(): number[] {
    const { voters } = this.options.first.raft.configuration;
    const { nodes } = this.options.directory;
    return this.stayingNodes.filter((node) => voters.includes(node) || nodes.get(node)!.becomesVoter);
  }

  /** The nodes that an administrator has added as learners. They get a copy of every group, without a vote. */
  get learningNodes(): readonly number[] {
    const voting = new Set(this.votingMembers);
    return this.stayingNodes.filter((node) => isPlaceable(node) && !voting.has(node));
  }

  private get stayingNodes(): number[] {
    const { voters, learners } = this.options.first.raft.configuration;
    const stays = (node: number): boolean => {
      const row = this.options.directory.nodes.get(node);
      if (row === undefined) return false;
      return !row.isLeaving && !row.isRemoved && row.incarnation !== NOT_STARTED;
    };
    return [...voters, ...learners].filter(stays).sort((one, other) => one - other);
  }

  /** Whether groups are to be on some nodes only. Once that has begun, it stays so, however few nodes are left. */
  get isPlacing(): boolean {
    const { factor } = this;
    if (factor === undefined) return false;
    if (this.options.catalog.routes.catalog.groups.some(({ replicas }) => replicas !== undefined))
      return true;
    const nodes = this.votingMembers.filter(isPlaceable);
    return nodes.length > Math.min(factor, machineCount(nodes));
  }

  /** `unknown`: this node does not lead group 1, or has stopped to. */
  async setFactor(factor: number): Promise<"changed" | "unknown"> {
    const { first, scheduler } = this.options;
    if (!(await FACTOR_ROW.write(first.evaluator, factor))) return "unknown";
    const isHalted = (): boolean => this.isStopped || first.raft.failed;
    await eventually(scheduler, APPLY_TIMEOUT_MS, () => isHalted() || this.factor === factor);
    return isHalted() ? "unknown" : "changed";
  }

  /**
   * Adds, drops or replaces one voter. It may follow a change that is still under way, for example to replace a new replica whose node
   * has failed. The move is complete when `isChanging` is false for the group's set.
   */
  change(group: number, { add, drop }: ReplicaChange): Promise<CatalogOutcome | ReplicaRefusal> {
    return this.want(group, ({ voters, learners }) => {
      if (add !== undefined && (voters.includes(add) || !this.votingNodes.includes(add))) return "unfitNode";
      if (drop !== undefined && !voters.includes(drop)) return "noReplica";
      return {
        voters: [...voters.filter((node) => node !== drop), ...(add === undefined ? [] : [add])],
        learners: learners.filter((node) => node !== add),
      };
    });
  }

  /** Changes the wanted nodes of a group in any way. */
  want(
    group: number,
    decide: (current: WantedNodes) => WantedNodes | ReplicaRefusal,
  ): Promise<CatalogOutcome | ReplicaRefusal> {
    const { routes, writer } = this.options.catalog;
    return writer.change<ReplicaRefusal>(routes.catalog.version, (catalog) => {
      const set = setOf(catalog, group);
      if (typeof set === "string") return set;
      const wanted = decide(wantedNodesOf(set));
      if (typeof wanted === "string") return wanted;
      if (wanted.voters.length === 0) return "lastReplica";
      if (machineCount(wanted.voters) < wanted.voters.length) return "sameMachine";
      const next = changedSet(set, wanted);
      return typeof next === "string" ? next : withReplicas(catalog, new Map([[group, next]]));
    });
  }
}

function isPlaceable(node: number): boolean {
  return node <= MAX_PLACED_NODE;
}

function setOf(catalog: Catalog, group: number): ReplicaSet | "unknownGroup" | "everywhere" {
  const found = groupOf(catalog, group);
  if (found?.isRemoved !== false) return "unknownGroup";
  return found.replicas ?? "everywhere";
}
