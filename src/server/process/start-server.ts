// Runs a node in this process: gives it the real clock, disk and network, and opens its ports.
import type { Server } from "node:net";
import * as path from "node:path";
import { coreOf } from "../../base/primitives/index";
import { NodeLevel, addressOf, clusterStart, routesPage, grpcPortOf } from "../../cluster/control/index";
import type { NodeActivity } from "../../cluster/control/index";
import { mirrorUrlOf, VERSION } from "../../base/config/index";
import type { ServerConfig } from "../../base/config/index";
import type { DiskReading, NodeDisk, NodeTuning } from "../assembly/index";
import type { Logger, Metrics } from "../../base/observability/index";
import { listenOnPath } from "../../protocols/listeners/index";
import type { FullNode } from "../protocol-wiring/index";
import { openNativeStorage } from "../../storage/engine/index";
import type { NativeStorageOptions, Storage } from "../../storage/engine/index";
import { ApiPorts } from "./api-ports/api-ports";
import { CertificateExpiry } from "./certificate-expiry";
import { LOOPBACK, withPrivatePeers } from "./cores/core-config";
import { metricsOfCores, whyCoresAreNotReady } from "./cores/one-server";
import type { AskCores } from "./cores/one-server";
import { apiConnectionsWithin, clientsWithin, openFilesLimit, tablesIn } from "./descriptor-limit";
import { DiskReserve } from "./disks/disk-reserve";
import { Repair } from "./disks/repair";
import { TableScrubber } from "./disks/table-scrubber";
import { EventLoopScheduler, SystemClock } from "./event-loop";
import { loadIntroduce, loadNetwork, meetingPortOf } from "./grpc-network";
import { checkStart } from "./start-check";
import { shrinkBufferPool } from "./memory/buffer-pool";
import { memoryShares } from "./memory/memory-budget";
import { governorOf } from "./memory/process-memory";
import { startMetricsServer } from "./metrics/metrics-server";
import type { MetricsServer, MetricsServerOptions } from "./metrics/metrics-server";
import { nodeMetrics } from "./metrics/node-metrics";
import { TrafficSampler } from "./metrics/traffic-sampler";
import { waitingProbes } from "./metrics/waiting-probes";
import { warnOfMisplacedCheckpoints } from "./misplaced-checkpoints";
import { apisUseTls, redisCertificates } from "./redis-tls";
import { configuredUsers, warnOfUnusedAccess } from "./redis-users";
import { CatalogMirror } from "./mirror/catalog-mirror";
import { openMirror } from "./mirror/open-mirror";
import { controlsOf } from "./node-controls";
import type { NodeControls } from "./node-controls";
import { servePasswordResets } from "./password-resets";
import { readDisk, realNode } from "./real-node";
import type { Surroundings } from "./real-node";
import { rehearse } from "./rehearsal/rehearsal";
import { NodeRouter } from "./router/node-router";
import { standbyStateOf } from "./standby/directory-role";
import type { OtlpTracer } from "./traces/otlp-tracer";

export interface RunningServer {
  /** Open ports by name. */
  readonly ports: Readonly<Record<string, number>>;
  readonly consoleUrl?: string | undefined;
  /** A router has none. */
  readonly controls?: NodeControls;
  /** Stops accepting connections, finishes the commands under way and closes the data directory. */
  stop(): Promise<void>;
  /**
   * Resolves only if the node cannot continue, for example because the disk failed. The process must then exit with an
   * error.
   */
  readonly failed: Promise<Error>;
  /** Resolves when a client sends SHUTDOWN. The process should then call `stop`. */
  readonly stopRequested: Promise<void>;
}

/** With the parts that the process of a core needs. */
export interface RunningNode extends RunningServer {
  readonly node: FullNode;
  readonly controls: NodeControls;
  readonly metrics: Metrics | undefined;
  readonly listeners: ReadonlyMap<string, OwnPort>;
  /** Ends the connections of clients after their replies. `stop` must follow. */
  drain(): Promise<void>;
}

