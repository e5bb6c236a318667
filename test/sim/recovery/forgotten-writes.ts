// Lets a majority of three nodes forget acknowledged writes.
import { assert } from "../../../src/base/primitives/index";
import type { BareCluster, Member } from "./bare-cluster";

export async function start(cluster: BareCluster, ...members: Member[]): Promise<void> {
  for (const member of members) member.boot();
  await cluster.until("the nodes have started", () => members.every(({ node }) => node !== undefined));
}

export async function ownCopyOf(member: Member): Promise<unknown> {
  const client = member.connect();
  await client.send("READONLY");
  return client.send("GET", "balance").finally(client.close);
}

/** Leaves all nodes off. `holder` has a balance of 100, written after the `elections`. `away` was down and `restored` is an old copy: both have 0. */
export async function forgetWrites(cluster: BareCluster, elections = 0) {
  const holder = cluster.leaderOf(1)!;
  const [away, restored] = cluster.members.filter((member) => member !== holder) as [Member, Member];
  await cluster.send(holder, "SET balance 0");
  await cluster.sleep(3000);
  away.end("powerLoss");
  const snapshot = restored.disk.copy();
  for (let count = 0; count < elections; count++) {
    holder.end("kill");
    await cluster.sleep(3000);
    await start(cluster, holder);
    await cluster.until("a node leads", () => cluster.leaderOf(1) !== undefined);
  }
  for (let balance = 5; balance <= 100; balance += 5)
    assert((await cluster.send(holder, "INCRBY balance 5")) === balance, "two nodes take writes");
  // Only the shard's next write stores the commit index, without which the holder would not apply the last one.
  assert((await cluster.send(holder, "INCR {balance}next")) === 1, "two nodes take writes");
  await cluster.sleep(3000);
  for (const member of [holder, restored]) member.end("powerLoss");
  restored.disk = snapshot;
  return { holder, away, restored };
}
