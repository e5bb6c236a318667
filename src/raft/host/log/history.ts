// Finds out whether another member's log contradicts the entries that this replica knows as committed. Raft rules that out, unless a majority
// has forgotten writes, for example because a machine was restored from an old snapshot of its disk:
//
//   node 1    … 100 │ 101 … 120 in term 5     committed together with node 3, while node 2 was down
//   node 3    … 100 │                         back at its snapshot. It elects node 2
//   node 2    … 100 │ 101 … 90,000 in term 6
//
// Within one log, neither terms nor timestamps ever fall. So "entry 101 has term 6" contradicts "entry 120 has term 5". A replica keeps such
// *milestones* for its last terms, because the entries may be long compacted when the other node returns. Timestamps tell logs apart whose
// terms are equal.
//
// Forgotten votes can give one term two leaders, and Raft would take their entries for the same. So within a term, even an entry counts that is
// not known as committed. A restart makes such entries, because the stored commit index lags.
import { assert } from "../../../base/primitives/index";
import { wholeBatchMs } from "../../../storage/engine/index";
import type { AppliedRecord } from "../../../storage/engine/index";
import { EntryType, MessageType } from "../../core/index";
import type { Entry, Message, NodeId, RaftStorage, RawNode } from "../../core/index";

/** A committed entry. */
export interface Milestone {
  readonly index: number;
  readonly term: number;
  /** The milliseconds of its timestamp; 0 if it has none. */
  readonly ms: number;
}

/** A term has two: its first entry, and its first timestamp. */
const MAX_MILESTONES = 128;
/** The last entries may have no timestamp, such as those of new leaders. */
const MAX_TAIL_ENTRIES = 8;

export class History {
  /** Oldest first. Each change makes a new array. */
  milestones: readonly Milestone[] = [];
  /** A member whose message has contradicted this log. The reader clears it. */
  rival: NodeId | undefined;
  /** Both are kept in memory, because a hello must not wait for the disk. */
  private last: Milestone;
  private lastTimed: Milestone;
  private tailAtStart: Milestone | undefined;

  constructor(
    private readonly node: RawNode,
    private readonly log: RaftStorage,
    { index, term, hlcMs }: AppliedRecord,
  ) {
    // The record's timestamp is the latest one up to its index.
    this.lastTimed = { index, term, ms: hlcMs };
    this.last = { index: node.committed, term: node.termOrZero(node.committed), ms: 0 };
  }

  /** The newest milestones, for another node. */
  get latest(): readonly Milestone[] {
    return [this.lastTimed, this.last].filter(({ term }) => term > 0);
  }

  /** The last entry with a timestamp that the log had at the start. undefined once the commit index has reached it. */
  get uncommitted(): Milestone | undefined {
    const tail = this.tailAtStart;
    return tail !== undefined && tail.index > this.last.index ? tail : undefined;
  }

  /** Takes the milestones of an earlier process. It may have ended before it stored the last ones, so these come from the log. */
  restore(stored: readonly Milestone[]): void {
    const replayed = this.milestones;
    // With --fsync never, the log may have lost its end.
    this.milestones = stored.filter(({ index }) => index <= this.node.lastIndex);
    this.searchLog(Math.min(this.last.index, this.log.lastIndex()));
    const later = replayed.filter(({ index }) => index > (this.milestones.at(-1)?.index ?? 0));
    this.milestones = [...this.milestones, ...later].slice(-MAX_MILESTONES);
    this.tailAtStart = this.searchTail();
  }

  committed(entries: readonly Entry[]): void {
    const newest = this.milestones.at(-1);
    // Nearly always, the term has both its milestones.
    if (newest?.term !== entries.at(-1)?.term || newest?.ms === 0)
      for (const entry of entries) this.note(entry);
    this.reached(entries.at(-1)!);
    const timed = entries.findLast((entry) => msOf(entry) > 0);
    if (timed !== undefined) this.lastTimed = { index: timed.index, term: timed.term, ms: msOf(timed) };
  }

