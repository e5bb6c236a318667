// Counts of rows, and the index of keys by their expiry. Each node derives both from the rows that it applies, so they cost the log
// nothing. README.md, "Tallies", has the design.
import type { ByteString } from "../../base/primitives/index";
import { getU32String } from "./keys";

/** The index has this for all later times. It is in the year 10889. */
export const LAST_EXPIRY_MS = 2 ** 48 - 2;

/** The row of an item is format u8 ‖ size u32 ‖ JSON. In this format, its expiry u64 precedes the JSON. */
export const EXPIRING_ITEM = { format: "\x02", headBytes: 13 } as const;

/** 0 if the row has none. */
export function itemExpiryOf(value: ByteString): number {
  if (!value.startsWith(EXPIRING_ITEM.format) || value.length < EXPIRING_ITEM.headBytes) return 0;
  return Math.min(LAST_EXPIRY_MS, getU32String(value, 5) * 2 ** 32 + getU32String(value, 9));
}

export interface TallyName {
  readonly space: number;
  readonly id: number;
}

export interface RowCount {
  readonly rows: number;
  /** The headers or items among them that have an expiry. */
  readonly expiring: number;
  /** Of keys and values. For items, their size by DynamoDB's rules, and 0 for the entries of indexes. */
  readonly bytes: number;
}

/** A hash is listed under "fields" if one of its fields may expire before the key does. */
export const EXPIRY_KINDS = ["keys", "fields"] as const;
export type ExpiryKind = (typeof EXPIRY_KINDS)[number];

/** The rows whose keys begin with the same space and id. Headers, elements, items and global indexes have tallies. */
export interface Tally extends RowCount {
  /** A physical database, a table or an index. */
  readonly id: number;
  /** The earliest expiry, or 0. */
  readonly firstMs: Readonly<Record<ExpiryKind, number>>;
}

export interface Expiring {
  readonly ms: number;
  /** Of the header or item. */
  readonly key: ByteString;
}

export interface ExpiringRequest {
  /** By default, that of headers. */
  readonly space?: number;
  /** The physical id, or that of a table. */
  readonly database: number;
  readonly kind: ExpiryKind;
  /** Included. */
  readonly untilMs: number;
  /** The last row of the previous page. */
  readonly after?: Expiring | undefined;
  readonly maxRows: number;
}

/** A page ends with the key at which its keys reach this size. */
export const EXPIRING_PAGE_BYTES = 1024 * 1024;

export interface ExpiringPage {
  readonly rows: Expiring[];
  readonly done: boolean;
}
