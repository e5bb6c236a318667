// Redis 8 and Valkey 9 as sources in all their forms, and what may happen to them during an import.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "../../../src/base/primitives/index";
import { TypedClient, itemsOf, render } from "../../compat/typed-client";
import { BasaltProcess, temporaryDirectory } from "../../support/processes/basalt-process";
import { ImportRun } from "../../support/processes/transfer-run";
import { SourceLoad, roundOf } from "./source-load";
import { Sources } from "./sources";
import type { Maker } from "./sources";

const MAKERS: readonly Maker[] = ["redis-8", "valkey-9"];
const AGAIN = "All data are copied again";
const directory = temporaryDirectory("current-sources");
let server: BasaltProcess;
let basalt: TypedClient;
let sources: Sources;
const runs: ImportRun[] = [];

jest.setTimeout(120_000);
beforeAll(async () => {
  server = await BasaltProcess.start({ directory: directory.path });
  basalt = await TypedClient.connect(server.redisPort);
});
afterEach(async () => {
  for (const run of runs.splice(0)) await run.end();
  await sources.stop();
  // An import deletes nothing while a client's last command is a write.
  await basalt.pipeline([["FLUSHALL"], ["PING"]]);
});
afterAll(async () => {
  await basalt.close();
  await server.stop();
  directory.remove();
});

function start(...words: string[]): ImportRun {
  runs.push(new ImportRun(server.redisPort, ...words));
  return runs.at(-1)!;
}

async function succeeds(run: ImportRun): Promise<void> {
  if ((await run.code) !== 0) throw new Error(run.printed);
}

/** For an import whose copy may begin again, even several times. */
async function catchesUp(run: ImportRun, ...source: string[]): Promise<void> {
  const isCopying = (): boolean =>
    run.printed.lastIndexOf(AGAIN) > run.printed.lastIndexOf("Following the changes");
  for (let attempt = 0; attempt < 40; attempt++) {
    await sleep(500);
    if (!isCopying() && (await start(...source, "--check").code) === 0 && !isCopying()) return;
  }
  throw new Error(`${run.printed}${runs.at(-1)!.printed}`);
}

async function endsEqual(run: ImportRun, ...source: string[]): Promise<void> {
  run.interrupt();
  await succeeds(run);
  await succeeds(start(...source, "--check"));
}

test.each(MAKERS)(
  "%s is copied from its dump, key by key, and from each form of its append-only file",
  async (maker) => {
    sources = new Sources(maker);
    const source = await sources.server("appendonly yes", "appendfsync always", "aof-timestamp-enabled yes");
    const load = new SourceLoad(maker, [source]);
    const copy = async (...words: string[]): Promise<void> => {
      await basalt.call("FLUSHALL");
      await succeeds(start(...words));
      await succeeds(start(source.url, "--check"));
    };
    for (const preamble of ["yes", "no"]) {
      await load.write(300);
      await source.call("CONFIG", "SET", "aof-use-rdb-preamble", preamble);
      await source.call("BGREWRITEAOF");
      await source.shows("aof_rewrite_in_progress:0", "INFO");
      await load.write(300);
      await load.stop();
      await copy(join(source.folder, "appendonlydir"));
    }
    await source.call("SAVE");
    await copy(join(source.folder, "dump.rdb"));
    await copy(source.url);
    await copy(source.url, "--copy-by", "scan");
  },
);

test("the commands that only Redis 8 has have the same effects, down to the counts of deliveries", async () => {
  sources = new Sources("redis-8");
  const source = await sources.server();
  const run = start(source.url, "--follow");
  await run.says("is up to date");
  const random = new SeededRandom(8);
  const tags = Array.from({ length: 40 }, (_, at) => `s${at}`);
  for (const [at, tag] of tags.entries()) {
    for (let round = 0; round < 10 + at; round++)
      await source.client.pipeline(roundOf("redis-8", random, tag));
  }
  await new SourceLoad("redis-8", [source]).stop();
  await endsEqual(run, source.url);
  const deliveries = async (client: TypedClient, tag: string): Promise<string[]> =>
    itemsOf(await client.call("XPENDING", `{${tag}}:stream`, "b", "-", "+", "1000")).map((delivery) => {
      const [id, consumer, , times] = itemsOf(delivery);
      return `${tag} ${render(id!)} ${render(consumer!)} ${Math.min(Number(times!.value), Number.MAX_SAFE_INTEGER)}`;
    });
  let released = 0;
  for (const tag of tags) {
    const entries = await source.call("XRANGE", `{${tag}}:stream`, "-", "+");
    const exists = (line: string): boolean => entries.includes(line.split(" ")[1]!);
    const wanted = (await deliveries(source.client, tag)).filter(exists);
    expect((await deliveries(basalt, tag)).filter(exists)).toEqual(wanted);
    released += wanted.filter((line) => line.includes('""')).length;
  }
  expect(released).toBeGreaterThan(5);
});

test("the changes of arrays, which Basalt lacks, are named", async () => {
  sources = new Sources("redis-8");
  const source = await sources.server();
  const run = start(source.url, "--follow");
  await run.says("is up to date");
  await source.call("ARSET", "array", 0, "a");
  await source.call("SET", "later", 1);
  expect(await run.end()).toEqual([1, false]);
  expect(run.printed).toContain('Not applied in database 0: "ARSET" "array"');
  expect((await basalt.call("GET", "later")).value).toBe("1");
});

