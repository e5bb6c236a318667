// The log as the core sees it: the stable part in storage, then the unstable part in memory.
//
//   applied ≤ applying ≤ committed ≤ lastIndex
//
// - `committed`: a quorum has stored the entries up to here.
// - `applying`: entries up to here were handed out for application.
// - `applied`: the host has reported entries up to here as applied.
//
// At most `maxApplyingBytes` are under application at a time, but always at least one entry. No entries are handed out
// while a snapshot waits to be stored, because the snapshot comes first.
import { AssertionFailure, assert } from "../../../base/primitives/index";
import type { LogSink } from "../config";
import { EntryType, NO_ENTRIES } from "../types";
import type { Entry, LogIndex, Snapshot, Term } from "../types";
import { encodedSize, encodedSizeOf } from "./entry-size";
import type { RaftStorage } from "./storage";
import { UNKNOWN_TERM, UnstableLog } from "./unstable-log";

/** Result of `term` for a position that was compacted. */
export const COMPACTED = -1;
/** Result of `term` for a position after the last entry. */
export const UNAVAILABLE = -2;

export class RaftLog {
  readonly unstable: UnstableLog;
  committed: LogIndex;
  applying: LogIndex;
  applied: LogIndex;
  readonly maxApplyingBytes: number;
  private readonly storage: RaftStorage;
  private readonly sink: LogSink | null;
  private applyingBytes = 0;
  /** True while no more entries may be handed out for application. */
  private applyingPaused = false;

  constructor(storage: RaftStorage, maxApplyingBytes: number, sink: LogSink | null) {
    this.storage = storage;
    this.sink = sink;
    this.maxApplyingBytes = maxApplyingBytes;
    this.unstable = new UnstableLog(storage.lastIndex() + 1, sink);
    this.committed = storage.firstIndex() - 1;
    this.applying = this.committed;
    this.applied = this.committed;
  }

  toString(): string {
    const unstable = this.unstable;
    return (
      `committed=${this.committed}, applied=${this.applied}, applying=${this.applying}, ` +
      `unstable.offset=${unstable.offset}, unstable.offsetInProgress=${unstable.offsetInProgress}, ` +
      `len(unstable.Entries)=${unstable.length}`
    );
  }

  firstIndex(): LogIndex {
    return this.unstable.firstIndex() || this.storage.firstIndex();
  }

  lastIndex(): LogIndex {
    return this.unstable.lastIndex() || this.storage.lastIndex();
  }

  lastTerm(): Term {
    const term = this.term(this.lastIndex());
    assert(term >= 0, "the term of the last entry is always known");
    return term;
  }

  /**
   * Returns the term at `index`, which is known from `firstIndex() - 1` to `lastIndex()`. Otherwise COMPACTED or
   * UNAVAILABLE.
   */
  term(index: LogIndex): Term {
    const unstable = this.unstable.termAt(index);
    if (unstable !== UNKNOWN_TERM) return unstable;
    if (index + 1 < this.firstIndex()) return COMPACTED;
    if (index > this.lastIndex()) return UNAVAILABLE;
    const stored = this.storage.term(index);
    if (typeof stored === "number") return stored;
    return stored === "compacted" ? COMPACTED : UNAVAILABLE;
  }

  /** Returns the term at `index`, or 0 if it is unknown. For log lines. */
  termOrZero(index: LogIndex): Term {
    return Math.max(this.term(index), 0);
  }

  matchTerm(index: LogIndex, term: Term): boolean {
    return this.term(index) === term;
  }

  /** True if a log that ends with (index, term) is at least as up to date as this one (Raft §5.4.1). */
  isUpToDate(index: LogIndex, term: Term): boolean {
    const lastTerm = this.lastTerm();
    return term > lastTerm || (term === lastTerm && index >= this.lastIndex());
  }

  /** Appends the next entry of a leader. */
  append(entry: Entry): void {
    this.unstable.append(entry);
  }

  /**
   * Adds a leader's entries, which follow the entry (previousIndex, previousTerm). Conflicting entries are removed.
   * Returns the last index at which the logs are known to match, or -1 if this log does not have the previous entry.
   */
  maybeAppend(
    previousIndex: LogIndex,
    previousTerm: Term,
    entries: readonly Entry[],
    committed: LogIndex,
  ): LogIndex {
    if (!this.matchTerm(previousIndex, previousTerm)) return -1;
    const lastNew = previousIndex + entries.length;
    const from = this.firstNew(entries);
    if (from < entries.length) {
      const index = entries[from]!.index;
      if (index <= this.committed) {
        throw new AssertionFailure(
          `entry ${index} conflict with committed entry [committed(${this.committed})]`,
        );
      }
      this.unstable.truncateAndAppend(entries, from);
    }
    this.commitTo(Math.min(committed, lastNew));
    return lastNew;
  }

  /** Returns the position of the first entry that this log lacks or contradicts, or `entries.length`. */
  private firstNew(entries: readonly Entry[]): number {
    for (let at = 0; at < entries.length; at++) {
      const { index, term } = entries[at]!;
      const held = this.term(index);
      if (held === term) continue;
      if (this.sink !== null && index <= this.lastIndex()) {
        this.sink.info(
          `found conflict at index ${index} [existing term: ${Math.max(held, 0)}, conflicting term: ${term}]`,
        );
      }
      return at;
    }
    return entries.length;
  }

