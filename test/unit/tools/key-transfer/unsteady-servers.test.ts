// Transfers with servers that redirect, refuse, hang or close the connection.
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { DryRun } from "../../../../src/tools/archive-restore/undo/dry-run";
import { KeyFetcher } from "../../../../src/tools/key-transfer/key-scan";
import { SourceServers } from "../../../../src/tools/key-transfer/servers/source-servers";
import { ProgressLine } from "../../../../src/tools/terminal/index";
import { deferred } from "../../../../src/tools/key-transfer/changes/deferred-expiry";
import { ImportTarget } from "../../../../src/tools/key-transfer/changes/import-target";
import { KeyLoader } from "../../../../src/tools/key-transfer/key-loader";
import { StreamApplier } from "../../../../src/tools/key-transfer/changes/stream-applier";
import { markerText } from "../../../../src/tools/key-transfer/changes/marker";
import {
  DatabaseMap,
  RedisConnection,
  databasesOf,
  exportFile,
  redisAddress,
} from "../../../../src/tools/key-transfer/index";
import { redirected } from "../../../../src/tools/key-transfer/redis-address";
import { connectToLeader } from "../../../../src/tools/key-transfer/redis-connection";
import { encodeCommand } from "../../../../src/formats/resp/index";
import { ExportSource } from "../../../../src/tools/key-transfer/export/export-source";
import { receiveDumps } from "../../../../src/tools/key-transfer/servers/upstream";
import { SeriesFollower } from "../../../../src/tools/key-transfer/series/series-follower";
import { DumpLoad } from "../../../../src/tools/key-transfer/dump-reading";
import { RdbType } from "../../../../src/formats/rdb/index";
import { WHOLE } from "../../../../src/tools/key-transfer/series/changed-series";
import { Upstreams } from "../../../../src/tools/key-transfer/changes/upstreams";
import { temporaryDirectory } from "../../../support/processes/basalt-process";
import { ScriptedServer } from "../../bench/load/scripted-server";
import { RedisNode } from "../../protocols/redis/redis-node";

const OK = "+OK\r\n";
const databases = new DatabaseMap(undefined);
const progress = new ProgressLine({ print: () => undefined, isTerminal: false });
const servers: ScriptedServer[] = [];
afterEach(async () => {
  jest.restoreAllMocks();
  await Promise.all(servers.splice(0).map((server) => server.stop()));
});

async function serve(answer: (command: string[]) => string | undefined) {
  const server = await ScriptedServer.start(answer);
  servers.push(server);
  return redisAddress(`127.0.0.1:${server.port}`);
}

test.each([
  ["127.0.0.2:7000", "127.0.0.2"],
  ["node.example:7000", "node.example"],
  ["::1:7000", "::1"],
  ["[::1]:7000", "::1"],
  [":7000", "localhost"],
])("MOVED to %s leads to %s, with the same login", (endpoint, host) => {
  const from = redisAddress("rediss://ada:secret@localhost:1");
  expect(redirected(from, `MOVED 5 ${endpoint}`)).toEqual({ ...from, host, port: 7000 });
});

test.each([
  ["redis://ada:secret@host:1/3", /`redis:\/\/…@host:1\/3`.*All databases are copied/],
  ["redis://ada:secret%@host", /`redis:\/\/…@host`.*write % as %25/],
  ["redis://ada:secret/x@host", /`redis:\/\/…@host`.*write % as %25/],
  ["host:1?password=secret", /`host:1\?…`/],
])("the address %s is refused, and its password is not shown", (text, expected) => {
  expect(() => redisAddress(text)).toThrow(expected);
});

test("a connection follows a redirection to the leader", async () => {
  const leader = await serve(() => "+leader\r\n");
  const follower = await serve(([name]) => (name === "GET" ? `-MOVED 1 127.0.0.1:${leader.port}\r\n` : OK));
  const connection = await connectToLeader(follower, ["GET", "k"]);
  expect(await connection.use(() => connection.call("GET", "k"))).toBe("leader");
});

const TROUBLES: [string, (port: number) => string | undefined][] = [
  ["a lost connection", () => undefined],
  ["TRYAGAIN", () => "-TRYAGAIN later\r\n"],
  ["MOVED", (port) => `-MOVED 1 127.0.0.1:${port}\r\n`],
];

