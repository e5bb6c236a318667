// Random forms of the commands on sets. Members come from a small range, so that sets overlap. Some sets hold only
// integers, which Redis stores in a special way. Now and then a set outgrows its header row.
import type { ByteString } from "../../../src/base/primitives/index";
import { plain } from "../command-maker";
import type { CommandMaker, RandomCommand } from "../command-maker";

type Generate = (make: CommandMaker) => RandomCommand;

const MANY_MEMBERS = 150;

function member(make: CommandMaker): ByteString {
  const { random } = make;
  if (random.chance(0.02)) return make.value();
  return random.chance(0.5) ? String(random.below(12)) : make.field();
}

function severalMembers(make: CommandMaker): ByteString[] {
  return Array.from({ length: make.random.between(1, 5) }, () => member(make));
}

function added(make: CommandMaker): ByteString[] {
  const { random } = make;
  if (random.chance(0.97)) return severalMembers(make);
  const first = random.below(100);
  const name = random.pick(["", "many "]);
  return Array.from({ length: MANY_MEMBERS }, (_, i) => `${name}${first + i}`);
}

function onSet(
  name: string,
  argumentsOf: (make: CommandMaker) => readonly ByteString[] = () => [],
): Generate {
  return (make) => {
    const key = make.key("set");
    return plain(make.words(name, key, ...argumentsOf(make)), [key]);
  };
}

function severalSets(make: CommandMaker): ByteString[] {
  return Array.from({ length: make.random.between(1, 4) }, () => make.key("set"));
}

function combining(name: string): Generate {
  return (make) => {
    const keys = severalSets(make);
    return plain(make.words(name, ...keys), keys);
  };
}

function storing(name: string): Generate {
  return (make) => {
    const keys = severalSets(make);
    return plain(make.words(name, make.key("set"), ...keys), keys);
  };
}

function sintercard(make: CommandMaker): RandomCommand {
  const keys = severalSets(make);
  const options = make.random.chance(0.5) ? ["LIMIT", make.random.pick(["0", "1", "3", "1000"])] : [];
  const words = make.words("SINTERCARD", String(keys.length), ...keys, ...options);
  return plain(words, keys, ...options.slice(0, 1));
}

function smove(make: CommandMaker): RandomCommand {
  const [from, to] = [make.key("set"), make.key("set")];
  return plain(make.words("SMOVE", from, to, member(make)), [from]);
}

function srandmember(make: CommandMaker): RandomCommand {
  const key = make.key("set");
  if (make.random.chance(0.4)) return plain(make.words("SRANDMEMBER", key), [key]);
  const count = make.random.pick(["0", "1", "3", "1000", "-1", "-5", "-300"]);
  return plain(make.words("SRANDMEMBER", key, count), [key], "COUNT");
}

/** What SPOP takes is random, so it takes everything. Otherwise the two servers would hold different sets. */
function spop(make: CommandMaker): RandomCommand {
  const key = make.key("set");
  return plain(make.words("SPOP", key, make.random.pick(["0", "1000", "1000"])), [key], "COUNT");
}

/** A set of one member, so that both servers take the same one. Another command may still come in between. */
function spopOne(make: CommandMaker): RandomCommand {
  return plain(make.words("SPOP", "t:one"), ["t:one"]);
}

export const SET_GENERATORS: readonly (readonly [weight: number, generate: Generate])[] = [
  [80, onSet("SADD", added)],
  [20, onSet("SREM", severalMembers)],
  [20, smove],
  [15, onSet("SISMEMBER", (make) => [member(make)])],
  [15, onSet("SMISMEMBER", severalMembers)],
  [20, onSet("SCARD")],
  [20, onSet("SMEMBERS")],
  [10, combining("SINTER")],
  [10, combining("SUNION")],
  [10, combining("SDIFF")],
  [10, storing("SINTERSTORE")],
  [10, storing("SUNIONSTORE")],
  [10, storing("SDIFFSTORE")],
  [15, sintercard],
  [15, srandmember],
  [4, spop],
  [10, (make) => plain(make.words("SADD", "t:one", "alone"), ["t:one"])],
  [5, spopOne],
];

/** Tags that usually succeed on an existing key. */
export const SET_TAGS: readonly string[] = [
  "SADD",
  "SREM",
  "SMOVE",
  "SISMEMBER",
  "SMISMEMBER",
  "SCARD",
  "SMEMBERS",
  "SINTER",
  "SUNION",
  "SDIFF",
  "SINTERSTORE",
  "SUNIONSTORE",
  "SDIFFSTORE",
  "SINTERCARD",
  "SINTERCARD LIMIT",
  "SRANDMEMBER",
  "SRANDMEMBER COUNT",
  "SPOP",
  "SPOP COUNT",
];

