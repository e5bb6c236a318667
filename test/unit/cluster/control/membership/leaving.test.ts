// A node that stops lets another one lead first, if there is one.
import { LeaderChanges } from "../../../../../src/database/dispatch/index";
import { createLogger } from "../../../../../src/base/observability/index";
import { nextLeader } from "../../../../../src/cluster/control/membership/leader-choice";
import { leave as leaveCluster } from "../../../../../src/cluster/control/membership/leaving";
import type { LeavingNode } from "../../../../../src/cluster/control/membership/leaving";
import { ClusterReports } from "../../../../../src/cluster/control/reports/cluster-reports";
import { ELECTION_MS, HostCluster, TICK_MS } from "../../../raft/host/host-cluster";

const logger = createLogger("silent");

async function leave(cluster: HostCluster, id: number, parts: Partial<LeavingNode> = {}): Promise<void> {
  const { group, host, scheduler, clock } = cluster.node(id);
  const reports = new ClusterReports(clock);
  const changes = new LeaderChanges(scheduler);
  host.onLeaderChange = changes.changed;
  let isDone = false;
  const node = { groups: () => [group], servedRequests: () => 0, drain: () => Promise.resolve() };
  const preload: LeavingNode["preload"] = (_group, _to, done) => done(true);
  void leaveCluster({ ...node, preload, changes, scheduler, logger, clock, reports, ...parts }).then(() => {
    isDone = true;
  });
  for (let ticks = 0; ticks < 200 && !isDone; ticks++) {
    for (let promises = 0; promises < 20; promises++) await Promise.resolve();
    cluster.pass(TICK_MS);
  }
  expect(isDone).toBe(true);
}

test("the leader hands over before it stops", async () => {
  const cluster = new HostCluster();
  const leader = cluster.lead(1);
  await leave(cluster, 1);
  expect(leader.group.status.leading).toBe(false);
  expect([2, 3]).toContain(leader.group.leader);
});

test.each([2, 3])("the leader hands over although node %i has just restarted", async (restarted) => {
  const cluster = new HostCluster();
  const leader = cluster.lead(1);
  cluster.restart(restarted);
  await leave(cluster, 1);
  expect([2, 3]).toContain(leader.group.leader);
});

const REPORT = {
  zone: "",
  isShort: false,
  isStopping: false,
  hasRehearsed: false,
  diskBytes: 0,
  freeBytes: 0,
  busyPercent: 0,
  spareCores: 0,
  multiKeyPercent: 0,
  groups: [],
};

test.each([[[2]], [[3]], [[2, 3]]])("no attempt fails after a restart of the nodes %j", async (restarted) => {
  const cluster = new HostCluster();
  const leader = cluster.lead(1);
  const reports = new ClusterReports(leader.clock);
  for (const node of restarted) cluster.restart(node);
  for (const node of [2, 3])
    reports.add({ ...REPORT, node, uptimeSeconds: restarted.includes(node) ? 0 : 60 });
  const transfer = jest.spyOn(leader.group, "transferLeadership");
  await leave(cluster, 1, { reports });
  expect(transfer.mock.calls).toEqual([[leader.group.leader]]);
});

test.each([2, 3])("node %i is passed over if it stops, too", async (stopping) => {
  const cluster = new HostCluster();
  const leader = cluster.lead(1);
  const reports = new ClusterReports(leader.clock);
  reports.add({ ...REPORT, node: stopping, uptimeSeconds: 60, isStopping: true });
  await leave(cluster, 1, { reports });
  expect(leader.group.leader).toBe(5 - stopping);
});

test.each([2, 3])("node %i takes over if only it has rehearsed", async (warm) => {
  const cluster = new HostCluster();
  const leader = cluster.lead(1);
  const reports = new ClusterReports(leader.clock);
  for (const node of [2, 3]) reports.add({ ...REPORT, node, uptimeSeconds: 60, hasRehearsed: node === warm });
  await leave(cluster, 1, { reports });
  expect(leader.group.leader).toBe(warm);
});

test("a node that has rehearsed is passed over if it lags", async () => {
  const cluster = new HostCluster();
  const leader = cluster.lead(1);
  const reports = new ClusterReports(leader.clock);
  reports.add({ ...REPORT, node: 2, uptimeSeconds: 60, hasRehearsed: true });
  cluster.isolate(2);
  for (let entries = 0; entries < 200; entries++) leader.propose();
  cluster.pass(TICK_MS);
  const transfer = jest.spyOn(leader.group, "transferLeadership");
  await leave(cluster, 1, { reports });
  expect(transfer.mock.calls).toEqual([[3]]);
});

test.each([
  ["takes over", 1, true, true],
  ["is passed over if it has fallen behind meanwhile", 200, true, false],
  ["is passed over if it has not answered", 1, false, false],
])("the node that has preloaded %s", async (_, entries, hasAnswered, takesOver) => {
  const cluster = new HostCluster();
  const leader = cluster.lead(1);
  const told: number[] = [];
  const preload: LeavingNode["preload"] = (_group, to, done) => {
    told.push(to);
    // Without the preload, the node with the longer log would be chosen.
    cluster.isolate(to);
    for (let left = entries; left > 0; left--) leader.propose();
    cluster.pass(TICK_MS);
    done(hasAnswered);
  };
  const transfer = jest.spyOn(leader.group, "transferLeadership");
  await leave(cluster, 1, { preload });
  expect(told).toHaveLength(1);
  expect(transfer.mock.calls[0]).toEqual([takesOver ? told[0] : 5 - told[0]!]);
});

test("a leadership that comes while the clients leave is handed over, too", async () => {
  const cluster = new HostCluster();
  const leader = cluster.lead(1);
  const drain = async (): Promise<void> => {
    leader.group.transferLeadership(2);
    cluster.pass(TICK_MS);
    expect(leader.group.leader).toBe(2);
  };
  await leave(cluster, 2, { drain });
  expect([1, 3]).toContain(leader.group.leader);
});

test("a node stays until other nodes forward no more requests to it", async () => {
  const cluster = new HostCluster();
  cluster.lead(1);
  const counts = [0, 5, 5, 7, 7, 7];
  await leave(cluster, 1, { servedRequests: () => counts.shift()! });
  expect(counts).toEqual([]);
});

test("a leader finds a successor also right after a quorum check, which forgets who has answered", () => {
  const cluster = new HostCluster();
  const leader = cluster.lead(1);
  const anyVoter = { target: undefined, candidates: [], maxLag: undefined };
  let checks = 0;
  for (let ms = 0; ms < 3 * ELECTION_MS; ms += TICK_MS) {
    // An idle group would rest, and check nothing.
    leader.propose();
    cluster.settle();
    leader.pass(TICK_MS);
    if (leader.group.progress.get(2)?.recentActive === false) checks++;
    expect(nextLeader(leader.group.report(), anyVoter, String)).toHaveProperty("value");
    for (const id of [2, 3]) cluster.node(id).pass(TICK_MS);
    cluster.settle();
  }
  expect(checks).toBeGreaterThan(0);
});

test("a leader that nobody can replace stops all the same", async () => {
  const cluster = new HostCluster();
  cluster.lead(1);
  cluster.isolate(2);
  cluster.isolate(3);
  await leave(cluster, 1);
});

test("when a follower stops, the leader stays", async () => {
  const cluster = new HostCluster();
  const leader = cluster.lead(1);
  await leave(cluster, 2);
  expect(leader.group.status.leading).toBe(true);
});
