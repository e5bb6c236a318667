// Defines the Prometheus metrics of the Redis adapter. Commands and error codes appear once they have occurred, because
// hundreds of empty histograms would slow down every scrape.
import type { Metrics, SeriesReader } from "../../observability/index";
import { memoryFigures, shownClients } from "../../adapters/redis/index";
import type { Command, RedisServer } from "../../adapters/redis/index";

export function addRedisMetrics(metrics: Metrics, redis: RedisServer): void {
  addCommandMetrics(metrics, redis);
  addConnectionMetrics(metrics, redis);
  addCheckpointMetrics(metrics, redis);
  addDiskMetrics(metrics, redis);
  metrics.gauges("basalt_memory_bytes", "Memory by owner, without overlaps", ["owner"], () => {
    const figures = memoryFigures(redis);
    return [
      [{ owner: "heap" }, figures.heapBytes],
      [{ owner: "external" }, figures.externalBytes],
      [{ owner: "block_cache" }, figures.blockCacheBytes],
      [{ owner: "memtables" }, figures.memtableBytes],
      [{ owner: "table_readers" }, figures.tableReaderBytes],
      [{ owner: "held_log" }, figures.heldLogBytes],
      [{ owner: "lua" }, figures.luaBytes],
    ];
  });
  metrics.gauges(
    "basalt_memory_within_bytes",
    "Parts of heap and external memory, by owner",
    ["owner"],
    () => {
      const figures = memoryFigures(redis);
      return [
        [{ owner: "hot_rows" }, figures.hotRowsBytes],
        [{ owner: "in_flight" }, figures.inFlightBytes],
        [{ owner: "clients" }, figures.clientBytes],
      ];
    },
  );
  metrics.gauge("basalt_memory_resident_bytes", "Resident memory of the process", () =>
    process.memoryUsage.rss(),
  );
  metrics.gauge("basalt_memory_peak_bytes", "Highest memory usage measured", () => redis.peakMemoryBytes);
  metrics.gauges("basalt_build_info", "Always 1; the labels name the versions", ["version", "node"], () => [
    [{ version: redis.version, node: process.versions.node }, 1],
  ]);
  metrics.gauge(
    "basalt_start_time_seconds",
    "Start time of the server, in seconds since 1970",
    () => redis.startedAtMs / 1000,
  );
}

function addCommandMetrics(metrics: Metrics, redis: RedisServer): void {
  /** Reads `value` from every command and subcommand, and leaves out those for which it is undefined. */
  const ofCommands =
    <T>(value: (command: Command) => T | undefined): SeriesReader<T> =>
    () =>
      redis.table.everyCommand.flatMap((command) => {
        const shown = value(command);
        return shown === undefined ? [] : [[{ command: command.name }, shown] as const];
      });
  const counted = (count: (command: Command) => number): SeriesReader<number> =>
    ofCommands((command) => {
      const occurred = command.callsTotal > 0 || command.rejectedTotal > 0;
      return occurred ? count(command) : undefined;
    });
  metrics.histograms(
    "basalt_redis_command_duration_seconds",
    "From the arrival of a command to the release of its reply",
    "microseconds",
    ofCommands(({ latencyUs }) => (latencyUs.count > 0 ? latencyUs : undefined)),
  );
  const labels = ["command"];
  metrics.totals(
    "basalt_redis_command_calls_total",
    "Commands that ran",
    labels,
    counted(({ callsTotal }) => callsTotal),
  );
  metrics.totals(
    "basalt_redis_command_failures_total",
    "Commands answered with an error",
    labels,
    counted(({ failedTotal }) => failedTotal),
  );
  metrics.totals(
    "basalt_redis_command_execution_seconds_total",
    "Execution time of commands, without the wait for their commit",
    labels,
    counted(({ executionUsTotal }) => executionUsTotal / 1e6),
  );
  metrics.totals(
    "basalt_redis_commands_rejected_total",
    "Commands refused before they ran",
    labels,
    counted(({ rejectedTotal }) => rejectedTotal),
  );
  metrics.totals("basalt_redis_errors_total", "Error replies", ["code"], () =>
    [...redis.accounting.errors.byCode].map(([code, count]) => [{ code }, count] as const),
  );
  metrics.total("basalt_redis_commands_total", "Commands received", () => redis.statistics.commandsTotal);
  metrics.total("basalt_redis_unknown_commands_total", "Commands with an unknown name", () => {
    return redis.unknownCommands.callsTotal;
  });
  metrics.total("basalt_redis_protocol_errors_total", "Connections closed because of invalid RESP", () => {
    return redis.protocolErrors.callsTotal;
  });
  metrics.total("basalt_redis_slow_commands_total", "Commands added to the slow log", () => {
    return redis.accounting.slowLog.addedTotal;
  });
  metrics.total("basalt_redis_keyspace_hits_total", "Key lookups that found the key", () => {
    return redis.statistics.keyspaceHitsTotal;
  });
  metrics.total("basalt_redis_keyspace_misses_total", "Key lookups that did not find the key", () => {
    return redis.statistics.keyspaceMissesTotal;
  });
}

