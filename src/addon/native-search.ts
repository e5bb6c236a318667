// Loads the search addon, and declares its interface (native/src/search). All calls are synchronous and may take long, so only the
// threads of search/ make them. They throw errors for `asBasaltError`.

import type { ByteString } from "../base/index";
import { addonPath, loadAddonFile } from "./native-addon";

export type SqlValue = ByteString | number;

interface Shareable {
  /** With this number, a constructor on another thread makes a second user of the same native object. */
  handle(): number;
  /** The native object ends with its last user. Later calls throw SEARCH_CLOSED. */
  close(): void;
}

/** A connection to an SQLite file, for one thread at a time. A statement runs once for each set of its parameters, which follow one another in one list. */
export interface NativeDatabase extends Shareable {
  /** Several statements without parameters or results. */
  run(sql: string): void;
  /** All columns of all rows, in one list. */
  rows(sql: string, parameters: readonly SqlValue[] | Float64Array): SqlValue[];
  /** The same for columns of numbers. */
  numbers(sql: string, parameters: readonly SqlValue[] | Float64Array): Float64Array;
  /** For each occurrence of each phrase in the FTS5 table `tokens`: the id of its row, and perhaps its position. */
  occurrences(phrases: readonly ByteString[], withPositions: boolean): Float64Array;
  /** Statements fail with SEARCH_TIMEOUT after this time. -1 ends the limit. */
  limit(ms: number): void;
}

export interface VectorOptions {
  readonly dimensions: number;
  /** The distance is the squared Euclidean one. Otherwise it is 1 minus the inner product. */
  readonly isEuclidean: boolean;
  /** HNSW's M. With 0, there is no graph. */
  readonly links: number;
  /** HNSW's efConstruction. */
  readonly breadth: number;
  readonly threads: number;
}

/** The vectors of one field, by the ids of their documents. Results are pairs of an id and a distance. */
export interface NativeVectors extends Shareable {
  /** The ids must be new. Their vectors follow one another in `vectors`. */
  add(ids: Float64Array, vectors: Float32Array): void;
  remove(ids: Float64Array): void;
  /** In any order. */
  ids(): Float64Array;
  /** Leaves out the ids without a vector. */
  distances(query: Float32Array, ids: Float64Array): Float64Array;
  /** Searches the graph, and may return more than `count`. `allowed` is sorted. */
  nearest(
    query: Float32Array,
    count: number,
    breadth: number,
    allowed: Float64Array | undefined,
  ): Float64Array;
  save(path: string): void;
  /** The file is not checked. */
  load(path: string): void;
}

export interface SearchAddon {
  readonly Database: new (pathOrHandle: string | number) => NativeDatabase;
  readonly Vectors: new (optionsOrHandle: VectorOptions | number) => NativeVectors;
  /** `language` is the name of a Snowball stemmer. */
  stem(language: string, word: ByteString): ByteString;
}

/** Node keeps a loaded addon, but finding it again costs more than a short query. */
const loaded: { addon?: SearchAddon } = {};

/** Throws BasaltError ADDON_MISSING. */
export function searchAddon(): SearchAddon {
  return (loaded.addon ??= loadAddonFile(
    addonPath("basalt_search"),
    "search",
    "libsqlite3-dev",
  ) as SearchAddon);
}
