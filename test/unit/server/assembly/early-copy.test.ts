// A founder that stops before the first election has no row of any other node. It knows them only from --cluster.
import { BareCluster } from "../../../sim/recovery/bare-cluster";
import type { Member } from "../../../sim/recovery/bare-cluster";

function withEarlyStop(script: (cluster: BareCluster, third: Member) => Promise<void>): Promise<void> {
  const cluster = new BareCluster();
  return cluster.run(async () => {
    for (const member of cluster.members) {
      member.config = { cluster: cluster.addresses };
      member.boot();
    }
    const third = cluster.member(3);
    while (cluster.running.length < 3) await cluster.sleep(1);
    third.end("kill");
    await script(cluster, third);
  });
}

test("a copy from before the first election ends when its original has been started", () =>
  withEarlyStop(async (cluster, third) => {
    const copy = third.disk.copy();
    for (let starts = 0; starts < 2; starts++) {
      third.boot();
      await cluster.untilHealthy();
      await cluster.sleep(2000);
      third.end("kill");
    }
    third.disk = copy;
    third.boot();
    await cluster.sleep(10_000);
    expect(third.exit?.code).toBe("OLD_COPY");
  }));

test("a founder that has missed everything learns of its removal", () =>
  withEarlyStop(async (cluster, third) => {
    await cluster.remove(3);
    await cluster.sleep(5000);
    third.boot();
    await cluster.sleep(10_000);
    expect(third.exit?.code).toBe("NODE_REMOVED");
  }));
