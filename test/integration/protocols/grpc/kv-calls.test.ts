// Every call of RawKV and TransactionalKV on a real server, through a usual gRPC client.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { EXPORT } from "../../../unit/cli/transfer-commands";
import { eventually } from "../../../support/cluster/deadlines";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { KvClient } from "../../../support/processes/kv-client";
import { RedisClient } from "../../../support/processes/redis-client";
import { runnerOf } from "../../../unit/cli/runner";

const runExport = runnerOf("export", EXPORT);

const MiB = 1024 * 1024;
const directory = temporaryDirectory("kv-calls");
let server: BasaltProcess;
let client: KvClient;

async function start(path = join(directory.path, "data")): Promise<void> {
  server = await BasaltProcess.start({
    directory: path,
    flags: ["--kv-port", "0", "--shards", "3"],
    metricsPort: "0",
  });
  client = new KvClient(server.ports["kv"]!);
}

beforeAll(() => start());

afterAll(async () => {
  client.close();
  await server.kill();
  directory.remove();
});

async function scan(request: object): Promise<string[] | string> {
  const { kv, status } = await client.call("RawKV/RawScanAt", { limit: 100, ...request });
  return kv?.map(({ key, value }) => `${key}=${value}`) ?? status;
}

test("an export warns that it leaves out ordered keys, but only if there are any", async () => {
  const printedByExport = async (): Promise<string> => {
    let printed = "";
    const say = (text: string): void => {
      printed += text;
    };
    const words = [join(directory.path, "dump.rdb"), "--server", `127.0.0.1:${server.redisPort}`];
    expect(await runExport(words, { environment: {}, print: say, complain: say })).toBe(0);
    return printed;
  };
  expect(await printedByExport()).not.toContain("ordered keys");
  await client.put("z", "v");
  await eventually(
    5000,
    "it has not warned",
    async () => (await printedByExport()).includes("leaves out the ordered keys") || undefined,
  );
});

test("Distribution shows and splits the routes of ordered keys, and tells its watchers", async () => {
  const events: object[] = [];
  const watch = client.watch({}, (event) => events.push(event));
  const listed = await client.call("Distribution/ListRoutes");
  expect(listed.routes).toMatchObject([{ start: "", end: "", raftGroupId: 1n }]);
  const split = {
    expectedCatalogVersion: listed.catalogVersion,
    routeId: listed.routes![0]!.routeId,
    splitKey: "s:b",
  };
  await eventually(5000, "the watch has no snapshot", () => events[0]);
  expect(await client.call("Distribution/SplitRange", split)).toMatchObject({
    left: { end: "s:b" },
    right: { start: "s:b" },
  });
  expect((await client.call("Distribution/SplitRange", split)).status).toBe("ABORTED");
  expect(await client.call("Distribution/GetRoute", { key: "t" })).toMatchObject({ start: "s:b", end: "" });
  expect(await eventually(5000, "the watch has no delta", () => events[1])).toHaveProperty("delta.mutations");
  watch.cancel();
});

test("a value is put, read and deleted, and both services share their keys", async () => {
  expect(await client.get("color")).toMatchObject({ status: "OK", exists: false, value: "" });
  const first = await client.put("color", "red");
  expect(first).toMatchObject({ status: "OK", success: true });
  expect(await client.call("TransactionalKV/Get", { key: "color" })).toMatchObject({
    value: "red",
    readAtIndex: 0n,
  });
  const second = await client.call("TransactionalKV/Put", { key: "color", value: "" });
  expect(second.commitIndex).toBeGreaterThan(first.commitIndex!);
  expect(await client.get("color")).toMatchObject({ exists: true, value: "" });
  expect(await client.call("RawKV/RawDelete", { key: "color" })).toMatchObject({ success: true });
  expect(await client.get("color")).toMatchObject({ exists: false });
  expect(await client.call("TransactionalKV/Delete", { key: "color" })).toMatchObject({ success: true });
});

