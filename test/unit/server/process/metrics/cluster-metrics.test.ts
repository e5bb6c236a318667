// Metrics of a cluster, from real Raft groups over in-memory storage.
import { Metrics } from "../../../../../src/base/observability/index";
import {
  addClusterMetrics,
  addElectionMetrics,
} from "../../../../../src/server/process/metrics/cluster-metrics";
import type { MeasuredCluster } from "../../../../../src/server/process/metrics/cluster-metrics";
import { ELECTION_MS, HostCluster } from "../../../raft/host/host-cluster";

const NOTHING = { sent: 0, received: 0, dropped: 0, connections: 0 };

function measured(self: number, leader: number): MeasuredCluster {
  const member = { host: "", redisPort: 0, grpcPort: 0, role: "voter" } as const;
  return {
    view: {
      clusterId: "c",
      self,
      leader,
      lastIndex: 10,
      members: [
        { ...member, id: 1, isConnected: true, syncedIndex: 10 },
        { ...member, id: 2, isConnected: true, syncedIndex: 8 },
        { ...member, id: 3, isConnected: false, syncedIndex: 0 },
      ],
    },
    links: {
      statistics: {
        urgent: NOTHING,
        bulk: { ...NOTHING, sent: 5, dropped: 2 },
        commands: NOTHING,
        transactions: NOTHING,
      },
      queueLength: (lane) => (lane === "commands" ? 4 : 0),
    },
    forwarder: {
      statistics: { answered: 7, notSent: 1, severalGroups: 0, recovered: 0, stateLost: 0, unknown: 0 },
    },
    secondsBehind: (index) => (10 - index) / 2,
  };
}

async function textOf(cluster: HostCluster, id: number, leader: number): Promise<string> {
  const metrics = new Metrics();
  const { group } = cluster.node(id);
  addElectionMetrics(metrics, group);
  addClusterMetrics(metrics, group, measured(id, leader), {
    sentTotal: 3,
    receivedTotal: 2,
    droppedTotal: 1,
  });
  return metrics.text();
}

test("the leader shows its role and the lag of each member that has answered", async () => {
  const cluster = new HostCluster();
  cluster.lead(1);
  const text = await textOf(cluster, 1, 1);
  expect(text).toContain('basalt_raft_role{group="1",role="leader"} 1\n');
  expect(text).toContain('basalt_raft_role{group="1",role="follower"} 0\n');
  expect(text).toContain('basalt_raft_member_lag_entries{group="1",member="2"} 2\n');
  expect(text).toContain('basalt_raft_member_lag_seconds{group="1",member="2"} 1\n');
  expect(text).not.toContain('group="1",member="1"');
  expect(text).not.toContain('group="1",member="3"');
});

test("a follower shows the leader and its connections, but no lag, which it does not know", async () => {
  const cluster = new HostCluster();
  cluster.lead(1);
  const text = await textOf(cluster, 2, 1);
  expect(text).toContain('basalt_raft_role{group="1",role="follower"} 1\n');
  expect(text).toContain('basalt_raft_leader_id{group="1"} 1\n');
  expect(text).toContain('basalt_cluster_member_connected{member="1"} 1\n');
  expect(text).toContain('basalt_cluster_member_connected{member="3"} 0\n');
  expect(text).not.toContain("basalt_raft_member_lag_entries{");
});

test("queues, lost messages and forwarded commands are shown by lane and outcome", async () => {
  const text = await textOf(new HostCluster(), 1, 0);
  expect(text).toContain('basalt_cluster_queued_messages{lane="commands"} 4\n');
  expect(text).toContain('basalt_cluster_messages_dropped_total{lane="bulk"} 2\n');
  expect(text).toContain('basalt_cluster_forwarded_commands_total{outcome="not_sent"} 1\n');
  expect(text).toContain('basalt_cluster_broadcasts_total{outcome="dropped"} 1\n');
});

test("every node counts the leaders that it has seen, and its own campaigns", () => {
  const cluster = new HostCluster();
  const first = cluster.elect().group.leader;
  const others = cluster.voters.filter((id) => id !== first);
  const before = others.map((id) => cluster.node(id).group.elections.leadersTotal);
  expect(before).toEqual([1, 1]);
  cluster.isolate(first);
  cluster.pass(10 * ELECTION_MS);
  expect(others.map((id) => cluster.node(id).group.elections.leadersTotal)).toEqual([2, 2]);
  const campaigns = others.map((id) => cluster.node(id).group.elections.campaignsTotal);
  expect(Math.max(...campaigns)).toBeGreaterThan(0);
});
