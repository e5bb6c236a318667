// Evaluates conditions and filters. A missing attribute or a wrong type makes a test false, and is never an error. Only `<>` is then true.
import { indexOfText } from "../../../../base/primitives/index";
import {
  areEqual,
  binarySize,
  comparableBytes,
  compareValues,
  costOfComparing,
  membersOf,
  typeOf,
} from "../values/attribute-values";
import type { AttributeValue, Item } from "../values/attribute-values";
import { Cost, Work } from "../values/work";
import { valueAt } from "./paths";
import type { Condition, Operand, Test } from "./tree";

/** An item that does not exist is `{}`. Throws a DynamoError if the work exceeds its limit. */
export function holds(condition: Condition, item: Item, work = new Work()): boolean {
  switch (condition.kind) {
    case "AND":
      return condition.conditions.every((each) => holds(each, item, work));
    case "OR":
      return condition.conditions.some((each) => holds(each, item, work));
    case "NOT":
      return !holds(condition.condition, item, work);
    default:
      return passes(
        condition.kind,
        condition.operands.map((operand) => valueOf(operand, item, work)),
        work,
      );
  }
}

function passes(
  kind: Test["kind"],
  [subject, ...others]: readonly (AttributeValue | undefined)[],
  work: Work,
): boolean {
  const [other, upper] = others;
  if (kind === "<>") return !areEqual(subject, other, work);
  if (subject === undefined) return kind === "attribute_not_exists";
  if (kind === "IN") return others.some((each) => areEqual(subject, each, work));
  if (other === undefined) return kind === "attribute_exists";
  work.add(Cost.member + costOfComparing(other.S ?? other.B ?? ""));
  switch (kind) {
    case "=":
      return areEqual(subject, other, work);
    case "<":
      return compareValues(subject, other) < 0;
    case "<=":
      return compareValues(subject, other) <= 0;
    case ">":
      return compareValues(subject, other) > 0;
    case ">=":
      return compareValues(subject, other) >= 0;
    case "BETWEEN":
      return upper !== undefined && compareValues(subject, other) >= 0 && compareValues(subject, upper) <= 0;
    case "attribute_type":
      return typeOf(subject) === other.S;
    case "begins_with":
      return areSequences(subject, other) && beginsWith(comparableBytes(subject)!, comparableBytes(other)!);
    case "contains":
      return contains(subject, other, work);
    case "attribute_exists":
    case "attribute_not_exists":
      return kind === "attribute_exists";
  }
}

function areSequences(left: AttributeValue, right: AttributeValue): boolean {
  return (left.S !== undefined && right.S !== undefined) || (left.B !== undefined && right.B !== undefined);
}

/** `startsWith` is far slower for long texts. */
function beginsWith(whole: string, part: string): boolean {
  return whole.substring(0, part.length) === part;
}

function contains(whole: AttributeValue, part: AttributeValue, work: Work): boolean {
  if (areSequences(whole, part)) {
    const bytes = comparableBytes(whole)!;
    work.add(Cost.byte * bytes.length);
    return indexOfText(bytes, comparableBytes(part)!) >= 0;
  }
  if (whole.L !== undefined) return whole.L.some((each) => areEqual(each, part, work));
  const member = part.S ?? part.N ?? part.B;
  if (member === undefined || typeOf(whole) !== `${typeOf(part)}S`) return false;
  const members = membersOf(whole)!;
  work.add(Cost.value * members.length);
  return members.includes(member);
}

function valueOf(operand: Operand, item: Item, work: Work): AttributeValue | undefined {
  if (operand.kind === "value") return operand.value;
  if (operand.kind === "path") return valueAt(item, operand.path);
  const value = valueOf(operand.of, item, work);
  const size = value && sizeOf(value);
  if (value?.M !== undefined) work.add(Cost.member * size!);
  return size === undefined ? undefined : { N: String(size) };
}

function sizeOf(value: AttributeValue): number | undefined {
  if (value.B !== undefined) return binarySize(value.B);
  if (value.M !== undefined) return Object.keys(value.M).length;
  return (value.S ?? value.L ?? membersOf(value))?.length;
}
