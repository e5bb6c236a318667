// Query and Scan. `Limit` and the 1 MB count the items that are read. The filter comes afterwards.
import type { RowRange } from "../../../../storage/engine/index";
import { LEGACY_PARAMETERS, PARAMETERS, compile } from "../../expressions/compile";
import type { Compiled } from "../../expressions/compile";
import { EncodedJson } from "../../requests/body";
import { checkedItem } from "../../requests/items";
import { resourceName, tableNameOf } from "../../requests/names";
import { checked, flag, integer, json, oneOf, struct, violated, violation } from "../../requests/shapes";
import type { Json, Struct } from "../../requests/shapes";
import {
  Work,
  attributesOf,
  holds,
  invalid,
  invalidParameter,
  keyNamesOf,
  pathsOf,
  pickAttributes,
  project,
  projectedItem,
  readRange,
} from "../../store/index";
import type { Condition, Flow, Image, Index, Path, RangeItems, Table } from "../../store/index";
import { unlessStale } from "../call";
import type { Call } from "../call";
import { keyTestsOf, queryRange, rangeAfter, segmentRange } from "./ranges";
import { ConsumedCapacity, RETURN_CAPACITY, readUnits } from "./reports";

export const MAX_PAGE_BYTES = 1024 * 1024;
/** The length of a filter as JSON, times the items that it tests. */
const FILTER_BYTES_PER_TURN = 1024 * 1024;
/** A few milliseconds of comparisons. */
const FILTER_UNITS_PER_TURN = 4_000_000;
const MAX_SEGMENTS = 1_000_000;

const READ = {
  IndexName: resourceName,
  ...RETURN_CAPACITY,
  Select: oneOf("SPECIFIC_ATTRIBUTES", "COUNT", "ALL_ATTRIBUTES", "ALL_PROJECTED_ATTRIBUTES"),
  Limit: integer({ min: 1 }),
  ConsistentRead: flag,
  ExclusiveStartKey: json,
  ...PARAMETERS.projection,
  ...PARAMETERS.filter,
  ...LEGACY_PARAMETERS.projection,
};
const QUERY = struct({
  ...READ,
  Limit: integer(),
  ScanIndexForward: flag,
  ...PARAMETERS.keyCondition,
  ...LEGACY_PARAMETERS.query,
});
const SCAN = struct({
  ...READ,
  Segment: integer({ min: 0, max: MAX_SEGMENTS - 1 }),
  TotalSegments: integer({ min: 1, max: MAX_SEGMENTS }),
  ...LEGACY_PARAMETERS.scan,
});

/** A request whose table and index are known. */
interface Read extends Compiled {
  readonly request: Struct<typeof READ>;
  readonly table: Table;
  readonly index: Index | undefined;
}

export function* query(call: Call, body: Json): Flow<Json> {
  const name = tableNameOf(body);
  const request = checked(QUERY, body);
  if ((request.Limit ?? 1) < 1)
    throw violated([violation(undefined, "Limit", "Member must have value greater than or equal to 1")]);
  const compiled = compile(request, "FilterExpression", "KeyConditionExpression");
  if (compiled.keyCondition === undefined)
    throw invalid(
      "Either the KeyConditions or KeyConditionExpression parameter must be specified in the request.",
    );
  const tests = keyTestsOf(compiled.keyCondition);
  const read = yield* readOf(call, name, request, compiled);
  const source = read.index ?? read.table;
  const isReversed = request.ScanIndexForward === false;
  const range = remainder(read, queryRange(source, tests), isReversed);
  if (range === undefined)
    throw invalid("The provided starting key is outside query boundaries based on provided conditions");
  for (const [tested] of compiled.condition ? pathsOf(compiled.condition) : []) {
    if (!attributesOf(source.key).some((attribute) => attribute.name === tested)) continue;
    const filter = request.QueryFilter ? "QueryFilter" : "Filter Expression";
    throw invalid(`${filter} can only contain non-primary key attributes: Primary key attribute: ${tested}`);
  }
  return yield* answer(call, read, range, { isReversed, isInOneGroup: read.index?.kind !== "global" });
}

export function* scan(call: Call, body: Json): Flow<Json> {
  const name = tableNameOf(body);
  const request = checked(SCAN, body);
  const { Segment: segment, TotalSegments: segments } = request;
  const absent = "parameter is required but was not present in the request when";
  if (segment !== undefined && segments === undefined)
    throw invalid(`The TotalSegments ${absent} Segment parameter is present`);
  if (segment === undefined && segments !== undefined)
    throw invalid(`The Segment ${absent} parameter TotalSegments is present`);
  if ((segment ?? 0) >= (segments ?? 1))
    throw invalid(
      `The Segment parameter is zero-based and must be less than parameter TotalSegments: Segment: ${segment} is not less than TotalSegments: ${segments}`,
    );
  const read = yield* readOf(call, name, request, compile(request, "FilterExpression"));
  const range = remainder(read, segmentRange(read.index ?? read.table, segment, segments), false);
  if (range === undefined)
    throw invalid(
      `The provided starting key is invalid: Invalid ExclusiveStartKey. Please use ExclusiveStartKey with correct Segment. TotalSegments: ${segments} Segment: ${segment}`,
    );
  return yield* answer(call, read, range, { isReversed: false, isInOneGroup: false });
}

/** Throws a DynamoError unless the table has this index, and it can be read so. */
export function readableIndex(table: Table, name: string, isConsistent: boolean | undefined): Index {
  const index = table.indexes.find((each) => each.name === name);
  if (index === undefined) throw invalid(`The table does not have the specified index: ${name}`);
  if (index.isBackfilling) throw invalid(`Cannot read from backfilling global secondary index: ${name}`);
  if (index.kind === "global" && isConsistent === true)
    throw invalid("Consistent reads are not supported on global secondary indexes");
  return index;
}

