// Fills a small disk, a file system in memory that only the server sees. The server refuses further data in time, so it
// goes on. When data was deleted, its space becomes free, and the server accepts new data again.
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { ReplyError } from "../../../../src/formats/resp/index";
import type { Reply } from "../../../../src/formats/resp/index";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { RedisClient } from "../../../support/processes/redis-client";
import { canMount, withSmallDisk } from "../../../support/processes/small-disk";

const FLAGS = ["--min-free-disk", "128MiB", "--write-buffer-bytes", "8MiB"];
/** Hexadecimal digits can be compressed to half their length. */
const VALUE = (): string => randomBytes(256 * 1024).toString("hex");

async function isShort(client: RedisClient): Promise<boolean> {
  return String(await client.send("INFO", "persistence")).includes("disk_is_short:1");
}

function messageOf(reply: Reply): string {
  return reply instanceof ReplyError ? reply.message : String(reply);
}

test("a disk that fills up does not end the server, and deletions make room for new data", async () => {
  const directory = temporaryDirectory("full");
  // Otherwise, the server's own disk counts as too small.
  const hasSmallDisk = canMount(directory.path);
  const server = await BasaltProcess.start({
    directory: directory.path,
    flags: FLAGS,
    ...(hasSmallDisk && { launcher: withSmallDisk(directory.path) }),
  });
  try {
    const client = await RedisClient.connect(server.redisPort);
    expect(await client.send("SET", "first", "value")).toBe("OK");
    if (!hasSmallDisk) await client.send("CONFIG", "SET", "min-free-disk", 2 ** 50);
    let keys = 0;
    let last = "OK";
    for (; last === "OK"; keys++) last = messageOf(await client.send("SET", `k${keys}`, VALUE()));
    expect(last).toMatch(/^OOM command not allowed when the leader has less free disk space/);
    expect(await isShort(client)).toBe(true);
    expect(await client.send("GET", "first")).toBe("value");
    expect(await client.send("DEL", "first")).toBe(1);
    expect(await client.send("FLUSHALL")).toBe("OK");
    expect(await client.send("DBSIZE")).toBe(0);

    if (!hasSmallDisk) await client.send("CONFIG", "SET", "min-free-disk", 0);
    while (await isShort(client)) await sleep(50);
    expect(await client.send("SET", "k", "v")).toBe("OK");
    // A line of the log may arrive after the reply.
    while (!server.output.includes("the disk has enough space again")) await sleep(50);
    expect(server.output.match(/the disk is short of space/g)).toHaveLength(1);
    expect(server.output.match(/the disk has enough space again/g)).toHaveLength(1);
    await client.close();
    expect((await server.stop()).code).toBe(0);
  } finally {
    await server.kill();
    directory.remove();
  }
});

test("on a full disk, time series take no samples, but can be read and trimmed, with their rules", async () => {
  const directory = temporaryDirectory("full-series");
  const server = await BasaltProcess.start({ directory: directory.path, flags: ["--shards", "3"] });
  try {
    const client = await RedisClient.connect(server.redisPort);
    const ask = (lines: string): Promise<string[]> =>
      Promise.all(lines.split("; ").map((line) => client.sendWords(line.split(" ")).then(messageOf)));
    const limitDisk = async (bytes: number): Promise<void> => {
      await client.send("CONFIG", "SET", "min-free-disk", bytes);
      while ((await ask("SET probe 1"))[0]!.startsWith("OOM") !== bytes > 0) await sleep(50);
    };
    await ask("TS.CREATE a LABELS kind raw; TS.CREATE b; TS.CREATERULE a b AGGREGATION sum 10");
    await ask("TS.MADD a 1 1 a 2 2 a 11 4");

    await limitDisk(2 ** 50);
    for (const reply of await ask("TS.ADD a 21 8; TS.MADD a 3 8 b 50 8; TS.INCRBY a 8; TS.CREATE c"))
      expect(reply).toMatch(/^OOM/);
    const contents = "TS.RANGE a - +; TS.RANGE b - + LATEST; TS.QUERYINDEX kind=raw; EXISTS c";
    expect(await ask(contents)).toEqual(["1,1,2,2,11,4", "0,3,10,4", "a", "0"]);
    expect(await ask("TS.DEL a 0 1; TS.RANGE b - +")).toEqual(["1", "0,2"]);

    await limitDisk(0);
    expect(await ask("TS.ADD a 21 8; TS.RANGE b - +")).toEqual(["21", "0,2,10,4"]);
    await client.close();
    expect((await server.stop()).code).toBe(0);
  } finally {
    await server.kill();
    directory.remove();
  }
});
