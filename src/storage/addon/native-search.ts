// Loads the search addon, and declares its interface (native/src/search). All calls are synchronous and may take long, so the
// node's own thread makes them only under a `limit`. They throw errors for `asBasaltError`.

import type { ByteString } from "../../base/primitives/index";
import { addonPath, loadAddonFile } from "./native-addon";

export type SqlValue = ByteString | number;

/** A connection to an SQLite file, for one thread at a time. A statement runs once for each set of its parameters, which follow one another in one list. */
export interface NativeDatabase {
  /** With this number, a constructor on another thread makes a second user of the same connection. */
  handle(): number;
  /** The connection ends with its last user. Later calls throw SEARCH_CLOSED. */
  close(): void;
  /** Several statements without parameters or results. */
  run(sql: string): void;
  /** All columns of all rows, in one list. */
  rows(sql: string, parameters: readonly SqlValue[] | Float64Array): SqlValue[];
  /** The same for columns of numbers. */
  numbers(sql: string, parameters: readonly SqlValue[] | Float64Array): Float64Array;
  /**
   * Replaces tokens of a document, in memory until `flush`. A long document comes in parts: first all old ones, then the new ones. Takes
   * and returns the position of the last token so far. native/src/search/text/posting-writer.h describes the texts.
   */
  post(
    id: number,
    old: ByteString,
    oldLength: number,
    added: ByteString,
    length: number,
    position: number,
  ): number;
  /** Call this within a transaction. */
  flush(): void;
  unflushedBytes(): number;
  cachedBytes(): number;
  /**
   * The rising ids of the candidates that have any of the tokens, and then their scores. `scoring` has the number of variants, then
   * saturation, constant, slope, whether frequencies are ignored, the rarities and the weights (text/posting-reader.h).
   */
  matches(
    tokens: readonly ByteString[],
    scoring: Float64Array,
    candidates: Float64Array | undefined,
  ): Float64Array;
  /**
   * The same for the `wanted` highest scores and their ties, followed by the number of all matches. `longest` is the place of the token
   * with the most documents.
   */
  bestMatches(
    tokens: readonly ByteString[],
    scoring: Float64Array,
    longest: number,
    wanted: number,
  ): Float64Array;
  /** 1 for each document in which one token of each group stands with at most `slop` other words between them. */
  areClose(
    groups: readonly (readonly ByteString[])[],
    ids: Float64Array,
    slop: number,
    isInOrder: boolean,
  ): Uint8Array;
  /**
   * Calls fail with SEARCH_TIMEOUT after this time, and with SEARCH_REFUSED if their result needs more memory. With `avoidsDisk`, the
   * time also ends at a page that is neither in SQLite's cache nor in the system's. -1 ends the limits.
   */
  limit(ms: number, bytes?: number, avoidsDisk?: boolean): void;
}

export const NUMBER_TYPES = ["FLOAT32", "FLOAT16", "BFLOAT16", "INT8", "UINT8"] as const;

export interface VectorOptions {
  readonly dimensions: number;
  /** A position in NUMBER_TYPES. */
  readonly type: number;
  /** The distance is the squared Euclidean one. Otherwise it is 1 minus the inner product. */
  readonly isEuclidean: boolean;
  /** Stored vectors count as if they had the length 1. */
  readonly isScaled: boolean;
  /** HNSW's M. With 0, there is no graph. */
  readonly links: number;
  /** HNSW's efConstruction. */
  readonly breadth: number;
  readonly threads: number;
  /** The file's path is the prefix and the generation. With an empty prefix, everything lies in memory. */
  readonly prefix: string;
  readonly generation: number;
  /** The vectors of the file that count. They are checked, and later ones are dropped. */
  readonly count: number;
}

/** Results are pairs of an id and a distance. A document is as near as its nearest vector. */
export interface NativeVectorReader {
  /** The ids are rising. Leaves out those without a vector. */
  distances(query: Float32Array, ids: Float64Array): Float64Array;
  /** Measures the documents that begin in these slots of the file, and leaves out those beyond the limit. */
  scan(query: Float32Array, from: number, to: number, limit: number): Float64Array;
  /** Follows the graph to `count` vectors, which may belong to fewer documents. `allowed` is rising. */
  nearest(
    query: Float32Array,
    count: number,
    breadth: number,
    timeoutMs: number,
    allowed: Float64Array | undefined,
  ): Float64Array;
  /** Later calls throw SEARCH_CLOSED. */
  close(): void;
}

/** The vectors of one field, by the ids of their documents. */
export interface NativeVectors extends NativeVectorReader {
  /** With this handle, a constructor on another thread makes a reader of this moment. */
  pin(): number;
  unpin(handle: number): void;
  /** The generation; all vectors, the living ones, those that the graph has passed; 1 if a renewal is due; the bytes in memory and on disk. */
  figures(): Float64Array;
  /** The ids must be new and must not fall. One may repeat. The vectors follow one another. */
  add(ids: Float64Array, vectors: Uint8Array): void;
  remove(ids: Float64Array): void;
  /** The ids are rising. */
  keepOnly(ids: Float64Array): void;
  /** Puts at most this many further vectors into the graph. Until then, each search compares them all. */
  link(most: number): void;
  /** If a renewal is due, copies this many vectors into the next generation. */
  renew(most: number): void;
  /** Throws SEARCH_DAMAGED unless the vectors in these slots have their checksums. */
  check(from: number, to: number): void;
  sync(): void;
  /** These concern the graph. Its file is not checked. */
  save(path: string): void;
  load(path: string): void;
}

export interface SearchAddon {
  readonly Database: new (pathOrHandle: string | number) => NativeDatabase;
  readonly Vectors: { new (options: VectorOptions): NativeVectors; new (handle: number): NativeVectorReader };
  /** `language` is the name of a Snowball stemmer. */
  stem(language: string, word: ByteString): ByteString;
  /** All that the calling thread has read into SQLite's caches under a `limit` with `avoidsDisk`. */
  bytesReadAvoidingDisk(): number;
}

/** Node keeps a loaded addon, but finding it again costs more than a short query. */
const loaded: { addon?: SearchAddon } = {};

/** Throws BasaltError ADDON_MISSING. */
export function searchAddon(): SearchAddon {
  loaded.addon ??= loadAddonFile(addonPath("basalt_search"), "search", "libsqlite3-dev") as SearchAddon;
  return loaded.addon;
}
