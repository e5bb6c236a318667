// The table that `raft status` prints for a cluster with several groups: one line for each node.
import { BasaltError } from "../base/index";
import type { NodeReplicas } from "../peers/index";
import type { NodeStatus } from "./raft-cluster";
import { tableText } from "./table-text";

type ReplicaDescription = NodeReplicas["replicas"][number];

const HEAD = ["node", "address", "role", "leads", "behind"];
const SHOWN_GROUPS = 10;

export interface ClusterStatus {
  readonly text: string;
  /** Every group has a leader. */
  readonly isWell: boolean;
}

export function clusterStatus(nodes: readonly NodeStatus[]): ClusterStatus {
  const leaders = leadersOf(nodes);
  const groups = new Set(nodes.flatMap((node) => answerOf(node).map(({ groupId }) => groupId)));
  const missing = [...groups].filter((group) => !leaders.has(group)).sort((one, other) => one - other);
  const rows = nodes.map((node) => rowOf(node, leaders));
  const details = "Details of one group: basalt raft status --group ID\n";
  return {
    text: `${headline(groups.size, missing)}\n\n${tableText([HEAD, ...rows])}\n${details}`,
    isWell: missing.length === 0,
  };
}

/** The replicas that lead, by group. */
type Leaders = ReadonlyMap<number, ReplicaDescription>;

/** After an election, two nodes may claim to lead: the later term is right. */
function leadersOf(nodes: readonly NodeStatus[]): Leaders {
  const leaders = new Map<number, ReplicaDescription>();
  for (const node of nodes) {
    for (const replica of answerOf(node)) {
      const isLater = replica.term > (leaders.get(replica.groupId)?.term ?? 0);
      if (String(replica.leader) === node.member.id && isLater) leaders.set(replica.groupId, replica);
    }
  }
  return leaders;
}

function headline(groups: number, missing: readonly number[]): string {
  if (missing.length === 0) return `All ${groups} groups have a leader.`;
  const more = missing.length - SHOWN_GROUPS;
  const list = missing.slice(0, SHOWN_GROUPS).join(", ") + (more > 0 ? ` and ${more} more` : "");
  return `${missing.length} of ${groups} groups have no leader: ${list}. Are most of the nodes running?`;
}

function rowOf(
  { member: { id, address, suffrage }, replicas }: NodeStatus,
  leaders: Leaders,
): readonly string[] {
  if (replicas instanceof BasaltError) return [id, address, suffrage, `no answer: ${replicas.message}`];
  const leads = [...leaders.values()].filter(({ leader }) => String(leader) === id).length;
  // The answers are not of the same moment, so a node may seem to be ahead.
  const behind = replicas.reduce((sum, { groupId, appliedIndex }) => {
    return sum + Math.max(0, (leaders.get(groupId)?.commitIndex ?? 0) - appliedIndex);
  }, 0);
  return [id, address, roleOf(Number(id), replicas, leaders), String(leads), String(behind)];
}

/** A node that is joining or leaving has different roles in different groups. Their leaders know best. */
function roleOf(node: number, replicas: readonly ReplicaDescription[], leaders: Leaders): string {
  const known = replicas.map((replica) => leaders.get(replica.groupId) ?? replica);
  const voting = known.filter(({ voters }) => voters.includes(node)).length;
  if (voting === known.length) return "voter";
  return voting === 0 ? "learner" : `votes in ${voting} of ${known.length}`;
}

function answerOf({ replicas }: NodeStatus): readonly ReplicaDescription[] {
  return replicas instanceof BasaltError ? [] : replicas;
}
