// Group 1 is on every node. Once the nodes outnumber the replication factor, only three or five of them vote, so that its commits do
// not get slower as the cluster grows. A pure function.

export interface FirstMembers {
  readonly leader: number;
  readonly factor: number;
  /** The voters that are not leaving the cluster. */
  readonly voters: readonly number[];
  /** Those of them that have not answered for a long time. */
  readonly silent: readonly number[];
  /** Learners that may get a vote and have caught up. The best one comes first. */
  readonly candidates: readonly number[];
}

export interface VoterStep {
  readonly kind: "promote" | "demote";
  readonly node: number;
}

const FEW = 3;
const MANY = 5;

/** A fourth voter, which an administrator or the founding has made, keeps its vote. It gets a fifth as soon as there is one. */
export function nextVoterStep({
  leader,
  factor,
  voters,
  silent,
  candidates,
}: FirstMembers): VoterStep | undefined {
  const healthy = voters.filter((node) => !silent.includes(node));
  const wanted = factor > FEW || healthy.length > FEW ? MANY : FEW;
  const [candidate] = candidates;
  if (healthy.length < wanted && candidate !== undefined) return { kind: "promote", node: candidate };
  const node = silent[0] ?? healthy.findLast((voter) => voter !== leader);
  return voters.length > wanted && node !== undefined ? { kind: "demote", node } : undefined;
}