test.each(TROUBLES)("after %s, a key still arrives in its database", async (_, trouble) => {
  const stored: string[] = [];
  let [database, attempts] = ["0", 0];
  const address: ReturnType<typeof redisAddress> = await serve(([name, argument = ""]) => {
    // Each connection begins with PING.
    if (name === "PING") database = "0";
    if (name === "SELECT") database = argument;
    if (name !== "RESTORE") return OK;
    if (attempts++ === 0) return trouble(address.port);
    stored.push(`${argument} in ${database}`);
    return OK;
  });
  const complain = jest.fn();
  const loader = new KeyLoader({ address, connections: 1, databases, refused: complain, warn: complain });
  try {
    await loader.connect();
    await loader.load({ database: 3, name: "k", expiryMs: 0, type: 0, payload: Buffer.from("value") });
    await loader.settle();
  } finally {
    loader.close();
  }
  expect([stored, loader.stored, complain.mock.calls]).toEqual([["k in 3"], 1, []]);
});

test.each(TROUBLES)("a load ends after a minute of nothing but %s", async (_, trouble) => {
  let minutes = 0;
  jest.spyOn(Date, "now").mockImplementation(() => minutes * 61_000);
  const address: ReturnType<typeof redisAddress> = await serve(([name]) =>
    name === "UNLINK" && [1, 3, 4].includes(++minutes) ? trouble(address.port) : OK,
  );
  const loader = new KeyLoader({ address, connections: 1, databases, refused: jest.fn(), warn: jest.fn() });
  try {
    await loader.connect();
    await loader.remove(0, "delayed");
    await loader.settle();
    await loader.remove(0, "stuck");
    await expect(loader.settle()).rejects.toMatchObject({ retryable: true });
  } finally {
    loader.close();
  }
  // The first key's delay has not counted against the second.
  expect(minutes).toBe(4);
});

describe("if INFO shows no keys because a shard has no leader", () => {
  /** Only database 2 has a key, and `replies` are for that database. */
  async function targetWith(replies: Record<string, string>) {
    const commands: string[] = [];
    const empty: Record<string, string> = {
      INFO: "$12\r\n# Keyspace\r\n\r\n",
      GET: "$-1\r\n",
      DBSIZE: ":0\r\n",
      SCAN: "*2\r\n+0\r\n*0\r\n",
    };
    let database = 0;
    const address = await serve((words) => {
      const [name = "", argument] = words;
      commands.push(words.join(" "));
      if (name === "SELECT" && Number(argument) > 2) return "-ERR DB index is out of range\r\n";
      if (name === "SELECT") database = Number(argument);
      return (database === 2 ? replies[name] : undefined) ?? empty[name] ?? OK;
    });
    const target = new ImportTarget({ address, connections: 1, databases, mayDelete: false }, progress);
    return { target, commands };
  }

  test.each([
    [":1", "already has 1 keys"],
    ["-CLUSTERDOWN no leader", "no leader"],
  ])("an import deletes nothing unasked (DBSIZE answers %s)", async (reply, message) => {
    const { target, commands } = await targetWith({ DBSIZE: `${reply}\r\n` });
    await expect(target.clear()).rejects.toThrow(message);
    expect(commands).not.toContain("FLUSHALL");
  });

  test.each([
    ["*2\r\n+0\r\n*1\r\n+k", "already has 1 keys"],
    ["-CLUSTERDOWN no leader", "no leader"],
  ])(
    "an import without the right to DBSIZE deletes nothing either (SCAN answers %j)",
    async (reply, message) => {
      const { target, commands } = await targetWith({ DBSIZE: "-NOPERM no\r\n", SCAN: `${reply}\r\n` });
      await expect(target.clear()).rejects.toThrow(message);
      expect(commands).not.toContain("FLUSHALL");
    },
  );

  test("the keys still get their real times to live", async () => {
    const { target, commands } = await targetWith({
      SCAN: "*2\r\n+0\r\n*1\r\n+k\r\n",
      PEXPIRETIME: `:${deferred(5000)}\r\n`,
    });
    await target.finish({ streams: [], refusals: 0, defersFields: false, layout: "" });
    expect(commands).toContain("PEXPIREAT k 5000");
  });
});

test.each(["BUSY", "TRYAGAIN"])("%s does not mean that a server has only database 0", async (code) => {
  const address = await serve(([name]) => (name === "PING" ? OK : `-${code} later\r\n`));
  await expect((await RedisConnection.open(address)).use(databasesOf)).rejects.toThrow(code);
});

test("an export to a file ends if the server refuses SYNC and keeps the connection", async () => {
  const address = await serve(([name]) => (name === "SYNC" ? "-NOPERM not for you\r\n" : OK));
  const directory = temporaryDirectory("refused-export");
  try {
    await expect(exportFile(join(directory.path, "dump.rdb"), address, progress)).rejects.toThrow(
      "refuses SYNC: NOPERM not for you",
    );
    expect(readdirSync(directory.path)).toEqual([]);
  } finally {
    directory.remove();
  }
});

