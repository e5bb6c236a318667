// The servers of `--manager-port` and `--manager-metrics-port`.
import type { Tracer } from "../../../base/index";
import type { CallStatistics, Logger, Metrics } from "../../../observability/index";
import { HttpServer, callbackRoute, loginRoute } from "../server/index";
import type { Route } from "../server/index";
import { accessRoutes } from "./access-routes";
import { clusterRoutes } from "./cluster-routes";
import { consoleFiles } from "./console-files";
import { jobRoutes } from "./job-routes";
import { API, auditRefusal } from "./manager-scope";
import type { ManagerScope } from "./manager-scope";
import { shardRoutes } from "./shard-routes";
import { userRoutes } from "./user-routes";

export interface ManagerOptions {
  readonly scope: ManagerScope;
  /** The router's, for the console. */
  readonly dataRoutes: readonly Route[];
  readonly whyUnhealthy: () => string | undefined;
  readonly statistics: CallStatistics;
  readonly logger: Logger;
  readonly tracer?: Tracer | undefined;
}

export function managerServer(options: ManagerOptions): Promise<HttpServer> {
  const { scope, dataRoutes } = options;
  const own = [shardRoutes, jobRoutes, clusterRoutes, userRoutes, accessRoutes].flatMap((of) => of(scope));
  return HttpServer.create({
    ...options,
    title: "Basalt manager",
    routes: [loginRoute(scope.tokens, `${API}/auth/login`), ...own, ...dataRoutes],
    files: consoleFiles(options.logger),
    refused: (route, call, error, failure) => auditRefusal(scope, route, call, error, failure),
  });
}

export function managerMetricsServer(
  metrics: Metrics,
  options: Pick<ManagerOptions, "whyUnhealthy" | "logger">,
): Promise<HttpServer> {
  const scrape = callbackRoute(
    {
      method: "GET",
      path: "/metrics",
      name: "getMetrics",
      summary: "In the text format of Prometheus",
      right: "view",
      status: 200,
    },
    (call) =>
      void metrics.text().then(
        (text) => call.send(200, text, metrics.contentType),
        (error: unknown) => call.fail(error),
      ),
  );
  return HttpServer.create({ ...options, title: "Basalt manager's metrics", routes: [scrape] });
}
