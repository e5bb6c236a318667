// The calls about the cluster as a whole: health, nodes, failovers, the balancer, traffic and events.
import { Type } from "@sinclair/typebox";
import type { Static } from "@sinclair/typebox";
import { TRAFFIC_SECONDS } from "../../../cluster/index";
import type { ClusterState } from "../../../cluster/index";
import type { BalancerStatus } from "../../../peers/index";
import { exactly, notFound, route } from "../server/index";
import type { Route } from "../server/index";
import { catalogOf, endpointOfNode, healthOf, nodesOf } from "./cluster-views";
import { recentEvents } from "./events";
import { API, afterChange, changeRoute, managementOf, stateOf, valueOf } from "./manager-scope";
import type { ManagerScope } from "./manager-scope";
import {
  BALANCER,
  CATALOG,
  CLUSTER_HEALTH,
  EVENT,
  FAILOVER,
  FAILOVER_STATUS,
  NODE,
  TIME_RESET,
  TRAFFIC,
  WITH_ID,
  timeOf,
} from "./shapes";

const VIEW = { method: "GET", right: "view" } as const;
const SWITCHES = [
  ["enable", true],
  ["disable", false],
] as const;

export function clusterRoutes(scope: ManagerScope): readonly Route[] {
  return [
    ...viewRoutes(scope),
    ...drainRoutes(scope),
    ...failoverRoutes(scope),
    ...balancerRoutes(scope),
    timeRoute(scope),
  ];
}

function viewRoutes(scope: ManagerScope): readonly Route[] {
  return [
    route(
      {
        ...VIEW,
        path: `${API}/health`,
        name: "getHealth",
        summary: "The health of the cluster and of each shard",
        reply: CLUSTER_HEALTH,
      },
      async () => healthOf(await stateOf(scope)),
    ),
    route(
      {
        ...VIEW,
        path: `${API}/catalog`,
        name: "getCatalog",
        summary: "Which shard owns which keys",
        reply: CATALOG,
      },
      async () => catalogOf(await stateOf(scope)),
    ),
    route(
      { ...VIEW, path: `${API}/nodes`, name: "listNodes", summary: "All nodes", reply: Type.Array(NODE) },
      async () => nodesOf(await stateOf(scope)),
    ),
    route(
      {
        ...VIEW,
        path: `${API}/events`,
        name: "listEvents",
        summary: "The latest events, the newest first",
        reply: Type.Array(EVENT),
      },
      () => recentEvents(scope),
    ),
    route(
      {
        ...VIEW,
        path: `${API}/metrics/history`,
        name: "getTraffic",
        summary: "Requests, latency and disk space of all nodes, second by second",
        query: exactly({
          seconds: Type.Optional(
            Type.Integer({ minimum: 1, maximum: TRAFFIC_SECONDS, default: TRAFFIC_SECONDS }),
          ),
        }),
        reply: TRAFFIC,
      },
      async ({ query: { seconds = TRAFFIC_SECONDS } }) => {
        await stateOf(scope);
        const samples = (await managementOf(scope).traffic(seconds)).map((sample) => ({
          time: timeOf(sample.second * 1000),
          requests_per_second: sample.requests,
          latency_p50_ms: Math.round(sample.p50Us) / 1000,
          latency_p99_ms: Math.round(sample.p99Us) / 1000,
          disk_used_bytes: sample.usedBytes,
          disk_bytes: sample.diskBytes,
          data_bytes: sample.dataBytes,
          nodes: sample.nodes,
        }));
        return { samples };
      },
    ),
  ];
}

function drainRoutes(scope: ManagerScope): readonly Route[] {
  const verbs = {
    drain: "Move all copies and leaders off a node",
    undrain: "Let a drained node take copies again",
  };
  return Object.entries(verbs).map(([verb, summary]) =>
    changeRoute(
      scope,
      {
        method: "POST",
        path: `${API}/nodes/{id}/${verb}`,
        name: `${verb}Node`,
        action: `node.${verb}`,
        summary,
        right: "operate",
        params: WITH_ID,
        reply: NODE,
      },
      async ({ params }) => {
        valueOf(
          await managementOf(scope).change("drainNode", {
            node: Number(params.id),
            undo: verb === "undrain",
          }),
        );
        const node = nodesOf(await afterChange(stateOf(scope))).find(({ id }) => id === params.id);
        if (node === undefined) throw notFound(`Node ${params.id} has left the cluster.`);
        return node;
      },
    ),
  );
}

