// Compares values, for the filters of paths and for JSON.ARRINDEX.
import type { Steps } from "../kv/index";
import { eachMember, memberAt } from "./containers";
import type { JsonSource, Member } from "./containers";
import { isContainer, isNumber, numberOfJson, unquoted } from "./json-text";
import type { Json } from "./json-text";
import type { Comparison } from "./path-parser";

/** Only two numbers or two strings have an order. Strings are ordered by their bytes. */
export function* compare(
  source: JsonSource,
  left: Json,
  comparison: Exclude<Comparison, "=~">,
  right: Json,
): Steps<boolean> {
  if (comparison === "==" || comparison === "!=")
    return (yield* areEqual(source, left, right, false)) === (comparison === "==");
  if (left[0] === '"' && right[0] === '"') {
    const [one, other] = [unquoted(yield* source.text(left)), unquoted(yield* source.text(right))];
    if (source.work.isSpent(one.length + other.length)) yield "pause";
    return isOrdered(one, comparison, other);
  }
  if (isNumber(left) && isNumber(right))
    return isOrdered(numberOfJson(left), comparison, numberOfJson(right));
  return comparison.endsWith("=") && (yield* areEqual(source, left, right, false));
}

function isOrdered<T>(one: T, comparison: "<" | "<=" | ">" | ">=", other: T): boolean {
  if (comparison === "<" || comparison === ">=") return one < other === (comparison === "<");
  return one > other === (comparison === ">");
}

/** The order of an object's members does not matter. If `isStrict`, 3 differs from 3.0. */
export function* areEqual(source: JsonSource, left: Json, right: Json, isStrict: boolean): Steps<boolean> {
  if (left === right) return true;
  if (isNumber(left) && isNumber(right)) {
    const [one, other] = [numberOfJson(left), numberOfJson(right)];
    return !isStrict && one <= other && one >= other;
  }
  if (left[0] !== right[0]) return false;
  const isSameSize = source.bytesOf(left) === source.bytesOf(right);
  if (!isContainer(left)) return isSameSize && (yield* source.text(left)) === (yield* source.text(right));
  if (isStrict && !isSameSize) return false;
  const [one, other] = [yield* source.open(left), yield* source.open(right)];
  if (one.length !== other.length) return false;
  let isEqual = true;
  yield* eachMember(one, source.work, function* ({ index, name, value }): Steps<boolean> {
    let twin: Member | undefined = yield* memberAt(other, index);
    if (twin.name !== name) {
      if (source.work.isSpent(other.length)) yield "pause";
      twin = yield* other.find(name);
    }
    isEqual = twin !== undefined && (yield* areEqual(source, value, twin.value, isStrict));
    return isEqual;
  });
  return isEqual;
}
