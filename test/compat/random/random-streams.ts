// Random forms of the commands on streams. Most ids lie far in the future, so the two servers choose the same next ones for
// "*". Here, blocking commands wait for a few milliseconds at most.
import type { ByteString } from "../../../src/base/primitives/index";
import { plain } from "../command-maker";
import type { CommandMaker, RandomCommand } from "../command-maker";

type Generate = (make: CommandMaker) => RandomCommand;

/** Tags that usually succeed on an existing key. */
export const STREAM_TAGS: readonly string[] = [
  "XADD",
  "XADD NOMKSTREAM",
  "XADD MAXLEN",
  "XADD MINID",
  "XADD LIMIT",
  "XLEN",
  "XRANGE",
  "XREVRANGE",
  "XRANGE COUNT",
  "XREVRANGE COUNT",
  "XDEL",
  "XTRIM",
  "XTRIM MAXLEN",
  "XTRIM MINID",
  "XTRIM LIMIT",
  "XSETID",
  "XSETID ENTRIESADDED",
  "XSETID MAXDELETEDID",
  "XREAD",
  "XREAD COUNT",
  "XREAD BLOCK",
];

const WRONG_IDS = [
  "",
  "x",
  "1-",
  "-1",
  "1-1-1",
  "1.5",
  "18446744073709551616",
  "1-18446744073709551616",
  "5-*",
  "$",
  ">",
];
const WRONG_NUMBERS = ["", "x", "1.5", "-1", "9223372036854775808"];

function fields(make: CommandMaker): ByteString[] {
  const { random } = make;
  return random.chance(0.7) ? make.pairs(1, 3) : ["name", String(random.below(5))];
}

/** An id near those of the entries that exist. */
export function nearbyId(make: CommandMaker): ByteString {
  const { random } = make;
  if (random.chance(0.02)) return random.pick(WRONG_IDS);
  return random.chance(0.05) ? random.pick(["0", "0-1", "7-7"]) : make.oldEntryId();
}

export function numberOf(make: CommandMaker, low: number, high: number): ByteString {
  return make.random.chance(0.02) ? make.random.pick(WRONG_NUMBERS) : String(make.random.between(low, high));
}

/** "~" is used only if Redis removes all entries or none. Otherwise the result depends on the nodes of its tree. */
function trimming(make: CommandMaker): { words: ByteString[]; tags: string[] } {
  const { random } = make;
  if (random.chance(0.25)) {
    const limit = random.chance(0.5) ? ["LIMIT", random.pick(["0", "100000"])] : [];
    const strategy = random.pick([
      ["MAXLEN", "~", random.pick(["100000", "100000", "0"])],
      ["MINID", "~", "1"],
    ]);
    return { words: [...strategy, ...limit], tags: [strategy[0]!, ...limit.slice(0, 1)] };
  }
  const operator = random.chance(0.3) ? ["="] : [];
  if (random.chance(0.6)) return { words: ["MAXLEN", ...operator, numberOf(make, 0, 20)], tags: ["MAXLEN"] };
  return { words: ["MINID", ...operator, nearbyId(make)], tags: ["MINID"] };
}

function xadd(make: CommandMaker): RandomCommand {
  const { random } = make;
  const key = make.key("stream");
  const options: ByteString[] = [];
  const tags: string[] = [];
  if (random.chance(0.2)) {
    options.push("NOMKSTREAM");
    tags.push("NOMKSTREAM");
  }
  if (random.chance(0.25)) {
    const { words, tags: more } = trimming(make);
    options.push(...words);
    tags.push(...more);
  }
  const id = random.chance(0.3) ? "*" : random.chance(0.03) ? nearbyId(make) : make.entryId();
  const words = make.words("XADD", key, ...options, random.chance(0.1) ? id.replace(/-\d+$/, "-*") : id);
  return plain([...words, ...fields(make)], [key], ...tags);
}

function xtrim(make: CommandMaker): RandomCommand {
  const key = make.key("stream");
  const { words, tags } = trimming(make);
  return plain(make.words("XTRIM", key, ...words), [key], ...tags);
}

function range(name: string): Generate {
  return (make) => {
    const { random } = make;
    const key = make.key("stream");
    const end = (open: string): ByteString => {
      if (random.chance(0.4)) return open;
      const id = nearbyId(make);
      return `${random.chance(0.2) ? "(" : ""}${random.chance(0.3) ? id.replace(/-\d+$/, "") : id}`;
    };
    const ends = name === "XRANGE" ? [end("-"), end("+")] : [end("+"), end("-")];
    const options = random.chance(0.4) ? ["COUNT", numberOf(make, 0, 5)] : [];
    return plain(make.words(name, key, ...ends, ...options), [key], ...options.slice(0, 1));
  };
}

export function entryIds(make: CommandMaker, low: number, high: number): ByteString[] {
  return Array.from({ length: make.random.between(low, high) }, () => nearbyId(make));
}

function xdel(make: CommandMaker): RandomCommand {
  const key = make.key("stream");
  return plain(make.words("XDEL", key, ...entryIds(make, 1, 4)), [key]);
}

function xsetid(make: CommandMaker): RandomCommand {
  const { random } = make;
  const key = make.key("stream");
  const options: ByteString[][] = [];
  if (random.chance(0.4)) options.push(["ENTRIESADDED", random.pick(["1000", "100000", "3"])]);
  if (random.chance(0.4)) options.push(["MAXDELETEDID", nearbyId(make)]);
  const words = make.words("XSETID", key, make.entryId(), ...options.flat());
  return plain(words, [key], ...options.map(([word]) => word!));
}

function xread(make: CommandMaker): RandomCommand {
  const { random } = make;
  const keys = Array.from({ length: random.between(1, 3) }, () => make.key("stream"));
  const ids = keys.map(() => (random.chance(0.2) ? "$" : random.chance(0.2) ? "0" : nearbyId(make)));
  const options: ByteString[][] = [];
  if (random.chance(0.4)) options.push(["COUNT", numberOf(make, 0, 5)]);
  // Few of them, because Redis looks at the time only now and then.
  if (random.chance(0.1)) options.push(["BLOCK", random.pick(["1", "2"])]);
  const words = make.words("XREAD", ...options.flat(), "STREAMS", ...keys, ...ids);
  return plain(words, keys, ...options.map(([word]) => word!));
}

function xlen(make: CommandMaker): RandomCommand {
  const key = make.key("stream");
  return plain(make.words("XLEN", key), [key]);
}

export const STREAM_GENERATORS: readonly (readonly [weight: number, generate: Generate])[] = [
  [120, xadd],
  [15, xlen],
  [40, range("XRANGE")],
  [40, range("XREVRANGE")],
  [25, xdel],
  [15, xtrim],
  [12, xsetid],
  [50, xread],
];
