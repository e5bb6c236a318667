// Finds the series whose labels match some filters, through the index of labels (storage/engine/label-rows.ts).
//
// 1. The index is read for all filters of the form `name=value` in turn, a page at a time. The first one that ends gives the candidates.
// 2. Each other filter is decided by the index, too, unless it has many more rows there.
// 3. The index may name incarnations that are gone, so the headers of the candidates are checked.
// 4. The candidates' own labels decide the remaining filters.
//
// So a query costs as much as its narrowest filter.
import type { ByteString } from "../../../../base/primitives/index";
import { allReady, isLive, loaded } from "../../../../database/kv/index";
import type { Page, Reader, ScanLimits, Steps } from "../../../../database/kv/index";
import {
  HEADER_KEY_PREFIX_BYTES,
  LABELS_SUB_KEY,
  Space,
  VALUE_HEADER_MAX_BYTES,
  VERSION_BYTES,
  ValueType,
  databaseRange,
  decodeValueHeader,
  elementPrefix,
  labelRange,
  labelledBy,
  versionBytes,
} from "../../../../storage/engine/index";
import type { RowRange, ValueHeader } from "../../../../storage/engine/index";
import { ARGUMENTS_A_PART, eachInSteps } from "../many-arguments";
import { ROW_PAGE } from "../pages";
import { refusal } from "../refusals";
import { sorted } from "../sorted-sets/result-order";
import type { ResultSize } from "../sorted-sets/result-size";
import { Candidates, keyOf } from "./candidates";
import type { Incarnation } from "./candidates";
import { matchesAll } from "./label-filters";
import type { LabelFilter } from "./label-filters";
import { labelsOf, seriesError } from "./lookups";

/** A wide filter should cost little beside a narrow one. */
const FIRST_PAGE = { ...ROW_PAGE, maxRows: ARGUMENTS_A_PART } as const;
/** With `wants`, the rows of a page are slices of one string, which is faster. */
const INDEX_PAGE = { ...ROW_PAGE, wants: () => true } as const;
const HEADER_PAGE = { ...INDEX_PAGE, valuePrefixBytes: VALUE_HEADER_MAX_BYTES } as const;
/** Looking up one row costs about as much as scanning this many. */
const ROWS_A_LOOKUP = 5;
/** Longer names and values are in no index. */
const MAX_INDEXED_BYTES = 64 * 1024;

export interface LabelSearch {
  /** One for each group. */
  readonly views: readonly { readonly reader: Reader }[];
  /** The logical database. */
  readonly database: number;
  readonly size: ResultSize;
  /** Whether the search may check its candidates by a scan of all headers. */
  readonly mayScanHeaders: boolean;
}

export interface Match {
  readonly key: ByteString;
  readonly reader: Reader;
}

/** Reads the rows that the index has for a filter. */
class FilterScan {
  /** Whether a series matches by having such a row, or by lacking one. Undefined if the index cannot tell. */
  readonly wantsRow: boolean | undefined;
  readonly found: Incarnation[] = [];
  private readonly ranges: RowRange[];

  constructor(
    private readonly reader: Reader,
    database: number,
    readonly filter: LabelFilter,
  ) {
    const { isNegated, name, values } = filter;
    this.wantsRow = !values.has("") ? !isNegated : values.size === 1 ? isNegated : undefined;
    this.ranges = [...values]
      .filter((value) => name.length + value.length <= MAX_INDEXED_BYTES)
      .map((value) => labelRange(database, name, value === "" ? undefined : value));
  }

  get isDone(): boolean {
    return this.ranges.length === 0;
  }

  /** Returns the keys of the next page's rows. */
  *turnPage(limits: ScanLimits): Steps<readonly ByteString[]> {
    const range = this.ranges.pop();
    if (range === undefined) return [];
    const { keys, next }: Page = yield* loaded(() => this.reader.scan(range.lower, range.upper, limits));
    if (next !== undefined) this.ranges.push({ lower: next, upper: range.upper });
    return keys;
  }
}

/** In the order of their keys. */
export function* matchingSeries(
  search: LabelSearch,
  filters: readonly LabelFilter[],
): Steps<readonly Match[]> {
  if (!filters.some(isMatcher)) throw seriesError("please provide at least one matcher");
  const found: Match[] = [];
  for (const { reader } of search.views) {
    const database = reader.database(search.database);
    const scans = filters.map((filter) => new FilterScan(reader, database, filter));
    const narrowest = yield* narrowestOf(scans, search.size);
    let candidates: readonly Incarnation[] = narrowest.found;
    const undecided: LabelFilter[] = [];
    for (const scan of scans) {
      const kept = scan === narrowest ? candidates : yield* decidedBy(scan, candidates);
      if (kept === undefined) undecided.push(scan.filter);
      else candidates = kept;
    }
    candidates = yield* existingOf(reader, database, candidates, search.mayScanHeaders);
    if (undecided.length > 0) candidates = yield* withLabels(reader, database, candidates, undecided);
    yield* eachInSteps(candidates, (candidate) => found.push({ key: keyOf(candidate), reader }));
  }
  return yield* sorted(found, (one, other) => (one.key < other.key ? -1 : 1));
}

