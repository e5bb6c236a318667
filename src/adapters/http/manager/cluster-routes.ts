// The calls about the cluster as a whole: health, nodes, failovers, traffic and events.
import { Type } from "@sinclair/typebox";
import type { Static } from "@sinclair/typebox";
import { TRAFFIC_SERIES } from "../../../cluster/index";
import type { SummedSample } from "../../../cluster/index";
import { exactly } from "../server/index";
import { catalogOf, endpointOfNode, failoverStatusOf, healthOf, nodesOf } from "./cluster-views";
import { recentEvents } from "./events";
import { accessOf, managerRoute } from "./manager-route";
import type { ManagerRoute } from "./manager-route";
import { knownNode, managementOf, stateOf, valueOf } from "./manager-scope";
import {
  ID,
  CATALOG,
  CLUSTER_HEALTH,
  EVENT,
  FAILOVER,
  FAILOVER_STATUS,
  NODE,
  TIME_RESET,
  TRAFFIC,
  timeOf,
} from "./shapes";

const { traffic: SECONDS, trafficByMinute: MINUTES } = TRAFFIC_SERIES;

export const CLUSTER_ROUTES: readonly ManagerRoute[] = [
  managerRoute("getHealth", "GET /health", {
    ...accessOf("getHealth"),
    summary: "The health of the cluster and of each shard",
    reply: CLUSTER_HEALTH,
    handle: async (scope) => healthOf(await stateOf(scope)),
  }),
  managerRoute("getCatalog", "GET /catalog", {
    right: "view",
    summary: "Which shard owns which keys",
    reply: CATALOG,
    handle: async (scope) => catalogOf(await stateOf(scope)),
  }),
  managerRoute("listNodes", "GET /nodes", {
    ...accessOf("listNodes"),
    summary: "All nodes",
    reply: Type.Array(NODE),
    handle: async (scope) => nodesOf(await stateOf(scope)),
  }),
  managerRoute("listEvents", "GET /events", {
    right: "view",
    summary: "The latest events, the newest first",
    reply: Type.Array(EVENT),
    handle: (scope) => recentEvents(scope),
  }),
  managerRoute("getTraffic", "GET /metrics/history", {
    right: "view",
    summary:
      "Requests, latency and disk space: by the second for up to ten minutes, and otherwise by the minute",
    query: exactly({
      seconds: Type.Optional(
        Type.Integer({ minimum: 1, maximum: MINUTES.seconds, default: SECONDS.seconds }),
      ),
      node: Type.Optional(ID),
    }),
    reply: TRAFFIC,
    handle: async (scope, { query: { seconds = SECONDS.seconds, node } }) => {
      const series = seconds > SECONDS.seconds ? "trafficByMinute" : "traffic";
      const { newest, samples } = await managementOf(scope).traffic(
        series,
        seconds,
        await knownNode(scope, node),
      );
      return {
        until: timeOf(newest * 1000),
        step_seconds: TRAFFIC_SERIES[series].step,
        samples: samples.map(shownSample),
      };
    },
  }),
  managerRoute("resetTime", "POST /time/reset", {
    ...accessOf("resetTime"),
    summary: "Set a time that is far ahead back to the clocks of the machines",
    reply: TIME_RESET,
    handle: async (scope) => ({ shards: valueOf(await managementOf(scope).resetTime()).map(String) }),
  }),
  managerRoute("getFailoverStatus", "GET /failover/status", {
    right: "view",
    summary: "Whether the copies of lost nodes are rebuilt",
    reply: FAILOVER_STATUS,
    handle: async (scope) => failoverStatusOf(await stateOf(scope)),
  }),
  managerRoute("listFailovers", "GET /failover/history", {
    right: "view",
    summary: "The latest failovers, the newest first",
    reply: Type.Array(FAILOVER),
    handle: async (scope) => {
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
  }),
];

function shownSample({ latency, ...sample }: SummedSample): Static<typeof TRAFFIC>["samples"][number] {
  return {
    time: timeOf(sample.second * 1000),
    requests_per_second: Math.round(sample.requests),
    errors_per_second: sample.errors,
    latency_p50_ms: latency === undefined ? null : Math.round(latency.p50Us) / 1000,
    latency_p99_ms: latency === undefined ? null : Math.round(latency.p99Us) / 1000,
    longest_wait_ms: sample.waitMs,
    busy_percent: sample.busyPercent,
    memory_bytes: sample.memoryBytes,
    disk_used_bytes: sample.usedBytes,
    disk_bytes: sample.diskBytes,
    data_bytes: sample.dataBytes,
    nodes: sample.nodes,
  };
}
