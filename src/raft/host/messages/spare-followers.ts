// A commit needs only a majority. A follower is *spare* if the others had committed its last entries before it answered. Its next entries
// may wait some milliseconds (held-appends.ts).
//
// The followers that have made the last commit are never spare. If one of them falls behind or dies, a spare one answers first, and
// takes its place.
import { MessageType } from "../../core/index";
import type { LogIndex, Message, NodeId } from "../../core/index";

interface Follower {
  /** The last entry that it has confirmed. */
  index: LogIndex;
  isSpare: boolean;
}

export class SpareFollowers {
  private readonly followers = new Map<NodeId, Follower>();

  /** A follower answers an append in this leader's term. `committed` is the commit index before the answer counts. */
  answered({ from, index, reject }: Message, committed: LogIndex): void {
    const follower = this.followers.get(from);
    if (reject) this.followers.delete(from);
    else if (follower === undefined) this.followers.set(from, { index, isSpare: false });
    else if (index > follower.index) {
      follower.index = index;
      follower.isSpare = index <= committed;
    }
  }

  /** Whether the message may wait. Entries that are committed already do not: their follower is catching up. */
  mayWait({ type, to, index, entries, commit }: Message): boolean {
    return (
      type === MessageType.app && index + entries.length > commit && this.followers.get(to)?.isSpare === true
    );
  }

  /** The members have changed, or the leadership has ended. */
  clear(): void {
    this.followers.clear();
  }
}
