// Opens a data directory that the first release wrote (write-directory.ts).
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { BasaltProcess, REPOSITORY, temporaryDirectory } from "../../../../support/processes/basalt-process";
import { RedisClient } from "../../../../support/processes/redis-client";
import { readSample, writeSample } from "./sample-data";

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
  await withServer(join(REPOSITORY, "test", "vectors", "released-directory.tar.gz"), async (client) => {
    expect(await readSample(client)).toEqual(expected);
    expect(await client.send("INFO", "server")).toContain("basalt_level:10");
  });
});
