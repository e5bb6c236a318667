// The nodes, as the manager shows them.
import { endpointOf } from "../../addresses";
import { isEmptied } from "../../balancer/balancer-log";
import { ID, flag, integer, list, named, oneOf, shown, text } from "../manager/forms";
import type { ValueIn } from "../manager/forms";
import type { ClusterState } from "../manager/manager";
import { afterChange, notFound, stateOf } from "../manager/manager";
import { view } from "../manager/route";
import { endpointOfNode, leaderOf, membersOf, upNodesOf } from "./members";

const NODE = named("ClusterNode", {
  id: ID,
  endpoint: text({ description: "For Redis clients, or else for other nodes." }),
  address: text({ description: "For other nodes. Empty if that port is closed." }),
  self: flag({ description: "This node has answered." }),
  zone: text(),
  state: oneOf(["up", "silent", "lost"]),
  silentMs: integer(),
  drain: oneOf(["none", "draining", "drained"]),
  diskBytes: integer(),
  freeBytes: integer(),
  diskShort: flag(),
  dataBytes: integer(),
  busyPercent: integer(),
  uptimeSeconds: integer(),
  replicas: integer(),
  leaders: integer(),
  load: integer({ description: "Of the shards that it leads." }),
  lagMs: integer({ description: "Of its slowest copy." }),
});

export const NODES = shown(list(NODE), nodesOf);

export const CHANGED_NODE = view(NODE, async (manager, _, { node }: { node: number }) => {
  const found = nodesOf(await afterChange(stateOf(manager))).find(({ id }) => id === node);
  if (found === undefined) throw notFound(`Node ${node} has left the cluster.`);
  return found;
});

function nodesOf(state: ClusterState): ValueIn<typeof NODE>[] {
  const { picture, reports, self } = state;
  const totals = new Map(
    picture.nodes.map(({ node }) => [node, { dataBytes: 0, replicas: 0, leaders: 0, load: 0, lagMs: 0 }]),
  );
  const up = upNodesOf(state);
  for (const pictured of picture.shards) {
    for (const { node, lagMs } of membersOf(state, pictured, up)) {
      const total = totals.get(node);
      if (total === undefined) continue;
      total.replicas++;
      total.dataBytes += pictured.bytes;
      total.lagMs = Math.max(total.lagMs, lagMs);
      if (leaderOf(state, pictured.shard) !== node) continue;
      total.leaders++;
      total.load += reports.groupOf(pictured.shard)!.rowsPerSecond;
    }
  }
  return picture.nodes.map((each) => ({
    ...each,
    id: each.node,
    endpoint: endpointOfNode(state, each.node),
    address: endpointOf(each.address).port === 0 ? "" : each.address,
    self: each.node === self,
    drain: !each.isDraining ? "none" : isEmptied(each.node, picture) ? "drained" : "draining",
    diskShort: each.isShort,
    busyPercent: each.latestBusyPercent,
    uptimeSeconds: reports.nodes.get(each.node)?.uptimeSeconds ?? 0,
    ...totals.get(each.node)!,
  }));
}
