// UpdateTable. Every change takes effect at once, except that a new index has to be filled (store/jobs/upkeep-jobs.ts).
import { resourceName, tableNameOf } from "../../requests/names";
import { checked, json, list, required, struct } from "../../requests/shapes";
import type { Json, Struct, ValueOf } from "../../requests/shapes";
import { DynamoError, attributesOf, invalid, invalidParameter, notFound } from "../../store/index";
import type { Capacity, Flow, Index, Table } from "../../store/index";
import type { Call } from "../call";
import { withStream } from "../streams/stream-settings";
import { decreasesToday, describeWithSizes } from "./descriptions";
import {
  ATTRIBUTE_DEFINITIONS,
  CAPACITY,
  GLOBAL_INDEX,
  MAX_INDEXES,
  TABLE_SETTINGS,
  attributeTypesOf,
  checkEncryption,
  checkTable,
  indexOf,
  onlyAtAws,
  withCapacity,
} from "./settings";

const NAMED = { IndexName: required(resourceName) };
const INDEX_UPDATE = struct({
  Create: GLOBAL_INDEX,
  Update: struct({ ...NAMED, ...CAPACITY }),
  Delete: struct(NAMED),
});
const UPDATE = struct({
  AttributeDefinitions: ATTRIBUTE_DEFINITIONS,
  GlobalSecondaryIndexUpdates: list(INDEX_UPDATE, { max: 2 * MAX_INDEXES.global }),
  ...TABLE_SETTINGS,
  ReplicaUpdates: list(json),
});
type Request = ValueOf<typeof UPDATE>;

export function* updateTable(call: Call, body: Json): Flow<Json> {
  const name = tableNameOf(body);
  const request = checked(UPDATE, body);
  checkEncryption(request);
  if (request.ReplicaUpdates !== undefined) throw onlyAtAws("A global table (ReplicaUpdates)");
  const { AttributeDefinitions: _, GlobalSecondaryIndexUpdates: indexUpdates = [], ...settings } = request;
  if (indexUpdates.length === 0 && Object.keys(settings).length === 0)
    throw invalid(
      "At least one of ProvisionedThroughput, BillingMode, UpdateStreamEnabled, GlobalSecondaryIndexUpdates or SSESpecification or ReplicaUpdates is required",
    );
  yield* call.confirmTime();
  const table = yield* call.updateTable(name, (before) =>
    updated(before, request, call.scope.clock.wallMs()),
  );
  return { TableDescription: yield* describeWithSizes(call, table) };
}

function updated(before: Table, request: Request, nowMs: number): Table {
  const { BillingMode: billing = before.billing, GlobalSecondaryIndexUpdates: updates = [] } = request;
  const becomesOnDemand = billing === "PAY_PER_REQUEST" && before.billing === "PROVISIONED";
  const staysOnDemand = billing === "PAY_PER_REQUEST" && !becomesOnDemand;
  // Each billing mode has figures of its own, which end with it.
  const start = (capacity: Capacity): Capacity => ({
    ...capacity,
    ...(becomesOnDemand && { readUnits: 0, writeUnits: 0 }),
    ...(!staysOnDemand && { maxReadUnits: undefined, maxWriteUnits: undefined }),
  });
  checkUnitsChange(before, request);
  let table: Table = {
    ...before,
    billing,
    onDemandSinceMs: becomesOnDemand ? nowMs : before.onDemandSinceMs,
    capacity: changedCapacity(start(before.capacity), request, nowMs),
    indexes: before.indexes.map((index) => ({ ...index, capacity: start(index.capacity) })),
    tableClass: request.TableClass ?? before.tableClass,
    isProtected: request.DeletionProtectionEnabled ?? before.isProtected,
  };
  const names = updates.flatMap((update) => Object.values(update).map((part) => part?.IndexName));
  if (updates.some((update) => Object.keys(update).length === 0))
    throw invalidParameter(
      "One of GlobalSecondaryIndexUpdate.Update, GlobalSecondaryIndexUpdate.Create, GlobalSecondaryIndexUpdate.Delete must not be null",
    );
  const repeated = names.find((name, at) => names.indexOf(name) < at);
  if (repeated !== undefined)
    throw invalidParameter(
      `Only one global secondary index update per index is allowed simultaneously. Index: ${repeated}`,
    );
  if (updates.flatMap(({ Create, Delete }) => [Create, Delete]).filter(Boolean).length > 1)
    throw new DynamoError(
      "LimitExceededException",
      "Subscriber limit exceeded: Only 1 online index can be created or deleted simultaneously per table",
    );
  for (const update of updates) table = { ...table, indexes: updatedIndexes(table, update, request, nowMs) };
  checkTable(table);
  return withStream(table, request.StreamSpecification, nowMs);
}

