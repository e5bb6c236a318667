// Puts the elements of SORT in order.
//
// Numbers are compared first. Elements with equal numbers are in the order of their bytes. With ALPHA and BY, elements with
// equal texts keep the order of the collection. Those without a text come first.
import type { ByteString } from "../../../../base/index";
import type { Steps } from "../../../../kv/index";
import { floatOf } from "../../../../resp/index";
import type { DataContext } from "../../table/data-context";
import { Pace } from "../pace";
import { sorted } from "../sorted-sets/result-order";
import type { ResultSize } from "../sorted-sets/result-size";
import { eachValue, textOfValue } from "./pattern-values";
import type { PatternValue } from "./pattern-values";
import type { SortOptions } from "./sort-options";

const LEADING_SPACE = /^[ \t-\r]+/;

interface Weighted {
  readonly element: ByteString;
  readonly weight: number;
  readonly text: ByteString | null;
}

/** Like Redis, accepts what C's strtod accepts, up to the first zero byte. That includes no text at all, which is 0. */
function numberOf(text: ByteString): number | undefined {
  const end = text.indexOf("\0");
  const number = end < 0 ? text : text.slice(0, end);
  return number === "" ? 0 : floatOf(number.replace(LEADING_SPACE, ""));
}

function compareTexts(a: ByteString | null, b: ByteString | null): number {
  if (a === b) return 0;
  if (a === null || b === null) return a === null ? -1 : 1;
  return a < b ? -1 : 1;
}

export type SortFailure = "not a number" | "too large";

/** Returns a failure if a number is needed and a value is none, or if the texts take too much memory. */
export function* inOrder(
  context: DataContext,
  elements: readonly ByteString[],
  { by, isAlphabetic, isDescending }: SortOptions,
  size: ResultSize,
): Steps<readonly ByteString[] | SortFailure> {
  const weighted: Weighted[] = [];
  const pace = new Pace();
  const failures: SortFailure[] = [];
  function* weigh(values: readonly PatternValue[]): Steps<boolean> {
    for (const value of values) {
      const text = yield* textOfValue(context, value);
      const weight = isAlphabetic || text === null ? 0 : numberOf(text);
      if (weight === undefined) failures.push("not a number");
      else if (isAlphabetic && text !== null && by !== undefined && !size.add(text))
        failures.push("too large");
      if (weight === undefined || failures.length > 0) return false;
      const element = elements[weighted.length]!;
      weighted.push({ element, weight, text: isAlphabetic ? text : element });
      if (pace.isSpentByItem(text?.length ?? 0)) yield "pause";
    }
    return true;
  }
  yield* by === undefined ? weigh(elements) : eachValue(context, [by], elements, weigh);
  if (failures[0] !== undefined) return failures[0];
  const sign = isDescending ? -1 : 1;
  const inOrder = yield* sorted(
    weighted,
    (a, b) => sign * (Math.sign(a.weight - b.weight) || compareTexts(a.text, b.text)),
  );
  return inOrder.map(({ element }) => element);
}
