// Puts the elements of SORT in order.
//
// Numbers are compared first. Elements with equal numbers are in the order of their bytes. With ALPHA and BY, elements with
// equal texts keep the order of the collection. Those without a text come first.
import type { ByteString } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import { floatOf } from "../../../../formats/resp/index";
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

/** Equal elements cannot be told apart, so one comparison is enough. */
function firstFirst(a: ByteString, b: ByteString): number {
  return a < b ? -1 : 1;
}

function lastFirst(a: ByteString, b: ByteString): number {
  return b < a ? -1 : 1;
}

export type SortFailure = "not a number" | "too large";

/** Returns a failure if a number is needed and a value is none, or if the texts take too much memory. */
export function* inOrder(
  context: DataContext,
  elements: readonly ByteString[],
  { by, isAlphabetic, isDescending }: SortOptions,
  size: ResultSize,
): Steps<readonly ByteString[] | SortFailure> {
  const sign = isDescending ? -1 : 1;
  if (isAlphabetic && by === undefined) return yield* sorted(elements, isDescending ? lastFirst : firstFirst);
  const weighing: Weighing = {
    elements,
    isAlphabetic,
    size,
    weighted: [],
    pace: new Pace(),
    failure: undefined,
  };
  const weighAll = (values: readonly PatternValue[]): Steps<boolean> => weigh(context, values, weighing);
  yield* by === undefined ? weighAll(elements) : eachValue(context, [by], elements, weighAll);
  if (weighing.failure !== undefined) return weighing.failure;
  const inOrder = yield* sorted(
    weighing.weighted,
    (a, b) => sign * (a.weight - b.weight || compareTexts(a.text, b.text)),
  );
  return inOrder.map(({ element }) => element);
}

interface Weighing {
  readonly elements: readonly ByteString[];
  readonly isAlphabetic: boolean;
  readonly size: ResultSize;
  readonly weighted: Weighted[];
  readonly pace: Pace;
  failure: SortFailure | undefined;
}

/** Weighs the next elements by these values. Returns false after a failure. */
function* weigh(context: DataContext, values: readonly PatternValue[], weighing: Weighing): Steps<boolean> {
  const { elements, isAlphabetic, size, weighted, pace } = weighing;
  for (const value of values) {
    const text = typeof value === "string" ? value : yield* textOfValue(context, value);
    const weight = isAlphabetic || text === null ? 0 : numberOf(text);
    if (weight === undefined || (isAlphabetic && text !== null && !size.add(text))) {
      weighing.failure = weight === undefined ? "not a number" : "too large";
      return false;
    }
    const element = elements[weighted.length]!;
    weighted.push({ element, weight, text: isAlphabetic ? text : element });
    if (pace.isSpentByItem(text?.length ?? 0)) yield "pause";
  }
  return true;
}