  /** The log is committed up to this entry, or a snapshot has replaced it up to there. */
  reached({ index, term }: Pick<Entry, "index" | "term">): void {
    if (index > this.last.index) this.last = { index, term, ms: 0 };
  }

  contradicts(others: readonly Milestone[], othersUncommitted?: Milestone): boolean {
    const own = [...this.milestones, ...this.latest];
    const { uncommitted } = this;
    return (
      own.some((one) => others.some((other) => excludes(one, other))) ||
      [...others, othersUncommitted].some((other) => excludesWithinTerm(uncommitted, other)) ||
      own.some((one) => excludesWithinTerm(one, othersUncommitted))
    );
  }

  /** Sees each message before the core does. Returns false if it must be dropped. */
  screen(message: Message): boolean {
    if (!this.isContradictedBy(message)) return true;
    this.rival = message.from;
    return false;
  }

  private isContradictedBy({ type, term, index, logTerm, entries, reject }: Message): boolean {
    const { node } = this;
    // The follower has committed entries that its leader lacks.
    if (type === MessageType.appResp)
      return index > node.lastIndex && !reject && term === node.term && node.isLeader;
    const { last } = this;
    if (type !== MessageType.app || term < node.term || index > last.index) return false;
    const shared = Math.min(entries.length, last.index - index);
    const sharedTerm = shared === 0 ? logTerm : entries[shared - 1]!.term;
    return sharedTerm !== last.term && this.contradicts([{ index: index + shared, term: sharedTerm, ms: 0 }]);
  }

  /** Adds the milestones after the newest one, up to the committed entry `end`. */
  private searchLog(end: number): void {
    const first = Math.max(this.log.firstIndex(), (this.milestones.at(-1)?.index ?? 0) + 1);
    for (let index = this.nextCandidate(first, end); index <= end; index = this.nextCandidate(index + 1, end))
      this.note(this.entryAt(index));
  }

  private searchTail(): Milestone | undefined {
    const end = this.log.lastIndex();
    const first = Math.max(this.log.firstIndex(), this.last.index + 1, end + 1 - MAX_TAIL_ENTRIES);
    for (let index = end; index >= first; index--) {
      const entry = this.entryAt(index);
      const ms = msOf(entry);
      if (ms > 0) return { index, term: entry.term, ms };
    }
    return undefined;
  }

  private entryAt(index: number): Entry {
    const entries = this.log.entries(index, index + 1, 1);
    assert(typeof entries !== "string", "the search for milestones stays within the log");
    return entries[0]!;
  }

  /** The first index from `start` on that can be a milestone. A binary search skips the rest of a term that has both. */
  private nextCandidate(start: number, end: number): number {
    const newest = this.milestones.at(-1);
    if (newest === undefined || newest.ms === 0) return start;
    if (newest.term === this.last.term) return end + 1;
    let [low, high] = [start, end + 1];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.node.termOrZero(middle) > newest.term) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  private note(entry: Entry): void {
    const { index, term } = entry;
    const [newest, ms] = [this.milestones.at(-1), msOf(entry)];
    // A restart applies entries again.
    if (newest !== undefined && index <= newest.index) return;
    if (newest?.term !== term || (newest.ms === 0 && ms > 0))
      this.milestones = [...this.milestones, { index, term, ms }].slice(-MAX_MILESTONES);
  }
}

/** The timestamp of a fragment does not count, because the next leader may drop its unfinished batch. */
function msOf({ type, data }: Entry): number {
  return type === EntryType.normal && data !== null ? wholeBatchMs(data) : 0;
}

function excludesWithinTerm(one: Milestone | undefined, other: Milestone | undefined): boolean {
  return one !== undefined && one.term === other?.term && excludes(one, other);
}

function excludes(one: Milestone, other: Milestone): boolean {
  return isOutOfOrder(one, other) || isOutOfOrder(other, one);
}

function isOutOfOrder(first: Milestone, second: Milestone): boolean {
  return first.index <= second.index && (first.term > second.term || (second.ms > 0 && first.ms > second.ms));
}
