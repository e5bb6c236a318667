// A standby of a node with three shards, through the command line and all protocols.
import { cpSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ReplyError } from "../../../../../src/formats/resp/index";
import { eventually, pause } from "../../../../support/cluster/deadlines";
import { readDocumentation } from "../../../../hammer/commands/documentation";
import { basalt, windowReaches } from "../../../../support/processes/archive-commands";
import { BasaltProcess, temporaryDirectory } from "../../../../support/processes/basalt-process";
import { dynamoDbAt } from "../../../../support/processes/dynamodb-client";
import { KvClient } from "../../../../support/processes/kv-client";
import { RedisClient } from "../../../../support/processes/redis-client";
import {
  adminAddressOf,
  caughtUp,
  standbyStatus,
  startStandby,
} from "../../../../support/processes/standbys";

const directory = temporaryDirectory("standby");
const pathOf = (name: string) => join(directory.path, name);
const ARCHIVE = pathOf("archive");
const PORTS = ["kv", "dynamodb", "router", "manager"].flatMap((name) => [`--${name}-port`, "0"]);
const READONLY = "READONLY You can't write against a read only replica.";
const servers: BasaltProcess[] = [];
const spawned = (server: BasaltProcess) => void servers.push(server);
let primary: BasaltProcess;
let standby: BasaltProcess;

const startPrimary = () =>
  BasaltProcess.start({
    directory: pathOf("primary"),
    flags: [...PORTS, "--admin-port", "0", "--shards", "3"],
    spawned,
  });
const follow = (name: string, ...flags: string[]) =>
  startStandby(ARCHIVE, { directory: pathOf(name), flags: [...PORTS, ...flags], metricsPort: "0", spawned });
const administer = (server: BasaltProcess, ...words: string[]) =>
  basalt(...words, "--address", adminAddressOf(server));

/** Sends commands on one connection, and returns the last reply. An error is its text. */
async function send({ redisPort }: BasaltProcess, ...commands: string[]) {
  const client = await RedisClient.connect(redisPort);
  const replies = await Promise.all(commands.map((command) => client.send(...command.split(" "))));
  await client.close();
  const last = replies.at(-1);
  return last instanceof ReplyError ? last.message : last;
}

async function fetchFrom(port: string, path: string, init?: RequestInit) {
  const response = await fetch(`http://127.0.0.1:${standby.ports[port]}${path}`, init);
  return { status: response.status, text: await response.text() };
}

beforeAll(async () => {
  primary = await startPrimary();
});

afterAll(async () => {
  await Promise.all(servers.map((server) => server.kill()));
  directory.remove();
});

test("a standby that cannot work does not start, and leaves other data alone", async () => {
  const refusal = async (name: string, ...flags: string[]) => {
    const options = { directory: pathOf(name), standbyOf: ARCHIVE, flags: ["--admin-port", "off", ...flags] };
    const { code, output } = await BasaltProcess.startRefused(options);
    return `${code} ${output}`;
  };
  expect(await refusal("standby")).toMatch(/^1 .*has no archive/);
  expect(await refusal("standby", "--cores", "2")).toMatch(/^1 .*one node on one core/);
  await send(primary, "MSET a 1 b 2 c 3");
  await administer(primary, "archive", "start", ARCHIVE);
  await windowReaches(adminAddressOf(primary), Date.now());
  await primary.stop();
  cpSync(ARCHIVE, pathOf("other-files"), { recursive: true });
  expect(await refusal("other-files")).toMatch(/^1 .*is not empty/);
  expect(await refusal("primary")).toMatch(/^1 .*has the data of a primary/);
  cpSync(pathOf("primary"), pathOf("old-copy"), { recursive: true });
  primary = await startPrimary();
  expect(await administer(primary, "standby", "promote")).toMatch(/^1 .*is a primary/);
});

