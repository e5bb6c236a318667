// Puts the elements of SORT in order.
//
// Numbers are compared first. Elements with equal numbers are in the order of their bytes. With ALPHA and BY, elements with
// equal texts keep the order of the collection. Those without a text come first.
import type { ByteString } from "../../../../base/index";
import type { Steps } from "../../../../kv/index";
import { floatOf } from "../../../../resp/index";
import type { CommandContext } from "../../table/context";
import { ELEMENTS_A_TURN } from "../collections/named-elements";
import { sorted } from "../sorted-sets/result-order";
import type { ResultSize } from "../sorted-sets/result-size";
import { textOfValue, valuesOf } from "./pattern-values";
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
  context: CommandContext,
  elements: readonly ByteString[],
  { by, isAlphabetic, isDescending }: SortOptions,
  size: ResultSize,
): Steps<readonly ByteString[] | SortFailure> {
  const weighted: Weighted[] = [];
  let areNumbers = true;
  for (let from = 0; from < elements.length; from += ELEMENTS_A_TURN) {
    if (from > 0) yield "pause";
    const some = elements.slice(from, from + ELEMENTS_A_TURN);
    const values = by === undefined ? some : yield* valuesOf(context, by, some);
    for (let i = 0; i < some.length; i++) {
      const text = yield* textOfValue(context, values[i]!);
      let weight: number | undefined = 0;
      if (!isAlphabetic && text !== null) weight = numberOf(text);
      else if (text !== null && by !== undefined && !size.add(text)) return "too large";
      if (weight === undefined) areNumbers = false;
      weighted.push({ element: some[i]!, weight: weight ?? 0, text: isAlphabetic ? text : some[i]! });
    }
  }
  if (!areNumbers) return "not a number";
  const sign = isDescending ? -1 : 1;
  const inOrder = yield* sorted(
    weighted,
    (a, b) => sign * (Math.sign(a.weight - b.weight) || compareTexts(a.text, b.text)),
  );
  return inOrder.map(({ element }) => element);
}
