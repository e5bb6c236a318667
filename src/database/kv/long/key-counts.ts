// Counts the keys of a leader's databases without a read, by the tallies that storage keeps in memory.
import { Space } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import type { Databases } from "../databases";
import type { HybridClock } from "../hybrid-clock";
import type { Ownership } from "../ownership/ownership";
import { hiddenKeysOf } from "../ownership/ownership-row";
import type { Overlay } from "../rows/overlay";

export interface KeyCount {
  readonly keys: number;
  /** Keys with a time to live. */
  readonly expires: number;
}

/** The part of the evaluator that the counts need. */
interface CountedGroup {
  readonly group: number;
  readonly available: boolean;
  readonly overlay: Overlay;
  readonly hlc: HybridClock;
  readonly databases: Databases;
  readonly ownership: Ownership;
}

const NO_KEYS: KeyCount = { keys: 0, expires: 0 };

/**
 * The keys of each logical database, after all batches that were reported as applied, and perhaps after further committed ones. undefined
 * if the tallies may include keys that do not count: flushed ones, or those of a move. A database in which keys have expired has no count.
 */
export function appliedKeyCounts(
  evaluator: CountedGroup,
  storage: Pick<Storage, "readTallies">,
): readonly (KeyCount | undefined)[] | undefined {
  const { available, databases, overlay, ownership } = evaluator;
  if (!available || databases.sequence > overlay.appliedSequence) return undefined;
  // The latest ownership row need not be the applied one.
  if (ownership.row !== undefined && (overlay.operationCount > 0 || !hiddenKeysOf(ownership.row).isEmpty))
    return undefined;
  const physical = databases.all();
  const counts = physical.map((): KeyCount | undefined => NO_KEYS);
  for (const { id, rows, expiring, firstMs } of storage.readTallies(evaluator.group, Space.header)) {
    const logical = physical.indexOf(id);
    if (logical < 0) continue;
    const isDue = firstMs.keys !== 0 && firstMs.keys <= evaluator.hlc.nowMs();
    counts[logical] = isDue ? undefined : { keys: rows, expires: expiring };
  }
  return counts;
}
