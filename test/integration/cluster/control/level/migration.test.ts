// The meeting of real nodes whose directories have an old level. test/long/cluster/old-releases.test.ts runs the old releases themselves.
import { HIGHEST_LEVEL } from "../../../../../src/base/primitives/index";
import { LEVELS } from "../../../../../src/cluster/control/level/node-level";
import { openNativeStorage } from "../../../../../src/storage/engine/index";
import { eventually } from "../../../../support/cluster/deadlines";
import { freePort } from "../../../../support/processes/free-ports";
import { withCluster } from "../../../../support/cluster/process-cluster";
import { basalt } from "../../../../support/processes/archive-commands";

test("members wait for each other, can be stopped meanwhile, and pass their old default on to a node that joins", async () => {
  const places = { hostOf: (node: number) => `127.0.0.${node}`, launcherOf: () => [] };
  const metricsPort = String(await freePort());
  const probe = (path: string) =>
    fetch(`http://127.0.0.2:${metricsPort}/${path}`, { headers: { connection: "close" } }).then(
      async (answer) => `${answer.status} ${await answer.text()}`,
    );
  await withCluster({ metricsPort, places }, async (cluster) => {
    const nodes = cluster.running;
    await cluster.caughtUp(3);
    await Promise.all(nodes.map((node) => cluster.kill(node)));
    for (const nodeId of nodes) {
      const storage = openNativeStorage({ directory: cluster.directoryOf(nodeId), nodeId });
      storage.writeMetadata("level", LEVELS.encode({ promised: 5, current: 5 }));
      await storage.close();
    }

    const [first, second] = [cluster.start(1), cluster.start(2).catch(String)];
    await eventually(
      60_000,
      "node 2 does not wait",
      () => /"missing":\[(1,)?3\]/.exec(cluster.logOf(2)) ?? undefined,
    );
    expect(await basalt("status", "--address", cluster.addressOf(2))).toMatch(/^1 .*waits for all members/);
    expect(await probe("health")).toMatch(/^200 /);
    expect(await probe("ready")).toMatch(/^503 .*waits for all members/);
    expect(await probe("metrics")).toMatch(/^500 .*waits for all members/);
    await cluster.stop(2);
    expect(await second).toContain("stopped before all members had met. Nothing was changed.");
    expect(cluster.endpoint(1)).toBeUndefined();

    await Promise.all([first, cluster.start(2), cluster.start(3)]);
    expect(await probe("metrics")).toMatch(/^200 /);
    await cluster.join(4);
    const client = await cluster.connect(4);
    expect(await client.send("GET", "marker:0")).toBe("1");
    expect(await client.send("INFO", "server")).toContain(`basalt_level:${HIGHEST_LEVEL}`);
    await client.send("CLIENT", "SETINFO", "LIB-NAME", "rueidis");
    await eventually(
      20_000,
      "node 4 shows no cluster",
      async () => Array.isArray(await client.send("CLUSTER", "SLOTS")) || undefined,
    );
    await client.close();
  });
});
