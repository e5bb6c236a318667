// Writes one item, or several atomically. First every write is judged against its item. Only if all of them pass, the items change.
import type { ByteString } from "../../../../base/primitives/index";
import type { Rows } from "../../../../database/dispatch/index";
import { allReady, loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { DynamoError, invalid } from "../errors";
import { holds } from "../expressions/conditions";
import type { Condition, Update } from "../expressions/tree";
import { UPDATE_TOO_LARGE, updated } from "../expressions/updates";
import { Image, MAX_JSON_BYTES, entryRow } from "../rows/item-rows";
import { checkIndexKeys } from "../rows/key-checks";
import { isRestoring, projectedItem } from "../rows/table";
import type { Index, Table, TableName } from "../rows/table";
import { areEqualItems, itemSize } from "../values/attribute-values";
import type { Item } from "../values/attribute-values";
import { Work } from "../values/work";
import { changeItem, needsOldImage } from "./change-item";
import type { ItemChange } from "./change-item";
import { STALE } from "./definitions";
import type { OperationScope, Stale } from "./definitions";
import { TRANSACTION_TOO_LARGE } from "./read-items";
import { judgeToken, keepToken } from "./tokens";
import type { Token } from "./tokens";

export type Edit =
  /** `image` saves work on the node that has checked the item. It does not travel. */
  | { readonly kind: "put"; readonly item: Item; readonly image?: Image }
  | { readonly kind: "update"; readonly key: Item; readonly update: Update }
  /** A put that counts only while the table is being restored. The item may be older than an index that it does not fit. */
  | { readonly kind: "restore"; readonly item: Item }
  | { readonly kind: "delete" }
  /** Only tests the condition. */
  | { readonly kind: "check" };

export interface ItemWrite {
  readonly table: TableName;
  readonly row: ByteString;
  readonly edit: Edit;
  readonly condition?: Condition | undefined;
  readonly returnsOld?: boolean;
  readonly returnsNew?: boolean;
  readonly returnsOldOnFailure?: boolean;
}

export interface Writes {
  /** Each names another item. */
  readonly writes: readonly ItemWrite[];
  readonly token?: Token | undefined;
  readonly countsUnits: boolean;
}

/** Images are values of rows, and are present only if they were asked for. */
export interface Written {
  readonly before?: ByteString | undefined;
  readonly after?: ByteString | undefined;
  readonly units?: Units | undefined;
}

export type WriteFailure =
  | { readonly code: "ConditionalCheckFailed"; readonly before?: ByteString | undefined }
  | { readonly code: "ValidationError"; readonly message: string };

export type WritesResult =
  | { readonly kind: "written"; readonly results: readonly Written[] }
  /** Nothing was written. null stands for a write that would have passed. */
  | { readonly kind: "failed"; readonly failures: readonly (WriteFailure | null)[] }
  /** The same request has run before under its token. `sizes` are those of its items. */
  | { readonly kind: "repeated"; readonly sizes: readonly number[] }
  /** Another request has used the token. */
  | { readonly kind: "mismatch" };

export function* writeItems(rows: Rows, input: Writes, scope: OperationScope): Steps<WritesResult | Stale> {
  const { writes, token, countsUnits } = input;
  const tables = yield* loaded(() => scope.definitions.ofAll(rows, writes));
  if (tables === null || (writes[0]?.edit.kind === "restore" && !isRestoring(tables[0]!))) return STALE;
  const isRead = (write: ItemWrite, at: number): boolean => countsUnits || needsItem(write, tables[at]!);
  const values = yield* loaded(() =>
    allReady(writes.map((write, at) => (isRead(write, at) ? rows.get(write.row) : null))),
  );
  const images = values.map((value) => (value === null ? null : Image.decode(value)));
  const use = token === undefined ? "first" : yield* judgeToken(rows, token);
  if (use === "mismatch") return { kind: use };
  if (use === "repeated") return { kind: use, sizes: images.map((image) => image?.size ?? 0) };

  let jsonBytes = 0;
  const work = new Work();
  const judged = writes.map((write, at): ItemChange | WriteFailure => {
    jsonBytes += values[at]?.length ?? 0;
    if (jsonBytes > MAX_JSON_BYTES) return { code: "ValidationError", message: TRANSACTION_TOO_LARGE };
    const result = judge(write, tables[at]!, images[at] ?? null, work);
    if ("row" in result && write.edit.kind !== "check") jsonBytes += result.after?.value.length ?? 0;
    return result;
  });
  if (!judged.every((each) => "row" in each))
    return { kind: "failed", failures: judged.map((each) => ("code" in each ? each : null)) };
  if (token !== undefined) keepToken(rows, token);
  const results = judged.map((change, at): Written => {
    const write = writes[at]!;
    const isUnread = write.edit.kind === "delete" && !isRead(write, at);
    if (change.before !== change.after || isUnread) changeItem(rows, change, at);
    return {
      before: write.returnsOld === true ? change.before?.value : undefined,
      after: write.returnsNew === true ? change.after?.value : undefined,
      units: countsUnits ? writeUnits(change) : undefined,
    };
  });
  return { kind: "written", results };
}

function needsItem({ edit, condition, returnsOld }: ItemWrite, table: Table): boolean {
  return edit.kind === "update" || condition !== undefined || returnsOld === true || needsOldImage(table);
}

function judge(write: ItemWrite, table: Table, before: Image | null, work: Work): ItemChange | WriteFailure {
  try {
    if (write.condition !== undefined && !holds(write.condition, before?.item ?? {}, work)) {
      const shown = write.returnsOldOnFailure === true ? before?.value : undefined;
      return { code: "ConditionalCheckFailed", before: shown };
    }
    return { table, row: write.row, before, after: edited(write.edit, table, before) };
  } catch (error) {
    if (!(error instanceof DynamoError)) throw error;
    return { code: "ValidationError", message: error.message };
  }
}

function edited(edit: Edit, table: Table, before: Image | null): Image | null {
  if (edit.kind === "check") return before;
  if (edit.kind === "delete") return null;
  if (edit.kind === "restore") return Image.of(edit.item);
  if (edit.kind === "put") {
    // The client's node may not know the newest index.
    checkIndexKeys(table, edit.item);
    return edit.image ?? Image.of(edit.item);
  }
  const { key, update } = edit;
  const onlyRemoves = update.length > 0 && update.every(({ kind }) => kind === "REMOVE" || kind === "DELETE");
  if (before === null && onlyRemoves) return null;
  const item = updated(before?.item ?? key, update);
  const after = Image.of(item);
  if (after.isTooLarge) throw invalid(UPDATE_TOO_LARGE);
  checkIndexKeys(table, item, before?.item);
  return after;
}

/** The capacity units that DynamoDB would charge for a change. Basalt reports them, and throttles nothing. */
export interface Units {
  readonly table: number;
  readonly indexes: readonly (Pick<Index, "name" | "kind"> & { readonly units: number })[];
}

function unitsOf(bytes: number): number {
  return Math.max(1, Math.ceil(bytes / 1024));
}

export function writeUnits({ table, before, after }: ItemChange): Units {
  const indexes = table.indexes
    .map((index) => ({ name: index.name, kind: index.kind, units: indexUnits(table, index, before, after) }))
    .filter(({ units }) => units > 0);
  return { table: unitsOf(Math.max(before?.size ?? 0, after?.size ?? 0)), indexes };
}

function indexUnits(table: Table, index: Index, ...images: readonly (Image | null)[]): number {
  const [before, after] = images.map((image) => {
    const row = image === null ? undefined : entryRow(table, index, image.item);
    if (image === null || row === undefined) return undefined;
    const item = projectedItem(table, index, image.item);
    return { row, item, units: unitsOf(itemSize(item)) };
  });
  if (before === undefined || before.row !== after?.row) return (before?.units ?? 0) + (after?.units ?? 0);
  return areEqualItems(before.item, after.item) ? 0 : Math.max(before.units, after.units);
}
