// An import reports success only if it has read all of its input and every change was applied. It deletes nothing before it
// knows that it can read the source.
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { EXPORT } from "../../../unit/cli/transfer-commands";
import { ReferenceServer } from "../../../compat/reference-server";
import { TypedClient } from "../../../compat/typed-client";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { CuttingProxy } from "../../../support/processes/cutting-proxy";
import { freePorts } from "../../../support/processes/free-ports";
import { ImportRun } from "../../../support/processes/transfer-run";
import { runnerOf } from "../../../unit/cli/runner";

const runExport = runnerOf("export", EXPORT);

const directory = temporaryDirectory("follow-faults");
const cleanUps: (() => unknown)[] = [];
let server: BasaltProcess;
let basalt: TypedClient;

beforeAll(async () => {
  server = await BasaltProcess.start({ directory: join(directory.path, "data") });
  basalt = await TypedClient.connect(server.redisPort);
});
afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
  await basalt.call("FLUSHALL");
});
afterAll(async () => {
  await basalt.close();
  await server.stop();
  directory.remove();
});

class Import extends ImportRun {
  constructor(...words: string[]) {
    super(server.redisPort, ...words);
  }
}

async function source(
  ...options: string[]
): Promise<{ redis: TypedClient; proxy: CuttingProxy; url: string }> {
  const reference = await ReferenceServer.start(["--repl-diskless-sync-delay", "0", ...options]);
  if (reference === undefined) throw new Error("this test needs redis-server");
  const [redis, proxy] = [await TypedClient.connect(reference.port), new CuttingProxy(reference.port)];
  cleanUps.push(
    () => reference.stop(),
    () => redis.close(),
    () => proxy.close(),
  );
  return { redis, proxy, url: `redis://${await proxy.open()}` };
}

async function following(url: string, ...more: string[]): Promise<Import> {
  const run = new Import(url, "--follow", ...more);
  await run.says("Following the changes");
  return run;
}

const valueOf = async (...words: string[]): Promise<unknown> => (await basalt.call(...words)).value;

test("the last changes arrive although the question for the newest offset fails when the user ends the import", async () => {
  const { redis, proxy, url } = await source();
  const run = await following(url);
  proxy.holdReplicas();
  await redis.call("SET", "last", "1");
  proxy.cutOthers();
  const ended = run.end();
  await Promise.race([ended, sleep(400)]);
  proxy.releaseReplicas();
  expect(await ended).toEqual([0, true]);
  expect(await valueOf("GET", "last")).toBe("1");
});

test("an import does not report success if Redis cannot tell what it has", async () => {
  const { redis, proxy, url } = await source();
  await redis.call("SET", "expiring", "1", "EX", "5000");
  const run = await following(url);
  proxy.close();
  await redis.call("SET", "last", "1");
  expect(await run.end()).toEqual([1, false]);
  expect(run.printed).toContain("The last changes may be missing");
  expect(Number(await valueOf("TTL", "expiring"))).toBeLessThanOrEqual(5000);
});

test("changes in a database that Basalt lacks are named, and reach no other database", async () => {
  const { redis, url } = await source("--databases", "32");
  await redis.call("MSET", "owner", "production", "moved", "1");
  const run = await following(url);
  await redis.pipeline([
    ["MOVE", "moved", "20"],
    ["SELECT", "20"],
    ["SET", "owner", "staging"],
    ["FLUSHDB"],
    ["SWAPDB", "0", "1"],
    ["SWAPDB", "0", "1"],
    ["SELECT", "0"],
    ["SET", "later", "1"],
  ]);
  expect(await run.end()).toEqual([1, false]);
  expect(run.printed).toContain('Not applied in database 20: "SET" "owner"');
  expect([await valueOf("GET", "owner"), await valueOf("GET", "later")]).toEqual(["production", "1"]);
  expect(await valueOf("EXISTS", "moved")).toEqual(await valueOf("EXISTS", "nothing"));
});

test("FLUSHALL is applied from whichever database it comes", async () => {
  const { redis, url } = await source("--databases", "32");
  await redis.call("SET", "old", "1");
  const run = await following(url);
  await redis.pipeline([["SELECT", "20"], ["FLUSHALL"]]);
  expect(await run.end()).toEqual([0, true]);
  expect(await valueOf("KEYS", "*")).toEqual([]);
});

