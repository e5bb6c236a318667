// Finds the shapes that have a relation to that of a query. The index has their extents, and the candidates are compared exactly.

import type { ShapeCondition } from "../language/query";
import { relationTest, uncheckedShapeOf } from "../language/shapes";
import type { Shape } from "../language/shapes";
import { parseJson } from "./document";
import { axisOf } from "./entries";
import type { IndexReader } from "./index-reader";
import { common, counted, except, filtered } from "./matches";
import type { Matches } from "./matches";

/** A document with several shapes matches if one of them does. It is DISJOINT if none of them intersects. */
export function shapeMatches(
  store: IndexReader,
  { field, relation, shape }: ShapeCondition,
  check: () => void,
): Matches {
  const overlapping = (axis: number, low: number, high: number): Matches =>
    counted(
      store.database.numbers("SELECT id FROM numbers WHERE field = ? AND other >= ? AND value <= ?", [
        axisOf(field, axis),
        low,
        high,
      ]),
      0,
    );
  const candidates = shape.extents
    .map((extent, axis) => overlapping(axis, ...extent))
    .reduce((all, each) => common(all, each));
  const holds = relationTest(relation === "DISJOINT" ? "INTERSECTS" : relation, shape);
  const found = filtered(candidates, (id) => {
    const texts = store.contentsOf(Float64Array.of(id))[0]![field.number]!;
    return (store.definition.on === "JSON" ? texts.flatMap(parseJson) : texts).some((text) => {
      check();
      return typeof text === "string" && holds(uncheckedShapeOf(text, field.coordinates!) as Shape);
    });
  });
  return relation === "DISJOINT" ? except(overlapping(0, -Infinity, Infinity), found.ids) : found;
}
