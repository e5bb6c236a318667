// Random forms of the commands on sorted sets. Many scores are equal, so that the members decide the order.
import type { ByteString } from "../../../src/base/primitives/index";
import { plain } from "../command-maker";
import type { CommandMaker, RandomCommand } from "../command-maker";
import { blocking, timeout } from "./random-lists";

type Generate = (make: CommandMaker) => RandomCommand;

/** Tags that usually succeed on an existing key. */
export const SORTED_SET_TAGS: readonly string[] = [
  "ZADD",
  "ZINCRBY",
  "ZREM",
  "ZCARD",
  "ZSCORE",
  "ZMSCORE",
  "ZRANK",
  "ZREVRANK",
  "ZCOUNT",
  "ZLEXCOUNT",
  ...["NX", "XX", "GT", "LT", "CH", "INCR"].map((option) => `ZADD ${option}`),
  "ZRANGE",
  "ZRANGEBYSCORE",
  "ZREVRANGEBYSCORE",
  "ZREVRANGE",
  "ZRANGEBYLEX",
  "ZREVRANGEBYLEX",
  "ZRANGESTORE",
  ...["BYSCORE", "BYLEX", "REV", "LIMIT", "WITHSCORES"].map((option) => `ZRANGE ${option}`),
  ...["BYSCORE", "BYLEX", "REV", "LIMIT"].map((option) => `ZRANGESTORE ${option}`),
  "ZREMRANGEBYRANK",
  "ZREMRANGEBYSCORE",
  "ZREMRANGEBYLEX",
  "ZPOPMIN",
  "ZPOPMAX",
  "ZMPOP",
  "ZMPOP COUNT",
  "BZPOPMIN",
  "BZPOPMAX",
  "BZMPOP",
  "BZMPOP COUNT",
  ...["ZUNION", "ZINTER", "ZDIFF"].flatMap((name) => [name, `${name} WITHSCORES`, `${name}STORE`]),
  ...["ZUNION", "ZINTER", "ZUNIONSTORE", "ZINTERSTORE"].flatMap((name) => [
    `${name} WEIGHTS`,
    `${name} AGGREGATE`,
  ]),
  "ZINTERCARD",
  "ZINTERCARD LIMIT",
  "ZRANDMEMBER",
  "ZRANDMEMBER WITHSCORES",
];

/** All members of these sets have the score 0, because other scores make the order of ranges by member undefined. */
const LEX_KEYS = ["lex:0", "lex:1"];
const NAMES = ["a", "b", "c", "ab", "", "12", "-7", "a\0", "\xff\x80", "member with a longer name"];
/**
 * No number is out of C's range. Otherwise redis-server 7.0.15 might refuse the numbers of the next SORT, too. The malformed
 * commands contain such numbers.
 */
const SCORES = ["0", "-0", "3.1", "-2.5", "0.1", "1e300", "-1e-300", "123456789012345678", "inf", "-inf"];
const WRONG_SCORES = ["", "x", "nan", " 1", "1 "];

function member(make: CommandMaker): ByteString {
  const { random } = make;
  if (random.chance(0.02)) return make.longName();
  if (random.chance(0.5)) return random.pick(NAMES);
  return random.chance(0.97) ? `m${random.below(300)}` : make.value();
}

function score(make: CommandMaker): ByteString {
  const { random } = make;
  if (random.chance(0.01)) return random.pick(WRONG_SCORES);
  return random.chance(0.75) ? String(random.between(-3, 12)) : random.pick(SCORES);
}

/** A few elements, or enough for a large set. */
function elements(make: CommandMaker, scoreOf: (make: CommandMaker) => ByteString): ByteString[] {
  const { random } = make;
  const count = random.chance(0.05) ? random.between(50, 400) : random.between(1, 4);
  return Array.from({ length: count }, () => [scoreOf(make), member(make)]).flat();
}

function zadd(make: CommandMaker): RandomCommand {
  const { random } = make;
  const key = make.key("sortedSet");
  const options: ByteString[] = [];
  if (random.chance(0.3)) options.push(random.pick(["NX", "XX"]));
  if (random.chance(0.2)) options.push(random.pick(["GT", "LT"]));
  if (random.chance(0.3)) options.push("CH");
  const isIncrement = random.chance(0.15);
  if (isIncrement) options.push("INCR");
  random.shuffle(options);
  const added = isIncrement && random.chance(0.95) ? [score(make), member(make)] : elements(make, score);
  return plain(make.words("ZADD", key, ...options, ...added), [key], ...options);
}

function zincrby(make: CommandMaker): RandomCommand {
  const key = make.key("sortedSet");
  return plain(make.words("ZINCRBY", key, score(make), member(make)), [key]);
}

