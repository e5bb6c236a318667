// Malformed commands on lists.
import type { ByteString } from "../../../src/base/primitives/index";

const RANKS = ["x", "", "1.5", "9223372036854775807", "-9223372036854775807"];
const LONGS = [...RANKS, "-9223372036854775808"];
const TIMEOUTS = ["x", "", "-1", "-0.5", "nan", "-inf"];

const MALFORMED_PLAIN_COMMANDS: readonly (readonly ByteString[])[] = [
  ["DEL", "m:l"],
  ["RPUSH", "m:l", "a", "b", "a", "c"],
  ["RPUSH", "m:l"],
  ["LPUSH", "s:0", "a"],
  ["LPUSHX", "s:0", "a"],
  ["LPUSHX", "nosuchkey", "a"],
  ...["nosuchkey", "s:0", "m:l"].flatMap((key) => [
    ["LPOP", key, "0"],
    ["RPOP", key, "0", "0"],
    ["LRANGE", key, "5", "1"],
    ["LRANGE", key, "x", "1"],
    ["LSET", key, "9", "a"],
    ["LSET", key, "x", "a"],
    ["LINSERT", key, "FOO", "a", "b"],
    ["LINSERT", key, "before", "nosuch", "b"],
    ["LPOS", key, "a", "COUNT", "-1"],
    ["LPOS", key, "nosuch", "COUNT", "0"],
    ["LPOS", key, "nosuch"],
    ["LMOVE", key, "s:0", "LEFT", "LEFT"],
    ["LMOVE", key, "nosuch2", "LEFT", "MIDDLE"],
    ["RPOPLPUSH", key, "s:0"],
    ["LMPOP", "1", key, "LEFT", "COUNT", "0"],
    ["LMPOP", "2", key, "s:0", "LEFT", "COUNT", "1"],
    ["RPUSH", "m:l", "a", "b", "a", "c"],
  ]),
  ...LONGS.flatMap((number) => [
    ["LPOP", "nosuchkey", number],
    ["LINDEX", "m:l", number],
    ["LINDEX", "nosuchkey", number],
    ["LRANGE", "m:l", number, number],
    ["LTRIM", "nosuchkey", "0", number],
    ["LREM", "m:l", number, "nosuch"],
    ["LREM", "nosuchkey", number, "a"],
    ["LPOS", "m:l", "a", "COUNT", number],
    ["LPOS", "m:l", "a", "MAXLEN", number],
    ["LMPOP", number, "m:x", "LEFT"],
    ["LMPOP", "1", "m:x", "LEFT", "COUNT", number],
  ]),
  ...RANKS.map((rank) => ["LPOS", "m:l", "a", "RANK", rank]),
  ["LPOS", "m:l", "a", "RANK", "0"],
  ["LPOS", "m:l", "a", "RANK"],
  ["LPOS", "m:l", "a", "FOO", "1"],
  ["LPOS", "m:l", "a", "RANK", "2", "RANK", "1"],
  ["LMPOP", "0", "m:l", "LEFT"],
  ["LMPOP", "2", "m:l", "LEFT"],
  ["LMPOP", "1", "m:l", "UP"],
  ["LMPOP", "1", "m:l", "LEFT", "FOO"],
  ["LMPOP", "1", "m:l", "LEFT", "COUNT"],
  ["LMPOP", "1", "m:l", "LEFT", "COUNT", "1", "COUNT", "1"],
  ["LMPOP", "1", "m:l", "LEFT", "COUNT", "x", "FOO"],
  ["COMMAND", "GETKEYS", "LMPOP", "2", "a", "b", "LEFT"],
  ["COMMAND", "GETKEYS", "LMPOP", "x", "a", "LEFT"],
  ["COMMAND", "GETKEYS", "LMPOP", "5", "a", "LEFT"],
];

/** None of these waits: the timeout is wrong, or the list exists. */
const MALFORMED_BLOCKING_COMMANDS: readonly (readonly ByteString[])[] = [
  ...TIMEOUTS.flatMap((timeout) => [
    ["RPUSH", "m:l", "a"],
    ["BLPOP", "m:l", timeout],
    ["RPUSH", "m:l", "a"],
    ["BLMPOP", timeout, "1", "m:l", "LEFT"],
    ["BLMOVE", "m:l", "m:l", "LEFT", "LEFT", timeout],
    ["BRPOPLPUSH", "m:l", "m:l", timeout],
  ]),
  ["BLPOP", "s:0", "0"],
  ["BRPOP", "nosuchkey", "s:0", "0"],
  ["BLPOP", "s:0", "x"],
  ["BLMOVE", "s:0", "m:l", "LEFT", "LEFT", "0"],
  ["BLMOVE", "m:l", "s:0", "LEFT", "LEFT", "0"],
  ["BLMOVE", "m:l", "m:l", "LEFT", "FOO", "x"],
  ["BRPOPLPUSH", "s:0", "m:l", "0"],
  ["BLMPOP", "x", "x", "m:l", "LEFT"],
  ["BLMPOP", "0", "0", "m:l", "LEFT"],
  ["BLMPOP", "0", "1", "s:0", "LEFT"],
  ["BLMPOP", "0", "1", "m:l", "LEFT", "COUNT", "0"],
  ["BLPOP", "nosuchkey", "0.001"],
  ["BLMOVE", "nosuchkey", "m:l", "LEFT", "LEFT", "0.001"],
  ["BRPOPLPUSH", "nosuchkey", "m:l", "0.001"],
  ["BLMPOP", "0.001", "1", "nosuchkey", "LEFT"],
  ["COMMAND", "GETKEYS", "BLMPOP", "0", "2", "a", "b", "LEFT"],
  ["COMMAND", "GETKEYS", "BLPOP", "a", "b", "0"],
];

export const MALFORMED_LIST_COMMANDS = [...MALFORMED_PLAIN_COMMANDS, ...MALFORMED_BLOCKING_COMMANDS];