/** DynamoDB refuses a request that only repeats the present capacity. */
function checkUnitsChange({ capacity: { readUnits, writeUnits } }: Table, request: Request): void {
  const { ProvisionedThroughput: wanted, AttributeDefinitions: _, BillingMode: billing, ...others } = request;
  if (Object.keys(others).length > 0 || billing === "PAY_PER_REQUEST") return;
  if (wanted?.ReadCapacityUnits !== readUnits || wanted.WriteCapacityUnits !== writeUnits) return;
  throw invalid(
    `The provisioned throughput for the table will not change. The requested value equals the current value. Current ReadCapacityUnits provisioned for the table: ${readUnits}. Requested ReadCapacityUnits: ${readUnits}. Current WriteCapacityUnits provisioned for the table: ${writeUnits}. Requested WriteCapacityUnits: ${writeUnits}.`,
  );
}

function changedCapacity(before: Capacity, request: Struct<typeof CAPACITY>, nowMs: number): Capacity {
  let after = withCapacity(before, request);
  if (after.readUnits > before.readUnits || after.writeUnits > before.writeUnits)
    after = { ...after, increasedMs: nowMs };
  if (after.readUnits >= before.readUnits && after.writeUnits >= before.writeUnits) return after;
  return { ...after, decreasedMs: nowMs, decreases: decreasesToday(before, nowMs) + 1 };
}

function updatedIndexes(
  table: Table,
  { Create, Update, Delete }: ValueOf<typeof INDEX_UPDATE>,
  request: Request,
  nowMs: number,
): readonly Index[] {
  let { indexes } = table;
  const existing = (name: string): Index => {
    const index = indexes.find((each) => each.name === name && each.kind === "global");
    if (index === undefined) throw notFound(`Index: ${name} not found for table: ${table.name}`);
    return index;
  };
  if (Update !== undefined) {
    const index = existing(Update.IndexName);
    indexes = indexes.with(indexes.indexOf(index), {
      ...index,
      capacity: changedCapacity(index.capacity, Update, nowMs),
    });
  }
  if (Delete !== undefined) indexes = indexes.toSpliced(indexes.indexOf(existing(Delete.IndexName)), 1);
  return Create === undefined ? indexes : [...indexes, newIndex(table, Create, request)];
}

function newIndex(table: Table, wanted: ValueOf<typeof GLOBAL_INDEX>, request: Request): Index {
  if (table.indexes.some(({ name }) => name === wanted.IndexName))
    throw invalid("Attempting to create an index which already exists");
  if (table.indexes.filter(({ kind }) => kind === "global").length >= MAX_INDEXES.global)
    throw new DynamoError(
      "LimitExceededException",
      `A table can have ${MAX_INDEXES.global} global secondary indexes.`,
    );
  const types = attributeTypesOf(request.AttributeDefinitions ?? []);
  for (const { name, type } of [table, ...table.indexes].flatMap(({ key }) => attributesOf(key))) {
    if ((types.get(name) ?? type) !== type)
      throw invalidParameter(`Attribute ${name} is a key attribute of type ${type}, and cannot be redefined`);
  }
  return { ...indexOf("global", wanted, types), isBackfilling: true };
}