function isMatcher({ isNegated, values }: LabelFilter): boolean {
  return !isNegated && !values.has("");
}

/** Counts memory that the command keeps until it ends. */
export function charge(size: ResultSize, kept: ByteString): void {
  if (!size.add(kept)) throw refusal(size.error.slice("ERR ".length));
}

function* narrowestOf(scans: readonly FilterScan[], size: ResultSize): Steps<FilterScan> {
  const matchers = scans.filter(({ filter }) => isMatcher(filter));
  for (;;) {
    for (const scan of matchers) {
      for (const key of yield* scan.turnPage(
        scan.found.length < ROW_PAGE.maxRows ? FIRST_PAGE : INDEX_PAGE,
      )) {
        charge(size, key);
        scan.found.push(labelledBy(key));
      }
      if (scan.isDone) return scan;
      yield "pause";
    }
  }
}

/** The candidates that pass the filter. Undefined if their own labels are the cheaper way to tell. */
function* decidedBy(
  scan: FilterScan,
  all: readonly Incarnation[],
): Steps<readonly Incarnation[] | undefined> {
  if (scan.wantsRow === undefined || all.length < FIRST_PAGE.maxRows) return undefined;
  const candidates = yield* Candidates.of(all);
  const mark = (found: Incarnation): void => candidates.mark(found, 0, found.length - VERSION_BYTES, found);
  yield* eachInSteps(scan.found, mark);
  for (let rows = 0; !scan.isDone; rows += INDEX_PAGE.maxRows) {
    if (rows > all.length * ROWS_A_LOOKUP) return undefined;
    for (const key of yield* scan.turnPage(INDEX_PAGE)) mark(labelledBy(key));
    yield "pause";
  }
  return yield* candidates.thatAre(scan.wantsRow);
}

function* existingOf(
  reader: Reader,
  database: number,
  all: readonly Incarnation[],
  mayScan: boolean,
): Steps<readonly Incarnation[]> {
  const candidates = yield* Candidates.of(all);
  const isScanned = mayScan && all.length >= HEADER_PAGE.maxRows;
  if (!isScanned || !(yield* scanHeaders(reader, database, candidates))) {
    for (const part of partsOf(yield* candidates.thatAre(false))) {
      const keys = part.map(keyOf);
      const headers = yield* loaded(() => allReady(keys.map((key) => reader.header(database, key))));
      headers.forEach((header, at) => {
        if (header?.type === ValueType.timeSeries)
          candidates.mark(keys[at]!, 0, keys[at]!.length, versionOf(header));
      });
      yield "pause";
    }
  }
  return yield* candidates.thatAre(true);
}

/** Marks the candidates that are alive. Returns false if it has given up, because most keys are no candidates. */
function* scanHeaders(reader: Reader, database: number, candidates: Candidates): Steps<boolean> {
  const { lower, upper } = databaseRange(Space.header, database);
  let rows = 0;
  for (
    let next: ByteString | undefined = lower;
    next !== undefined && candidates.markedCount < candidates.all.length;
  ) {
    if (rows > candidates.markedCount * ROWS_A_LOOKUP) return false;
    const from: ByteString = next;
    const page: Page = yield* loaded(() => reader.scan(from, upper, HEADER_PAGE));
    page.keys.forEach((row, at) => {
      const header = decodeValueHeader(page.values[at]!);
      if (header.type === ValueType.timeSeries && isLive(reader, header))
        candidates.mark(row, HEADER_KEY_PREFIX_BYTES, row.length, versionOf(header));
    });
    rows += page.keys.length;
    next = page.next;
    yield "pause";
  }
  return true;
}

function versionOf({ versionMs, versionCounter }: ValueHeader): ByteString {
  return versionBytes(versionMs, versionCounter);
}

function* withLabels(
  reader: Reader,
  database: number,
  candidates: readonly Incarnation[],
  filters: readonly LabelFilter[],
): Steps<Incarnation[]> {
  const kept: Incarnation[] = [];
  for (const part of partsOf(candidates)) {
    const rows = part.map(
      (each) => elementPrefix(database, keyOf(each), each.slice(-VERSION_BYTES)) + LABELS_SUB_KEY,
    );
    const labels = yield* loaded(() => allReady(rows.map((row) => reader.get(row))));
    kept.push(...part.filter((_, at) => matchesAll(filters, labelsOf(labels[at] ?? ""))));
    yield "pause";
  }
  return kept;
}

/** The rows of a part are loaded together. */
export function* partsOf<Item>(items: readonly Item[]): Generator<readonly Item[]> {
  for (let from = 0; from < items.length; from += ARGUMENTS_A_PART)
    yield items.slice(from, from + ARGUMENTS_A_PART);
}
