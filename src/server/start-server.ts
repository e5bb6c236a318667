// Builds a node from its configuration. This is the only file that knows all components.
//
// The parts start in order: storage, Raft host, evaluator, sweeper, ports. They stop in reverse.
import { readFileSync } from "node:fs";
import { randomInt } from "node:crypto";
import * as path from "node:path";
import { SeededRandom, assert } from "../base/index";
import type { ServerConfig } from "../config/index";
import { Evaluator, EvaluatorStatistics, NodeMemory, Sweeper, SweeperStatistics } from "../kv/index";
import { startMetricsServer } from "../observability/index";
import type { Logger, MetricsServer } from "../observability/index";
import { NodeHost } from "../raft/host/index";
import { ALL_COMMANDS, CommandTable, RedisServer } from "../adapters/redis/index";
import { OutputBlockPool } from "../resp/index";
import {
  NodeLevel,
  RoutePlacement,
  ShardCatalog,
  ShardGroups,
  SlotOffers,
  TransactionGroups,
  clusterStart,
  completeRestoring,
  foundShards,
  routesPage,
  snapshotLog,
} from "../cluster/index";
import { loadAddon } from "../addon/index";
import { openNativeStorage } from "../storage/index";
import type { NativeStorageOptions, Storage } from "../storage/index";
import { Cluster } from "../node/cluster/cluster";
import type { ClusterStart, Replica } from "../cluster/index";
import { checkBeforeJoining } from "./join-check";
import { loadAskToJoin } from "./grpc-network";
import { DiskSpaceMonitor, readDisk } from "../node/disk-space-monitor";
import { clientsWithin, openFilesLimit, tablesIn } from "./descriptor-limit";
import { EventLoopScheduler, SystemClock } from "./event-loop";
import { memoryShares } from "./memory-budget";
import { nodeMetrics } from "./metrics/node-metrics";
import { whyNotReady } from "../node/readiness";
import {
  configRewriter,
  loadRedisTable,
  parametersOf,
  settingsOf,
  tellOfStoredSettings,
} from "../node/redis-config";
import { redisCertificates } from "./redis-tls";
import { configuredUsers, warnOfUnusedAccess } from "./redis-users";

/** It always exists. It holds the catalog, and all keys unless there are more groups. */
const DEFAULT_GROUP = 1;

/** The levels of redis.log: debug, verbose, notice, warning. */
const SCRIPT_LOG_LEVELS = ["debug", "debug", "info", "warn"] as const;

