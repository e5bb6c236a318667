// The sections of INFO that describe the present state: Server, Clients, Memory, Persistence, CPU, Storage.
import * as os from "node:os";
import * as path from "node:path";
import { shownClients } from "../../cluster/cores";
import { groupFigures } from "../../accounting/group-figures";
import { memoryFigures } from "../../accounting/memory-figures";
import type { MemoryFigures } from "../../accounting/memory-figures";
import type { ServerServices } from "../../table/context";
import { REDIS_VERSION } from "../../redis-version";
import { shownText } from "../../../../database/facade/index";

type Lines = readonly string[];

const SYSTEM = `${os.type()} ${os.release()} ${os.machine()}`;

export function serverLines(server: ServerServices): Lines {
  const nowMs = server.clock.wallMs();
  const uptimeSeconds = Math.max(0, Math.floor((nowMs - server.database.startedAtMs) / 1000));
  return [
    `redis_version:${REDIS_VERSION}`,
    "redis_git_sha1:00000000",
    "redis_git_dirty:0",
    `basalt_version:${server.program.version}`,
    `basalt_level:${server.level.current}`,
    `redis_mode:${server.settings.clusterMode ? "cluster" : "standalone"}`,
    `os:${SYSTEM}`,
    "arch_bits:64",
    `multiplexing_api:${server.ports.api}`,
    `node_version:${process.versions.node}`,
    `process_id:${server.cores?.processId ?? process.pid}`,
    "process_supervised:no",
    `run_id:${runId(server)}`,
    `tcp_port:${server.cores?.port ?? server.ports.port}`,
    `server_time_usec:${Math.floor(nowMs * 1000)}`,
    `uptime_in_seconds:${uptimeSeconds}`,
    `uptime_in_days:${Math.floor(uptimeSeconds / 86_400)}`,
    "hz:10",
    "configured_hz:10",
    `executable:${process.execPath}`,
    `config_file:${server.program.configFile === undefined ? "" : path.resolve(server.program.configFile)}`,
    `io_threads_active:${Math.min(1, server.settings.ioThreads)}`,
    ...(server.settings.unixSocket === ""
      ? []
      : [`listener1:name=unix,bind=${shownText(server.settings.unixSocket)}`]),
    `node_id:${server.nodeId}`,
    `cores:${server.cores?.count ?? 1}`,
    `data_directory:${server.program.dataDirectory}`,
  ];
}

/** 40 hexadecimal digits that differ each time the server starts. */
export function runId(server: ServerServices): string {
  const incarnation = server.storage.incarnation.toString(16).padStart(16, "0");
  const started = Math.floor(server.database.startedAtMs).toString(16).padStart(14, "0");
  return `${incarnation}${started}${process.pid.toString(16).padStart(10, "0")}`.slice(-40);
}

export function clientLines(server: ServerServices): Lines {
  let maxInput = 0;
  let maxOutput = 0;
  let blocked = 0;
  const clients = shownClients(server);
  for (const connection of clients) {
    if (connection.isBlocked) blocked++;
    maxInput = Math.max(maxInput, connection.parser.pendingBytes);
    maxOutput = Math.max(maxOutput, connection.replies.pendingBytes);
  }
  return [
    `connected_clients:${clients.length}`,
    "cluster_connections:0",
    `maxclients:${server.settings.maxClients}`,
    `client_recent_max_input_buffer:${maxInput}`,
    `client_recent_max_output_buffer:${maxOutput}`,
    `blocked_clients:${blocked}`,
    `tracking_clients:${server.tracking.clientCount}`,
    `pubsub_clients:${server.subscriptions.subscriberCount}`,
    `watching_clients:${groupFigures(server.placement).watchers}`,
    "clients_in_timeout_table:0",
  ];
}

export function memoryLines(server: ServerServices): Lines {
  const memory = memoryFigures(server);
  const { usedBytes, peakBytes, residentBytes } = memory;
  const both = (name: string, bytes: number): string[] => [
    `${name}:${bytes}`,
    `${name}_human:${human(bytes)}`,
  ];
  return [
    ...both("used_memory", usedBytes),
    ...both("used_memory_rss", residentBytes),
    ...both("used_memory_peak", peakBytes),
    `used_memory_peak_perc:${((usedBytes / peakBytes) * 100).toFixed(2)}%`,
    `used_memory_heap:${memory.heapBytes}`,
    `used_memory_heap_committed:${memory.heapCommittedBytes}`,
    `used_memory_external:${memory.externalBytes}`,
    `used_memory_block_cache:${memory.blockCacheBytes}`,
    `used_memory_memtables:${memory.memtableBytes}`,
    `used_memory_table_readers:${memory.tableReaderBytes}`,
    `used_memory_held_log:${memory.heldLogBytes}`,
    `used_memory_search:${memory.searchBytes}`,
    `used_memory_feeds:${server.feeds.memoryBytes}`,
    `used_memory_sockets:${memory.socketBytes}`,
    `used_memory_hot_rows:${memory.hotRowsBytes}`,
    `used_memory_in_flight:${memory.inFlightBytes}`,
    `used_memory_key_usage:${server.database.dataLimit.usageBytes}`,
    ...residentLines(server, memory),
    ...both("total_system_memory", server.sampler.recent.systemBytes),
    ...scriptLines(server, memory),
    ...both("used_data", server.database.dataLimit.usedBytes),
    ...both("maxmemory", server.settings.maxDataBytes),
    `maxmemory_policy:${server.settings.evictionPolicy}`,
    ...allocatorLines(server),
    `mem_fragmentation_ratio:${(residentBytes / usedBytes).toFixed(2)}`,
    `mem_fragmentation_bytes:${residentBytes - usedBytes}`,
    "mem_not_counted_for_evict:0",
    "mem_replication_backlog:0",
    "mem_clients_slaves:0",
    `mem_clients_normal:${memory.clientBytes}`,
    "mem_cluster_links:0",
    `mem_aof_buffer:${memory.inFlightBytes}`,
    `mem_allocator:${server.program.allocator?.name ?? "libc"}`,
    "active_defrag_running:0",
    "lazyfree_pending_objects:0",
  ];
}

