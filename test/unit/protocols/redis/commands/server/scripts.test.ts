// Tests how scripts fit into the server: rows that are not in memory, transactions, long scripts, restarts and other nodes.
// test/compat/ compares the language and the replies with redis-server.
import {
  decodeLibrary,
  encodeLibrary,
} from "../../../../../../src/protocols/redis/scripting/function-libraries";
import { RedisCluster } from "../../redis-cluster";
import { RedisNode } from "../../redis-node";
import type { CommandClient } from "../../redis-node";
import { DOUBLE_TEXTS } from "../../../../formats/resp/double-texts";

const ENDLESS = "redis.call('INCR', 'n') while true do end";
const LIBRARY = `#!lua name=counters
redis.register_function('count', function(keys) return redis.call('INCR', keys[1]) end)`;

test("a script whose rows are not in memory starts again, and its effects happen once", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.call("MSET", "a", 1, "b", 10);
  // This empties the row cache. From now on, rows have to be loaded.
  node.kv.evaluator.leadership.following();
  node.kv.lead(node.kv.group.term + 1);
  node.isInMemory = () => false;
  const script = "local a = redis.call('INCR', 'a') return {a, redis.call('INCRBY', 'b', a)}";
  client.send(["EVAL", script, 0]);
  expect(client.taken()).toEqual([]);
  for (let turn = 0; turn < 10; turn++) node.turn();
  expect(client.taken()).toEqual([[2, 12]]);
  expect(client.call("MGET", "a", "b")).toEqual(["2", "12"]);
});

test.each(["alone", "in a transaction"])(
  "a long script %s gets whole replies, whenever its client leaves",
  (place) => {
    const members = Array.from({ length: 3000 }, (_, at) => `member ${at}`);
    const script = `
      for i = 1, 40 do redis.call('SET', 'busy', i) end
      redis.call('SET', 'found', #redis.call('LRANGE', 'l', 0, -1) + #redis.call('SMEMBERS', 's'))`;
    const node = new RedisNode();
    const other = node.connect();
    other.pipeline(["RPUSH", "l", ...members], ["SADD", "s", ...members]);
    node.isInMemory = () => false;
    // Each reading of the clock takes a while, so a turn ends soon.
    let nowMs = 0;
    Object.defineProperty(node.kv.clock, "monotonic", {
      get: () => {
        nowMs += 0.5;
        return nowMs;
      },
    });
    for (let turns = 0, isAnswered = false; !isAnswered; turns++) {
      other.call("DEL", "found", "busy");
      node.kv.evaluator.leadership.following();
      node.kv.lead(node.kv.group.term + 1);
      const client = node.connect();
      if (place === "alone") client.send(["EVAL", script, 0]);
      else client.pipeline(["MULTI"], ["GET", "busy"], ["EVAL", script, 0]);
      if (place !== "alone") client.send(["EXEC"]);
      for (let turn = 0; turn < turns; turn++) node.turn();
      isAnswered = client.taken().length > 0;
      client.close();
      for (let turn = 0; turn < 100; turn++) node.turn();
      expect(other.call("GET", "found")).toBe(other.call("EXISTS", "busy") === 1 ? "6000" : null);
      expect(node.pool.lentBytes).toBe(0);
    }
  },
);

test("a script in a transaction sees what was written before it", () => {
  const client = new RedisNode().connect();
  const replies = client.pipeline(
    ["MULTI"],
    ["SET", "a", 5],
    ["EVAL", "return redis.call('INCR', KEYS[1])", 1, "a"],
    ["INCR", "a"],
    ["EXEC"],
  );
  expect(replies.at(-1)).toEqual(["OK", 6, 7]);
});

test("what a script has written before an error stays, as in Redis", () => {
  const client = new RedisNode().connect();
  expect(client.call("EVAL", "redis.call('SET', 'a', 1) error('no')", 0)).toMatch(
    /^ERR user_script:1: no script: /,
  );
  expect(client.call("GET", "a")).toBe("1");
});

