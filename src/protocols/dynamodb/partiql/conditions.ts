// Parses the WHERE clause of PartiQL. NOT binds more tightly than AND, and AND more tightly than OR.
//
//   test    = operand comparator operand | operand [NOT] BETWEEN operand AND operand | operand [NOT] IN [ operand, … ]
//           | operand IS [NOT] MISSING | operand IS [NOT] NULL | function ( operand, operand ) | ( condition )
//   operand = path | value | size ( path )
import { VALUE_TYPES } from "../requests/items";
import { compareValues, invalid, typeOf } from "../store/index";
import type { Condition, Operand, Test } from "../store/index";
import { pathOf, pathOrValueOf } from "./operands";
import type { Tokens } from "./tokens";

const MAX_IN_OPERANDS = 100;
const FUNCTIONS = {
  BEGINS_WITH: "begins_with",
  CONTAINS: "contains",
  ATTRIBUTE_TYPE: "attribute_type",
} as const;

export function conditionOf(tokens: Tokens): Condition {
  return joined(tokens, "OR", () => joined(tokens, "AND", () => negationOf(tokens)));
}

function joined(tokens: Tokens, kind: "AND" | "OR", parse: () => Condition): Condition {
  const conditions = [parse()];
  while (tokens.take(kind)) conditions.push(parse());
  return conditions.length === 1 ? conditions[0]! : { kind, conditions };
}

function negationOf(tokens: Tokens): Condition {
  if (tokens.take("NOT")) return { kind: "NOT", condition: tokens.nested(() => negationOf(tokens)) };
  if (tokens.sees("(")) return tokens.enclosed(() => conditionOf(tokens));
  const name = tokens.takeFunction("BEGINS_WITH", "CONTAINS", "ATTRIBUTE_TYPE");
  return name === undefined ? testOf(tokens) : callOf(tokens, FUNCTIONS[name]);
}

function callOf(tokens: Tokens, kind: (typeof FUNCTIONS)[keyof typeof FUNCTIONS]): Test {
  const operands = tokens.enclosed(() => tokens.list(() => operandOf(tokens)));
  if (operands.length !== 2)
    throw invalid(
      `Incorrect number of operands for operator or function; operator or function: ${kind}, number of operands: ${operands.length}`,
    );
  const value = operands[1]?.kind === "value" ? operands[1].value : undefined;
  if (kind === "begins_with" && value !== undefined && (value.S ?? value.B) === undefined)
    throw invalid(
      `Incorrect operand type for operator or function; operator or function: ${kind}, operand type: ${typeOf(value)}`,
    );
  if (kind === "attribute_type" && !VALUE_TYPES.includes(value?.S ?? ""))
    throw invalid(`Invalid attribute type name found; valid types: {${VALUE_TYPES.join(",")}}`);
  return { kind, operands };
}

function testOf(tokens: Tokens): Condition {
  const subject = operandOf(tokens);
  const comparator = tokens.take("=", "<>", "!=", "<", "<=", ">", ">=");
  if (comparator !== undefined)
    return { kind: comparator === "!=" ? "<>" : comparator, operands: [subject, operandOf(tokens)] };
  const isTypeTest = tokens.take("IS") !== undefined;
  const isNegated = tokens.take("NOT") !== undefined;
  const test = isTypeTest ? typeTestOf(tokens, subject) : rangeTestOf(tokens, subject);
  return isNegated ? { kind: "NOT", condition: test } : test;
}

function typeTestOf(tokens: Tokens, subject: Operand): Test {
  if (tokens.expect("MISSING", "NULL") === "MISSING")
    return { kind: "attribute_not_exists", operands: [subject] };
  return { kind: "=", operands: [subject, { kind: "value", value: { NULL: true } }] };
}

function rangeTestOf(tokens: Tokens, subject: Operand): Test {
  const kind = tokens.take("BETWEEN", "IN");
  if (kind === undefined) throw tokens.unexpected("a comparison");
  if (kind === "IN") {
    const [open, close] = tokens.sees("(") ? ["(", ")"] : ["[", "]"];
    const others = tokens.enclosed(() => tokens.list(() => operandOf(tokens)), open, close);
    if (others.length > MAX_IN_OPERANDS)
      throw invalid(
        `The IN operator is provided with too many operands; number of operands: ${others.length}`,
      );
    return { kind, operands: [subject, ...others] };
  }
  const lower = operandOf(tokens);
  tokens.expect("AND");
  const upper = operandOf(tokens);
  if (lower.kind === "value" && upper.kind === "value" && !(compareValues(lower.value, upper.value) <= 0))
    throw invalid(
      "The BETWEEN operator requires upper bound to be greater than or equal to lower bound, and of the same type",
    );
  return { kind, operands: [subject, lower, upper] };
}

function operandOf(tokens: Tokens): Operand {
  if (!tokens.takeFunction("SIZE")) return pathOrValueOf(tokens);
  return { kind: "size", of: { kind: "path", path: tokens.enclosed(() => pathOf(tokens)) } };
}