export const MALFORMED_SET_COMMANDS: readonly (readonly ByteString[])[] = [
  ["SADD", "t:0"],
  ["SADD", "s:0", "a"],
  ["SREM", "s:0", "a"],
  ["SREM", "nosuchkey", "a"],
  ["SMOVE", "t:0", "t:1"],
  ["SMOVE", "nosuchkey", "s:0", "a"],
  ["SMOVE", "t:0", "s:0", "a"],
  ["SMOVE", "s:0", "t:0", "a"],
  ["SMOVE", "t:0", "t:0", "nosuchmember"],
  ["SISMEMBER", "s:0", "a"],
  ["SISMEMBER", "nosuchkey", "a"],
  ["SMISMEMBER", "s:0", "a"],
  ["SMISMEMBER", "nosuchkey", "a", "b"],
  ["SCARD", "s:0"],
  ["SCARD", "nosuchkey"],
  ["SMEMBERS", "s:0"],
  ["SMEMBERS", "nosuchkey"],
  ["SSCAN", "t:0"],
  ["SSCAN", "t:0", "x"],
  ["SSCAN", "s:0", "0"],
  ["SSCAN", "nosuchkey", "0", "COUNT", "x"],
  ["SSCAN", "t:0", "0", "COUNT", "0"],
  ["SSCAN", "t:0", "0", "TYPE", "string"],
  ["SPOP", "s:0"],
  ["SPOP", "s:0", "1"],
  ["SPOP", "s:0", "x"],
  ["SPOP", "s:0", "-1"],
  ["SPOP", "nosuchkey"],
  ["SPOP", "nosuchkey", "2"],
  ["SPOP", "t:0", "1", "2"],
  ["SPOP", "t:0", "9223372036854775808"],
  ["SRANDMEMBER", "s:0"],
  ["SRANDMEMBER", "s:0", "1"],
  ["SRANDMEMBER", "s:0", "x"],
  ["SRANDMEMBER", "nosuchkey"],
  ["SRANDMEMBER", "nosuchkey", "2"],
  ["SRANDMEMBER", "nosuchkey", "-2"],
  ["SRANDMEMBER", "t:0", "1", "2"],
  ["SRANDMEMBER", "t:0", "-9223372036854775808"],
  ...["SINTER", "SUNION", "SDIFF"].flatMap((name) => [
    [name],
    [name, "nosuchkey"],
    [name, "t:0", "s:0"],
    [name, "nosuchkey", "s:0"],
    [name, "s:0", "nosuchkey"],
    [`${name}STORE`, "t:1"],
    [`${name}STORE`, "t:1", "s:0"],
    [`${name}STORE`, "t:1", "nosuchkey", "s:0"],
    [`${name}STORE`, "nosuchkey", "nosuchkey"],
    ["SET", "t:text", "x"],
    [`${name}STORE`, "t:text", "t:0", "t:0"],
    ["TYPE", "t:text"],
    ["SET", "t:text", "x"],
    [`${name}STORE`, "t:text", "nosuchkey"],
    ["TYPE", "t:text"],
  ]),
  ["SINTERCARD", "1"],
  ["SINTERCARD", "0", "t:0"],
  ["SINTERCARD", "-1", "t:0"],
  ["SINTERCARD", "x", "t:0"],
  ["SINTERCARD", "2", "t:0"],
  ["SINTERCARD", "1", "t:0", "t:1"],
  ["SINTERCARD", "1", "t:0", "LIMIT"],
  ["SINTERCARD", "1", "t:0", "LIMIT", "-1"],
  ["SINTERCARD", "1", "t:0", "LIMIT", "x"],
  ["SINTERCARD", "1", "t:0", "LIMIT", "2", "LIMIT", "1"],
  ["SINTERCARD", "1", "t:0", "FOO", "1"],
  ["SINTERCARD", "2", "t:0", "s:0"],
  ["SINTERCARD", "2", "nosuchkey", "s:0"],
  ["SINTERCARD", "1", "nosuchkey"],
  ["COMMAND", "GETKEYS", "SINTERCARD", "2", "a", "b", "LIMIT", "1"],
  ["COMMAND", "GETKEYS", "SINTERCARD", "3", "a", "b"],
  ["COMMAND", "GETKEYSANDFLAGS", "SINTERSTORE", "a", "b", "c"],
];
