// The metrics of the APIs other than Redis.
import type { OrderedStore } from "../../adapters/grpc/ordered/index";
import type { Metrics } from "../../observability/index";
import type { ApiPorts } from "../api-ports/api-ports";

export function addApiMetrics(
  metrics: Metrics,
  { statistics, open }: ApiPorts,
  { collector }: OrderedStore,
): void {
  metrics.totals(
    "basalt_api_calls_total",
    "Calls on --kv-port, --dynamodb-port and --router-port, by method and by status or error",
    ["method", "outcome"],
    () => statistics.totals(),
  );
  metrics.histograms(
    "basalt_api_call_duration_seconds",
    "From the arrival of a call to its status",
    "microseconds",
    () => statistics.durations(),
  );
  metrics.gauges("basalt_api_connections", "Open connections, by port", ["port"], () =>
    [...open].map(([port, { connections }]) => [{ port }, connections] as const),
  );
  metrics.total(
    "basalt_ordered_collected_rows_total",
    "Old versions and ended transactions that this node has deleted as a leader",
    () => collector.deletedRowsTotal,
  );
}
