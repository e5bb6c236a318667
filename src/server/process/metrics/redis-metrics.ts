// Defines the Prometheus metrics of the Redis adapter. Commands and error codes appear once they have occurred, because
// hundreds of empty histograms would slow down every scrape.
import { byLabel } from "../../../base/observability/index";
import type { Metrics, Series } from "../../../base/observability/index";
import { memoryFigures, shownClients } from "../../../protocols/redis/index";
import type { Command, RedisServer } from "../../../protocols/redis/index";
import { addSearchMetrics } from "./search-metrics";

export function addRedisMetrics(metrics: Metrics, redis: RedisServer): void {
  const { statistics, checkpoints, diskSpace, settings } = redis;
  const { dataLimit } = redis.database;
  addCommandMetrics(metrics, redis);
  addMemoryMetrics(metrics, redis);
  addSearchMetrics(metrics, () => redis.search.figures);
  metrics.add("basalt_redis_", {
    connections: ["Open connections", () => shownClients(redis).length],
    connections_max: ["Limit on open connections", () => settings.maxClients],
    connections_total: ["Connections accepted", () => statistics.connectionsTotal],
    connections_rejected_total: [
      "Connections refused because of the limit",
      () => statistics.rejectedConnectionsTotal,
    ],
    connections_evicted_total: [
      "Connections ended because of maxmemory-clients, or because their pipelines were too long",
      () => statistics.evictedClientsTotal,
    ],
    client_memory_bytes: [
      "Memory that clients hold, which maxmemory-clients limits",
      () => redis.clientMemory.totalBytes,
    ],
    input_bytes_total: ["Bytes received", () => statistics.netInputBytesTotal],
    output_bytes_total: ["Bytes sent", () => statistics.netOutputBytesTotal],
    reads_total: ["Chunks received", () => statistics.readsTotal],
    writes_total: ["Writes to sockets", () => statistics.writesTotal],
    data_bytes: ["Size of the Redis keys and their values, which max-data limits", () => dataLimit.usedBytes],
    max_data_bytes: ["The limit max-data; 0 if there is none", () => settings.maxDataBytes],
  });
  metrics.add("basalt_", {
    checkpoints_total: ["Checkpoints made", () => checkpoints.savedTotal],
    checkpoint_failures_total: ["Checkpoints that failed", () => checkpoints.failedTotal],
    checkpoint_running: ["1 while a checkpoint is being made", () => checkpoints.isRunning],
    checkpoint_last_time_seconds: [
      "Time of the last checkpoint, in seconds since 1970",
      () => checkpoints.lastSavedAtSeconds,
    ],
    checkpoint_last_duration_seconds: [
      "Duration of the last checkpoint; -1 if there is none",
      () => checkpoints.lastDurationSeconds,
    ],
    disk_free_bytes: ["Free space on the disk of the data directory", () => diskSpace.freeBytes ?? NaN],
    disk_min_free_bytes: ["The limit min-free-disk", () => settings.minFreeDiskBytes],
    disk_short: [
      "1 while less disk space is free than min-free-disk; a leader then refuses commands that add data",
      () => diskSpace.isShort,
    ],
    build_info: [
      "Always 1; the labels name the versions",
      () => [[{ version: redis.program.version, node: process.versions.node }, 1]],
    ],
    start_time_seconds: [
      "Start time of the server, in seconds since 1970",
      () => redis.database.startedAtMs / 1000,
    ],
  });
}

function addMemoryMetrics(metrics: Metrics, redis: RedisServer): void {
  const owners = (): Series => {
    const figures = memoryFigures(redis);
    return byLabel("owner", {
      heap: figures.heapBytes,
      external: figures.externalBytes,
      block_cache: figures.blockCacheBytes,
      memtables: figures.memtableBytes,
      table_readers: figures.tableReaderBytes,
      held_log: figures.heldLogBytes,
      lua: figures.luaBytes,
      search: figures.searchBytes,
      sockets: figures.socketBytes,
    });
  };
  const parts = (): Series => {
    const { hotRowsBytes, inFlightBytes, clientBytes } = memoryFigures(redis);
    return byLabel("owner", { hot_rows: hotRowsBytes, in_flight: inFlightBytes, clients: clientBytes });
  };
  metrics.add("basalt_memory_", {
    bytes: ["Memory by owner, without overlaps", owners],
    within_bytes: [
      "Memory of hot rows, unapplied writes and clients; basalt_memory_bytes includes it",
      parts,
    ],
    resident_bytes: ["Resident memory of the process", () => process.memoryUsage.rss()],
    peak_bytes: ["Highest memory usage measured", () => redis.peakMemoryBytes],
  });
}

function addCommandMetrics(metrics: Metrics, redis: RedisServer): void {
  const { statistics, accounting, table } = redis;
  const counted = (count: (command: Command) => number) => (): Series =>
    table.everyCommand
      .filter(({ callsTotal, rejectedTotal }) => callsTotal > 0 || rejectedTotal > 0)
      .map((command) => [{ command: command.name }, count(command)]);
  metrics.addHistogram(
    "basalt_redis_command_duration_seconds",
    "From the arrival of a command to the release of its reply",
    "microseconds",
    () =>
      table.everyCommand
        .filter(({ latencyUs }) => latencyUs.count > 0)
        .map(({ name, latencyUs }) => [{ command: name }, latencyUs]),
  );
  metrics.add("basalt_redis_", {
    command_calls_total: ["Commands that ran", counted(({ callsTotal }) => callsTotal)],
    command_failures_total: ["Commands answered with an error", counted(({ failedTotal }) => failedTotal)],
    command_execution_seconds_total: [
      "Execution time of commands, without the wait for their commit",
      counted(({ executionUsTotal }) => executionUsTotal / 1e6),
    ],
    commands_rejected_total: [
      "Commands refused before they ran",
      counted(({ rejectedTotal }) => rejectedTotal),
    ],
    errors_total: ["Error replies", () => byLabel("code", Object.fromEntries(accounting.errors.byCode))],
    commands_total: ["Commands that were answered", () => statistics.commandsTotal],
    unknown_commands_total: ["Commands with an unknown name", () => redis.unknownCommands.callsTotal],
    protocol_errors_total: [
      "Connections closed because of invalid RESP",
      () => redis.protocolErrors.callsTotal,
    ],
    slow_commands_total: ["Commands added to the slow log", () => accounting.slowLog.addedTotal],
    keyspace_hits_total: ["Key lookups that found the key", () => statistics.keyspaceHitsTotal],
    keyspace_misses_total: ["Key lookups that did not find the key", () => statistics.keyspaceMissesTotal],
  });
}
