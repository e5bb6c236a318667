// Divides the memory of search among its uses. The node lends it from its hot rows while it has an index.
//
// Example, with 256 MiB (a quarter of `--memory 1GiB`) on four cores:
//
//   pages of SQLite and unwritten postings   3 threads × 42 MiB   all indexes of a thread share its part
//   queries on the threads                   128 MiB              one query may take all of it
//   contents of results on the node          128 MiB              these two are free again when the queries end
//
// Vectors and graphs are mapped files. The system keeps as much of them in memory as it can spare. Their lists in memory are borrowed from
// the hot rows in addition (replicas/node-indexes.ts).

import { availableParallelism } from "node:os";

const MIB = 1024 * 1024;
const LEAST_BYTES = 32 * MIB;
/** The largest answer of a shard must be possible with any budget. */
const LEAST_WORK_BYTES = 96 * MIB;

export interface SearchBudget {
  readonly bytes: number;
  /** Even a small machine has two, so that the build of one index does not slow all others. */
  readonly threads: number;
  /** Further slow queries wait for these. */
  readonly spareThreads: number;
  // Those of one thread.
  readonly cacheBytes: number;
  readonly unflushedBytes: number;
  readonly youngHeapBytes: number;
  /** For all queries together: once on the threads, and once on the node. */
  readonly workBytes: number;
}

export function searchBudget(given: number, cores = availableParallelism()): SearchBudget {
  const between = (least: number, wanted: number, most: number): number =>
    Math.max(least, Math.min(Math.floor(wanted), most));
  const bytes = Math.max(given, LEAST_BYTES);
  const threads = between(2, Math.min(cores - 1, bytes / (64 * MIB)), 8);
  const cacheBytes = Math.floor(bytes / 2 / threads);
  return {
    bytes,
    threads,
    cacheBytes,
    spareThreads: between(2, bytes / (128 * MIB), 8),
    unflushedBytes: between(2 * MIB, cacheBytes / 4, 8 * MIB),
    youngHeapBytes: between(12 * MIB, cacheBytes / 2, 96 * MIB),
    workBytes: Math.max(Math.floor(bytes / 2), LEAST_WORK_BYTES),
  };
}
