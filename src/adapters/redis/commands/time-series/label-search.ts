// Finds the series whose labels match some filters, through the index of labels (storage/label-rows.ts).
//
// The index is read for all filters of the form `name=value` in turn, a page at a time. The first one that ends has the fewest series.
// Their own labels then decide. So a query costs as much as its narrowest filter.
import type { ByteString } from "../../../../base/index";
import { allReady, loaded } from "../../../../kv/index";
import type { Page, Reader, Steps } from "../../../../kv/index";
import {
  LABELS_SUB_KEY,
  ValueType,
  changedHeader,
  labelRange,
  labelledBy,
  versionBytes,
} from "../../../../storage/index";
import type { RowRange } from "../../../../storage/index";
import type { DataContext } from "../../table/data-context";
import { ARGUMENTS_A_PART } from "../many-arguments";
import { ROW_PAGE, eachLiveValue } from "../pages";
import { refusal } from "../refusals";
import { sorted } from "../sorted-sets/result-order";
import type { ResultSize } from "../sorted-sets/result-size";
import { elementsOf } from "../strings/string-values";
import type { StoredValue } from "../types/stored-value";
import { labelsOf, seriesError } from "./lookups";
import type { Labels } from "./lookups";

const INDEX_PAGE = { maxRows: ARGUMENTS_A_PART, maxBytes: ROW_PAGE.maxBytes } as const;
/** Each value of a list costs a scan. */
const MAX_LISTED_VALUES = 10_000;
/** Longer names and values are in no index. */
const MAX_FILTER_BYTES = 1024 * 1024;
const MAX_INDEXED_BYTES = 64 * 1024;

/** A series matches if its label has one of the values, or with `isNegated` if it has not. A missing label counts as empty. */
export interface LabelFilter {
  readonly name: ByteString;
  readonly values: ReadonlySet<ByteString>;
  readonly isNegated: boolean;
}

export interface Match extends StoredValue {
  readonly reader: Reader;
  /** As packed strings. */
  readonly labels: ByteString;
}

interface Candidate {
  readonly userKey: ByteString;
  /** Undefined if any incarnation will do. */
  readonly version: ByteString | undefined;
}

/** `name=value`, `name=(a,b)`, `name=`, and the same with `!=`. A value may stand in quotes. */
export function filterOf(text: ByteString): LabelFilter {
  const at = text.indexOf("=");
  const isNegated = text[at - 1] === "!";
  const [name, rest] = [text.slice(0, isNegated ? at - 1 : at), unquoted(text.slice(at + 1))];
  const isList = rest.startsWith("(");
  if (at < 0 || name === "" || text.length > MAX_FILTER_BYTES || (isList && !rest.endsWith(")")))
    throw seriesError("failed parsing labels");
  return { name, values: new Set(isList ? listedValues(rest.slice(1, -1)) : [rest]), isNegated };
}

/** A comma within quotes belongs to its value. */
function listedValues(list: ByteString): ByteString[] {
  const values: ByteString[] = [];
  for (let from = 0, to = 0; from <= list.length; from = to + 1) {
    const isQuoted = list[from] === '"' || list[from] === "'";
    to = list.indexOf(",", Math.max(from, isQuoted ? list.indexOf(list[from]!, from + 1) : 0));
    if (to < 0) to = list.length;
    if (values.push(unquoted(list.slice(from, to))) > MAX_LISTED_VALUES)
      throw seriesError(`a filter may list ${MAX_LISTED_VALUES} values`);
  }
  return values;
}

function unquoted(text: ByteString): ByteString {
  const isQuoted = text.length > 1 && (text[0] === '"' || text[0] === "'") && text.endsWith(text[0]);
  return isQuoted ? text.slice(1, -1) : text;
}

function matches(filters: readonly LabelFilter[], labels: Labels): boolean {
  return filters.every(({ isNegated, name, values }) => values.has(labels.get(name) ?? "") !== isNegated);
}

