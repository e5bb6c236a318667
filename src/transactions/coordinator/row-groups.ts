// Which group a row belongs to, by the slot in its key (storage/keys.ts).
import { SLOT_COUNT } from "../../base/index";
import type { ByteString } from "../../base/index";
import { FIRST_GROUP } from "../../routing/index";
import { Space } from "../../storage/index";

/** Returns the group that owns a slot. */
export type SlotGroups = (slot: number) => number;

/** Rows that belong to no key, such as function libraries, are in group 1. */
export function groupOfRow(key: ByteString, groupOfSlot: SlotGroups): number {
  const space = key.charCodeAt(0);
  if (space === Space.meta) return FIRST_GROUP;
  // A tombstone has one more byte before its database.
  const at = space === Space.tombstone ? 6 : 5;
  return groupOfSlot((key.charCodeAt(at) << 8) | key.charCodeAt(at + 1));
}

export function ownsSlots(group: number, groupOfSlot: SlotGroups): boolean {
  for (let slot = 0; slot < SLOT_COUNT; slot++) if (groupOfSlot(slot) === group) return true;
  return false;
}
