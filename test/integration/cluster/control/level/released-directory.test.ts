// Opens a data directory that the first release wrote (write-directory.ts).
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openNativeStorage } from "../../../../../src/storage/engine/index";
import { eventually } from "../../../../support/cluster/deadlines";
import { BasaltProcess, REPOSITORY, temporaryDirectory } from "../../../../support/processes/basalt-process";
import { PrivateDisk } from "../../../../support/processes/private-disk";
import { RedisClient } from "../../../../support/processes/redis-client";
import { canMount } from "../../../../support/processes/small-disk";
import { readSample, writeSample } from "./sample-data";

const RELEASED = join(REPOSITORY, "test/vectors/released-directory.tar.gz");

async function withServer<T>(
  archive: string | undefined,
  use: (client: RedisClient) => Promise<T>,
): Promise<T> {
  const directory = temporaryDirectory("released");
  if (archive !== undefined) execFileSync("tar", ["-xzf", archive, "-C", directory.path]);
  const server = await BasaltProcess.start({ directory: directory.path, flags: ["--shards", "3"] });
  const client = await RedisClient.connect(server.redisPort);
  try {
    return await use(client);
  } finally {
    await client.close();
    await server.stop();
    directory.remove();
  }
}

test("a directory of the first release opens whole, and is migrated", async () => {
  const expected = await withServer(undefined, async (client) => {
    await writeSample(client);
    expect(await client.send("INFO", "server")).toContain("basalt_level:10");
    return readSample(client);
  });
  await withServer(RELEASED, async (client) => {
    expect(await readSample(client)).toEqual(expected);
    expect(await client.send("INFO", "server")).toContain("basalt_level:10");
  });
});

test("a start that fails at a taken port leaves the directory to the old release", async () => {
  const { path: directory, remove } = temporaryDirectory("released");
  execFileSync("tar", ["-xzf", RELEASED, "-C", directory]);
  const other = createServer().listen(0, "127.0.0.1");
  await once(other, "listening");
  const { code } = await BasaltProcess.startRefused({
    directory,
    redisPort: String((other.address() as AddressInfo).port),
  });
  other.close();
  const storage = openNativeStorage({ directory, nodeId: 1 });
  const marks = ["format-version", "level"].map((name) => storage.readMetadata(name));
  await storage.close();
  remove();
  expect([code, ...marks]).toEqual([1, "\0\0\0\x01", undefined]);
});

(canMount(tmpdir()) ? test : test.skip)(
  "a start on a full disk says so, and a little room is enough to migrate and read",
  async () => {
    const { path: directory, remove } = temporaryDirectory("released");
    const disk = await PrivateDisk.mount(directory, 64);
    const options = { directory, launcher: disk.launcher };
    let server: BasaltProcess | undefined;
    try {
      execFileSync("tar", ["-xzf", RELEASED, "-C", disk.path]);
      await disk.fill();
      await expect(BasaltProcess.start(options)).rejects.toThrow(/exited \(1\)[^]*(is full|No space left)/);
      execFileSync("truncate", ["--size=-8M", join(disk.path, "filler")]);
      server = await BasaltProcess.start(options);
      const client = await RedisClient.connect(server.redisPort);
      expect(await client.send("INFO", "server")).toContain("basalt_level:10");
      expect(await client.send("DBSIZE")).toBeGreaterThan(0);
      await disk.free();
      await eventually(
        20_000,
        "it takes no writes",
        async () => (await client.send("SET", "absent", "1", "XX")) === null || undefined,
      );
      expect(await readSample(client)).toEqual(await withServer(RELEASED, readSample));
      await client.close();
    } finally {
      await server?.stop();
      disk.remove();
      remove();
    }
  },
);