function* readOf(call: Call, name: string, request: Read["request"], compiled: Compiled): Flow<Read> {
  const { Select: select, IndexName: indexName } = request;
  const { projection } = compiled;
  if (select === "SPECIFIC_ATTRIBUTES" && projection === undefined)
    throw invalid(
      "Must specify the AttributesToGet or ProjectionExpression when choosing to get SPECIFIC_ATTRIBUTES",
    );
  if (select !== undefined && select !== "SPECIFIC_ATTRIBUTES" && projection !== undefined) {
    const field = request.AttributesToGet ? "AttributesToGet" : "ProjectionExpression";
    throw invalid(
      `Cannot specify the ${field} when choosing to get ${select === "COUNT" ? "only the Count" : select}`,
    );
  }
  if (select === "ALL_PROJECTED_ATTRIBUTES" && indexName === undefined)
    throw invalid("ALL_PROJECTED_ATTRIBUTES can be used only when Querying using an IndexName");
  const table = yield* call.table(name, "read");
  const index = indexName === undefined ? undefined : readableIndex(table, indexName, request.ConsistentRead);
  const read = { ...compiled, request, table, index };
  if (index?.kind === "global" && index.projection !== "ALL" && select === "ALL_ATTRIBUTES")
    throw invalidParameter(
      `Select type ALL_ATTRIBUTES is not supported for global secondary index ${index.name} because its projection type is not ALL`,
    );
  checkProjected(read);
  return read;
}

function unprojected(table: Table, index: Index, paths: readonly Path[]): readonly string[] {
  const projected = [...keyNamesOf(table, index), ...index.included];
  return [...new Set(paths.map(([name]) => name))].filter((name) => !projected.includes(name));
}

function remainder(read: Read, range: RowRange, isReversed: boolean): RowRange | undefined {
  const start = read.request.ExclusiveStartKey;
  return start === undefined ? range : rangeAfter(range, read, checkedItem(start), isReversed);
}

/** A local index gets the attributes that it does not project from the table. */
export function needsWholeItems(
  { table, index, projection = [], condition }: Omit<Read, "request">,
  wantsAll = false,
): boolean {
  if (index?.kind !== "local" || index.projection === "ALL") return false;
  const paths = [...projection, ...(condition ? pathsOf(condition) : [])];
  return wantsAll || unprojected(table, index, paths).length > 0;
}

/** A global one cannot. Throws a DynamoError if it lacks any. */
export function checkProjected({ table, index, projection = [] }: Omit<Read, "request">): void {
  if (index?.kind !== "global" || index.projection === "ALL") return;
  const lacking = unprojected(table, index, projection);
  if (lacking.length > 0)
    throw invalidParameter(`Global secondary index ${index.name} does not project [${lacking.join(", ")}]`);
}

function* answer(
  call: Call,
  read: Read,
  range: RowRange,
  order: { readonly isReversed: boolean; readonly isInOneGroup: boolean },
): Flow<Json> {
  const { request, table, index, condition } = read;
  const fetchesItems = needsWholeItems(read, request.Select === "ALL_ATTRIBUTES");
  const found = yield* readRange(call, {
    table: { name: table.name, id: table.id },
    indexId: index?.id ?? null,
    fetchesItems,
    ...range,
    ...order,
    maxItems: request.Limit ?? Infinity,
    maxBytes: MAX_PAGE_BYTES,
  });
  const { images, bytes, isCut }: RangeItems = unlessStale(found);
  const matches = condition ? yield* filtered(call, images, condition) : images;
  const capacity = new ConsumedCapacity(request.ReturnConsumedCapacity);
  capacity.add(table.name, readUnits(bytes, request.ConsistentRead, index));
  if (fetchesItems) {
    const fetched = images.reduce((sum, { size }) => sum + readUnits(size, request.ConsistentRead).table, 0);
    capacity.add(table.name, { table: fetched, indexes: [] });
  }
  return {
    Items: request.Select === "COUNT" ? undefined : shownItems(read, matches, fetchesItems),
    Count: matches.length,
    ScannedCount: images.length,
    LastEvaluatedKey: isCut ? pickAttributes(images.at(-1)!.item, keyNamesOf(table, index)) : undefined,
    ConsumedCapacity: capacity.only,
  };
}

/** A long filter over many or large items would stop the node for seconds. So it pauses in between. */
export function* filtered(
  call: Call,
  images: readonly Image[],
  condition: Condition,
): Flow<readonly Image[]> {
  const itemsPerTurn = Math.ceil(FILTER_BYTES_PER_TURN / JSON.stringify(condition).length);
  const matches: Image[] = [];
  let units = 0;
  for (const [at, image] of images.entries()) {
    if (units >= FILTER_UNITS_PER_TURN || (at > 0 && at % itemsPerTurn === 0)) {
      units = 0;
      yield* call.pause(0);
    }
    const work = new Work();
    if (holds(condition, image.item, work)) matches.push(image);
    units += work.units;
  }
  return matches;
}

function shownItems(
  { request, table, index, projection }: Read,
  images: readonly Image[],
  areWhole: boolean,
): unknown {
  if (projection !== undefined) return images.map(({ item }) => project(item, projection));
  if (index !== undefined && areWhole && request.Select !== "ALL_ATTRIBUTES")
    return images.map(({ item }) => projectedItem(table, index, item));
  return new EncodedJson(`[${images.map((image) => image.json).join(",")}]`);
}
