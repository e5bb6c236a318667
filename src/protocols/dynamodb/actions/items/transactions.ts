// TransactGetItems and TransactWriteItems. Each is one operation, so it is atomic over all shards. Transactions that meet wait for
// one another, so none is cancelled for a conflict.
import { createHash } from "node:crypto";
import { PARAMETERS, compile } from "../../expressions/compile";
import { checkedItem } from "../../requests/items";
import { checkedTableName } from "../../requests/names";
import { checked, json, list, required, struct, text } from "../../requests/shapes";
import type { Json, ValueOf } from "../../requests/shapes";
import {
  DynamoError,
  Image,
  MAX_JSON_BYTES,
  MAX_TRANSACTION_BYTES,
  OUTCOME_UNKNOWN,
  TRANSACTION_TOO_LARGE,
  invalid,
  itemSize,
  tokenRow,
  valueSize,
} from "../../store/index";
import type { Flow, ItemRead, ItemWrite, Term, WriteFailure, WritesResult } from "../../store/index";
import { unlessStale } from "../call";
import type { Call } from "../call";
import {
  ConsumedCapacity,
  RETURN_CAPACITY,
  RETURN_METRICS,
  collectionMetrics,
  readUnits,
  wantsCapacity,
} from "./reports";
import type { Detail } from "./reports";
import { imageOf, readOf, shownItem } from "./single-items";
import {
  CONDITION_FAILED,
  RETURN_ON_FAILURE,
  checkDistinct,
  runWrites,
  wantedInSteps,
  wantedWrite,
  writeTo,
} from "./writes";
import type { WantedWrite } from "./writes";

const ITEMS = { min: 1, max: 100 } as const;
const DUPLICATES = "Transaction request cannot include multiple operations on one item";

const TABLE = { TableName: required(text()) };
const KEYED = { Key: required(json), ...TABLE };
const CONDITIONAL = { ...PARAMETERS.condition, ...RETURN_ON_FAILURE };
const GET = struct({
  TransactItems: required(
    list(struct({ Get: required(struct({ ...KEYED, ...PARAMETERS.projection })) }), ITEMS),
  ),
  ...RETURN_CAPACITY,
});
const WRITE_ITEM = struct({
  ConditionCheck: struct({ ...KEYED, ...CONDITIONAL, ConditionExpression: required(text()) }),
  Put: struct({ Item: required(json), ...TABLE, ...CONDITIONAL }),
  Delete: struct({ ...KEYED, ...CONDITIONAL }),
  Update: struct({ ...KEYED, ...CONDITIONAL, UpdateExpression: required(text()) }),
});
export const CLIENT_TOKEN = { ClientRequestToken: text({ min: 1, max: 36 }) };
const WRITE = struct({
  TransactItems: required(list(WRITE_ITEM, ITEMS)),
  ...RETURN_CAPACITY,
  ...RETURN_METRICS,
  ...CLIENT_TOKEN,
});

type Reason = WriteFailure | { readonly code: "DuplicateItem"; readonly message: string };

export function cancelled(failures: readonly (Reason | null)[]): DynamoError {
  const reasons = failures.map((failure) => {
    if (failure === null) return { Code: "None" };
    if (failure.code !== "ConditionalCheckFailed") return { Code: failure.code, Message: failure.message };
    const item = failure.before === undefined ? undefined : Image.decode(failure.before).item;
    return { Code: failure.code, Message: CONDITION_FAILED, Item: item };
  });
  const codes = reasons.map(({ Code }) => Code).join(", ");
  return new DynamoError(
    "TransactionCanceledException",
    `Transaction cancelled, please refer cancellation reasons for specific reasons [${codes}]`,
    { CancellationReasons: reasons },
  );
}

export function checkBytes(bytes: number): void {
  if (bytes > MAX_TRANSACTION_BYTES) throw invalid(TRANSACTION_TOO_LARGE);
}

/** Reads the items at one moment. `show` makes the item of each response. */
export function* readTogether(
  call: Call,
  reads: readonly ItemRead[],
  detail: Detail,
  show: (image: Image | undefined, at: number) => unknown,
): Flow<Json> {
  checkDistinct(reads, DUPLICATES);
  const values = unlessStale(yield* call.run(call.operations.readItems, reads));
  const capacity = new ConsumedCapacity(detail, "ReadCapacityUnits");
  const responses = values.map(imageOf).map((image, at) => {
    capacity.add(reads[at]!.table.name, readUnits(image?.size ?? 0, true));
    return { Item: show(image, at) };
  });
  return { Responses: responses, ConsumedCapacity: capacity.all };
}

export function* transactGetItems(call: Call, body: Json): Flow<Json> {
  const request = checked(GET, body);
  const gets = request.TransactItems.map(({ Get }) => ({
    name: checkedTableName(Get.TableName),
    key: checkedItem(Get.Key),
    projection: compile(Get).projection,
  }));
  const reads: ItemRead[] = [];
  const failures: (WriteFailure | null)[] = [];
  for (const { name, key } of gets) {
    const table = yield* call.table(name, "read");
    try {
      reads.push(readOf(table, key));
      failures.push(null);
    } catch (error) {
      if (!(error instanceof DynamoError)) throw error;
      failures.push({ code: "ValidationError", message: error.message });
    }
  }
  if (reads.length < gets.length) throw cancelled(failures);
  const show = (image: Image | undefined, at: number): unknown =>
    image && shownItem(image, gets[at]!.projection);
  return yield* readTogether(call, reads, request.ReturnConsumedCapacity, show);
}

