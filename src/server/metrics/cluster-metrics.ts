// Prometheus metrics of a node as a member of its cluster: elections, lag, connections and forwarded commands.
import type { ClusterView } from "../../database/index";
import type { NodeLinks } from "../../peers/index";
import type { Metrics } from "../../observability/index";
import type { RaftGroup } from "../../raft/host/index";
import type { RedisServer } from "../../adapters/redis/index";
import type { Forwarder } from "../../dispatch/index";

/** The part of `Cluster` that the metrics read. */
export interface MeasuredCluster {
  readonly view: Pick<ClusterView, "clusterId" | "self" | "leader" | "lastIndex" | "members">;
  readonly links: Pick<NodeLinks, "statistics" | "queueLength">;
  readonly forwarder: Pick<Forwarder, "statistics">;
  secondsBehind(syncedIndex: number): number;
}

type MeasuredGroup = Pick<RaftGroup, "id" | "status" | "elections" | "report">;

/** Indexed by StateType. */
const ROLES = ["follower", "candidate", "leader", "candidate"] as const;
const LANES = ["urgent", "bulk", "commands", "transactions"] as const;

/** Every node has these, also one that is alone. */
export function addElectionMetrics(metrics: Metrics, group: MeasuredGroup): void {
  const labels = { group: String(group.id) };
  metrics.gauges("basalt_raft_role", "1 for the present role of this node", ["group", "role"], () => {
    const { id, state, configuration } = group.report();
    const role = configuration.learners.includes(id) ? "learner" : ROLES[state];
    return ["leader", "follower", "candidate", "learner"].map((each) => {
      return [{ ...labels, role: each }, each === role ? 1 : 0] as const;
    });
  });
  metrics.gauge(
    "basalt_raft_leader_id",
    "Id of the leader that this node knows, 0 if it knows none",
    () => group.report().leader,
    labels,
  );
  metrics.gauge("basalt_raft_last_index", "Last entry of the log", () => group.status.lastIndex, labels);
  metrics.total(
    "basalt_raft_campaigns_total",
    "Times that this node asked the others for their votes",
    () => group.elections.campaignsTotal,
    labels,
  );
  metrics.total(
    "basalt_raft_leader_changes_total",
    "Elections of a leader that this node has seen",
    () => group.elections.leadersTotal,
    labels,
  );
}

export function addClusterMetrics(
  metrics: Metrics,
  group: MeasuredGroup,
  cluster: MeasuredCluster,
  broadcasts: RedisServer["broadcasts"]["statistics"],
): void {
  metrics.gauge("basalt_cluster_founded", "1 once this node belongs to a cluster", () => {
    return cluster.view.clusterId === "" ? 0 : 1;
  });
  addMemberMetrics(metrics, group, cluster);
  addLaneMetrics(metrics, cluster.links);
  metrics.total(
    "basalt_cluster_recovered_requests_total",
    "Forwarded requests whose answer was lost, and whose outcome a leader found in its receipts",
    () => cluster.forwarder.statistics.recovered,
  );
  metrics.totals(
    "basalt_cluster_forwarded_commands_total",
    "Commands and transactions for the leader, by outcome",
    ["outcome"],
    () => {
      const { answered, notSent, severalGroups, stateLost, unknown } = cluster.forwarder.statistics;
      return [
        [{ outcome: "answered" }, answered + severalGroups],
        [{ outcome: "not_sent" }, notSent],
        [{ outcome: "state_lost" }, stateLost],
        [{ outcome: "unknown" }, unknown],
      ];
    },
  );
  metrics.totals(
    "basalt_cluster_broadcasts_total",
    "Messages between the Redis servers of the nodes, such as published ones",
    ["outcome"],
    () => [
      [{ outcome: "sent" }, broadcasts.sentTotal],
      [{ outcome: "received" }, broadcasts.receivedTotal],
      [{ outcome: "dropped" }, broadcasts.droppedTotal],
    ],
  );
}

/**
 * Only the leader knows how far the other members have synced the log, so only it has the metrics of their lag. A new leader
 * does not know it of a member that has not answered yet.
 */
function addMemberMetrics(metrics: Metrics, group: MeasuredGroup, cluster: MeasuredCluster): void {
  const { view } = cluster;
  const others = () => view.members.filter(({ id }) => id !== view.self);
  const followers = () =>
    view.leader === view.self ? others().filter(({ syncedIndex }) => syncedIndex > 0) : [];
  metrics.gauges(
    "basalt_cluster_member_connected",
    "1 if this node is connected to the member",
    ["member"],
    () => others().map(({ id, isConnected }) => [{ member: String(id) }, isConnected ? 1 : 0] as const),
  );
  const labels = ["group", "member"];
  const labelsOf = (id: number) => ({ group: String(group.id), member: String(id) });
  metrics.gauges("basalt_raft_member_lag_entries", "Entries that the member has not synced yet", labels, () =>
    followers().map(({ id, syncedIndex }) => [labelsOf(id), view.lastIndex - syncedIndex] as const),
  );
  metrics.gauges(
    "basalt_raft_member_lag_seconds",
    "Age of the oldest entry that the member has not synced yet, to half a second",
    labels,
    () =>
      followers().map(({ id, syncedIndex }) => [labelsOf(id), cluster.secondsBehind(syncedIndex)] as const),
  );
}

function addLaneMetrics(metrics: Metrics, links: MeasuredCluster["links"]): void {
  for (const lane of LANES) {
    const labels = { lane };
    const statistics = links.statistics[lane];
    const total = (name: string, help: string, read: () => number): void => {
      metrics.total(`basalt_cluster_${name}_total`, help, read, labels);
    };
    total("messages_sent", "Messages sent to other nodes", () => statistics.sent);
    total("messages_received", "Messages received from other nodes", () => statistics.received);
    total("messages_dropped", "Messages that could not be sent to other nodes", () => statistics.dropped);
    total("connections", "Connections opened to or by other nodes", () => statistics.connections);
    metrics.gauge(
      "basalt_cluster_queued_messages",
      "Messages that wait for the network",
      () => links.queueLength(lane),
      labels,
    );
  }
}