test("it follows all protocols, search, users and a new shard", async () => {
  standby = await follow("standby");
  expect(await send(standby, "MGET a b c")).toEqual(["1", "2", "3"]);
  expect(await send(standby, "ROLE")).toEqual(["slave", "", 0, "connected", expect.any(Number)]);
  expect(await send(standby, "INFO replication")).toMatch(/role:slave\r\n[^]*slave_read_only:1/);
  expect(await send(standby, "HELLO 2")).toContain("replica");
  const waiting = send(standby, "XREAD BLOCK 0 STREAMS events 0");
  await send(
    primary,
    "FT.CREATE books SCHEMA title TEXT",
    "HSET book:1 title Dune",
    "ACL SETUSER ada on >secret +get ~*",
  );
  const [ours, theirs] = [primary, standby].map(({ ports }) => ({
    kv: new KvClient(ports["kv"]!),
    dynamoDb: dynamoDbAt(ports["dynamodb"]!),
  }));
  const [TableName, Item] = ["orders", { id: { S: "one" } }];
  await ours!.dynamoDb.createTable({
    TableName,
    BillingMode: "PAY_PER_REQUEST",
    AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
    KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
  });
  await ours!.dynamoDb.putItem({ TableName, Item });
  await ours!.kv.put("ordered", "value");
  expect(await administer(primary, "shards", "add", "--move")).toContain("Shard 4 was added");
  await send(primary, "XADD events 1-1 kind late");
  await caughtUp(standby);

  expect(await waiting).toEqual([["events", [["1-1", ["kind", "late"]]]]]);
  expect(await send(standby, "DEBUG DIGEST")).toBe(await send(primary, "DEBUG DIGEST"));
  expect(await send(standby, "FT.SEARCH books dune NOCONTENT")).toEqual([1, "book:1"]);
  expect(await send(standby, "AUTH ada secret", "GET a")).toBe("1");
  expect((await theirs!.dynamoDb.scan({ TableName })).Items).toEqual([Item]);
  await expect(theirs!.dynamoDb.deleteItem({ TableName, Key: Item })).rejects.toThrow(/or a standby/);
  await expect(theirs!.dynamoDb.deleteTable({ TableName })).rejects.toThrow(/or a standby/);
  expect(await theirs!.kv.get("ordered", await theirs!.kv.timestamp())).toMatchObject({ value: "value" });
  expect(await theirs!.kv.put("ordered", "other")).toMatchObject({ status: "FAILED_PRECONDITION" });
  const query = (text: string) => ({
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ query: text }),
  });
  expect((await fetchFrom("router", "/v1/execute", query("GET b"))).text).toContain('"2"');
  expect((await fetchFrom("router", "/v1/execute", query("SET b 3"))).status).toBe(409);
  expect(await administer(standby, "shards", "add")).toMatch(/^1 This node is a standby/);
  expect(await administer(standby, "backup", pathOf("backup"))).toMatch(/^0 [^]*4 shards/);
  const exported = ["export", pathOf("dump.rdb"), "--server", `127.0.0.1:${standby.redisPort}`];
  expect(await basalt(...exported)).toContain("dump.rdb has");
  expect(await send(standby, "REPLICAOF NO ONE")).toContain("basalt standby promote");
  for (const { kv, dynamoDb } of [ours!, theirs!]) {
    kv.close();
    dynamoDb.destroy();
  }
});

test("every command that can change something is refused, also in a transaction and a script", async () => {
  const client = await RedisClient.connect(standby.redisPort);
  const arities = new Map<string, number>();
  const note = ([name, arity, , , , , , , , subcommands]: unknown[]): void => {
    arities.set(name as string, Math.abs(arity as number));
    for (const each of subcommands as unknown[][]) note(each);
  };
  for (const row of (await client.send("COMMAND")) as unknown[][]) note(row);
  const writes = (await readDocumentation(client)).filter(({ flags }) => flags.has("write"));
  expect(writes.length).toBeGreaterThan(150);
  for (const { name, words } of writes) {
    const reply = await client.send(...words, ...Array<string>(arities.get(name)! - words.length).fill("1"));
    expect([name, reply]).toEqual([name, new ReplyError(READONLY)]);
  }
  await client.close();
  for (const command of ["ACL SETUSER eve", "ACL DELUSER ada", "SCRIPT FLUSH", "FT.CREATE i SCHEMA t TAG"])
    expect([command, await send(standby, command)]).toEqual([command, READONLY]);
  expect(await send(standby, "MULTI", "GET a", "DEL a", "EXEC")).toMatch(/^EXECABORT/);
  expect(await send(standby, "EVAL return(redis.call('del','a')) 0")).toMatch(/^READONLY/);
  const digest = await send(standby, "SCRIPT LOAD return(redis.call('get',KEYS[1]))");
  expect(await send(standby, `EVALSHA_RO ${String(digest)} 1 a`)).toBe("1");
  expect(await send(standby, "MULTI", "DBSIZE", "MGET a b", "EXEC")).toEqual([5, ["1", "2"]]);
});

