// The next step that brings the members of a group closer to its replica set. Pure functions; all ids are replica ids.
import { ConfChangeType } from "../../../raft/core/index";
import type { ConfChange, ConfState } from "../../../raft/core/index";
import type { ReplicaSet } from "../../../database/routing/index";

export type MemberStep =
  | { readonly kind: "wait" | "done" }
  /** Several changes take effect together, by joint consensus. */
  | { readonly kind: "change"; readonly changes: ConfChange["changes"] }
  | { readonly kind: "handOver"; readonly to: number };

export interface Members {
  readonly leader: number;
  readonly configuration: ConfState;
  /** The member answers, and has nearly all of the log. True for the leader. */
  readonly isReady: (id: number) => boolean;
  /** Neither its disk nor its clock keeps the voter from taking over. */
  readonly mayLead: (id: number) => boolean;
}

const WAIT: MemberStep = { kind: "wait" };
const { addNode, addLearnerNode, removeNode } = ConfChangeType;

export function nextMemberStep(set: ReplicaSet, members: Members): MemberStep {
  const { voters, votersOutgoing, learners } = members.configuration;
  // The core leaves a joint configuration by itself.
  if (votersOutgoing.length > 0) return WAIT;
  const wanted = [...set.voters, ...set.learners];
  const unwanted = learners.find((id) => !wanted.includes(id));
  if (unwanted !== undefined) return { kind: "change", changes: [{ type: removeNode, nodeId: unwanted }] };
  const missing = wanted.find((id) => !voters.includes(id) && !learners.includes(id));
  if (missing !== undefined) return { kind: "change", changes: [{ type: addLearnerNode, nodeId: missing }] };
  const isDone = voters.length === set.voters.length && set.voters.every((id) => voters.includes(id));
  return isDone ? { kind: "done" } : swap(set, members);
}

/** A voter goes only together with the promotion of its successor, and only if a majority of the remaining ones is ready. */
function swap(set: ReplicaSet, { leader, configuration, isReady, mayLead }: Members): MemberStep {
  const { voters, learners } = configuration;
  const promoted = set.voters.filter((id) => learners.includes(id) && isReady(id));
  const rankOf = (id: number): number => Number(isReady(id)) + Number(id === leader);
  const surplus = voters
    .filter((id) => !set.voters.includes(id))
    .sort((one, other) => rankOf(one) - rankOf(other))
    .slice(0, Math.max(0, voters.length + promoted.length - set.voters.length));
  if (surplus.includes(leader)) {
    const to = set.voters.find((id) => voters.includes(id) && isReady(id) && mayLead(id));
    if (to !== undefined) return { kind: "handOver", to };
  }
  const dismissed = surplus.filter((id) => id !== leader);
  const remaining = [...voters.filter((id) => !dismissed.includes(id)), ...promoted];
  const changes = [
    ...promoted.map((nodeId) => ({ type: addNode, nodeId })),
    ...dismissed.map((nodeId) => ({
      type: set.learners.includes(nodeId) ? addLearnerNode : removeNode,
      nodeId,
    })),
  ];
  const hasMajority = 2 * remaining.filter(isReady).length > remaining.length;
  return changes.length > 0 && hasMajority ? { kind: "change", changes } : WAIT;
}