test.each([
  ["SCRIPT", ["EVAL", `${ENDLESS}`, 0], "ERR Script killed by user with SCRIPT KILL."],
  ["FUNCTION", ["FCALL", "endless", 0], "ERR Script killed by user with FUNCTION KILL."],
] as const)("%s KILL ends a script, and nothing of it remains", (kind, words, error) => {
  const node = new RedisNode();
  const [client, other] = [node.connect(), node.connect()];
  client.call(
    "FUNCTION",
    "LOAD",
    `#!lua name=lib\nredis.register_function('endless', function() ${ENDLESS} end)`,
  );
  // Each reading of the clock takes a while, so a turn ends soon.
  let nowMs = 0;
  Object.defineProperty(node.kv.clock, "monotonic", {
    get: () => {
      nowMs += 10;
      return nowMs;
    },
  });
  client.send(words);
  nowMs += 6000;
  node.turn();
  const busy = `BUSY Redis is busy running a script. You can only call ${kind} KILL or SHUTDOWN NOSAVE.`;
  expect(other.call("SET", "a", 1)).toBe(busy);
  expect(other.call(kind === "SCRIPT" ? "FUNCTION" : "SCRIPT", "KILL")).toBe(busy);
  const [, running, , engines] = other.call("FUNCTION", "STATS") as unknown[];
  expect([running !== null, engines]).toEqual([
    kind === "FUNCTION",
    ["LUA", ["libraries_count", 1, "functions_count", 1]],
  ]);
  expect(other.pipeline(["WATCH", "n"], ["MULTI"], ["DISCARD"])).toEqual(["OK", "OK", "OK"]);
  expect(other.call(kind, "KILL")).toBe("OK");
  for (let turn = 0; turn < 10; turn++) node.turn();
  expect(client.taken()).toEqual([expect.stringContaining(error)]);
  expect(other.call("GET", "n")).toBeNull();
  expect(other.call("SCRIPT", "KILL")).toBe("NOTBUSY No scripts in execution right now.");
});

test("commands of a script respect the free space of the disk, unless its first line allows more", () => {
  const node = new RedisNode();
  const client = node.connect();
  node.disk.isShort = true;
  const body = "return redis.call('SET', 'a', 1)";
  expect(client.call("EVAL", body, 0)).toMatch(/^OOM command not allowed/);
  expect(client.call("EVAL", `#!lua\n${body}`, 0)).toMatch(/^OOM command not allowed/);
  expect(client.call("EVAL", `#!lua flags=allow-oom\n${body}`, 0)).toBe("OK");
});

test("XREAD in a script does not wait, and commands that only wait are refused", () => {
  const client = new RedisNode().connect();
  const read = "return redis.call('XREAD', 'BLOCK', 0, 'STREAMS', 'events', '0')";
  expect(client.call("EVAL", read, 0)).toBeNull();
  client.call("XADD", "events", "1-1", "a", 1);
  expect(client.call("EVAL", read, 0)).toEqual([["events", [["1-1", ["a", "1"]]]]]);
  const pop = "return redis.call('BLPOP', 'queue', 0)";
  expect(client.call("EVAL", pop, 0)).toBeNull();
  client.call("RPUSH", "queue", "job");
  expect(client.call("EVAL", pop, 0)).toEqual(["queue", "job"]);
});

test("loaded scripts and libraries survive a restart, those of EVAL do not", () => {
  const node = new RedisNode();
  const client = node.connect();
  const loaded = client.call("SCRIPT", "LOAD", "return 1") as string;
  client.call("EVAL", "return 2", 0);
  const evaluated = "7f923f79fe76194c868d7e1d0820de36700eb649";
  expect(client.call("EVALSHA", evaluated, 0)).toBe(2);
  expect(client.call("FUNCTION", "LOAD", LIBRARY)).toBe("counters");
  const later = node.restarted().connect();
  expect(later.call("SCRIPT", "EXISTS", loaded, evaluated)).toEqual([1, 0]);
  expect(later.call("EVALSHA", loaded, 0)).toBe(1);
  expect(later.call("FCALL", "count", 1, "n")).toBe(1);
});

