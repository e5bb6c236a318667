// Random scripts. Most of them pass on a random command, so each reply of the command is converted to Lua and back.
import { createHash } from "node:crypto";
import type { ByteString } from "../../../src/base/primitives/index";
import type { CommandMaker, RandomCommand } from "../command-maker";
import { plain } from "../command-maker";

type Generate = (make: CommandMaker) => RandomCommand;

/** Commands with the same reply on both servers, byte by byte. */
const COMPARABLE: ReadonlySet<ByteString> = new Set([
  "SET",
  "GET",
  "GETDEL",
  "GETEX",
  "GETRANGE",
  "SETRANGE",
  "APPEND",
  "STRLEN",
  "MGET",
  "MSET",
  "MSETNX",
  "INCR",
  "DECR",
  "INCRBY",
  "DECRBY",
  "INCRBYFLOAT",
  "DEL",
  "EXISTS",
  "TYPE",
  "TOUCH",
  "PERSIST",
  "RENAME",
  "HSET",
  "HGET",
  "HDEL",
  "HLEN",
  "SETBIT",
  "GETBIT",
  "BITCOUNT",
  "BITPOS",
  "BITFIELD",
  "PFADD",
  "PFCOUNT",
  "EXPIRE",
  "PEXPIRE",
  "COPY",
  "ECHO",
  "PING",
  "LCS",
]);

const PASSING_ON: readonly ByteString[] = [
  "return redis.call(unpack(ARGV))",
  "return redis.pcall(unpack(ARGV))",
  "redis.setresp(3); return redis.call(unpack(ARGV))",
  "local r = redis.pcall(unpack(ARGV)); return {type(r), r}",
  "local ok, r = pcall(redis.call, unpack(ARGV)); return {tostring(ok), r}",
  "redis.call('SELECT', 1); redis.call('SELECT', 0); return redis.call(unpack(ARGV))",
];

/** Scripts that only compute. */
const COMPUTING: readonly ByteString[] = [
  "return {1, 2.9, -2.9, 'text', false, true, {3, {4}}, nil, 5}",
  "return {ok = 'fine', 1}",
  "return {err = 'MY error'}",
  "return redis.error_reply('My error')",
  "return redis.error_reply('ERRONLY')",
  "return redis.status_reply('fine')",
  "return {double = 3.25}",
  "return redis.sha1hex(ARGV[1] or '')",
  "return cjson.encode({1, 2, {a = 'b'}, cjson.null, 1.5, true})",
  'return cjson.decode(\'[1, "a", null, {"b": [2]}, 1e3]\')',
  "return cjson.decode('{\"x\"')",
  "return {cmsgpack.unpack(cmsgpack.pack({1, 'a', {b = 2}}, 3.5, -70000, true, nil, string.rep('x', 300)))}",
  "return redis.sha1hex(cmsgpack.pack({1, 2, 3}, 'abc', 1e10, -1, -129, 65536, 2^40, {x = 1}))",
  "return {struct.unpack('>I2i4bBhs', struct.pack('>I2i4bBhs', 258, -5, -1, 255, 1000, 'text'))}",
  "return struct.pack('<!4bi4xd', 1, 2, 3.5)",
  "return struct.size('!8bid')",
  "return {bit.band(255, 15), bit.bor(1, 6), bit.bxor(5, 1), bit.bnot(0), bit.lshift(1, 31), bit.tohex(255)}",
  "local t = {3, 1, 2}; table.sort(t, function(a, b) return a > b end); return t",
  "return (string.gsub('a b c', '%a', function(c) return redis.call('ECHO', c .. c) end))",
  "local s = 0; for i = 1, 200000 do s = s + i end; return s",
  "return {pcall(error, 'message')}",
  "return {xpcall(function() error('message') end, function(e) return 'handled ' .. e end)}",
  "local c = coroutine.wrap(function() for i = 1, 3 do coroutine.yield(i) end end); return {c(), c(), c()}",
  "math.randomseed(ARGV[1] and #ARGV[1] or 7); return {tostring(math.random()), math.random(100), math.random(5, 9)}",
  "return tostring(1/0) .. tostring(-1/0) .. tostring(1e15) .. tostring(0.1)",
  "return #KEYS .. '/' .. #ARGV",
  "local r = {}; for i, k in ipairs(KEYS) do r[i] = redis.call('EXISTS', k) end; return r",
  "return undefined",
  "undefined = 1",
  "redis.call = 1",
  "return redis.call('EVAL', 'return 1', 0)",
  "error('message')",
  "return {redis.call('SET', 's:0', 'from a script'), redis.call('GET', 's:0'), redis.call('INCR', 's:0')}",
  "#!lua flags=no-writes\nreturn redis.call('SET', 's:0', 'x')",
  "#!lua flags=no-writes,allow-stale\nreturn 1",
];

