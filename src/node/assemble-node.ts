// Builds a node from a clock, a disk and a network. The server and all simulators call this function, so they run the same wiring.
//
//   adapters     Redis, ordered keys, tables
//   cluster      members, connections to other nodes        only with a network
//   shards       groups, transactions, catalog
//   Raft host
//
// Each part is built on those below it. A lower part reaches a higher one through `above`, once the node has started.
import { TableStore } from "../adapters/dynamodb/store/index";
import { OrderedStore } from "../adapters/grpc/ordered/index";
import { ALL_COMMANDS, CommandTable, RedisServer, UNMEASURED_DISK } from "../adapters/redis/index";
import type { DiskSpace, LiveSettings } from "../adapters/redis/index";
import { MOVE_SERVICE, snapshotLog, timeLog } from "../cluster/index";
import { NodeHost } from "../raft/host/index";
import { LeaderWaits, NodeReceipts, Operations, Receiver, plainRequest } from "../dispatch/index";
import { assert } from "../base/index";
import { orderedRangesOf } from "../routing/index";
import { AllKeysLock } from "../transactions/index";
import { Cluster } from "./cluster/cluster";
import { multiKeyCallsOf } from "./cluster/multi-key-calls";
import { NO_NETWORK } from "./cluster/lone-links";
import { newAccess } from "./node-access";
import { DiskSpaceMonitor } from "./disk-space-monitor";
import { Node } from "./node";
import type { NodeOptions } from "./node-options";
import { NodeShards } from "./node-shards";
import { configRewriter, parametersOf, settingsOf } from "./redis-config";
import { isReadableRow } from "./restored-rows";

interface Above {
  cluster?: Cluster | undefined;
  /** The same, or the control plane of a node without a network, once it is needed. */
  control?: Cluster | undefined;
  redis?: RedisServer;
  node?: Node;
}

/** The parts of `dispatch/` that all adapters share. */
interface Dispatch {
  readonly leaderWaits: LeaderWaits;
  readonly receiver: Receiver;
}

/** The levels of redis.log: debug, verbose, notice, warning. */
const SCRIPT_LOG_LEVELS = ["debug", "debug", "info", "warn"] as const;

/** The node does nothing until `start`. Throws a BasaltError if the options cannot work. The storage then stays open. */
export function assembleNode(machine: NodeOptions): Node {
  const above: Above = {};
  const host = newHost(machine, above);
  // Only the host reads the machine's wall clock, which may jump.
  const options = { ...machine, clock: host.time };
  const shards = newShards(host, options, above);
  try {
    const settings = settingsOf(options.config);
    const monitor = newDiskMonitor(settings, options, above);
    const diskSpace = monitor ?? UNMEASURED_DISK;
    const dispatch = newDispatch(shards, options);
    const newControl = (given: NodeOptions): Cluster | undefined =>
      (above.control = newCluster(shards, { diskSpace, ...dispatch }, given, above));
    const cluster = (above.cluster = newControl(options));
    // Nobody has asked a node that is alone to split its shards.
    const tuning = { balancer: { isOnAtFirst: false }, ...options.tuning };
    const loneControl = (): Cluster => newControl({ ...options, network: NO_NETWORK, tuning })!;
    const redis = (above.redis = newRedis(shards, cluster, { settings, diskSpace, ...dispatch }, options));
    const operations = newOperations(shards, redis, dispatch.receiver, options);
    const ordered = newOrdered(shards, operations, options);
    const tables = newTables(shards, operations, options);
    const access = newAccess(redis, operations, shards.times, options);
    const parts = { shards, monitor, cluster, loneControl, redis, operations, ordered, tables, access };
    return (above.node = new Node(parts, options));
  } catch (error) {
    shards.stop();
    throw error;
  }
}

