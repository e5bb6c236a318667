// Mistakes and routines of operators, with real processes.
import { execFile } from "node:child_process";
import { chmodSync, readFileSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { BasaltProcess, ENTRY, temporaryDirectory } from "../../../support/processes/basalt-process";
import { freePorts } from "../../../support/processes/free-ports";
import { RedisClient } from "../../../support/processes/redis-client";

let scratch: ReturnType<typeof temporaryDirectory>;
const nodes: BasaltProcess[] = [];
beforeEach(() => {
  scratch = temporaryDirectory("operator");
});
afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.kill()));
  scratch.remove();
});

const inScratch = (name: string): string => join(scratch.path, name);
const basalt = async (...words: string[]): Promise<string> =>
  (await promisify(execFile)(process.execPath, [ENTRY, ...words])).stdout;
const start = (name: string, ...flags: string[]): Promise<BasaltProcess> =>
  BasaltProcess.start({ directory: inScratch(name), flags, spawned: (node) => nodes.push(node) });

function file(name: string, content: string): string {
  writeFileSync(inScratch(name), content);
  return inScratch(name);
}

test("the same command starts a node again after a shard was added", async () => {
  const flags = ["--shards", "3", "--grpc-port", "0"];
  const node = await start("1", ...flags);
  await basalt("shards", "add", "--address", `127.0.0.1:${node.ports["grpc"]}`);
  await node.stop();
  expect((await start("1", ...flags)).output).toMatch(/"shards":4.*--shards 3 is ignored/);
});

test("a node that cannot start does not join, and joins when the mistake is corrected", async () => {
  const [own, other] = (await freePorts(2)).map(String) as [string, string];
  const address = `127.0.0.1:${own}`;
  await start("1", "--grpc-port", own);
  const joining = ["--node-id", "2", "--join", address];
  for (const [cause, ...flags] of [
    ["another process listens there", "--grpc-port", own],
    ["users of Redis clients have errors", "--grpc-port", other, "--aclfile", file("acl", "user a nonsense")],
    ["not a known parameter", "--grpc-port", other, "--config", file("toml", "[redis]\nnosuch = 1")],
  ]) {
    const refused = await BasaltProcess.startRefused({
      directory: inScratch("2"),
      flags: [...joining, ...flags],
    });
    expect(refused).toMatchObject({ code: 1, output: expect.stringContaining(cause!) });
  }
  expect(await basalt("raft", "status", "--address", address)).not.toContain(`:${other}`);
  await start("2", ...joining, "--grpc-port", other, "--aclfile", file("acl", "user a on"));
  expect(await basalt("raft", "status", "--address", address)).toContain(`:${other}`);
});

test("a password beats nopass in the file of users, and the process list does not show it", async () => {
  const node = await start(
    "1",
    "--requirepass",
    "hunter2",
    "--aclfile",
    file("acl", "user default on nopass ~* +@all\n"),
  );
  expect(node.output).toMatch(/says nopass for the default user, but requirepass is set/);
  expect(readFileSync(`/proc/${node.pid}/cmdline`, "utf8")).toMatch(/ serve .* --requirepass \* --aclfile /);
  for (let round = 0; round < 2; round++) {
    const client = await RedisClient.connect(node.redisPort);
    expect(await client.send("GET", "a")).toMatchObject({ message: expect.stringMatching(/^NOAUTH/) });
    expect(await client.send("AUTH", "hunter2")).toBe("OK");
    expect(await client.send("ACL", "LOAD")).toBe("OK");
    await client.close();
  }
});

test("only their owner can read data, checkpoints and exports", async () => {
  const node = await start("1");
  const client = await RedisClient.connect(node.redisPort);
  expect([await client.send("SET", "a", 1), await client.send("SAVE")]).toEqual(["OK", "OK"]);
  await client.close();
  await basalt("export", inScratch("dump.rdb"), "--server", `127.0.0.1:${node.redisPort}`);
  await node.stop();
  const names = readdirSync(scratch.path, { recursive: true, encoding: "utf8" });
  expect(names).toEqual(expect.arrayContaining(["dump.rdb", "1/checkpoints", "1/data/CURRENT"]));
  expect(names.filter((name) => (statSync(inScratch(name)).mode & 0o077) !== 0)).toEqual([]);

  chmodSync(inScratch("1/data"), 0o755);
  await start("1");
  expect(statSync(inScratch("1/data")).mode & 0o777).toBe(0o750);
});
