// Finds documents by the table `numbers`: ranges, circles and shapes. With few candidates, it looks up their entries in place of a range.

import { degreesOf, metersBetween } from "../language/places";
import type { Circle, NumberRange, ShapeCondition } from "../language/query";
import { relationTest, uncheckedShapeOf } from "../language/shapes";
import type { Shape } from "../language/shapes";
import { valuesOf } from "../store/document";
import { axisOf } from "../store/entries";
import type { IndexReader } from "../store/index-reader";
import { among, distinct, except, filtered } from "./matches";
import type { Matches } from "./matches";

export type NumberCondition = NumberRange | Circle | ShapeCondition;

/** Looking up one document costs as much as this many entries of a range. */
const ENTRIES_PER_LOOKUP = 8;

/** Some entries of one field. `where` has two parameters. */
interface Band {
  readonly where: string;
  readonly parameters: readonly [field: number, number, number];
}

function extentBand({ field }: ShapeCondition, axis: number, low: number, high: number): Band {
  return { where: "other >= ? AND value <= ?", parameters: [axisOf(field, axis), low, high] };
}

/** It has an entry of every match. */
function bandOf(condition: NumberCondition): Band {
  const { number } = condition.field;
  if (condition.kind === "range") {
    const { min, max } = condition;
    const where = `value ${min.isOpen ? ">" : ">="} ? AND value ${max.isOpen ? "<" : "<="} ?`;
    return { where, parameters: [number, min.value, max.value] };
  }
  if (condition.kind === "shape")
    return condition.relation === "DISJOINT"
      ? extentBand(condition, 0, -Infinity, Infinity)
      : extentBand(condition, 0, ...condition.shape.extents[0]!);
  const [latitude, degrees] = [condition.center[1], degreesOf(condition.meters)];
  return { where: "value >= ? AND value <= ?", parameters: [number, latitude - degrees, latitude + degrees] };
}

function countOf({ database }: IndexReader, { where, parameters }: Band, most: number): number {
  return database.rows(`SELECT count(*) FROM (SELECT 1 FROM numbers WHERE field = ? AND ${where} LIMIT ?)`, [
    ...parameters,
    most,
  ])[0] as number;
}

/** The entries of other documents than the candidates may be left out. */
function entriesIn(
  store: IndexReader,
  band: Band,
  columns: string,
  candidates: Float64Array | undefined,
): Float64Array {
  const { where, parameters } = band;
  const most = ENTRIES_PER_LOOKUP * (candidates?.length ?? 0);
  if (candidates === undefined || most > store.state.documents || countOf(store, band, most) < most)
    return store.database.numbers(`SELECT ${columns} FROM numbers WHERE field = ? AND ${where}`, parameters);
  const all = new Float64Array(4 * candidates.length);
  for (let at = 0; at < candidates.length; at++) {
    all[4 * at] = candidates[at]!;
    all.set(parameters, 4 * at + 1);
  }
  return store.database.numbers(
    `SELECT ${columns} FROM numbers INDEXED BY numbers_by_id WHERE id = ? AND field = ? AND ${where}`,
    all,
  );
}

function documentsIn(store: IndexReader, band: Band, candidates: Float64Array | undefined): Matches {
  return among(distinct(entriesIn(store, band, "id", candidates)), candidates);
}

/** No more documents than these match. It counts only up to `most`. */
export function numberEstimate(store: IndexReader, condition: NumberCondition, most: number): number {
  return countOf(store, bandOf(condition), most);
}

export function numberMatches(
  store: IndexReader,
  condition: NumberCondition,
  candidates: Float64Array | undefined,
  check: () => void,
): Matches {
  if (condition.kind === "range") return documentsIn(store, bandOf(condition), candidates);
  if (condition.kind === "shape") return shapeMatches(store, condition, candidates, check);
  const { center, meters } = condition;
  const rows = entriesIn(store, bandOf(condition), "id, other, value", candidates);
  const ids = rows.filter(
    (_, at) => at % 3 === 0 && metersBetween(center, [rows[at + 1]!, rows[at + 2]!]) <= meters,
  );
  return among(distinct(ids), candidates);
}

/**
 * The index has the extents of shapes, and those that overlap are compared exactly. A document with several shapes matches if one of them
 * does. It is DISJOINT if none of them intersects.
 */
function shapeMatches(
  store: IndexReader,
  condition: ShapeCondition,
  candidates: Float64Array | undefined,
  check: () => void,
): Matches {
  const { field, relation, shape } = condition;
  let overlapping: Matches | undefined;
  for (const [axis, extent] of shape.extents.entries())
    overlapping = documentsIn(store, extentBand(condition, axis, ...extent), overlapping?.ids ?? candidates);
  const holds = relationTest(relation === "DISJOINT" ? "INTERSECTS" : relation, shape);
  const contents = store.contentsOf(overlapping!.ids, [field.number]);
  const found = filtered(overlapping!, () =>
    valuesOf(store.definition, contents.next().value![field.number]!).some((text) => {
      check();
      return typeof text === "string" && holds(uncheckedShapeOf(text, field.coordinates!) as Shape);
    }),
  );
  return relation === "DISJOINT"
    ? except(documentsIn(store, bandOf(condition), candidates), found.ids)
    : found;
}
