// Usual commands with sizes, data or options that take them along another path.
import { FOUND_MAX_BYTES } from "../../../../../src/protocols/redis/commands/keyspace/found-items";
import { SeededRandom } from "../../../../../src/base/primitives/index";
import {
  Crc64,
  PAYLOAD_END_BYTES,
  RdbType,
  forRedis6,
  payloadEnd,
} from "../../../../../src/formats/rdb/index";
import type { Reply } from "../../../../../src/formats/resp/index";
import { RedisNode } from "../redis-node";
import type { CommandClient } from "../redis-node";

const named = (prefix: string, length: number): string[] => Array.from({ length }, (_, at) => prefix + at);
const ask = (client: CommandClient, lines: string): Reply[] =>
  lines.split("; ").map((line) => client.call(...line.split(" ")));

test("a user may be allowed several first arguments of a command, in any case", () => {
  const client = new RedisNode().connect();
  ask(client, "ACL SETUSER u on nopass +echo|a +echo|B +echo|A");
  expect(client.call("ACL", "GETUSER", "u")).toContain("-@all +echo|a +echo|B");
  expect(ask(client, "AUTH u x; ECHO A; ECHO b; ECHO c")).toEqual([
    "OK",
    "A",
    "b",
    expect.stringMatching(/^NOPERM/),
  ]);
});

test("a configuration file can forbid DEBUG, and no client can allow it again", () => {
  const node = new RedisNode();
  node.server.database.parameters.load("enable-debug-command", "no");
  expect(ask(node.connect(), "CONFIG SET enable-debug-command yes; DEBUG DIGEST")).toEqual([
    expect.stringContaining("immutable"),
    expect.stringContaining("DEBUG command not allowed"),
  ]);
});

test("HRANDFIELD finds a field even if all its tries miss", () => {
  const client = new RedisNode().connect();
  const fields = named("f", 22_000);
  client.call("HSET", "h", ...fields.flatMap((field) => [field, 1]));
  // Each try asks for the last place of a range, which is empty.
  const below = jest.spyOn(SeededRandom.prototype, "below").mockImplementation((limit) => limit - 1);
  const drawn = client.call("HRANDFIELD", "h");
  const lastLimit = below.mock.lastCall;
  below.mockRestore();
  expect([lastLimit, drawn]).toEqual([[fields.length], (client.call("HKEYS", "h") as string[]).at(-1)]);
});

test("HOTKEYS with SLOTS counts only the keys of these slots", () => {
  const client = new RedisNode({ limits: { clusterMode: true } }).connect();
  ask(client, "HOTKEYS START METRICS 1 NET SAMPLE 2 SLOTS 4 12182 7 5 6");
  for (let round = 0; round < 50; round++) ask(client, "SET foo 1; SET bar 1");
  const [words] = client.call("HOTKEYS", "GET") as [Reply[]];
  const field = (name: string): unknown => words[words.indexOf(name) + 1];
  expect(field("selected-slots")).toEqual([[5, 7], [12_182]]);
  expect(field("by-net-bytes")).toEqual(["foo", expect.any(Number)]);
  const selected = Number(field("net-bytes-all-commands-selected-slots"));
  expect(field("net-bytes-sampled-commands-selected-slots")).toBeLessThan(selected);
  expect(field("net-bytes-all-commands-all-slots")).toBeGreaterThanOrEqual(2 * selected);
});

test("FUNCTION RESTORE refuses a payload that has a library twice", () => {
  const client = new RedisNode().connect();
  client.call("FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function() return 1 end)");
  const twice = Buffer.from(
    String(client.call("FUNCTION", "DUMP")).slice(0, -PAYLOAD_END_BYTES).repeat(2),
    "latin1",
  );
  const payload = Buffer.concat([twice, payloadEnd(new Crc64().add(twice))]).toString("latin1");
  expect(client.call("FUNCTION", "RESTORE", payload, "FLUSH")).toBe("ERR Library 'lib' already exists");
  expect(client.call("FCALL", "f", 0)).toBe(1);
});

