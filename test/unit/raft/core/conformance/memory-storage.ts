// Log storage in an array, for tests, traces and simulations of the core alone. Writes are visible at once and never
// fail. To simulate crashes, use the in-memory twin in `test/sim/storage/`.
//
// The array begins with a placeholder for the entry before the first one. It holds the term that the log-matching check
// needs.
import { assert } from "../../../../../src/base/primitives/index";
import { encodedSize } from "../../../../../src/raft/core/log/entry-size";
import { EMPTY_CONF_STATE, EMPTY_SNAPSHOT, EntryType } from "../../../../../src/raft/core/types";
import type {
  ConfState,
  Entry,
  HardState,
  LogIndex,
  Snapshot,
  Term,
} from "../../../../../src/raft/core/types";
import type { LogGap, RaftStorage } from "../../../../../src/raft/core/log/storage";

export class MemoryRaftStorage implements RaftStorage {
  private hardState: HardState = { term: 0, vote: 0, commit: 0 };
  private newestSnapshot: Snapshot = EMPTY_SNAPSHOT;
  private held: Entry[] = [placeholder(0, 0)];

  initialState(): { hardState: HardState; confState: ConfState } {
    return { hardState: this.hardState, confState: this.newestSnapshot.confState ?? EMPTY_CONF_STATE };
  }

  entries(low: LogIndex, high: LogIndex, maxBytes: number): Entry[] | LogGap {
    const offset = this.offset();
    if (low <= offset) return "compacted";
    assert(high <= this.lastIndex() + 1, "entries are read within the log");
    if (low >= high) return "unavailable";
    const entries = this.held.slice(low - offset, high - offset);
    return entries.slice(0, countWithin(entries, maxBytes));
  }

  term(index: LogIndex): Term | LogGap {
    const at = index - this.offset();
    if (at < 0) return "compacted";
    return this.held[at]?.term ?? "unavailable";
  }

  lastIndex(): LogIndex {
    return this.offset() + this.held.length - 1;
  }

  firstIndex(): LogIndex {
    return this.offset() + 1;
  }

  snapshot(): Snapshot | "temporarilyUnavailable" {
    return this.newestSnapshot;
  }

  setHardState(state: HardState): void {
    this.hardState = state;
  }

  /** Replaces everything from the first entry's index on. Entries that are already compacted are skipped. */
  append(entries: readonly Entry[]): void {
    const first = this.firstIndex();
    const kept = entries.filter((entry) => entry.index >= first);
    if (kept.length === 0) return;
    const at = kept[0]!.index - this.offset();
    assert(at <= this.held.length, "entries leave no gap in the log");
    this.held = this.held.slice(0, at).concat(kept);
  }

  /** Replaces the whole log with a snapshot, unless the stored one is at least as new. */
  applySnapshot(snapshot: Snapshot): "ok" | "outOfDate" {
    if (this.newestSnapshot.index >= snapshot.index) return "outOfDate";
    this.newestSnapshot = snapshot;
    this.held = [placeholder(snapshot.index, snapshot.term)];
    return "ok";
  }

  /** Creates a snapshot at `index`. The log keeps its entries until `compact`. */
  createSnapshot(index: LogIndex, confState: ConfState, data: Uint8Array | null): Snapshot {
    assert(
      index > this.newestSnapshot.index && index <= this.lastIndex(),
      "a snapshot is newer and within the log",
    );
    const term = this.term(index);
    assert(typeof term === "number", "a snapshot's last entry is in the log");
    this.newestSnapshot = { index, term, confState, data };
    return this.newestSnapshot;
  }

  /** Removes all entries up to and including `index`. */
  compact(index: LogIndex): "ok" | "compacted" {
    const offset = this.offset();
    if (index <= offset) return "compacted";
    assert(index <= this.lastIndex(), "compaction stays within the log");
    const last = this.held[index - offset]!;
    this.held = [placeholder(last.index, last.term), ...this.held.slice(index - offset + 1)];
    return "ok";
  }

  private offset(): LogIndex {
    return this.held[0]!.index;
  }
}

function placeholder(index: LogIndex, term: Term): Entry {
  return { term, index, type: EntryType.normal, data: null };
}

/** Returns how many of the first entries fit into `maxBytes`. At least one, unless there are none. */
export function countWithin(entries: readonly Entry[], maxBytes: number): number {
  let size = 0;
  for (let at = 0; at < entries.length; at++) {
    size += encodedSize(entries[at]!);
    if (size > maxBytes && at > 0) return at;
  }
  return entries.length;
}
