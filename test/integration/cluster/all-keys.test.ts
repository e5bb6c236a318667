// Commands over all keys give the same results in three nodes with three groups as in a server with one group that has the same
// data. All servers are real processes.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { SeededRandom } from "../../../src/base/primitives/index";
import { EXPORT, IMPORT } from "../../unit/cli/transfer-commands";
import { ReplyError } from "../../../src/formats/resp/index";
import type { Reply } from "../../../src/formats/resp/index";
import type { BasaltProcess } from "../../support/processes/basalt-process";
import { temporaryDirectory } from "../../support/processes/basalt-process";
import { RedisClient } from "../../support/processes/redis-client";
import { IDS, ShardedNodes, persistently } from "../../support/processes/sharded-nodes";
import { runnerOf } from "../../unit/cli/runner";

const runExport = runnerOf("export", EXPORT);
const runImport = runnerOf("import", IMPORT);

const run = promisify(execFile);
const directory = temporaryDirectory("all-keys");
let single: BasaltProcess;
let nodes: ShardedNodes;

beforeAll(async () => {
  nodes = await ShardedNodes.start("all-keys");
  single = await nodes.startAlone();
});

afterAll(async () => {
  await nodes.stop();
  directory.remove();
});

/** Values of all types in two databases, some with a time to live, and some with element rows. */
function randomData(): string[][] {
  const random = new SeededRandom(1);
  const members = (count: number): string[] => Array.from({ length: count }, (_, i) => `m${i}`);
  const commands: string[][] = [["FUNCTION", "LOAD", LIBRARY]];
  for (const database of ["3", "0"]) {
    commands.push(["SELECT", database]);
    for (let i = 0; i < 150; i++) {
      const size = random.pick([1, 5, 200]);
      const tag = random.chance(0.2) ? "{tag}" : "";
      const make = random.pick([
        (key: string) => ["SET", key, "x".repeat(size * 500)],
        (key: string) => ["RPUSH", key, ...members(size)],
        (key: string) => ["SADD", key, ...members(size)],
        (key: string) => ["HSET", key, ...members(2 * size)],
        (key: string) => ["ZADD", key, ...members(size).flatMap((member, at) => [String(at), member])],
        (key: string) => ["XADD", key, "1-1", "field", "value"],
      ]);
      const key = `${tag}key:${i}`;
      commands.push(make(key));
      if (random.chance(0.2)) commands.push(["EXPIRE", key, "10000"]);
      if (random.chance(0.1)) commands.push(["DEL", `key:${random.below(i + 1)}`]);
    }
  }
  return commands;
}

const LIBRARY = "#!lua name=library\nredis.register_function('answer', function() return 42 end)";

/** Stores the data and returns all replies. Begins again if a leader changes meanwhile, as usual after the start of a cluster. */
async function fill(client: RedisClient): Promise<Reply[]> {
  for (;;) {
    await persistently(client, "FLUSHALL");
    await persistently(client, "FUNCTION", "FLUSH");
    const replies = await Promise.all(randomData().map((words) => client.send(...words)));
    if (!replies.some((reply) => reply instanceof ReplyError)) return replies;
  }
}

async function scanned(client: RedisClient, ...options: string[]): Promise<string[]> {
  const found: string[] = [];
  for (let cursor = "0"; ;) {
    const [next, keys] = (await client.send("SCAN", cursor, ...options)) as [string, string[]];
    found.push(...keys);
    cursor = next;
    if (cursor === "0") return found.sort();
  }
}

/** The replies to all commands over all keys, in a form that does not depend on the order of the keys. */
async function overview(port: number): Promise<Record<string, unknown>> {
  const client = await RedisClient.connect(port);
  const sorted = (reply: Reply): string[] => (reply as string[]).sort();
  const replies: Record<string, unknown> = {};
  for (const database of ["0", "3", "5"]) {
    await client.send("SELECT", database);
    const keys = sorted(await client.send("KEYS", "*"));
    const drawn = await client.send("RANDOMKEY");
    replies[database] = {
      keys,
      size: await client.send("DBSIZE"),
      matching: sorted(await client.send("KEYS", "{tag}*[02468]")),
      scanned: await scanned(client, "COUNT", "25"),
      inLargePages: await scanned(client, "COUNT", "300"),
      lists: await scanned(client, "COUNT", "100", "TYPE", "list"),
      drawsKey: drawn === null ? keys.length === 0 : keys.includes(String(drawn)),
    };
  }
  const stats = (await client.send("MEMORY", "STATS")) as unknown[];
  replies["digest"] = await client.send("DEBUG", "DIGEST");
  replies["keyspace"] = await client.send("INFO", "keyspace");
  replies["count"] = stats[stats.indexOf("keys.count") + 1];
  replies["libraries"] = await client.send("FUNCTION", "LIST");
  await client.close();
  return replies;
}

async function transfer(command: typeof runExport, file: string, port: number): Promise<void> {
  const complaints: string[] = [];
  const words = [file, "--server", `127.0.0.1:${port}`];
  const complain = (sentence: string): void => void complaints.push(sentence);
  const code = await command(words, { environment: {}, print: () => undefined, complain });
  expect({ code, complaints }).toEqual({ code: 0, complaints: [] });
}

test("every node gives the same overview of the data as a server with one group", async () => {
  const clients = [await RedisClient.connect(single.redisPort), await nodes.clientOf(2)];
  const [expectedReplies, replies] = await Promise.all(clients.map(fill));
  expect(replies).toEqual(expectedReplies);
  await Promise.all(clients.map((client) => client.close()));
  const expected = await overview(single.redisPort);
  for (const id of IDS) expect(await overview(nodes.portOf(id))).toEqual(expected);
});

test("dump files lead from one to the other and back", async () => {
  const expected = await overview(single.redisPort);
  const file = join(directory.path, "dump.rdb");
  for (const [from, to] of [
    [nodes.portOf(3), single.redisPort],
    [single.redisPort, nodes.portOf(1)],
  ] as const) {
    await transfer(runExport, file, from);
    const target = await RedisClient.connect(to);
    expect(await target.send("FLUSHALL")).toBe("OK");
    expect(await target.send("DBSIZE")).toBe(0);
    expect(await target.send("FUNCTION", "FLUSH")).toBe("OK");
    await target.close();
    await transfer(runImport, file, to);
    expect(await overview(to)).toEqual(expected);
  }
});

test("redis-cli surveys the keys of all groups", async () => {
  try {
    await run("redis-cli", ["--version"]);
  } catch {
    return void process.stdout.write("all-keys: SKIPPED, redis-cli is not installed\n");
  }
  const cli = async (port: number, ...words: string[]): Promise<string> =>
    (await run("redis-cli", ["-p", String(port), ...words])).stdout;
  for (const survey of ["--bigkeys", "--memkeys"]) {
    // The names of the biggest keys depend on the order if several have the same size.
    const summary = async (port: number): Promise<string> =>
      (await cli(port, survey)).replace(/^[^]*summary -+/, "").replaceAll(/found '.*?' has/g, "");
    const expected = await summary(single.redisPort);
    expect(expected).toMatch(/Sampled [1-9]\d+ keys/);
    for (const id of IDS) expect(await summary(nodes.portOf(id))).toBe(expected);
  }
  const file = join(directory.path, "cli.rdb");
  await cli(nodes.portOf(2), "--rdb", file);
  await transfer(runImport, file, single.redisPort);
  expect(await overview(single.redisPort)).toEqual(await overview(nodes.portOf(1)));
});
