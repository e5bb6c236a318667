// What a leader knows about one follower, and how it sends entries to it.
//
//   probe      one message at a time, until the follower says where its log agrees
//   replicate  many messages without waiting for answers, up to a full window
//   snapshot   nothing, until the follower has stored the snapshot in flight
//
// A follower starts in `probe`. Its first positive answer moves it to `replicate`. It moves to `snapshot` if it needs
// entries that were compacted. Always `match < next`.
import { AssertionFailure } from "../../../base/primitives/index";
import type { LogIndex } from "../types";
import type { Inflights } from "./inflights";

export const ProgressState = { probe: 0, replicate: 1, snapshot: 2 } as const;
export type ProgressState = (typeof ProgressState)[keyof typeof ProgressState];

const STATE_NAMES = ["StateProbe", "StateReplicate", "StateSnapshot"];

export class Progress {
  /** The follower's log agrees with the leader's up to this index. */
  match: LogIndex = 0;
  /** The next entry to send. In `replicate`, the entries in [match + 1, next) are in flight. */
  next: LogIndex;
  state: ProgressState = ProgressState.probe;
  /** Index of the snapshot in flight. Only in state `snapshot`. */
  pendingSnapshot: LogIndex = 0;
  /** True if the follower was heard from since the last quorum check. */
  recentActive = false;
  /** The value of `recentActive` at the last quorum check. Only the status shows it. */
  wasActive = false;
  /** True while only heartbeats are sent, because a probe is unanswered or the window is full. */
  flowPaused = false;
  isLearner: boolean;
  readonly inflights: Inflights;
  /** The highest commit index that was sent. The follower can commit only entries that it has, so it may be behind. */
  private sentCommit: LogIndex = 0;

  constructor(next: LogIndex, isLearner: boolean, inflights: Inflights) {
    this.next = next;
    this.isLearner = isLearner;
    this.inflights = inflights;
  }

  /**
   * Returns a copy that shares the window, for computing a new configuration. The caller may change only `isLearner`.
   */
  copyForChange(): Progress {
    const copy = new Progress(this.next, this.isLearner, this.inflights);
    copy.match = this.match;
    copy.state = this.state;
    copy.pendingSnapshot = this.pendingSnapshot;
    copy.recentActive = this.recentActive;
    copy.wasActive = this.wasActive;
    copy.flowPaused = this.flowPaused;
    copy.sentCommit = this.sentCommit;
    return copy;
  }

  private enter(state: ProgressState): void {
    this.flowPaused = false;
    this.pendingSnapshot = 0;
    this.state = state;
    this.inflights.reset();
  }

  /** After a snapshot, the probe starts with the first entry that the snapshot does not contain. */
  becomeProbe(): void {
    const behindSnapshot = this.state === ProgressState.snapshot ? this.pendingSnapshot + 1 : 0;
    this.enter(ProgressState.probe);
    this.next = Math.max(this.match + 1, behindSnapshot);
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
  }

  becomeReplicate(): void {
    this.enter(ProgressState.replicate);
    this.next = this.match + 1;
  }

  becomeSnapshot(index: LogIndex): void {
    this.enter(ProgressState.snapshot);
    this.pendingSnapshot = index;
    this.next = index + 1;
    this.sentCommit = index;
  }

  /** Records an append message with `count` entries and `bytes` payload bytes. */
  sentEntries(count: number, bytes: number): void {
    if (this.state === ProgressState.replicate) {
      if (count > 0) {
        this.next += count;
        this.inflights.add(this.next - 1, bytes);
      }
      // The message that fills the window acts as a probe, as does any message sent while it is full: wait for the
      // answer.
      this.flowPaused = this.inflights.full;
    } else if (this.state === ProgressState.probe) {
      if (count > 0) this.flowPaused = true;
    } else {
      throw new AssertionFailure("no append message is sent while a snapshot is on its way");
    }
  }

  /** True if sending `commit` could let the follower commit more entries. */
  canBumpCommit(commit: LogIndex): boolean {
    return commit > this.sentCommit && this.sentCommit < this.next - 1;
  }

  noteSentCommit(commit: LogIndex): void {
    this.sentCommit = commit;
  }

  /** The follower's log agrees up to `index`. Returns false if that was known. */
  maybeUpdate(index: LogIndex): boolean {
    if (index <= this.match) return false;
    this.match = index;
    if (this.next <= index) this.next = index + 1;
    this.flowPaused = false;
    return true;
  }

  /**
   * The follower rejected the entries after `rejected`. Its log may agree up to `hint`. Returns false if the answer is
   * outdated.
   */
  maybeDecrease(rejected: LogIndex, hint: LogIndex): boolean {
    if (this.state === ProgressState.replicate) {
      if (rejected <= this.match) return false;
      this.next = this.match + 1;
      this.sentCommit = Math.min(this.sentCommit, this.next - 1);
      return true;
    }
    // In `probe`, only one message is in flight. An answer about another index belongs to an older probe.
    if (this.next - 1 !== rejected) return false;
    this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1);
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
    this.flowPaused = false;
    return true;
  }

  get paused(): boolean {
    return this.state === ProgressState.snapshot || this.flowPaused;
  }

  toString(): string {
    let text = `${STATE_NAMES[this.state]} match=${this.match} next=${this.next}`;
    if (this.isLearner) text += " learner";
    if (this.paused) text += " paused";
    if (this.pendingSnapshot > 0) text += ` pendingSnap=${this.pendingSnapshot}`;
    if (!this.recentActive) text += " inactive";
    if (this.inflights.count > 0)
      text += ` inflight=${this.inflights.count}${this.inflights.full ? "[full]" : ""}`;
    return text;
  }
}
