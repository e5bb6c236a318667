// What a library may do while it loads, and how its functions are found.
import { RdbOutput, Crc64, payloadEnd, writeLibrary } from "../../../../../src/formats/rdb/index";
import { RedisNode } from "../redis-node";
import type { CommandClient } from "../redis-node";

const ONE = "redis.register_function('one', function() return 1 end)";
const CAUSE = "ERR FUNCTION LOAD timeout";
const TIMEOUT = `ERR Error registering functions: ${CAUSE}`;

function load(client: CommandClient, code: string, name = "lib"): unknown {
  return client.call("FUNCTION", "LOAD", `#!lua name=${name}\n${code}`);
}

function restore(client: CommandClient, code: string): unknown {
  const output = new RdbOutput(false);
  writeLibrary(output, `#!lua name=lib\n${code}`);
  const value = output.take();
  const payload = Buffer.concat([value, payloadEnd(new Crc64().add(value))]);
  return client.call("FUNCTION", "RESTORE", payload.toString("latin1"));
}

/** Each reading of the clock takes a while. */
function slowClient(): CommandClient {
  const node = new RedisNode();
  let nowMs = 0;
  Object.defineProperty(node.kv.clock, "monotonic", {
    get: () => {
      nowMs += 10;
      return nowMs;
    },
  });
  return node.connect();
}

test.each([load, restore])("a library that never ends is stopped, and writes go on (%p)", (add) => {
  const client = slowClient();
  expect(add(client, `${ONE} while true do end`)).toBe(TIMEOUT);
  expect(client.pipeline(["SET", "a", 1], ["FUNCTION", "LIST"])).toEqual(["OK", []]);
});

test("a stored library that does not end when it loads again is stopped", () => {
  const client = slowClient();
  client.call("EVAL", "cjson.encode_max_depth(10)", 0);
  expect(restore(client, `${ONE} while cjson.encode_max_depth() ~= 10 do end`)).toBe("OK");
  client.call("SCRIPT", "FLUSH");
  expect(client.call("FCALL", "one", 0)).toBe(TIMEOUT);
});

test("a stored library that registers other names when it loads again gives an error", () => {
  const client = new RedisNode().connect();
  client.call("EVAL", "cjson.encode_max_depth(10)", 0);
  restore(client, "redis.register_function('f' .. cjson.encode_max_depth(), function() end)");
  client.call("SCRIPT", "FLUSH");
  expect(client.call("FCALL", "f10", 0)).toMatch(/the library has not registered the function f10/);
});

test.each(["string", "tostring", "_G", "redis.call"])(
  "a new library does not see %s while it loads",
  (name) => {
    const client = new RedisNode().connect();
    const code = `local x = ${name} redis.register_function('f', function() return type(${name}) end)`;
    expect(load(client, code)).toMatch(`nonexistent global variable '${name.replace("redis.", "")}'`);
    expect(client.call("EVAL", "return string.rep('a', 2)", 0)).toBe("aa");
    // A dump may hold such a library, and nothing of a dump may be lost.
    expect(restore(client, code)).toBe("OK");
    expect(client.call("FCALL", "f", 0)).toMatch(/^(table|function)$/);
  },
);

test("a function does not see the arguments of an earlier script", () => {
  const client = new RedisNode().connect();
  load(client, "redis.register_function('f', function() return ARGV end)");
  client.call("EVAL", "return 1", 0, "secret");
  expect(client.call("FCALL", "f", 0)).toMatch(/nonexistent global variable 'ARGV'/);
});

test("odd arguments of register_function do no harm", () => {
  const client = new RedisNode().connect();
  const flagged = (flags: string): string =>
    `redis.register_function{function_name = 'f', callback = function() end, flags = ${flags}}`;
  expect(load(client, flagged("{{}}"))).toMatch(/unknown flag given/);
  const hidden = "setmetatable({callback = function() end}, {__index = {function_name = 5}})";
  expect(restore(client, `redis.register_function(${hidden})`)).toMatch(/must get a function name/);
  expect(load(client, flagged("{ok = 'x'}"))).toBe("lib");
});

test("letter case makes no difference in the name of a function", () => {
  const client = new RedisNode().connect();
  load(client, ONE);
  expect(client.call("FCALL", "ONE", 0)).toBe(1);
  expect(load(client, ONE.replace("one", "One"), "other")).toBe("ERR Function One already exists");
});
