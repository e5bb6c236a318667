// Prometheus metrics of a node as a member of its cluster: elections, lag, connections, forwarded commands, placement and moves.
import type { ClusterView } from "../../../database/facade/index";
import type { NodeLinks } from "../../../cluster/peers/index";
import { timesOf } from "../../../storage/archive-files/index";
import { ARCHIVE_CAUSES, STANDBY_CAUSES, problemsOf } from "../../../cluster/control/index";
import type {
  Archiving,
  Balancing,
  Job,
  Jobs,
  MoveStatistics,
  StandbyControl,
} from "../../../cluster/control/index";
import { byLabel, countsBy } from "../../../base/observability/index";
import type { Metrics, Series } from "../../../base/observability/index";
import type { RaftGroup } from "../../../raft/host/index";
import type { RedisServer } from "../../../protocols/redis/index";
import type { Forwarder } from "../../../database/dispatch/index";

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

export function jobsByState(jobs: readonly Job[]): Series {
  return countsBy(
    "state",
    ["pending", "running", "done", "cancelled", "failed"],
    jobs.map(({ state }) => state),
  );
}

/** Every node has these, also one that is alone. */
export function addElectionMetrics(metrics: Metrics, group: MeasuredGroup): void {
  const labels = { group: String(group.id) };
  const roles = (): Series => {
    const { id, state, configuration } = group.report();
    const own = configuration.learners.includes(id) ? "learner" : ROLES[state];
    return ["leader", "follower", "candidate", "learner"].map((role) => [{ ...labels, role }, role === own]);
  };
  metrics.add(
    "basalt_raft_",
    {
      role: ["1 for the present role of this node", roles],
      leader_id: ["Id of the leader that this node knows, 0 if it knows none", () => group.report().leader],
      last_index: ["Last entry of the log", () => group.status.lastIndex],
      campaigns_total: [
        "Times that this node asked the others for their votes",
        () => group.elections.campaignsTotal,
      ],
      leader_changes_total: [
        "Elections of a leader that this node has seen",
        () => group.elections.leadersTotal,
      ],
    },
    labels,
  );
}

export function addClusterMetrics(
  metrics: Metrics,
  group: MeasuredGroup,
  cluster: MeasuredCluster,
  broadcasts: RedisServer["broadcasts"]["statistics"],
): void {
  const { view, links, forwarder } = cluster;
  const ofLanes = (field: "sent" | "received" | "dropped" | "connections") => (): Series =>
    LANES.map((lane) => [{ lane }, links.statistics[lane][field]]);
  const forwarded = (): Series => {
    const { answered, notSent, severalGroups, stateLost, unknown } = forwarder.statistics;
    return byLabel("outcome", {
      answered: answered + severalGroups,
      not_sent: notSent,
      state_lost: stateLost,
      unknown,
    });
  };
  const broadcast = (): Series => {
    const { sentTotal: sent, receivedTotal: received, droppedTotal: dropped } = broadcasts;
    return byLabel("outcome", { sent, received, dropped });
  };
  const others = () => view.members.filter(({ id }) => id !== view.self);
  const connected = (): Series =>
    others().map(({ id, isConnected }) => [{ member: String(id) }, isConnected]);
  metrics.add("basalt_cluster_", {
    founded: ["1 once this node belongs to a cluster", () => view.clusterId !== ""],
    member_connected: ["1 if this node is connected to the member", connected],
    messages_sent_total: ["Messages sent to other nodes", ofLanes("sent")],
    messages_received_total: ["Messages received from other nodes", ofLanes("received")],
    messages_dropped_total: ["Messages that could not be sent to other nodes", ofLanes("dropped")],
    connections_total: ["Connections opened to or by other nodes", ofLanes("connections")],
    queued_messages: [
      "Messages that wait for the network",
      () => LANES.map((lane) => [{ lane }, links.queueLength(lane)] as const),
    ],
    recovered_requests_total: [
      "Forwarded requests whose answer was lost, and whose outcome a leader found in its receipts",
      () => forwarder.statistics.recovered,
    ],
    forwarded_commands_total: ["Commands and transactions for the leader, by outcome", forwarded],
    broadcasts_total: ["Messages between the Redis servers of the nodes, such as published ones", broadcast],
  });
  // Only the leader knows how far the other members have synced the log, so only it has the metrics of their lag. A new leader
  // does not know it of a member that has not answered yet.
  const lag = (read: (syncedIndex: number) => number) => (): Series =>
    others()
      .filter(({ syncedIndex }) => view.leader === view.self && syncedIndex > 0)
      .map(({ id, syncedIndex }) => [{ group: String(group.id), member: String(id) }, read(syncedIndex)]);
  metrics.add("basalt_raft_member_", {
    lag_entries: ["Entries that the member has not synced yet", lag((index) => view.lastIndex - index)],
    lag_seconds: [
      "Age of the oldest entry that the member has not synced yet, to half a second",
      lag((index) => cluster.secondsBehind(index)),
    ],
  });
}

