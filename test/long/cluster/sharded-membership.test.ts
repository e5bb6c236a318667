// A cluster with several shards is as manageable as one with a single shard: its nodes can be replaced, and it gets more shards while it runs.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { Cluster } from "ioredis";
import { eventually } from "../../support/cluster/deadlines";
import { withCluster } from "../../support/cluster/process-cluster";

const PATIENCE_MS = 60_000;
/** Nine processes start one after another, and a busy machine needs seconds for each. */
const TIMEOUT_MS = 300_000;
const KEYS = Array.from({ length: 30 }, (_, at) => `key:${at}`);
const run = promisify(execFile);

test(
  "a lost node is replaced although a leader fails meanwhile, and a shard is added, while clients see every write",
  async () => {
    const options = { shards: 3, flags: ["--cluster-mode", "yes"] };
    await withCluster(options, async (cluster) => {
      const endpoints = [1, 2, 3].map((node) => cluster.endpoint(node)!);
      const client = new Cluster(endpoints, { redisOptions: { maxRetriesPerRequest: 1 } });
      client.on("error", () => undefined);
      const persistently = <T>(act: () => Promise<T>): Promise<T> =>
        eventually(PATIENCE_MS, "the command does not succeed", () => act().catch(() => undefined));
      const writeAll = async (value: string): Promise<void> => {
        for (const key of KEYS) expect(await persistently(() => client.set(key, value))).toBe("OK");
      };
      const expectAll = async (value: string): Promise<void> => {
        for (const key of KEYS) expect(await persistently(() => client.get(key))).toBe(value);
      };
      await writeAll("one");

      await cluster.kill(3);
      const interrupted = cluster.raft("remove", "3").catch(() => undefined);
      const other = (await cluster.leader()) === 1 ? 2 : 1;
      await cluster.kill(other);
      await cluster.start(other);
      await interrupted;
      // Whether this removes the node or finds it gone: afterwards, its id is free.
      await cluster.raft("remove", "3").catch(() => undefined);
      await cluster.join(3);
      await cluster.votes(3);
      expect(await cluster.raft("status")).toMatch(/^All 3 shards have a leader\.$/m);
      expect((await cluster.raft("check")).match(/All replicas are the same/g)).toHaveLength(3);
      await expectAll("one");

      expect(await cluster.administer("shards", "add")).toMatch(
        /^Shard 4 was added\. It owns \d+ slots\. Its fair share is \d+, but/,
      );
      await writeAll("two");
      await expectAll("two");
      const port = String(cluster.endpoint(3)!.port);
      const { stdout } = await run("redis-cli", ["-c", "-p", port, "GET", KEYS[0]!]);
      expect(stdout).toBe("two\n");
      const check = await run("redis-cli", ["--cluster", "check", `127.0.0.1:${port}`]);
      expect(check.stdout).toContain("[OK] All 16384 slots covered.");
      client.disconnect();
    });
  },
  TIMEOUT_MS,
);
