// Scripts together with CLIENT PAUSE, CLIENT TRACKING, MONITOR and SORT.
import type { PushReply } from "../../../../../src/formats/resp/index";
import { RedisCluster } from "../redis-cluster";
import { RedisNode } from "../redis-node";

const READING = "#!lua flags=no-writes\nreturn 1";
const LIBRARY = `#!lua name=lib
redis.register_function{function_name = 'reads', callback = function() return 1 end, flags = {'no-writes'}}
redis.register_function('writes', function() return 2 end)`;

test.each([1, 2])("CLIENT PAUSE WRITE holds only scripts without the flag no-writes, on node %d", (id) => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const admin = cluster.connect(1);
  const digest = admin.call("SCRIPT", "LOAD", READING) as string;
  admin.call("FUNCTION", "LOAD", LIBRARY);
  admin.call("CLIENT", "PAUSE", 100_000, "WRITE");
  cluster.pass(10);
  const repliesTo = (...commands: (string | number)[][]) => {
    const client = cluster.connect(id);
    client.sendAll(...commands);
    for (let i = 0; i < 10; i++) cluster.pass(5);
    return () => client.taken();
  };
  expect(repliesTo(["EVAL", READING, 0], ["EVALSHA", digest, 0], ["FCALL", "reads", 0])()).toEqual([1, 1, 1]);
  expect(repliesTo(["MULTI"], ["FCALL", "reads", 0], ["EXEC"])()).toEqual(["OK", "QUEUED", [1]]);
  const held = [repliesTo(["EVAL", "return 2", 0]), repliesTo(["FCALL", "writes", 0])];
  expect(held.map((taken) => taken())).toEqual([[], []]);
  admin.call("CLIENT", "UNPAUSE");
  for (let i = 0; i < 10; i++) cluster.pass(5);
  expect(held.map((taken) => taken())).toEqual([[2], [2]]);
});

test("CLIENT PAUSE ALL also holds scripts with the flag no-writes", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.call("CLIENT", "PAUSE", 100_000, "ALL");
  client.send(["EVAL", READING, 0]);
  node.turn();
  expect(client.taken()).toEqual([]);
});

test.each([
  ["EVAL", "return redis.call('GET', KEYS[1])", [["known"], ["a"], ["b"]]],
  ["EVAL", "return redis.call('SET', 'other', 1)", [["known"]]],
  ["EVAL_RO", "return redis.call('GET', KEYS[1])", [["known"], ["a"], ["b"]]],
  ["EVAL_RO", "return 1", [["known"]]],
])("the keys of %s %s are tracked only if it reads", (name, code, keys) => {
  const node = new RedisNode();
  const client = node.connect();
  client.pipeline(
    ["HELLO", 3],
    ["CLIENT", "TRACKING", "ON"],
    ["GET", "known"],
    [name, code, 3, "a", "b", "known"],
  );
  node.connect().pipeline(["SET", "known", 1], ["SET", "a", 1], ["SET", "b", 1]);
  node.turn();
  expect(client.taken().map((reply) => (reply as PushReply).items[1])).toEqual(keys);
});

test("MONITOR shows a script once, before its commands, also if it has to start again", () => {
  const node = new RedisNode();
  const [monitor, client] = [node.connect(), node.connect()];
  client.call("FUNCTION", "LOAD", LIBRARY);
  node.kv.evaluator.leadership.following();
  node.kv.lead(node.kv.group.term + 1);
  node.isInMemory = () => false;
  monitor.call("MONITOR");
  const code = "return redis.call('GET', 'a')";
  client.pipeline(
    ["EVAL", code, 0],
    ["EVAL_RO", code, 0],
    ["MULTI"],
    ["EVAL", code, 0],
    ["EXEC"],
    ["FCALL", "reads", 0],
  );
  node.turn();
  const names = monitor.taken().map((line) => /"(\w+)"/.exec(line as string)?.[1]);
  expect(names).toEqual(["EVAL", "GET", "EVAL_RO", "GET", "MULTI", "EVAL", "GET", "EXEC", "FCALL"]);
});

test("MONITOR shows a script that reads for several turns", () => {
  const node = new RedisNode();
  const [monitor, client] = [node.connect(), node.connect()];
  let nowMs = 0;
  Object.defineProperty(node.kv.clock, "monotonic", {
    get: () => {
      nowMs += 10;
      return nowMs;
    },
  });
  monitor.call("MONITOR");
  client.call("EVAL_RO", "for i = 1, 3e5 do end return redis.call('GET', 'a')", 0);
  node.turn();
  expect(monitor.taken().map((line) => /"(\w+)"/.exec(line as string)?.[1])).toEqual(["EVAL_RO", "GET"]);
});

test("SORT BY nosort gives a script the members of a set in the order of the alphabet", () => {
  const client = new RedisNode().connect();
  const members = Array.from({ length: 300 }, (_, at) => `m${(at * 7) % 300}`);
  client.call("SADD", "s", ...members);
  expect(client.call("EVAL", "return redis.call('SORT', 's', 'BY', 'nosort')", 0)).toEqual(members.sort());
});

test("EVALSHA tells scripts apart that follow one another, and forgets the last one with SCRIPT FLUSH", () => {
  const client = new RedisNode().connect();
  const [one, two] = [1, 2].map((result) => client.call("SCRIPT", "LOAD", `return ${result}`) as string);
  const digests = [one!, one!, two!, one!.toUpperCase(), two!, two!];
  expect(digests.map((digest) => client.call("EVALSHA", digest, 0))).toEqual([1, 1, 2, 1, 2, 2]);
  client.call("SCRIPT", "FLUSH");
  expect(client.pipeline(["EVALSHA", two!, 0])).toEqual([expect.stringContaining("NOSCRIPT")]);
});

test.each([0, 1015, 1016, 70_000])("a script gets a reply with %i bytes whole", (length) => {
  const client = new RedisNode().connect();
  const value = "0123456789".repeat(7000).slice(0, length);
  client.call("SET", "key", value);
  expect(client.call("EVAL", "return redis.call('GET', KEYS[1])", 1, "key")).toBe(value);
});

test("CLIENT LIST shows the size of a running script's own arguments", () => {
  const node = new RedisNode();
  const [client, other] = [node.connect(), node.connect()];
  const code = "redis.call('ECHO', string.rep('\\255', 99)) while true do end";
  let nowMs = 0;
  Object.defineProperty(node.kv.clock, "monotonic", {
    get: () => {
      nowMs += 10;
      return nowMs;
    },
  });
  client.send(["EVAL", code, 0]);
  node.turn();
  expect(other.call("CLIENT", "LIST")).toContain(` argv-mem=${"EVAL0".length + code.length} `);
  expect(other.call("SCRIPT", "KILL")).toBe("OK");
});
