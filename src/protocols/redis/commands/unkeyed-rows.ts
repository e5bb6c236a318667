// Changes of rows that belong to no key: libraries and scripts, of which every group has a copy, and users and settings, which lie
// in group 1. Transactions do not watch such rows. So one that changes them locks all keys first, and these changes have one order.
import type { Steps } from "../../../database/kv/index";
import type { ContextWith } from "../table/context";

export type SharedChangeContext = ContextWith<"placement" | "needsOtherGroups", "coordinator" | "placement">;

/** Call this before reading anything on which such a change depends. */
export function* beforeUnkeyedChange({ session }: SharedChangeContext): Steps {
  // The transaction drops this run, and begins another one when it has the locks.
  if (!session.claimAllKeys()) yield () => undefined;
}

/** The same for rows of which every group has a copy. */
export function* beforeSharedChange(context: SharedChangeContext): Steps {
  const { connection, server } = context;
  // A second group may have been added a moment ago. A transaction waits until this node knows it.
  if (connection.placement.only !== undefined && connection.placement.isCurrent === false) {
    connection.needsOtherGroups = server.coordinator !== undefined;
  }
  yield* beforeUnkeyedChange(context);
}