test("timestamps are exact: a read one unit before a write misses it", async () => {
  // Writes in the same millisecond differ only in the bits that a double would lose.
  const keys = Array.from({ length: 40 }, (_, at) => `exact:${at}`);
  await Promise.all(keys.map((key) => client.put(key, "v")));
  const times = new Set<bigint>();
  for (const key of keys) {
    const { ts } = await client.call("RawKV/RawLatestCommitTS", { key });
    times.add(ts!);
    expect((await client.get(key, ts)).exists).toBe(true);
    expect((await client.get(key, ts! - 1n)).exists).toBe(false);
  }
  expect(times.size).toBe(keys.length);
  const { ts: latest } = await client.call("RawKV/RawLatestCommitTS");
  expect([...times].every((time) => time <= latest!)).toBe(true);
});

test("scans go in both directions, now and at a timestamp", async () => {
  for (const key of ["s:a", "s:b", "s:c"]) await client.put(key, "1");
  const ts = await client.timestamp();
  await client.put("s:b", "2");
  await client.call("RawKV/RawDelete", { key: "s:c" });
  const range = { startKey: "s:", endKey: "s;" };
  expect(await scan(range)).toEqual(["s:a=1", "s:b=2"]);
  expect(await scan({ ...range, ts, reverse: true, limit: 2 })).toEqual(["s:c=1", "s:b=1"]);
  expect(await scan({ ...range, keysOnly: true, groupId: 1 })).toEqual(["s:a=", "s:b="]);
  expect(await scan({ ...range, groupId: 2 })).toEqual([]);
  expect(await scan({ ...range, limit: 0 })).toEqual([]);
  const { kv } = await client.call("TransactionalKV/Scan", { ...range, limit: 1 });
  expect(kv).toMatchObject([{ key: "s:a", value: "1" }]);
});

test("a transaction commits all its changes, and the loser of a conflict gets an error for the key", async () => {
  await client.put("t:gone", "x");
  const [startTs, other] = [await client.timestamp(), await client.timestamp()];
  const mutations = [
    { key: "t:new", value: "1" },
    { key: "t:gone", delete: true },
  ];
  expect(await client.call("TransactionalKV/PreWrite", { startTs, mutations })).toMatchObject({ errors: [] });
  expect((await client.put("t:new", "2")).status).toBe("ABORTED");
  expect(await client.call("TransactionalKV/Commit", { startTs, keys: ["t:new"] })).toMatchObject({
    success: true,
  });
  expect(await scan({ startKey: "t:", endKey: "t;" })).toEqual(["t:new=1"]);
  expect((await client.call("TransactionalKV/Rollback", { startTs })).status).toBe("FAILED_PRECONDITION");

  const lost = await client.call("TransactionalKV/PreWrite", { startTs: other, mutations: [mutations[0]] });
  expect(lost.errors).toEqual([{ message: 'The key "t:new" was written after start_ts.', retryable: true }]);
  expect(await client.call("TransactionalKV/Commit", { startTs: other })).toMatchObject({ success: false });
  expect(await client.call("TransactionalKV/Rollback", { startTs: other })).toMatchObject({ success: true });
});

test("the longest key takes the longest value, also in a transaction, and one byte more is refused", async () => {
  const key = "\0".repeat(64 * 1024);
  const value = "v".repeat(16 * MiB);
  expect((await client.put(key, value)).status).toBe("OK");
  const startTs = await client.timestamp();
  const mutations = [{ key, value: "w".repeat(16 * MiB) }];
  expect(await client.call("TransactionalKV/PreWrite", { startTs, mutations })).toMatchObject({ errors: [] });
  expect(await client.call("TransactionalKV/Commit", { startTs })).toMatchObject({ success: true });
  expect((await client.put(key, value + "v")).status).toBe("INVALID_ARGUMENT");
  expect((await client.put(key, value + value)).status).toBe("RESOURCE_EXHAUSTED");
  expect((await client.put(key + "k", "")).status).toBe("INVALID_ARGUMENT");
  expect((await client.get(key, startTs)).value === value).toBe(true);
  expect((await client.get(key)).value === mutations[0]!.value).toBe(true);

  await client.put("\0\x01", value);
  expect(await scan({ endKey: "\x01" })).toBe("RESOURCE_EXHAUSTED");
  expect(await scan({ endKey: "\x01", keysOnly: true })).toHaveLength(2);
});