  /**
   * Returns the largest index, up to `index`, whose term is at most `term`. Two logs may still agree up to there. The
   * search also stops at a compacted position, whose term is unknown.
   */
  findConflictByTerm(index: LogIndex, term: Term): LogIndex {
    let guess = index;
    while (guess > 0 && this.term(guess) > term) guess--;
    return guess;
  }

  commitTo(index: LogIndex): void {
    if (index <= this.committed) return;
    if (index > this.lastIndex()) {
      throw new AssertionFailure(
        `commit(${index}) is out of range [lastIndex(${this.lastIndex()})]: was the log corrupted, truncated or lost?`,
      );
    }
    this.committed = index;
  }

  /**
   * Commits up to `index` if the entry there is from `term`. A leader may count replicas only for its own term (Raft
   * §5.4.2).
   */
  maybeCommit(index: LogIndex, term: Term): boolean {
    if (index <= this.committed || term === 0 || !this.matchTerm(index, term)) return false;
    this.commitTo(index);
    return true;
  }

  hasNextCommittedEntries(allowUnstable: boolean): boolean {
    if (this.applyingPaused || this.unstable.snapshot !== null) return false;
    return this.applying < this.maxAppliable(allowUnstable);
  }

  /** Returns committed entries that were not handed out yet, as far as the limit on bytes under application allows. */
  nextCommittedEntries(allowUnstable: boolean): readonly Entry[] {
    if (!this.hasNextCommittedEntries(allowUnstable)) return NO_ENTRIES;
    const room = this.maxApplyingBytes - this.applyingBytes;
    assert(room > 0, "entries are handed out only while there is room");
    const entries = this.slice(this.applying + 1, this.maxAppliable(allowUnstable) + 1, room);
    assert(entries !== null, "committed entries that are not applied are not compacted");
    return entries;
  }

  private maxAppliable(allowUnstable: boolean): LogIndex {
    return allowUnstable ? this.committed : Math.min(this.committed, this.unstable.offset - 1);
  }

  /** Records that the entries up to `index`, with `bytes` encoded bytes, were handed out for application. */
  acceptApplying(index: LogIndex, bytes: number, allowUnstable: boolean): void {
    assert(index <= this.committed, "only committed entries are applied");
    this.applying = index;
    this.applyingBytes += bytes;
    // If some entries were left out, the limit is reached, even if a few bytes remain: the next entry did not fit.
    this.applyingPaused =
      this.applyingBytes >= this.maxApplyingBytes || index < this.maxAppliable(allowUnstable);
  }

  appliedTo(index: LogIndex, bytes: number): void {
    if (index > this.committed || index < this.applied) {
      throw new AssertionFailure(
        `applied(${index}) is out of range [prevApplied(${this.applied}), committed(${this.committed})]`,
      );
    }
    this.applied = index;
    this.applying = Math.max(this.applying, index);
    this.applyingBytes = Math.max(this.applyingBytes - bytes, 0);
    this.applyingPaused = this.applyingBytes >= this.maxApplyingBytes;
  }

  snapshot(): Snapshot | "temporarilyUnavailable" {
    return this.unstable.snapshot ?? this.storage.snapshot();
  }

  /** Replaces the whole log with the snapshot. */
  restore(snapshot: Snapshot): void {
    this.sink?.info(
      `log [${this.toString()}] starts to restore snapshot [index: ${snapshot.index}, term: ${snapshot.term}]`,
    );
    this.committed = snapshot.index;
    this.unstable.restore(snapshot);
  }

  /** Returns entries from `low` on, up to `maxBytes` but at least one. Null if they were compacted. */
  entriesFrom(low: LogIndex, maxBytes: number): readonly Entry[] | null {
    const high = this.lastIndex() + 1;
    return low < high ? this.slice(low, high, maxBytes) : NO_ENTRIES;
  }

  /**
   * True if a committed but unapplied entry may be a configuration change. Reads the entries in pages. If they were
   * compacted, they are already applied, but this node has not heard of it yet. The answer is then true as well.
   */
  mayHaveUnappliedConfChange(): boolean {
    let low = this.applied + 1;
    while (low <= this.committed) {
      const page = this.slice(low, this.committed + 1, this.maxApplyingBytes);
      if (page === null) return true;
      assert(page.length > 0, "committed entries are available");
      for (const entry of page) if (entry.type !== EntryType.normal) return true;
      low += page.length;
    }
    return false;
  }

  /** Returns entries from [low, high), up to `maxBytes` but at least one. Null if they were compacted. */
  private slice(low: LogIndex, high: LogIndex, maxBytes: number): readonly Entry[] | null {
    const offset = this.unstable.offset;
    if (low >= offset) return this.unstable.slice(low, high, maxBytes);
    if (low < this.firstIndex()) return null;
    const stableHigh = Math.min(high, offset);
    const stored = this.storage.entries(low, stableHigh, maxBytes);
    if (stored === "compacted") return null;
    assert(stored !== "unavailable", "storage has every entry up to its last index");
    if (high <= offset || stored.length < stableHigh - low) return stored;
    const storedBytes = encodedSizeOf(stored);
    if (storedBytes >= maxBytes) return stored;
    const rest = this.unstable.slice(offset, high, maxBytes - storedBytes);
    if (rest.length === 1 && storedBytes + encodedSize(rest[0]!) > maxBytes) return stored;
    return stored.concat(rest);
  }
}