test("a stream in the form of Redis 6 keeps its entries, groups and deliveries", () => {
  const client = new RedisNode().connect();
  ask(client, "XADD x 1 f a; XADD x 2 f b; XADD x 3 f c; XDEL x 2; XGROUP CREATE x g 0; XGROUP CREATE x h 1");
  ask(client, "XREADGROUP GROUP g ada COUNT 1 STREAMS x >; XREADGROUP GROUP h bob STREAMS x >");
  const dumped = Buffer.from(String(client.call("DUMP", "x")), "latin1");
  expect(dumped[0]).toBe(RdbType.stream2);
  const { type, payload } = forRedis6({ type: RdbType.stream2, payload: dumped });
  expect([type, client.call("RESTORE", "y", 0, payload.toString("latin1"))]).toEqual([RdbType.stream, "OK"]);
  const reads = "XRANGE x - +; XPENDING x g; XPENDING x h; XREADGROUP GROUP g ada STREAMS x >";
  expect(ask(client, reads.replaceAll("x", "y")).flat(9).join().replace("y", "x")).toBe(
    ask(client, reads).flat(9).join(),
  );
});

test("a union that is too large to be kept in memory has each member once", () => {
  const client = new RedisNode().connect();
  const padding = "-".repeat(50_000);
  const names = named("m", Math.ceil(FOUND_MAX_BYTES / padding.length) + 1);
  client.call("SADD", "a", ...names.slice(0, 200).map((name) => name + padding));
  client.call("SADD", "b", ...names.slice(190).map((name) => name + padding));
  const union = client.call("SUNION", "a", "b") as string[];
  expect(union.map((member) => member.slice(0, -padding.length)).sort()).toEqual(names.sort());
});

test("a transaction reads the stored members of a set among very many that it has just added", () => {
  const node = new RedisNode();
  const client = node.connect();
  const [stored, added] = [named("s", 500), named("a", 24_000)];
  client.call("SADD", "k", ...stored);
  node.turn();
  const replies = client.pipeline(["MULTI"], ["SADD", "k", ...added], ["SUNION", "k", "none"], ["EXEC"]);
  expect((replies[3] as [number, string[]])[1].sort().join()).toBe([...stored, ...added].sort().join());
});

test.each([
  ["SWAPDB 0 1", null],
  ["SWAPDB 1 2", []],
])("with very many watched keys, EXEC after %s gives %p", (swap, reply) => {
  const node = new RedisNode();
  const client = node.connect();
  client.pipeline(["SET", "k7", 1], ["WATCH", ...named("k", 50_001)]);
  ask(node.connect(), swap);
  expect(ask(client, "MULTI; EXEC")).toEqual(["OK", reply]);
});

test("a client that stops reading a long reply is cut off after a minute", () => {
  const node = new RedisNode({ outputLimitBytes: 100_000 });
  const client = node.connect();
  client.call("SETRANGE", "k", 20_000_000, "x");
  const destroy = jest.spyOn(client.socket, "destroy");
  client.socket.takesAll = false;
  client.send(["GET", "k"]);
  for (let turn = 0; turn < 100; turn++) node.turn();
  expect(destroy).not.toHaveBeenCalled();
  node.kv.scheduler.pass(60_000);
  expect(destroy).toHaveBeenCalled();
  client.close();
  for (let turn = 0; turn < 10; turn++) node.turn();
  expect(node.kv.storage.statistics()["pinnedSnapshots"]).toBe(0);
});

test("RANDOMKEY finds the keys of a slot that has filled since it was measured", () => {
  const client = new RedisNode().connect();
  const fill = (keys: string[]) => client.call("MSET", ...keys.flatMap((key) => [key, 1]));
  fill(named("old", 2000));
  client.call("RANDOMKEY");
  fill(named("{a}", 100));
  const drawn = Array.from({ length: 1000 }, () => String(client.call("RANDOMKEY")));
  const share = drawn.filter((key) => key.startsWith("{a}")).length / drawn.length;
  expect(share).toBeGreaterThan(0.02);
  expect(share).toBeLessThan(0.08);
});

test.each([
  ["FT.DROP", 0],
  ["FT.DROPINDEX", 1],
])("%s takes the empty word of redis-py, and leaves %i documents", (name, left) => {
  const replies = ask(
    new RedisNode().connect(),
    `FT.CREATE i SCHEMA t TEXT; HSET k t x; ${name} i ; EXISTS k`,
  );
  expect(replies).toEqual(["OK", 1, "OK", left]);
});
