// Evaluates conditions and filters. A missing attribute or a wrong type makes a test false, and is never an error. Only `<>` is then true.
import {
  areEqual,
  binarySize,
  compareValues,
  membersOf,
  sortableBytes,
  typeOf,
} from "../values/attribute-values";
import type { AttributeValue, Item } from "../values/attribute-values";
import { valueAt } from "./paths";
import type { Condition, Operand, Test } from "./tree";

/** An item that does not exist is `{}`. */
export function holds(condition: Condition, item: Item): boolean {
  switch (condition.kind) {
    case "AND":
      return condition.conditions.every((each) => holds(each, item));
    case "OR":
      return condition.conditions.some((each) => holds(each, item));
    case "NOT":
      return !holds(condition.condition, item);
    default:
      return passes(
        condition.kind,
        condition.operands.map((operand) => valueOf(operand, item)),
      );
  }
}

function passes(kind: Test["kind"], [subject, ...others]: readonly (AttributeValue | undefined)[]): boolean {
  const [other, upper] = others;
  if (kind === "<>") return !areEqual(subject, other);
  if (subject === undefined) return kind === "attribute_not_exists";
  if (kind === "IN") return others.some((each) => areEqual(subject, each));
  if (other === undefined) return kind === "attribute_exists";
  switch (kind) {
    case "=":
      return areEqual(subject, other);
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
      return areSequences(subject, other) && sortableBytes(subject)!.startsWith(sortableBytes(other)!);
    case "contains":
      return contains(subject, other);
    case "attribute_exists":
    case "attribute_not_exists":
      return kind === "attribute_exists";
  }
}

function areSequences(left: AttributeValue, right: AttributeValue): boolean {
  return (left.S !== undefined && right.S !== undefined) || (left.B !== undefined && right.B !== undefined);
}

function contains(whole: AttributeValue, part: AttributeValue): boolean {
  if (areSequences(whole, part)) return sortableBytes(whole)!.includes(sortableBytes(part)!);
  if (whole.L !== undefined) return whole.L.some((each) => areEqual(each, part));
  const member = part.S ?? part.N ?? part.B;
  return member !== undefined && typeOf(whole) === `${typeOf(part)}S` && membersOf(whole)!.includes(member);
}

function valueOf(operand: Operand, item: Item): AttributeValue | undefined {
  if (operand.kind === "value") return operand.value;
  if (operand.kind === "path") return valueAt(item, operand.path);
  const value = valueOf(operand.of, item);
  const size = value && sizeOf(value);
  return size === undefined ? undefined : { N: String(size) };
}

function sizeOf(value: AttributeValue): number | undefined {
  if (value.B !== undefined) return binarySize(value.B);
  if (value.M !== undefined) return Object.keys(value.M).length;
  return (value.S ?? value.L ?? membersOf(value))?.length;
}
