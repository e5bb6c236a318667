// Prometheus metrics of placement and repair. Every node knows the health of all shards, so any node's figures describe the cluster.
import { problemsOf } from "../../cluster/index";
import type { Balancing } from "../../cluster/index";
import type { Metrics } from "../../observability/index";

export type MeasuredBalancing = Pick<Balancing, "picture" | "statistics">;

export function addBalancerMetrics(metrics: Metrics, balancing: MeasuredBalancing): void {
  const counts = <Label extends string>(
    name: string,
    label: string,
    help: string,
    labels: readonly Label[],
    all: () => readonly Label[] | undefined,
  ): void => {
    metrics.gauges(name, help, [label], () => {
      const found = all();
      return found === undefined
        ? []
        : labels.map((each) => [{ [label]: each }, found.filter((one) => one === each).length] as const);
    });
  };
  counts(
    "basalt_cluster_shards",
    "health",
    "Shards of the cluster by their health",
    ["healthy", "degraded", "unhealthy"],
    () => balancing.picture()?.shards.map(({ shownHealth }) => shownHealth.state),
  );
  counts(
    "basalt_cluster_problems",
    "health",
    "Problems of the cluster. Clients can be refused if one is unhealthy",
    ["degraded", "unhealthy"],
    () => {
      const picture = balancing.picture();
      return picture && problemsOf(picture).map(({ state }) => state);
    },
  );
  counts(
    "basalt_cluster_nodes",
    "state",
    "Nodes that are up, silent, or lost after --replace-after",
    ["up", "silent", "lost"],
    () => balancing.picture()?.nodes.map(({ state }) => state),
  );
  metrics.gauge("basalt_cluster_changing_shards", "Shards whose copies are moving between nodes", () => {
    return balancing.picture()?.shards.filter(({ isChanging }) => isChanging).length ?? 0;
  });
  metrics.gauge("basalt_balancer_on", "1 while the balancer is on", () => Number(balancing.statistics.isOn));
  metrics.gauge(
    "basalt_node_replicas",
    "Shards of which this node has a copy",
    () => balancing.statistics.replicas,
  );
  metrics.gauge(
    "basalt_node_data_bytes",
    "Estimated size of these shards",
    () => balancing.statistics.dataBytes,
  );
  metrics.total(
    "basalt_cluster_failovers_total",
    "Leaders of any shard that were elected without a handover",
    () => {
      return balancing.statistics.failoversTotal;
    },
  );
  metrics.totals(
    "basalt_balancer_steps_total",
    "Changes that the balancer has started on this node",
    ["cause"],
    () =>
      Object.entries(balancing.statistics.stepsTotal).map(([cause, total]) => [{ cause }, total] as const),
  );
}
