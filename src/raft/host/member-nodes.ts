// The core knows the members of a group by their replica ids (base/primitives/terms/replica-id.ts). The users of a group think in nodes. A node has one
// member at most, so nothing is lost in between.
import { isReservedForReplicas, nodeOfReplica } from "../../base/primitives/index";
import type { ConfState, NodeId, ProgressStatus, RaftStatus } from "../core/index";

export function membersOf({ voters, votersOutgoing, learners }: ConfState): NodeId[] {
  return [...voters, ...votersOutgoing, ...learners];
}

/** The replica id of the member on this node. The id of the node itself if it has none. */
export function memberOn(configuration: ConfState, node: NodeId): NodeId {
  return membersOf(configuration).find((id) => nodeOfReplica(id) === node) ?? node;
}

export function configurationByNode(state: ConfState): ConfState {
  if (!membersOf(state).some(isReservedForReplicas)) return state;
  const nodesOf = (ids: readonly NodeId[]): NodeId[] =>
    ids.map(nodeOfReplica).sort((one, other) => one - other);
  return {
    voters: nodesOf(state.voters),
    votersOutgoing: nodesOf(state.votersOutgoing),
    learners: nodesOf(state.learners),
    learnersNext: nodesOf(state.learnersNext),
    autoLeave: state.autoLeave,
  };
}

export function progressByNode(
  progress: ReadonlyMap<NodeId, ProgressStatus>,
): ReadonlyMap<NodeId, ProgressStatus> {
  return new Map(Array.from(progress, ([id, each]) => [nodeOfReplica(id), each]));
}

export function statusByNode(status: RaftStatus): RaftStatus {
  return {
    ...status,
    id: nodeOfReplica(status.id),
    vote: nodeOfReplica(status.vote),
    leader: nodeOfReplica(status.leader),
    leadTransferee: nodeOfReplica(status.leadTransferee),
    configuration: configurationByNode(status.configuration),
    progress: progressByNode(status.progress),
  };
}

/** True if this node is the only voter, so that it decides alone. There may be learners. */
export function isAlone({ voters, votersOutgoing }: ConfState, id: NodeId): boolean {
  return voters.length === 1 && voters[0] === id && votersOutgoing.length === 0;
}

/** All members but this node, learners included. */
export function otherMembers(
  { voters, votersOutgoing, learners, learnersNext }: ConfState,
  self: NodeId,
): NodeId[] {
  const members = new Set([...voters, ...votersOutgoing, ...learners, ...learnersNext]);
  members.delete(self);
  return [...members];
}
