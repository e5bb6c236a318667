// Signs of a busy node put off elections, but extend no lease.
import { ELECTION_MS, HostCluster, TICK_MS } from "./host-cluster";

/** The threads of the nodes `busy` stand still, and the others get a sign from them at every other tick. Their messages wait. */
function passWhileBusy(cluster: HostCluster, busy: readonly number[], ms: number, givesSigns = true): void {
  const waiting: typeof cluster.wire = [];
  cluster.arrives = (batch) => !(busy.includes(batch.to) && waiting.push(batch) > 0);
  for (let tick = 0; tick < ms / TICK_MS; tick++) {
    for (const [id, node] of cluster.nodes) {
      if (busy.includes(id)) {
        node.clock.monotonic += TICK_MS;
        node.clock.wall += TICK_MS;
        continue;
      }
      if (givesSigns && tick % 2 === 1) for (const each of busy) node.host.reportBusy(each);
      node.pass(TICK_MS);
    }
    cluster.settle();
  }
  cluster.arrives = () => true;
  cluster.wire.push(...waiting);
}

const termsOf = (cluster: HostCluster): number[] =>
  [...cluster.nodes.values()].map(({ group }) => group.term);

describe.each([
  ["a group with heartbeats", 0],
  ["a resting group", 4 * ELECTION_MS],
])("%s", (_name, idleMs) => {
  function led(): HostCluster {
    const cluster = new HostCluster();
    cluster.lead(1).propose();
    cluster.settle();
    cluster.pass(idleMs);
    return cluster;
  }

  test.each([[[1]], [[2, 3]], [[1, 2]]])(
    "keeps its leader while the nodes %j are busy, without a lease",
    (busy) => {
      const cluster = led();
      const terms = termsOf(cluster);
      passWhileBusy(cluster, busy, 10 * ELECTION_MS);
      const leader = cluster.node(1);
      expect(leader.group.hasLease).toBe(false);
      const index = leader.propose();
      cluster.pass(4 * ELECTION_MS);
      expect(termsOf(cluster)).toEqual(terms);
      expect(leader.group.status).toMatchObject({ leading: true, commitIndex: index });
      expect(leader.group.hasLease).toBe(true);
    },
  );

  test("elects another leader when the signs end", () => {
    const cluster = led();
    passWhileBusy(cluster, [1], 4 * ELECTION_MS);
    passWhileBusy(cluster, [1], 4 * ELECTION_MS, false);
    expect([2, 3].filter((id) => cluster.node(id).group.status.leading)).toHaveLength(1);
  });

  test("does not wait for ever for a node that is often busy, but has ceased to lead", () => {
    const cluster = led();
    cluster.restart(1);
    for (let tick = 0; tick < 15_000 / TICK_MS && cluster.leaders.length === 0; tick++) {
      if (tick % 6 === 0) for (const id of [2, 3]) cluster.node(id).host.reportBusy(1);
      cluster.pass(TICK_MS);
    }
    expect(cluster.leaders).toHaveLength(1);
  });

  test("does not wait for a dead leader because a follower is busy", () => {
    const cluster = led();
    cluster.isolate(1);
    for (let tick = 0; tick < (4 * ELECTION_MS) / TICK_MS; tick++) {
      cluster.node(2).host.reportBusy(3);
      cluster.node(3).host.reportBusy(2);
      cluster.pass(TICK_MS);
    }
    expect([2, 3].filter((id) => cluster.node(id).group.status.leading)).toHaveLength(1);
  });
});