test("reads never fail while the standby applies changes", async () => {
  const [writer, reader] = [
    await RedisClient.connect(primary.redisPort),
    await RedisClient.connect(standby.redisPort),
  ];
  const value = "x".repeat(10_000);
  const keys = Array.from({ length: 8 }, (_, at) => `pair:${at}`);
  let [written, shown, isWriting] = [0, 0, true];
  const writing = (async () => {
    for (const endMs = Date.now() + 3000; Date.now() < endMs;)
      await writer
        .send("MSET", "filler", value, ...keys.flatMap((key) => [key, written + 1]))
        .then(() => written++);
    isWriting = false;
  })();
  while (isWriting || shown < written) {
    const [values, one, role, count, found] = await Promise.all(
      [
        ["MGET", ...keys],
        ["GET", keys[0]!],
        ["ROLE"],
        ["KEYS", "pair:*"],
        ["FT.SEARCH", "books", "dune", "NOCONTENT"],
      ].map((words) => reader.send(...words)),
    );
    expect(new Set(values as string[]).size).toBe(1);
    expect([Number((values as string[])[0]) >= shown, Number(one) >= shown]).toEqual([true, true]);
    expect([(role as string[])[0], (count as string[]).length % keys.length, found]).toEqual([
      "slave",
      0,
      [1, "book:1"],
    ]);
    shown = Number(one);
  }
  await writing;
  await Promise.all([writer.close(), reader.close()]);
});

test("without its store it keeps its moment, says so everywhere, and goes on afterwards", async () => {
  await send(primary, "SET short lived PX 8000");
  await caughtUp(standby);
  await primary.stop();
  renameSync(ARCHIVE, pathOf("away"));
  await standby.kill();
  const refused = await BasaltProcess.startRefused({ directory: pathOf("standby") });
  expect(refused.output).toContain("has the data of a standby");
  standby = await follow("standby");
  const { momentMs } = await standbyStatus(standby, ({ problem }) => problem !== "");
  expect(await administer(standby, "standby", "status")).toMatch(
    /^1 Standby of .* It has the data up to [^]*has no archive/,
  );
  await eventually(
    30_000,
    "health is well",
    async () =>
      /^1 [^]*DEGRADED: the standby cannot use its archive/.exec(await administer(standby, "status")) ??
      undefined,
  );
  expect((await fetchFrom("routerMetrics", "/metrics")).text).toContain(
    'basalt_standby_problem{cause="archive"} 1',
  );
  expect((await fetchFrom("routerMetrics", "/ready")).status).toBe(200);
  expect(JSON.parse((await fetchFrom("manager", "/api/v1/standby")).text)).toMatchObject({
    standby: true,
    moment: new Date(momentMs).toISOString(),
  });
  // The console needs these.
  for (const path of ["shards", "nodes", "events", "balancer", "archive", "users"])
    expect([path, (await fetchFrom("manager", `/api/v1/${path}`)).status]).toEqual([path, 200]);
  expect((await fetchFrom("manager", "/api/v1/health")).text).toContain("standby cannot use its archive");
  const left = await send(standby, "PTTL short");
  await pause(100);
  expect(await send(standby, "PTTL short")).toBe(left);

  renameSync(pathOf("away"), ARCHIVE);
  primary = await startPrimary();
  await send(primary, "SET a 10");
  expect(await caughtUp(standby)).toMatchObject({ problem: "" });
  expect(await send(standby, "GET a")).toBe("10");
});

test("it stops before a damaged file, and starts again from the base that the primary then writes", async () => {
  await standby.stop();
  await send(primary, "SET a marked-value");
  await windowReaches(adminAddressOf(primary), Date.now() + 50);
  const segments = readdirSync(ARCHIVE, { recursive: true, encoding: "utf8" }).filter((name) =>
    /segments\/./.test(name),
  );
  const path = segments
    .map((name) => join(ARCHIVE, name))
    .find((each) => readFileSync(each).includes("marked-value"))!;
  writeFileSync(path, readFileSync(path, "latin1").replace("marked-value", "market-value"), "latin1");
  standby = await follow("standby");
  expect((await standbyStatus(standby, ({ cause }) => cause === "archive")).problem).toContain(path);
  expect(await send(standby, "GET a")).toBe("10");
  await administer(primary, "archive", "verify");
  await caughtUp(standby);
  expect(standby.output).toMatch(/lost files of shard \d\. The standby starts again from a base/);
  expect(await send(standby, "GET a")).toBe("marked-value");
  expect(await send(standby, "FT.SEARCH books dune NOCONTENT")).toEqual([1, "book:1"]);
});

