// The table that `raft status` prints for a cluster with several groups: one line for each node.
import { BasaltError } from "../../base/primitives/index";
import type { MemberMessage, NodeReplicas, PlacementMessage } from "../../cluster/control/index";
import { FIRST_GROUP } from "../../database/routing/index";
import { listText, nodeAddressText, tableText } from "../../tools/terminal/index";

type ReplicaDescription = NodeReplicas["replicas"][number];

const HEAD = ["node", "address", "role", "leads", "behind"];
const SHOWN_GROUPS = 10;

export interface NodeStatus {
  readonly member: MemberMessage;
  /** The node's groups, or the reason why it does not answer. */
  readonly replicas: NodeReplicas["replicas"] | BasaltError;
}

/** All is well if every group has a leader. */
export function clusterStatus(
  nodes: readonly NodeStatus[],
  placement: PlacementMessage,
): { text: string; isWell: boolean } {
  const leaders = leadersOf(nodes);
  const groups = new Set(placement.shards.map(({ shard }) => shard));
  const missing = [...groups].filter((group) => !leaders.has(group)).sort((one, other) => one - other);
  const rows = nodes.map((node) => rowOf(node, leaders, placement));
  const lacks = nodes.map((node) => lackLine(node, leaders, placement)).join("");
  const details = "Details of one shard: basalt raft status --shard ID\n";
  return {
    text: `${headline(groups.size, missing)}\n${lacks}\n${tableText(HEAD, rows)}\n${details}`,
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
  if (missing.length === 0) return `All ${groups} shards have a leader.`;
  return `${missing.length} of ${groups} shards have no leader: ${listText(missing, SHOWN_GROUPS)}. Are most of the nodes running?`;
}

/** The replicas that the catalog wants on a node, and that do not work there. Empty if there are none. */
function lackLine(node: NodeStatus, leaders: Leaders, { shards }: PlacementMessage): string {
  const id = Number(node.member.id);
  const own = new Set(answerOf(node).map(({ groupId }) => groupId));
  const lacking = shards
    .filter(
      ({ shard, voters }) =>
        voters.includes(id) && (!own.has(shard) || leaders.get(shard)?.voters.includes(id) === false),
    )
    .map(({ shard }) => shard);
  if (lacking.length === 0) return "";
  const state =
    node.replicas instanceof BasaltError ? "does not answer, and should have" : "is still copying";
  return `Node ${id} ${state} ${listText(lacking, SHOWN_GROUPS, "shard")}.\n`;
}

function rowOf(
  { member: { id, address, suffrage }, replicas }: NodeStatus,
  leaders: Leaders,
  { votingNodes, shards }: PlacementMessage,
): readonly string[] {
  if (replicas instanceof BasaltError) return [id, address, suffrage, `no answer: ${replicas.message}`];
  const leads = [...leaders.values()].filter(({ leader }) => String(leader) === id).length;
  // The answers are not of the same moment, so a node may seem to be ahead.
  const behind = replicas.reduce((sum, { groupId, appliedIndex }) => {
    return sum + Math.max(0, (leaders.get(groupId)?.commitIndex ?? 0) - appliedIndex);
  }, 0);
  // In a large cluster, most nodes have no vote in group 1. That says nothing about their part in the others.
  const isPlaced = shards.some(({ isEverywhere }) => !isEverywhere) && votingNodes.includes(Number(id));
  const counted = isPlaced ? replicas.filter(({ groupId }) => groupId !== FIRST_GROUP) : replicas;
  return [id, nodeAddressText(address), roleOf(Number(id), counted, leaders), String(leads), String(behind)];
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