test("a copy that replaces all data also removes the libraries that Redis does not have", async () => {
  const { url } = await source();
  await basalt.call(
    "FUNCTION",
    "LOAD",
    "#!lua name=old\nredis.register_function('old', function() return 1 end)",
  );
  const run = await following(url, "--replace-all", "yes");
  expect(await run.end()).toEqual([0, true]);
  expect(await valueOf("FUNCTION", "LIST")).toEqual([]);
});

test("a transaction of 200,000 writes and a command of 200,000 arguments are applied", async () => {
  const { redis, url } = await source();
  const run = await following(url);
  await redis.call("EVAL", "for i = 1, 200000 do redis.call('INCR', 'counter') end", "0");
  await redis.pipeline([["RPUSH", "list", ...Array.from({ length: 200_000 }, () => "x")]]);
  expect(await run.end()).toEqual([0, true]);
  expect([await valueOf("GET", "counter"), Number(await valueOf("LLEN", "list"))]).toEqual([
    "200000",
    200_000,
  ]);
});

test("a change that is too large is named, the others are applied, and a later run remembers it", async () => {
  const { redis, proxy, url } = await source();
  const run = await following(url);
  proxy.holdReplicas();
  await redis.pipeline([
    ["INCR", "counter"],
    ["RPUSH", "list", "x".repeat(17 * 2 ** 20)],
    ["INCR", "counter"],
  ]);
  proxy.releaseReplicas();
  while ((await valueOf("GET", "counter")) !== "2") await sleep(10);
  const marker = String(await valueOf("GET", "basalt:import"));
  expect(await run.end()).toEqual([1, false]);
  expect(run.printed).toContain('Not applied in database 0: "RPUSH" "list"');

  // As if the first run had been killed.
  await basalt.call("SET", "basalt:import", marker);
  const second = new Import(url, "--follow");
  await second.says("Redis goes on");
  expect(await second.end()).toEqual([1, false]);
  expect(await valueOf("GET", "counter")).toBe("2");
});

test("a lost reply may hide an error, so neither this run nor a later one reports success", async () => {
  const { redis, url } = await source();
  const toBasalt = new CuttingProxy(server.redisPort);
  cleanUps.push(() => toBasalt.close());
  const run = new ImportRun(Number((await toBasalt.open()).split(":")[1]), url, "--follow");
  const marker = async (): Promise<string> => String(await valueOf("GET", "basalt:import"));
  await run.says("Following the changes");
  await redis.call("SET", "counter", "1");
  while ((await valueOf("GET", "counter")) !== "1" || (await marker()).includes("unchecked")) await sleep(10);
  // The reply to the marker's change has to pass first.
  await sleep(200);
  const atRest = await marker();
  await basalt.call("SET", "counter", "no number");
  toBasalt.holdOthers();
  await redis.call("INCR", "counter");
  while ((await marker()) === atRest) await sleep(10);
  const unanswered = await marker();
  toBasalt.cut();
  expect(await run.end()).toEqual([1, false]);
  expect(run.printed).toMatch(/may differ from Redis.*--check/);

  // As if the first run had been killed at these moments.
  for (const [left, code] of [
    [unanswered, 1],
    [atRest, 0],
  ] as const) {
    await basalt.call("MSET", "basalt:import", left, "counter", "1");
    const later = new Import(url, "--follow");
    await later.says("Redis goes on");
    expect(await later.end()).toEqual([code, code === 0]);
  }
});

test("all masters of a Redis Cluster are copied, but not while slots move", async () => {
  // By default, the bus takes a port that nobody has reserved.
  const [firstBus, secondBus] = (await freePorts(2)).map(String);
  const [first, second] = [
    await source("--cluster-enabled", "yes", "--cluster-port", firstBus!),
    await source("--cluster-enabled", "yes", "--cluster-port", secondBus!),
  ];
  await first.redis.call("CLUSTER", "ADDSLOTSRANGE", "0", "8000");
  await second.redis.call("CLUSTER", "ADDSLOTSRANGE", "8001", "16383");
  await first.redis.call("CLUSTER", "MEET", "127.0.0.1", String(second.proxy.port), secondBus!);
  while ((await first.redis.call("SET", "b", "first")).value !== "OK") await sleep(20);
  while ((await second.redis.call("SET", "a", "second")).value !== "OK") await sleep(20);
  expect(await new Import(first.url).code).toBe(0);
  expect([await valueOf("GET", "b"), await valueOf("GET", "a")]).toEqual(["first", "second"]);

  const id = String((await first.redis.call("CLUSTER", "MYID")).value);
  await second.redis.call("CLUSTER", "SETSLOT", "9000", "MIGRATING", id);
  await basalt.call("SET", "a", "own");
  for (const more of [[], ["--follow", "--replace-all", "yes"]]) {
    const run = new Import(first.url, ...more);
    expect([await run.code, run.printed]).toEqual([1, expect.stringContaining("Slots are moving")]);
  }
  expect(await valueOf("GET", "a")).toBe("own");
});

