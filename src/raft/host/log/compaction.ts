// Decides how far a group's log is compacted. Pure functions.
import type { LogIndex, NodeId, ProgressStatus } from "../../core/index";
import type { LogSizes } from "./log-sizes";

export interface CompactionLimits {
  /** How many applied entries compaction leaves in the log. */
  readonly keepEntries: number;
  /** Compaction waits until it removes at least this many. */
  readonly minEntries: number;
  /** Entries of this total size count as enough for both rules, however few they are. */
  readonly enoughBytes: number;
  /** The newest bytes of a log that other members may need. Sending them costs less than a snapshot. */
  readonly keepBytes: number;
  /** The same for a member that is known to need them, and answers. */
  readonly keepBytesForActive: number;
}

/** Defaults for `CompactionLimits`. A node that restarts within seconds should not need a snapshot. */
export const DEFAULT_COMPACTION: CompactionLimits = {
  keepEntries: 1000,
  minEntries: 1000,
  enoughBytes: 8 * 1024 * 1024,
  keepBytes: 64 * 1024 * 1024,
  keepBytesForActive: 256 * 1024 * 1024,
};

/** Facts about a group with several members that compaction depends on. */
export interface OtherMembers {
  /** Only the leader knows it. Elsewhere, it is empty. */
  readonly progress: ReadonlyMap<NodeId, ProgressStatus>;
  /** Snapshots that are on their way need the entries after this one. */
  readonly heldIndex: LogIndex;
}

/**
 * Returns the last entry that may go. `persisted` is the last one whose rows are on disk.
 *
 * A dead member never holds compaction up: beyond `keepBytes`, only members that answer count.
 */
export function compactionIndex(
  persisted: LogIndex,
  limits: CompactionLimits,
  sizes: LogSizes,
  others: OtherMembers | undefined,
): LogIndex {
  const beforeEnough = Math.min(persisted, sizes.indexBefore(limits.enoughBytes));
  const index = Math.max(persisted - limits.keepEntries, beforeEnough);
  if (others === undefined) return index;
  const { progress, heldIndex } = others;
  const atMost = Math.min(index, heldIndex, sizes.indexBefore(limits.keepBytes));
  const atLeast = sizes.indexBefore(limits.keepBytesForActive);
  let needed = atMost;
  for (const { match, isAnswering, state } of progress.values()) {
    if (isAnswering && state !== "snapshot") needed = Math.min(needed, match);
  }
  return Math.min(atMost, Math.max(needed, atLeast));
}

/** A reader of the log still needs the entries after `index`. They are kept while they have at most `maxBytes`. */
export interface LogHold {
  readonly index: LogIndex;
  readonly maxBytes: number;
}

/** The last entry that may go despite the hold. */
export function unheldIndex(hold: LogHold | undefined, sizes: LogSizes): LogIndex {
  return hold === undefined
    ? Number.POSITIVE_INFINITY
    : Math.max(hold.index, sizes.indexBefore(hold.maxBytes));
}

/** Whether it pays to remove the entries from `first` to `last`. */
export function isWorthCompacting(
  first: LogIndex,
  last: LogIndex,
  limits: CompactionLimits,
  sizes: LogSizes,
): boolean {
  if (last < first) return false;
  return last - first + 1 >= limits.minEntries || sizes.bytesUpTo(last) >= limits.enoughBytes;
}
