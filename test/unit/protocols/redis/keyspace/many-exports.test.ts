// Each export locks all keys for several round trips. Here the network is slow, and the leaders are apart.
import { FAIR_WEATHER } from "../../../../sim/cluster/network";
import { BareCluster } from "../../../../sim/recovery/bare-cluster";
import { LocalClient } from "../../../../sim/shards/local-client";

test("a write over several shards does not wait for a pile of exports, and these end although some clients leave", () =>
  BareCluster.founded({ config: { shards: 3 } }, async (cluster) => {
    for (const id of [1, 2, 3])
      await cluster.until("the leaders are apart", async () => {
        await cluster
          .leaderOf(id)
          ?.inProcess((node) => Promise.resolve(node.shards.groups.of(id)!.raft.transferLeadership(id)));
        return cluster.leaderOf(id)?.nodeId === id;
      });
    cluster.network.weather = { ...FAIR_WEATHER, minMs: 30, spreadMs: 10 };
    let dumps = 0;
    const clients = Array.from(
      { length: 24 },
      (_, at) =>
        new LocalClient(cluster.members[at % 3]!.process!, (output) => {
          if (/\$EOF:(\w{40}).*\1$/s.test(output.toString("latin1"))) dumps++;
        }),
    );
    for (const client of clients) client.send(["REPLCONF", "rdb-only", "1"], ["SYNC"]);
    await cluster.sleep(300);
    for (const client of clients.slice(0, 6)) client.close();
    for (const member of cluster.members) {
      const before = dumps;
      expect(await cluster.send(member, "MSET a 1 b 1 c 1")).toBe("OK");
      expect(dumps - before).toBeLessThanOrEqual(5);
    }
    await cluster.until("the other exports have ended", () => dumps === 18, 20_000);
  }));
