// Describes the groups of this node for administrators. raft-admin.proto and table/basics.ts explain the fields.
import { RaftState } from "../../../base/primitives/index";
import { StateType } from "../../../raft/core/index";
import type { RaftGroup } from "../../../raft/host/index";

export type StatusResponse = ReturnType<typeof statusMessage>;
export type MemberMessage = Readonly<Record<"id" | "address" | "suffrage", string>>;
export type NodeReplicas = ReturnType<typeof listReplicas>;
export type ReplicaDescription = NodeReplicas["replicas"][number];

export function statusMessage(group: RaftGroup, addressOf: (node: number) => string) {
  const report = group.report();
  const { leader, committed, applied, state } = report;
  const isLeader = state === StateType.leader;
  const lastContactMs = isLeader ? 0 : report.lastContactMs;
  const role = isLeader ? "leader" : state === StateType.follower ? "follower" : "candidate";
  return {
    state: RaftState[group.failed ? "shutdown" : role],
    leaderId: leader === 0 ? "" : String(leader),
    leaderAddress: leader === 0 ? "" : addressOf(leader),
    term: report.term,
    commitIndex: committed,
    appliedIndex: applied,
    lastLogIndex: report.lastIndex,
    lastSnapshotIndex: report.firstIndex - 1,
    fsmPending: committed - applied,
    numPeers: report.configuration.voters.filter((voter) => voter !== report.id).length,
    lastContactNanos: lastContactMs === undefined ? -1 : Math.round(lastContactMs * 1e6),
    configurationIndex: report.configurationIndex,
    pendingConfChange: isLeader && report.pendingChangeIndex > applied,
  };
}

export function listReplicas(node: number, groups: readonly RaftGroup[]) {
  const replicas = groups.map((raft) => {
    const { voters, learners } = raft.configuration;
    const { leader, term, committed: commitIndex, applied: appliedIndex } = raft.report();
    return { groupId: raft.id, leader, term, commitIndex, appliedIndex, voters, learners };
  });
  return { node, replicas };
}