interface OwnPort {
  readonly port: number;
  /** Absent if the addon listens. */
  readonly server?: Server;
}

type OpenStorage = (options: NativeStorageOptions) => Storage;

/** Makes the standby of a node whose directory is that of one. */
type Follow = (node: FullNode) => { start(): Promise<void>; stop(): Promise<void> };

/** Tests pass `openStorage` to replace RocksDB. */
export async function startServer(
  given: ServerConfig,
  logger: Logger,
  openStorage: OpenStorage = openNativeStorage,
  askCores?: AskCores,
  tuning: NodeTuning = {},
  follow?: Follow,
): Promise<RunningNode> {
  shrinkBufferPool();
  const config = { ...given, maxClients: clientsThatFit(given, logger) };
  const tracer = await loadTracer(config, logger);
  const clock = new SystemClock();
  const expiry = new CertificateExpiry(config.certificateWarning, clock, logger);
  const certificates = redisCertificates(config, { clock, logger, expiry });
  const surroundings = {
    config,
    logger,
    tracer,
    askCores,
    tuning,
    mayFollow: follow !== undefined,
    clock,
    expiry,
    scheduler: new EventLoopScheduler(),
    whileWaiting: waitingProbes(config, certificates, logger),
  };
  let requestStop!: () => void;
  const stopRequested = new Promise<void>((resolve) => {
    requestStop = resolve;
  });
  const repair = new Repair({
    ...surroundings,
    loadIntroduce: () => loadIntroduce(config, surroundings.clock),
  });
  const node = await openNode(surroundings, openStorage, repair, requestStop).catch((error: unknown) => {
    throw repair.explain(error);
  });
  const { redis, cluster } = node;
  const scrubber = new TableScrubber({
    ...surroundings,
    tables: node.options.disk.storage.tables,
    bytesPerSecond: config.scrubRate,
    found: (reason) => repair.found(reason),
  });
  const governor = governorOf(node, surroundings);

  const ports: Record<string, number> = {};
  const router = new NodeRouter(node, surroundings);
  const apis = new ApiPorts(node, {
    ...surroundings,
    router,
    certificates: apisUseTls(config) ? certificates : undefined,
    maxConnections: apiConnectionsWithin(openFilesLimit(), tablesIn(config.dataDir), config.maxClients),
  });
  const mirror = mirrorOf(node, router, surroundings);
  const traffic = new TrafficSampler(node, apis.statistics, surroundings.clock);
  const stopping = new AbortController();
  let activity: Promise<NodeActivity> | undefined;
  node.activity = () => {
    activity ??= import("./activity/activity.js").then(({ activityOf }) => activityOf(node, stopping.signal));
    return activity;
  };
  const listeners = new Map<string, OwnPort>();
  let metrics: Metrics | undefined;
  let metricsServer: MetricsServer | undefined;
  let standby: ReturnType<Follow> | undefined;
  let rehearsal: Promise<void> | undefined;
  const stop = async (): Promise<void> => {
    if (node.storageFailure === undefined) await Promise.race([standby?.stop(), node.failed]);
    mirror?.stop();
    stopping.abort();
    scrubber.stop();
    expiry.stop();
    governor.stop();
    repair.stopFollowing();
    await metricsServer?.close();
    traffic.stop();
    router.stop();
    await apis.close();
    if (node.whyNotReady() === undefined) await node.access.audit.flush();
    await node.stop().finally(() => tracer?.stop());
    await rehearsal;
  };
  try {
    governor.start();
    await node.start();
    standby = node.options.standby && follow!(node);
    await standby?.start();
    warnOfUnusedAccess(config, node.database, logger);
    if ((config.core?.server ?? config).routerMetricsPort !== "off")
      metrics = nodeMetrics(node, { apis, governor, mirror, scrubber, expiry });
    if (config.routerMetricsPort !== "off") {
      const listener = { ...config, port: config.routerMetricsPort, certificates, logger };
      metricsServer = await startMetricsServer({ ...listener, ...monitored(node, metrics!, askCores) });
      ports["routerMetrics"] = metricsServer.port;
    }
    // Only in cluster mode do clients connect to a core's own port.
    const isHidden = config.core !== undefined && config.clusterMode === "no";
    const announced = (
      name: "redis" | "redisTls" | "router" | "dynamodb",
      isShared = isHidden,
    ): number | undefined => ports[name] && (isShared ? Number(config[`${name}Port`]) : ports[name]);
    const redisHost = isHidden ? LOOPBACK : config.host;
    if (config.redisPort !== "off")
      listeners.set("redis", await redis.ports.listen(redisHost, config.core?.redisPort ?? config.redisPort));
    if (certificates !== undefined && config.redisTlsPort !== "off") {
      const port = config.core?.redisTlsPort ?? config.redisTlsPort;
      listeners.set("redisTls", await redis.ports.listenTls(redisHost, port, certificates));
    }
    for (const [name, { port }] of listeners) ports[name] = port;
    if (config.unixSocket !== undefined) {
      const server = redis.ports.serveUnix(path.resolve(config.unixSocket));
      listeners.set("redisUnix", { port: 0, server });
      // A core gets its connections from the supervisor.
      if (config.core === undefined) await listenOnPath(server, config.unixSocket, config.unixSocketMode);
    }
    await node.listen({ plain: announced("redis"), tls: announced("redisTls") });
    if (cluster !== undefined) ports["grpc"] = cluster.port;
    Object.assign(ports, await apis.listen());
    for (const [name, { server }] of apis.open) listeners.set(name, { port: ports[name]!, server });
    node.openPorts = {
      redis: announced("redis", config.core !== undefined),
      redisTls: announced("redisTls", config.core !== undefined),
      dynamodb: announced("dynamodb", config.core !== undefined),
      manager: ports["manager"],
    };
    traffic.start("manager" in ports);
    void servePasswordResets(node, config.dataDir, logger, stopping.signal);
    scrubber.start();
    repair.follow(node);
    router.cluster.announce(announced("router", config.core !== undefined) ?? 0);
    rehearsal = rehearse(node, surroundings, stopping.signal);
  } catch (error) {
    // Report why the node could not start, not a later error of the cleanup.
    await stop().catch(() => undefined);
    throw repair.explain(error);
  }
  const { manager } = ports;
  const scheme = certificates !== undefined && apisUseTls(config) ? "https" : "http";
  // Without a password, the console serves only this machine, by a local name.
  const host = /^(?:0\.0\.0\.0|::)$/.test(config.host) ? "localhost" : config.host;
  const consoleUrl = manager === undefined ? undefined : `${scheme}://${addressOf(host, manager)}/`;
  const failed = node.failed.then((error) => repair.explain(error));
  const stopForGood = (): Promise<void> => {
    repair.stop();
    return stop();
  };
  const drain = async (): Promise<void> => {
    await Promise.all([apis.close(), redis.drain()]);
    if (node.whyNotReady() === undefined) await node.access.audit.flush();
  };
  const controls = controlsOf(node);
  return {
    ports,
    consoleUrl,
    controls,
    stop: stopForGood,
    failed,
    stopRequested,
    node,
    metrics,
    listeners,
    drain,
  };
}

