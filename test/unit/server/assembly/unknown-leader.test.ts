// A node refuses connections from members that it does not know. If it has missed the joining of the leader, nobody else could send it the log.
import { BareCluster, Member } from "../../../sim/recovery/bare-cluster";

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
    newcomer.join(cluster.member(3));
    await cluster.until("the new node leads", async () => {
      const leader = cluster.leaderOf(1);
      await leader?.inProcess((node) => Promise.resolve(node.shards.first.raft.transferLeadership(id)));
      return leader === newcomer;
    });
    expect(await cluster.send(newcomer, "SET key new")).toBe("OK");

    sleeper.boot();
    await cluster.until(
      "it has caught up",
      async () => (await cluster.send(sleeper, "GET key")) === "new",
      30_000,
    );
  });
});
