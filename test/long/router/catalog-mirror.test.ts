// --catalog-mirror with real servers. A test is skipped if its server is not installed.
import { readFileSync } from "node:fs";
import { createHash } from "node:crypto";
import { mirrorUrlOf } from "../../../src/base/config/index";
import { EtcdStore } from "../../../src/server/process/mirror/etcd-store";
import { eventually } from "../../support/cluster/deadlines";
import { withCluster } from "../../support/cluster/process-cluster";
import { RouterClient } from "../../integration/protocols/http/router/router-client";
import { BasaltProcess } from "../../support/processes/basalt-process";
import { EtcdServer, PASSWORD, PostgresServer } from "./mirror-servers";
import type { MirrorServer } from "./mirror-servers";

async function check(mirror: MirrorServer): Promise<void> {
  await mirror.start();
  await withCluster(
    { shards: 3, flags: ["--catalog-mirror", mirror.url, "--router-port", "0"] },
    async (cluster) => {
      const node = new RouterClient(cluster.processOf(3).ports["router"]!);
      const hasEveryVersion = async (): Promise<number> => {
        const version = (await node.call("/v1/routes"))["version"] as number;
        const all = Array.from({ length: version }, (_, at) => at + 1).join();
        return eventually(20_000, `the mirror lacks a version up to ${version}`, async () => {
          const found = await mirror.versions().catch(() => []);
          return found.slice(0, version).join() === all ? version : undefined;
        });
      };
      const first = await hasEveryVersion();
      const router = await BasaltProcess.startRouter("--catalog-mirror", mirror.url);
      try {
        const routed = new RouterClient(router.ports["router"]!);
        await eventually(
          5000,
          "the router finds no node",
          async () => (await routed.call("/v1/health")).status === 200 || undefined,
        );
        expect(await routed.rows("MSET a 1 b 2 c 3")).toEqual(["OK"]);

        await mirror.stop();
        expect(await cluster.administer("reshard", "split", "2")).toContain("is done");
        await cluster.kill(1);
        await eventually(
          20_000,
          "the router does not go on",
          async () => String(await routed.rows("MGET a b c")) === "1,2,3" || undefined,
        );
        await mirror.start();
        expect(await hasEveryVersion()).toBeGreaterThan(first + 1);

        const { output, pid } = cluster.processOf(3);
        expect(output.match(/the catalog mirror cannot be written/g)).toHaveLength(1);
        const commandLines = [pid, router.pid].map((each) => readFileSync(`/proc/${each}/cmdline`, "utf8"));
        const shown = [cluster.logs, router.output, String(await node.rows("CONFIG GET *")), ...commandLines];
        expect(shown.join()).not.toContain(PASSWORD);
        expect((await router.stop()).code).toBe(0);
      } finally {
        await router.kill();
      }
    },
  );
}

for (const Server of [EtcdServer, PostgresServer]) {
  (Server.isInstalled ? test : test.skip)(
    `${Server.name}: every version is published, a router starts from there, and an outage disturbs nobody`,
    async () => {
      const mirror = new Server();
      await check(mirror).finally(() => mirror.remove());
    },
  );
}

(EtcdServer.isInstalled ? test : test.skip)(
  "etcd gets a large catalog in parts, also from two nodes at once",
  async () => {
    const server = new EtcdServer();
    await server.start();
    const stores = [1, 2].map(() => new EtcdStore(mirrorUrlOf(server.url)!));
    const entryOf = (version: number, letters: number) => {
      const json = JSON.stringify({ cluster_id: "c", version, keys: "€".repeat(letters) });
      return { cluster: "c", version, json };
    };
    try {
      const [earlier, later] = [entryOf(7, 1_500_000), entryOf(8, 1_500_000)];
      await Promise.all(stores.map((store) => store.addVersion(earlier)));
      await Promise.all([stores[0]!.setRoutes(later), stores[1]!.setRoutes(earlier)]);
      expect((await stores[1]!.routes()) === later.json).toBe(true);
      const contents = await server.contents();
      const prefix = `/test/parts/catalog/c/000000000007/${createHash("sha256").update(earlier.json).digest("hex")}/`;
      expect(contents["/test/catalog/c/000000000007"]).toBe(
        `{"cluster_id":"c","version":7,"parts":{"format":1,"prefix":"${prefix}","count":5}}`,
      );
      expect(Object.keys(contents)).toHaveLength(2 * (1 + 5));

      // This is the largest value that stays whole. Fewer than 200 versions of its size are kept.
      const whole = entryOf(207, 522_900);
      await stores[0]!.addVersion(whole);
      await stores[0]!.setRoutes(whole);
      const after = Object.entries(await server.contents()).map(([key, value]) => [
        key,
        value === whole.json,
      ]);
      expect(after).toEqual([
        ["/test/catalog/c/000000000207", true],
        ["/test/routes", true],
      ]);
    } finally {
      for (const store of stores) await store.close();
      await server.remove();
    }
  },
);
