// Runs a SELECT as a Query, as several of them, or as a Scan. As there, `Limit` and the 1 MB count the items that are read.
import { createHash } from "node:crypto";
import type { ByteString } from "../../../../base/primitives/index";
import type { RowRange } from "../../../../storage/engine/index";
import type { Select } from "../../partiql/statement-parser";
import type { Json } from "../../requests/shapes";
import {
  attributesOf,
  entryRow,
  invalid,
  itemRow,
  keyNamesOf,
  pickAttributes,
  projectedItem,
  readRange,
  setAttribute,
  valueAt,
} from "../../store/index";
import type { Flow, Image, Index, Item, Table } from "../../store/index";
import { unlessStale } from "../call";
import type { Call } from "../call";
import { MAX_PAGE_BYTES, checkProjected, filtered, needsWholeItems, readableIndex } from "../items/queries";
import { segmentRange } from "../items/ranges";
import { readUnits } from "../items/reports";
import type { ConsumedCapacity } from "../items/reports";
import { partitionRanges } from "./key-plans";

export interface Paging {
  readonly ConsistentRead: boolean | undefined;
  readonly Limit: number | undefined;
  readonly NextToken: string | undefined;
}

const TOKEN_FORMAT = "\x01";

/** A nested path is shown under its last name: `a.b[2]` as "b[2]". */
export function selectedItem({ projection }: Select, item: Item): Item {
  if (projection === undefined) return item;
  const shown: Item = {};
  for (const path of projection) {
    const value = valueAt(item, path);
    const steps = path.slice(path.findLastIndex((step) => typeof step === "string"));
    const name = steps.map((step) => (typeof step === "string" ? step : `[${step}]`)).join("");
    if (value !== undefined) setAttribute(shown, name, value);
  }
  return shown;
}

/** The ranges in the order in which they are read, and the direction within each. */
function planOf({ where, order }: Select, source: Table | Index) {
  const partitions = partitionRanges(source, where);
  if (partitions === undefined && order.length > 0)
    throw invalid(
      "Must have at least one non-optional hash key condition in WHERE clause when using ORDER BY clause.",
    );
  const keys = attributesOf(source.key).map(({ name }) => name);
  const other = order.find(({ name }) => !keys.includes(name));
  if (other !== undefined)
    throw invalid(`Variable reference ${other.name} in ORDER BY clause must be part of the primary key`);
  const byPartition = order.filter(({ name }) => keys.indexOf(name) < source.key.partition.length);
  const bySort = order.filter((each) => !byPartition.includes(each));
  // Rows lie in the order of the key's attributes, and are read in one direction within a partition.
  const follows = (some: Select["order"], first: number): boolean =>
    some.every(
      ({ name, isDescending }, at) => name === keys[first + at] && isDescending === some[0]!.isDescending,
    );
  const partitionsLead = order
    .slice(0, source.key.partition.length)
    .filter((each) => byPartition.includes(each)).length;
  const needsMerge =
    (partitions?.length ?? 0) > 1 && bySort.length > 0 && partitionsLead < source.key.partition.length;
  if (needsMerge || !follows(byPartition, 0) || !follows(bySort, source.key.partition.length))
    throw invalid(
      "ORDER BY must follow the order of the key, and begin with the hash key if several partitions are read",
    );
  const ranges = partitions ?? [segmentRange(source)];
  return {
    ranges: byPartition[0]?.isDescending === true ? ranges.toReversed() : ranges,
    isReversed: bySort[0]?.isDescending === true,
    isScan: partitions === undefined,
  };
}

/** A token is this prefix, followed by the last row that was read. So it fits no other statement. */
function tokenPrefix(select: Select): ByteString {
  return TOKEN_FORMAT + createHash("sha256").update(JSON.stringify(select)).digest("hex").slice(0, 16);
}

function rangesAfter(
  token: string,
  select: Select,
  ranges: readonly RowRange[],
  isReversed: boolean,
): readonly RowRange[] {
  const bytes = Buffer.from(token, "base64").toString("latin1");
  const prefix = tokenPrefix(select);
  const row = bytes.slice(prefix.length);
  const at = ranges.findIndex(({ lower, upper }) => lower <= row && row < upper);
  if (at < 0 || !bytes.startsWith(prefix))
    throw invalid("Invalid NextToken: it does not belong to this statement");
  const rest = isReversed ? { ...ranges[at]!, upper: row } : { ...ranges[at]!, lower: `${row}\0` };
  return [rest, ...ranges.slice(at + 1)];
}

export function* runSelect(
  call: Call,
  select: Select,
  paging: Paging,
  capacity: ConsumedCapacity,
): Flow<Json> {
  const { ConsistentRead: isConsistent, Limit: limit = Infinity, NextToken: token } = paging;
  const { where } = select;
  const table = yield* call.table(select.table, "read");
  const index = select.index === undefined ? undefined : readableIndex(table, select.index, isConsistent);
  const read = { table, index, projection: select.projection, condition: where };
  checkProjected(read);
  const fetchesItems = needsWholeItems(read);
  const { ranges, isReversed, isScan } = planOf(select, index ?? table);
  const remaining = token === undefined ? ranges : rangesAfter(token, select, ranges, isReversed);
  const source = {
    table: { name: table.name, id: table.id },
    indexId: index?.id ?? null,
    fetchesItems,
    isReversed,
  };
  const isInOneGroup = !isScan && index?.kind !== "global";
  let images: readonly Image[] = [];
  let bytes = 0;
  let last: Item | undefined;
  for (const range of remaining.filter(({ lower, upper }) => lower < upper)) {
    const limits = { maxItems: limit - images.length, maxBytes: MAX_PAGE_BYTES - bytes };
    const found = unlessStale(yield* readRange(call, { ...source, ...range, ...limits, isInOneGroup }));
    images = images.concat(found.images);
    bytes += found.bytes;
    last = found.isCut ? images.at(-1)!.item : undefined;
    if (found.isCut) break;
  }
  const items = (where ? yield* filtered(call, images, where) : images).map(({ item }) => item);
  const hidesRest = index !== undefined && fetchesItems && select.projection === undefined;
  const lastRow = last && (index ? entryRow(table, index, last) : itemRow(table, last));
  return {
    Items: items.map((item) => (hidesRest ? projectedItem(table, index, item) : selectedItem(select, item))),
    NextToken: lastRow && Buffer.from(tokenPrefix(select) + lastRow, "latin1").toString("base64"),
    LastEvaluatedKey: last && pickAttributes(last, keyNamesOf(table, index)),
    ConsumedCapacity: capacity.add(table.name, readUnits(bytes, isConsistent, index)).only,
  };
}