export interface RunningServer {
  /** Open ports by name. */
  readonly ports: Readonly<Record<string, number>>;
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

/** Tests pass `openStorage` to replace RocksDB. */
export async function startServer(
  given: ServerConfig,
  logger: Logger,
  openStorage: (options: NativeStorageOptions) => Storage = openNativeStorage,
): Promise<RunningServer> {
  const config = { ...given, maxClients: clientsThatFit(given, logger) };
  const clock = new SystemClock();
  const scheduler = new EventLoopScheduler();
  const memory = memoryShares(config);
  const users = configuredUsers(config, logger);
  const certificates = redisCertificates(config, clock, logger);
  const storage = openStorage({
    directory: config.dataDir,
    nodeId: config.nodeId,
    fsync: config.fsync,
    cacheBytes: memory.cacheBytes,
    writeBufferBytes: memory.writeBufferBytes,
  });
  let start: ClusterStart;
  let level: NodeLevel;
  try {
    level = new NodeLevel(storage, logger);
    const loadAsk = async () => {
      await checkBeforeJoining(config, (alone) =>
        startServer(alone, logger.child({}, { level: "silent" }), openStorage),
      );
      return loadAskToJoin(config, clock);
    };
    start = await clusterStart(config, { storage, level, clock, scheduler, logger, loadAskToJoin: loadAsk });
  } catch (error) {
    await storage.close();
    throw error;
  }
  const failed = signal<Error>();
  let failure: Error | undefined;
  // The host needs these, but they are built on top of it.
  const serving: {
    redis?: RedisServer;
    cluster?: Cluster | undefined;
    shards?: ShardCatalog;
    placement?: RoutePlacement;
    offers?: SlotOffers;
  } = {};
  const stopRequested = signal<void>();
  const host = new NodeHost({
    nodeId: config.nodeId,
    storage,
    scheduler,
    clock,
    random: new SeededRandom(randomInt(2 ** 47)),
    transport: { send: (batch) => serving.cluster?.send(batch) },
    beforeWaiting: () => serving.redis?.flushSockets(),
    snapshotEvent: snapshotLog(logger),
    diskRoom: {
      get takesEntries() {
        return serving.cluster?.space.takesEntries ?? true;
      },
      takesSnapshot: (node) => serving.cluster?.space.takesSnapshot(node) ?? true,
    },
    failed: (error) => {
      failure = error;
      serving.cluster?.halt();
      serving.shards?.stop();
      serving.offers?.stop();
      // Every unanswered command has received its error reply by now. Closing the server lets the sockets send them.
      const sent = serving.redis === undefined ? Promise.resolve() : serving.redis.close();
      void sent.finally(() => failed.settle(error));
    },
  });
  const processNumber = randomInt(2 ** 47);
  const founders = [...(start.kind === "founding" ? start.addresses : start.record.founders).keys()];
  const shardCount = start.kind === "founding" ? (config.shards ?? 1) : start.record.shards;
  const newRecord = start.kind === "member" && start.isRestoring === true ? start.record : undefined;
  const group = host.openGroup(DEFAULT_GROUP, founders, newRecord !== undefined);
  const shared = {
    storage,
    clock,
    scheduler,
    memory: new NodeMemory({ hotRowsBytes: memory.hotRowsBytes, maxInFlightBytes: config.maxInFlightBytes }),
    statistics: new EvaluatorStatistics(),
  };
  const evaluator = new Evaluator(group, shared);
  const leading = signal<number>();
  evaluator.onLeading = (term) => {
    if (!group.isAlone) logger.info({ term }, "this node leads");
    serving.placement?.leads(first);
    leading.settle(term);
  };
  const transactions = new TransactionGroups({
    ...shared,
    node: config.nodeId,
    placement: () => serving.placement,
    network: {
      request: (node, to, request, done) => {
        if (serving.cluster === undefined) scheduler.atTurnEnd("evaluate", () => done({ kind: "notSent" }));
        else serving.cluster.links.requestTransaction(node, to, request, done);
      },
    },
  });
  transactions.add(group, evaluator);
  group.listen(evaluator);
  const isHeld = (): boolean => serving.redis?.pause.isActive === true;
  const sweeperStatistics = new SweeperStatistics();
  const sweeping = { rowsPerSecond: config.sweepRate, isHeld, sweeperStatistics };
  const first: Replica = {
    group: DEFAULT_GROUP,
    raft: group,
    evaluator,
    get leader() {
      return group.leader;
    },
  };
  const shardGroups = new ShardGroups({
    ...shared,
    ...sweeping,
    first,
    host,
    transactions,
    opened: (replica) => serving.redis?.serve(replica.evaluator),
    leading: (replica) => serving.placement?.leads(replica),
  });
  // The first groups of a cluster are open before the first election. Those that were added later are in the directory.
  const foundedGroups = Array.from({ length: shardCount }, (_, at) => at + 1);
  const groupIds = [...new Set([...foundedGroups, ...storage.groups()])];
  shardGroups.add(
    groupIds.map((id) => ({ id, founders })),
    newRecord !== undefined,
  );
  const isAlone = start.kind === "member" && group.isAlone;
  if (isAlone) {
    host.start();
    const replayFailure = await Promise.race([leading.settled, failed.settled]);
    if (replayFailure instanceof Error) throw replayFailure;
    const { term, appliedIndex, persistedIndex } = group.status;
    logger.info({ term, appliedIndex, replayedFrom: persistedIndex }, "leading");
    if (newRecord !== undefined) {
      await completeRestoring({ storage, evaluator, group: DEFAULT_GROUP }, config.nodeId, newRecord);
      logger.info(
        { cluster: newRecord.clusterId },
        "this node has begun a new cluster with the data of a checkpoint",
      );
    }
  }

  const settings = settingsOf(config);
  const diskSpace = new DiskSpaceMonitor({
    settings,
    minFreeBytes: config.minFreeDisk,
    read: () => readDisk(config.dataDir),
    reclaim: () => storage.reclaimSpace(),
    reclaimDeletions: () => storage.reclaimDeletions(),
    measured: () => serving.cluster?.space.measured(),
    scheduler,
    logger,
  });
  const shards = (serving.shards = new ShardCatalog({ storage, scheduler, group: DEFAULT_GROUP, evaluator }));
  const placement = (serving.placement = new RoutePlacement(shards.routes, shardGroups.all, storage, shards));
  const offers = (serving.offers = new SlotOffers({
    sites: shardGroups.all,
    routes: shards.routes,
    writer: shards.writer,
    storage,
    scheduler,
    released: ({ group: id }, slots) => placement.release(id, slots),
  }));
  const followCatalog = (): void => {
    shardGroups.follow(shards.routes.catalog.groups);
    placement.refresh();
  };
  shards.routes.watch({ changed: followCatalog, replaced: followCatalog });
  let cluster: Cluster | undefined;
  try {
    const following = shards.start();
    if (isAlone) {
      await following;
      await foundShards(config, shards, storage, logger);
      await Promise.race([shardGroups.leading(), failed.settled]);
    }
    shardGroups.startSweepers();
    offers.start();
    const node = { config, start, storage, level, clock, scheduler, logger, processNumber };
    const groups = { replicas: shardGroups.all, shards: shardCount, catalog: shards, offers };
    const parts = { ...node, ...groups, host, diskSpace, transactions: transactions.router };
    cluster = serving.cluster = await Cluster.create({ ...parts, failed: failed.settle });
  } catch (error) {
    offers.stop();
    shards.stop();
    transactions.stop();
    host.stop();
    await storage.close();
    throw error;
  }

  const sweeper = new Sweeper(evaluator, {
    storage,
    scheduler,
    group: DEFAULT_GROUP,
    get rowsPerSecond() {
      return config.sweepRate / shardGroups.all.length;
    },
    isHeld,
    statistics: sweeperStatistics,
  });
  sweeper.start();

  await diskSpace.start();

  const ports: Record<string, number> = {};
  const redis = (serving.redis = new RedisServer({
    evaluator,
    placement,
    transactions: { processNumber, transport: transactions.router },
    level,
    storage,
    clock,
    scheduler,
    random: new SeededRandom(randomInt(2 ** 47)),
    pool: new OutputBlockPool(),
    table: new CommandTable(ALL_COMMANDS),
    settings,
    diskSpace: cluster?.space ?? diskSpace,
    parameters: parametersOf(config, logger),
    rewriteConfig: configRewriter(config),
    configFile: config.configFile,
    ...users,
    setActiveExpiry: (active) => void (sweeper.expires = shardGroups.expires = active),
    version: packageVersion(),
    nodeId: config.nodeId,
    dataDirectory: path.resolve(config.dataDir),
    shutdown: () => stopRequested.settle(),
    socketLayer: config.socketLayer,
    allocator: loadAddon().allocator,
    scriptLog: (level, text) => logger[SCRIPT_LOG_LEVELS[level]!]({ source: "script" }, text),
    ...(cluster !== undefined && { forwarder: cluster.forwarder, cluster: cluster.view, bus: cluster }),
  }));

  let metricsServer: MetricsServer | undefined;
  const stop = async (): Promise<void> => {
    await metricsServer?.close();
    await cluster?.leave(redis);
    await redis.close();
    diskSpace.stop();
    sweeper.stop();
    shardGroups.stop();
    offers.stop();
    shards.stop();
    transactions.stop();
    host.stop();
    await cluster?.stop();
    // The end of this turn may still request rows. Storage must stay open until then; closing it drops the requests.
    await new Promise<void>((resolve) => scheduler.atTurnEnd("send", resolve));
    await storage.close();
    // The disk failed during the shutdown. The caller must not take this for a clean exit.
    if (failure !== undefined) throw failure;
  };
  try {
    loadRedisTable(config, redis);
    redis.start();
    tellOfStoredSettings(redis, logger);
    warnOfUnusedAccess(config, redis, logger);
    if (config.routerMetricsPort !== "off") {
      metricsServer = await startMetricsServer({
        host: config.host,
        port: config.routerMetricsPort,
        metrics: nodeMetrics({
          storage,
          host,
          group,
          shards: shardGroups.all,
          evaluator,
          sweeper,
          redis,
          cluster,
        }),
        probes: {
          whyUnhealthy: () => failure?.message,
          whyNotReady: () => whyNotReady(evaluator, cluster?.view) ?? shardGroups.whyNotReady(),
        },
        pages: { "/routes": () => routesPage(shards.routes.catalog) },
      });
      ports["routerMetrics"] = metricsServer.port;
    }
    if (config.redisPort !== "off") ports["redis"] = (await redis.listen(config.host, config.redisPort)).port;
    if (certificates !== undefined && config.redisTlsPort !== "off") {
      ports["redisTls"] = (await redis.listenTls(config.host, config.redisTlsPort, certificates)).port;
    }
    if (cluster !== undefined) {
      await cluster.listen(redis, { plain: ports["redis"], tls: ports["redisTls"] });
      ports["grpc"] = cluster.port;
      // Clients can connect by now. Until the cluster has a leader, they are told to try again.
      if (!isAlone) void cluster.connected().then((isMember) => isMember && host.start(), failed.settle);
    }
  } catch (error) {
    // Report why the node could not start, not a later error of the cleanup.
    await stop().catch(() => undefined);
    throw error;
  }
  return { ports, stop, failed: failed.settled, stopRequested: stopRequested.settled };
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

interface Signal<T> {
  readonly settled: Promise<T>;
  readonly settle: (value: T) => void;
}

function signal<T>(): Signal<T> {
  let settle: (value: T) => void = () => undefined;
  const settled = new Promise<T>((resolve) => {
    settle = resolve;
  });
  return { settled, settle };
}

/** Reads the version from package.json, three folders above this compiled file (`build/src/server`). */
function packageVersion(): string {
  const file = path.join(__dirname, "..", "..", "..", "package.json");
  const parsed: unknown = JSON.parse(readFileSync(file, "utf8"));
  assert(typeof parsed === "object" && parsed !== null && "version" in parsed, "package.json has a version");
  return String(parsed.version);
}
