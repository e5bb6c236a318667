// Divides the memory budget of a node (`--memory`) between its caches. An option for a single cache overrides its part.
//
// Example, with 1 GiB:
//
//   write buffers   3 × 32 MiB   new rows, until they are flushed
//   hot rows        464 MiB      single rows that are used often; the fastest to read
//   block cache     464 MiB      blocks of 4 KiB from RocksDB's tables, their indexes and filters
//
// Nothing is allocated before it is used. The caches get less when the rest of the process needs it (memory-governor.ts).
import { totalmem } from "node:os";
import type { ServerConfig } from "../../../base/config/index";
import type { HeldLimit } from "../../../protocols/listeners/index";

const MIB = 2 ** 20;
/** Up to this many write buffers exist at a time. */
const WRITE_BUFFERS = 3;
/** Larger write buffers do not make writes faster. */
const MAX_WRITE_BUFFER_BYTES = 64 * MIB;
/** The largest cache of hot rows that `--hot-rows-bytes` accepts. */
const MAX_HOT_ROWS_BYTES = 2 ** 34;
const MAX_IN_FLIGHT_BYTES = 32 * MIB;
/** The entries of one command lie in one buffer, beside its effects. */
const MAX_FEED_BYTES = 1024 * MIB;
const [MIN_PORT_BYTES, MAX_PORT_BYTES] = [64 * MIB, 256 * MIB];
const WRITE_BUFFER_SHARE = 1 / 32;

type Share = "writeBufferBytes" | "hotRowsBytes" | "cacheBytes";

export function memoryShares(
  options: Pick<ServerConfig, "memory" | Share>,
  usableBytes = usableMemory(),
): Record<Share, number> {
  const { memory = defaultMemory(1, usableBytes) } = options;
  const writeBuffer = Math.min(MAX_WRITE_BUFFER_BYTES, wholeMebibytes(memory * WRITE_BUFFER_SHARE));
  const rest = memory - WRITE_BUFFERS * writeBuffer;
  const hotRows = Math.min(MAX_HOT_ROWS_BYTES, wholeMebibytes(rest / 2));
  const { writeBufferBytes = writeBuffer, hotRowsBytes = hotRows, cacheBytes = rest - hotRows } = options;
  return { writeBufferBytes, hotRowsBytes, cacheBytes };
}

/** The limit for writes that are not applied yet. Their buffers stay in memory for a while after that, so they take several times as much. */
export function inFlightShare({
  memory = defaultMemory(),
  maxInFlightBytes,
}: Pick<ServerConfig, "memory" | "maxInFlightBytes">): number {
  return maxInFlightBytes ?? Math.min(MAX_IN_FLIGHT_BYTES, wholeMebibytes(memory / 16));
}

/** The limit for the entries that large commands make for feeds, until they are applied. They, too, take several times as much. */
export function feedShare({ memory }: Pick<ServerConfig, "memory">): number {
  return Math.min(MAX_FEED_BYTES, wholeMebibytes((memory ?? defaultMemory()) / 8));
}

/** The limit for the requests that a port for gRPC or HTTP holds, and for its unread replies. */
export function portShare({ memory = defaultMemory() }: Pick<ServerConfig, "memory">): HeldLimit {
  const heldBytes = Math.max(MIN_PORT_BYTES, Math.min(MAX_PORT_BYTES, wholeMebibytes(memory / 4)));
  return { heldBytes, peakBytes: MAX_PORT_BYTES };
}

/** The part that search takes from the hot rows, while the node has an index. */
export function searchShare({ memory }: Pick<ServerConfig, "memory">): number {
  return wholeMebibytes((memory ?? defaultMemory()) / 4);
}

/** Half of the memory, divided between the nodes that share this machine. */
export function defaultMemory(nodes = 1, usableBytes = usableMemory()): number {
  return wholeMebibytes(usableBytes / 2 / nodes);
}

/** The memory of the machine, or of the container if that has a lower limit. */
function usableMemory(): number {
  const limit = process.constrainedMemory();
  return limit > 0 ? Math.min(totalmem(), limit) : totalmem();
}

function wholeMebibytes(bytes: number): number {
  return Math.max(1, Math.floor(bytes / MIB)) * MIB;
}
