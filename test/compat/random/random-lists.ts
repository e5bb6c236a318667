// Random forms of the commands on lists. Here, blocking commands wait for a few milliseconds at most. blocking.test.ts lets
// them wait for other clients.
import type { ByteString } from "../../../src/base/primitives/index";
import { plain } from "../command-maker";
import type { CommandMaker, RandomCommand } from "../command-maker";

type Generate = (make: CommandMaker) => RandomCommand;

/** Tags that usually succeed on an existing key. */
export const LIST_TAGS: readonly string[] = [
  "LPUSH",
  "RPUSH",
  "LPUSHX",
  "RPUSHX",
  "LPOP",
  "RPOP",
  "LLEN",
  "LRANGE",
  "LINDEX",
  "LSET",
  "LINSERT",
  "LREM",
  "LTRIM",
  "LPOS",
  "LMOVE",
  "RPOPLPUSH",
  "LMPOP",
  "LMPOP COUNT",
  ...["RANK", "COUNT", "MAXLEN"].map((option) => `LPOS ${option}`),
  "BLPOP",
  "BRPOP",
  "BLMOVE",
  "BRPOPLPUSH",
  "BLMPOP",
  "BLMPOP COUNT",
];

const NAMES = ["a", "b", "c", "", "12", "-7", "40000", "element with a longer name"];
const WRONG_NUMBERS = ["", "x", "1.5", "9223372036854775808", "-9223372036854775808", "9223372036854775807"];
const ENDS = ["LEFT", "RIGHT"] as const;

/** Few names, so that elements repeat. */
function element(make: CommandMaker): ByteString {
  return make.random.chance(0.8) ? make.random.pick(NAMES) : make.value();
}

function elements(make: CommandMaker): ByteString[] {
  const { random } = make;
  const count = random.chance(0.05) ? random.between(20, 200) : random.between(1, 5);
  return Array.from({ length: count }, () => element(make));
}

function index(make: CommandMaker): ByteString {
  const { random } = make;
  if (random.chance(0.02)) return random.pick(WRONG_NUMBERS);
  // Most lists are short.
  const reach = random.pick([2, 2, 2, 6, 6, 300]);
  return String(random.between(-reach, reach));
}

function count(make: CommandMaker): ByteString {
  const { random } = make;
  return random.chance(0.04) ? random.pick(["0", "-1", ...WRONG_NUMBERS]) : String(random.between(1, 4));
}

function push(name: string): Generate {
  return (make) => {
    const key = make.key("list");
    return plain(make.words(name, key, ...elements(make)), [key]);
  };
}

function withIndexes(
  name: string,
  indexes: number,
  ...rest: ((make: CommandMaker) => ByteString)[]
): Generate {
  return (make) => {
    const key = make.key("list");
    const numbers = Array.from({ length: indexes }, () => index(make));
    return plain(make.words(name, key, ...numbers, ...rest.map((each) => each(make))), [key]);
  };
}

function pop(name: string): Generate {
  return (make) => {
    const key = make.key("list");
    return plain(make.words(name, key, ...(make.random.chance(0.5) ? [count(make)] : [])), [key]);
  };
}

/** Removes only from the ends, so that lists grow long enough to be interesting. */
function ltrim(make: CommandMaker): RandomCommand {
  const { random } = make;
  const key = make.key("list");
  const range = random.chance(0.8) ? [random.below(3), -random.between(1, 3)] : [index(make), index(make)];
  return plain(make.words("LTRIM", key, ...range), [key]);
}

function linsert(make: CommandMaker): RandomCommand {
  const key = make.key("list");
  const place = make.random.pick(["BEFORE", "AFTER"]);
  return plain(make.words("LINSERT", key, place, element(make), element(make)), [key]);
}

function lpos(make: CommandMaker): RandomCommand {
  const { random } = make;
  const key = make.key("list");
  const options: ByteString[][] = [];
  if (random.chance(0.4)) options.push(["RANK", random.pick(["1", "-1", "2", "-2", "3", "-5"])]);
  if (random.chance(0.4)) options.push(["COUNT", random.pick(["0", "1", "2", "5"])]);
  if (random.chance(0.4)) options.push(["MAXLEN", random.pick(["0", "1", "3", "10"])]);
  random.shuffle(options);
  const words = make.words("LPOS", key, element(make), ...options.flat());
  return plain(words, [key], ...options.map(([word]) => word!));
}

function lmove(make: CommandMaker): RandomCommand {
  const { random } = make;
  const keys = [make.key("list"), make.key("list")];
  return plain(make.words("LMOVE", ...keys, random.pick(ENDS), random.pick(ENDS)), keys.slice(0, 1));
}

function rpoplpush(make: CommandMaker): RandomCommand {
  const keys = [make.key("list"), make.key("list")];
  return plain(make.words("RPOPLPUSH", ...keys), keys.slice(0, 1));
}

function lmpop(make: CommandMaker): RandomCommand {
  const { random } = make;
  const keys = Array.from({ length: random.between(1, 3) }, () => make.key("list"));
  const options = random.chance(0.5) ? ["COUNT", count(make)] : [];
  const words = make.words("LMPOP", keys.length, ...keys, random.pick(ENDS), ...options);
  return plain(words, keys, ...options.slice(0, 1));
}

/** Few of them, because Redis looks at the time only now and then. */
export function timeout(make: CommandMaker): ByteString {
  return make.random.pick(["0.001", "0.002", "1e-3"]);
}

function blockingPop(name: string): Generate {
  return (make) => {
    const keys = Array.from({ length: make.random.between(1, 3) }, () => make.key("list"));
    return plain(make.words(name, ...keys, timeout(make)), keys);
  };
}

/** Adds a timeout to the command that waits for nothing. */
export function blocking(name: string, generate: Generate, isFirst = false): Generate {
  return (make) => {
    const { words, keys, tags } = generate(make);
    const rest = isFirst ? [timeout(make), ...words.slice(1)] : [...words.slice(1), timeout(make)];
    return plain(make.words(name, ...rest), keys, ...tags.slice(1).map((tag) => tag.split(" ")[1]!));
  };
}

export const LIST_GENERATORS: readonly (readonly [weight: number, generate: Generate])[] = [
  [40, push("LPUSH")],
  [40, push("RPUSH")],
  [15, push("LPUSHX")],
  [15, push("RPUSHX")],
  [25, pop("LPOP")],
  [25, pop("RPOP")],
  [15, withIndexes("LLEN", 0)],
  [40, withIndexes("LRANGE", 2)],
  [25, withIndexes("LINDEX", 1)],
  [40, withIndexes("LSET", 1, element)],
  [30, linsert],
  [25, withIndexes("LREM", 1, element)],
  [12, ltrim],
  [50, lpos],
  [30, lmove],
  [15, rpoplpush],
  [25, lmpop],
  [6, blockingPop("BLPOP")],
  [6, blockingPop("BRPOP")],
  [6, blocking("BLMOVE", lmove)],
  [6, blocking("BRPOPLPUSH", rpoplpush)],
  [8, blocking("BLMPOP", lmpop, true)],
];
