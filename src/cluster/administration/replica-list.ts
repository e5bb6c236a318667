// Describes all groups of this node for administrators.
import type { NodeReplicas } from "../../peers/index";
import type { Replica } from "../shards/shard-groups";

export function listReplicas(node: number, replicas: readonly Replica[]): NodeReplicas {
  return {
    node,
    replicas: replicas.map(({ raft }) => {
      const { voters, learners } = raft.configuration;
      const { leader, term, committed, applied } = raft.report();
      return {
        groupId: raft.id,
        leader,
        term,
        commitIndex: committed,
        appliedIndex: applied,
        voters,
        learners,
      };
    }),
  };
}
