// `start()`: its ports, options, reset and errors.
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { inspect } from "node:util";
import type { Basalt, StartOptions } from "../../../../src/tools/embedded/entry";
import { start } from "../../../../src/tools/embedded/index";
import { temporaryDirectory } from "../../../support/processes/basalt-process";
import { dynamoDbAt } from "../../../support/processes/dynamodb-client";
import { KvClient } from "../../../support/processes/kv-client";
import { listeningPorts } from "../../../support/processes/listening-ports";
import { RedisClient } from "../../../support/processes/redis-client";

const directory = temporaryDirectory("embedded");
const started: Basalt[] = [];
afterEach(() => Promise.all(started.splice(0).map((db) => db.stop())));
afterAll(() => directory.remove());

async function open(options?: StartOptions): Promise<[Basalt, RedisClient]> {
  const db = await start(options);
  started.push(db);
  return [db, await RedisClient.connect(db.connection.port)];
}

test("a server has two free ports, and leaves neither process nor folder", async () => {
  const [db, redis] = await open();
  expect(await redis.send("PING")).toBe("PONG");
  expect(db.url).toBe(`redis://127.0.0.1:${db.ports["redis"]}`);
  expect(db.dynamoDbEndpoint).toBe(`http://127.0.0.1:${db.ports["dynamodb"]}`);
  expect(new Set(listeningPorts(db.pid))).toEqual(new Set([db.ports["redis"], db.ports["dynamodb"]]));
  await db[Symbol.asyncDispose]();
  expect([`/proc/${db.pid}`, dirname(db.dataDir)].filter(existsSync)).toEqual([]);
  await expect(db.reset()).rejects.toMatchObject({ code: "STOPPED" });
});

test("a copy has the addresses of the open ports, and console.log shows no password", async () => {
  const [db] = await open({ requirepass: "secret", managerPort: 0 });
  const { url, connection, ports, dataDir, pid } = db;
  for (const copy of [{ ...db }, JSON.parse(JSON.stringify(db))])
    expect(copy).toMatchObject({ url, connection, ports, dataDir, pid });
  expect(inspect(db)).not.toContain("secret");
});

test("the program's variables for Node.js do not reach the server, except those about the machine", async () => {
  const own = [
    "NODE_V8_COVERAGE",
    "NODE_COMPILE_CACHE",
    "NODE_TLS_REJECT_UNAUTHORIZED",
    "UV_THREADPOOL_SIZE",
  ];
  const names = [...own, "NODE_EXTRA_CA_CERTS", "AWS_PROFILE"];
  for (const name of names) process.env[name] = join(directory.path, "of the program");
  const [db] = await open().finally(() => names.forEach((name) => delete process.env[name]));
  const variables = readFileSync(`/proc/${db.pid}/environ`, "utf8").split("\0");
  expect(
    variables.filter((each) => each.endsWith("of the program")).map((each) => each.split("=")[0]),
  ).toEqual(names.slice(own.length));
});

test("if options name ports, only those and Redis's are open", async () => {
  const [db] = await open({ managerPort: 0 });
  expect(new Set(listeningPorts(db.pid))).toEqual(new Set([db.ports["redis"], db.ports["manager"]]));
  expect(() => db.dynamoDbEndpoint).toThrow("Start Basalt with the option dynamodbPort: 0.");
  const page = await fetch(`http://127.0.0.1:${db.ports["manager"]}/`);
  expect(await page.text()).toContain("<title>Basalt</title>");
});

test.each([{}, { cores: 2 }])("reset deletes the data of all protocols, with %j", async (options) => {
  const [db, redis] = await open({ ...options, kvPort: 0, dynamodbPort: 0 });
  const tables = dynamoDbAt(db.ports["dynamodb"]!);
  const ordered = new KvClient(db.ports["kv"]!);
  const key = "key";
  const library = "#!lua name=library\nredis.register_function('one', function() return 1 end)";
  for (let round = 0; round < 2; round++) {
    expect(await redis.send("FT.CREATE", "books", "SCHEMA", "title", "TEXT")).toBe("OK");
    expect(String(await redis.send("FUNCTION", "LOAD", library))).toBe("library");
    await redis.send("MSET", "a", 1, "b", 2, "c", 3);
    await redis.send("COPY", "a", "a", "DB", 5);
    await tables.createTable({
      TableName: "orders",
      KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
      AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
      BillingMode: "PAY_PER_REQUEST",
      DeletionProtectionEnabled: true,
    });
    expect(await ordered.call("RawKV/RawPut", { key, value: key })).toMatchObject({ status: "OK" });
    const present = await ordered.call("RawKV/RawGet", { key });
    await redis.send("ACL", "SETUSER", "default", "-flushall");
    await db.reset();
    expect(String(await redis.send("INFO", "keyspace"))).not.toContain("keys=");
    expect((await tables.listTables({})).TableNames).toEqual([]);
    expect(await ordered.call("RawKV/RawGet", { key })).toEqual(
      await ordered.call("RawKV/RawGet", { key: "never written" }),
    );
    expect(await ordered.call("RawKV/RawGet", { key })).not.toEqual(present);
  }
  tables.destroy();
  ordered.close();
});

