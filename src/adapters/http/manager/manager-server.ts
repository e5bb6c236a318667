// The server of `--manager-port`.
import type { Tracer } from "../../../base/index";
import type { CallStatistics, Logger } from "../../../observability/index";
import { HttpServer } from "../server/index";
import type { Route } from "../server/index";

export interface ManagerOptions {
  /** The router's, for the console. */
  readonly dataRoutes: readonly Route[];
  readonly whyUnhealthy: () => string | undefined;
  readonly statistics: CallStatistics;
  readonly logger: Logger;
  readonly tracer?: Tracer | undefined;
}

export function managerServer(options: ManagerOptions): Promise<HttpServer> {
  return HttpServer.create({ ...options, title: "Basalt manager", routes: options.dataRoutes });
}
