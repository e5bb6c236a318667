// The operations that no gRPC service has. An entry needs messages only if its routes follow from it.
import type { UserChange } from "../../../access/index";
import type { Answer } from "../../../peers/index";
import type { NewShard } from "../../management/shard-changes";
import type { AdministeredNode } from "../administered-node";
import { field } from "../message";
import type { NodeActivity } from "../node-activity";
import { operation } from "../operation";
import type { AdminOperation } from "../operation";
import { refused } from "../refusals";

export const MANAGER_ONLY = {
  /** Unlike `addShard`, it also names and places the shard. */
  createShard: {
    right: "operate",
    audit: () => ["shard.create"],
    run: ({ shardChanges }, shard: NewShard) => shardChanges.create(shard),
  },
  /** Unlike `removeShard`, it first gives empty slots back. */
  deleteShard: operation({
    input: { id: field(1, "uint64").inJson({ as: "id" }) },
    right: "administer",
    audit: () => ["shard.delete"],
    routes: [{ request: "DELETE /shards/{id}", summary: "Remove a shard that has no keys" }],
    run: ({ shardChanges }, { id }) => shardChanges.delete(id),
  }),
  setReadOnly: {
    right: "operate",
    audit: () => ["shard.set_status"],
    run: ({ shardChanges }, { id, isReadOnly }: { id: number; isReadOnly: boolean }) =>
      shardChanges.setReadOnly(id, isReadOnly),
  },
  setRepairs: operation({
    input: { isOn: field(1, "bool") },
    right: "administer",
    audit: ({ isOn }) => [isOn === true ? "failover.enable" : "failover.disable"],
    routes: [true, false].map((isOn) => ({
      name: isOn ? "enableFailover" : "disableFailover",
      request: isOn ? "POST /failover/enable" : "POST /failover/disable",
      summary: `${isOn ? "Rebuild" : "Do not rebuild"} the copies of lost nodes`,
      fixed: { isOn },
      view: "failoverStatus",
    })),
    run: ({ balancer }, { isOn }) => balancer.setRepairs(isOn),
  }),
  resetTime: {
    right: "administer",
    audit: () => ["time.reset"],
    run: ({ times }) => times.reset(),
  },
  changeUser: {
    right: "administer",
    audit: ({ kind }) => [`user.${String(kind)}`],
    run: ({ storeUser }, change: UserChange) => storeUser(change),
  },

  // The clients of one node. The manager asks each node.
  slowCommands: { right: "operate", run: (node) => watch(node, (each) => each.slowCommands()) },
  listClients: { right: "operate", run: (node) => watch(node, (each) => each.listClients()) },
  hotKeys: { right: "operate", run: (node) => watch(node, (each) => each.hotKeys()) },
  largestKeys: {
    right: "operate",
    run: (node, request: { restarts: boolean }) => watch(node, (each) => each.largestKeys(request)),
  },
  closeClient: {
    right: "administer",
    audit: () => ["client.close"],
    runsOnStandby: true,
    run: (node, client: { id: number; address: string }) => watch(node, (each) => each.closeClient(client)),
  },
} satisfies Record<string, AdminOperation>;

async function watch<T>(
  node: AdministeredNode,
  ask: (activity: NodeActivity) => T,
): Promise<Answer<Awaited<T>>> {
  const activity = await node.activity();
  if (activity === undefined) return refused("UNIMPLEMENTED", "This node does not watch its clients.");
  return { value: await ask(activity) };
}