test("every node knows the scripts and libraries, and the leader runs them", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const digest = cluster.connect(2).call("SCRIPT", "LOAD", "return redis.call('INCR', KEYS[1])") as string;
  cluster.connect(3).call("FUNCTION", "LOAD", LIBRARY);
  cluster.lead(2);
  for (const [at, node] of [1, 2, 3].entries()) {
    const client = cluster.connect(node);
    expect(client.call("EVALSHA", digest, 1, "a")).toBe(at + 1);
    expect(client.call("FCALL", "count", 1, "b")).toBe(at + 1);
  }
});

test("SCRIPT DEBUG is refused", () => {
  const client = new RedisNode().connect();
  expect(client.call("SCRIPT", "DEBUG", "YES")).toBe("ERR SCRIPT DEBUG YES and SYNC are not supported");
  expect(client.call("SCRIPT", "DEBUG", "NO")).toBe("OK");
});

test("the rows of libraries have a fixed format", () => {
  const functions = [
    { name: "f", description: undefined, flags: [] },
    { name: "g", description: "", flags: ["no-writes", "allow-oom"] },
  ];
  const library = { name: "lib", code: "code", functions };
  const row = "\x01\x04code\x01f\x01-\x00\x01g\x01+\x13no-writes,allow-oom";
  expect(encodeLibrary(library)).toBe(row);
  expect(decodeLibrary("lib", row)).toEqual(library);
  expect(() => decodeLibrary("lib", row.replace("\x01", "\x02"))).toThrow("cannot be decoded");
  expect(() => decodeLibrary("lib", "\x01")).toThrow("cannot be decoded");
});

test("INFO and MEMORY STATS know the scripts, the libraries and the memory of Lua", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const [leader, follower] = [cluster.connect(1), cluster.connect(2)];
  const figures = (client: typeof leader, ...names: readonly string[]): number[] => {
    const text = String(client.call("INFO", "memory"));
    return names.map((name) => Number(new RegExp(`^${name}:(\\d+)`, "m").exec(text)?.[1]));
  };
  const counts = ["number_of_cached_scripts", "number_of_libraries", "number_of_functions"];
  expect(figures(leader, ...counts, "used_memory_lua")).toEqual([0, 0, 0, 0]);
  const script = "return 1";
  leader.call("SCRIPT", "LOAD", script);
  leader.call("FUNCTION", "LOAD", LIBRARY);
  expect(figures(leader, ...counts)).toEqual([1, 1, 1]);
  const sizes = ["used_memory_scripts_eval", "used_memory_functions", "used_memory_scripts"];
  expect(figures(leader, ...sizes)).toEqual([script.length, LIBRARY.length, script.length + LIBRARY.length]);
  expect(figures(leader, "used_memory_vm_total")[0]).toBeGreaterThan(10_000);
  const stats = leader.call("MEMORY", "STATS") as unknown[];
  expect(stats[stats.indexOf("lua.caches") + 1]).toBe(script.length);
  expect(stats[stats.indexOf("functions.caches") + 1]).toBe(LIBRARY.length);
  leader.call("SCRIPT", "FLUSH");
  expect(figures(leader, ...counts)).toEqual([0, 1, 1]);
  // Another node reads the libraries from its copy of the database.
  cluster.lead(2);
  expect(figures(follower, ...counts)).toEqual([0, 1, 1]);
});

test("numbers become words of commands in Redis's form", () => {
  const client = new RedisNode().connect();
  const numbers = "0, 7, -7, 123456789012, 99999999999999990, 1e17, -0.5, 0.1, 1/0";
  client.call("EVAL", `redis.call('RPUSH', 'list', ${numbers})`, 0);
  expect(client.call("LRANGE", "list", 0, -1)).toEqual([
    "0",
    "7",
    "-7",
    "123456789012",
    "99999999999999984",
    "100000000000000000",
    "-0.5",
    "0.1",
    "inf",
  ]);
});

