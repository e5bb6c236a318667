// Shards and the catalog, as the manager shows them. Each function takes time in proportion to the size of its result.
import { SLOT_COUNT, bytesOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { ID, TIME, flag, integer, list, named } from "../manager/forms";
import { number, object, oneOf, orNull, shown, text } from "../manager/forms";
import type { ValueIn } from "../manager/forms";
import { afterChange, clusterOf, notFound, stateOf } from "../manager/manager";
import type { ClusterState, Manager } from "../manager/manager";
import { view } from "../manager/route";
import { HEALTH } from "./health";
import { endpointsOf, lagSecondsOf, leaderOf, membersOf, upNodesOf } from "./members";

export const SHARD_NAME = text({
  pattern: "^(?!shard-[0-9]+$)[A-Za-z0-9][A-Za-z0-9 ._-]{0,63}$",
  description:
    "up to 64 letters, digits, spaces, dots, dashes and underscores. shard-N is the name of a shard that has none",
});
export const SHARD_STATUS = oneOf(["active", "readonly"]);

const BASE64 = shown(text(), (key: ByteString) => bytesOf(key).toString("base64"));
const SLOT_RANGE = { first: integer(), last: integer() };
const KEY_RANGE = { start: BASE64, end: BASE64 };
const FIGURES = {
  keys: integer({ description: "An estimate." }),
  bytes: integer({ description: "An estimate of one copy's size on disk." }),
  load: integer({ description: "Rows read or written per second." }),
};

export const SHARD = named("Shard", {
  id: ID,
  name: text(),
  status: SHARD_STATUS,
  version: integer({ description: "Rises with each change of its keys, replicas or status." }),
  createdAt: TIME,
  updatedAt: TIME,
  primaryEndpoint: text({ description: "Empty while it has no leader." }),
  replicas: list(text(), { description: "The endpoints of the other copies." }),
  leader: orNull(ID),
  members: list(named("ShardMember", { node: ID, voter: flag(), up: flag(), lagMs: integer() })),
  health: HEALTH,
  healthReason: text(),
  slotCount: integer(),
  slots: list(named("SlotRange", SLOT_RANGE)),
  ranges: list(
    named("KeyRange", KEY_RANGE, {
      description: "Ordered keys from start up to end, in base64. An empty end is unbounded.",
    }),
  ),
  ...FIGURES,
});
export type Shard = ValueIn<typeof SHARD>;

export const SHARD_METRICS = shown(
  named("ShardMetrics", {
    shardId: ID,
    replicationLag: number({ description: "In seconds." }),
    ...FIGURES,
    slotCount: integer(),
  }),
  (shard: Shard) => ({ ...shard, shardId: shard.id, replicationLag: lagSecondsOf(shard.members) }),
);

export const CHANGED_SHARD = view(SHARD, (manager, _, { id }: { id: number }) => changedShard(manager, id));

export function changedShard(manager: Manager, id: number): Promise<Shard> {
  return afterChange(readShards(manager, id).then((shards) => shardIn(shards, id)));
}

export function shardIn(shards: readonly Shard[], id: number): Shard {
  const shard = shards.find((each) => each.id === id);
  if (shard === undefined) throw notFound(`There is no shard ${id}.`);
  return shard;
}

export async function readShards(manager: Manager, only?: number): Promise<readonly Shard[]> {
  const cluster = clusterOf(manager);
  await stateOf(manager);
  const keys = await cluster.countKeys();
  const state = await stateOf(manager);
  const { facts } = cluster;
  // The first shard is older than every record.
  const times = [...facts.values()].flatMap(({ createdMs, changed }) => createdMs ?? changed?.atMs ?? []);
  const firstMs = times.reduce((one, other) => Math.min(one, other), manager.startedAtMs);
  const { catalog, picture, reports } = state;
  const [slots, ranges] = [byGroup(catalog.routes), byGroup(catalog.orderedRoutes)];
  const [up, endpoint] = [upNodesOf(state), endpointsOf(state)];
  const wanted = picture.shards.filter(({ shard }) => shard === (only ?? shard));
  return wanted.map((pictured) => {
    const { shard } = pictured;
    const { name = `shard-${shard}`, createdMs = firstMs, changed, status } = facts.get(shard) ?? {};
    const leader = leaderOf(state, shard);
    const members = membersOf(state, pictured, up);
    return {
      id: shard,
      name,
      status: state.isReadOnly(shard) ? "readonly" : "active",
      version: (changed?.version ?? 1) + (status?.count ?? 0),
      createdAt: createdMs,
      updatedAt: Math.max(createdMs, changed?.atMs ?? 0, status?.atMs ?? 0),
      primaryEndpoint: endpoint(leader),
      replicas: members.filter(({ node }) => node !== leader).map(({ node }) => endpoint(node)),
      leader: leader === 0 ? null : leader,
      members,
      health: pictured.shownHealth.state,
      healthReason: pictured.shownHealth.reason,
      slotCount: pictured.slots,
      slots: joined(slots.get(shard) ?? []),
      ranges: ranges.get(shard) ?? [],
      keys: keys.get(shard) ?? 0,
      bytes: pictured.bytes,
      load: leader === 0 ? 0 : reports.groupOf(shard)!.rowsPerSecond,
    };
  });
}

function byGroup<R extends { readonly group: number }>(
  routes: readonly R[],
): ReadonlyMap<number, readonly R[]> {
  const groups = new Map<number, R[]>();
  for (const route of routes)
    if (groups.get(route.group)?.push(route) === undefined) groups.set(route.group, [route]);
  return groups;
}

/** Neighbouring routes make one range. */
function joined(routes: readonly { readonly start: number; readonly end: number }[]): Shard["slots"] {
  const ranges: { first: number; last: number }[] = [];
  for (const { start, end } of routes) {
    const latest = ranges.at(-1);
    if (latest?.last === start - 1) latest.last = end - 1;
    else ranges.push({ first: start, last: end - 1 });
  }
  return ranges;
}

export const CATALOG = shown(
  named("Catalog", {
    version: integer(),
    copies: orNull(integer({ description: "Of each shard. null if every node has every shard." })),
    ring: object({ hash: text(), virtualNodes: integer(), slots: integer() }),
    routes: list(object({ ...SLOT_RANGE, shardId: ID })),
    orderedRoutes: list(object({ ...KEY_RANGE, shardId: ID })),
  }),
  ({ catalog, picture }: ClusterState) => ({
    version: catalog.version,
    copies: picture.copies ?? null,
    ring: { ...catalog.ring, slots: SLOT_COUNT },
    routes: catalog.routes.map(({ start, end, group }) => ({ first: start, last: end - 1, shardId: group })),
    orderedRoutes: catalog.orderedRoutes.map((route) => ({ ...route, shardId: route.group })),
  }),
);
