// Tests short commands with large replies. They must not stop the node, or end it for want of memory.
import { writeText } from "../../../../../src/base/primitives/index";
import { newShardedCluster } from "../redis-cluster";
import { RedisNode } from "../redis-node";
import type { CommandClient } from "../redis-node";

const KIB = 1024;
const MIB = 1024 * KIB;
const VALUE = "v".repeat(512 * KIB);
const TIMES = 40;
const TOO_LARGE =
  "ERR The reply of a write, a script or a transaction waits in memory, and this one exceeds the limit of 2 GiB. Nothing was changed. Read large values with commands of their own";

const repeated = (...words: string[]): string[] => Array.from({ length: TIMES }, () => words).flat();

/** Each reading of the clock takes a millisecond, so a turn ends at its first pause. */
function slowDown(node: RedisNode): void {
  let nowMs = 0;
  Object.defineProperty(node.kv.clock, "monotonic", { get: () => nowMs++ });
}

function populate(client: CommandClient): void {
  client.pipeline(
    ["SET", "string:1", VALUE],
    ["RPUSH", "list", "1"],
    ["SADD", "set", VALUE],
    ["ZADD", "sorted", "1", VALUE],
    ["HSET", "hash", "field", VALUE],
    ["XADD", "stream", "1-1", "field", VALUE],
    ["XGROUP", "CREATE", "stream", "group", "0"],
    ["XREADGROUP", "GROUP", "group", "one", "STREAMS", "stream", ">"],
  );
}

test.each(
  [
    ["XREAD", "STREAMS", ...repeated("stream"), ...repeated("0")],
    ["XREADGROUP", "GROUP", "group", "one", "STREAMS", ...repeated("stream"), ...repeated("0")],
    ["XCLAIM", "stream", "group", "other", "0", ...repeated("1-1")],
    ["SORT", "list", ...repeated("GET", "string:*")],
    ["SORT_RO", "list", ...repeated("GET", "#", "GET", "string:*")],
    ["HMGET", "hash", ...repeated("field", "absent")],
    ["ZRANDMEMBER", "sorted", `-${TIMES}`],
    ["SRANDMEMBER", "set", `-${TIMES}`],
    ["HRANDFIELD", "hash", `-${TIMES}`, "WITHVALUES"],
  ].map((words) => [words[0], words] as const),
)("%s pauses while it repeats a large value", (_, words) => {
  const node = new RedisNode();
  const client = node.connect();
  populate(client);
  const { writer } = [...node.server.clients.values()][0]!.replies;
  const write = jest.spyOn(writer as unknown as { reserve: (count: number) => number }, "reserve");
  slowDown(node);
  client.send(words);
  const writtenByTurn: number[] = [];
  let replies = client.taken();
  for (let turn = 0; turn < 1000; turn++) {
    writtenByTurn.push(write.mock.calls.reduce((sum, [count]) => sum + count, 0));
    write.mockClear();
    if (replies.length > 0) break;
    node.turn();
    replies = client.taken();
  }
  expect([replies].flat(6).filter((item) => item === VALUE)).toHaveLength(TIMES);
  expect(Math.max(...writtenByTurn)).toBeLessThan((TIMES * VALUE.length) / 2);
});

test("ZRANDMEMBER pauses while it draws from a small set", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.call("ZADD", "small", 1, "member");
  slowDown(node);
  const turns = jest.spyOn(node, "turn");
  expect(client.call("ZRANDMEMBER", "small", -50_000)).toHaveLength(50_000);
  expect(turns.mock.calls.length).toBeGreaterThan(10);
});

test("SORT without STORE sends its reply in parts, and writes go on meanwhile", () => {
  const node = new RedisNode();
  const [client, other] = [node.connect(), node.connect()];
  populate(client);
  slowDown(node);
  client.send(["SORT", "list", ...repeated("GET", "string:*")]);
  expect(other.call("SET", "string:1", "new")).toBe("OK");
  let replies = client.taken();
  expect(replies).toEqual([]);
  let mostLentBytes = 0;
  for (let turn = 0; replies.length === 0 && turn < 1000; turn++) {
    node.turn();
    mostLentBytes = Math.max(mostLentBytes, node.pool.lentBytes);
    replies = client.taken();
  }
  expect((replies[0] as string[]).filter((item) => item === VALUE)).toHaveLength(TIMES);
  expect(mostLentBytes).toBeLessThan(4 * MIB);
});

