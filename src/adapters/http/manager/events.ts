// The latest events, put together from what the cluster keeps anyway. Unlike the audit log, they name no users, so viewers may read them.
import type { ManagedJob } from "../../../cluster/index";
import { managementOf, stateOf } from "./manager-scope";
import type { ManagerScope } from "./manager-scope";
import { timeOf } from "./shapes";
import type { ClusterEvent } from "./shapes";

const MAX_EVENTS = 100;
const ENDINGS: Readonly<Record<string, string>> = { done: "has completed", cancelled: "was cancelled" };

type Timed = readonly [atMs: number, kind: ClusterEvent["kind"], level: ClusterEvent["level"], text: string];

export async function recentEvents(scope: ManagerScope): Promise<ClusterEvent[]> {
  const { picture, reports, nowMs } = await stateOf(scope);
  const management = managementOf(scope);
  const [jobs, balancer] = await Promise.all([management.jobs(), management.perform("getBalancer", {})]);
  const steps = typeof balancer === "object" && "value" in balancer ? balancer.value.latestSteps : [];
  const events: Timed[] = [
    ...jobs.flatMap(eventsOfJob),
    ...steps.map(({ atMs, text }): Timed => [atMs, "balancer", "info", `The balancer has begun to ${text}.`]),
    ...management.failovers.map(({ atMs, shard, from, to, leaderlessMs }): Timed => {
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
        node === scope.node ? scope.startedAtMs : nowMs - reports.nodes.get(node)!.uptimeSeconds * 1000;
      return [startedMs, "node", "info", `Node ${node} has started.`];
    }),
  ];
  return events
    .sort(([one], [other]) => other - one)
    .slice(0, MAX_EVENTS)
    .map(([atMs, kind, level, text]) => ({ time: timeOf(atMs), kind, level, text }));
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