test.each<[string, object, string]>([
  ["RawKV/RawPut", { value: "v" }, "INVALID_ARGUMENT"],
  ["RawKV/RawGet", {}, "INVALID_ARGUMENT"],
  ["RawKV/RawGet", { key: "k", ts: 2n ** 64n - 1n }, "INVALID_ARGUMENT"],
  ["RawKV/RawGet", { key: "k", ts: 1n }, "FAILED_PRECONDITION"],
  ["RawKV/RawGet", { key: "k", groupId: 2n ** 63n }, "INVALID_ARGUMENT"],
  ["RawKV/RawScanAt", { limit: -1n }, "INVALID_ARGUMENT"],
  ["RawKV/RawScanAt", { limit: 10_001 }, "INVALID_ARGUMENT"],
  ["TransactionalKV/Scan", { limit: 2n ** 64n - 1n }, "INVALID_ARGUMENT"],
  ["TransactionalKV/PreWrite", { mutations: [{ key: "k" }] }, "INVALID_ARGUMENT"],
  ["TransactionalKV/PreWrite", { startTs: 5n }, "INVALID_ARGUMENT"],
  [
    "TransactionalKV/PreWrite",
    { startTs: 5n, mutations: [{ key: "k", value: "v", delete: true }] },
    "INVALID_ARGUMENT",
  ],
  ["TransactionalKV/PreWrite", { startTs: 5n, mutations: [{ key: "k" }] }, "FAILED_PRECONDITION"],
  ["TransactionalKV/PreWrite", { startTs: 2n ** 64n - 1n, mutations: [{ key: "k" }] }, "INVALID_ARGUMENT"],
  ["TransactionalKV/Commit", { startTs: 5n }, "FAILED_PRECONDITION"],
  ["TransactionalKV/Rollback", {}, "INVALID_ARGUMENT"],
  ["TransactionalKV/Rollback", { startTs: 2n ** 64n - 1n }, "INVALID_ARGUMENT"],
])("%s of %p is refused with %s", async (name, request, status) => {
  expect((await client.call(name, request)).status).toBe(status);
  expect(await client.get("k")).toMatchObject({ status: "OK", exists: false });
});

test("calls are counted by method and status", async () => {
  const text = await (await fetch(`http://127.0.0.1:${server.ports["routerMetrics"]}/metrics`)).text();
  expect(text).toContain('basalt_api_calls_total{method="/RawKV/RawPut",outcome="ABORTED"} 1\n');
  expect(text).toMatch(/basalt_api_call_duration_seconds_count\{method="\/RawKV\/RawGet"\} [1-9]/);
  expect(text).toContain('basalt_api_connections{port="kv"} 1\n');
});

test("Redis does not see ordered keys, FLUSHALL leaves them, and a checkpoint has their versions and intents", async () => {
  await client.put("kept", "1");
  const startTs = await client.timestamp();
  await client.put("kept", "2");
  await client.call("TransactionalKV/PreWrite", { startTs, mutations: [{ key: "pending", value: "3" }] });
  const redis = await RedisClient.connect(server.redisPort);
  expect(await redis.send("DBSIZE")).toBe(0);
  for (const command of ["FLUSHALL", "SAVE"]) expect(await redis.send(command)).toBe("OK");
  await redis.close();
  client.close();
  expect(await server.stop()).toEqual({ code: 0, signal: null });

  const checkpoints = join(directory.path, "data", "checkpoints");
  await start(join(checkpoints, readdirSync(checkpoints)[0]!));
  expect((await client.get("kept", startTs)).value).toBe("1");
  expect((await client.get("kept")).value).toBe("2");
  expect(await client.call("TransactionalKV/Commit", { startTs })).toMatchObject({ success: true });
  expect((await client.get("pending")).value).toBe("3");
});