/** A dump file with the key "own", whose value is "theirs". Basalt then has the value "ours". */
async function dumpFile(): Promise<Buffer> {
  const path = join(directory.path, "exported.rdb");
  await basalt.call("SET", "own", "theirs");
  const line = { environment: {}, print: () => undefined, complain: () => undefined };
  expect(await runExport([path, "--server", `127.0.0.1:${server.redisPort}`], line)).toBe(0);
  await basalt.call("SET", "own", "ours");
  return readFileSync(path);
}

const DAMAGES: [string, (file: Buffer) => Buffer, string][] = [
  [
    "a changed byte",
    (file) => Buffer.from(file.toString("latin1").replace("theirs", "theirz"), "latin1"),
    "checksum",
  ],
  [
    "an unknown type",
    (file) => Buffer.concat([file.subarray(0, -9), Buffer.of(99, 1, 65, 0)]),
    '"A" in database 0 has a value of the unknown type 99',
  ],
  ...[29, 30, 31, 32].map((type): (typeof DAMAGES)[number] => [
    `a hash of type ${type}`,
    (file) => Buffer.concat([file.subarray(0, -9), Buffer.of(type, 1, 65, 0)]),
    `"A" in database 0 is a compact hash of Redis 8.10 (type ${type})`,
  ]),
  [
    "an unknown record in version 15",
    (file) => Buffer.concat([Buffer.from("REDIS0015"), Buffer.of(242, 0xff), file.subarray(9)]),
    "templates of compact hashes",
  ],
  ["a missing end", (file) => file.subarray(0, -9), "ends too early"],
];

test.each(DAMAGES)("a source with %s changes nothing", async (_, damage, complaint) => {
  const file = damage(await dumpFile());
  const path = join(directory.path, "damaged.rdb");
  writeFileSync(path, file);
  const head = `+FULLRESYNC ${"a".repeat(40)} 0\r\n$${file.length}\r\n`;
  const mock = createServer((socket) => {
    socket.on("error", () => undefined);
    socket.on("data", (request) => {
      socket.write(
        request.includes("PSYNC")
          ? Buffer.concat([Buffer.from(head), file])
          : request.includes("ACK")
            ? ""
            : "+OK\r\n",
      );
    });
  });
  await new Promise<void>((resolve) => void mock.listen(0, "127.0.0.1", resolve));
  cleanUps.push(() => mock.close());
  const url = `redis://127.0.0.1:${(mock.address() as AddressInfo).port}`;
  for (const words of [[path], [url], [url, "--follow", "--replace-all", "yes"]]) {
    const run = new Import(...words);
    expect([await run.code, run.printed]).toEqual([1, expect.stringContaining(complaint)]);
    expect(await valueOf("GET", "own")).toBe("ours");
  }
});

test("Ctrl-C ends an import whose dump is still arriving, and nothing is deleted", async () => {
  await basalt.call("SET", "own", "ours");
  const mock = createServer((socket) => {
    socket.on("data", (request) => {
      if (!request.includes("PSYNC")) return void socket.write(request.includes("ACK") ? "" : "+OK\r\n");
      socket.write(`+FULLRESYNC ${"a".repeat(40)} 0\r\n$1000\r\nREDIS0011`);
      run.interrupt();
    });
  });
  await new Promise<void>((resolve) => void mock.listen(0, "127.0.0.1", resolve));
  cleanUps.push(() => mock.close());
  const run = new Import(
    `redis://127.0.0.1:${(mock.address() as AddressInfo).port}`,
    "--follow",
    "--replace-all",
    "yes",
  );
  expect(await run.outcome()).toEqual([1, expect.stringContaining("The copy is not complete")]);
  expect(await valueOf("GET", "own")).toBe("ours");
});
