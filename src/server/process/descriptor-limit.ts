// Computes how many clients fit into the process's limit on open files.
//
// Connections share this limit with RocksDB's table files. A table that cannot be opened counts as a failed disk, so
// clients must leave room for them. Node.js raises the soft limit to the hard limit when it starts, so no more can be
// gained here.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { namesIn } from "../../base/config/index";
import { SEGMENT_FILE } from "../../storage/engine/index";

/**
 * For log files, the tables of the Raft log (128), the metrics port with its connections, pipes, and future data
 * tables.
 */
const RESERVED_FILES = 512;
/** A compaction has its input and output tables open at the same time. */
const FILES_PER_TABLE = 2;

/** The process's limit on open files, or undefined if it is unknown. */
export function openFilesLimit(limits: () => string = readOwnLimits): number | undefined {
  try {
    const [, soft] = /^Max open files\s+(\S+)/m.exec(limits()) ?? [];
    return soft === undefined || !/^\d+$/.test(soft) ? undefined : Number(soft);
  } catch {
    return undefined;
  }
}

/** The number of tables and segments in the data directory. */
export function tablesIn(dataDirectory: string): number {
  const tables = namesIn(join(dataDirectory, "data")).filter((name) => name.endsWith(".sst"));
  return tables.length + namesIn(join(dataDirectory, "log")).filter((name) => SEGMENT_FILE.test(name)).length;
}

/** The number of clients to allow: `wanted`, or fewer if the limit requires it, but at least a quarter of the limit. */
export function clientsWithin(limit: number | undefined, tables: number, wanted: number): number {
  if (limit === undefined) return wanted;
  const left = limit - RESERVED_FILES - tables * FILES_PER_TABLE;
  return Math.min(wanted, Math.max(left, Math.floor(limit / 4), 1));
}

/** Each port of another API gets this many connections in any case. They come out of the reserve. */
const MIN_API_CONNECTIONS = 64;

/** The connections to allow on the ports of other APIs: as many as for Redis, if the limit has room for both. */
export function apiConnectionsWithin(limit: number | undefined, tables: number, maxClients: number): number {
  const left = clientsWithin(limit, tables, 2 * maxClients) - maxClients;
  return Math.min(maxClients, Math.max(left, MIN_API_CONNECTIONS));
}

function readOwnLimits(): string {
  return readFileSync("/proc/self/limits", "latin1");
}