function addConnectionMetrics(metrics: Metrics, redis: RedisServer): void {
  const { statistics } = redis;
  metrics.gauge("basalt_redis_connections", "Open connections", () => shownClients(redis).length);
  metrics.gauge("basalt_redis_connections_max", "Limit on open connections", () => redis.maxClients);
  metrics.total("basalt_redis_connections_total", "Connections accepted", () => statistics.connectionsTotal);
  metrics.total("basalt_redis_connections_rejected_total", "Connections refused because of the limit", () => {
    return statistics.rejectedConnectionsTotal;
  });
  metrics.total("basalt_redis_input_bytes_total", "Bytes received", () => statistics.netInputBytesTotal);
  metrics.total("basalt_redis_output_bytes_total", "Bytes sent", () => statistics.netOutputBytesTotal);
  metrics.total("basalt_redis_reads_total", "Chunks received", () => statistics.readsTotal);
  metrics.total("basalt_redis_writes_total", "Writes to sockets", () => statistics.writesTotal);
}

function addCheckpointMetrics(metrics: Metrics, { checkpoints }: RedisServer): void {
  metrics.total("basalt_checkpoints_total", "Checkpoints made", () => checkpoints.savedTotal);
  metrics.total("basalt_checkpoint_failures_total", "Checkpoints that failed", () => checkpoints.failedTotal);
  metrics.gauge("basalt_checkpoint_running", "1 while a checkpoint is being made", () =>
    checkpoints.isRunning ? 1 : 0,
  );
  metrics.gauge(
    "basalt_checkpoint_last_time_seconds",
    "Time of the last checkpoint, in seconds since 1970",
    () => {
      return checkpoints.lastSavedAtSeconds;
    },
  );
  metrics.gauge(
    "basalt_checkpoint_last_duration_seconds",
    "Duration of the last checkpoint; -1 if there is none",
    () => {
      return checkpoints.lastDurationSeconds;
    },
  );
}

function addDiskMetrics(metrics: Metrics, { dataLimit, diskSpace, settings }: RedisServer): void {
  metrics.gauge(
    "basalt_redis_data_bytes",
    "Size of the Redis keys and their values, which max-data limits",
    () => dataLimit.usedBytes,
  );
  metrics.gauge(
    "basalt_redis_max_data_bytes",
    "The limit max-data; 0 if there is none",
    () => settings.maxDataBytes,
  );
  metrics.gauge("basalt_disk_free_bytes", "Free space on the disk of the data directory", () => {
    return diskSpace.freeBytes ?? NaN;
  });
  metrics.gauge("basalt_disk_min_free_bytes", "The limit min-free-disk", () => settings.minFreeDiskBytes);
  metrics.gauge(
    "basalt_disk_short",
    "1 while less disk space is free than min-free-disk; a leader then refuses commands that add data",
    () => (diskSpace.isShort ? 1 : 0),
  );
}
