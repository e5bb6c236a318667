// Answers the probes while a start waits for other nodes. Otherwise Kubernetes would kill the process again and again.
import type { ServerConfig, TlsCertificates } from "../../../base/config/index";
import type { Logger } from "../../../base/observability/index";
import type { WhileWaiting } from "../../../cluster/control/index";
import { startMetricsServer } from "./metrics-server";

export function waitingProbes(
  config: ServerConfig,
  certificates: TlsCertificates | undefined,
  logger: Logger,
): WhileWaiting {
  return async (reason, step) => {
    const port = config.routerMetricsPort;
    if (port === "off") return step();
    const probes = { whyUnhealthy: () => undefined, whyNotReady: () => reason };
    // A scrape fails, so that Prometheus counts the node as down.
    const metrics = { contentType: "text/plain", text: () => Promise.reject(new Error(reason)) };
    const server = await startMetricsServer({
      ...config,
      port,
      certificates,
      logger,
      probes,
      metrics,
      pages: {},
    });
    return step().finally(() => server.close());
  };
}
