// An empty replica begins with the group's first voters, and replays all changes of the members. If an earlier member had its id, it finds
// itself among voters that are long gone:
//
//   the group   [1, 2, 3] ── 2 and 3 are lost ──▶ [1] ── two empty nodes join as 2 and 3 ──▶ [1], learners 2 and 3
//   new 2, 3    [1, 2, 3]: they are a majority, and could elect a leader with an empty log
//
// So it does not campaign until it has applied the commit index of a leader's first append. The entries up to there include its own admission.
// A member that has missed the removal would count the newcomer's vote, so that is withheld, too.
import type { LogIndex } from "../../core/index";

export class Newcomer {
  private admissionIndex = Infinity;

  /** `arrived` must remember for good that the replica is no newcomer any more. */
  constructor(readonly arrived: () => void) {}

  heardCommit(index: LogIndex): void {
    this.admissionIndex = Math.min(this.admissionIndex, index);
  }

  isAdmittedAt(appliedIndex: LogIndex): boolean {
    return appliedIndex >= this.admissionIndex;
  }

  /** With entries from before a restart, it may have been promoted already, and the group may need its vote. */
  mayVoteFor(candidateIndex: LogIndex, ownIndex: LogIndex): boolean {
    return this.admissionIndex === Infinity ? ownIndex > 0 : candidateIndex >= this.admissionIndex;
  }
}
