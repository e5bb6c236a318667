// Gives the room search/ what it needs of a Redis server.

import type { Database } from "../../../../database/facade/index";
import type { PeerCalls } from "../../../../database/dispatch/index";
import { NO_CLIENT } from "../../../../database/kv/index";
import type { NodeMemory } from "../../../../database/kv/index";
import { SearchLoader } from "../../../../database/search/index";
import type { SearchLog } from "../../../../database/search/index";
import { pointsHere } from "../../keyspace/read-points";
import { Documents } from "./documents";

const NO_LOG: SearchLog = { info: () => undefined, warn: () => undefined };
const DEFAULT_BYTES = 256 * 1024 * 1024;

export interface SearchProcess {
  /** For the files of search indexes. Without it, they lie in memory and use no threads, as a simulation needs it. */
  readonly searchDirectory?: string;
  /** The memory for search, and the hot rows that give it up. */
  readonly searchBytes?: number;
  readonly memory?: NodeMemory;
  readonly log?: SearchLog;
}

export function searchOf(
  database: Database,
  process: SearchProcess,
  calls: PeerCalls | undefined,
): SearchLoader {
  const {
    searchDirectory: directory,
    searchBytes: memoryBytes = DEFAULT_BYTES,
    memory,
    log = NO_LOG,
  } = process;
  const loader = new SearchLoader({
    ...database.options,
    calls,
    directory,
    memoryBytes,
    memory,
    log,
    isStopped: () => database.isStopped,
    documentsOf: (reader, definition) => new Documents(reader, definition),
    pointAt: (site, time, done) => pointsHere(NO_CLIENT, [site], time, ([point]) => done(point)),
  });
  database.countIndexes = (state) =>
    loader.figures?.indexes.filter((index) => index.state === state).length ?? 0;
  return loader;
}
