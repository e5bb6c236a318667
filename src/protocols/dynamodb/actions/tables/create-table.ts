// CreateTable. The table can be used as soon as the reply is sent.
import { tableNameOf } from "../../requests/names";
import { checked, list, required, struct, text } from "../../requests/shapes";
import type { Json, ValueOf } from "../../requests/shapes";
import { DynamoError, NEW_ID, attributesOf, invalid, invalidParameter } from "../../store/index";
import type { Flow, Index, KeySchema, Table } from "../../store/index";
import type { Call } from "../call";
import { withStream } from "../streams/stream-settings";
import { describe } from "./descriptions";
import {
  ATTRIBUTE_DEFINITIONS,
  GLOBAL_INDEX,
  LOCAL_INDEX,
  MAX_INDEXES,
  NO_CAPACITY,
  TABLE_SETTINGS,
  attributeTypesOf,
  checkEncryption,
  checkTable,
  indexOf,
  keySchemaOf,
  keySchemaShape,
  onlyAtAws,
  withCapacity,
} from "./settings";
import { TAGS, withTags } from "./tags";

const CREATE = struct({
  AttributeDefinitions: required(ATTRIBUTE_DEFINITIONS),
  KeySchema: keySchemaShape(2),
  LocalSecondaryIndexes: list(LOCAL_INDEX),
  GlobalSecondaryIndexes: list(GLOBAL_INDEX),
  ...TABLE_SETTINGS,
  Tags: TAGS,
  ResourcePolicy: text(),
});

export function* createTable(call: Call, body: Json): Flow<Json> {
  if ((body["TableName"] ?? null) === null)
    throw invalid("The parameter 'TableName' is required but was not present in the request");
  const name = tableNameOf(body);
  yield* call.confirmTime();
  const table = definitionOf(name, checked(CREATE, body), call.scope.clock.wallMs());
  const { after } = yield* call.changeTable(name, (existing) => {
    if (existing !== null) throw new DynamoError("ResourceInUseException", `Table already exists: ${name}`);
    return table;
  });
  return { TableDescription: describe(call, after!, "ACTIVE") };
}

function definitionOf(name: string, request: ValueOf<typeof CREATE>, nowMs: number): Table {
  const {
    BillingMode: billing = "PROVISIONED",
    LocalSecondaryIndexes: locals,
    GlobalSecondaryIndexes: globals,
  } = request;
  checkEncryption(request);
  if (request.ResourcePolicy !== undefined) throw onlyAtAws("ResourcePolicy");
  const types = attributeTypesOf(request.AttributeDefinitions);
  if (types.size < request.KeySchema.length)
    throw invalid("Invalid KeySchema: Some index key attribute have no definition");
  const key = keySchemaOf(request.KeySchema, types);
  checkCount("LocalSecondaryIndexes", locals, MAX_INDEXES.local);
  checkCount("GlobalSecondaryIndexes", globals, MAX_INDEXES.global);
  if (locals !== undefined && key.sort.length === 0)
    throw invalidParameter(
      "Table KeySchema does not have a range key, which is required when specifying a LocalSecondaryIndex",
    );
  const indexes = [
    ...(locals ?? []).map((index) => checkedLocal(indexOf("local", index, types), key)),
    ...(globals ?? []).map((index) => indexOf("global", index, types)),
  ];
  const table: Table = {
    name,
    id: NEW_ID,
    revision: 0,
    createdMs: nowMs,
    key,
    indexes,
    billing,
    onDemandSinceMs: billing === "PAY_PER_REQUEST" ? nowMs : undefined,
    capacity: withCapacity(NO_CAPACITY, request),
    tableClass: request.TableClass,
    isProtected: request.DeletionProtectionEnabled === true,
    tags: [],
  };
  checkTable(table);
  const used = new Set(
    [table, ...indexes].flatMap((each) => attributesOf(each.key).map((attribute) => attribute.name)),
  );
  if (used.size < types.size) {
    throw invalidParameter(
      indexes.length === 0
        ? "Number of attributes in KeySchema does not exactly match number of attributes defined in AttributeDefinitions"
        : `Some AttributeDefinitions are not used. AttributeDefinitions: [${[...types.keys()].slice(0, 200).join(", ")}], keys used: [${[...used].join(", ")}]`,
    );
  }
  return withTags(withStream(table, request.StreamSpecification, nowMs), request.Tags ?? []);
}

function checkCount(field: string, indexes: readonly unknown[] | undefined, max: number): void {
  if (indexes?.length === 0) throw invalidParameter(`List of ${field} is empty`);
  if ((indexes?.length ?? 0) > max)
    throw invalidParameter(`Number of ${field} exceeds per-table limit of ${max}`);
}

function checkedLocal(index: Index, tableKey: KeySchema): Index {
  const [own, ofTable] = [index.key.partition[0]!.name, tableKey.partition[0]!.name];
  if (index.key.sort.length === 0)
    throw invalidParameter(`Index KeySchema does not have a range key for index: ${index.name}`);
  if (own !== ofTable)
    throw invalidParameter(
      `Index KeySchema does not have the same leading hash key as table KeySchema for index: ${index.name}. index hash key: ${own}, table hash key: ${ofTable}`,
    );
  return index;
}