/** In the order of their keys. There is a view of each group. */
export function* matchingSeries(
  { connection }: DataContext,
  views: readonly { readonly reader: Reader }[],
  filters: readonly LabelFilter[],
  size: ResultSize,
): Steps<readonly Match[]> {
  const indexed = filters.filter(({ isNegated, values }) => !isNegated && !values.has(""));
  if (indexed.length === 0) throw seriesError("please provide at least one matcher");
  const found: Match[] = [];
  for (const { reader } of views) {
    // A transaction over several groups can lock and scan all headers, but no index.
    const candidates = yield* connection.isInTransaction
      ? allSeries(reader, connection.database, size)
      : fewestCandidates(reader, reader.database(connection.database), indexed, size);
    for (let from = 0; from < candidates.length; from += ARGUMENTS_A_PART) {
      for (const match of yield* seriesOf(
        reader,
        connection.database,
        candidates.slice(from, from + ARGUMENTS_A_PART),
      )) {
        if (!matches(filters, labelsOf(match.labels))) continue;
        charge(size, match.labels + match.header.rest);
        found.push(match);
      }
      yield "pause";
    }
  }
  return yield* sorted(found, (one, other) => (one.key < other.key ? -1 : 1));
}

/** Counts memory that the command keeps until it ends. */
export function charge(size: ResultSize, kept: ByteString): void {
  if (!size.add(kept)) throw refusal(size.error.slice("ERR ".length));
}

function* fewestCandidates(
  reader: Reader,
  database: number,
  filters: readonly LabelFilter[],
  size: ResultSize,
): Steps<readonly Candidate[]> {
  const scans = filters.map(({ name, values }) => ({
    ranges: [...values]
      .filter((value) => name.length + value.length <= MAX_INDEXED_BYTES)
      .map((value): RowRange => labelRange(database, name, value)),
    candidates: [] as Candidate[],
  }));
  for (;;) {
    for (const { candidates, ranges } of scans) {
      const range = ranges.pop();
      if (range === undefined) return candidates;
      const { keys, next }: Page = yield* loaded(() => reader.scan(range.lower, range.upper, INDEX_PAGE));
      for (const key of keys) {
        charge(size, key);
        candidates.push(labelledBy(key));
      }
      if (next !== undefined) ranges.push({ lower: next, upper: range.upper });
      else if (ranges.length === 0) return candidates;
      yield "pause";
    }
  }
}

function* allSeries(reader: Reader, logical: number, size: ResultSize): Steps<readonly Candidate[]> {
  const candidates: Candidate[] = [];
  yield* eachLiveValue(reader, logical, ROW_PAGE.maxRows, function* ({ header, key }) {
    if (header.type !== ValueType.timeSeries) return;
    charge(size, key);
    if (candidates.push({ userKey: key, version: undefined }) % ROW_PAGE.maxRows === 0) yield "pause";
  });
  return candidates;
}

/** The candidates that exist, with their labels. */
function* seriesOf(
  reader: Reader,
  logical: number,
  candidates: readonly Candidate[],
): Steps<readonly Match[]> {
  const database = reader.database(logical);
  const values = yield* loaded(() => {
    const headers = allReady(candidates.map(({ userKey }) => reader.header(database, userKey)));
    return typeof headers === "symbol"
      ? headers
      : candidates.flatMap(({ userKey, version }, at): StoredValue[] => {
          const header = headers[at];
          if (header?.type !== ValueType.timeSeries) return [];
          const isNamed =
            version === undefined || version === versionBytes(header.versionMs, header.versionCounter);
          return isNamed ? [{ database, key: userKey, header: changedHeader(header, {}) }] : [];
        });
  });
  const keys = values.map(({ header, key }) => elementsOf(database, key, header) + LABELS_SUB_KEY);
  const labels = yield* loaded(() => allReady(keys.map((key) => reader.get(key))));
  return values.map((value, at) => ({ ...value, reader, labels: labels[at] ?? "" }));
}