/** With `used_memory`, these add up to the resident memory. */
function residentLines({ sampler }: ServerServices, memory: MemoryFigures): Lines {
  const { allocator, mappedBytes } = sampler.recent;
  const freeBytes = (allocator?.freeBytes ?? 0) + memory.heapCommittedBytes - memory.heapBytes;
  const restBytes = Math.max(0, memory.residentBytes - memory.usedBytes - mappedBytes);
  return [
    `resident_mapped_files:${mappedBytes}`,
    `resident_free:${Math.min(freeBytes, restBytes)}`,
    `resident_other:${Math.max(0, restBytes - freeBytes)}`,
  ];
}

function allocatorLines({ sampler }: ServerServices): Lines {
  const usage = sampler.recent.allocator;
  if (usage === undefined) return [];
  return [
    `allocator_allocated:${usage.allocatedBytes}`,
    `allocator_active:${usage.activeBytes}`,
    `allocator_resident:${usage.residentBytes}`,
  ];
}

/** Scripts and functions run in the same Lua states. So all of them count as those of EVAL. */
function scriptLines({ scripts }: ServerServices, memory: MemoryFigures): Lines {
  const { luaBytes, scriptBytes, libraryBytes } = memory;
  return [
    `used_memory_lua:${luaBytes}`,
    `used_memory_vm_eval:${luaBytes}`,
    `used_memory_lua_human:${human(luaBytes)}`,
    `used_memory_scripts_eval:${scriptBytes}`,
    `number_of_cached_scripts:${scripts.scriptCount}`,
    `number_of_functions:${scripts.libraries.functionCount}`,
    `number_of_libraries:${scripts.libraries.libraryCount}`,
    "used_memory_vm_functions:0",
    `used_memory_vm_total:${luaBytes}`,
    `used_memory_vm_total_human:${human(luaBytes)}`,
    `used_memory_functions:${libraryBytes}`,
    `used_memory_scripts:${scriptBytes + libraryBytes}`,
    `used_memory_scripts_human:${human(scriptBytes + libraryBytes)}`,
  ];
}

/** Every acknowledged write is synced. In Redis's terms this is an append-only file with `appendfsync always`. */
export function persistenceLines({ checkpoints, diskSpace, sampler, settings }: ServerServices): Lines {
  const { logBytes } = sampler.recent;
  return [
    "loading:0",
    "async_loading:0",
    `rdb_changes_since_last_save:${checkpoints.changesSinceLast}`,
    `rdb_bgsave_in_progress:${checkpoints.isRunning ? 1 : 0}`,
    `rdb_last_save_time:${checkpoints.lastSavedAtSeconds}`,
    `rdb_last_bgsave_status:${checkpoints.lastFailure === undefined ? "ok" : "err"}`,
    `rdb_last_bgsave_time_sec:${checkpoints.lastDurationSeconds}`,
    `rdb_current_bgsave_time_sec:${checkpoints.runningSeconds}`,
    `rdb_saves:${checkpoints.savedTotal}`,
    `last_checkpoint:${checkpoints.lastName}`,
    "aof_enabled:1",
    "aof_rewrite_in_progress:0",
    "aof_rewrite_scheduled:0",
    "aof_last_rewrite_time_sec:-1",
    "aof_current_rewrite_time_sec:-1",
    "aof_last_bgrewrite_status:ok",
    "aof_last_write_status:ok",
    ...(logBytes === undefined ? [] : [`aof_current_size:${logBytes}`]),
    "module_fork_in_progress:0",
    ...(diskSpace.freeBytes === undefined ? [] : [`disk_free_bytes:${diskSpace.freeBytes}`]),
    `disk_min_free_bytes:${settings.minFreeDiskBytes}`,
    `disk_is_short:${diskSpace.isShort ? 1 : 0}`,
  ];
}

export function cpuLines(): Lines {
  const { user, system } = process.cpuUsage();
  return [
    `used_cpu_sys:${(system / 1e6).toFixed(6)}`,
    `used_cpu_user:${(user / 1e6).toFixed(6)}`,
    "used_cpu_sys_children:0.000000",
    "used_cpu_user_children:0.000000",
  ];
}

export function storageLines(server: ServerServices): Lines {
  const { evaluator, storage } = server;
  const { hotRows, hotRowsBytes, inFlightBytes } = groupFigures(server.placement);
  return [
    `batches_total:${evaluator.statistics.batchesTotal}`,
    `operations_total:${evaluator.statistics.operationsTotal}`,
    `batch_bytes_total:${evaluator.statistics.bytesTotal}`,
    `in_flight_bytes:${inFlightBytes}`,
    `hot_rows:${hotRows}`,
    `hot_rows_bytes:${hotRowsBytes}`,
    ...Object.entries(storage.statistics()).map(([name, value]) => `${snakeCase(name)}:${value}`),
  ];
}

function snakeCase(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

/** A size in Redis's short form, such as 1.50M. */
export function human(bytes: number): string {
  if (bytes < 1024) return `${bytes}B`;
  const units = ["K", "M", "G", "T", "P"];
  let value = bytes / 1024;
  let unit = 0;
  for (; value >= 1024 && unit < units.length - 1; unit++) value /= 1024;
  return `${value.toFixed(2)}${units[unit]}`;
}
