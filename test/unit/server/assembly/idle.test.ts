// Whole simulated nodes become idle, and still notice everything in time.
import { STALLS } from "../../../sim/cluster/nodes/storage-threads";
import { BareCluster } from "../../../sim/recovery/bare-cluster";

function isIdle({ running }: BareCluster): boolean {
  return running.every(({ life }) => life!.polls.isIdle);
}

function whenIdle(script: (cluster: BareCluster) => Promise<void>): Promise<void> {
  return BareCluster.founded({ nodes: 3, config: { shards: 3 } }, async (cluster) => {
    await cluster.sleep(20_000);
    await cluster.until("all nodes are idle", () => isIdle(cluster));
    await script(cluster);
  });
}

test("a healthy cluster stays idle, and keeps its leases and connections", () =>
  whenIdle(async (cluster) => {
    let idleTimes = 0;
    for (let times = 0; times < 1000; times++) {
      await cluster.sleep(70);
      if (isIdle(cluster)) idleTimes++;
      expect(cluster.leaderOf(1)!.node!.shards.first.raft.hasLease).toBe(true);
      expect(cluster.member(1).node!.cluster!.links.isConnected(2)).toBe(true);
    }
    expect(idleTimes).toBeGreaterThan(800);
    expect(cluster.problems()).toEqual([]);
  }));

test.each([700, 23_456])("a key with %i ms to live is deleted on time", (ms) =>
  whenIdle(async (cluster) => {
    const expired = (): boolean =>
      cluster.running.some(({ node }) => node!.shards.first.sweeper.statistics.expiredTotal > 0);
    await cluster.send(cluster.member(1), `SET key value PX ${ms}`);
    await cluster.sleep(ms - 100);
    expect([expired(), isIdle(cluster)]).toEqual([false, ms > 20_000]);
    await cluster.sleep(200);
    expect(expired()).toBe(true);
  }),
);

test("a leader with a stuck disk hands over within four seconds", () =>
  whenIdle(async (cluster) => {
    const leader = cluster.leaderOf(1)!;
    Object.assign(leader.pace, { stuck: STALLS.everything });
    await cluster.sleep(4000);
    expect(leader.node!.diskHealth!.isSlow).toBe(true);
    expect(cluster.leaderOf(1) ?? leader).not.toBe(leader);
  }));

test("the loss of a node keeps the others awake until it is back", () =>
  whenIdle(async (cluster) => {
    const lost = cluster.leaderOf(1)!;
    lost.end("powerLoss");
    await cluster.sleep(2000);
    expect(cluster.leaderOf(1)).toBeDefined();
    await cluster.sleep(20_000);
    expect(cluster.running.map(({ life }) => life!.polls.isIdle)).toEqual([false, false]);
    lost.boot();
    await cluster.untilHealthy();
    await cluster.until("all nodes are idle", () => isIdle(cluster));
  }));

test("a leader that has been a follower does not keep asking whether it is excluded", () =>
  whenIdle(async (cluster) => {
    const old = cluster.leaderOf(1)!;
    const next = cluster.members.find((member) => member !== old)!;
    old.life!.post(0, () => void old.node!.shards.first.raft.transferLeadership(next.nodeId));
    await cluster.until("the other node leads", () => cluster.leaderOf(1) === next);
    const introduce = jest.spyOn(next.node!.cluster!.links, "introduce");
    for (let seconds = 0; seconds < 10; seconds++) {
      await cluster.send(next, "INCR key");
      await cluster.sleep(1000);
    }
    expect([cluster.leaderOf(1)?.nodeId, introduce.mock.calls.length]).toEqual([next.nodeId, 0]);
  }));
