// GetItem, PutItem, UpdateItem and DeleteItem.
import { assert } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { LEGACY_PARAMETERS, PARAMETERS, compile } from "../../expressions/compile";
import { EncodedJson } from "../../requests/body";
import { checkedItem } from "../../requests/items";
import { tableNameOf } from "../../requests/names";
import { checked, flag, json, oneOf, required, struct } from "../../requests/shapes";
import type { Json, Struct } from "../../requests/shapes";
import { Image, checkKey, invalid, itemRow, project } from "../../store/index";
import type { Flow, Item, ItemRead, Path, Table } from "../../store/index";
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
import { RETURN_ON_FAILURE, errorOfFailure, runWrites, wantedWrite, writeTo } from "./writes";
import type { WantedWrite } from "./writes";

const GET = struct({
  Key: required(json),
  ConsistentRead: flag,
  ...RETURN_CAPACITY,
  ...PARAMETERS.projection,
  ...LEGACY_PARAMETERS.projection,
});
const WRITE = {
  ...RETURN_CAPACITY,
  ...RETURN_METRICS,
  ReturnValues: oneOf("ALL_NEW", "UPDATED_OLD", "ALL_OLD", "NONE", "UPDATED_NEW"),
  ...RETURN_ON_FAILURE,
  ...PARAMETERS.condition,
  ...LEGACY_PARAMETERS.condition,
};
const PUT = struct({ Item: required(json), ...WRITE });
const DELETE = struct({ Key: required(json), ...WRITE });
const UPDATE = struct({ Key: required(json), ...WRITE, ...PARAMETERS.update, ...LEGACY_PARAMETERS.update });

/** Throws a DynamoError if the key does not fit the table. */
export function readOf(table: Table, key: Item): ItemRead {
  checkKey(table, key);
  return { table: { name: table.name, id: table.id }, row: itemRow(table, key) };
}

/** The value of a row that was read, if the item exists. */
export function imageOf(value: ByteString | null = null): Image | undefined {
  return value === null ? undefined : Image.decode(value);
}

export function shownItem(image: Image, projection: readonly Path[] | undefined): Item {
  return projection === undefined ? image.item : project(image.item, projection);
}

export function* getItem(call: Call, body: Json): Flow<Json> {
  const name = tableNameOf(body);
  const request = checked(GET, body);
  const key = checkedItem(request.Key);
  const { projection } = compile(request);
  const table = yield* call.table(name, "read");
  const image = imageOf(unlessStale(yield* call.run(call.operations.readItems, [readOf(table, key)]))[0]);
  const units = readUnits(image?.size ?? 0, request.ConsistentRead);
  return {
    Item: image && (projection ? project(image.item, projection) : new EncodedJson(image.json)),
    ConsumedCapacity: new ConsumedCapacity(request.ReturnConsumedCapacity).add(name, units).only,
  };
}

export function putItem(call: Call, body: Json): Flow<Json> {
  const name = tableNameOf(body);
  const request = checked(PUT, body);
  const compiled = compile(request, "ConditionExpression");
  return write(call, name, request, wantedWrite("put", request.Item, compiled));
}

export function deleteItem(call: Call, body: Json): Flow<Json> {
  const name = tableNameOf(body);
  const request = checked(DELETE, body);
  const compiled = compile(request, "ConditionExpression");
  return write(call, name, request, wantedWrite("delete", request.Key, compiled));
}

export function updateItem(call: Call, body: Json): Flow<Json> {
  const name = tableNameOf(body);
  const request = checked(UPDATE, body);
  const compiled = compile(request, "UpdateExpression", "ConditionExpression");
  return write(call, name, request, wantedWrite("update", request.Key, compiled));
}

function* write(call: Call, name: string, request: Struct<typeof WRITE>, wanted: WantedWrite): Flow<Json> {
  const { ReturnValues: returned = "NONE", ReturnConsumedCapacity: detail } = request;
  const { edit, key } = wanted;
  if (edit.kind !== "update" && returned !== "NONE" && returned !== "ALL_OLD")
    throw invalid("ReturnValues can only be ALL_OLD or NONE");
  const returnsOldOnFailure = request.ReturnValuesOnConditionCheckFailure === "ALL_OLD";
  if (returned !== "NONE" || returnsOldOnFailure) call.authorize("read", name);
  const table = yield* call.table(name, "write");
  const returns = {
    returnsOld: returned.endsWith("OLD"),
    returnsNew: returned.endsWith("NEW"),
    returnsOldOnFailure,
  };
  const writes = [Object.assign(writeTo(table, wanted), returns)];
  const result = yield* runWrites(call, { writes, countsUnits: wantsCapacity(detail) });
  if (result.kind === "failed") throw errorOfFailure(result.failures[0]!);
  assert(result.kind === "written", "a write without a token passes or fails");
  if (returned === "NONE" && !wantsCapacity(detail) && request.ReturnItemCollectionMetrics !== "SIZE")
    return {};
  const { before, after, units } = result.results[0]!;
  const value = before ?? after;
  const paths =
    edit.kind === "update" && returned.startsWith("UPDATED")
      ? edit.update.map(({ path }) => path)
      : undefined;
  const attributes = value === undefined ? {} : shownItem(Image.decode(value), paths);
  const metrics = yield* collectionMetrics(call, request.ReturnItemCollectionMetrics, [{ table, key }]);
  return {
    Attributes: Object.keys(attributes).length === 0 ? undefined : attributes,
    ConsumedCapacity: new ConsumedCapacity(detail).add(name, units).only,
    ItemCollectionMetrics: metrics?.[name]?.[0],
  };
}
