// Compiles the parameters from before there were expressions to the same trees. Their names are never paths: "a.b" is one attribute.
import { checkedValue } from "../requests/items";
import { flag, json, list, map, oneOf, required, struct, text } from "../requests/shapes";
import type { ValueOf } from "../requests/shapes";
import { compareValues, invalid, invalidParameter, membersOf, typeOf } from "../store/index";
import type { AttributeValue, Condition, Path, Test, Update, UpdateAction, ValueType } from "../store/index";

interface Rule {
  readonly kind: Test["kind"];
  /** Of values. undefined means one or more. */
  readonly count: number | undefined;
  readonly types?: readonly ValueType[];
}

const SCALARS = ["S", "N", "B"] as const;
const MEMBERS = [...SCALARS, "BOOL", "NULL"] as const;

/** In the order of DynamoDB's message. */
const RULES = {
  IN: { kind: "IN", count: undefined, types: SCALARS },
  NULL: { kind: "attribute_not_exists", count: 0 },
  BETWEEN: { kind: "BETWEEN", count: 2, types: SCALARS },
  LT: { kind: "<", count: 1, types: SCALARS },
  NOT_CONTAINS: { kind: "contains", count: 1, types: MEMBERS },
  EQ: { kind: "=", count: 1 },
  GT: { kind: ">", count: 1, types: SCALARS },
  NOT_NULL: { kind: "attribute_exists", count: 0 },
  NE: { kind: "<>", count: 1 },
  LE: { kind: "<=", count: 1, types: SCALARS },
  BEGINS_WITH: { kind: "begins_with", count: 1, types: ["S", "B"] },
  GE: { kind: ">=", count: 1, types: SCALARS },
  CONTAINS: { kind: "contains", count: 1, types: MEMBERS },
} as const satisfies Record<string, Rule>;

type Operator = keyof typeof RULES;
const operator = oneOf(...(Object.keys(RULES) as Operator[]));

/** A filter runs for every item. So it gets the limits of expressions. */
const MAX_TESTS = 300;
const valueList = list(json, { max: 100 });

export const legacyJunction = oneOf("OR", "AND");
export const legacyAttributes = list(text({ max: 65_535 }), { min: 1, max: 2048 });
export const legacyConditions = map(
  struct({ AttributeValueList: valueList, ComparisonOperator: required(operator) }),
);
export const legacyExpected = map(
  struct({ Value: json, Exists: flag, AttributeValueList: valueList, ComparisonOperator: operator }),
);
export const legacyUpdates = map(struct({ Value: json, Action: oneOf("ADD", "PUT", "DELETE") }));

function testOf(name: string, comparison: Operator, given: readonly unknown[]): Condition {
  const { kind, count, types }: Rule = RULES[comparison];
  const values = given.map((value) => checkedValue(value));
  if (count === undefined ? values.length === 0 : values.length !== count)
    throw invalidParameter(`Invalid number of argument(s) for the ${comparison} ComparisonOperator`);
  for (const type of values.map(typeOf)) {
    if (types?.includes(type) === false)
      throw invalidParameter(`ComparisonOperator ${comparison} is not valid for ${type} AttributeValue type`);
    if (type !== typeOf(values[0]!))
      throw invalidParameter("AttributeValues inside AttributeValueList must be of same type");
  }
  if (kind === "BETWEEN" && compareValues(values[0]!, values[1]!) > 0)
    throw invalid(
      "The BETWEEN condition was provided a range where the lower bound is greater than the upper bound",
    );
  const subject = { kind: "path", path: [name] } as const;
  const test: Test = {
    kind,
    operands: [subject, ...values.map((value) => ({ kind: "value", value }) as const)],
  };
  if (comparison !== "NOT_CONTAINS") return test;
  const exists: Test = { kind: "attribute_exists", operands: [subject] };
  return { kind: "AND", conditions: [exists, { kind: "NOT", condition: test }] };
}

function joined(conditions: readonly Condition[], kind: "AND" | "OR" = "AND"): Condition | undefined {
  return conditions.length === 0 ? undefined : { kind, conditions };
}

/** For `KeyConditions`, `QueryFilter` and `ScanFilter`. */
export function compileConditions(
  conditions: ValueOf<typeof legacyConditions>,
  junction?: "AND" | "OR",
): Condition | undefined {
  if (conditions.size > MAX_TESTS) throw invalidParameter(`A filter can have ${MAX_TESTS} conditions`);
  const tests = [...conditions].map(([name, { ComparisonOperator, AttributeValueList = [] }]) =>
    testOf(name, ComparisonOperator, AttributeValueList),
  );
  return joined(tests, junction);
}

export function compileExpected(
  expected: ValueOf<typeof legacyExpected>,
  junction?: "AND" | "OR",
): Condition | undefined {
  const tests = [...expected].map(([name, { Value, Exists, AttributeValueList, ComparisonOperator }]) => {
    const refusal = (why: string): Error => invalidParameter(`${why} for Attribute: ${name}`);
    if (Value !== undefined && AttributeValueList !== undefined)
      throw refusal("Value and AttributeValueList cannot be used together");
    if (ComparisonOperator !== undefined) {
      if (Exists !== undefined) throw refusal("Exists and ComparisonOperator cannot be used together");
      const values = AttributeValueList ?? (Value === undefined ? [] : [Value]);
      if (values.length === 0 && RULES[ComparisonOperator].count !== 0)
        throw refusal(
          `Value or AttributeValueList must be used with ComparisonOperator: ${ComparisonOperator}`,
        );
      return testOf(name, ComparisonOperator, values);
    }
    if (AttributeValueList !== undefined)
      throw refusal("AttributeValueList can only be used with a ComparisonOperator");
    if (Exists === false) {
      if (Value !== undefined) throw refusal("Value cannot be used when Exists is false");
      return testOf(name, "NULL", []);
    }
    if (Value === undefined) throw refusal(`Value must be provided when Exists is ${Exists ?? "null"}`);
    return testOf(name, "EQ", [Value]);
  });
  return joined(tests, junction);
}

export function compileUpdates(updates: ValueOf<typeof legacyUpdates>): Update {
  return [...updates].map(([name, { Value, Action = "PUT" }]) => {
    if (name === "") throw invalidParameter("Empty attribute name");
    return actionOf([name], Action, Value && checkedValue(Value));
  });
}

function actionOf(
  path: Path,
  kind: "ADD" | "PUT" | "DELETE",
  value: AttributeValue | undefined,
): UpdateAction {
  if (value === undefined) {
    if (kind === "DELETE") return { kind: "REMOVE", path };
    throw invalidParameter("Only DELETE action is allowed when no attribute value is specified");
  }
  if (kind === "PUT") return { kind: "SET", path, term: { kind: "value", value } };
  if (membersOf(value) !== undefined || (kind === "ADD" && (value.N ?? value.L) !== undefined))
    return { kind, path, value };
  const action = kind === "ADD" ? "ADD action" : "DELETE action with value";
  throw invalidParameter(`${action} is not supported for the type ${typeOf(value)}`);
}

export function compileAttributes(names: readonly string[]): readonly Path[] {
  const seen = new Set<string>();
  return names.map((name) => {
    if (seen.has(name)) throw invalidParameter(`Duplicate value in attribute name: ${name}`);
    seen.add(name);
    return [name];
  });
}
