// After a failed sync, Linux keeps the unwritten pages in its cache and calls them clean. No simulated disk is the judge here.
import { randomBytes } from "node:crypto";
import { readdirSync } from "node:fs";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { RedisClient } from "../../../support/processes/redis-client";
import { ThinDisk } from "../../../support/processes/thin-disk";

let folder: ReturnType<typeof temporaryDirectory>;
beforeEach(() => {
  folder = temporaryDirectory("failed-sync");
});
afterEach(() => folder.remove());

// Behind a small record, the log also writes zeros.
const CASES = [800_000, 8000].flatMap((bytes) => ["cached", "evicted"].map((pages) => ({ bytes, pages })));

(ThinDisk.isPossible ? test : test.skip).each(CASES)(
  "after a failed sync of $bytes bytes whose pages are $pages, the node starts, and its next writes survive a reboot",
  async ({ bytes, pages }) => {
    const disk = await ThinDisk.create(folder.path, 256);
    const options = {
      directory: disk.directory,
      launcher: disk.launcher,
      flags: ["--min-free-disk", "0", "--memory", "128MiB"],
    };
    async function serving<T>(use: (client: RedisClient, server: BasaltProcess) => Promise<T>): Promise<T> {
      const server = await BasaltProcess.start(options);
      try {
        return await use(await RedisClient.connect(server.redisPort), server);
      } finally {
        await server.kill();
      }
    }
    try {
      await serving(async (client, server) => {
        await client.send("SET", "before", "acknowledged");
        await disk.exhaustPool();
        const write = () => client.send("SET", "large", randomBytes(bytes / 2).toString("hex")).catch(String);
        for (let written = bytes; (await write()) === "OK"; written += bytes)
          expect(written).toBeLessThan(800_000);
        expect(await server.exited).toMatchObject({ code: 70 });
      });
      await disk.restorePool();
      if (pages === "evicted") await disk.evictPages();
      const length = await serving(async (client) => {
        await client.send("SET", "after", "acknowledged");
        return client.send("STRLEN", "large");
      });
      // The failed pages may still lie behind the records of the old segment.
      await disk.evictPages();
      await serving(async (client) => expect(await client.send("STRLEN", "large")).toBe(length));
      // The drill strikes one disk again and again.
      await disk.exhaustPool();
      await disk.restorePool();
      await disk.reboot();
      await serving(async (client) => {
        expect(await client.send("MGET", "before", "after")).toEqual(["acknowledged", "acknowledged"]);
        expect(await client.send("STRLEN", "large")).toBe(length);
      });
    } finally {
      disk.remove();
      await disk.removed();
    }
  },
  60_000,
);

// So the start need not distrust the old ones.
test("each start writes both manifests of RocksDB anew", async () => {
  const manifestsAfterStart = async (): Promise<string[]> => {
    await (await BasaltProcess.start({ directory: folder.path })).kill();
    return readdirSync(folder.path, { recursive: true, encoding: "utf8" }).filter((name) =>
      name.includes("MANIFEST"),
    );
  };
  const [first, second] = [await manifestsAfterStart(), await manifestsAfterStart()];
  expect(second).toHaveLength(2);
  expect(second.filter((name) => first.includes(name))).toEqual([]);
});
