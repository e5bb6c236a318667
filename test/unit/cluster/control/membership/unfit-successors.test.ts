// A leader that has to go passes over a voter that would not campaign. Each attempt with that voter would stop the shard for half a second.
import { BareCluster } from "../../../../sim/recovery/bare-cluster";

const SHARD = 2;

/** The first voter of the shard has a wrong clock, the second leads it, and the third leads shard 1. */
function withWrongClock(
  nodes: number,
  leave: (cluster: BareCluster, leader: number) => Promise<unknown>,
): Promise<void> {
  return BareCluster.founded({ nodes, config: { shards: SHARD } }, async (cluster) => {
    const raftOf = (group: number) => cluster.leaderOf(group)?.node!.shards.groups.of(group)!.raft;
    const lead = (group: number, to: number): Promise<void> =>
      cluster.until(`node ${to} leads`, () => {
        const raft = raftOf(group);
        cluster.leaderOf(group)?.life!.post(0, () => void raft!.transferLeadership(to));
        return raft?.leader === to;
      });
    const [unfit, leader, third] = raftOf(SHARD)!.configuration.voters;
    await lead(1, third!);
    await lead(SHARD, leader!);
    cluster.member(unfit!).clock.leapMs = 30_000;
    await cluster.sleep(3000);
    const { term } = raftOf(SHARD)!;
    await leave(cluster, leader!);
    await cluster.until("another node leads", () => (raftOf(SHARD)?.leader ?? leader) !== leader);
    expect(raftOf(SHARD)!.term).toBe(term + 1);
  });
}

test.each([3, 5])("a leader is removed from %i nodes, of which one has a wrong clock", (nodes) =>
  withWrongClock(nodes, (cluster, leader) => cluster.remove(leader)),
);

test("FAILOVER passes over a node with a wrong clock", () =>
  withWrongClock(3, async (cluster, leader) => {
    expect(JSON.stringify(await cluster.send(cluster.member(leader), "FAILOVER"))).toContain("OK");
  }));
