// MEMORY: reports the memory of the process (see src/protocols/redis/accounting/memory-figures.ts) and releases unused memory.
import { getHeapSpaceStatistics } from "node:v8";
import type { Steps } from "../../../../database/kv/index";
import { memoryFigures } from "../../accounting/memory-figures";
import type { MemoryFigures } from "../../accounting/memory-figures";
import { Access, Flags, Tips, evaluated, key, local } from "../../table/rows";
import type { Row } from "../../table/rows";
import { container } from "../introspection/containers";
import { usage } from "../keys/memory-usage";
import { double, writeReply } from "../nested-replies";
import { countAllKeys } from "./info-keyspace";
import { human } from "./info-state";
import { refreshLibraries } from "./server-commands";
import type { InfoContext } from "./server-commands";

/** MEMORY STATS: uses Redis's names for figures that mean the same, and adds Basalt's own. */
function* stats(context: InfoContext): Steps {
  const keyspace = (yield* countAllKeys(context)) ?? [];
  const keys = keyspace.reduce((sum, figures) => sum + figures.keys, 0);
  yield* refreshLibraries(context);
  writeStats(context, memoryFigures(context.server), keys);
}

function writeStats({ reply }: InfoContext, memory: MemoryFigures, keys: number): void {
  const { usedBytes, peakBytes, residentBytes, hotRowsBytes, blockCacheBytes, memtableBytes } = memory;
  const datasetBytes = hotRowsBytes + blockCacheBytes + memtableBytes;
  writeReply(reply, {
    "peak.allocated": peakBytes,
    "total.allocated": usedBytes,
    "replication.backlog": 0,
    "clients.slaves": 0,
    "clients.normal": memory.clientBytes,
    "cluster.links": 0,
    "aof.buffer": memory.inFlightBytes,
    "lua.caches": memory.scriptBytes,
    "functions.caches": memory.libraryBytes,
    "overhead.total": usedBytes - datasetBytes,
    "keys.count": keys,
    "keys.bytes-per-key": keys === 0 ? 0 : Math.floor(datasetBytes / keys),
    "dataset.bytes": datasetBytes,
    "heap.used": memory.heapBytes,
    "heap.committed": memory.heapCommittedBytes,
    external: memory.externalBytes,
    "block.cache": blockCacheBytes,
    memtables: memtableBytes,
    "table.readers": memory.tableReaderBytes,
    "hot.rows": hotRowsBytes,
    lua: memory.luaBytes,
    "in.flight": memory.inFlightBytes,
    "held.log": memory.heldLogBytes,
    resident: residentBytes,
    "fragmentation.bytes": residentBytes - usedBytes,
    "dataset.percentage": double((datasetBytes / usedBytes) * 100),
    "peak.percentage": double((usedBytes / peakBytes) * 100),
    fragmentation: double(residentBytes / usedBytes),
  });
}

function doctor({ reply, server }: InfoContext): void {
  const memory = memoryFigures(server);
  const findings: string[] = [];
  const { usedBytes, peakBytes, residentBytes, heapBytes, heapCommittedBytes, clientBytes } = memory;
  if (usedBytes * 1.5 < peakBytes) {
    findings.push(
      `Peak usage was ${human(peakBytes)}, present usage is ${human(usedBytes)}. The process may still hold the difference. MEMORY PURGE returns unused memory to the operating system.`,
    );
  }
  if (residentBytes > usedBytes * 1.6 && residentBytes - usedBytes > 256 * 1024 * 1024) {
    findings.push(
      `${human(residentBytes - usedBytes)} of resident memory belong to no known use. They are fragmentation, stacks and code.`,
    );
  }
  if (heapBytes > heapCommittedBytes * 0.95 && heapBytes > 256 * 1024 * 1024) {
    findings.push(`The JavaScript heap is nearly full (${human(heapBytes)}). Reduce --hot-rows-bytes.`);
  }
  if (clientBytes > usedBytes * 0.3) {
    findings.push(
      `Client buffers use ${human(clientBytes)}. Some clients do not read their replies, or send very long commands.`,
    );
  }
  const head = `Basalt uses ${human(usedBytes)}. Resident memory is ${human(residentBytes)}.`;
  const text = findings.length === 0 ? "No problems found." : findings.join("\n");
  reply.verbatim("txt", `${head}\n${text}\n`);
}

/** MEMORY MALLOC-STATS: the memory of V8's heap spaces, and the memory outside the heap. */
function mallocStats({ reply, server }: InfoContext): void {
  const line = (name: string, used: number, committed: number): string =>
    `${name.padEnd(28)} ${String(used).padStart(14)} ${String(committed).padStart(14)}\n`;
  const spaces = getHeapSpaceStatistics().map((space) =>
    line(space.space_name, space.space_used_size, space.space_size),
  );
  const memory = memoryFigures(server);
  const owners: readonly (readonly [string, number])[] = [
    ["external", memory.externalBytes],
    ["block_cache", memory.blockCacheBytes],
    ["memtables", memory.memtableBytes],
    ["table_readers", memory.tableReaderBytes],
    ["held_log", memory.heldLogBytes],
    ["lua", memory.luaBytes],
    ["search", memory.searchBytes],
    ["sockets", memory.socketBytes],
  ];
  const head = `${"owner".padEnd(28)} ${"used".padStart(14)} ${"committed".padStart(14)}\n`;
  reply.verbatim(
    "txt",
    [head, ...spaces, ...owners.map(([name, bytes]) => line(name, bytes, bytes))].join(""),
  );
}

function* purge({ reply, server }: InfoContext): Steps {
  yield (resume) => server.storage.releaseMemory(resume);
  server.sampler.forget();
  reply.ok();
}

export const MEMORY: Row<InfoContext> = container("memory", [
  local("stats", 2, [], stats, Tips.eachShard),
  local("doctor", 2, [], doctor, Tips.eachShard),
  local("malloc-stats", 2, [], mallocStats, Tips.eachShard),
  local("purge", 2, [], purge, Tips.allShards),
  evaluated("usage", -3, Flags.read, key(Access.inspect, 2), usage),
]);
