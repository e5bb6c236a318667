// Group 1 is on every node. Once the nodes outnumber the replication factor, only three or five of them vote, so that its commits do
// not get slower as the cluster grows. A pure function.

export interface FirstMembers {
  readonly leader: number;
  readonly factor: number;
  /** The voters that are not leaving the cluster. */
  readonly voters: readonly number[];
  /** Those of them that have not answered for a long time. */
  readonly silent: readonly number[];
  /** All voters of the configuration, also those that are leaving. They all count for the majority. */
  readonly configured: readonly number[];
  /** The node answers at the moment. A new leader cannot tell yet for how long the others have been silent. */
  readonly answers: (node: number) => boolean;
  /** Learners that may get a vote and have caught up. */
  readonly candidates: readonly number[];
  /** "" counts as a zone that no other node has. */
  readonly zoneOf?: (node: number) => string;
}

export interface VoterStep {
  readonly kind: "promote" | "demote";
  readonly node: number;
}

const FEW = 3;
export const MAX_FIRST_VOTERS = 5;

/**
 * A fourth voter, which an administrator or the founding has made, keeps its vote. It gets a fifth as soon as there is one.
 *
 * The voters spread over the zones, so that the loss of one zone leaves a majority: a candidate in an emptier zone gets a vote, and then a
 * voter in the fullest zone loses its own.
 *
 * Voters that do not answer lose their votes first. A voter is demoted only if a majority of the remaining ones answers.
 */
export function nextVoterStep(members: FirstMembers): VoterStep | undefined {
  const { leader, factor, voters, silent, configured, answers, candidates, zoneOf = () => "" } = members;
  const healthy = voters.filter((node) => !silent.includes(node));
  const neighboursOf = (node: number): number =>
    healthy.filter((other) => other !== node && zoneOf(node) !== "" && zoneOf(other) === zoneOf(node)).length;
  const [candidate] = [...candidates].sort((one, other) => neighboursOf(one) - neighboursOf(other));
  const spare = healthy
    .filter((voter) => voter !== leader)
    .sort((one, other) => neighboursOf(one) - neighboursOf(other))
    .at(-1);
  const crowd = spare === undefined ? 0 : neighboursOf(spare);
  // Two of four voters in one zone would take the majority with them.
  const isBetterWithFew = healthy.length === FEW + 1 && crowd > 0 && candidate === undefined;
  const wanted = factor > FEW || (healthy.length > FEW && !isBetterWithFew) ? MAX_FIRST_VOTERS : FEW;
  if (
    candidate !== undefined &&
    (healthy.length < wanted || (voters.length === wanted && neighboursOf(candidate) < crowd))
  ) {
    return { kind: "promote", node: candidate };
  }
  const node = silent[0] ?? voters.find((voter) => !answers(voter)) ?? spare;
  if (voters.length <= wanted || node === undefined) return undefined;
  const remaining = configured.filter((voter) => voter !== node);
  return 2 * remaining.filter(answers).length > remaining.length ? { kind: "demote", node } : undefined;
}
