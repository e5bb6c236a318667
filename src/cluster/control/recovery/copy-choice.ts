// Judges a shard by its surviving copies: whether they can elect a leader, and otherwise which one is kept. Pure functions.
import { ConfChangeTransition, ConfChangeType } from "../../../raft/core/index";
import type { ConfChange, ConfState } from "../../../raft/core/index";
import type { Copy } from "./recovery-messages";

export function endOf({ terms }: Copy): Copy["terms"][number] {
  return terms.at(-1)!;
}

/** Positive if the first log is newer, as Raft's elections see it. */
function compareLogs(one: Copy, other: Copy): number {
  return endOf(one).term - endOf(other).term || endOf(one).lastIndex - endOf(other).lastIndex;
}

function isMajority(voters: readonly number[], present: readonly number[]): boolean {
  return voters.length === 0 || 2 * voters.filter((id) => present.includes(id)).length > voters.length;
}

/** Whether one of them can win an election by the ordinary rules. The shard has then lost no acknowledged write. */
export function canElect(copies: readonly Copy[]): boolean {
  return copies.some((candidate) => {
    const { replica, voters, outgoingVoters } = candidate;
    const votes = copies.filter((each) => compareLogs(candidate, each) >= 0).map((each) => each.replica);
    const isVoter = voters.includes(replica) || outgoingVoters.includes(replica);
    return isVoter && isMajority(voters, votes) && isMajority(outgoingVoters, votes);
  });
}

/**
 * The newest log among those that have all that any survivor knows as committed, because that cannot be taken back. Example: copy A
 * has applied entry 7 of term 2, which the lost leader of term 4 has committed. Copy B has another entry 7, of term 3. A is kept.
 */
export function keptCopy(copies: readonly Copy[]): Copy | undefined {
  const [furthest] = copies.toSorted((one, other) => other.commitIndex - one.commitIndex);
  if (furthest === undefined) return undefined;
  const hasCommitted = ({ terms }: Copy): boolean =>
    terms.find(({ lastIndex }) => lastIndex >= furthest.commitIndex)?.term === furthest.terms[0]!.term;
  const isVoter = ({ voters, replica }: Copy): number => Number(voters.includes(replica));
  return copies
    .filter(hasCommitted)
    .sort(
      (one, other) => compareLogs(other, one) || isVoter(other) - isVoter(one) || one.replica - other.replica,
    )[0];
}

/** The next change of the members that brings the kept copy closer to a majority. undefined if it has one. */
export function forcedChange(
  { voters, votersOutgoing }: ConfState,
  kept: number,
  surviving: readonly number[],
): ConfChange | undefined {
  const change = (...changes: ConfChange["changes"]): ConfChange => ({
    transition: ConfChangeTransition.auto,
    changes,
    context: null,
  });
  if (votersOutgoing.length > 0) return change();
  if (!voters.includes(kept)) return change({ type: ConfChangeType.addNode, nodeId: kept });
  const present = [kept, ...surviving];
  if (isMajority(voters, present)) return undefined;
  return change({ type: ConfChangeType.removeNode, nodeId: voters.find((id) => !present.includes(id))! });
}
