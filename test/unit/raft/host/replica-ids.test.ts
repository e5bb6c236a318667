// Raft knows its members by replica ids, and the users of a group by their nodes.
import { replicaIdOf } from "../../../../src/base/primitives/index";
import { ConfChangeTransition, ConfChangeType } from "../../../../src/raft/core/index";
import { MemoryDisk } from "../../../sim/storage/memory-disk";
import { ELECTION_MS, HostCluster } from "./host-cluster";
import type { HostNode } from "./host-node";

const { addNode, addLearnerNode, removeNode } = ConfChangeType;

function change(
  cluster: HostCluster,
  leader: HostNode,
  ...steps: (readonly [ConfChangeType, number])[]
): void {
  const changes = steps.map(([type, nodeId]) => ({ type, nodeId }));
  expect(
    leader.group.proposeConfChange({ transition: ConfChangeTransition.auto, changes, context: null }),
  ).toBe("proposed");
  cluster.pass(ELECTION_MS);
}

/** Node 2 misses everything while the replica of node 3 moves to node 4. Then node 3 gets the group again, and reaches only node 2. */
function leadersAfterReturn(generation: number): number[] {
  const cluster = new HostCluster([1, 2, 3]);
  const leader = cluster.lead(1);
  const moved = replicaIdOf(4, 1);
  cluster.add(4, new MemoryDisk(), 1);
  cluster.isolate(2);
  change(cluster, leader, [addLearnerNode, moved]);
  change(cluster, leader, [addNode, moved], [removeNode, 3]);
  expect(leader.group.configuration).toMatchObject({ voters: [1, 2, 4], votersOutgoing: [] });
  cluster.add(3, new MemoryDisk(), generation);
  cluster.heal();
  for (const one of [2, 3]) for (const other of [1, 4]) cluster.cut(one, other).cut(other, one);
  cluster.pass(10 * ELECTION_MS);
  return cluster.leaders.map(({ group }) => group.leader);
}

test("with its old id, a node that returns empty elects a long-isolated member, and the group has two leaders", () => {
  expect(leadersAfterReturn(0)).toEqual([1, 2]);
});

test("with a new id, it does not", () => {
  expect(leadersAfterReturn(2)).toEqual([1]);
});

test("replicas of later generations exchange snapshots, take over, keep a lease and rest", () => {
  const compaction = { keepEntries: 0, minEntries: 1, keepBytes: 0, keepBytesForActive: 0 };
  const cluster = new HostCluster([1], { compaction });
  const join = (leader: HostNode, node: number): HostNode => {
    leader.write(`before ${node}`, "yes");
    cluster.pass(ELECTION_MS);
    leader.storage.flush();
    cluster.pass(ELECTION_MS);
    const joined = cluster.add(node, new MemoryDisk(), node);
    change(cluster, leader, [addLearnerNode, replicaIdOf(node, node)]);
    change(cluster, leader, [addNode, replicaIdOf(node, node)]);
    expect([joined.read(`before ${node}`), joined.host.snapshotStatistics.restoredTotal]).toEqual(["yes", 1]);
    return joined;
  };
  join(cluster.lead(1), 2);
  const leader = cluster.lead(2);
  const last = join(leader, 3);
  // The leader keeps its snapshot for ten seconds.
  cluster.pass(22 * ELECTION_MS);
  cluster.sent = [];
  cluster.pass(4 * ELECTION_MS);
  expect(cluster.sent.flatMap(({ messages }) => messages)).toEqual([]);
  expect([last.group.leader, leader.group.hasLease, [...leader.group.progress.keys()]]).toEqual([
    2,
    true,
    [1, 2, 3],
  ]);
});