/** Placement and repair. Every node knows the health of all shards, so any node's figures describe the cluster. */
export function addBalancerMetrics(
  metrics: Metrics,
  balancing: () => Pick<Balancing, "picture" | "statistics"> | undefined,
): void {
  const picture = () => balancing()?.picture();
  const statistics = () => balancing()?.statistics;
  const shards = (): Series =>
    countsBy(
      "health",
      ["healthy", "degraded", "unhealthy"],
      picture()?.shards.map(({ shownHealth }) => shownHealth.state),
    );
  const problems = (): Series => {
    const found = picture();
    return countsBy(
      "health",
      ["degraded", "unhealthy"],
      found && problemsOf(found).map(({ state }) => state),
    );
  };
  const nodes = (): Series =>
    countsBy(
      "state",
      ["up", "silent", "lost"],
      picture()?.nodes.map(({ state }) => state),
    );
  metrics.add("basalt_", {
    cluster_shards: ["Shards of the cluster by their health", shards],
    cluster_problems: ["Problems of the cluster. Clients can be refused if one is unhealthy", problems],
    cluster_nodes: ["Nodes that are up, silent, or lost after --replace-after", nodes],
    cluster_changing_shards: [
      "Shards whose copies are moving between nodes",
      () => picture()?.shards.filter(({ isChanging }) => isChanging).length ?? 0,
    ],
    cluster_failovers_total: [
      "Leaders of any shard that were elected without a handover",
      () => statistics()?.failoversTotal ?? 0,
    ],
    node_replicas: ["Shards of which this node has a copy", () => statistics()?.replicas ?? 0],
    node_data_bytes: [
      "Estimated size of the shards of which this node has a copy",
      () => statistics()?.dataBytes ?? 0,
    ],
    balancer_on: ["1 while the balancer is on", () => statistics()?.isOn ?? false],
    balancer_steps_total: [
      "Changes that the balancer has started on this node",
      () => byLabel("cause", statistics()?.stepsTotal ?? {}),
    ],
  });
}

/** `archiving` returns undefined on a lone node that has not needed its control plane. */
export function addArchiveMetrics(metrics: Metrics, archiving: () => Archiving | undefined): void {
  const window = () => timesOf(archiving()?.keeper?.window ?? { spans: [] }).at(-1);
  const total = (name: keyof Archiving["statistics"]) => (): number => archiving()?.statistics[name] ?? 0;
  metrics.add("basalt_archive_", {
    window_start_seconds: [
      "The first moment of the newest window that can be restored; 0 except on the leader of shard 1",
      () => (window()?.fromMs ?? 0) / 1000,
    ],
    window_end_seconds: [
      "The last moment of the newest window that can be restored",
      () => (window()?.toMs ?? 0) / 1000,
    ],
    lag_seconds: [
      "Age of the oldest change that the archive may lack; 0 except on the leader of shard 1",
      () => (archiving()?.keeper?.lagMs ?? 0) / 1000,
    ],
    problem: [
      "1 for each cause for which the archive degrades health; 0 except on the leader of shard 1",
      () => countsBy("cause", ARCHIVE_CAUSES, archiving()?.keeper?.causes ?? []),
    ],
    incidents_total: [
      "Times that the store has lost files, or that a new history has begun",
      total("incidentsTotal"),
    ],
    segments_total: ["Pieces of logs that this node has uploaded", total("segmentsTotal")],
    bases_total: ["Copies of shards that this node has uploaded", total("basesTotal")],
    bytes_total: ["The size of the logs and copies that this node has uploaded", total("bytesTotal")],
    pruned_total: ["Old files that this node has deleted", total("prunedTotal")],
    joined_total: ["Large files that this node has made from small ones", total("joinedTotal")],
    failures_total: ["Steps that have failed, and were tried again", total("failuresTotal")],
    gaps_total: ["Times that a log could not wait for the store", total("gapsTotal")],
  });
}

/** `standby` returns undefined on a primary. */
export function addStandbyMetrics(metrics: Metrics, standby: () => StandbyControl | undefined): void {
  const seconds = (name: "momentMs" | "lagMs" | "delayMs") => (): number =>
    (standby()?.status[name] ?? 0) / 1000;
  const total = (name: keyof StandbyControl["statistics"]) => (): number => standby()?.statistics[name] ?? 0;
  metrics.add("basalt_standby_", {
    on: ["1 while this node is a standby", () => standby() !== undefined],
    moment_seconds: ["The time up to which this standby has the data of its primary", seconds("momentMs")],
    lag_seconds: ["The age of the standby's data, with the delay", seconds("lagMs")],
    delay_seconds: ["The standby's --delay", seconds("delayMs")],
    problem: [
      "1 for the cause for which this standby cannot follow its archive",
      () =>
        countsBy(
          "cause",
          STANDBY_CAUSES,
          STANDBY_CAUSES.filter((cause) => cause === standby()?.status.cause),
        ),
    ],
    steps_total: ["Steps in which this standby has applied changes", total("stepsTotal")],
    bytes_total: ["The size of the changes that this standby has applied", total("bytesTotal")],
    failures_total: ["Tries to follow the archive that have failed", total("failuresTotal")],
  });
}

/** Jobs that move keys, and the moves whose source this node leads. */
export function addMoveMetrics(metrics: Metrics, jobs: Pick<Jobs, "list">, moves: MoveStatistics): void {
  metrics.add("basalt_", {
    cluster_jobs: [
      "Resharding jobs by their state; the last 100 finished ones count",
      () => jobsByState(jobs.list()),
    ],
    move_sent_bytes_total: ["Rows that this node has sent to other shards", () => moves.sentBytesTotal],
    move_attempts_total: ["Copies of moving keys that this node has begun", () => moves.attemptsTotal],
    move_cutovers_total: ["Moves that this node has decided", () => moves.releasesTotal],
    move_cutover_seconds_total: [
      "Time for which the writers of moving keys had to wait",
      () => moves.cutoverMsTotal / 1000,
    ],
    move_thaws_total: ["Cutovers that took too long, and were tried again", () => moves.thawsTotal],
    move_mismatches_total: [
      "Copies whose digest differed from that of their source",
      () => moves.mismatchesTotal,
    ],
  });
}
