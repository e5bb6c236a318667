// The calls about the cluster as a whole: health, nodes, failovers, the balancer, traffic and events.
import { Type } from "@sinclair/typebox";
import type { Static } from "@sinclair/typebox";
import { TRAFFIC_SERIES } from "../../../cluster/index";
import type { BalancerStatus, ClusterState, SummedSample } from "../../../cluster/index";
import { exactly, notFound } from "../server/index";
import { catalogOf, endpointOfNode, healthOf, nodesOf } from "./cluster-views";
import { recentEvents } from "./events";
import { accessOf, managerRoute } from "./manager-route";
import type { ManagerRoute } from "./manager-route";
import { afterChange, change, knownNode, managementOf, stateOf, valueOf } from "./manager-scope";
import {
  ARCHIVE,
  ID,
  BALANCER,
  CATALOG,
  CLUSTER_HEALTH,
  EVENT,
  FAILOVER,
  FAILOVER_STATUS,
  FEED,
  NODE,
  STANDBY,
  TIME_RESET,
  TRAFFIC,
  WITH_ID,
  timeOf,
} from "./shapes";

const { traffic: SECONDS, trafficByMinute: MINUTES } = TRAFFIC_SERIES;
const DRAINS = {
  drain: "Move all copies and leaders off a node",
  undrain: "Let a drained node take copies again",
};
const SWITCHES = [
  ["enable", true],
  ["disable", false],
] as const;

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
  ...Object.entries(DRAINS).map(([verb, summary]) =>
    managerRoute(`${verb}Node`, `POST /nodes/{id}/${verb}`, {
      ...accessOf("drainNode", { undo: verb === "undrain" }),
      summary,
      params: WITH_ID,
      reply: NODE,
      handle: async (scope, { params }) => {
        await change(scope, "drainNode", { node: Number(params.id), undo: verb === "undrain" });
        const node = nodesOf(await afterChange(stateOf(scope))).find(({ id }) => id === params.id);
        if (node === undefined) throw notFound(`Node ${params.id} has left the cluster.`);
        return node;
      },
    }),
  ),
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
  ...SWITCHES.map(([verb, isOn]) =>
    managerRoute(`${verb}Failover`, `POST /failover/${verb}`, {
      ...accessOf("setRepairs", { isOn }),
      summary: `${isOn ? "Rebuild" : "Do not rebuild"} the copies of lost nodes`,
      reply: FAILOVER_STATUS,
      handle: async (scope) => {
        await change(scope, "setRepairs", isOn);
        return failoverStatusOf(await afterChange(stateOf(scope)));
      },
    }),
  ),
  managerRoute("listFeeds", "GET /feeds", {
    ...accessOf("listFeeds"),
    summary: "The feeds of changes, and how far they are behind",
    reply: Type.Array(FEED),
    async handle(scope) {
      const { feeds } = valueOf(await managementOf(scope).feeds());
      return feeds.map(({ name, match, stream, state, entries, bytes, gaps, ...feed }) => ({
        name,
        match,
        stream,
        state,
        entries,
        bytes,
        gaps,
        value_bytes: feed.valueBytes,
        keep_seconds: Math.round(feed.keepMs / 1000),
        max_bytes: feed.maxBytes,
        lag_ms: feed.lagMs,
        backlog_bytes: feed.backlogBytes,
      }));
    },
  }),
  managerRoute("getArchive", "GET /archive", {
    ...accessOf("archiveStatus"),
    summary: "Continuous backup, and the moments that it can restore",
    reply: ARCHIVE,
    async handle(scope) {
      const status = valueOf(await managementOf(scope).archive());
      return {
        enabled: status.isOn,
        target: status.target,
        s3_endpoint: status.endpoint,
        key_file: status.keyFile,
        keep_seconds: Math.round(status.keepMs / 1000),
        windows: status.windows.map(({ fromMs, toMs }) => ({ from: timeOf(fromMs), to: timeOf(toMs) })),
        lag_ms: status.lagMs,
        behind: status.isBehind,
        failing: status.isFailing,
        problems: [...status.problems],
        notes: [...status.notes],
      };
    },
  }),
  managerRoute("getStandby", "GET /standby", {
    ...accessOf("standbyStatus"),
    summary: "Whether this node is a standby, and how far it is behind",
    reply: STANDBY,
    handle(scope) {
      const { isStandby, source, momentMs, lagMs, delayMs, isBehind, problem } = managementOf(scope).standby;
      const moment = isStandby ? timeOf(momentMs) : null;
      return {
        standby: isStandby,
        source,
        moment,
        lag_ms: lagMs,
        delay_ms: delayMs,
        behind: isBehind,
        problem,
      };
    },
  }),
  managerRoute("getBalancer", "GET /balancer", {
    ...accessOf("getBalancer"),
    summary: "What the balancer does, and what it waits for",
    reply: BALANCER,
    handle: async (scope) => {
      await stateOf(scope);
      return balancerOf(valueOf(await managementOf(scope).balancer()));
    },
  }),
  ...SWITCHES.map(([verb, isOn]) =>
    managerRoute(`${verb}Balancer`, `POST /balancer/${verb}`, {
      ...accessOf("setBalancer", { isOn }),
      summary: `Turn the balancer ${isOn ? "on" : "off"}`,
      reply: BALANCER,
      handle: async (scope) => balancerOf(await change(scope, "setBalancer", isOn)),
    }),
  ),
  managerRoute("pinLeaders", "POST /balancer/pin", {
    ...accessOf("pinLeaders"),
    summary: "Keep the leaders in one zone",
    body: exactly({ zone: Type.String({ minLength: 1, maxLength: 64 }) }),
    reply: BALANCER,
    handle: async (scope, { body: { zone } }, note) => {
      note.resourceId = zone;
      return balancerOf(await change(scope, "pinLeaders", { zone }));
    },
  }),
  managerRoute("unpinLeaders", "POST /balancer/unpin", {
    ...accessOf("pinLeaders", { zone: "" }),
    summary: "Let nodes of all zones lead",
    reply: BALANCER,
    handle: async (scope) => balancerOf(await change(scope, "pinLeaders", { zone: "" })),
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

/** The balancer of an earlier release says nothing about leaders. */
function balancerOf({
  leaderZone = "",
  leaders = [],
  ...status
}: Omit<BalancerStatus, "leaderZone" | "leaders"> & Partial<BalancerStatus>): Static<typeof BALANCER> {
  const shown = (all: BalancerStatus["obstacles"]): Static<typeof BALANCER>["leaders"] =>
    all.map(({ reason, shards }) => ({ reason, shards: shards.map(String) }));
  return {
    enabled: status.isOn,
    node: String(status.node),
    has_job: status.hasJob,
    changing_shards: status.changingShards.map(String),
    waiting_for: shown(status.obstacles),
    leader_zone: leaderZone === "" ? null : leaderZone,
    leaders: shown(leaders),
    latest_steps: status.latestSteps.toReversed().map(({ atMs, text }) => ({ time: timeOf(atMs), text })),
  };
}
