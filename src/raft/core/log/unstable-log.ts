// The end of the log, which may not be in stable storage yet, and a snapshot that waits to be stored.
//
//   storage        | offset         offsetInProgress      end
//   … stable …     | being written  | not yet handed out  |
//
// Entries leave when the host reports them as stable. The report must match the entry's index and term, because the
// entry may have been replaced since.
import { assert } from "../../../base/primitives/index";
import type { LogSink } from "../config";
import type { Entry, LogIndex, Snapshot, Term } from "../types";
import { EntryRing } from "./entry-ring";
import { encodedSize } from "./entry-size";

/** Result of `termAt` if the unstable log does not know the term. */
export const UNKNOWN_TERM = -1;

export class UnstableLog {
  snapshot: Snapshot | null = null;
  /** True once the snapshot was handed to the host. */
  snapshotInProgress = false;
  /** Index of the first entry held here, or of the next entry if there is none. */
  offset: LogIndex;
  offsetInProgress: LogIndex;
  private readonly ring = new EntryRing();
  private readonly sink: LogSink | null;

  constructor(offset: LogIndex, sink: LogSink | null) {
    this.offset = offset;
    this.offsetInProgress = offset;
    this.sink = sink;
  }

  get length(): number {
    return this.ring.length;
  }

  /** The first index of the log if the snapshot determines it, otherwise 0. */
  firstIndex(): LogIndex {
    return this.snapshot === null ? 0 : this.snapshot.index + 1;
  }

  /** The last index of the log if it is known here, otherwise 0. */
  lastIndex(): LogIndex {
    if (this.ring.length > 0) return this.offset + this.ring.length - 1;
    return this.snapshot === null ? 0 : this.snapshot.index;
  }

  termAt(index: LogIndex): Term {
    if (index < this.offset) {
      const snapshot = this.snapshot;
      return snapshot !== null && snapshot.index === index ? snapshot.term : UNKNOWN_TERM;
    }
    if (index >= this.offset + this.ring.length) return UNKNOWN_TERM;
    return this.ring.at(index - this.offset).term;
  }

  hasNextEntries(): boolean {
    return this.ring.length > this.offsetInProgress - this.offset;
  }

  /** Returns the entries that still have to be handed out for writing. */
  nextEntries(): Entry[] {
    return this.ring.copy(this.offsetInProgress - this.offset, this.ring.length);
  }

  /** Returns the snapshot if it still has to be handed out for writing. */
  nextSnapshot(): Snapshot | null {
    return this.snapshotInProgress ? null : this.snapshot;
  }

  /** Records that everything was handed out for writing. */
  acceptInProgress(): void {
    if (this.ring.length > 0) this.offsetInProgress = this.offset + this.ring.length;
    if (this.snapshot !== null) this.snapshotInProgress = true;
  }

  /** The host has stored the entry (index, term) and everything before it. Ignored if that entry was replaced since. */
  stableTo(index: LogIndex, term: Term): void {
    const held = this.termAt(index);
    if (held === UNKNOWN_TERM) {
      this.sink?.info(`entry at index ${index} missing from unstable log; ignoring`);
      return;
    }
    if (index < this.offset) {
      this.sink?.info(`entry at index ${index} matched unstable snapshot; ignoring`);
      return;
    }
    if (held !== term) {
      this.sink?.info(
        `entry at (index,term)=(${index},${term}) mismatched with entry at (${index},${held}) in unstable log; ignoring`,
      );
      return;
    }
    this.ring.dropFirst(index + 1 - this.offset);
    this.offset = index + 1;
    this.offsetInProgress = Math.max(this.offsetInProgress, this.offset);
  }

  stableSnapshotTo(index: LogIndex): void {
    if (this.snapshot === null || this.snapshot.index !== index) return;
    this.snapshot = null;
    this.snapshotInProgress = false;
  }

  restore(snapshot: Snapshot): void {
    this.ring.truncate(0);
    this.offset = snapshot.index + 1;
    this.offsetInProgress = this.offset;
    this.snapshot = snapshot;
    this.snapshotInProgress = false;
  }

  /** Appends one entry. It must follow the last one. */
  append(entry: Entry): void {
    assert(entry.index === this.offset + this.ring.length, "an appended entry follows the last one");
    this.ring.push(entry);
  }

  /** Appends `entries[from…]` and removes everything from their first index on. There must be no gap before them. */
  truncateAndAppend(entries: readonly Entry[], from: number): void {
    const first = entries[from]!.index;
    const next = this.offset + this.ring.length;
    assert(first <= next, "entries leave no gap in the log");
    if (first < next) this.overwriteFrom(first);
    for (let at = from; at < entries.length; at++) this.ring.push(entries[at]!);
  }

  private overwriteFrom(index: LogIndex): void {
    if (index <= this.offset) {
      this.sink?.info(`replace the unstable entries from index ${index}`);
      this.ring.truncate(0);
      this.offset = index;
      this.offsetInProgress = index;
    } else {
      this.sink?.info(`truncate the unstable entries before index ${index}`);
      this.ring.truncate(index - this.offset);
      this.offsetInProgress = Math.min(this.offsetInProgress, index);
    }
  }

  /**
   * Returns a new array with entries from [low, high), up to `maxBytes` but at least one. All of them must be in this
   * log.
   */
  slice(low: LogIndex, high: LogIndex, maxBytes: number): Entry[] {
    assert(
      low >= this.offset && high <= this.offset + this.ring.length,
      "a slice is within the unstable log",
    );
    const from = low - this.offset;
    let to = high - this.offset;
    if (maxBytes !== Number.POSITIVE_INFINITY) {
      let bytes = 0;
      for (let at = from; at < to; at++) {
        bytes += encodedSize(this.ring.at(at));
        if (bytes > maxBytes && at > from) to = at;
      }
    }
    return this.ring.copy(from, to);
  }
}
