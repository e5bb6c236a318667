// The server of `--router-port`.
import { Type } from "@sinclair/typebox";
import type { CallStatistics, Logger } from "../../../observability/index";
import { HttpServer, route, unavailable } from "../server/index";

export interface RouterOptions {
  readonly whyUnhealthy: () => string | undefined;
  readonly whyNotReady: () => string | undefined;
  readonly statistics: CallStatistics;
  readonly logger: Logger;
}

export function routerServer(options: RouterOptions): Promise<HttpServer> {
  const health = route(
    {
      method: "GET",
      path: "/v1/health",
      name: "getRouterHealth",
      summary: "Whether this router can serve requests",
      right: "public",
      reply: Type.Object({ status: Type.String() }),
    },
    () => {
      const why = options.whyUnhealthy() ?? options.whyNotReady();
      if (why !== undefined) throw unavailable(why);
      return { status: "healthy" };
    },
  );
  return HttpServer.create({ ...options, title: "Basalt router", routes: [health] });
}