test("SORT with STORE logs a few large values ahead, in several entries", () => {
  const node = new RedisNode();
  const client = node.connect();
  populate(client);
  const before = node.kv.evaluator.releasedSequence;
  expect(client.call("SORT", "list", ...repeated("GET", "string:*"), "STORE", "result")).toBe(TIMES);
  expect(node.kv.evaluator.releasedSequence - before).toBeGreaterThan(3);
  expect(client.call("LINDEX", "result", -1) === VALUE).toBe(true);
});

test("a transaction whose reply exceeds the limit is refused, and changes nothing", () => {
  const node = new RedisNode({ limits: { maxHeldReplyBytes: 8 * MIB } });
  const client = node.connect();
  client.call("SETRANGE", "large", 3 * MIB, "e");
  const transaction = (gets: number): unknown =>
    client
      .pipeline(["MULTI"], ["INCR", "n"], ...new Array<string[]>(gets).fill(["GET", "large"]), ["EXEC"])
      .at(-1);
  expect(transaction(2)).toHaveLength(3);
  expect(String(transaction(4)).slice(0, 200)).toBe(TOO_LARGE);
  expect(client.pipeline(["GET", "n"], ["INCR", "n"])).toEqual(["1", 2]);
});

test("a claim whose reply cannot fit is refused before that is written", () => {
  const node = new RedisNode({ limits: { maxHeldReplyBytes: 8 * MIB } });
  const client = node.connect();
  populate(client);
  const { writer } = [...node.server.clients.values()][0]!.replies;
  const write = jest.spyOn(writer, "packedBulks");
  slowDown(node);
  const claim = ["XCLAIM", "stream", "group", "other", "0", ...repeated("1-1")];
  expect([client.call(...claim), write.mock.calls.length]).toEqual([TOO_LARGE, 0]);
  expect(client.call("XPENDING", "stream", "group")).toEqual([1, "1-1", "1-1", [["one", "1"]]]);
  expect(client.call(...claim, "JUSTID")).toEqual(repeated("1-1"));
});

test("a script that only reads is refused if the reply to one of its calls exceeds the limit", () => {
  const node = new RedisNode({ limits: { maxHeldReplyBytes: 8 * MIB } });
  const client = node.connect();
  client.call("SADD", "set", VALUE);
  slowDown(node);
  const script = "return #redis.call('SRANDMEMBER', KEYS[1], ARGV[1])";
  expect(client.call("EVAL_RO", script, 1, "set", -TIMES)).toBe(TOO_LARGE);
  expect(client.call("EVAL_RO", script, 1, "set", -5)).toBe(5);
});

test("a text is written into a buffer with gigabytes of room", () => {
  // The system provides only the pages that are touched.
  const buffer = Buffer.allocUnsafeSlow(2 ** 31 + MIB);
  writeText(VALUE, buffer, 1);
  expect(buffer.toString("latin1", 1, 1 + VALUE.length) === VALUE).toBe(true);
});

test.each(["SORT", "SORT_RO"])("a long %s is answered whole by every node of several shards", (name) => {
  const cluster = newShardedCluster();
  const numbers = Array.from({ length: 1500 }, (_, i) => String(i));
  const first = cluster.connect(1);
  first.call("RPUSH", "list", ...numbers);
  for (const number of ["1", "2", "3", "4"]) first.call("SET", `name:${number}`, `n${number}`);
  for (const node of [1, 2, 3]) {
    const client = cluster.connect(node);
    expect(client.call(name, "list")).toEqual(numbers);
    expect(client.call(name, "list", "LIMIT", 1, 4, "GET", "name:*")).toEqual(["n1", "n2", "n3", "n4"]);
  }
});

test("numbers with a million digits are read or refused without delay", () => {
  const client = new RedisNode().connect();
  const [digits, zeros] = ["1".repeat(1_000_000), "0".repeat(1_000_000)];
  expect(client.call("ZADD", "z", `${digits}x`, "m")).toBe("ERR value is not a valid float");
  expect(client.call("ZADD", "z", `0x${digits}x`, "m")).toBe("ERR value is not a valid float");
  expect(client.call("ZCOUNT", "z", `${digits}x`, "1")).toBe("ERR min or max is not a float");
  expect(client.call("ZADD", "z", `${zeros}1.5`, "m")).toBe(1);
  expect(client.call("SCAN", digits)).toBe("ERR invalid cursor");
  expect(client.call("SCAN", zeros)).toEqual(["0", ["z"]]);
  expect(client.call("XADD", "s", `${digits}-1`, "f", "v")).toMatch(/^ERR Invalid stream ID/);
});