test("a delayed standby is promoted to the moment before a mistake, and stays a primary", async () => {
  let delayed = await follow("delayed", "--delay", "1h");
  const { momentMs } = await standbyStatus(delayed);
  // The second standby below must start and stop within these seconds, or it would pass `before`.
  const marginSeconds = 10;
  await pause((marginSeconds - 2) * 1000);
  await send(primary, "SET b before-the-mistake");
  await pause(100);
  const before = new Date().toISOString();
  await pause(100);
  await send(primary, "FLUSHALL");
  await caughtUp(standby);
  expect(await standbyStatus(delayed)).toMatchObject({ momentMs, isBehind: false });
  expect(await administer(delayed, "standby", "promote", "--at", "2 hours ago")).toMatch(
    /^1 .*cannot go back/,
  );
  expect(await administer(delayed, "standby", "promote", "--primary", adminAddressOf(primary))).toMatch(
    /^1 .*--delay/,
  );
  await delayed.stop();
  // The window has a gap after its first moments, which a promotion does not cross.
  rmSync(pathOf("delayed"), { recursive: true });
  const delaySeconds = Math.ceil((Date.now() - Date.parse(before)) / 1000) + marginSeconds;
  delayed = await follow("delayed", "--delay", `${delaySeconds}s`);
  await delayed.stop();
  delayed = await follow("delayed", "--delay", "1h");
  expect(await administer(delayed, "standby", "promote", "--at", before)).toMatch(
    /^1 The primary is running/,
  );
  expect(await administer(delayed, "standby", "promote", "--at", before, "--force")).toContain(
    `up to ${before.replace("T", " ")}`,
  );
  expect(await send(delayed, "APPEND b !")).toBe(19);
  await delayed.kill();
  delayed = await follow("delayed", "--delay", "1h");
  expect(await send(delayed, "APPEND b !")).toBe(20);
  await delayed.kill();
});

test("when the primary's data is put back, the standby follows the new history", async () => {
  await primary.stop();
  rmSync(pathOf("primary"), { recursive: true });
  renameSync(pathOf("old-copy"), pathOf("primary"));
  primary = await startPrimary();
  await caughtUp(standby);
  expect(standby.output).toContain("has begun a new history. The standby starts again from a base");
  expect(await send(standby, "MGET a b c")).toEqual(["1", "2", "3"]);
});

test("a planned switch under load loses no write, and the old primary takes none", async () => {
  const client = await RedisClient.connect(primary.redisPort);
  const blocked = send(primary, "BLPOP nothing 0");
  let acknowledged = 0;
  const writing = (async () => {
    while ((await client.send("MSET", "a", acknowledged + 1, "b", acknowledged + 1)) === "OK") acknowledged++;
  })();
  const switched = await administer(standby, "standby", "promote", "--primary", adminAddressOf(primary));
  expect(switched).toMatch(/^0 [^]*No write was lost/);
  expect(await blocked).toBe("UNBLOCKED this cluster has stopped its writes for a switch to its standby");
  await writing.finally(() => client.close());
  expect(await send(standby, "MGET a b")).toEqual([String(acknowledged), String(acknowledged)]);
  expect(await send(standby, "MSET a 0 b 0")).toBe("OK");
  expect(await send(standby, "INFO replication")).toContain("role:master");
  expect(await administer(standby, "archive", "start", ARCHIVE)).toMatch(/^1 .*another cluster/);
  expect(await administer(standby, "archive", "start", pathOf("new-archive"))).toMatch(/^0 /);
  await primary.kill();
  primary = await startPrimary();
  expect(await send(primary, "ACL SETUSER eve")).toBe(READONLY);
  expect(await administer(primary, "status")).toMatch(/^1 [^]*writes are stopped for a switch/);
  expect(await administer(primary, "standby", "cancel-switch")).toMatch(/^1 .*has handed over/);
  expect(await administer(primary, "standby", "cancel-switch", "--force")).toMatch(/^0 .*two primaries/s);
  expect(await send(primary, "SET a 0")).toBe("OK");
});