function onKey(name: string, ...rest: ((make: CommandMaker) => ByteString | ByteString[])[]): Generate {
  return (make) => {
    const key = make.key("sortedSet");
    return plain(make.words(name, key, ...rest.flatMap((each) => each(make))), [key]);
  };
}

function members(make: CommandMaker): ByteString[] {
  return Array.from({ length: make.random.between(1, 4) }, () => member(make));
}

function rank(make: CommandMaker): ByteString {
  const { random } = make;
  if (random.chance(0.01)) return random.pick(["x", "", "1.5", "9223372036854775808"]);
  return String(random.chance(0.8) ? random.between(-6, 6) : random.between(-400, 400));
}

function scoreBound(make: CommandMaker): ByteString {
  const { random } = make;
  if (random.chance(0.01)) return random.pick(["x", "", "(", "((1", "1\0x", " 1", "nan", "[1"]);
  return (random.chance(0.3) ? "(" : "") + (random.chance(0.2) ? random.pick(SCORES) : score(make));
}

function memberBound(make: CommandMaker): ByteString {
  const { random } = make;
  if (random.chance(0.02)) return random.pick(["x", "", "+x", "-x", "a"]);
  return random.chance(0.3) ? random.pick(["-", "+"]) : random.pick(["[", "("]) + member(make);
}

/** Two bounds in their usual order, most of the time. */
function bounds(make: CommandMaker, kind: "rank" | "score" | "member", isReversed: boolean): ByteString[] {
  const bound = kind === "rank" ? rank : kind === "score" ? scoreBound : memberBound;
  const pair = [bound(make), bound(make)];
  if (kind === "score" && make.random.chance(0.8)) {
    pair.sort((a, b) => Number(a.replace("(", "")) - Number(b.replace("(", "")));
  }
  if (kind === "member" && make.random.chance(0.4)) return isReversed ? ["+", pair[0]!] : ["-", pair[0]!];
  return isReversed && kind !== "rank" ? pair.reverse() : pair;
}

function limit(make: CommandMaker): ByteString[] {
  const { random } = make;
  return ["LIMIT", String(random.between(random.chance(0.05) ? -2 : 0, 4)), String(random.between(-1, 20))];
}

function zrange(make: CommandMaker): RandomCommand {
  const { random } = make;
  const kind = random.pick(["rank", "score", "member"] as const);
  const isReversed = random.chance(0.4);
  const stores = random.chance(0.25);
  const key = kind === "member" ? random.pick(LEX_KEYS) : make.key("sortedSet");
  const options: ByteString[][] = [];
  if (kind !== "rank") options.push([kind === "score" ? "BYSCORE" : "BYLEX"]);
  if (isReversed) options.push(["REV"]);
  if (random.chance(kind === "rank" ? 0.02 : 0.4)) options.push(limit(make));
  if (random.chance(stores || kind === "member" ? 0.02 : 0.5)) options.push(["WITHSCORES"]);
  random.shuffle(options);
  const name = stores ? "ZRANGESTORE" : "ZRANGE";
  const target = stores ? [kind === "member" ? random.pick(LEX_KEYS) : make.key("sortedSet")] : [];
  const words = make.words(name, ...target, key, ...bounds(make, kind, isReversed), ...options.flat());
  return plain(words, [key], ...options.map(([word]) => word!));
}

function olderRange(name: string, kind: "rank" | "score" | "member"): Generate {
  return (make) => {
    const { random } = make;
    const key = kind === "member" ? random.pick(LEX_KEYS) : make.key("sortedSet");
    const options: ByteString[][] = [];
    if (kind !== "member" && random.chance(0.5)) options.push(["WITHSCORES"]);
    if (kind !== "rank" && random.chance(0.4)) options.push(limit(make));
    random.shuffle(options);
    const range = bounds(make, kind, name.startsWith("ZREV"));
    return plain(make.words(name, key, ...range, ...options.flat()), [key]);
  };
}

function onRange(name: string, kind: "rank" | "score" | "member"): Generate {
  return (make) => {
    const key = kind === "member" ? make.random.pick(LEX_KEYS) : make.key("sortedSet");
    return plain(make.words(name, key, ...bounds(make, kind, false)), [key]);
  };
}

/** Small ranges, so that the sets do not stay empty. */
function zremrangebyrank(make: CommandMaker): RandomCommand {
  const { random } = make;
  const key = make.key("sortedSet");
  const first = random.between(-4, 4);
  const last = random.chance(0.2) ? random.between(-300, 300) : first + random.between(0, 2);
  return plain(make.words("ZREMRANGEBYRANK", key, first, last), [key]);
}

