// Parses the filters of a query by labels, and tests labels against them.
import type { ByteString } from "../../../../base/primitives/index";
import { seriesError } from "./lookups";
import type { Labels } from "./lookups";

/** Each value of a list costs a scan. */
const MAX_LISTED_VALUES = 10_000;
const MAX_FILTER_BYTES = 1024 * 1024;

/** A series matches if its label has one of the values, or with `isNegated` if it has not. A missing label counts as empty. */
export interface LabelFilter {
  readonly name: ByteString;
  readonly values: ReadonlySet<ByteString>;
  readonly isNegated: boolean;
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

export function matchesAll(filters: readonly LabelFilter[], labels: Labels): boolean {
  return filters.every(({ isNegated, name, values }) => values.has(labels.get(name) ?? "") !== isNegated);
}