function timeRoute(scope: ManagerScope): Route {
  return changeRoute(
    scope,
    {
      method: "POST",
      path: `${API}/time/reset`,
      name: "resetTime",
      action: "time.reset",
      summary: "Set a time that is far ahead back to the clocks of the machines",
      right: "administer",
      reply: TIME_RESET,
    },
    async () => ({ shards: valueOf(await managementOf(scope).resetTime()).map(String) }),
  );
}

function failoverStatusOf({ picture }: ClusterState): Static<typeof FAILOVER_STATUS> {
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

function failoverRoutes(scope: ManagerScope): readonly Route[] {
  const path = `${API}/failover`;
  return [
    route(
      {
        ...VIEW,
        path: `${path}/status`,
        name: "getFailoverStatus",
        summary: "Whether the copies of lost nodes are rebuilt",
        reply: FAILOVER_STATUS,
      },
      async () => failoverStatusOf(await stateOf(scope)),
    ),
    route(
      {
        ...VIEW,
        path: `${path}/history`,
        name: "listFailovers",
        summary: "The latest failovers, the newest first",
        reply: Type.Array(FAILOVER),
      },
      async () => {
        const state = await stateOf(scope);
        return managementOf(scope)
          .failovers.toReversed()
          .map(({ atMs, shard, term, from, to, leaderlessMs }) => ({
            id: `${shard}-${term}`,
            shard_id: String(shard),
            old_primary: endpointOfNode(state, from),
            new_primary: endpointOfNode(state, to),
            reason: `Node ${from} stopped answering as the leader.`,
            status: "completed" as const,
            started_at: timeOf(atMs - leaderlessMs),
            completed_at: timeOf(atMs),
          }));
      },
    ),
    ...SWITCHES.map(([verb, isOn]) =>
      changeRoute(
        scope,
        {
          method: "POST",
          path: `${path}/${verb}`,
          name: `${verb}Failover`,
          action: `failover.${verb}`,
          summary: `${isOn ? "Rebuild" : "Do not rebuild"} the copies of lost nodes`,
          right: "administer",
          reply: FAILOVER_STATUS,
        },
        async () => {
          valueOf(await managementOf(scope).change("setRepairs", isOn));
          return failoverStatusOf(await afterChange(stateOf(scope)));
        },
      ),
    ),
  ];
}

function balancerOf(status: BalancerStatus): Static<typeof BALANCER> {
  return {
    enabled: status.isOn,
    node: String(status.node),
    has_job: status.hasJob,
    changing_shards: status.changingShards.map(String),
    waiting_for: status.obstacles.map(({ reason, shards }) => ({ reason, shards: shards.map(String) })),
    latest_steps: status.latestSteps.toReversed().map(({ atMs, text }) => ({ time: timeOf(atMs), text })),
  };
}

function balancerRoutes(scope: ManagerScope): readonly Route[] {
  const path = `${API}/balancer`;
  return [
    route(
      {
        ...VIEW,
        path,
        name: "getBalancer",
        summary: "What the balancer does, and what it waits for",
        reply: BALANCER,
      },
      async () => {
        await stateOf(scope);
        return balancerOf(valueOf(await managementOf(scope).balancer()));
      },
    ),
    ...SWITCHES.map(([verb, isOn]) =>
      changeRoute(
        scope,
        {
          method: "POST",
          path: `${path}/${verb}`,
          name: `${verb}Balancer`,
          action: `balancer.${verb}`,
          summary: `Turn the balancer ${isOn ? "on" : "off"}`,
          right: "administer",
          reply: BALANCER,
        },
        async () => balancerOf(valueOf(await managementOf(scope).change("setBalancer", isOn))),
      ),
    ),
  ];
}
