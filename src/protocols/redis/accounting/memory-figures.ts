// Breaks down the memory of the process: V8's heap, memory outside the heap, Lua, and RocksDB's caches and memtables.
//
// Every byte is counted once in the sum. Hot rows, parser input and replies lie inside other figures, so
// their figures are shown separately and not added.
import { getHeapStatistics } from "node:v8";
import type { ServerWith } from "../table/context";
import { groupFigures } from "./group-figures";

type MeasuredServer = ServerWith<
  "clients" | "peakMemoryBytes" | "placement" | "sampler" | "scripts" | "search"
>;

export interface MemoryFigures {
  /** The part of V8's heap that is in use. */
  readonly heapBytes: number;
  readonly heapCommittedBytes: number;
  /** Buffers and other memory that Node holds outside the heap. */
  readonly externalBytes: number;
  readonly blockCacheBytes: number;
  readonly memtableBytes: number;
  readonly tableReaderBytes: number;
  /** Log entries kept in memory until they are applied. */
  readonly heldLogBytes: number;
  /** The Lua states of scripts and functions. */
  readonly luaBytes: number;
  /** The caches of search, and the heaps of its threads. */
  readonly searchBytes: number;
  /** Replies that the addon holds for clients that have not read them. */
  readonly socketBytes: number;
  /** The sum of heap, external memory, and that of Lua, search, sockets and RocksDB. */
  readonly usedBytes: number;
  readonly peakBytes: number;
  readonly residentBytes: number;

  // These are parts of the figures above.
  readonly hotRowsBytes: number;
  readonly inFlightBytes: number;
  readonly clientBytes: number;
  /** The code of scripts that the server remembers. */
  readonly scriptBytes: number;
  /** The code of function libraries. */
  readonly libraryBytes: number;
}

export function memoryFigures(server: MeasuredServer): MemoryFigures {
  const { scripts } = server;
  const { hotRowsBytes, inFlightBytes } = groupFigures(server.placement);
  const { storage: figures, residentBytes } = server.sampler.recent;
  const {
    used_heap_size: heapBytes,
    total_heap_size: heapCommittedBytes,
    external_memory: external,
  } = getHeapStatistics();
  const luaBytes = scripts.stateBytes;
  const { cacheBytes = 0, threadBytes = 0 } = server.search.figures ?? {};
  const searchBytes = cacheBytes + threadBytes;
  let [clientBytes, socketBytes] = [0, 0];
  for (const { countedBytes, peer } of server.clients.values()) {
    clientBytes += countedBytes;
    if (peer.buffersInAddon === true) socketBytes += peer.bufferedBytes;
  }
  const usedBytes =
    socketBytes +
    searchBytes +
    heapBytes +
    external +
    luaBytes +
    figures.blockCacheBytes +
    figures.memtableBytes +
    figures.tableReaderBytes +
    figures.heldLogBytes;
  server.peakMemoryBytes = Math.max(server.peakMemoryBytes, usedBytes);
  return {
    heapBytes,
    heapCommittedBytes,
    externalBytes: external,
    blockCacheBytes: figures.blockCacheBytes,
    memtableBytes: figures.memtableBytes,
    tableReaderBytes: figures.tableReaderBytes,
    heldLogBytes: figures.heldLogBytes,
    luaBytes,
    searchBytes,
    socketBytes,
    usedBytes,
    peakBytes: server.peakMemoryBytes,
    residentBytes,
    hotRowsBytes,
    inFlightBytes,
    clientBytes,
    scriptBytes: scripts.scriptBytes,
    libraryBytes: scripts.libraries.codeBytes,
  };
}