function zremrangebyscore(make: CommandMaker): RandomCommand {
  const { random } = make;
  const key = make.key("sortedSet");
  const first = random.between(-5, 15);
  const range = random.chance(0.1) ? bounds(make, "score", false) : [first, `(${first + 1}`];
  return plain(make.words("ZREMRANGEBYSCORE", key, ...range), [key]);
}

function count(make: CommandMaker): ByteString {
  const { random } = make;
  return random.chance(0.03) ? random.pick(["0", "-1", "x", "1.5"]) : String(random.between(1, 4));
}

function zpop(name: string): Generate {
  return (make) => {
    const key = make.key("sortedSet");
    return plain(make.words(name, key, ...(make.random.chance(0.5) ? [count(make)] : [])), [key]);
  };
}

function sortedSets(make: CommandMaker): ByteString[] {
  return Array.from({ length: make.random.between(1, 3) }, () => make.key("sortedSet"));
}

function zmpop(make: CommandMaker): RandomCommand {
  const { random } = make;
  const keys = sortedSets(make);
  const options = random.chance(0.5) ? ["COUNT", count(make)] : [];
  const words = make.words("ZMPOP", keys.length, ...keys, random.pick(["MIN", "MAX"]), ...options);
  return plain(words, keys, ...options.slice(0, 1));
}

function bzpop(name: string): Generate {
  return (make) => {
    const keys = sortedSets(make);
    return plain(make.words(name, ...keys, timeout(make)), keys);
  };
}

function combination(make: CommandMaker): RandomCommand {
  const { random } = make;
  const operation = random.pick(["ZUNION", "ZINTER", "ZDIFF"]);
  const stores = random.chance(0.4);
  const keys = sortedSets(make);
  const options: ByteString[][] = [];
  if (operation !== "ZDIFF") {
    if (random.chance(0.4)) options.push(["WEIGHTS", ...keys.map(() => score(make))]);
    if (random.chance(0.4)) options.push(["AGGREGATE", random.pick(["SUM", "MIN", "MAX"])]);
  }
  if (!stores && random.chance(0.6)) options.push(["WITHSCORES"]);
  random.shuffle(options);
  const target = stores ? [make.key("sortedSet")] : [];
  const name = stores ? `${operation}STORE` : operation;
  const words = make.words(name, ...target, keys.length, ...keys, ...options.flat());
  return plain(words, keys, ...options.map(([word]) => word!));
}

function zintercard(make: CommandMaker): RandomCommand {
  const keys = sortedSets(make);
  const options = make.random.chance(0.5) ? ["LIMIT", String(make.random.below(4))] : [];
  return plain(make.words("ZINTERCARD", keys.length, ...keys, ...options), keys, ...options.slice(0, 1));
}

function zrandmember(make: CommandMaker): RandomCommand {
  const { random } = make;
  const key = make.key("sortedSet");
  const options: ByteString[] = random.chance(0.7) ? [String(random.between(-20, 20))] : [];
  if (options.length > 0 && random.chance(0.5)) options.push("WITHSCORES");
  return plain(make.words("ZRANDMEMBER", key, ...options), [key], ...options.slice(1));
}

function addEqual(make: CommandMaker): RandomCommand {
  const key = make.random.pick(LEX_KEYS);
  return plain(make.words("ZADD", key, ...elements(make, () => "0")), [key]);
}

export const SORTED_SET_GENERATORS: readonly (readonly [weight: number, generate: Generate])[] = [
  [120, zadd],
  [40, zincrby],
  [40, addEqual],
  [25, onKey("ZREM", members)],
  [15, onKey("ZCARD")],
  [20, onKey("ZSCORE", member)],
  [15, onKey("ZMSCORE", members)],
  [20, onKey("ZRANK", member)],
  [20, onKey("ZREVRANK", member)],
  [20, onRange("ZCOUNT", "score")],
  [15, onRange("ZLEXCOUNT", "member")],
  [80, zrange],
  [15, olderRange("ZREVRANGE", "rank")],
  [15, olderRange("ZRANGEBYSCORE", "score")],
  [15, olderRange("ZREVRANGEBYSCORE", "score")],
  [15, olderRange("ZRANGEBYLEX", "member")],
  [15, olderRange("ZREVRANGEBYLEX", "member")],
  [10, zremrangebyrank],
  [10, zremrangebyscore],
  [4, onRange("ZREMRANGEBYLEX", "member")],
  [12, zpop("ZPOPMIN")],
  [12, zpop("ZPOPMAX")],
  [15, zmpop],
  [6, bzpop("BZPOPMIN")],
  [6, bzpop("BZPOPMAX")],
  [8, blocking("BZMPOP", zmpop, true)],
  [60, combination],
  [15, zintercard],
  [20, zrandmember],
];