async function loadTracer(
  { otlpEndpoint, traceOneIn: oneIn, nodeId }: ServerConfig,
  logger: Logger,
): Promise<OtlpTracer | undefined> {
  if (otlpEndpoint === undefined) return undefined;
  const { OtlpTracer } = await import("./traces/otlp-tracer.js");
  return new OtlpTracer({
    endpoint: new URL(otlpEndpoint),
    oneIn,
    nodeId,
    version: VERSION,
    logger,
  });
}

function mirrorOf(
  node: FullNode,
  router: NodeRouter,
  { config, logger }: Surroundings,
): CatalogMirror | undefined {
  const url = mirrorUrlOf(config.catalogMirror);
  if (url === undefined) return undefined;
  const open = () => openMirror(config.catalogMirror);
  return new CatalogMirror({
    open,
    name: url.name,
    engine: node.shards.catalog.routes,
    describer: router.cluster,
    logger,
  });
}

/** Opens the data directory, and assembles a node on it. */
async function openNode(
  surroundings: Surroundings,
  openStorage: OpenStorage,
  repair: Repair,
  shutdown: () => void,
): Promise<FullNode> {
  const { config, logger } = surroundings;
  const { nodeId, fsync, dataDir } = config;
  const { cacheBytes, writeBufferBytes } = memoryShares(config);
  const users = configuredUsers(config, logger);
  warnOfMisplacedCheckpoints(dataDir, logger);
  const reserve = new DiskReserve(dataDir, logger);
  const damaged = (error: Error): void => repair.stoppedBy(error);
  const options = { directory: dataDir, nodeId, fsync, cacheBytes, writeBufferBytes, damaged };
  const isDiskFull = reserve.prepareStart();
  const storage = await repair.open(() => openStorage({ ...options, isDiskFull }));
  try {
    const standby = standbyStateOf(storage, config, surroundings.mayFollow);
    const disk = await diskOf({ storage, repair, reserve }, surroundings, openStorage);
    const isClosed = disk.start.kind === "member" && disk.start.isAlone && grpcPortOf(config, true) === "off";
    const withPeers = isClosed && config.core !== undefined ? withPrivatePeers(config) : config;
    const network =
      standby === undefined ? await loadNetwork(withPeers, disk.start, surroundings) : undefined;
    return realNode(surroundings, { config: withPeers, disk, network, standby, users }, shutdown);
  } catch (error) {
    await storage.close();
    throw error;
  }
}

