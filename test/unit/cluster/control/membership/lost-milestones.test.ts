// A process may end after it has flushed its data, but before it has stored their milestones. No replay shows these entries again.
import { BareCluster } from "../../../../sim/recovery/bare-cluster";
import type { Member } from "../../../../sim/recovery/bare-cluster";
import { forgetWrites, ownCopyOf, start } from "../../../../sim/recovery/forgotten-writes";

function milestonesOf({ node }: Member) {
  return node!.shards.first.raft.history.milestones;
}

test.each([
  ["the last", 0],
  ["the last", 1],
  ["all", 0],
])("nodes that have lost %s milestones notice a history with %i more elections", (lost, elections) =>
  BareCluster.founded({ config: { shards: 1 } }, async (cluster) => {
    const { holder, away, restored } = await forgetWrites(cluster, elections);
    const majority = [away, restored];
    const records = majority.map(({ disk }) => disk.metadata.get("milestones")!);
    await start(cluster, ...majority);
    for (let count = 0; count < 60; count++) await cluster.send(away, "INCR balance");
    for (const member of majority) member["basis"]!.storage.flush();
    await cluster.sleep(1000);
    const milestones = majority.map(milestonesOf);
    for (const [at, member] of majority.entries()) {
      member.end("kill");
      if (lost === "all") member.disk.metadata.delete("milestones");
      else member.disk.metadata.set("milestones", records[at]!);
    }
    await start(cluster, ...majority);
    expect(majority.map(milestonesOf)).toEqual(milestones);
    await start(cluster, holder);
    await cluster.until(
      "the holder knows of the conflict",
      () => holder.node!.cluster!.opponents.length === 2,
    );
    expect(await ownCopyOf(holder)).toBe("100");
  }),
);