function newHost(options: NodeOptions, above: Above): NodeHost {
  const { config, logger, clock, scheduler, random, disk, tuning } = options;
  return new NodeHost({
    nodeId: config.nodeId,
    storage: disk.storage,
    scheduler,
    clock,
    random: random.fork(),
    transport: { send: (batch) => above.cluster?.send(batch) },
    beforeWaiting: () => above.redis?.flushSockets(),
    snapshotEvent: snapshotLog(logger),
    timeEvent: timeLog(logger),
    diskRoom: {
      takesEntries: (group) => above.cluster?.space.takesEntries(group) ?? true,
      takesSnapshot: (node) => above.cluster?.space.takesSnapshot(node) ?? true,
    },
    failed: (error) => above.node?.storageFailed(error),
    ...tuning?.host,
  });
}

function newShards(host: NodeHost, options: NodeOptions, above: Above): NodeShards {
  const { scheduler, tuning } = options;
  return new NodeShards(host, options, {
    network: {
      request: (node, group, request, done) => {
        if (above.cluster === undefined) scheduler.atTurnEnd("evaluate", () => done({ kind: "notSent" }));
        else above.cluster.links.requestTransaction(node, group, request, done);
      },
    },
    moveNetwork: {
      request: (node, message, done) => {
        if (above.cluster === undefined) scheduler.atTurnEnd("evaluate", () => done({ kind: "notSent" }));
        else
          above.cluster.links.request(
            node,
            plainRequest(above.cluster.forwarder.clientOf(0), message, MOVE_SERVICE),
            done,
          );
      },
      broadcast: (message) => void above.cluster?.broadcast(message),
    },
    requests: () =>
      (above.redis?.statistics.commandsTotal ?? 0) + (above.node?.operations.requestsTotal ?? 0),
    isHeld: () => above.redis?.pause.isActive === true,
    elected: () => {
      above.control?.reporter.soon();
      above.control?.jobs.elected();
    },
    opened: (group) => {
      above.redis?.serve(group.evaluator);
      tuning?.opened?.(group);
    },
  });
}

function newDiskMonitor(
  settings: LiveSettings,
  { config, logger, scheduler, disk: { storage, readSpace, keepReserve } }: NodeOptions,
  above: Above,
): DiskSpaceMonitor | undefined {
  if (readSpace === undefined) return undefined;
  return new DiskSpaceMonitor({
    settings,
    minFreeBytes: config.minFreeDisk,
    read: readSpace,
    reclaim: () => storage.reclaimSpace(),
    unflushedBytes: () => storage.memory().memtableBytes,
    reclaimDeletions: () => storage.reclaimDeletions(),
    measured: (reading) => {
      keepReserve?.(reading);
      above.cluster?.space.measured();
    },
    scheduler,
    logger,
  });
}

function newDispatch(
  { placement }: NodeShards,
  { config, clock, scheduler, disk, tracer }: NodeOptions,
): Dispatch {
  return {
    leaderWaits: new LeaderWaits({ nodeId: config.nodeId, clock, scheduler, level: disk.level, placement }),
    receiver: new Receiver(new NodeReceipts({ placement, storage: disk.storage, scheduler }), tracer),
  };
}

function newCluster(
  { host, groups, placement, foundedCount, catalog, offers, moves, reports, times, transactions }: NodeShards,
  shared: Dispatch & { readonly diskSpace: DiskSpace },
  { config, logger, clock, scheduler, processNumber, processor, disk, network, tuning, tracer }: NodeOptions,
  above: Above,
): Cluster | undefined {
  if (network === undefined) return undefined;
  return new Cluster({
    ...{ config, logger, clock, scheduler, processNumber, tracer },
    ...disk,
    ...network,
    host,
    replicas: groups.all,
    sites: placement.all,
    otherLogs: () => groups.otherLogs,
    shards: foundedCount,
    catalog,
    offers,
    moves,
    moveBytes: tuning?.moves?.moveBytes,
    reports,
    times,
    troubles: () => above.node!.troubles,
    processor: processor ?? { busyMs: () => 0, spareCores: () => 0 },
    calls: () => multiKeyCallsOf(above.redis!),
    newLock: () => new AllKeysLock(above.redis!.coordinator!),
    isReadableRow: (key, value) => isReadableRow(above.redis!, key, value),
    readOnly: placement.readOnly,
    access: () => above.redis!.access,
    audit: (event) => above.node!.access.audit.record(event),
    traffic: () => above.node!.traffic,
    spread: (index) => above.node!.spread(index),
    balancerTuning: tuning?.balancer,
    transactions: transactions.router,
    ...shared,
    maxStandIns: tuning?.maxStandIns,
    failed: (error) => above.node?.fail(error),
  });
}