test.each([
  ["a full server", "-OOM full\r\n", "-EXECABORT discarded\r\n", "OOM full"],
  ["a full leader", "+QUEUED\r\n", "-EXECABORT Transaction discarded because of: OOM full\r\n", "OOM full"],
  ["an unknown outcome", "+QUEUED\r\n", "-UNKNOWN perhaps\r\n", "UNKNOWN perhaps"],
  ["a touched marker", "+QUEUED\r\n", "*-1\r\n", "the transaction was not run"],
])("a change is tried again after %s, and is not left out", async (_, INCR, EXEC, reason) => {
  const streams = [{ history: "file", offset: 0, database: 0 }];
  const place = { streams, refusals: 0, defersFields: false, layout: "file" };
  const GETEX = `+${markerText(place)}\r\n`;
  let replies: Record<string, string> = { GETEX, INCR, EXEC };
  const address = await serve(([name = ""]) => replies[name] ?? OK);
  const applier = new StreamApplier(place, { databases, warn: jest.fn() });
  const apply = async () => (await RedisConnection.open(address)).use((each) => applier.apply(each));
  applier.push(0, encodeCommand(["INCR", "k"]));
  await expect(apply()).rejects.toMatchObject({
    retryable: true,
    message: `Basalt refuses the commands: ${reason}.`,
  });
  expect(applier.applied).toEqual(place);
  replies = { GETEX, EXEC: `*2\r\n:1\r\n${OK}` };
  await apply();
  expect(applier).toMatchObject({ commandsApplied: 1, refusals: 0 });
});

describe("an import of one change", () => {
  async function applyWith(answer: (name: string) => string | undefined, isRun: boolean, warn = jest.fn()) {
    const streams = [{ history: "file", offset: 0, database: 0 }];
    const place = { streams, refusals: 0, defersFields: false, layout: "file" };
    let marker = markerText(place);
    const address = await serve(([name = "", , value = ""]) => {
      if (name === "SET" && isRun) marker = value;
      return name === "GETEX" ? `+${marker}\r\n` : answer(name);
    });
    const applier = new StreamApplier(place, { databases, warn });
    applier.push(0, encodeCommand(["INCR", "k"]));
    const target = new ImportTarget({ address, connections: 1, databases, mayDelete: false }, progress);
    await target.apply(applier).finally(() => target.close());
  }

  test("ends if Basalt stays full for a minute", async () => {
    let tries = 0;
    jest.spyOn(Date, "now").mockImplementation(() => tries * 31_000);
    const replies: Record<string, string> = { INCR: "-OOM full\r\n", EXEC: "-EXECABORT discarded\r\n" };
    const answer = (name: string) => (name === "EXEC" && ++tries > 3 ? "*0\r\n" : (replies[name] ?? OK));
    await expect(applyWith(answer, false)).rejects.toThrow("OOM full. Make room");
    expect(tries).toBe(3);
  });

  test("warns if the reply to EXEC was lost, with any errors in it", async () => {
    const warn = jest.fn();
    await applyWith((name) => (name === "EXEC" ? undefined : OK), true, warn);
    expect(warn.mock.calls).toEqual([[expect.stringContaining("--check")]]);
  });
});

test("a server that never answers ends the wait", async () => {
  await expect(RedisConnection.open(await serve(() => ""), { timeoutMs: 20 })).rejects.toThrow(
    "ended: it does not answer.",
  );
});

test("the pings of a watch take no other reply, and find a server that has failed", async () => {
  let pings = 0;
  const address = await serve(([name]) => (name === "PING" && ++pings === 3 ? undefined : `+${name}\r\n`));
  const connection = await RedisConnection.open(address);
  const intervals = jest.spyOn(globalThis, "setInterval");
  const lost = new Promise((resolve) => connection.keepWatch(resolve));
  const [tick] = intervals.mock.calls[0]!;
  tick();
  expect([await connection.call("TIME"), pings]).toEqual(["TIME", 2]);
  tick();
  expect(await lost).toMatchObject({ code: "UNREACHABLE" });
});

const list = (...words: (string | number)[]): string => encodeCommand(words).toString("latin1");
const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;

