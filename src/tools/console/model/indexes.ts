// The replies of FT.INFO and FT.SEARCH, as the page Search shows them.
import type { Tone } from "./states";

export interface SearchIndex {
  readonly name: string;
  /** Each with its type. */
  readonly fields: readonly string[];
  readonly documents: number;
  readonly state: readonly [Tone, string];
  /** Of the keys that the build has passed. */
  readonly builtShare: number;
  readonly diskBytes: number;
  readonly memoryBytes: number;
  readonly failures: number;
  /** The key and the reason. */
  readonly lastFailure: string | undefined;
}

export interface Found {
  readonly key: unknown;
  readonly score: number;
  readonly content: unknown;
}

/** Names and values follow one another. */
function recordOf(list: unknown): Readonly<Record<string, unknown>> {
  const items = list as readonly unknown[];
  return Object.fromEntries(
    items.flatMap((name, at) => (at % 2 === 0 ? [[String(name), items[at + 1]]] : [])),
  );
}

export function indexOf(reply: readonly unknown[]): SearchIndex {
  const info = recordOf(reply);
  const errors = recordOf(info["Index Errors"]);
  const bytesOf = (name: string): number => Number(info[name] ?? 0) * 2 ** 20;
  const failures = Number(info["hash_indexing_failures"]);
  const progress =
    Number(info["indexing"]) === 1 ? (["busy", "Building"] as const) : (["good", "Ready"] as const);
  return {
    name: String(info["index_name"]),
    fields: (info["attributes"] as unknown[])
      .map(recordOf)
      .map(({ attribute, type }) => `${String(attribute)} ${String(type)}`),
    documents: Number(info["num_docs"]),
    state: Number(info["indexing_paused"]) === 1 ? ["bad", "Paused: the disk is short of space"] : progress,
    builtShare: Number(info["percent_indexed"]),
    diskBytes: bytesOf("index_files_sz_mb"),
    memoryBytes: bytesOf("total_index_memory_sz_mb"),
    failures,
    lastFailure:
      failures === 0
        ? undefined
        : `${String(errors["last indexing error key"])}: ${String(errors["last indexing error"])}`,
  };
}

/** An index of which FT.INFO only returns an error. */
export function failedIndex(name: string, problem: string): SearchIndex {
  const figures = { documents: 0, builtShare: 1, diskBytes: 0, memoryBytes: 0, failures: 0 };
  return { name, fields: [], state: ["bad", "Failed"], lastFailure: problem, ...figures };
}

/** The reply must be one for WITHSCORES. */
export function foundOf([total, ...rest]: readonly unknown[]): { total: number; found: readonly Found[] } {
  const found = rest.flatMap((key, at) =>
    at % 3 === 0 ? [{ key, score: Number(rest[at + 1]), content: recordOf(rest[at + 2]) }] : [],
  );
  return { total: Number(total), found };
}
