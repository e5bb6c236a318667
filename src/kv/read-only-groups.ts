// The groups that an operator has closed for clients' writes. They are one row of group 1, of which each node keeps a copy.
//
// Both the node that takes a request and the leader that runs it ask here. Expiry and other upkeep go on.
import { BasaltError } from "../base/index";
import type { ByteString } from "../base/index";
import { FIRST_GROUP } from "../routing/index";
import { MetaField, getU32String, metaKey, u32String } from "../storage/index";
import type { Storage } from "../storage/index";

export const READ_ONLY_ROW = metaKey(MetaField.readOnlyGroups);
const FORMAT = "\x01";

export function encodeReadOnly(groups: readonly number[]): ByteString {
  return FORMAT + groups.map(u32String).join("");
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeReadOnly(row: ByteString | null): number[] {
  if (row === null) return [];
  if (!row.startsWith(FORMAT) || row.length % 4 !== 1)
    throw new BasaltError("CORRUPT_ROW", "The list of read-only shards has an unknown format.");
  return Array.from({ length: row.length >>> 2 }, (_, at) => getU32String(row, 1 + 4 * at));
}

export class ReadOnlyGroups {
  /** A field, because every command reads it. */
  isAny = false;
  private groups: ReadonlySet<number> = new Set();
  private row: ByteString | null = null;

  constructor(private readonly storage: Pick<Storage, "get">) {}

  has(group: number): boolean {
    return this.groups.has(group);
  }

  /** Takes the state that this node has applied. */
  refresh(): void {
    const row = this.storage.get(FIRST_GROUP, READ_ONLY_ROW, "anywhere");
    if (typeof row !== "string" || row === this.row) return;
    this.groups = new Set(decodeReadOnly((this.row = row)));
    this.isAny = this.groups.size > 0;
  }
}
