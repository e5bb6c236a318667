// Joins the results of the two searches of FT.HYBRID into the first rows of its steps.

import type { ByteString } from "../../../base/primitives/index";
import { fieldNamed } from "../language/definition";
import type { Definition } from "../language/definition";
import { knownField } from "../language/field-conditions";
import { HYBRID_DISTANCE } from "../language/hybrid";
import type { HybridRequest } from "../language/hybrid";
import { ROW_BIRTH, ROW_ID } from "../language/reducers";
import type { Row } from "../language/values";
import { numberOf, refusal } from "../language/words";
import type { Hit } from "./hits";
import { ROW_DISTANCE, propertiesRead } from "./pipeline";

/** `sides` has the hits for the text and for the vector, the best first. `contentOf` returns names and values, one after another. */
export function fusedRows(
  definition: Definition,
  request: HybridRequest,
  sides: readonly (readonly Hit[])[],
  contentOf: (hit: Hit) => readonly ByteString[],
): Row[] {
  const { fusion, scoreNames, vectorField } = request;
  const { metric } = knownField(definition, vectorField, "VECTOR").vector!;
  const similarity = (distance: number): number => (metric === "L2" ? 1 / (1 + distance) : 1 - distance / 2);
  const sources = sourcesOf(request);
  const rows = new Map<ByteString, Row>();
  const newRow = (hit: Hit): Row => {
    const [row, content] = [new Map().set(ROW_ID, hit.key) as Row, contentOf(hit)];
    for (let at = 0; at < content.length; at += 2) {
      const [name, text] = [content[at]!, content[at + 1]!];
      const isNumeric = fieldNamed(definition, sources.get(name) ?? name)?.type === "NUMERIC";
      if (name !== HYBRID_DISTANCE)
        row.set(name, isNumeric && !Number.isNaN(numberOf(text)) ? numberOf(text) : text);
    }
    return row;
  };
  for (const [side, hits] of sides.entries())
    for (const [rank, hit] of hits.entries()) {
      const row = rows.get(hit.key) ?? rows.set(hit.key, newRow(hit)).get(hit.key)!;
      const score = side === 0 ? hit.score : similarity(hit.distances.at(-1)!);
      const share =
        fusion.method === "RRF" ? 1 / (fusion.constant + rank + 1) : fusion.weights[side]! * score;
      if (scoreNames[side] !== undefined) row.set(scoreNames[side], score);
      // The steps begin with the lowest distance.
      row.set(ROW_DISTANCE, ((row.get(ROW_DISTANCE) ?? 0) as number) - share);
    }
  for (const [key, row] of rows)
    for (const [name, source] of sources) {
      if (source === "__key") row.set(name, key);
      if (source === "__score") row.set(name, -(row.get(ROW_DISTANCE) as number));
    }
  return [...rows.values()];
}

/** By the names of the properties. Without LOAD, a row has its key and its score. Throws a refusal. */
function sourcesOf({ fusion: { scoreName }, later, scoreNames }: HybridRequest): Map<ByteString, ByteString> {
  const sources = new Map(later.loaded.map(({ source, name }) => [name, source]));
  const isBare = sources.size === 0 && later.loadsAll !== true;
  if (isBare) sources.set("__key", "__key");
  if (isBare || scoreName !== "__score") sources.set(scoreName, "__score");
  for (const name of propertiesRead(later)) {
    if (sources.has(name) || scoreNames.includes(name) || name === ROW_BIRTH || name === ROW_ID) continue;
    if (name === "__key" || name === "__score") sources.set(name, name);
    else if (later.loadsAll !== true) throw refusal(`Property \`${name}\` is not loaded`);
  }
  return sources;
}
