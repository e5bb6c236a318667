// The servers of `--manager-port` and `--manager-metrics-port`.
import type { User } from "../../../database/access/index";
import type { Metrics } from "../../../base/observability/index";
import { HttpServer, callbackRoute, loginRoute } from "../server/index";
import type { HttpServerOptions, Route } from "../server/index";
import { consoleFiles } from "./console-files";
import { API, MANAGER_ROUTES, auditRefusal, servedRoute } from "./operation-routes";
import type { ManagerScope } from "./operation-routes";

export interface ManagerOptions extends Omit<HttpServerOptions<User>, "title" | "routes"> {
  readonly scope: ManagerScope;
  /** The router's, for the console. */
  readonly dataRoutes: readonly Route[];
  /** How the console shows the values of modules, by the reply of TYPE. */
  readonly typeViews: object;
}

export function managerServer(options: ManagerOptions): Promise<HttpServer> {
  const { scope, dataRoutes } = options;
  const own = MANAGER_ROUTES.map((each) => servedRoute(scope, each));
  return HttpServer.create({
    ...options,
    title: "Basalt manager",
    routes: [loginRoute(scope.tokens, `${API}/auth/login`), ...own, ...dataRoutes],
    files: consoleFiles(options.logger, options.typeViews),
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