test.each(MAKERS)(
  "a cluster of %s is followed through a failover, and an import that was killed goes on",
  async (maker) => {
    sources = new Sources(maker);
    const nodes = await sources.cluster(3, 1);
    const [masters, replica] = [nodes.slice(0, 3), nodes[3]!];
    const load = new SourceLoad(maker, masters);
    await load.write(100);
    // The given node is the one that fails.
    const run = start(masters[0]!.url, "--follow");
    await run.says("is up to date");
    const library = "#!lua name=library\nredis.register_function('answer', function() return 42 end)";
    for (const master of masters) await master.call("FUNCTION", "LOAD", library);
    for (const master of masters) await master.call("FUNCTION", "DELETE", "library");
    await load.write(100);
    await load.stop();
    // Otherwise the import could have more than the new master, and would rightly begin again.
    await masters[0]!.call("CLIENT", "PAUSE", 10_000, "WRITE");
    await replica.shows(
      `slave_repl_offset:${/master_repl_offset:(\d+)/.exec(await masters[0]!.call("INFO"))![1]}`,
      "INFO",
    );
    await masters[0]!.kill();
    await run.says(`at 127.0.0.1:${replica.port}`);
    masters[0] = replica;
    for (const master of masters) await master.shows("cluster_state:ok", "CLUSTER", "INFO");
    await load.write(100);
    await load.stop();
    await succeeds(start(replica.url, "--check"));

    let marker = "unchecked";
    while (marker.includes("unchecked")) marker = String((await basalt.call("GET", "basalt:import")).value);
    await endsEqual(run, replica.url);
    await basalt.call("SET", "basalt:import", marker);
    for (const master of masters) await master.client.pipeline(["a", "b", "c"].map((key) => ["INCR", key]));
    const second = start(masters[1]!.url, "--follow");
    await second.says("Redis goes on", 3);
    await endsEqual(second, replica.url);
    expect(run.printed + second.printed).not.toContain(AGAIN);
  },
);

test.each([
  ["redis-8", "key by key"],
  ["redis-8", "as a whole"],
  ["valkey-9", "as a whole"],
] as const)(
  "if a cluster of %s moves a slot %s, or a master is flushed, all data are copied again",
  async (maker, way) => {
    sources = new Sources(maker);
    const masters = await sources.cluster(3);
    const [from, to, third] = [masters[0]!, masters[1]!, masters[2]!];
    await new SourceLoad(maker, masters).write(100);
    await from.call("SET", "b", "moved");
    const run = start(third.url, "--follow");
    await run.says("is up to date");
    const [slot, fromId, toId] = [3300, await from.call("CLUSTER", "MYID"), await to.call("CLUSTER", "MYID")];
    if (way === "key by key") {
      await to.call("CLUSTER", "SETSLOT", slot, "IMPORTING", fromId);
      await from.call("CLUSTER", "SETSLOT", slot, "MIGRATING", toId);
      await from.call("MIGRATE", "127.0.0.1", to.port, "b", 0, 5000);
      await run.says("Slots are moving");
      for (const master of [to, from, third]) await master.call("CLUSTER", "SETSLOT", slot, "NODE", toId);
    } else if (maker === "redis-8") await to.call("CLUSTER", "MIGRATION", "IMPORT", slot, slot);
    else await from.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", toId);
    for (const master of masters) await master.shows(` ${slot} `, "CLUSTER", "NODES");
    await run.says(AGAIN);
    await catchesUp(run, third.url);
    const copies = run.printed.split("Following the changes").length - 1;
    await third.call("FLUSHALL");
    await run.says("A master has run FLUSHALL");
    await run.says("Following the changes", copies + 1);
    await endsEqual(run, third.url);
    expect((await basalt.call("GET", "b")).value).toBe("moved");
  },
);

test.each(MAKERS)("the master that a Sentinel of %s names is followed through a failover", async (maker) => {
  sources = new Sources(maker);
  const logins = ["requirepass secret", "masterauth secret"];
  const master = await sources.server(...logins);
  const replica = await sources.server(...logins, `replicaof 127.0.0.1 ${master.port}`);
  const other = await sources.server();
  for (const each of [master, replica]) await each.call("AUTH", "secret");
  await replica.shows("master_link_status:up", "INFO");
  const sentinel = await sources.sentinel(
    `sentinel monitor shop 127.0.0.1 ${master.port} 1`,
    "sentinel auth-pass shop secret",
    "sentinel down-after-milliseconds shop 1000",
    `sentinel monitor other 127.0.0.1 ${other.port} 1`,
  );
  await sentinel.shows('"master-link-status" $"ok"', "SENTINEL", "REPLICAS", "shop");
  expect(await start(sentinel.url).outcome()).toEqual([
    1,
    expect.stringContaining("Choose one with --master-name"),
  ]);
  const source = [sentinel.url, "--master-name", "shop", "--master-password", "secret"];
  const masters = [master];
  const load = new SourceLoad(maker, masters);
  const run = start(...source, "--follow");
  await run.says("is up to date");
  await load.write(100);
  await master.kill();
  await sentinel.shows(String(replica.port), "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "shop");
  // The Sentinel has disconnected the clients of the new master.
  replica.client = await TypedClient.connect(replica.port);
  await replica.call("AUTH", "secret");
  masters[0] = replica;
  await load.write(100);
  await load.stop();
  await catchesUp(run, ...source);
  expect(run.printed).toContain(`127.0.0.1:${replica.port}`);
  await endsEqual(run, ...source);
});
