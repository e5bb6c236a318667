// A node refuses connections from members that it does not know. If it has missed the joining of the leader, nobody else could send it the log.
import { BareCluster, Member } from "../../../sim/recovery/bare-cluster";

async function wakesBehindNewLeader(cluster: BareCluster, sleeper: Member, newcomer: Member): Promise<void> {
  newcomer.join(cluster.member(3));
  await cluster.until("the new node leads", async () => {
    const leader = cluster.leaderOf(1);
    await leader?.inProcess((node) =>
      Promise.resolve(node.shards.first.raft.transferLeadership(newcomer.nodeId)),
    );
    return leader === newcomer;
  });
  expect(await cluster.send(newcomer, "SET key new")).toBe("OK");

  sleeper.boot();
  const hasCaughtUp = async () =>
    sleeper.node !== undefined && (await cluster.send(sleeper, "GET key")) === "new";
  await cluster.until("it has caught up", hasCaughtUp, 30_000);
}

test.each([
  ["a new id", 5],
  ["the id of a removed node", 1],
])("a node catches up, although the leader has joined with %s while it was down", (_, id) => {
  const cluster = new BareCluster({ nodes: 4, config: { replicas: 5 } });
  return cluster.run(async () => {
    await cluster.found();
    const sleeper = cluster.member(2);
    sleeper.end("kill");
    if (id === 5) cluster.members.push(new Member(id, cluster));
    const newcomer = cluster.member(id);
    if (id === 1) {
      await cluster.remove(id);
      await cluster.until("it has ended", () => newcomer.life === undefined);
    }
    await wakesBehindNewLeader(cluster, sleeper, newcomer);
  });
});

test("so does a founder that has stopped before the first election, and has no row of any node", () => {
  const cluster = new BareCluster({ nodes: 3, config: { replicas: 5 } });
  return cluster.run(async () => {
    for (const member of cluster.members) {
      member.config = { cluster: cluster.addresses, replicas: 5 };
      member.boot();
    }
    const sleeper = cluster.member(2);
    while (sleeper.node === undefined) await cluster.sleep(1);
    expect(sleeper.node.shards.first.raft.status.lastIndex).toBe(0);
    sleeper.end("kill");
    await cluster.until(
      "the others serve",
      async () => (await cluster.send(cluster.member(3), "SET key old")) === "OK",
    );
    cluster.members.push(new Member(4, cluster));
    await wakesBehindNewLeader(cluster, sleeper, cluster.member(4));
  });
});
