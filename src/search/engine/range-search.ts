// Finds the documents with a number in a range.

import type { NumberRange } from "../language/query";
import { numberOf } from "../language/words";
import { parseJson } from "./document";
import type { IndexReader } from "./index-reader";
import { counted, filtered, scored } from "./matches";
import type { Matches } from "./matches";

/** Reading the values of one document costs as much as this many entries of the range. */
const ENTRIES_PER_DOCUMENT = 20;
const MAX_READ_DOCUMENTS = 4096;

/** Matches outside `within` may be left out. If the range has many more entries than that, the values of those documents are read. */
export function rangeMatches(
  store: IndexReader,
  { field, min, max }: NumberRange,
  within: Float64Array | undefined,
): Matches {
  const most =
    within === undefined || within.length > MAX_READ_DOCUMENTS ? -1 : ENTRIES_PER_DOCUMENT * within.length;
  const bounds = `value ${min.isOpen ? ">" : ">="} ? AND value ${max.isOpen ? "<" : "<="} ?`;
  const ids = store.database.numbers(`SELECT id FROM numbers WHERE field = ? AND ${bounds} LIMIT ?`, [
    field.number,
    min.value,
    max.value,
    most,
  ]);
  if (within === undefined || ids.length !== most) return counted(ids, 0);
  const isInRange = (value: unknown): boolean =>
    typeof value === "number" &&
    (min.isOpen ? value > min.value : value >= min.value) &&
    (max.isOpen ? value < max.value : value <= max.value);
  const contents = store.contentsOf(within);
  return filtered(scored(within), (_, at) =>
    contents[at]![field.number]!.flatMap(store.definition.on === "JSON" ? parseJson : numberOf).some(
      isInRange,
    ),
  );
}
