// Lets the first release write the sample data into three shards, kills it, and packs its directory as a test vector.
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { BasaltProcess, REPOSITORY, temporaryDirectory } from "../../../../support/processes/basalt-process";
import { RedisClient } from "../../../../support/processes/redis-client";
import { buildRelease } from "./released";
import { writeSample } from "./sample-data";

async function main(): Promise<void> {
  const release = await buildRelease(1);
  const directory = temporaryDirectory("released");
  const options = { directory: directory.path, entry: release.entry, flags: ["--shards", "3"] };
  // A clean stop in between leaves some rows in tables, and the rest only in the log.
  for (const isLast of [false, true]) {
    const server = await BasaltProcess.start(options);
    const client = await RedisClient.connect(server.redisPort);
    if (isLast) await client.send("RENAME", "renamed", "long");
    else await writeSample(client).then(() => client.send("RENAME", "long", "renamed"));
    await client.close();
    await (isLast ? server.kill() : server.stop());
  }
  const archive = join(REPOSITORY, "test", "vectors", "released-directory.tar.gz");
  const leftOut = ["--exclude=LOG", "--exclude=LOG.old.*", "--exclude=OPTIONS-*", "--exclude=LOCK"];
  execFileSync("tar", ["-czSf", archive, ...leftOut, "-C", directory.path, "."]);
  directory.remove();
  await release.remove();
}

void main();
