// The operations that only the manager has for the cluster as a whole: events, traffic, failovers and time.
import { TRAFFIC_SERIES } from "../../management/traffic";
import type { SummedSample } from "../../management/traffic";
import { ID, TIME, flag, integer, list, named, number } from "../manager/forms";
import { object, oneOf, optional, orNull, shown, text } from "../manager/forms";
import type { ValuesIn } from "../manager/forms";
import type { ClusterState } from "../manager/manager";
import { afterChange, checkNode, clusterOf, stateOf, valueOf } from "../manager/manager";
import { route, view } from "../manager/route";
import { operation } from "../operation";
import { EVENT, recentEvents } from "../views/events";
import { endpointOfNode } from "../views/members";

const { traffic: SECONDS, trafficByMinute: MINUTES } = TRAFFIC_SERIES;
const PERIOD = {
  seconds: optional(integer({ minimum: 1, maximum: MINUTES.seconds, default: SECONDS.seconds })),
  node: optional(ID),
};

const SAMPLE = shown(
  named("TrafficSample", {
    time: TIME,
    requestsPerSecond: integer(),
    errorsPerSecond: number(),
    latencyP50Ms: orNull(number(), {
      description: "The nodes' medians, weighted by their requests. null if no request has ended.",
    }),
    latencyP99Ms: orNull(number(), { description: "That of the slowest node." }),
    longestWaitMs: integer({
      description: "Of the Redis commands that have not ended, except blocking ones.",
    }),
    busyPercent: integer({ description: "Of the busiest node's main thread." }),
    memoryBytes: integer(),
    diskUsedBytes: integer(),
    diskBytes: integer({ description: "A disk that several nodes share counts once." }),
    dataBytes: integer(),
    nodes: integer({ description: "The nodes that this sample covers." }),
  }),
  ({ latency, ...sample }: SummedSample) => ({
    ...sample,
    time: sample.second * 1000,
    requestsPerSecond: Math.round(sample.requests),
    errorsPerSecond: sample.errors,
    latencyP50Ms: latency === undefined ? null : Math.round(latency.p50Us) / 1000,
    latencyP99Ms: latency === undefined ? null : Math.round(latency.p99Us) / 1000,
    longestWaitMs: sample.waitMs,
    diskUsedBytes: sample.usedBytes,
  }),
);

const TRAFFIC = named("Traffic", {
  until: TIME,
  stepSeconds: integer({ description: "Between two samples. A time in which no node has run has none." }),
  samples: list(SAMPLE),
});

const FAILOVER = named("Failover", {
  id: text(),
  shardId: ID,
  oldPrimary: text(),
  newPrimary: text(),
  reason: text(),
  status: oneOf(["completed"]),
  startedAt: TIME,
  completedAt: TIME,
});

const FAILOVER_STATUS = shown(
  named("FailoverStatus", {
    enabled: flag({ description: "Whether the copies of a lost node are rebuilt on other nodes." }),
    lostNodes: list(ID),
    rebuildingShards: list(ID),
  }),
  ({ picture }: ClusterState) => {
    const lostNodes = picture.nodes.filter(({ state }) => state === "lost").map(({ node }) => node);
    const rebuildingShards = picture.shards
      .filter(({ isChanging, members }) => isChanging && members.some((node) => lostNodes.includes(node)))
      .map(({ shard }) => shard);
    return { enabled: picture.repairs ?? picture.isOn, lostNodes, rebuildingShards };
  },
);
const CHANGED_FAILOVER_STATUS = view(FAILOVER_STATUS, (manager) => afterChange(stateOf(manager)));

export const OVERVIEW = {
  listEvents: operation({
    right: "view",
    routes: [route("GET /events", "The latest events, the newest first", { reply: list(EVENT) })],
    manage: recentEvents,
  }),
  getTraffic: operation({
    right: "view",
    routes: [
      route(
        "GET /metrics/history",
        "Requests, latency and disk space: by the second for up to ten minutes, and otherwise by the minute",
        { takes: PERIOD, reply: TRAFFIC },
      ),
    ],
    manage: async (manager, { seconds = SECONDS.seconds, node }: ValuesIn<typeof PERIOD>) => {
      await checkNode(manager, node);
      const series = seconds > SECONDS.seconds ? "trafficByMinute" : "traffic";
      const { newest, samples } = await clusterOf(manager).traffic(series, seconds, node);
      return { until: newest * 1000, stepSeconds: TRAFFIC_SERIES[series].step, samples };
    },
  }),
  resetTime: operation({
    right: "administer",
    audit: () => ["time.reset"],
    routes: [
      route("POST /time/reset", "Set a time that is far ahead back to the clocks of the machines", {
        reply: object({ shards: list(ID) }, { description: "The shards whose time was far ahead." }),
      }),
    ],
    manage: async (manager) => ({ shards: valueOf(await clusterOf(manager).resetTime()) }),
    run: ({ times }) => times.reset(),
  }),
  getFailoverStatus: operation({
    right: "view",
    routes: [
      route("GET /failover/status", "Whether the copies of lost nodes are rebuilt", {
        reply: FAILOVER_STATUS,
      }),
    ],
    manage: stateOf,
  }),
  listFailovers: operation({
    right: "view",
    routes: [
      route("GET /failover/history", "The latest failovers, the newest first", { reply: list(FAILOVER) }),
    ],
    manage: async (manager) => {
      const state = await stateOf(manager);
      const { failovers } = clusterOf(manager);
      return failovers.toReversed().map(({ atMs, shard, term, from, to, leaderlessMs }) => ({
        id: `${shard}-${term}`,
        shardId: shard,
        oldPrimary: endpointOfNode(state, from),
        newPrimary: endpointOfNode(state, to),
        reason: `Node ${from} stopped answering as the leader.`,
        status: "completed" as const,
        startedAt: atMs - leaderlessMs,
        completedAt: atMs,
      }));
    },
  }),
  setRepairs: operation({
    right: "administer",
    audit: ({ isOn }) => [isOn === true ? "failover.enable" : "failover.disable"],
    routes: [
      route("POST /failover/enable", "Rebuild the copies of lost nodes", {
        name: "enableFailover",
        fixed: { isOn: true },
        reply: CHANGED_FAILOVER_STATUS,
      }),
      route("POST /failover/disable", "Do not rebuild the copies of lost nodes", {
        name: "disableFailover",
        fixed: { isOn: false },
        reply: CHANGED_FAILOVER_STATUS,
      }),
    ],
    manage: (_, { isOn }: { isOn: boolean }, send) => send(isOn),
    run: ({ balancer }, isOn: boolean) => balancer.setRepairs(isOn),
  }),
};
