// Turns the state of the cluster into the objects of the API. Each function takes time in proportion to the size of its result.
import type { Static } from "@sinclair/typebox";
import { SLOT_COUNT } from "../../../base/index";
import type { ByteString } from "../../../base/index";
import {
  addressOf,
  endpointOf,
  isEmptied,
  problemsOf,
  redisEndpointOf,
  worstOf,
} from "../../../cluster/index";
import type { ClusterState, ShardFacts } from "../../../cluster/index";
import { timeOf } from "./shapes";
import type { CATALOG, CLUSTER_HEALTH, ClusterNode, FAILOVER_STATUS, Shard } from "./shapes";

type Member = Shard["members"][number];
type Pictured = ClusterState["picture"]["shards"][number];

/** Where clients reach the node, or else where other nodes do. */
export function endpointOfNode({ nodeRows }: ClusterState, node: number): string {
  const { address = "", redisAddress = "" } = nodeRows.get(node) ?? {};
  const { host, port, tlsPort } = redisEndpointOf(redisAddress);
  return (port || tlsPort) > 0
    ? addressOf(host, port || tlsPort)
    : address || (node === 0 ? "" : `node ${node}`);
}

/** Takes an id, or either address. */
export function nodeNamed(state: ClusterState, name: string): number | undefined {
  const isNamed = (node: number, address: string): boolean =>
    [String(node), address, endpointOfNode(state, node)].includes(name);
  return state.picture.nodes.find(({ node, address }) => isNamed(node, address))?.node;
}

/** The picture shows a leader that is about to take over. Clients want the one that serves. */
export function leaderOf({ reports }: ClusterState, shard: number): number {
  return reports.groupOf(shard)?.leader ?? 0;
}

export function membersOf(
  state: ClusterState,
  { shard, replicas }: Pictured,
  up = upNodesOf(state),
): Member[] {
  const reported = state.reports.groupOf(shard);
  const members =
    reported?.replicas ?? replicas.map((node) => ({ node, isVoter: true, isAnswering: true, lagMs: 0 }));
  const isLed = leaderOf(state, shard) !== 0;
  return members
    .toSorted((one, other) => one.node - other.node)
    .map(({ node, isVoter, isAnswering, lagMs }) => {
      return { node: String(node), voter: isVoter, up: isLed ? isAnswering : up.has(node), lag_ms: lagMs };
    });
}

function upNodesOf({ picture }: ClusterState): ReadonlySet<number> {
  return new Set(picture.nodes.filter(({ state }) => state === "up").map(({ node }) => node));
}

/** Finds each endpoint once. */
function endpointsOf(state: ClusterState): (node: string) => string {
  const known = new Map(state.picture.nodes.map(({ node }) => [String(node), endpointOfNode(state, node)]));
  return (node) => known.get(node) ?? endpointOfNode(state, Number(node));
}

export const lagSecondsOf = (members: readonly Member[]): number =>
  Math.max(0, ...members.map(({ lag_ms }) => lag_ms)) / 1000;
const base64Of = (key: ByteString): string => Buffer.from(key, "latin1").toString("base64");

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
  const ranges: Shard["slots"] = [];
  for (const { start, end } of routes) {
    const latest = ranges.at(-1);
    if (latest?.last === start - 1) latest.last = end - 1;
    else ranges.push({ first: start, last: end - 1 });
  }
  return ranges;
}

export interface ShardDetails {
  readonly facts: ReadonlyMap<number, ShardFacts>;
  readonly keys: ReadonlyMap<number, number>;
  /** For a shard whose creation was not recorded. */
  readonly defaultCreatedMs: number;
}

export function shardsOf(state: ClusterState, details: ShardDetails, only?: number): Shard[] {
  const { catalog, picture, reports } = state;
  const [slots, ranges] = [byGroup(catalog.routes), byGroup(catalog.orderedRoutes)];
  const [up, endpoint] = [upNodesOf(state), endpointsOf(state)];
  const wanted = picture.shards.filter(({ shard }) => shard === (only ?? shard));
  return wanted.map((pictured) => {
    const { shard } = pictured;
    const {
      name = `shard-${shard}`,
      createdMs = details.defaultCreatedMs,
      changed,
      status,
    } = details.facts.get(shard) ?? {};
    const leader = String(leaderOf(state, shard));
    const members = membersOf(state, pictured, up);
    return {
      id: String(shard),
      name,
      status: state.isReadOnly(shard) ? "readonly" : "active",
      version: (changed?.version ?? 1) + (status?.count ?? 0),
      created_at: timeOf(createdMs),
      updated_at: timeOf(Math.max(createdMs, changed?.atMs ?? 0, status?.atMs ?? 0)),
      primary_endpoint: endpoint(leader),
      replicas: members.filter(({ node }) => node !== leader).map(({ node }) => endpoint(node)),
      leader: leader === "0" ? null : leader,
      members,
      health: pictured.shownHealth.state,
      health_reason: pictured.shownHealth.reason,
      slot_count: pictured.slots,
      slots: joined(slots.get(shard) ?? []),
      ranges: (ranges.get(shard) ?? []).map(({ start, end }) => ({
        start: base64Of(start),
        end: base64Of(end),
      })),
      keys: details.keys.get(shard) ?? 0,
      bytes: pictured.bytes,
      load: leader === "0" ? 0 : reports.groupOf(shard)!.rowsPerSecond,
    };
  });
}

