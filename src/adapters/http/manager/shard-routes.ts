// The calls that show, create, delete and steer single shards.
import { Type } from "@sinclair/typebox";
import type { ClusterState } from "../../../cluster/index";
import { conflict, exactly, notFound, route } from "../server/index";
import type { Route } from "../server/index";
import { lagSecondsOf, nodeNamed, shardsOf } from "./cluster-views";
import { API, afterChange, changeRoute, managementOf, stateOf, valueOf } from "./manager-scope";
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

export function shardRoutes(scope: ManagerScope): readonly Route[] {
  const one = { path: `${API}/shards/{id}`, params: WITH_ID } as const;
  return [
    route(
      {
        method: "GET",
        path: `${API}/shards`,
        name: "listShards",
        summary: "All shards",
        right: "view",
        reply: Type.Array(SHARD),
      },
      () => readShards(scope),
    ),
    route(
      { ...one, method: "GET", name: "getShard", summary: "One shard", right: "view", reply: SHARD },
      ({ params }) => readShard(scope, params.id),
    ),
    route(
      {
        method: "GET",
        path: `${API}/metrics/shard`,
        name: "getShardMetrics",
        summary: "The size, load and lag of all shards",
        right: "view",
        reply: Type.Array(SHARD_METRICS),
      },
      async () =>
        (await readShards(scope)).map(({ id, keys, bytes, load, slot_count, members }) => {
          return { shard_id: id, keys, bytes, load, slot_count, replication_lag: lagSecondsOf(members) };
        }),
    ),
    changeRoute(
      scope,
      {
        method: "POST",
        path: `${API}/shards`,
        name: "createShard",
        action: "shard.create",
        summary: "Add a shard. It takes those slots of its share that have no keys",
        right: "operate",
        body: exactly({
          name: Type.Optional(SHARD_NAME),
          replicas: Type.Optional(
            Type.Union(
              [Type.Array(NODE_NAME, { maxItems: 1000 }), Type.Integer({ minimum: 1, maximum: 1000 })],
              { description: "The nodes of all its copies, or their number." },
            ),
          ),
        }),
        reply: SHARD,
        status: 201,
      },
      async ({ body: { name, replicas: given } }, note) => {
        note.detail = name ?? "";
        const [management, state] = [managementOf(scope), await stateOf(scope)];
        const replicas = !Array.isArray(given)
          ? given
          : given.length === 0
            ? undefined
            : given.map((each) => nodeOf(state, each));
        const id = valueOf(await management.change("createShard", { name, replicas }));
        note.resourceId = String(id);
        await management.untilLed(id);
        return afterChange(readShard(scope, String(id)));
      },
    ),
    changeRoute(
      scope,
      {
        ...one,
        method: "DELETE",
        name: "deleteShard",
        action: "shard.delete",
        summary: "Remove a shard that has no keys",
        right: "administer",
      },
      async ({ params }) => valueOf(await managementOf(scope).change("deleteShard", Number(params.id))),
    ),
    changeRoute(
      scope,
      {
        ...one,
        method: "POST",
        path: `${one.path}/promote`,
        name: "promoteReplica",
        action: "shard.promote",
        summary: "Let another copy lead the shard",
        right: "operate",
        body: exactly({ replica_endpoint: NODE_NAME }),
        reply: SHARD,
      },
      async ({ params, body }, note) => {
        const state = await stateOf(scope);
        if (!state.picture.shards.some(({ shard }) => shard === Number(params.id)))
          throw notFound(`There is no shard ${params.id}.`);
        const node = nodeOf(state, body.replica_endpoint);
        note.detail = `to node ${node}`;
        valueOf(await managementOf(scope).promote(Number(params.id), node));
        return afterChange(readShard(scope, params.id));
      },
    ),
    changeRoute(
      scope,
      {
        ...one,
        method: "PUT",
        path: `${one.path}/status`,
        name: "setShardStatus",
        action: "shard.set_status",
        summary: "Make a shard read-only, or writable again",
        right: "operate",
        body: exactly({ status: SHARD_STATUS }),
        reply: SHARD,
      },
      async ({ params, body }, note) => {
        note.detail = body.status;
        const change = { id: Number(params.id), isReadOnly: body.status === "readonly" };
        valueOf(await managementOf(scope).change("setReadOnly", change));
        return afterChange(readShard(scope, params.id));
      },
    ),
  ];
}
