// The rows of items and of their index entries. ../README.md has the formats.
import { keyHashOfString } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import {
  EXPIRING_ITEM,
  Space,
  getU32String,
  itemExpiryOf,
  timeBytes,
  u16String,
  u32String,
} from "../../../../storage/engine/index";
import type { TallyName } from "../../../../storage/engine/index";
import { MAX_ITEM_BYTES, attributeOf, itemSize, sortableBytes, utf8Text } from "../values/attribute-values";
import type { AttributeValue, Item } from "../values/attribute-values";
import { itemJson } from "../values/item-json";
import { keyFault } from "./key-checks";
import type { Index, KeyAttribute, Table } from "./table";
import { FORMAT, checkFormat } from "./table-rows";

const ITEMS = String.fromCharCode(Space.item);
const GLOBAL_ENTRIES = String.fromCharCode(Space.globalIndex);
const PART_END = "\0\x01";
/** Of space ‖ id ‖ slot ‖ hash. */
const ITEM_PREFIX_BYTES = 11;
/** Of space ‖ id ‖ hash. */
const GLOBAL_PREFIX_BYTES = 9;
/** Of format ‖ size. */
export const ITEM_HEADER_BYTES = 5;

/** JSON can be far longer than DynamoDB counts. Only tens of thousands of numbers like 1E+125 reach this limit. */
const MAX_ROW_BYTES = 4 * 1024 * 1024;
/** The JSON of all items that one operation reads or writes by their keys. */
export const MAX_JSON_BYTES = 32 * 1024 * 1024;

/** The rows of tokens lie among the items, as if this were their table. */
export const TOKENS_ID = 0;

/** The bytes of a value in a key, without their end. All keys whose value begins with this one begin with them. */
export function openKeyPart(value: AttributeValue): ByteString {
  const bytes = sortableBytes(value)!;
  return bytes.includes("\0") ? bytes.replaceAll("\0", "\0\xff") : bytes;
}

export function keyPart(value: AttributeValue): ByteString {
  return openKeyPart(value) + PART_END;
}

function keyParts(attributes: readonly KeyAttribute[], item: Item): ByteString {
  let parts = "";
  for (const { name } of attributes) parts += keyPart(item[name]!);
  return parts;
}

function slotOfHash(hash: number): ByteString {
  return u16String(hash >>> 18);
}

/** A table, or one of its indexes. */
export type Source = Pick<Table, "id"> | Pick<Index, "id" | "kind">;

function isGlobal(source: Source): boolean {
  return "kind" in source && source.kind === "global";
}

/** The start of all rows of a table or index. */
export function sourcePrefix(source: Source): ByteString {
  return (isGlobal(source) ? GLOBAL_ENTRIES : ITEMS) + u32String(source.id);
}

export function tallyOf(source: Source): TallyName {
  return { space: isGlobal(source) ? Space.globalIndex : Space.item, id: source.id };
}

/** The start of the rows whose partition key has this hash. Rows sort by it. */
export function hashPrefix(source: Source, hash: number): ByteString {
  return sourcePrefix(source) + (isGlobal(source) ? "" : slotOfHash(hash)) + u32String(hash);
}

/** The start of the rows of one partition. `partition` has the parts of its key. */
export function partitionPrefix(source: Source, partition: ByteString): ByteString {
  return hashPrefix(source, keyHashOfString(partition)) + partition;
}

/** `key` must have the table's key attributes. */
export function itemRow(table: Table, key: Item): ByteString {
  return partitionPrefix(table, keyParts(table.key.partition, key)) + keyParts(table.key.sort, key);
}

export function tokenRow(token: string): ByteString {
  return partitionPrefix({ id: TOKENS_ID }, keyPart({ S: token }));
}

/** undefined if the item has no entry: it lacks an attribute of the index's key, or had an unfit one before the index was added. */
export function entryRow(table: Table, index: Index, item: Item): ByteString | undefined {
  for (const part of ["partition", "sort"] as const) {
    for (const attribute of index.key[part]) {
      const value = attributeOf(item, attribute.name);
      if (value === undefined || keyFault(attribute, part, value) !== undefined) return undefined;
    }
  }
  const start = partitionPrefix(index, keyParts(index.key.partition, item)) + keyParts(index.key.sort, item);
  const sort = keyParts(table.key.sort, item);
  if (index.kind === "local") return start + sort;
  const partition = keyParts(table.key.partition, item);
  return start + partition + sort + slotOfHash(keyHashOfString(partition));
}

function afterParts(row: ByteString, start: number, count: number): number {
  for (; count > 0; count--) start = row.indexOf(PART_END, start) + PART_END.length;
  return start;
}

/** The row of the item to which an entry belongs. */
export function itemRowOfEntry(table: Table, { kind, key }: Index, entry: ByteString): ByteString {
  if (kind === "local") {
    const end = afterParts(entry, ITEM_PREFIX_BYTES, 1);
    return (
      partitionPrefix(table, entry.slice(ITEM_PREFIX_BYTES, end)) + entry.slice(afterParts(entry, end, 1))
    );
  }
  const start = afterParts(entry, GLOBAL_PREFIX_BYTES, key.partition.length + key.sort.length);
  const end = afterParts(entry, start, 1);
  return partitionPrefix(table, entry.slice(start, end)) + entry.slice(end, -2);
}

/** An item, and the value of its row. Each is computed from the other when it is first needed, so most reads parse nothing. */
export class Image {
  private constructor(
    /** By DynamoDB's rules. */
    readonly size: number,
    private parsed: Item | undefined,
    private stored: ByteString | undefined,
  ) {}

  static of(item: Item): Image {
    return new Image(itemSize(item), item, undefined);
  }

  static decode(value: ByteString): Image {
    if (itemExpiryOf(value) === 0) checkFormat(value);
    return new Image(getU32String(value, 1), undefined, value);
  }

  get item(): Item {
    this.parsed ??= JSON.parse(utf8Text(this.json)) as Item;
    return this.parsed;
  }

  /** Within a request to another node, an image takes no room. That node builds it again from the item beside it. */
  toJSON(): undefined {
    return undefined;
  }

  get value(): ByteString {
    this.stored ??= itemJson(FORMAT + u32String(this.size), this.parsed!);
    return this.stored;
  }

  get isTooLarge(): boolean {
    // No byte counts for more than 128 bytes of JSON.
    return (
      this.size > MAX_ITEM_BYTES || (this.size > MAX_ROW_BYTES / 128 && this.value.length > MAX_ROW_BYTES)
    );
  }

  /** In UTF-8. */
  get json(): ByteString {
    const { value } = this;
    return value.slice(value.startsWith(FORMAT) ? ITEM_HEADER_BYTES : EXPIRING_ITEM.headBytes);
  }

  /** The value by which storage finds the item at this time, or never with 0. */
  valueWithExpiry(ms: number): ByteString {
    if (ms === itemExpiryOf(this.value)) return this.value;
    const size = u32String(this.size);
    return (ms === 0 ? FORMAT + size : EXPIRING_ITEM.format + size + timeBytes(ms)) + this.json;
  }
}
