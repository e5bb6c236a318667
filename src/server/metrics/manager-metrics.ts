// The metrics of `--manager-metrics-port`. They describe the whole cluster, so it is enough to scrape one node, or two.
import { Level } from "../../base/index";
import type { Node } from "../../node/index";
import { Metrics } from "../../observability/index";
import type { CallStatistics } from "../../observability/index";
import { addBalancerMetrics } from "./balancer-metrics";

const JOB_STATES = ["pending", "running", "done", "cancelled", "failed"] as const;

export function managerMetrics(node: Node, calls: CallStatistics): Metrics {
  const metrics = new Metrics();
  const { reports, placement, catalog } = node.shards;
  // A scrape must not raise the level of a node that is alone.
  const control = () => (node.options.disk.level.current >= Level.management ? node.control : undefined);
  addBalancerMetrics(metrics, {
    picture: () => control()?.balancing.picture(),
    get statistics() {
      return (
        control()?.balancing.statistics ?? {
          isOn: false,
          replicas: 0,
          dataBytes: 0,
          failoversTotal: 0,
          stepsTotal: {},
        }
      );
    },
  });
  const ofShards = (name: string, help: string, read: (shard: number) => number): void =>
    metrics.gauges(`basalt_manager_shard_${name}`, help, ["shard"], () =>
      placement.all.map(({ group }) => [{ shard: String(group) }, read(group)] as const),
    );
  ofShards("bytes", "Estimated size of one copy", (shard) => reports.groupOf(shard)?.bytes ?? 0);
  ofShards(
    "rows_per_second",
    "Rows that its leader reads or writes",
    (shard) => reports.groupOf(shard)?.rowsPerSecond ?? 0,
  );
  ofShards(
    "leader",
    "The node that leads it; 0 if none does",
    (shard) => reports.groupOf(shard)?.leader ?? 0,
  );
  ofShards("lag_seconds", "Lag of its slowest copy", (shard) =>
    Math.max(0, ...(reports.groupOf(shard)?.replicas ?? []).map(({ lagMs }) => lagMs / 1000)),
  );
  ofShards("read_only", "1 while it refuses writes", (shard) => Number(placement.readOnly.has(shard)));
  metrics.gauge(
    "basalt_manager_catalog_version",
    "Version of this node's catalog",
    () => catalog.routes.catalog.version,
  );
  metrics.gauges("basalt_manager_jobs", "Jobs that the cluster keeps, by their state", ["state"], () => {
    const jobs = control()?.jobs.list() ?? [];
    return JOB_STATES.map((state) => [{ state }, jobs.filter((job) => job.state === state).length] as const);
  });
  metrics.totals(
    "basalt_manager_calls_total",
    "Calls on this node's --manager-port, by method and error code",
    ["method", "outcome"],
    () => calls.totals(),
  );
  metrics.histograms(
    "basalt_manager_call_duration_seconds",
    "From the arrival of such a call to its reply",
    "microseconds",
    () => calls.durations(),
  );
  const { audit } = node.access;
  metrics.total(
    "basalt_manager_audit_events_total",
    "Changes, refusals and logins that this node has recorded",
    () => audit.statistics.recordedTotal,
  );
  metrics.total(
    "basalt_manager_audit_dropped_total",
    "Audit entries of this node that could not be stored",
    () => audit.statistics.droppedTotal,
  );
  metrics.gauge(
    "basalt_manager_audit_waiting",
    "Audit entries that wait on this node for the leader of shard 1",
    () => audit.waitingEntries,
  );
  return metrics;
}
