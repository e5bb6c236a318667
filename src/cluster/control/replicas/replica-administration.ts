// `basalt replicas`: shows which nodes have which shards, sets the replication factor, and moves a replica by hand.
import { nodeOfReplica } from "../../../base/primitives/index";
import type { Site } from "../../../database/kv/index";
import type { Answer } from "../../peers/index";
import { FIRST_GROUP, groupOf, isChanging, wantedNodesOf } from "../../../database/routing/index";
import { STALE_CATALOG, refused } from "../administration/refusals";
import type { ClusterScope } from "../cluster-scope";
import type { ReplicaControl, ReplicaRefusal } from "./replica-control";

export interface ReplicaAdministrationOptions extends ClusterScope {
  readonly control: ReplicaControl;
}

export type PlacementMessage = ReturnType<ReplicaAdministration["getPlacement"]>["value"];
export type PlacedShard = PlacementMessage["shards"][number];

export type Move = Readonly<Record<"shard" | "from" | "to", number>>;

const MAX_FACTOR = 1000;
const UNKNOWN = refused("UNKNOWN", "The change may or may not have been stored. See: basalt replicas list");

export class ReplicaAdministration {
  constructor(private readonly options: ReplicaAdministrationOptions) {}

  getPlacement() {
    const { control, sites } = this.options;
    const { factor = 0, votingNodes } = control;
    return { value: { factor, votingNodes, shards: sites.map((site) => this.shardOf(site)) } };
  }

  async setReplicationFactor(factor: number): Promise<Answer<PlacementMessage>> {
    const { control, sites, notLeading, logger } = this.options;
    if (factor < 1 || factor > MAX_FACTOR)
      return refused("INVALID_ARGUMENT", `The number of copies must be from 1 to ${MAX_FACTOR}.`);
    if (sites[0]!.evaluator?.available !== true) return notLeading();
    const outcome = await control.setFactor(factor);
    if (outcome === "unknown") return UNKNOWN;
    logger.info({ replicas: factor }, "the number of copies of each shard was changed");
    return this.getPlacement();
  }

  async moveReplica(move: Move): Promise<Answer<PlacementMessage>> {
    const { control, notLeading, logger } = this.options;
    const { shard, from, to } = move;
    const outcome = await control.change(shard, { add: to, drop: from });
    if (outcome === "notLeading") return notLeading();
    if (outcome === "stale") return STALE_CATALOG;
    if (outcome === "unknown") return UNKNOWN;
    if (outcome !== "changed")
      return refused(
        outcome === "unknownGroup" ? "NOT_FOUND" : "FAILED_PRECONDITION",
        reasonsOf(move)[outcome],
      );
    logger.info({ group: shard, from, to }, "a replica begins to move, as requested");
    return this.getPlacement();
  }

  private shardOf({ group: shard, leader, evaluator }: Site) {
    const { catalog, addressOf, isConnected } = this.options;
    const set = groupOf(catalog.routes.catalog, shard)?.replicas;
    if (set === undefined) {
      const address = evaluator === undefined ? addressOf(leader) : "";
      const lists: Record<"voters" | "learners" | "leaving", number[]> = {
        voters: [],
        learners: [],
        leaving: [],
      };
      return { shard, leader, address, isEverywhere: true, ...lists, isChanging: false };
    }
    const { voters, learners } = wantedNodesOf(set);
    const leaving = set.leaving.map(nodeOfReplica);
    const other = [leader, ...leaving, ...voters].find((node) => node !== 0 && isConnected(node));
    // A replica that is not a member yet, or not any more, knows nothing about its group.
    const isOwn = evaluator?.leads === true || (evaluator !== undefined && other === undefined);
    const address = isOwn ? "" : addressOf(other ?? voters[0]!);
    const sorted = (nodes: readonly number[]): number[] => nodes.toSorted((one, next) => one - next);
    const lists = { voters: sorted(voters), learners: sorted(learners), leaving: sorted(leaving) };
    return { shard, leader, address, isEverywhere: false, ...lists, isChanging: isChanging(set) };
  }
}

function reasonsOf({ shard, from, to }: Move): Record<ReplicaRefusal, string> {
  const noCopy = `Node ${from} has no voting copy of shard ${shard}. See: basalt replicas list`;
  return {
    unknownGroup: `There is no shard ${shard}.`,
    everywhere:
      shard === FIRST_GROUP
        ? "Shard 1 stores the catalog, so it stays on every node."
        : `Shard ${shard} is on every node. Copies move only when there are more nodes than copies.`,
    unfitNode: `Node ${to} cannot take the copy: it has one already, or is no member that may vote. See: basalt replicas list`,
    sameMachine: `Node ${to} cannot take the copy: another core of its server has one. See: basalt replicas list`,
    noReplica: noCopy,
    lastReplica: noCopy,
    notNow: `Shard ${shard} is still giving up its surplus copies. Try again in a moment.`,
    exhausted: `The copies of shard ${shard} have moved too often. Merge it into another shard.`,
  };
}
