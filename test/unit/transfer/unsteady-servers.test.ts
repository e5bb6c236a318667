// Transfers with servers that redirect, refuse, hang or close the connection.
import { KeyLoader } from "../../../src/transfer/key-loader";
import { StreamApplier } from "../../../src/transfer/changes/stream-applier";
import { markerText } from "../../../src/transfer/changes/marker";
import { DatabaseMap, RedisConnection, redisAddress } from "../../../src/transfer/index";
import { redirected } from "../../../src/transfer/redis-address";
import { connectToLeader } from "../../../src/transfer/redis-connection";
import { encodeCommand } from "../../../src/resp/index";
import { ScriptedServer } from "../bench/load/scripted-server";

const OK = "+OK\r\n";
const databases = new DatabaseMap(undefined);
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

test.each<[string, (port: number) => string | undefined]>([
  ["a lost connection", () => undefined],
  ["TRYAGAIN", () => "-TRYAGAIN later\r\n"],
  ["MOVED", (port) => `-MOVED 1 127.0.0.1:${port}\r\n`],
])("after %s, a key still arrives in its database", async (_, trouble) => {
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

test.each([
  ["a full server", "-OOM full\r\n", "-EXECABORT discarded\r\n", "OOM full"],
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
