// An import and an undo into three nodes in cluster mode, each of which leads a shard.
import { join } from "node:path";
import { eventually } from "../../../../support/cluster/deadlines";
import { withCluster } from "../../../../support/cluster/process-cluster";
import { basalt, windowReaches } from "../../../../support/processes/archive-commands";
import { temporaryDirectory } from "../../../../support/processes/basalt-process";
import { TargetServer, send } from "../../../../support/processes/target-server";
import { ImportRun } from "../../../../support/processes/transfer-run";

const KEYS = 3000;

test("one node takes all keys, and a flush that a client has sent to every node is undone as one", async () => {
  const directory = temporaryDirectory("cluster-mode");
  const archive = join(directory.path, "archive");
  const source = await TargetServer.start(["--repl-diskless-sync-delay", "0"]);
  try {
    await withCluster({ shards: 3, flags: ["--cluster-mode", "yes"] }, async (cluster) => {
      await cluster.balanced();
      expect(await basalt("archive", "start", archive, "--address", cluster.addressOf(1))).toMatch(/^0 /);
      const ports = cluster.running.map((node) => cluster.endpoint(node)!.port);
      const sum = async (command: string, figure = /(\d+)/): Promise<number> => {
        const replies = await Promise.all(ports.map((port) => send(port, command)));
        return replies.reduce((all, reply) => all + Number(figure.exec(reply)![1]), 0);
      };
      const connections = (): Promise<number> => sum("INFO stats", /total_connections_received:(\d+)/);
      const hasKeys = (count: number): Promise<unknown> =>
        eventually(
          30_000,
          `there are not ${count} keys`,
          async () => (await sum("DBSIZE")) === count || undefined,
        );
      const before = await connections();

      await send(source.port, ...Array.from({ length: KEYS }, (_, at) => `SET user:${at} x`));
      const run = new ImportRun(ports[0]!, source.url, "--follow");
      await run.says("is up to date");
      await send(source.port, "MSET a 1 b 1 c 1");
      expect(await run.end()).toEqual([0, true]);
      expect((await new ImportRun(ports[0]!, source.url, "--check").outcome())[0]).toBe(0);
      await send(source.port, "SELECT 2", "SET unreachable 1");
      expect(await new ImportRun(ports[0]!, source.url).outcome()).toEqual([
        1,
        expect.stringContaining('Not stored: "unreachable" in database 2'),
      ]);
      expect((await connections()) - before).toBeLessThan(100);
      await hasKeys(KEYS + 3);

      await windowReaches(cluster.addressOf(1), Date.now());
      for (const port of ports) await send(port, "FLUSHALL");
      const flushed = await connections();
      const said = await basalt(
        "restore",
        archive,
        "--before",
        "FLUSHALL",
        "--keys",
        "user:*",
        "--into",
        `127.0.0.1:${ports[1]}`,
      );
      expect(said).toMatch(/^0 [^]*to 3 nodes at once[^]*3,000 keys are stored/);
      expect((await connections()) - flushed).toBeLessThan(100);
      await hasKeys(KEYS);
    });
  } finally {
    await source.stop();
    directory.remove();
  }
});
