// The calls that show, create, delete and steer single shards.
import { Type } from "@sinclair/typebox";
import type { ClusterState } from "../../../cluster/index";
import { conflict, exactly, notFound } from "../server/index";
import { lagSecondsOf, nodeNamed, shardsOf } from "./cluster-views";
import type { ManagerRoute } from "./manager-route";
import { accessOf, managerRoute } from "./manager-route";
import { afterChange, managementOf, perform, stateOf, valueOf } from "./manager-scope";
import type { ManagerScope } from "./manager-scope";
import { SHARD, SHARD_METRICS, SHARD_NAME, SHARD_STATUS, WITH_ID } from "./shapes";
import type { Shard } from "./shapes";

const NODE_NAME = Type.String({ minLength: 1, maxLength: 300, description: "A node's endpoint or id." });

async function readShards(scope: ManagerScope, only?: number): Promise<Shard[]> {
  const management = managementOf(scope);
  await stateOf(scope);
  const keys = await management.countKeys();
  const state = await stateOf(scope);
  const { facts } = management;
  // The first shard is older than every record.
  const times = [...facts.values()].flatMap(({ createdMs, changed }) => createdMs ?? changed?.atMs ?? []);
  const defaultCreatedMs = times.reduce((one, other) => Math.min(one, other), scope.startedAtMs);
  return shardsOf(state, { facts, keys, defaultCreatedMs }, only);
}

async function readShard(scope: ManagerScope, id: string): Promise<Shard> {
  const [shard] = await readShards(scope, Number(id));
  if (shard === undefined) throw notFound(`There is no shard ${id}.`);
  return shard;
}

function nodeOf(state: ClusterState, name: string): number {
  const node = nodeNamed(state, name);
  if (node === undefined) throw conflict(`No node has the endpoint or id ${JSON.stringify(name)}.`);
  return node;
}

export const SHARD_ROUTES: readonly ManagerRoute[] = [
  managerRoute("listShards", "GET /shards", {
    ...accessOf("listShards"),
    summary: "All shards",
    reply: Type.Array(SHARD),
    handle: (scope) => readShards(scope),
  }),
  managerRoute("getShard", "GET /shards/{id}", {
    ...accessOf("listShards"),
    params: WITH_ID,
    summary: "One shard",
    reply: SHARD,
    handle: (scope, { params }) => readShard(scope, params.id),
  }),
  managerRoute("getShardMetrics", "GET /metrics/shard", {
    ...accessOf("listShards"),
    summary: "The size, load and lag of all shards",
    reply: Type.Array(SHARD_METRICS),
    handle: async (scope) =>
      (await readShards(scope)).map(({ id, keys, bytes, load, slot_count, members }) => {
        return { shard_id: id, keys, bytes, load, slot_count, replication_lag: lagSecondsOf(members) };
      }),
  }),
  managerRoute("createShard", "POST /shards", {
    ...accessOf("createShard"),
    summary: "Add a shard. It takes those slots of its share that have no keys",
    body: exactly({
      name: Type.Optional(SHARD_NAME),
      replicas: Type.Optional(
        Type.Union([Type.Array(NODE_NAME, { maxItems: 1000 }), Type.Integer({ minimum: 1, maximum: 1000 })], {
          description: "The nodes of all its copies, or their number.",
        }),
      ),
    }),
    reply: SHARD,
    status: 201,
    handle: async (scope, { body: { name, replicas: given } }, note) => {
      note.detail = name ?? "";
      const [management, state] = [managementOf(scope), await stateOf(scope)];
      const replicas = !Array.isArray(given)
        ? given
        : given.length === 0
          ? undefined
          : given.map((each) => nodeOf(state, each));
      const id = await perform(scope, "createShard", { name, replicas });
      note.resourceId = String(id);
      await management.untilLed(id);
      return afterChange(readShard(scope, String(id)));
    },
  }),
  managerRoute("promoteReplica", "POST /shards/{id}/promote", {
    ...accessOf("transferLeadership"),
    params: WITH_ID,
    summary: "Let another copy lead the shard",
    body: exactly({ replica_endpoint: NODE_NAME }),
    reply: SHARD,
    handle: async (scope, { params, body }, note) => {
      const state = await stateOf(scope);
      if (!state.picture.shards.some(({ shard }) => shard === Number(params.id)))
        throw notFound(`There is no shard ${params.id}.`);
      const node = nodeOf(state, body.replica_endpoint);
      note.detail = `to node ${node}`;
      valueOf(await managementOf(scope).promote(Number(params.id), node));
      return afterChange(readShard(scope, params.id));
    },
  }),
  managerRoute("setShardStatus", "PUT /shards/{id}/status", {
    ...accessOf("setReadOnly"),
    params: WITH_ID,
    summary: "Make a shard read-only, or writable again",
    body: exactly({ status: SHARD_STATUS }),
    reply: SHARD,
    handle: async (scope, { params, body }, note) => {
      note.detail = body.status;
      await perform(scope, "setReadOnly", { id: Number(params.id), isReadOnly: body.status === "readonly" });
      return afterChange(readShard(scope, params.id));
    },
  }),
];