function newRedis(
  { first, groups, placement, transactions }: NodeShards,
  cluster: Cluster | undefined,
  {
    settings,
    diskSpace,
    leaderWaits,
  }: Dispatch & { readonly settings: LiveSettings; readonly diskSpace: DiskSpace },
  { config, logger, clock, scheduler, random, processNumber, disk, pool, redis, tuning, tracer }: NodeOptions,
): RedisServer {
  return new RedisServer({
    ...redis,
    evaluator: first.evaluator,
    placement,
    transactions: { processNumber, transport: transactions.router },
    level: disk.level,
    leaderWaits,
    tracer,
    storage: disk.storage,
    clock,
    scheduler,
    random: random.fork(),
    pool,
    table: new CommandTable(tuning?.commands?.(ALL_COMMANDS) ?? ALL_COMMANDS),
    settings,
    diskSpace: cluster?.space ?? diskSpace,
    parameters: parametersOf(config.core?.server ?? config, logger),
    rewriteConfig: configRewriter(config),
    configFile: config.configFile,
    setActiveExpiry: (active) => void (groups.expires = active),
    nodeId: config.nodeId,
    socketLayer: config.socketLayer,
    scriptLog: (level, text) => logger[SCRIPT_LOG_LEVELS[level]!]({ source: "script" }, text),
    ...(cluster !== undefined && { forwarder: cluster.forwarder, cluster: cluster.view, bus: cluster }),
  });
}

/** Operations share the coordinator of Redis, so that all attempts of this process have different numbers. */
function newOperations(
  { placement }: NodeShards,
  { coordinator, diskSpace: disks, forwarder, leaderWaits }: RedisServer,
  receiver: Receiver,
  { clock, scheduler, tracer }: NodeOptions,
): Operations {
  assert(coordinator !== undefined, "a node coordinates transactions");
  const forwarding = { leaderWaits, receipts: receiver.receipts, forwarder: forwarder?.nodes };
  const operations = new Operations({
    placement,
    coordinator,
    clock,
    scheduler,
    disks,
    tracer,
    ...forwarding,
  });
  receiver.operations = operations;
  return operations;
}

function newOrdered(
  { groups, catalog }: NodeShards,
  runner: Operations,
  { config, clock, scheduler, disk: { storage, level }, tuning }: NodeOptions,
): OrderedStore {
  return new OrderedStore({
    ...{ runner, storage, level, clock, scheduler },
    routes: () => orderedRangesOf(catalog.routes.catalog),
    ledGroups: () => ledGroupsOf(groups),
    retentionMs: config.versionRetention * 1000,
    rowsPerSecond: config.sweepRate,
    transactionLifeMs: tuning?.transactionLifeMs,
  });
}

function newTables(
  { groups, catalog, times: eras }: NodeShards,
  runner: Operations,
  { config, clock, scheduler, disk: { storage, level } }: NodeOptions,
): TableStore {
  return new TableStore({
    ...{ runner, storage, level, clock, scheduler, eras },
    catalog: () => catalog.routes.catalog,
    ledGroups: () => ledGroupsOf(groups),
    rowsPerSecond: config.sweepRate,
  });
}

function ledGroupsOf(groups: NodeShards["groups"]): readonly number[] {
  return groups.all.filter(({ evaluator }) => evaluator.available).map(({ group }) => group);
}
