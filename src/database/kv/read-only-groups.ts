// The groups that an operator has closed for clients' writes. They are one row of group 1, of which each node keeps a copy.
//
// Both the node that takes a request and the leader that runs it ask here. Expiry and other upkeep go on.
import { Layout, StoredFormat } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { FIRST_GROUP } from "../routing/index";
import { MetaField, metaKey } from "../../storage/engine/index";
import type { Storage } from "../../storage/engine/index";

export const READ_ONLY_ROW = metaKey(MetaField.readOnlyGroups);
/** In the list, this stands for all groups, and for users, settings and functions. A planned switch to a standby sets it. */
export const ALL_READ_ONLY = 0;
const LIST = new StoredFormat(Layout.u32.list().format(1), "The list of read-only shards");

export function encodeReadOnly(groups: readonly number[]): ByteString {
  return LIST.encode(groups);
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeReadOnly(row: ByteString | null): readonly number[] {
  return row === null ? [] : LIST.decode(row);
}

export class ReadOnlyGroups {
  /** A field, because every command reads it. */
  isAny: boolean;
  private groups: ReadonlySet<number> = new Set();
  private row: ByteString | null = null;
  /** Closed on this node alone, and only for a while. */
  private readonly holds = new Set<{ readonly groups: readonly number[] }>();

  constructor(
    private readonly storage: Pick<Storage, "get">,
    readonly isStandby = false,
  ) {
    this.isAny = isStandby;
  }

  /** Whether this very group is closed. */
  has(group: number): boolean {
    return this.groups.has(group);
  }

  /** Whether clients can change nothing at all. */
  get isAll(): boolean {
    return this.isStandby || this.groups.has(ALL_READ_ONLY);
  }

  /** Whether a planned switch has stopped the writes of this primary. */
  get isSwitched(): boolean {
    return !this.isStandby && this.groups.has(ALL_READ_ONLY);
  }

  /** Closes groups on this node until the result is called. A hold of all groups also ends when the row closes them. */
  hold(groups: readonly number[]): () => void {
    const hold = { groups };
    this.holds.add(hold);
    this.combine();
    return () => {
      this.holds.delete(hold);
      this.combine();
    };
  }

  /** Takes the state that this node has applied. */
  refresh(): void {
    const row = this.storage.get(FIRST_GROUP, READ_ONLY_ROW, "anywhere");
    if (typeof row !== "string" || row === this.row) return;
    this.row = row;
    if (decodeReadOnly(row).includes(ALL_READ_ONLY))
      for (const hold of this.holds) if (hold.groups.includes(ALL_READ_ONLY)) this.holds.delete(hold);
    this.combine();
  }

  private combine(): void {
    this.groups = new Set([...decodeReadOnly(this.row), ...[...this.holds].flatMap(({ groups }) => groups)]);
    this.isAny = this.isStandby || this.groups.size > 0;
  }
}
