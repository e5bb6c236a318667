// The reply of FT.INFO.

import { numberText, parseDefinition } from "../../../../database/search/index";
import type { Field, ListedIndex, SearchFigures, ShardInfo } from "../../../../database/search/index";
import type { NestedReply } from "../nested-replies";

/** Clients expect these figures, which describe structures that Basalt does not have. They are not a number. */
const UNMEASURED = [
  "num_terms",
  "inverted_sz_mb",
  "offset_vectors_sz_mb",
  "doc_table_size_mb",
  "key_table_size_mb",
  "bytes_per_record_avg",
  "offsets_per_term_avg",
  "offset_bits_per_record_avg",
];

function double(value: number): NestedReply {
  return (reply) => (Number.isNaN(value) ? reply.bulk("nan") : reply.double(value));
}

/** The flags follow the pairs in RESP2. */
function attributeOf(
  { source, name, type, weight, separator, vector, coordinates, phonetic, flags }: Field,
  protocol: number,
): NestedReply {
  const pairs = {
    identifier: source,
    attribute: name,
    type,
    ...(type === "TEXT" && { WEIGHT: protocol === 3 ? double(weight) : numberText(weight) }),
    ...(phonetic && { PHONETIC: phonetic.toLowerCase() }),
    ...(coordinates && { coord_system: coordinates }),
    ...(type === "TAG" && { SEPARATOR: separator }),
    ...(vector && {
      algorithm: vector.algorithm,
      data_type: vector.type,
      dim: vector.dimensions,
      distance_metric: vector.metric,
    }),
    ...(vector?.algorithm === "HNSW" && {
      M: vector.links,
      ef_construction: vector.buildBreadth,
      ef_runtime: vector.searchBreadth,
    }),
  };
  return protocol === 3 ? { ...pairs, flags } : [...Object.entries(pairs).flat(), ...flags];
}

export function infoOf(
  { name, words, aliases }: ListedIndex,
  shards: readonly ShardInfo[],
  protocol: number,
): NestedReply {
  const definition = parseDefinition(words);
  const sum = (figure: Exclude<keyof ShardInfo, "lastFailure" | "isPaused">): number =>
    shards.reduce((all, shard) => all + shard[figure], 0);
  const [failedKey = "N/A", problem = "N/A"] =
    shards.find(({ lastFailure }) => lastFailure !== undefined)?.lastFailure ?? [];
  return {
    index_name: name,
    index_options: definition.options,
    index_definition: {
      // go-redis reads the first three by their positions.
      key_type: definition.on,
      prefixes: definition.prefixes,
      default_score: double(definition.score),
      filter: definition.filter,
      default_language: definition.language,
      language_field: definition.languageField,
      score_field: definition.scoreField,
      payload_field: definition.payloadField,
    },
    attributes: definition.fields.map((field) => attributeOf(field, protocol)),
    aliases,
    num_docs: sum("documents"),
    max_doc_id: sum("lastId"),
    num_records: sum("words"),
    records_per_doc_avg: double(sum("words") / sum("documents")),
    index_files_sz_mb: double(sum("bytes") / 2 ** 20),
    vector_index_sz_mb: double(sum("vectorBytes") / 2 ** 20),
    total_index_memory_sz_mb: double(sum("memoryBytes") / 2 ** 20),
    ...Object.fromEntries(UNMEASURED.map((figure) => [figure, double(NaN)])),
    docs_indexed_total: sum("indexedTotal"),
    hash_indexing_failures: sum("failuresTotal"),
    indexing: Number(shards.some(({ builtShare }) => builtShare < 1)),
    percent_indexed: double(sum("builtShare") / shards.length),
    indexing_paused: Number(shards.some(({ isPaused }) => isPaused)),
    stopwords_list: definition.givenStopwords,
    "Index Errors": {
      "indexing failures": sum("failuresTotal"),
      "last indexing error": problem,
      "last indexing error key": failedKey,
      "background indexing status": shards.some(({ isPaused }) => isPaused)
        ? "paused: the disk is short of space"
        : "OK",
    },
  };
}

/** The section of INFO. It describes this node's replicas, and is empty until search is used. */
export function searchLines(figures: SearchFigures | undefined): readonly string[] {
  if (figures === undefined) return [];
  const { indexes } = figures;
  const count = (state: string): number => indexes.filter((index) => index.state === state).length;
  return Object.entries({
    number_of_indexes: new Set(indexes.map(({ name }) => name)).size,
    replicas_building: count("building"),
    replicas_paused: count("paused"),
    replicas_failed: count("failed"),
    memory_budget: figures.budgetBytes,
    used_memory_indexes: figures.cacheBytes,
    used_memory_threads: figures.threadBytes,
    used_memory_results: figures.resultBytes,
    used_disk: indexes.reduce((sum, { diskBytes }) => sum + diskBytes, 0),
    cursors: figures.cursors,
    total_queries_processed: figures.queriesTotal,
    total_query_errors: figures.failedQueriesTotal,
    total_query_timeouts: figures.timeoutsTotal,
    total_rebuilds: figures.rebuildsTotal,
  }).map(([name, value]) => `search_${name}:${value}`);
}