describe("a Sentinel", () => {
  function sentinel(names: string[], masterPort: number, otherPort?: number) {
    const replies: Record<string, string> = {
      2: list("mode", "sentinel"),
      MASTERS: `*${names.length}\r\n${names.map((name) => list("name", name)).join("")}`,
      "GET-MASTER-ADDR-BY-NAME": list("127.0.0.1", masterPort),
      SENTINELS: otherPort === undefined ? "*0\r\n" : `*1\r\n${list("ip", "127.0.0.1", "port", otherPort)}`,
    };
    return serve(([, word = ""]) => replies[word] ?? OK);
  }

  test("names its only master, and another one takes over when it is gone", async () => {
    const other = await sentinel(["later", "main"], 7002);
    const masterLogin = { user: "ada", password: "secret" };
    const found = await SourceServers.find({
      address: await sentinel(["main"], 7001, other.port),
      masterName: undefined,
      masterLogin,
    });
    expect(found.masters).toMatchObject([{ address: { port: 7001, ...masterLogin } }]);
    await servers.pop()!.stop();
    await found.refresh();
    expect(found.name).toBe("the master main at 127.0.0.1:7002");
  });

  test.each([
    [[], undefined, "watches no master."],
    [["a", "b"], undefined, "these masters: a, b. Choose one"],
    [["a"], "b", "these masters: a. Choose one"],
  ])("with the masters %p is refused for the name %p", async (names, masterName, reason) => {
    await expect(
      SourceServers.find({ address: await sentinel(names, 7001), masterName, masterLogin: undefined }),
    ).rejects.toThrow(reason);
  });
});

test("a value that is too long to forward is fetched from its leader, or else both reasons are given", async () => {
  let database = "0";
  const replies: Record<string, string> = {
    PEXPIRETIME: ":5000\r\n",
    DUMP: "-ERR above the limit for forwarded commands\r\n",
  };
  const fetcher = await KeyFetcher.open(await serve(([name = ""]) => replies[name] ?? OK));
  const payloadIn = (number: string): string => `\0\x01${number}\x09${"\0".repeat(9)}`;
  const leader = await serve(([name, word = ""]) => {
    if (name === "SELECT") database = word;
    return name === "DUMP" ? bulk(payloadIn(database)) : OK;
  });
  replies["CLUSTER"] = bulk(`id 127.0.0.1:${leader.port}@0 master - 0 0 1 connected 0-16383\n`);
  const fetched = [];
  for await (const key of fetcher.fetch(3, ["k"])) fetched.push(key);
  await servers.pop()!.stop();
  for await (const key of fetcher.fetch(3, ["k"])) fetched.push(JSON.stringify(key));
  fetcher.close();
  expect(fetched).toMatchObject([
    { database: 3, expiryMs: 5000, payload: Buffer.from(payloadIn("3")) },
    expect.stringMatching(`forwarded commands. But .*${leader.port}`),
  ]);
});

test("a dry run names the keys that it may not read, and fails", async () => {
  const replies: Record<string, string> = { live: ":1\r\n", absent: ":0\r\n", secret: "-NOPERM no\r\n" };
  const address = await serve(([, word = ""]) => replies[word] ?? OK);
  const print = jest.fn();
  const run = new DryRun({ address, connections: 1, databases }, new ProgressLine({ print }));
  await run.connect();
  for (const name of Object.keys(replies))
    await run.add({
      kind: "key",
      key: { database: 2, name, expiryMs: 0, type: 0, payload: Buffer.alloc(0) },
    });
  expect(await run.finish().finally(() => run.close())).toBe(false);
  expect(print.mock.calls.join("")).toMatch(
    /Would fail: "secret" in database 2: NOPERM no\n.*replaced: 1\..*added: 1\./,
  );
});

test("a connection that is reset gives that as the reason", async () => {
  const server = createServer((socket) => socket.on("data", () => socket.resetAndDestroy())).listen(
    0,
    "127.0.0.1",
  );
  await once(server, "listening");
  const address = redisAddress(`127.0.0.1:${(server.address() as AddressInfo).port}`);
  await expect(RedisConnection.open(address).finally(() => server.close())).rejects.toThrow("ECONNRESET");
});

test("a server that never completes the handshake counts as unreachable", async () => {
  const server = createServer((socket) => socket.resume()).listen(0, "127.0.0.1");
  await once(server, "listening");
  const timers = jest.spyOn(globalThis, "setTimeout");
  const opening = RedisConnection.open(
    redisAddress(`rediss://127.0.0.1:${(server.address() as AddressInfo).port}`),
  );
  await once(server, "connection");
  clearTimeout(timers.mock.results[0]!.value as NodeJS.Timeout);
  timers.mock.calls[0]![0]();
  await expect(opening).rejects.toMatchObject({
    code: "UNREACHABLE",
    message: expect.stringContaining("it does not answer"),
  });
  server.close();
});

