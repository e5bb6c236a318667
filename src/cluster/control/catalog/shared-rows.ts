// Function libraries, stored scripts and the definitions of tables are rows of every group, and one transaction changes all copies. A new group copies them from this
// node's replica of group 1. No change can slip between the group's creation and its copy:
//
//   before the catalog has the group   the catalog waits for a change that is under way, so every replica that knows the group has it
//   afterwards                         group 1 refuses a change that leaves the group out, and the group refuses it until it has its copy
import { prefixEnd } from "../../../base/primitives/index";
import { OWNERSHIP_ROW, eachPage } from "../../../database/kv/index";
import type { Session, Steps } from "../../../database/kv/index";
import { USER_ROWS } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import { FIRST_GROUP } from "../../../database/routing/index";
import { rowsBelow } from "../group-rows";
import { releasedBy } from "./released-slots";

const PAGE = { maxRows: 100, maxBytes: 16 * 1024 * 1024 } as const;

export type SharedRowsSource = Pick<Storage, "get" | "scan">;

/** A group with slots has been there from the beginning, or has got them after its copy. A new one notes the copy in its ownership row. */
export function hasSharedRows(storage: Pick<Storage, "get">, group: number, ownsSlots: boolean): boolean {
  if (ownsSlots || group === FIRST_GROUP || releasedBy(storage, group).offeredTo >= group) return true;
  // All its slots may have moved away.
  return typeof storage.get(group, OWNERSHIP_ROW, "anywhere") === "string";
}

/** Whether group 1 has any library, script or table. */
export function existSharedRows(source: SharedRowsSource): boolean {
  return USER_ROWS.inEveryGroup.some((prefix) => rowsBelow(source, prefix).next().done !== true);
}

export function* copySharedRows(session: Session, source: SharedRowsSource): Steps {
  for (const prefix of USER_ROWS.inEveryGroup) {
    // The first release may have written such rows before the copy.
    yield* eachPage(session, prefix, prefixEnd(prefix)!, PAGE, ({ keys }) => {
      for (const key of keys) session.delete(key);
    });
    for (const [key, value] of rowsBelow(source, prefix)) session.put(key, value);
  }
}
