// Commands that create keys of every type and encoding that Redis 7.0 has, and a function. They leave database 3 selected.
const NAMES = Array.from({ length: 1500 }, (_, i) => `member ${i}`);
const LONG_NAME = "long name ".repeat(10_000);
const LIBRARY = "#!lua name=library\nredis.register_function('answer', function() return 42 end)";
export const DATA: readonly (readonly string[])[] = [
  ["SET", "text", "abc".repeat(50_000)],
  ["SET", "\x00\xff\r\n", "12345"],
  ["SET", "expiring", "soon", "EX", "5000"],
  ["RPUSH", "list", "1", "-70000", "", ...NAMES],
  ["SADD", "numbers", "1", "2", "3"],
  ["SADD", "set", LONG_NAME],
  ["HSET", "large hash", LONG_NAME, "value"],
  ["ZADD", "large zset", "7", LONG_NAME],
  ["SADD", "set", ...NAMES],
  ["HSET", "hash", "name", "ada", "age", "36"],
  ["HSET", "large hash", ...NAMES.flatMap((name) => [name, name.repeat(2)])],
  ["ZADD", "zset", "-inf", "a", "1.5", "b"],
  ["ZADD", "large zset", ...NAMES.flatMap((name, i) => [String(i % 77), name])],
  ["XADD", "stream", "5-1", "name", "ada", "age", "36"],
  ["XADD", "stream", "9-1", "other", "x".repeat(5000)],
  ["XGROUP", "CREATE", "stream", "group", "0"],
  ["XREADGROUP", "GROUP", "group", "consumer", "COUNT", "1", "STREAMS", "stream", ">"],
  ["FUNCTION", "LOAD", LIBRARY],
  ["SELECT", "3"],
  ["MSET", ...NAMES.flatMap((name) => [name, name])],
];