/** Only SCRIPT LOAD sends these, so Basalt knows them after a restart, as the reference does without one. */
const STORED: readonly ByteString[] = [
  "return 'stored ' .. #ARGV",
  "return {KEYS[1], ARGV[1]}",
  "return 1 +",
];

const LIBRARY = `#!lua name=tested
local function keysAndArguments(keys, args) return {keys, args} end
redis.register_function('tested_echo', keysAndArguments)
redis.register_function{function_name = 'tested_get', flags = {'no-writes'}, description = 'Reads a key.',
  callback = function(keys) return redis.call('TYPE', keys[1]) end}
redis.register_function('tested_call', function(_, args) return redis.call(unpack(args)) end)`;

function passingOn(name: "EVAL" | "EVAL_RO", randomCommand: Generate): Generate {
  return (make) => {
    const script = make.random.pick(PASSING_ON);
    for (;;) {
      const { words, keys, expires } = randomCommand(make);
      if (expires !== undefined || !COMPARABLE.has(words[0]!.toUpperCase())) continue;
      return plain([name, script, "0", ...words], name === "EVAL" ? keys : []);
    }
  };
}

function computing(make: CommandMaker): RandomCommand {
  const keys = make.keys(0, 3);
  const name = make.random.pick(["EVAL", "EVAL_RO"]);
  return plain([name, make.random.pick(COMPUTING), String(keys.length), ...keys, make.value()], []);
}

function stored(make: CommandMaker): RandomCommand {
  const { random } = make;
  const script = random.pick(STORED);
  const digest = createHash("sha1").update(script, "latin1").digest("hex");
  const name = random.pick(["EVALSHA", "EVALSHA_RO", "SCRIPT LOAD", "SCRIPT EXISTS"]);
  if (name === "SCRIPT LOAD") return plain(["SCRIPT", "LOAD", script], [], "LOAD");
  if (name === "SCRIPT EXISTS") return plain(["SCRIPT", "EXISTS", digest, "0".repeat(40)], [], "EXISTS");
  return plain(
    [name, random.chance(0.5) ? digest : digest.toUpperCase(), "1", ...make.keys(1, 1), make.value()],
    [],
  );
}

function calling(make: CommandMaker): RandomCommand {
  const { random } = make;
  const [key = ""] = make.keys(1, 1);
  const name = random.pick(["tested_echo", "tested_get", "tested_call"]);
  const words = name === "tested_call" ? ["STRLEN", key] : [make.value()];
  return plain([random.pick(["FCALL", "FCALL_RO"]), name, "1", key, ...words], []);
}

function managing(make: CommandMaker): RandomCommand {
  const [subcommand, ...rest] = make.random.pick([
    ["LOAD", "REPLACE", LIBRARY],
    ["LOAD", "REPLACE", LIBRARY],
    ["LOAD", "REPLACE", LIBRARY],
    ["LOAD", LIBRARY],
    ["LIST", "LIBRARYNAME", "nosuch*"],
    ["LIST", "LIBRARYNAME", "test*", "WITHCODE"],
    ["STATS"],
    ["DELETE", "tested"],
    ["FLUSH"],
  ]) as [string, ...string[]];
  return plain(["FUNCTION", subcommand, ...rest], [], subcommand);
}

/** `randomCommand` makes the commands that scripts pass on. */
export function scriptGenerators(randomCommand: Generate): readonly (readonly [number, Generate])[] {
  return [
    [60, passingOn("EVAL", randomCommand)],
    [10, passingOn("EVAL_RO", randomCommand)],
    [40, computing],
    [20, stored],
    [20, calling],
    [12, managing],
    [1, () => plain(["SCRIPT", "FLUSH"], [], "FLUSH")],
  ];
}

export const SCRIPT_TAGS: readonly string[] = [
  "EVAL",
  "EVAL_RO",
  "EVALSHA",
  "EVALSHA_RO",
  "FCALL",
  "FCALL_RO",
  ...["LOAD", "EXISTS", "FLUSH"].map((subcommand) => `SCRIPT ${subcommand}`),
  ...["LOAD", "LIST", "STATS", "DELETE", "FLUSH"].map((subcommand) => `FUNCTION ${subcommand}`),
];