/** Finds out to which cluster the directory belongs. With --join, this waits until a cluster has added the node. */
async function diskOf(
  { storage, repair, reserve }: { storage: Storage; repair: Repair; reserve: DiskReserve },
  surroundings: Surroundings,
  openStorage: OpenStorage,
): Promise<NodeDisk> {
  const { config, logger, clock } = surroundings;
  const level = new NodeLevel(storage, logger);
  const start = await clusterStart(config, {
    ...surroundings,
    storage,
    level,
    returnsTo: repair.returnsTo,
    isStopping: repair.isStopping,
    loadIntroduce: () => loadIntroduce(config, clock),
    openMeetingPort: meetingPortOf(config, surroundings),
    async checkStart(isAlone) {
      // A wait for other nodes follows. A signal during the check must end it, too.
      if (!isAlone) repair.watchSignals();
      // Core 1 has started with the same settings.
      if (coreOf(config.nodeId) > 1) return;
      await checkStart(config, isAlone, (alone) =>
        startServer(alone, logger.child({}, { level: "silent" }), openStorage),
      );
    },
  });
  const readSpace = (): Promise<DiskReading> => readDisk(config.dataDir);
  const keepReserve = (reading: DiskReading): void => reserve.adjust(reading, storage.memory().memtableBytes);
  return { storage, level, start, readSpace, keepReserve, damage: () => repair.state };
}

function monitored(
  node: FullNode,
  metrics: Metrics,
  askCores: AskCores | undefined,
): Pick<MetricsServerOptions, "metrics" | "probes" | "pages"> {
  return {
    metrics: askCores ? { contentType: metrics.contentType, text: () => metricsOfCores(askCores) } : metrics,
    probes: {
      whyUnhealthy: () => node.storageFailure?.message,
      whyNotReady: () => (askCores ? whyCoresAreNotReady(askCores) : node.whyNotReady()),
    },
    pages: { "/routes": () => routesPage(node.shards.catalog.routes.catalog) },
  };
}

/** Lowers the number of clients to fit the limit on open files, as Redis does. */
function clientsThatFit({ maxClients, dataDir }: ServerConfig, logger: Logger): number {
  const limit = openFilesLimit();
  const fitting = clientsWithin(limit, tablesIn(dataDir), maxClients);
  if (fitting < maxClients) {
    logger.warn(
      `max-clients is lowered from ${maxClients} to ${fitting}, because this process may open only ${limit} files: ` +
        "raise the limit (ulimit -n) to serve more",
    );
  }
  return fitting;
}
