// Finds the group that owns a row, of any space. Coordinators, participants and operations all ask this one function.
import { assert } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { Space, getU32String, orderedKeyOfRow, slotOfRow } from "../../storage/engine/index";
import { FIRST_GROUP } from "./route";

/** The two kinds of routes, as a node knows them. Group 0 means that nobody serves the key at the moment. */
export interface RowRoutes {
  siteOf(slot: number): { readonly group: number };
  groupOfOrderedKey(key: ByteString): number;
}

/** Rows that belong to no key, such as users, are in group 1. */
export function ownerOfRow(row: ByteString, routes: RowRoutes): number {
  const slot = slotOfRow(row);
  if (slot !== undefined) return routes.siteOf(slot).group;
  const orderedKey = orderedKeyOfRow(row);
  if (orderedKey !== undefined) return routes.groupOfOrderedKey(orderedKey);
  const space = row.charCodeAt(0);
  if (space === Space.groupRow) return getU32String(row, 1);
  assert(space === Space.meta, "every space that commands use has an owner");
  return FIRST_GROUP;
}
