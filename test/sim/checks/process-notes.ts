// Notes the actions that a process takes by itself: the committed entries that it hands to the apply thread, and the
// keys that its sweeper deletes, which then disappear for clients.
import { notReady } from "../../../src/database/kv/index";
import type { Evaluator, Sweeper } from "../../../src/database/kv/index";
import { databaseOfKey, parseElementKey, userKeyOfHeader } from "../../../src/storage/engine/index";
import type { StoredEntry } from "../../../src/storage/engine/types";
import { around, before } from "../hooks";
import type { MemoryStorage } from "../storage/memory-storage";
import { DATABASES } from "../workload/workload";

/** Calls `note` for every entry of the group when it is handed to the apply thread. */
export function noteCommits(storage: MemoryStorage, group: number, note: (entry: StoredEntry) => void): void {
  let last = storage.readApplied(group).index;
  around(storage, "submitApply", (submitApply, _, lastIndex) => {
    while (last < lastIndex) {
      for (const entry of storage.readEntries(group, last + 1, lastIndex + 1, 1 << 20)) {
        note(entry);
        last = entry.index;
      }
    }
    submitApply(group, lastIndex);
  });
}

/**
 * Calls `note` for every key whose rows the sweeper deletes, while the deletion is being evaluated. The database is the
 * physical one.
 */
export function noteSweeps(
  sweeper: Sweeper,
  evaluator: Evaluator,
  note: (database: number, userKey: string) => void,
): void {
  const noteWrite = (database: number, userKey: string): void => {
    if (evaluator.session.hasWritten) note(database, userKey);
  };
  const expirer = sweeper["expirer"];
  around(expirer, "expire", (expire, key) => {
    const outcome = expire(key);
    if (outcome === true) noteWrite(databaseOfKey(key), userKeyOfHeader(key));
    return outcome;
  });
  around(sweeper, "deleteOrphans", (deleteOrphans, prefix) => {
    const outcome = deleteOrphans(prefix);
    const parts = parseElementKey(prefix);
    if (parts !== undefined && outcome !== notReady) noteWrite(parts.db, parts.userKey);
    return outcome;
  });
}

/** Calls `leading` whenever leadership begins, after the node's own listener. */
export function noteLeading(evaluator: Evaluator, leading: (term: number) => void): void {
  const { onLeading } = evaluator.leadership;
  evaluator.leadership.onLeading = (term): void => {
    onLeading?.(term);
    leading(term);
  };
}

/** Calls `lost` whenever leadership ends. A refused proposal can also end it, before the group reports that. */
export function noteLosses(evaluator: Evaluator, lost: () => void): void {
  before(evaluator.leadership, "following", () => {
    if (evaluator["leads"]) lost();
  });
}

/** The number under which clients know a physical database. Undefined if it was flushed, or if no client uses it. */
export function logicalDatabase(evaluator: Evaluator, physical: number): number | undefined {
  const { databases } = evaluator;
  return DATABASES.find((number) => databases.physical(number, undefined) === physical);
}