test("a dataDir keeps its data, and has one server at a time", async () => {
  const dataDir = join(directory.path, "kept");
  const [first, writer] = await open({ dataDir });
  await writer.send("SET", "greeting", "hello");
  await expect(start({ dataDir })).rejects.toMatchObject({ code: "DIR_IN_USE" });
  await first.stop();
  const [, reader] = await open({ dataDir });
  expect(String(await reader.send("GET", "greeting"))).toBe("hello");
});

test("options and a configuration file count, but variables do not", async () => {
  const config = join(directory.path, "basalt.toml");
  writeFileSync(config, 'requirepass = "p@ss"\nkv-port = 0\n');
  process.env["BASALT_DATA_DIR"] = join(directory.path, "precious");
  const lines: string[] = [];
  const [db, redis] = await open({ config, clusterMode: true, log: (line) => lines.push(line) });
  delete process.env["BASALT_DATA_DIR"];
  expect(db.url).toBe(`redis://default:p%40ss@127.0.0.1:${db.ports["redis"]}`);
  expect(await redis.send("AUTH", db.connection.password!)).toBe("OK");
  expect(String(await redis.send("INFO", "cluster"))).toContain("cluster_enabled:1");
  expect(db.ports).toHaveProperty("kv");
  expect(db.dataDir).toContain("basalt-temporary-");
  await db.stop();
  expect(lines.join()).toContain('"msg":"ready"');
});

test.each([
  [{ datadir: "x" }, "Unknown option datadir: did you mean dataDir?"],
  [{ redisPort: 70_000 }, "Invalid value `70000` for redisPort"],
  [{ dataDir: null }, "Invalid value for dataDir"],
  [{ previousClusterSecret: false }, "Invalid value for previousClusterSecret"],
  ["data", "The options must be an object"],
])("%j is refused", async (options, message) => {
  await expect(start(options as StartOptions)).rejects.toMatchObject({
    code: "BAD_OPTION",
    message: expect.stringContaining(message),
  });
});

test("a crash is an error of later calls, and stop still cleans up", async () => {
  const [db, redis] = await open();
  process.kill(db.pid, "SIGKILL");
  const error = { code: "CRASHED", message: "Basalt has crashed (SIGKILL)." };
  await expect(db.reset()).rejects.toMatchObject(error);
  expect(await db.crashed).toMatchObject(error);
  await redis.closed;
  await expect(db.stop()).rejects.toMatchObject(error);
  expect(existsSync(dirname(db.dataDir))).toBe(false);
});

test("calls may overlap and be repeated, and a reset that a stop interrupts does not hang", async () => {
  const [db, redis] = await open();
  await redis.send("SET", "greeting", "hello");
  await Promise.all([db.reset(), db.reset(), db.reset()]);
  expect(await redis.send("DBSIZE")).toBe(0);
  const outcomes = await Promise.allSettled([db.stop(), db.reset(), db.stop()]);
  expect([outcomes[0].status, outcomes[2].status]).toEqual(["fulfilled", "fulfilled"]);
  expect(existsSync(db.dataDir)).toBe(false);
});

test("other users of the machine see neither data nor password, and the limits of memory and disk hold", async () => {
  const [db, redis] = await open({ requirepass: "sesame", minFreeDisk: "1000000GiB" });
  expect(statSync(dirname(db.dataDir)).mode & 0o077).toBe(0);
  for (const file of ["cmdline", "environ"])
    expect(readFileSync(`/proc/${db.pid}/${file}`, "latin1")).not.toContain("sesame");
  await redis.send("AUTH", "sesame");
  expect(String(await redis.send("CONFIG", "GET", "memory"))).toBe(`memory,${256 * 2 ** 20}`);
  expect(await redis.send("SET", "greeting", "hello")).toMatchObject({
    message: expect.stringMatching(/disk/),
  });
});

test("fake timers hold nothing up", async () => {
  jest.useFakeTimers({ doNotFake: ["nextTick"] });
  const db = await start();
  await db.reset();
  await db.stop();
  jest.useRealTimers();
  expect(existsSync(db.dataDir)).toBe(false);
});

test("twenty servers run side by side", async () => {
  const all = await Promise.all(Array.from({ length: 20 }, () => open()));
  const counts = await Promise.all(all.map(([, redis]) => redis.send("INCR", "visits")));
  expect(counts).toEqual(all.map(() => 1));
});
