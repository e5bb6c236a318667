// The operations on shards. Any node shows them, and the leader of group 1 changes them.
import type { NewShard } from "../../management/shard-changes";
import { ID, either, integer, list, optional, text } from "../manager/forms";
import type { ClusterState } from "../manager/manager";
import { clusterOf, conflict, notFound, stateOf, valueOf } from "../manager/manager";
import { route, view } from "../manager/route";
import { Message, field, repeated } from "../message";
import { operation, service } from "../operation";
import { transfer } from "../raft-messages";
import type { TransferRequest } from "../raft-messages";
import { endpointOfNode } from "../views/members";
import { CATALOG, CHANGED_SHARD, SHARD, SHARD_METRICS, SHARD_NAME, SHARD_STATUS } from "../views/shards";
import { changedShard, readShards, shardIn } from "../views/shards";
import type { Shard } from "../views/shards";

const NODE_NAME = text({ minLength: 1, maxLength: 300, description: "A node's endpoint or id." });

const SHARE = new Message("Shard", {
  groupId: field(1, "uint64"),
  slots: field(2, "uint32"),
  fairSlots: field(3, "uint32", "The slots that the ring gives to the group."),
  routes: field(4, "uint32"),
});

export const SHARDS = service("basalt-admin.proto", "basalt.admin.v1.Shards", {
  /** The group gets as many replicas as the others have, and the empty slots of its fair share. */
  addShard: operation({
    output: SHARE,
    audit: (_, { groupId }) => ["shard.create", groupId],
    run: ({ shards }) => shards.add({}, true),
  }),
  /** The group must own no slots. */
  removeShard: operation({
    input: { groupId: field(1, "uint64") },
    audit: ({ groupId }) => ["shard.delete", groupId],
    run: ({ shards }, { groupId }) => shards.remove(groupId),
  }),
  listShards: operation({
    output: { catalogVersion: field(1, "uint64"), shards: repeated(2, SHARE) },
    right: "view",
    routes: [
      route("GET /shards", "All shards", { reply: list(SHARD) }),
      route("GET /shards/{id}", "One shard", {
        name: "getShard",
        params: { id: ID },
        reply: view(SHARD, (_, shards: readonly Shard[], { id }: { id: number }) => shardIn(shards, id)),
      }),
      route("GET /metrics/shard", "The size, load and lag of all shards", {
        name: "getShardMetrics",
        reply: list(SHARD_METRICS),
      }),
    ],
    manage: (manager, { id }: { id?: number }) => readShards(manager, id),
    run: ({ shards }) => ({ value: shards.list() }),
  }),
});

export const SHARD_CHANGES = {
  /** Unlike `addShard`, it also names and places the shard. */
  createShard: operation({
    right: "operate",
    audit: () => ["shard.create"],
    routes: [
      route("POST /shards", "Add a shard. It takes those slots of its share that have no keys", {
        status: 201,
        takes: {
          name: optional(SHARD_NAME),
          replicas: optional(
            either(list(NODE_NAME, { maxItems: 1000 }), integer({ minimum: 1, maximum: 1000 }), {
              description: "The nodes of all its copies, or their number.",
            }),
          ),
        },
        input: async ({ name, replicas }, manager) => {
          const state = await stateOf(manager);
          if (typeof replicas !== "object") return { name, replicas };
          const nodes = replicas.map((each) => nodeNamed(state, each));
          return { name, replicas: nodes.length > 0 ? nodes : undefined };
        },
        reply: view(SHARD, async (manager, id: number) => {
          await manager.management()?.untilLed(id);
          return changedShard(manager, id);
        }),
        note: ({ name = "" }, { output = "" }) => ({ resourceId: String(output), detail: name }),
      }),
    ],
    run: ({ shardChanges }, shard: NewShard) => shardChanges.create(shard),
  }),
  /** Unlike `removeShard`, it first gives empty slots back. */
  deleteShard: operation({
    right: "administer",
    audit: () => ["shard.delete"],
    routes: [
      route("DELETE /shards/{id}", "Remove a shard that has no keys", {
        params: { id: ID },
        input: ({ id }) => id,
      }),
    ],
    run: ({ shardChanges }, id: number) => shardChanges.delete(id),
  }),
  /** A method of raft-admin.proto. */
  transferLeadership: operation({
    right: "operate",
    audit: ({ groupId }) => ["shard.promote", groupId || 1],
    routes: [
      route("POST /shards/{id}/promote", "Let another copy lead the shard", {
        name: "promoteReplica",
        params: { id: ID },
        takes: { replicaEndpoint: NODE_NAME },
        input: async ({ id, replicaEndpoint }, manager) => {
          const state = await stateOf(manager);
          if (!state.picture.shards.some(({ shard }) => shard === id))
            throw notFound(`There is no shard ${id}.`);
          return { shard: id, node: nodeNamed(state, replicaEndpoint) };
        },
        reply: CHANGED_SHARD,
        note: (_, { input }) => ({ detail: input === undefined ? "" : `to node ${input.node}` }),
      }),
    ],
    manage: async (manager, { shard, node }: Record<"shard" | "node", number>) =>
      valueOf(await clusterOf(manager).promote(shard, node)),
    run: ({ administration }, request: TransferRequest) => transfer(administration, request),
  }),
  setReadOnly: operation({
    right: "operate",
    audit: () => ["shard.set_status"],
    routes: [
      route("PUT /shards/{id}/status", "Make a shard read-only, or writable again", {
        name: "setShardStatus",
        params: { id: ID },
        takes: { status: SHARD_STATUS },
        input: ({ id, status }) => ({ id, isReadOnly: status === "readonly" }),
        reply: CHANGED_SHARD,
        note: ({ status }) => ({ detail: status }),
      }),
    ],
    run: ({ shardChanges }, { id, isReadOnly }: { id: number; isReadOnly: boolean }) =>
      shardChanges.setReadOnly(id, isReadOnly),
  }),
  getCatalog: operation({
    right: "view",
    routes: [route("GET /catalog", "Which shard owns which keys", { reply: CATALOG })],
    manage: stateOf,
  }),
};

/** Takes an id, or either address. */
function nodeNamed(state: ClusterState, name: string): number {
  const found = state.picture.nodes.find(({ node, address }) =>
    [String(node), address, endpointOfNode(state, node)].includes(name),
  );
  if (found === undefined) throw conflict(`No node has the endpoint or id ${JSON.stringify(name)}.`);
  return found.node;
}
