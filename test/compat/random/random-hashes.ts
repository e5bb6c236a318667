// Random forms of the commands on hashes. Most hashes are small. Now and then one outgrows its header row.
//
// HINCRBY and HINCRBYFLOAT usually work on fields of their own, which hold numbers.
import type { ByteString } from "../../../src/base/primitives/index";
import { plain } from "../command-maker";
import type { CommandMaker, RandomCommand } from "../command-maker";
import { randomFloat } from "./random-strings";

type Generate = (make: CommandMaker) => RandomCommand;

const MANY_FIELDS = 150;

function onHash(
  name: string,
  argumentsOf: (make: CommandMaker) => readonly ByteString[] = () => [],
): Generate {
  return (make) => {
    const key = make.key("hash");
    return plain(make.words(name, key, ...argumentsOf(make)), [key]);
  };
}

function severalFields(make: CommandMaker): ByteString[] {
  return Array.from({ length: make.random.between(1, 4) }, () => make.field());
}

function pairs(make: CommandMaker): ByteString[] {
  const { random } = make;
  if (random.chance(0.97)) return make.pairs(1, 4);
  return Array.from({ length: MANY_FIELDS }, (_, i) => [`many ${i}`, String(random.below(100))]).flat();
}

function numberField(make: CommandMaker, name: string): ByteString {
  return make.random.chance(0.95) ? `${name} ${make.random.below(3)}` : make.field();
}

function hrandfield(make: CommandMaker): RandomCommand {
  const { random } = make;
  const key = make.key("hash");
  if (random.chance(0.3)) return plain(make.words("HRANDFIELD", key), [key]);
  const count = random.pick(["0", "1", "3", "1000", "-1", "-5", "-300"]);
  const options = random.chance(0.5) ? ["WITHVALUES"] : [];
  return plain(make.words("HRANDFIELD", key, count, ...options), [key], "COUNT", ...options);
}

export const HASH_GENERATORS: readonly (readonly [weight: number, generate: Generate])[] = [
  [60, onHash("HSET", pairs)],
  [10, onHash("HMSET", pairs)],
  [15, onHash("HSETNX", (make) => [make.field(), make.value()])],
  [30, onHash("HGET", (make) => [make.field()])],
  [20, onHash("HMGET", severalFields)],
  [10, onHash("HEXISTS", (make) => [make.field()])],
  [10, onHash("HSTRLEN", (make) => [make.field()])],
  [25, onHash("HDEL", severalFields)],
  [20, onHash("HGETALL")],
  [10, onHash("HKEYS")],
  [10, onHash("HVALS")],
  [20, onHash("HLEN")],
  [25, onHash("HINCRBY", (make) => [numberField(make, "integer"), make.integer()])],
  [25, onHash("HINCRBYFLOAT", (make) => [numberField(make, "float"), randomFloat(make.random)])],
  [25, hrandfield],
];

/** Tags that usually succeed on an existing key. */
export const HASH_TAGS: readonly string[] = [
  "HSET",
  "HMSET",
  "HSETNX",
  "HGET",
  "HMGET",
  "HEXISTS",
  "HSTRLEN",
  "HDEL",
  "HGETALL",
  "HKEYS",
  "HVALS",
  "HLEN",
  "HINCRBY",
  "HINCRBYFLOAT",
  "HRANDFIELD",
  "HRANDFIELD COUNT",
  "HRANDFIELD WITHVALUES",
];

export const MALFORMED_HASH_COMMANDS: readonly (readonly ByteString[])[] = [
  ["HSET", "h:0"],
  ["HSET", "h:0", "f"],
  ["HSET", "h:0", "f", "v", "g"],
  ["HSET", "s:0", "f", "v"],
  ["HMSET", "h:0", "f", "v", "g"],
  ["HMSET", "s:0", "f", "v"],
  ["HSETNX", "h:0", "f"],
  ["HSETNX", "s:0", "f", "v"],
  ["HGET", "h:0"],
  ["HGET", "s:0", "f"],
  ["HMGET", "s:0", "f"],
  ["HMGET", "nosuchkey", "f", "g"],
  ["HEXISTS", "s:0", "f"],
  ["HEXISTS", "nosuchkey", "f"],
  ["HSTRLEN", "s:0", "f"],
  ["HSTRLEN", "nosuchkey", "f"],
  ["HDEL", "h:0"],
  ["HDEL", "s:0", "f"],
  ["HDEL", "nosuchkey", "f"],
  ["HGETALL"],
  ["HGETALL", "s:0"],
  ["HKEYS", "s:0"],
  ["HKEYS", "nosuchkey"],
  ["HVALS", "s:0"],
  ["HVALS", "nosuchkey"],
  ["HLEN", "h:0", "x"],
  ["HLEN", "s:0"],
  ["HINCRBY", "h:0", "f"],
  ["HINCRBY", "h:0", "new", "1.5"],
  ["HINCRBY", "s:0", "f", "x"],
  ["HINCRBY", "s:0", "f", "1"],
  ["HSET", "h:0", "text", "x", "max", "9223372036854775807", "min", "-9223372036854775808", "space", " 1"],
  ["HINCRBY", "h:0", "text", "1"],
  ["HINCRBY", "h:0", "space", "1"],
  ["HINCRBY", "h:0", "max", "1"],
  ["HINCRBY", "h:0", "min", "-1"],
  ["HINCRBYFLOAT", "h:0", "text", "1"],
  ["HINCRBYFLOAT", "h:0", "space", "1"],
  ["HINCRBYFLOAT", "h:0", "max", "x"],
  ["HINCRBYFLOAT", "h:0", "max", "nan"],
  ["HINCRBYFLOAT", "h:0", "max", "inf"],
  ["HINCRBYFLOAT", "h:0", "max", "-inf"],
  ["HINCRBYFLOAT", "s:0", "f", "inf"],
  ["HINCRBYFLOAT", "s:0", "f", "1"],
  ["HSET", "h:0", "huge", "1.1e4932"],
  ["HINCRBYFLOAT", "h:0", "huge", "1.1e4932"],
  ["HRANDFIELD", "s:0"],
  ["HRANDFIELD", "s:0", "x"],
  ["HRANDFIELD", "s:0", "1"],
  ["HRANDFIELD", "nosuchkey"],
  ["HRANDFIELD", "nosuchkey", "3"],
  ["HRANDFIELD", "nosuchkey", "-3", "WITHVALUES"],
  ["HRANDFIELD", "h:0", "1.5"],
  ["HRANDFIELD", "h:0", "x", "FOO"],
  ["HRANDFIELD", "h:0", "1", "FOO"],
  ["HRANDFIELD", "h:0", "1", "WITHVALUES", "x"],
  ["HRANDFIELD", "h:0", "-9223372036854775808"],
  ["HRANDFIELD", "h:0", "9223372036854775808"],
  ["HRANDFIELD", "h:0", "9223372036854775807"],
  ["HRANDFIELD", "h:0", "4611686018427387904", "WITHVALUES"],
  ["HRANDFIELD", "h:0", "-4611686018427387904", "WITHVALUES"],
  ["HRANDFIELD", "h:0", "4611686018427387903", "WITHVALUES"],
];
