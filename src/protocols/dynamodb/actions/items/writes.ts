// The steps that single writes, batches and transactions share: from the parts of a request to an `ItemWrite`, and from its failure to an error.
import type { Compiled } from "../../expressions/compile";
import { checkedItem } from "../../requests/items";
import { oneOf } from "../../requests/shapes";
import type { Json } from "../../requests/shapes";
import {
  DynamoError,
  Image,
  checkIndexKeys,
  checkItemKey,
  checkKey,
  invalid,
  invalidParameter,
  itemRow,
  keyNamesOf,
} from "../../store/index";
import type {
  Edit,
  Flow,
  Item,
  ItemWrite,
  Table,
  WriteFailure,
  Writes,
  WritesResult,
} from "../../store/index";
import { unlessStale } from "../call";
import type { Call } from "../call";

export const RETURN_ON_FAILURE = { ReturnValuesOnConditionCheckFailure: oneOf("ALL_OLD", "NONE") };
export const CONDITION_FAILED = "The conditional request failed";

/** A write whose parameters are checked, as far as that is possible without its table. */
export interface WantedWrite {
  /** For a put, the whole item. */
  readonly key: Item;
  readonly edit: Edit;
  readonly condition: Compiled["condition"];
}

/** `source` is the item of a put, or else the key. */
export function wantedWrite(
  kind: Exclude<Edit["kind"], "restore">,
  source: Json,
  { condition, update = [] }: Compiled,
): WantedWrite {
  const key = checkedItem(source);
  if (kind === "update") return { key, condition, edit: { kind, key, update } };
  if (kind !== "put") return { key, condition, edit: { kind } };
  const image = Image.of(key);
  if (image.isTooLarge) throw invalid("Item size has exceeded the maximum allowed size");
  return { key, condition, edit: { kind, item: key, image } };
}

const CHECKED_BYTES_PER_TURN = 64 * 1024;

/** Checks the writes of a batch or transaction, and lets other clients run between large ones. */
export function* wantedInSteps<Given, Wanted extends WantedWrite & { readonly placeholderBytes?: number }>(
  call: Call,
  requests: readonly Given[],
  check: (request: Given) => Wanted,
): Flow<Wanted[]> {
  const all: Wanted[] = [];
  let bytes = 0;
  for (const request of requests) {
    if (bytes >= CHECKED_BYTES_PER_TURN) {
      bytes = 0;
      yield* call.pause(0);
    }
    const wanted = check(request);
    bytes += (wanted.edit.kind === "put" ? wanted.edit.image!.size : 0) + (wanted.placeholderBytes ?? 0);
    all.push(wanted);
  }
  return all;
}

/** Throws a DynamoError if the write does not fit the table. */
export function writeTo(table: Table, { key, edit, condition }: WantedWrite): ItemWrite {
  if (edit.kind === "put") {
    checkItemKey(table, key);
    checkIndexKeys(table, key);
  } else checkKey(table, key);
  if (edit.kind === "update") {
    const name = keyNamesOf(table).find((each) => edit.update.some(({ path }) => path[0] === each));
    if (name !== undefined)
      throw invalidParameter(`Cannot update attribute ${name}. This attribute is part of the key`);
    // A value that cannot fit an index is refused before the condition is tested.
    const given = edit.update.flatMap((action) =>
      action.kind === "SET" && action.path.length === 1 && action.term.kind === "value"
        ? [[action.path[0], action.term.value] as const]
        : [],
    );
    checkIndexKeys(table, Object.fromEntries(given));
  }
  return { table: { name: table.name, id: table.id }, row: itemRow(table, key), edit, condition };
}

/** Runs the writes atomically. */
export function* runWrites(call: Call, writes: Writes): Flow<WritesResult> {
  const { writeItems, deleteItems } = call.operations;
  const addsData = writes.writes.some(({ edit }) => edit.kind === "put" || edit.kind === "update");
  return unlessStale(yield* call.run(addsData ? writeItems : deleteItems, writes));
}

export function errorOfFailure(failure: WriteFailure): DynamoError {
  if (failure.code === "ValidationError") return invalid(failure.message);
  const fields = failure.before === undefined ? {} : { Item: Image.decode(failure.before).item };
  return new DynamoError("ConditionalCheckFailedException", CONDITION_FAILED, fields);
}

/** Throws a DynamoError if two requests name the same item. */
export function checkDistinct(requests: readonly { readonly row: string }[], message: string): void {
  if (new Set(requests.map(({ row }) => row)).size < requests.length) throw invalid(message);
}
