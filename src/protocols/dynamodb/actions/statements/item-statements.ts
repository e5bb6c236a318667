// Turns a statement about one item into the read or write that GetItem, PutItem, UpdateItem or DeleteItem would make.
import type { Select, Write } from "../../partiql/statement-parser";
import { DynamoError, Image, holds, invalid, project } from "../../store/index";
import type {
  Condition,
  Flow,
  Item,
  ItemRead,
  ItemWrite,
  Table,
  WriteFailure,
  Written,
  Work,
} from "../../store/index";
import type { Call } from "../call";
import { readOf } from "../items/single-items";
import { errorOfFailure, wantedWrite, writeTo } from "../items/writes";
import type { WantedWrite } from "../items/writes";
import { singleKeyOf } from "./key-plans";
import { selectedItem } from "./select";

export const DUPLICATE_KEY = "Duplicate primary key exists in table";

export function* plannedRead(call: Call, select: Select): Flow<ItemRead> {
  const table = yield* call.table(select.table, "read");
  if (select.index !== undefined || select.order.length > 0)
    throw invalid("In a batch or transaction, a SELECT can have neither an index nor ORDER BY");
  return readOf(table, singleKeyOf(table, select.where).key);
}

/** undefined if the item does not exist, or fails the other conditions. */
export function itemOfRead(select: Select, image: Image | undefined, work: Work): Item | undefined {
  return image && holds(select.where!, image.item, work) ? selectedItem(select, image.item) : undefined;
}

function wantedOf(table: Table, statement: Write): WantedWrite {
  const operands = [{ kind: "path", path: [table.key.partition[0]!.name] }] as const;
  const isMissing: Condition = { kind: "attribute_not_exists", operands };
  if (statement.kind === "INSERT") return wantedWrite("put", statement.item, { condition: isMissing });
  const { key, others } = singleKeyOf(table, statement.where);
  const condition: Condition = {
    kind: "AND",
    conditions: [{ kind: "attribute_exists", operands }, ...others],
  };
  if (statement.kind === "UPDATE") return wantedWrite("update", key, { condition, update: statement.update });
  if (statement.kind === "EXISTS") return wantedWrite("check", key, { condition });
  // Deleting a missing item succeeds, whatever the conditions are.
  const orMissing: Condition = { kind: "OR", conditions: [isMissing, condition] };
  return wantedWrite("delete", key, { condition: others.length === 0 ? undefined : orMissing });
}

export function* plannedWrite(call: Call, statement: Write, returnsOldOnFailure: boolean): Flow<ItemWrite> {
  const { table: name, kind, returning } = statement;
  if (returning !== undefined || returnsOldOnFailure) call.authorize("read", name);
  const table = yield* call.table(name, kind === "EXISTS" ? "read" : "write");
  const returns = {
    returnsOld: returning?.image === "OLD",
    returnsNew: returning?.image === "NEW",
    returnsOldOnFailure,
  };
  return { ...writeTo(table, wantedOf(table, statement)), ...returns };
}

/** The attributes of the RETURNING clause. */
export function itemOfWrite(statement: Write, { before, after }: Written): Item | undefined {
  const value = before ?? after;
  if (value === undefined) return undefined;
  const { item } = Image.decode(value);
  if (statement.kind !== "UPDATE" || statement.returning?.attributes === "ALL") return item;
  const modified = project(
    item,
    statement.update.map(({ path }) => path),
  );
  return Object.keys(modified).length === 0 ? undefined : modified;
}

export function errorOfWrite({ kind }: Write, failure: WriteFailure): DynamoError {
  const error = errorOfFailure(failure);
  if (kind !== "INSERT" || failure.code !== "ConditionalCheckFailed") return error;
  return new DynamoError("DuplicateItemException", DUPLICATE_KEY, error.fields);
}
