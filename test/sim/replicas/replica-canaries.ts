// Canaries of replica moves. Each breaks one rule of src/cluster/control/replicas/README.md, and ordinary seeds must find it.
import { nodeOfReplica } from "../../../src/base/primitives/index";
import { isChanging } from "../../../src/database/routing/index";
import type { CatalogChange, ShardGroup } from "../../../src/database/routing/index";
import { inProcess } from "../canary";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import type { ProcessCanary } from "../canary";
import { around } from "../hooks";
import { participantOf } from "../shards/transaction-notes";

function withIdsOfNodes(group: ShardGroup): ShardGroup {
  const { replicas: set, founders } = group;
  if (set === undefined) return group;
  const [voters, leaving] = [set.voters.map(nodeOfReplica), set.leaving.map(nodeOfReplica)];
  return { ...group, founders: founders.map(nodeOfReplica), replicas: { ...set, voters, leaving } };
}

function reuseIds({ shards: { writer }, assembled }: ClusterProcess): void {
  const withoutGenerations = <Refusal extends string>(
    made: CatalogChange | Refusal,
  ): CatalogChange | Refusal =>
    typeof made === "string" ? made : { ...made, groups: made.groups.map(withIdsOfNodes) };
  around(writer, "change", (change, version, make) =>
    change(version, (catalog, now) => withoutGenerations(make(catalog, now))),
  );
  assembled.shards.groups["held"].write = (): void => undefined;
  // The check for old copies of a directory would refuse the node.
  assembled.cluster!["network"]["options"].memberLogs.forgotten = (): undefined => undefined;
}

export const REPLICA_CANARIES: readonly ProcessCanary[] = [
  { name: "a node that gets a group again has its old replica id", sabotage: reuseIds },
  inProcess("a group of which the node has no replica counts as removed", (process) =>
    process.eachReplica(({ group }) => {
      const isRemoved = (id: number): boolean => process.assembled.shards.groups.of(id) === undefined;
      Object.assign(participantOf(process, group.id).recovery["options"], { isRemoved });
    }),
  ),
  inProcess(
    "leaving replicas are retired before the group has confirmed its members",
    ({ cluster: { replication }, shards: { routes } }) => {
      const confirmAll = (): void => {
        for (const { id, replicas } of routes.catalog.groups)
          if (replicas !== undefined && isChanging(replicas)) replication.upkeep.confirm(id, replicas.epoch);
      };
      routes.watch({ changed: confirmAll, replaced: confirmAll });
    },
  ),
];