test("an export that loses its watched connection closes the others, which might wait for ever", async () => {
  const replies: Record<string, string | undefined> = {
    INFO: "$18\r\nbasalt_version:1\r\n\r\n",
    FUNCTION: "",
    ECHO: undefined,
  };
  const source = await ExportSource.open(await serve(([name]) => (name! in replies ? replies[name!] : OK)));
  const outcomes = await Promise.allSettled([source.libraries(), source.connection.call("ECHO", "")]);
  expect(outcomes).toMatchObject([{ status: "rejected" }, { status: "rejected" }]);
});

test("while dumps arrive, the progress shows the bytes of all masters", async () => {
  const link = { isReceivingFile: true, received: { history: "h", offset: 1 } };
  const upstreams = [100, 200].map((bytes) => ({ connect: () => link, queue: { bytes, check: jest.fn() } }));
  const show = jest.spyOn(progress, "show").mockImplementation(() => {
    link.isReceivingFile = false;
  });
  expect(await receiveDumps(upstreams as never, progress)).toEqual([link.received, link.received]);
  expect(show.mock.calls[0]![1]()).toBe("Receiving the data: 300 B");
});

test("a follower of series closes its first connection to a master if the second one fails", async () => {
  const address = await serve(([name]) => (name === "PEXPIRETIME" ? undefined : OK));
  const source = { masterOf: () => 0, masters: [{ address }] };
  const follower = new SeriesFollower(source as never, { address, databases, connections: 1 }, progress);
  const open = jest.spyOn(RedisConnection, "open");
  follower.changed.add({ database: 0, name: "series", fromMs: 0 });
  expect([await follower.copyChanges(), follower.changed.isEmpty]).toEqual([0, false]);
  const connections = await Promise.all(
    open.mock.results.map(({ value }) => value as Promise<RedisConnection>),
  );
  expect(new Set(connections.map(({ isLost }) => isLost))).toEqual(new Set([true]));
});

test("a stream that is stored page by page is named if it loses the ids of its producers", async () => {
  const client = new RedisNode().connect();
  client.call("XADD", "stream", "IDMP", "producer", "id", "*", "field", "value");
  const payload = Buffer.from(client.call("DUMP", "stream") as string, "latin1");
  const say = jest.spyOn(progress, "say");
  const load = new DumpLoad(
    { address: await serve(() => OK), databases, connections: 1, maxPayloadBytes: 1 },
    progress,
  );
  await load.add({
    kind: "key",
    key: { database: 0, name: "stream", expiryMs: 0, type: RdbType.stream5, payload },
  });
  load.close();
  expect(say).toHaveBeenCalledWith(
    expect.stringMatching(/^Warning: the stream "stream" .* loses the ids of its producers/),
  );
});

test("a series that Basalt refuses at each change is named once", async () => {
  const client = new RedisNode().connect();
  client.call("TS.ADD", "series", 1, 1);
  const dump = client.call("DUMP", "series") as string;
  const replies: Record<string, string> = {
    "TS.INFO": "*4\r\n+labels\r\n*0\r\n+rules\r\n*0\r\n",
    PEXPIRETIME: ":-1\r\n",
    DUMP: `$${dump.length}\r\n${dump}\r\n`,
    RESTORE: "-ERR refused\r\n",
  };
  const address = await serve(([name]) => replies[name!] ?? OK);
  const follower = new SeriesFollower(
    { masterOf: () => 0, masters: [{ address }] } as never,
    { address, databases, connections: 1 },
    progress,
  );
  const say = jest.spyOn(progress, "say");
  for (const refusals of [1, 0]) {
    follower.changed.add({ database: 0, name: "series", fromMs: WHOLE });
    expect(await follower.copyChanges()).toBe(refusals);
  }
  follower.close();
  expect(say.mock.calls).toEqual([['Not stored: "series" in database 0: ERR refused']]);
});

test("a source whose masters cannot be listed is asked again, and the end of the import names the reason", async () => {
  const intervals = jest.spyOn(globalThis, "setInterval");
  const refresh = jest.fn(() => Promise.reject(new Error("no sentinel answers")));
  const upstreams = new Upstreams({ masters: [], refresh } as never, progress);
  upstreams.close();
  for (const asked of [1, 2]) {
    intervals.mock.calls[0]![0]();
    await new Promise(setImmediate);
    expect(refresh).toHaveBeenCalledTimes(asked);
  }
  expect(await upstreams.newestOffsets()).toBe("no sentinel answers");
});
