// The metrics of `--manager-metrics-port`. They describe the whole cluster, so it is enough to scrape one node, or two.
import type { Node } from "../../assembly/index";
import { Metrics } from "../../../base/observability/index";
import type { CallStatistics, Series } from "../../../base/observability/index";
import { addBalancerMetrics, jobsByState } from "./cluster-metrics";

export function managerMetrics(node: Node, calls: CallStatistics): Metrics {
  const metrics = new Metrics();
  const { reports, placement, catalog } = node.shards;
  addBalancerMetrics(metrics, () => node.control?.balancing);
  const ofShards = (read: (shard: number) => number | boolean | undefined) => (): Series =>
    placement.all.map(({ group }) => [{ shard: String(group) }, read(group) ?? 0]);
  const lagSecondsOf = (shard: number): number =>
    Math.max(0, ...(reports.groupOf(shard)?.replicas ?? []).map(({ lagMs }) => lagMs / 1000));
  metrics.add("basalt_manager_shard_", {
    bytes: ["Estimated size of one copy", ofShards((shard) => reports.groupOf(shard)?.bytes)],
    rows_per_second: [
      "Rows that the shard's leader reads or writes",
      ofShards((shard) => reports.groupOf(shard)?.rowsPerSecond),
    ],
    leader: [
      "The node that leads the shard; 0 if none does",
      ofShards((shard) => reports.groupOf(shard)?.leader),
    ],
    lag_seconds: ["Lag of the shard's slowest copy", ofShards(lagSecondsOf)],
    read_only: ["1 while the shard refuses writes", ofShards((shard) => placement.readOnly.has(shard))],
  });
  const { audit } = node.access;
  metrics.add("basalt_manager_", {
    catalog_version: ["Version of this node's catalog", () => catalog.routes.catalog.version],
    jobs: ["Jobs that the cluster keeps, by their state", () => jobsByState(node.control?.jobs.list() ?? [])],
    calls_total: ["Calls on this node's --manager-port, by method and error code", () => calls.totals()],
    audit_events_total: [
      "Changes, refusals and logins that this node has recorded",
      () => audit.statistics.recordedTotal,
    ],
    audit_dropped_total: [
      "Audit entries of this node that could not be stored",
      () => audit.statistics.droppedTotal,
    ],
    audit_waiting: [
      "Audit entries that wait on this node for the leader of shard 1",
      () => audit.waitingEntries,
    ],
  });
  metrics.addHistogram(
    "basalt_manager_call_duration_seconds",
    "From the arrival of a call on --manager-port to its reply",
    "microseconds",
    () => calls.durations(),
  );
  return metrics;
}
