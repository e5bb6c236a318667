// The server of `--manager-port`.
import type { CallStatistics, Logger } from "../../../observability/index";
import { HttpServer } from "../server/index";

export interface ManagerOptions {
  readonly whyUnhealthy: () => string | undefined;
  readonly statistics: CallStatistics;
  readonly logger: Logger;
}

export function managerServer(options: ManagerOptions): Promise<HttpServer> {
  return HttpServer.create({ ...options, title: "Basalt manager", routes: [] });
}
