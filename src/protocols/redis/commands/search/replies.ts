// Writes the replies of FT.SEARCH, FT.AGGREGATE and FT.HYBRID. They are flat lists in RESP2, and maps in RESP3.

import type { ByteString } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import { asText, countOfLines, isList, linesIn } from "../../../../database/search/index";
import type { Hit, Hits, SearchRequest, Value } from "../../../../database/search/index";
import { unpackStrings } from "../../../../storage/engine/index";
import { double, writeReply } from "../nested-replies";
import type { NestedReply } from "../nested-replies";
import type { SearchContext } from "./search-context";

const RESULTS_A_PART = 200;

/** Names and values, one after another. */
export function mapOf(pairs: readonly NestedReply[]): NestedReply {
  return (reply) => {
    reply.map(pairs.length / 2);
    for (const each of pairs) writeReply(reply, each);
  };
}

/** In RESP2, each result has `width` items. */
function* writeResults(
  { connection, reply }: SearchContext,
  { total, count, width }: Readonly<Record<"total" | "count" | "width", number>>,
  results: Iterable<ByteString | Readonly<Record<string, NestedReply | undefined>>>,
  profile: NestedReply | undefined,
): Steps {
  const isMap = connection.protocol === 3;
  if (isMap) {
    reply.map(profile === undefined ? 5 : 6);
    for (const each of ["attributes", [], "format", "STRING", "results"]) writeReply(reply, each);
    reply.array(count);
  } else {
    if (profile !== undefined) reply.array(2);
    reply.array(1 + count * width);
    reply.integer(total);
  }
  let written = 0;
  for (const result of results) {
    if (typeof result === "string") reply.bulk(result);
    else
      for (const each of isMap ? [{ ...result, values: [] }] : Object.values(result))
        if (each !== undefined) writeReply(reply, each);
    if (++written % RESULTS_A_PART !== 0) continue;
    yield (resume) => connection.sendPart(resume);
    yield "pause";
  }
  if (isMap) for (const each of ["total_results", total, "warning", []]) writeReply(reply, each);
  if (profile !== undefined)
    for (const each of isMap ? ["profile", profile] : [profile]) writeReply(reply, each);
}

export function writeHits(
  context: SearchContext,
  { total, hits }: Hits,
  request: SearchRequest,
  profile?: NestedReply,
): Steps {
  const { withScores = false, withPayloads = false, withSortKeys = false } = request;
  const hasContent = request.returned?.length !== 0;
  const resultOf = ({
    key,
    score,
    sortValue,
    content = "",
  }: Hit): Record<string, NestedReply | undefined> => {
    const [payload = "", ...fields] = unpackStrings(content);
    const sortKey =
      sortValue === null ? null : (typeof sortValue === "number" ? "#" : "$") + asText(sortValue);
    return {
      id: key,
      score: withScores ? (reply) => reply.double(score) : undefined,
      payload: withPayloads ? (payload === "" ? null : payload.slice(1)) : undefined,
      sortkey: withSortKeys ? sortKey : undefined,
      extra_attributes: hasContent ? mapOf(fields) : undefined,
    };
  };
  const width = 1 + [withScores, withPayloads, withSortKeys, hasContent].filter(Boolean).length;
  const areKeys = width === 1 && context.connection.protocol === 2;
  const results = areKeys ? hits.map(({ key }) => key) : mapped(hits, resultOf);
  return writeResults(context, { total, count: hits.length, width }, results, profile);
}

/** With a cursor, the reply is a pair of the rows and its id. */
export function* writeRows(
  context: SearchContext,
  lines: Uint8Array,
  cursor: number | undefined,
  profile?: NestedReply,
): Steps {
  const { reply } = context;
  const count = countOfLines(lines);
  if (cursor !== undefined) reply.array(2);
  const results = mapped(linesIn(lines), (row) => ({ extra_attributes: rowReply(row) }));
  yield* writeResults(context, { total: count, count, width: 1 }, results, profile);
  if (cursor !== undefined) reply.integer(cursor);
}

/** The reply of FT.HYBRID. */
export function writeFused({ reply }: SearchContext, lines: Uint8Array, total: number, ms: number): void {
  const results = Array.from(linesIn(lines), (row) => rowReply(row));
  writeReply(reply, { total_results: total, results, warnings: [], execution_time: double(ms) });
}

function rowReply(row: unknown): NestedReply {
  const shown = (value: Value): NestedReply =>
    isList(value) ? value.map(shown) : value === null ? null : asText(value);
  return mapOf((row as [ByteString, Value][]).flat().map(shown));
}

function* mapped<Item, Result>(items: Iterable<Item>, map: (item: Item) => Result): Generator<Result> {
  for (const item of items) yield map(item);
}
