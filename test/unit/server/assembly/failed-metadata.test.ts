// Timers and the messages of other nodes cause writes of metadata, whose errors no caller could handle.
import { BareCluster } from "../../../sim/recovery/bare-cluster";

function restart(cluster: BareCluster): Promise<void> {
  cluster.member(2).end("kill");
  cluster.member(2).boot();
  return cluster.sleep(1000);
}

test.each<[string, (cluster: BareCluster) => Promise<unknown>]>([
  ["its count of crashes", (cluster) => cluster.sleep(30_000)],
  ["another node's start", restart],
  ["a setting", (cluster) => cluster.send(cluster.member(2), "CONFIG SET slowlog-max-len 7")],
  ["a password", (cluster) => cluster.send(cluster.member(2), "ACL SETUSER default >secret")],
])("a node ends in order if its disk fails as it stores %s", (_, cause) =>
  BareCluster.founded({}, async (cluster) => {
    await cluster.sleep(3000);
    cluster.member(1).disk.failing.add("metadataWrite");
    await cause(cluster);
    await cluster.sleep(3000);
    expect(cluster.member(1).exit?.code).toBe("STORAGE_FAILED");
  }),
);

test("a node ends in order if its disk fails as it stores the removal of a shard", () =>
  BareCluster.founded({ config: { shards: 2 } }, async (cluster) => {
    const leader = cluster.leaderOf(1)!;
    const other = cluster.members.find((member) => member !== leader)!;
    const { shards } = leader.node!.cluster!.administered;
    await leader.inProcess(() => shards.found());
    await cluster.sleep(3000);
    other.disk.failing.add("metadataWrite");
    expect(await leader.inProcess(() => shards.remove(3))).toEqual({ value: undefined });
    await cluster.sleep(3000);
    expect(other.exit?.code).toBe("STORAGE_FAILED");
  }));
