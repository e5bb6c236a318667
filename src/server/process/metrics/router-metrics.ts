// The metrics of `basalt router`.
import type { RouterProxy } from "../../../protocols/http/index";
import { Metrics } from "../../../base/observability/index";
import type { Labels } from "../../../base/observability/index";
import type { CertificateExpiry } from "../certificate-expiry";

export function routerMetrics(
  proxy: RouterProxy,
  port: { readonly connections: number },
  expiry: CertificateExpiry,
): Metrics {
  const { routes, statistics } = proxy;
  const metrics = new Metrics();
  const shardOf = ({ method }: Labels): string => (method === "" ? "none" : String(method));
  const totals = (): (readonly [Labels, number])[] =>
    [...statistics.totals()].map(([labels, total]) => [
      { shard: shardOf(labels), status: labels["outcome"]! },
      total,
    ]);
  metrics.addProcessMetrics();
  expiry.addMetrics(metrics);
  metrics.add("basalt_router_", {
    requests_total: ["Requests that were meant for a node, by shard and status", totals],
    errors_total: [
      "Those whose status was not 200",
      () => totals().filter(([{ status }]) => status !== "200"),
    ],
    retries_total: ["Requests that were sent to another node", () => proxy.retriesTotal],
    connections: ["Open connections of clients", () => port.connections],
    catalog_version: ["The version of the cached routes", () => routes.table?.routes.version ?? 0],
    routes_age_seconds: [
      "Since a node or the mirror has confirmed the cached routes",
      () => (performance.now() - routes.confirmedMs) / 1000,
    ],
  });
  metrics.addHistogram(
    "basalt_router_request_duration_seconds",
    "From a complete request to its answer, by shard",
    "microseconds",
    () => [...statistics.durations()].map(([labels, histogram]) => [{ shard: shardOf(labels) }, histogram]),
  );
  return metrics;
}
