// Random forms of SORT and SORT_RO. Collections of numbers, and of texts, with weights and objects to which the patterns of
// BY and GET lead.
import type { ByteString } from "../../../src/base/primitives/index";
import { plain } from "../command-maker";
import type { CommandMaker, RandomCommand } from "../command-maker";

type Generate = (make: CommandMaker) => RandomCommand;

/** A list, a set and a sorted set for each kind of elements. */
const NUMBERS = ["o:list:numbers", "o:set:numbers", "o:zset:numbers"];
const TEXTS = ["o:list:texts", "o:set:texts", "o:zset:texts"];
const FRUITS = ["apple", "banana", "cherry", "date", "elder", "fig"];
const WEIGHTS = ["3", "-1.5", "1e2", " 7", "", "0x10", "2", "2", "inf"];

function element(make: CommandMaker, isNumber: boolean): ByteString {
  const { random } = make;
  return isNumber ? random.pick([String(random.below(30)), "-2.5", "1e1"]) : random.pick(FRUITS);
}

/** Adds elements, and now and then begins anew, so that lists stay short. */
function fill(make: CommandMaker): RandomCommand {
  const { random } = make;
  const isNumber = random.chance(0.5);
  const key = random.pick(isNumber ? NUMBERS : TEXTS);
  if (random.chance(0.1)) return plain(make.words("DEL", key), [key]);
  const some = Array.from({ length: random.between(1, 4) }, () => element(make, isNumber));
  if (key.includes("list")) return plain(make.words("RPUSH", key, ...some), []);
  if (key.includes("zset")) {
    return plain(make.words("ZADD", key, ...some.flatMap((each) => [String(random.below(9)), each])), []);
  }
  return plain(make.words("SADD", key, ...some), []);
}

function weigh(make: CommandMaker): RandomCommand {
  const { random } = make;
  const name = element(make, random.chance(0.5));
  if (random.chance(0.15)) return plain(make.words("DEL", `weight:${name}`), []);
  if (random.chance(0.5)) return plain(make.words("SET", `weight:${name}`, random.pick(WEIGHTS)), []);
  return plain(make.words("HSET", `object:${name}`, "weight", random.pick(WEIGHTS), "name", name), []);
}

/**
 * The order of elements with equal texts is not defined in Redis. So ALPHA is not combined with a BY that leads to keys. The
 * order of a set without sorting is not defined either.
 */
function sort(name: "SORT" | "SORT_RO"): Generate {
  return (make) => {
    const { random } = make;
    const isNumber = random.chance(0.5);
    const key = random.pick(isNumber ? NUMBERS : TEXTS);
    const options: ByteString[][] = [];
    const by = random.pick([undefined, "weight:*", "object:*->weight", "nosort"]);
    if (by !== undefined && !(by === "nosort" && key.includes("set:") && !key.includes("zset"))) {
      options.push(["BY", by]);
    }
    const usesKeys = options.length > 0 && by !== "nosort";
    if ((!isNumber && !usesKeys) || (random.chance(0.2) && !usesKeys)) options.push(["ALPHA"]);
    if (random.chance(0.4)) options.push([random.pick(["ASC", "DESC"])]);
    if (random.chance(0.4)) {
      options.push(["LIMIT", random.pick(["0", "2", "-1", "100"]), random.pick(["3", "0", "-1", "100"])]);
    }
    for (const pattern of ["#", "weight:*", "object:*->name", "constant"]) {
      if (random.chance(0.15)) options.push(["GET", pattern]);
    }
    random.shuffle(options);
    if (name === "SORT" && random.chance(0.2)) options.push(["STORE", random.pick(["o:stored", "o:other"])]);
    const tags = options.map(([word]) => word!);
    return plain(make.words(name, key, ...options.flat()), [key], ...tags);
  };
}

function readStored(make: CommandMaker): RandomCommand {
  const key = make.random.pick(["o:stored", "o:other"]);
  return plain(make.words("LRANGE", key, "0", "-1"), []);
}

export const SORT_GENERATORS: readonly (readonly [weight: number, generate: Generate])[] = [
  [30, fill],
  [20, weigh],
  [40, sort("SORT")],
  [20, sort("SORT_RO")],
  [8, readStored],
];

const OPTIONS = ["BY", "ALPHA", "ASC", "DESC", "LIMIT", "GET"];

/** Tags that usually succeed on an existing key. */
export const SORT_TAGS: readonly string[] = [
  "SORT",
  "SORT_RO",
  "SORT STORE",
  ...OPTIONS.flatMap((option) => [`SORT ${option}`, `SORT_RO ${option}`]),
];

/** No number is out of range here: redis-server 7.0.15 would refuse all later numbers, too. */
export const MALFORMED_SORT_COMMANDS: readonly (readonly ByteString[])[] = [
  ["SORT"],
  ["SORT", "s:0"],
  ["SORT", "h:0", "BY", "nosort"],
  ["SORT", "nosuchkey"],
  ["SORT", "nosuchkey", "GET", "#", "GET", "x"],
  ["SORT", "nosuchkey", "STORE", "o:stored"],
  ["SORT", "nosuchkey", "FOO"],
  ["SORT", "nosuchkey", "LIMIT", "1"],
  ["SORT", "nosuchkey", "LIMIT", "x", "1"],
  ["SORT", "nosuchkey", "LIMIT", "1", "1.5"],
  ["SORT", "nosuchkey", "BY"],
  ["SORT", "nosuchkey", "GET"],
  ["SORT", "nosuchkey", "STORE"],
  ["SORT_RO", "nosuchkey", "STORE", "x"],
  ["DEL", "o:odd"],
  ["RPUSH", "o:odd", "3", "1", "x"],
  ["SORT", "o:odd"],
  ["SORT", "o:odd", "STORE", "o:stored"],
  ["SORT", "o:odd", "BY", "nosort", "DESC"],
  ["SORT", "o:odd", "BY", "nosort", "DESC", "LIMIT", "0", "2"],
  ["SORT", "o:odd", "ALPHA", "DESC", "GET", "#", "GET", "*"],
  ["RPUSH", "o:odd2", " 3", "", "1\0x"],
  ["SORT", "o:odd2"],
  ["DEL", "o:odd", "o:odd2"],
  ["COMMAND", "GETKEYS", "SORT", "a", "BY", "store", "STORE", "b", "GET", "x", "STORE", "c"],
  ["COMMAND", "GETKEYSANDFLAGS", "SORT", "a", "STORE", "b"],
  ["COMMAND", "GETKEYS", "SORT_RO", "a", "GET", "b"],
  ["COMMAND", "INFO", "SORT", "SORT_RO"],
];