test.each(DOUBLE_TEXTS)("scripts and scores have the same text for %s", (text) => {
  const client = new RedisNode().connect();
  const script = "local n = tonumber(ARGV[1]) return {{double = n}, redis.call('ECHO', n)}";
  const unsigned = text === "-0" ? "0" : text;
  expect(client.call("EVAL", script, 0, text)).toEqual([text, unsigned]);
  client.call("ZADD", "z", unsigned, "a");
  expect([client.call("ZSCORE", "z", "a"), client.call("ZSCAN", "z", 0)]).toEqual([
    unsigned,
    ["0", ["a", unsigned]],
  ]);
});

describe("a command of a script that takes several turns returns its reply to the script", () => {
  const ELEMENTS = Array.from({ length: 5000 }, (_, i) => `element${i}`);
  const SCRIPT = "local all = redis.call('LRANGE', 'list', 0, -1) return {#all, all[1], all[#all]}";
  const RESULT = [ELEMENTS.length, ELEMENTS[0], ELEMENTS.at(-1)];

  function connect(): CommandClient {
    const node = new RedisNode();
    const client = node.connect();
    client.call("RPUSH", "list", ...ELEMENTS);
    // Work takes time.
    const { clock } = node.kv;
    clock.monotonicMs = (): number => {
      clock.monotonic += 0.5;
      return clock.monotonic;
    };
    return client;
  }

  test.each(["EVAL", "EVAL_RO"])("%s alone", (name) => {
    expect(connect().pipeline([name, SCRIPT, 0], ["PING"])).toEqual([RESULT, "PONG"]);
  });

  test.each(["EVAL", "EVAL_RO"])("%s, while earlier replies leave", (name) => {
    const replies = connect().pipeline(["ECHO", "before"], ["SET", "key", 1], [name, SCRIPT, 0], ["PING"]);
    expect(replies).toEqual(["before", "OK", RESULT, "PONG"]);
  });
});

test("cjson.decode of a text that needs pauses has the usual result and errors", () => {
  const client = new RedisNode().connect();
  const decode = (count: number, end: string): unknown =>
    client.call("EVAL", "return #cjson.decode('[' .. ('{},'):rep(ARGV[1]) .. ARGV[2])", 0, count, end);
  expect(decode(600_000, "1]")).toBe(600_001);
  expect(decode(600_000, "]")).toBe(String(decode(1, "]")).replace("character 5", "character 1800002"));
});

test("a WATCH during a busy script is answered at the threshold, and notices the writes of the script", () => {
  const node = new RedisNode();
  const [client, other] = [node.connect(), node.connect()];
  let nowMs = 0;
  Object.defineProperty(node.kv.clock, "monotonic", {
    get: () => {
      nowMs += 10;
      return nowMs;
    },
  });
  client.call("CONFIG", "SET", "busy-reply-threshold", 1_000_000);
  client.send(["EVAL", "redis.call('SET', 'n', 1) for i = 1, 3e6 do end", 0]);
  node.turn();
  other.send(["WATCH", "n"]);
  node.turn();
  expect(other.taken()).toEqual([]);
  nowMs += 1_000_000;
  node.kv.scheduler.pass(100);
  node.turn();
  expect([other.taken(), client.taken()]).toEqual([["OK"], []]);
  while (client.taken().length === 0) node.turn();
  expect(other.pipeline(["MULTI"], ["SET", "n", 2], ["EXEC"])[2]).toBeNull();
});

test.each([
  ["0/0", "8000000000000000"],
  ["1/0", "0000000000000000"],
  ["-1/0", "8000000000000000"],
  ["2^63", "8000000000000000"],
  ["-1e21", "8000000000000000"],
])("%s fits no integer, and gives the same results on every processor", (number, packed) => {
  const client = new RedisNode().connect();
  const run = (code: string) => client.call("EVAL", code, 0);
  expect(run(`return ${number}`)).toEqual(run("return -2^63"));
  expect(run(`return string.format(("%02x"):rep(8), struct.pack(">I8", ${number}):byte(1, 8))`)).toBe(packed);
  expect(run(`redis.log(${number}, "text")`)).toContain("Invalid log level");
});
