// Starts `basalt router`: the router's API without data, and its metrics.
import type { ProxyLogin } from "../../../protocols/http/index";
import { ALL_COMMANDS, CommandTable, ParsedCommand } from "../../../protocols/redis/index";
import type { TlsCertificates } from "../../../protocols/redis/index";
import { BasaltError, errorText } from "../../../base/primitives/index";
import {
  DEFAULT_METRICS_PORT,
  badOption,
  mirrorUrlOf,
  readAuthority,
  readOwnCertificate,
} from "../../../base/config/index";
import type { RouterConfig } from "../../../base/config/index";
import type { Logger } from "../../../base/observability/index";
import { ApiPort, STRANGER_LIMITS } from "../../../protocols/listeners/index";
import { CertificateExpiry } from "../certificate-expiry";
import { renewed } from "../certificate-renewal";
import { clientsWithin, openFilesLimit } from "../descriptor-limit";
import { startMetricsServer } from "../metrics/metrics-server";
import type { MetricsServer } from "../metrics/metrics-server";
import { routerMetrics } from "../metrics/router-metrics";
import type { MirrorStore } from "../mirror/mirror-store";
import { openMirror } from "../mirror/open-mirror";
import type { RunningServer } from "../start-server";

/** A router has no disk that could fail, and no SHUTDOWN. */
const NEVER = new Promise<never>(() => undefined);

export async function startRouter(config: RouterConfig, logger: Logger): Promise<RunningServer> {
  const { catalogMirror: mirrorUrl, cluster: seeds, user, password } = config;
  if (seeds.length === 0 && mirrorUrl === "")
    throw badOption("Give --cluster with the router ports of some nodes, or --catalog-mirror.");
  const [certificates, tls] = [portCertificates(config, logger), renewed(() => nodeTls(config), logger)];
  const expiry = new CertificateExpiry(config.certificateWarning, { wallMs: Date.now }, logger);
  expiry.watch("api-tls-cert", config.apiTlsCert, () => certificates?.certificate);
  expiry.watch("api-tls-ca", config.apiTlsCa, () => certificates?.clientAuthority);
  expiry.watch("tls-cert", config.tlsCert, () => tls.cert);
  expiry.watch("tls-ca", config.tlsCa, () => tls.ca);
  const table = new CommandTable(ALL_COMMANDS);
  const mirror = mirrorUrl === "" ? undefined : await openMirror(mirrorUrl);
  const hasLogin = user !== "default" || password !== "";
  const { RouterProxy } = await (await import("../../../protocols/http/index.js")).loadProxy();
  const proxy = new RouterProxy({
    seeds,
    readMirror: mirror && (() => readMirror(mirror, mirrorUrlOf(mirrorUrl)!.name)),
    authorization: hasLogin ? `Basic ${Buffer.from(`${user}:${password}`).toString("base64")}` : undefined,
    zone: config.zone,
    connections: config.poolSize,
    tls,
    logger,
    factsOf: (words) => new ParsedCommand(table, words),
  });
  const server = await proxy.newServer();
  // A request needs a second connection, to its node.
  const connections = Math.ceil(clientsWithin(openFilesLimit(), 0, 2 * config.maxClients) / 2);
  const port = new ApiPort<ProxyLogin>({
    newLogin: (address, known) => proxy.newLogin(address, known),
    certificates,
    alpn: ["http/1.1"],
    limits: { ...STRANGER_LIMITS, connections },
    logger,
    load: () => Promise.resolve(server),
  });
  let metrics: MetricsServer | undefined;
  const stop = async (): Promise<void> => {
    expiry.stop();
    await metrics?.close();
    await port.close();
    await proxy.stop();
    await mirror?.close();
  };
  try {
    await proxy.routes.start();
    const router = await port.listen(config.host, config.routerPort);
    const { routerMetricsPort: given } = config;
    if (given !== "off")
      metrics = await startMetricsServer({
        ...config,
        port: given ?? DEFAULT_METRICS_PORT,
        metrics: routerMetrics(proxy, port, expiry),
        probes: { whyUnhealthy: () => undefined, whyNotReady: () => proxy.routes.whyNotReady() },
        pages: {},
        certificates,
        logger,
      }).catch((error: unknown) => {
        // If the default number is taken, the router goes on without metrics.
        if (given !== undefined || !(error instanceof BasaltError) || error.code !== "PORT_UNAVAILABLE")
          throw error;
        return void logger.warn(error.message);
      });
    return {
      ports: { router, ...(metrics && { routerMetrics: metrics.port }) },
      stop,
      failed: NEVER,
      stopRequested: NEVER,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

async function readMirror(mirror: MirrorStore, name: string): Promise<string> {
  const routes = await mirror.routes().catch((error: unknown) => {
    throw new Error(`The mirror ${name} cannot be read: ${errorText(error)}.`, { cause: error });
  });
  if (routes === undefined) throw new Error(`No node has published its routes to ${name}.`);
  return routes;
}

function ownCertificate(prefix: string, certificate: string | undefined, key: string | undefined) {
  if (certificate === undefined || key === undefined)
    throw badOption(`A certificate needs both ${prefix}-cert and ${prefix}-key.`);
  return readOwnCertificate(prefix, certificate, key, Date.now());
}

function portCertificates(
  { apiTlsCert, apiTlsKey, apiTlsCa }: RouterConfig,
  logger: Logger,
): TlsCertificates | undefined {
  if ((apiTlsCert ?? apiTlsKey ?? apiTlsCa) === undefined) return undefined;
  const read = (): TlsCertificates => ({
    ...ownCertificate("--api-tls", apiTlsCert, apiTlsKey),
    clientAuthority: readAuthority("--api-tls-ca", apiTlsCa),
    needsClientCertificate: apiTlsCa !== undefined,
  });
  return renewed(read, logger);
}

function nodeTls({ tlsCa, tlsCert, tlsKey }: RouterConfig): { ca?: Buffer; cert?: Buffer; key?: Buffer } {
  const own = (tlsCert ?? tlsKey) === undefined ? undefined : ownCertificate("--tls", tlsCert, tlsKey);
  const ca = readAuthority("--tls-ca", tlsCa);
  return { ...(ca && { ca }), ...(own && { cert: own.certificate, key: own.key }) };
}