function wantedOf({ ConditionCheck, Put, Delete, Update }: ValueOf<typeof WRITE_ITEM>) {
  const [part, other] = [ConditionCheck, Put, Delete, Update].filter((each) => each !== undefined);
  if (part === undefined || other !== undefined)
    throw invalid("TransactItems can only contain one of Check, Put, Update or Delete");
  const kind = Put ? "put" : Update ? "update" : Delete ? "delete" : "check";
  const compiled = Update
    ? compile(part, "UpdateExpression", "ConditionExpression")
    : compile(part, "ConditionExpression");
  return {
    name: checkedTableName(part.TableName),
    placeholderBytes: compiled.placeholderBytes ?? 0,
    returnsOldOnFailure: part.ReturnValuesOnConditionCheckFailure === "ALL_OLD",
    ...wantedWrite(kind, "Item" in part ? part.Item : part.Key, compiled),
  };
}

function bytesOf({ key, edit }: WantedWrite): number {
  const ofTerm = (term: Term): number =>
    term.kind === "value"
      ? valueSize(term.value)
      : term.kind === "path"
        ? 0
        : ofTerm(term.left) + ofTerm(term.right);
  let bytes = itemSize(key);
  for (const action of edit.kind === "update" ? edit.update : [])
    bytes +=
      action.kind === "SET" ? ofTerm(action.term) : action.kind === "REMOVE" ? 0 : valueSize(action.value);
  return bytes;
}

function checkSize(wanted: readonly (WantedWrite & { readonly placeholderBytes: number })[]): void {
  let [size, jsonBytes] = [0, 0];
  for (const each of wanted) {
    size += bytesOf(each);
    jsonBytes += each.placeholderBytes + JSON.stringify(each.key).length;
    if (size > MAX_TRANSACTION_BYTES || jsonBytes > MAX_JSON_BYTES) throw invalid(TRANSACTION_TOO_LARGE);
  }
}

/** The order of an object's fields does not count, because some SDKs choose another for each try. */
function digestOf(request: unknown): string {
  const sorted = (_: string, value: unknown): unknown =>
    typeof value !== "object" || value === null || Array.isArray(value)
      ? value
      : Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
  return createHash("sha256").update(JSON.stringify(request, sorted)).digest().toString("latin1");
}

/** Runs the writes atomically, and once for each token. Returns the consumed capacity. Throws a DynamoError if they are cancelled. */
export function* transact(
  call: Call,
  writes: readonly ItemWrite[],
  detail: Detail,
  clientToken: string | undefined,
  errorOf: (failures: readonly (WriteFailure | null)[]) => DynamoError = cancelled,
): Flow<ConsumedCapacity> {
  checkDistinct(writes, DUPLICATES);
  const token =
    clientToken === undefined ? undefined : { row: tokenRow(clientToken), digest: digestOf(writes) };
  let result: WritesResult;
  try {
    result = yield* runWrites(call, { writes, token, countsUnits: wantsCapacity(detail) });
  } catch (error) {
    if (token === undefined || !(error instanceof DynamoError) || error.type !== OUTCOME_UNKNOWN) throw error;
    // The token makes it safe for the SDK to repeat the request, and the repetition finds out.
    const message = "The outcome of the transaction is unknown. Repeat it with the same ClientRequestToken.";
    throw new DynamoError("InternalServerError", message, {}, 500);
  }
  if (result.kind === "failed") throw errorOf(result.failures);
  if (result.kind === "mismatch")
    throw new DynamoError(
      "IdempotentParameterMismatchException",
      "The request uses the same client token as a previous, but non-identical request.",
    );
  const capacity = new ConsumedCapacity(
    detail,
    result.kind === "written" ? "WriteCapacityUnits" : "ReadCapacityUnits",
  );
  const units =
    result.kind === "written"
      ? result.results.map((each) => each.units)
      : result.sizes.map((size) => readUnits(size, true));
  writes.forEach(({ table }, at) => capacity.add(table.name, units[at]));
  return capacity;
}

export function* transactWriteItems(call: Call, body: Json): Flow<Json> {
  const request = checked(WRITE, body);
  const wanted = yield* wantedInSteps(call, request.TransactItems, wantedOf);
  checkSize(wanted);
  const planned = [];
  for (const each of wanted) {
    const { name, key, edit, returnsOldOnFailure } = each;
    if (returnsOldOnFailure) call.authorize("read", name);
    const table = yield* call.table(name, edit.kind === "check" ? "read" : "write");
    planned.push({ table, key, write: { ...writeTo(table, each), returnsOldOnFailure } });
  }
  const writes = planned.map(({ write }) => write);
  const capacity = yield* transact(call, writes, request.ReturnConsumedCapacity, request.ClientRequestToken);
  const changed = planned.filter(({ write }) => write.edit.kind !== "check");
  return {
    ConsumedCapacity: capacity.all,
    ItemCollectionMetrics: yield* collectionMetrics(call, request.ReturnItemCollectionMetrics, changed),
  };
}
