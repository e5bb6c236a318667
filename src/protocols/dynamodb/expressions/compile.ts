// Compiles all expressions of a request, or its legacy parameters. One request cannot have both, except that `KeyConditions` goes with
// a filter and a projection of either kind.
import { json, map, text } from "../requests/shapes";
import type { Struct } from "../requests/shapes";
import { invalid } from "../store/index";
import type { Condition, Path, Update } from "../store/index";
import { parseCondition } from "./condition-parser";
import {
  compileAttributes,
  compileConditions,
  compileExpected,
  compileUpdates,
  legacyAttributes,
  legacyConditions,
  legacyExpected,
  legacyJunction,
  legacyUpdates,
} from "./legacy";
import { parseProjection } from "./parser";
import { Placeholders } from "./placeholders";
import { parseUpdate } from "./update-parser";

const names = { ExpressionAttributeNames: map(text({ max: 65_535 })) };
const placeholders = { ...names, ExpressionAttributeValues: json };

/** The shapes of the parameters, for each purpose. */
export const PARAMETERS = {
  projection: { ProjectionExpression: text(), ...names },
  condition: { ConditionExpression: text(), ...placeholders },
  update: { UpdateExpression: text(), ...placeholders },
  filter: { FilterExpression: text(), ...placeholders },
  keyCondition: { KeyConditionExpression: text(), ...placeholders },
};

export const LEGACY_PARAMETERS = {
  projection: { AttributesToGet: legacyAttributes },
  condition: { Expected: legacyExpected, ConditionalOperator: legacyJunction },
  update: { AttributeUpdates: legacyUpdates },
  scan: { ScanFilter: legacyConditions, ConditionalOperator: legacyJunction },
  query: {
    QueryFilter: legacyConditions,
    ConditionalOperator: legacyJunction,
    KeyConditions: legacyConditions,
  },
};

type All<Groups> = {
  [Name in keyof Groups]: (all: Partial<Struct<Groups[Name]>>) => void;
}[keyof Groups] extends (all: infer Fields) => void
  ? Fields
  : never;
export type ExpressionFields = All<typeof PARAMETERS> & All<typeof LEGACY_PARAMETERS>;

const EXPRESSIONS = [
  "ProjectionExpression",
  "UpdateExpression",
  "ConditionExpression",
  "FilterExpression",
  "KeyConditionExpression",
] as const;
const LEGACY = [
  "AttributesToGet",
  "AttributeUpdates",
  "Expected",
  "QueryFilter",
  "ScanFilter",
  "ConditionalOperator",
  "KeyConditions",
] as const;

const ALL_FIELDS: ReadonlySet<string> = new Set([...EXPRESSIONS, ...LEGACY, ...Object.keys(placeholders)]);

export interface Compiled {
  readonly projection?: readonly Path[] | undefined;
  readonly update?: Update | undefined;
  /** The condition of a write, or the filter of a read. */
  readonly condition?: Condition | undefined;
  readonly keyCondition?: Condition | undefined;
  /** The JSON that has replaced placeholders. */
  readonly placeholderBytes?: number;
}

/** `takingValues` are those of the action's expressions that can have values. Throws a DynamoError. */
export function compile(
  request: ExpressionFields,
  ...takingValues: readonly (typeof EXPRESSIONS)[number][]
): Compiled {
  if (!Object.keys(request).some((field) => ALL_FIELDS.has(field))) return {};
  const isGiven = (field: keyof ExpressionFields): boolean => request[field] !== undefined;
  const [expressions, legacy] = [EXPRESSIONS.filter(isGiven), LEGACY.filter(isGiven)];
  const clashing = legacy.filter((field) => field !== "KeyConditions" || isGiven("KeyConditionExpression"));
  if (expressions.length > 0 && clashing.length > 0) {
    throw invalid(
      `Can not use both expression and non-expression parameters in the same request: Non-expression parameters: {${clashing.join(", ")}} Expression parameters: {${expressions.join(", ")}}`,
    );
  }
  if (isGiven("ExpressionAttributeNames") && expressions.length === 0)
    throw invalid("ExpressionAttributeNames can only be specified when using expressions");
  if (isGiven("ExpressionAttributeValues") && !takingValues.some(isGiven)) {
    const absent = `${takingValues.join(" and ")} ${takingValues.length > 1 ? "are" : "is"} null`;
    throw invalid(`ExpressionAttributeValues can only be specified when using expressions: ${absent}`);
  }
  if (expressions.length > 0) return parseAll(request);
  return legacy.length > 0 ? compileLegacy(request) : {};
}

function parseAll(request: ExpressionFields): Compiled {
  const defined = new Placeholders(request);
  const { ProjectionExpression: projection, UpdateExpression: update } = request;
  const conditionIn = (field: (typeof EXPRESSIONS)[number]): Condition | undefined => {
    const source = request[field];
    return source === undefined ? undefined : parseCondition(field, source, defined);
  };
  const compiled = {
    update: update === undefined ? undefined : parseUpdate(update, defined),
    keyCondition:
      conditionIn("KeyConditionExpression") ??
      (request.KeyConditions && compileConditions(request.KeyConditions)),
    condition: conditionIn("ConditionExpression") ?? conditionIn("FilterExpression"),
    projection: projection === undefined ? undefined : parseProjection(projection, defined),
  };
  defined.checkAllUsed();
  return { ...compiled, placeholderBytes: defined.usedBytes };
}

function compileLegacy(request: ExpressionFields): Compiled {
  const {
    AttributesToGet,
    AttributeUpdates,
    Expected,
    KeyConditions,
    ConditionalOperator: junction,
  } = request;
  const filter = request.QueryFilter ?? request.ScanFilter;
  if (junction !== undefined && (Expected ?? filter) === undefined)
    throw invalid("ConditionalOperator cannot be used without Filter or Expected parameters");
  return {
    projection: AttributesToGet && compileAttributes(AttributesToGet),
    update: AttributeUpdates && compileUpdates(AttributeUpdates),
    condition: Expected ? compileExpected(Expected, junction) : filter && compileConditions(filter, junction),
    keyCondition: KeyConditions && compileConditions(KeyConditions),
  };
}
