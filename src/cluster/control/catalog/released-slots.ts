// Below cluster level 4, groups released their empty slots to a new group without a move. These slots are still a row of the group
// itself, so every leader of the group knows them, however old its copy of the catalog is:
//
//   1. Group 1 owns slot 7, by route 3. The slot is empty. The group releases it, when the next route will be route 9.
//   2. The catalog gives slot 7 to group 4, by route 9.
//   3. Another node becomes the leader of group 1. Its copy of the catalog still has route 3.
//      Route 3 is older than route 9, so this leader does not serve slot 7. It waits for a newer catalog.
//
// If the catalog gives the slot back to the group, that happens by a newer route. Then the group serves it again.
//
// A new group writes the same row without any slots, to mark that it has copied the shared rows.
import { Layout, SLOT_COUNT, StoredFormat, bytesOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { MetaField, metaKey } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import type { Route } from "../../../database/routing/index";

const SLOT_BYTES = SLOT_COUNT / 8;

export const OWNERSHIP_KEY = metaKey(MetaField.ownership);
const FIELDS = Layout.of({ firstRoute: Layout.u64, offeredTo: Layout.u32, bits: Layout.bytes(SLOT_BYTES) });
const ROW = new StoredFormat(FIELDS.format(1), "The stored slots of a shard");

export class ReleasedSlots {
  constructor(
    /** Released slots are served only by routes from this one on. */
    readonly firstRoute: number,
    /** At least the group's own id if it has copied the shared rows. */
    readonly offeredTo: number,
    private readonly bits: Uint8Array = new Uint8Array(SLOT_BYTES),
  ) {}

  /** Whether the group has given up this slot. `route` is the slot's route in some copy of the catalog. */
  holds(slot: number, route: Pick<Route, "id">): boolean {
    return (this.bits[slot >>> 3]! & (1 << (slot & 7))) !== 0 && route.id < this.firstRoute;
  }

  /** Without a row, the group has released nothing. Throws BasaltError CORRUPT_ROW. */
  static decode(row: ByteString | null): ReleasedSlots {
    if (row === null) return NOTHING_RELEASED;
    const { firstRoute, offeredTo, bits } = ROW.decode(row);
    return new ReleasedSlots(firstRoute, offeredTo, Uint8Array.from(bytesOf(bits)));
  }
}

export function markOfCopy(group: number): ByteString {
  return ROW.encode({ firstRoute: 0, offeredTo: group, bits: "\0".repeat(SLOT_BYTES) });
}

const NOTHING_RELEASED = new ReleasedSlots(0, 0);

/** The slots that a group has given up, as far as this node's replica knows. */
export function releasedBy(storage: Pick<Storage, "get">, group: number): ReleasedSlots {
  const row = storage.get(group, OWNERSHIP_KEY, "anywhere");
  return ReleasedSlots.decode(typeof row === "string" ? row : null);
}