export function nodesOf(state: ClusterState): ClusterNode[] {
  const { picture, reports, self } = state;
  const totals = new Map(
    picture.nodes.map(({ node }) => [node, { data_bytes: 0, replicas: 0, leaders: 0, load: 0, lag_ms: 0 }]),
  );
  const up = upNodesOf(state);
  for (const pictured of picture.shards) {
    for (const { node, lag_ms } of membersOf(state, pictured, up)) {
      const total = totals.get(Number(node));
      if (total === undefined) continue;
      total.replicas++;
      total.data_bytes += pictured.bytes;
      total.lag_ms = Math.max(total.lag_ms, lag_ms);
      if (leaderOf(state, pictured.shard) !== Number(node)) continue;
      total.leaders++;
      total.load += reports.groupOf(pictured.shard)!.rowsPerSecond;
    }
  }
  return picture.nodes.map((each) => ({
    id: String(each.node),
    endpoint: endpointOfNode(state, each.node),
    address: endpointOf(each.address).port === 0 ? "" : each.address,
    self: each.node === self,
    zone: each.zone,
    state: each.state,
    silent_ms: each.silentMs,
    drain: !each.isDraining ? "none" : isEmptied(each.node, picture) ? "drained" : "draining",
    disk_bytes: each.diskBytes,
    free_bytes: each.freeBytes,
    disk_short: each.isShort,
    busy_percent: each.latestBusyPercent,
    uptime_seconds: reports.nodes.get(each.node)?.uptimeSeconds ?? 0,
    ...totals.get(each.node)!,
  }));
}

export function healthOf(state: ClusterState): Static<typeof CLUSTER_HEALTH> {
  const { picture, nowMs } = state;
  const [up, endpoint] = [upNodesOf(state), endpointsOf(state)];
  const silences = new Map(picture.nodes.map(({ node, silentMs }) => [node, silentMs]));
  const shards = picture.shards.map((pictured) => {
    const leader = leaderOf(state, pictured.shard);
    const members = membersOf(state, pictured, up);
    const others = (isUp: boolean): string[] =>
      members
        .filter((each) => each.up === isUp && each.node !== String(leader))
        .map(({ node }) => endpoint(node));
    return {
      shard_id: String(pictured.shard),
      status: pictured.shownHealth.state,
      reason: pictured.shownHealth.reason,
      replication_lag: lagSecondsOf(members),
      last_check: timeOf(nowMs - (silences.get(leader) ?? 0)),
      primary_up: leader !== 0,
      replicas_up: others(true),
      replicas_down: others(false),
    };
  });
  const nodes = { node: String(state.self), nodes_up: up.size, nodes_down: picture.nodes.length - up.size };
  return { ...verdictOf(state), ...nodes, shards };
}

function verdictOf({
  picture,
}: ClusterState): Pick<Static<typeof CLUSTER_HEALTH>, "status" | "summary" | "problems"> {
  const problems = problemsOf(picture);
  const sentence = (text: string): string => `${text[0]!.toUpperCase()}${text.slice(1)}.`;
  const counted = ({ length }: readonly unknown[], noun: string): string =>
    `${length} ${noun}${length === 1 ? "" : "s"}`;
  const allIsWell = `all is well: ${counted(picture.shards, "shard")} on ${counted(picture.nodes, "node")}`;
  return {
    status: worstOf(problems),
    summary: sentence(problems.map(({ text }) => text).join("; ") || allIsWell),
    problems: problems.map(({ state, text, nextStep }) => ({
      status: state,
      text: sentence(text),
      next_step: nextStep,
    })),
  };
}

export function catalogOf({ catalog, picture }: ClusterState): Static<typeof CATALOG> {
  return {
    version: catalog.version,
    copies: picture.copies ?? null,
    ring: { hash: catalog.ring.hash, virtual_nodes: catalog.ring.virtualNodes, slots: SLOT_COUNT },
    routes: catalog.routes.map(({ start, end, group }) => ({
      first: start,
      last: end - 1,
      shard_id: String(group),
    })),
    ordered_routes: catalog.orderedRoutes.map(({ start, end, group }) => {
      return { start: base64Of(start), end: base64Of(end), shard_id: String(group) };
    }),
  };
}

export function failoverStatusOf({ picture }: ClusterState): Static<typeof FAILOVER_STATUS> {
  const lost = picture.nodes.filter(({ state }) => state === "lost").map(({ node }) => node);
  const rebuilding = picture.shards.filter(
    ({ isChanging, members }) => isChanging && members.some((node) => lost.includes(node)),
  );
  return {
    enabled: picture.repairs ?? picture.isOn,
    lost_nodes: lost.map(String),
    rebuilding_shards: rebuilding.map(({ shard }) => String(shard)),
  };
}
