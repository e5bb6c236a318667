// Loads the search addon, and declares its interface (native/src/search). All calls are synchronous and may take long, so only the
// threads of search/ make them. They throw errors for `asBasaltError`.

import type { ByteString } from "../base/index";
import { addonPath, loadAddonFile } from "./native-addon";

export type SqlValue = ByteString | number;

/** A connection to an SQLite file. A statement runs once for each set of its parameters, which follow one another in one list. */
export interface NativeDatabase {
  /** Several statements without parameters or results. */
  run(sql: string): void;
  /** All columns of all rows, in one list. */
  rows(sql: string, parameters: readonly SqlValue[] | Float64Array): SqlValue[];
  /** The same for columns of numbers. */
  numbers(sql: string, parameters: readonly SqlValue[] | Float64Array): Float64Array;
  /** Statements fail with SEARCH_TIMEOUT after this time. -1 ends the limit. */
  limit(ms: number): void;
  close(): void;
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
export interface NativeVectors {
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
  close(): void;
}

export interface SearchAddon {
  readonly Database: new (path: string) => NativeDatabase;
  readonly Vectors: new (options: VectorOptions) => NativeVectors;
  /** `language` is the name of a Snowball stemmer. */
  stem(language: string, word: ByteString): ByteString;
}

/** Throws BasaltError ADDON_MISSING. */
export function searchAddon(): SearchAddon {
  return loadAddonFile(addonPath("basalt_search"), "search", "libsqlite3-dev") as SearchAddon;
}
