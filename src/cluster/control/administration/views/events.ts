// The latest events, put together from what the cluster keeps anyway. Unlike the audit log, they name no users, so viewers may read them.
import type { ManagedJob } from "../../jobs/job-administration";
import { TIME, named, oneOf, text } from "../manager/forms";
import type { ValueIn } from "../manager/forms";
import { clusterOf, stateOf } from "../manager/manager";
import type { Manager } from "../manager/manager";

export const EVENT = named("ClusterEvent", {
  time: TIME,
  kind: oneOf(["failover", "job", "balancer", "node"]),
  level: oneOf(["info", "warning"]),
  text: text(),
});
type ClusterEvent = ValueIn<typeof EVENT>;

const MAX_EVENTS = 100;
const ENDINGS: Readonly<Record<string, string>> = { done: "has completed", cancelled: "was cancelled" };

type Timed = readonly [atMs: number, kind: ClusterEvent["kind"], level: ClusterEvent["level"], text: string];

export async function recentEvents(manager: Manager): Promise<ClusterEvent[]> {
  const { picture, reports, nowMs } = await stateOf(manager);
  const cluster = clusterOf(manager);
  const [jobs, balancer] = await Promise.all([cluster.jobs(), cluster.perform("getBalancer", {})]);
  const steps = typeof balancer === "object" && "value" in balancer ? balancer.value.latestSteps : [];
  const events: Timed[] = [
    ...jobs.flatMap(eventsOfJob),
    ...steps.map(({ atMs, text }): Timed => [atMs, "balancer", "info", `The balancer has begun to ${text}.`]),
    ...cluster.failovers.map(({ atMs, shard, from, to, leaderlessMs }): Timed => {
      return [
        atMs,
        "failover",
        "warning",
        `Node ${to} has taken over shard ${shard} from node ${from}, after ${leaderlessMs} ms.`,
      ];
    }),
    ...picture.nodes.map(({ node, state, silentMs }): Timed => {
      if (state !== "up") return [nowMs - silentMs, "node", "warning", `Node ${node} has stopped answering.`];
      // The reporter of a node that is alone starts later than the node.
      const startedMs =
        node === manager.node ? manager.startedAtMs : nowMs - reports.nodes.get(node)!.uptimeSeconds * 1000;
      return [startedMs, "node", "info", `Node ${node} has started.`];
    }),
  ];
  return events
    .sort(([one], [other]) => other - one)
    .slice(0, MAX_EVENTS)
    .map(([time, kind, level, text]) => ({ time, kind, level, text }));
}

function eventsOfJob({
  id,
  kind,
  sources,
  rolledBackJob,
  state,
  failure,
  createdMs,
  endedMs,
}: ManagedJob): Timed[] {
  const shards = `shard${sources.length > 1 ? "s" : ""} ${sources.slice(0, 8).join(", ")}`;
  const purposes: Readonly<Record<string, string>> = {
    add: "add a shard",
    rollback: `roll back job ${rolledBackJob}`,
    spread: "spread keys over the shards",
    move: `move keys of ${shards}`,
    evacuate: `empty ${shards}`,
  };
  const job = `Job ${id} to ${purposes[kind] ?? `${kind} ${shards}`.trim()}`;
  const submitted: Timed = [createdMs, "job", "info", `${job} was submitted.`];
  if (endedMs === 0) return [submitted];
  const ending = ENDINGS[state] ?? `has failed: ${failure.replace(/\.$/, "")}`;
  return [[endedMs, "job", state === "failed" ? "warning" : "info", `${job} ${ending}.`], submitted];
}
