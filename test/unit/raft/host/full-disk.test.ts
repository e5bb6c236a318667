// Tests a member whose disk has no room: it takes no entries and no snapshots, but still votes, and catches up later.
import { ELECTION_MS, HostCluster } from "./host-cluster";
import type { HostNode } from "./host-node";

const COMPACT_ALWAYS = { keepEntries: 0, minEntries: 1, keepBytes: 0, keepBytesForActive: 0 };
/** Longer than a leader waits for the answer to an offer. */
const LONG_MS = 60_000;

function start(): { cluster: HostCluster; leader: HostNode; full: Set<number> } {
  const full = new Set<number>();
  const cluster = new HostCluster([1, 2, 3], {
    compaction: COMPACT_ALWAYS,
    roomOf: (node) => ({
      takesEntries: () => !full.has(node),
      takesSnapshot: (other) => !full.has(other),
    }),
  });
  return { cluster, leader: cluster.lead(1), full };
}

test("a member without room takes no entries, the others go on, and it catches up when it has room", () => {
  const { cluster, leader, full } = start();
  full.add(3);
  leader.write("a", "1");
  cluster.pass(ELECTION_MS);
  expect([leader.read("a"), cluster.node(2).read("a"), cluster.node(3).read("a")]).toEqual(["1", "1", null]);
  expect(cluster.node(3).group.leader).toBe(1);
  full.delete(3);
  cluster.pass(ELECTION_MS);
  expect(cluster.node(3).read("a")).toBe("1");
});

test("a member without room votes, but a new leader can commit nothing without it", () => {
  const { cluster, full } = start();
  full.add(3);
  cluster.isolate(1);
  const second = cluster.node(2).group;
  // The first campaign of node 3 may come earlier. It would lead with the disk of node 2.
  while (second.leader !== 2) cluster.pass(ELECTION_MS);
  cluster.pass(ELECTION_MS);
  expect([second.leader, second.status.leading]).toEqual([2, false]);
  full.delete(3);
  cluster.pass(ELECTION_MS);
  expect(second.status.leading).toBe(true);
});

test("the leader writes one snapshot at most for a member without room, and sends it when there is room", () => {
  const { cluster, leader, full } = start();
  full.add(3);
  for (let row = 0; row < 30; row++) leader.write(`row ${row}`, "value");
  cluster.settle();
  for (const node of cluster.nodes.values()) {
    node.storage.flush();
    node.storage.stepFlush();
    node.settle();
  }
  const { snapshotStatistics } = leader.host;
  cluster.pass(LONG_MS);
  expect(snapshotStatistics.exportsTotal).toBe(1);
  expect(snapshotStatistics.sentBytesTotal).toBe(0);
  full.delete(3);
  cluster.pass(ELECTION_MS);
  expect(cluster.node(3).read("row 29")).toBe("value");
});
