// A first member loses its disk before shard 1 has stored its row, and the others restart. So nobody has its hello any more.
import { NodeDirectory } from "../../../../../src/cluster/control/nodes/node-directory";
import { BareCluster, Member } from "../../../../sim/recovery/bare-cluster";
import { MemoryDisk } from "../../../../sim/storage/memory-disk";

function withLostFounder(script: (cluster: BareCluster, lost: Member) => Promise<void>): Promise<void> {
  const cluster = new BareCluster({ config: { shards: 2 } });
  const haveLeaders = (): boolean => [1, 2].every((group) => cluster.leaderOf(group) !== undefined);
  return cluster.run(async () => {
    const untold = jest.spyOn(NodeDirectory.prototype, "tell").mockReturnValue();
    for (const member of cluster.members) {
      member.config = { cluster: cluster.addresses, shards: 2, rejoin: "yes" };
      member.boot();
    }
    await cluster.until("the cluster is founded", () => cluster.running.length === 3 && haveLeaders());
    for (const member of cluster.members) member.end("powerLoss");
    untold.mockRestore();
    for (const node of [1, 2]) cluster.member(node).boot();
    await cluster.until("two nodes serve", haveLeaders);
    await script(cluster, Object.assign(cluster.member(3), { disk: new MemoryDisk() }));
  });
}

function votersOf(cluster: BareCluster): unknown {
  return cluster.leaderOf(1)!.node!.shards.groups.all.map(({ raft }) => raft.configuration.voters.join());
}

test("a lost founder without a row replaces itself", () =>
  withLostFounder(async (cluster, lost) => {
    lost.boot();
    await cluster.until("it has joined", () => lost.node !== undefined, 20_000);
    await cluster.sleep(5000);
    await cluster.untilHealthy();
    expect(votersOf(cluster)).toEqual(["1,2,3", "1,2,3"]);
  }));

test("its removal takes it out of all shards", () =>
  withLostFounder(async (cluster) => {
    await cluster.remove(3);
    expect(votersOf(cluster)).toEqual(["1,2", "1,2"]);
  }));

test("another node can join meanwhile", () =>
  withLostFounder(async (cluster) => {
    const further = new Member(4, cluster);
    cluster.members.push(further);
    further.join(cluster.member(1));
    await cluster.until("it has joined", () => further.node !== undefined, 20_000);
    expect(await cluster.send(further, "SET k 1")).toBe("OK");
  }));
