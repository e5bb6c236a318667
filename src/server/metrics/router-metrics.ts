// The metrics of `basalt router`, and those of a node's catalog mirror.
import type { RouterProxy } from "../../adapters/http/index";
import { Metrics } from "../../observability/index";
import type { Labels } from "../../observability/index";
import type { CatalogMirror } from "../mirror/catalog-mirror";

export function routerMetrics(proxy: RouterProxy, port: { readonly connections: number }): Metrics {
  const { routes, statistics } = proxy;
  const metrics = new Metrics();
  const shardOf = ({ method }: Labels): string => (method === "" ? "none" : String(method));
  const totals = (): (readonly [Labels, number])[] =>
    [...statistics.totals()].map(([labels, total]) => [
      { shard: shardOf(labels), status: labels["outcome"]! },
      total,
    ]);
  metrics.addProcessMetrics();
  metrics.totals(
    "basalt_router_requests_total",
    "Requests that were meant for a node, by shard and status",
    ["shard", "status"],
    totals,
  );
  metrics.totals("basalt_router_errors_total", "Those whose status was not 200", ["shard", "status"], () =>
    totals().filter(([{ status }]) => status !== "200"),
  );
  metrics.histograms(
    "basalt_router_request_duration_seconds",
    "From a complete request to its answer, by shard",
    "microseconds",
    () =>
      [...statistics.durations()].map(
        ([labels, histogram]) => [{ shard: shardOf(labels) }, histogram] as const,
      ),
  );
  metrics.total(
    "basalt_router_retries_total",
    "Requests that were sent to another node",
    () => proxy.retriesTotal,
  );
  metrics.gauge("basalt_router_connections", "Open connections of clients", () => port.connections);
  metrics.gauge(
    "basalt_router_catalog_version",
    "The version of the cached routes",
    () => routes.table?.routes.version ?? 0,
  );
  metrics.gauge(
    "basalt_router_routes_age_seconds",
    "Since a node or the mirror has confirmed the cached routes",
    () => (performance.now() - routes.confirmedMs) / 1000,
  );
  return metrics;
}

export function addMirrorMetrics(metrics: Metrics, mirror: CatalogMirror | undefined): void {
  metrics.gauge(
    "basalt_catalog_mirror_version",
    "The latest version of the catalog that this node has published to --catalog-mirror",
    () => mirror?.publishedVersion ?? 0,
  );
  metrics.total(
    "basalt_catalog_mirror_failures_total",
    "Failed tries to write to that mirror",
    () => mirror?.failuresTotal ?? 0,
  );
}
