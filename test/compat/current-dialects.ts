// Differential runs against Redis 7.4, Redis 8 and Valkey 9. They compare what commands do to data. These servers word some errors differently from
// each other and from Redis 7.0, so only the first words of errors must be equal. They also describe themselves differently.
import type { ByteString } from "../../src/base/primitives/index";
import { RdbType } from "../../src/formats/rdb/index";
import { formatFloat } from "../../src/formats/resp/index";
import type { TypedReply } from "../../src/formats/resp/index";
import type { CommandMaker, RandomCommand } from "./command-maker";
import { isSame } from "./comparison";
import { REDIS_7_0 } from "./dialect";
import type { Dialect } from "./dialect";
import { randomCommand } from "./random/random-commands";
import { CURRENT_GENERATORS } from "./random/random-current";
import { NEWEST_GENERATORS } from "./random/random-newest";
import { isError, itemsOf, render } from "./typed-client";

/** The command by which the times of each command's fields are compared. */
const TIMES: ReadonlyMap<string, string> = new Map(
  ["TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME"].map((name) => [`H${name}`, name]),
);
const DESCRIBING: readonly string[] = ["HELLO", "OBJECT", "XINFO", "PFDEBUG"];

function command(make: CommandMaker): RandomCommand {
  if (make.random.chance(0.3)) return make.random.pick(CURRENT_GENERATORS)(make);
  for (;;) {
    const drawn = randomCommand(make);
    // Both servers sometimes find an element at the lowest or the highest index of a list. Redis 7.0 and Basalt do not.
    if (/\bL(SET|INDEX) .* -?922337203685477580[78]/is.test(drawn.words.join(" "))) continue;
    // The difference "lowest-count".
    if (/\bLREM .* -9223372036854775808 /is.test(drawn.words.join(" "))) continue;
    if (drawn.keys.length > 0 || /^(KEYS|DBSIZE|SELECT|FLUSH)/i.test(drawn.words[0]!)) return drawn;
  }
}

/** The difference "shortest-numbers". Fractions are rounded, because Basalt writes coordinates with a fixed number of digits. */
function withPlainNumbers(reply: TypedReply): string {
  return render(reply).replace(/(?<=[",])-?\d[\d.]*(e[+-]?\d+)?/g, (text) =>
    String(Number(Number(text).toFixed(10))),
  );
}

/** The same difference. Redis does not always find the fewest digits, and then writes 16 or 17. */
function withFewestDigits(reply: TypedReply): string {
  return render(reply).replace(/(?<=[",])-?\d[\d.]{15,}(e[+-]?\d+)?/g, (text) => formatFloat(Number(text)));
}

function isSameToday(words: readonly ByteString[], theirs: TypedReply, mine: TypedReply): boolean {
  const name = (words[0] ?? "").toUpperCase();
  const codeOf = (error: TypedReply): string | undefined => render(error).split(" ")[0];
  if (isError(theirs) || isError(mine)) return codeOf(theirs) === codeOf(mine);
  if (DESCRIBING.includes(name)) return theirs.type === mine.type;
  if (/^(B?Z|EVAL|FCALL)/.test(name) && withFewestDigits(theirs) === withFewestDigits(mine)) return true;
  const ofKey = TIMES.get(name);
  if (ofKey === undefined || !Array.isArray(theirs.value) || !Array.isArray(mine.value))
    return isSame(words, theirs, mine);
  const [expected, found] = [itemsOf(theirs), itemsOf(mine)];
  return expected.length === found.length && expected.every((time, at) => isSame([ofKey], time, found[at]!));
}

export const REDIS_8: Dialect = {
  ...REDIS_7_0,
  command: (make) => (make.random.chance(0.15) ? make.random.pick(NEWEST_GENERATORS)(make) : command(make)),
  malformed: [["GET"], ["HEXPIRE", "h:0", "1"], ["HTTL", "h:0", "FIELDS", "2", "f0"], ["NOSUCH"]],
  isSame: (words, theirs, mine) =>
    isSameToday(words, theirs, mine) ||
    (/^(GEO|EVAL|FCALL)/i.test(words[0] ?? "") && withPlainNumbers(theirs) === withPlainNumbers(mine)),
};

/** The version that Basalt announces. Numbers must have its form. */
export const REDIS_7_4: Dialect = {
  ...REDIS_8,
  command(make) {
    for (;;) {
      const drawn = command(make);
      if (!drawn.words.some((word) => /^(HSETEX|HGETEX|HGETDEL|MSETEX|IFEQ)$/i.test(word))) return drawn;
    }
  },
  // The difference "bit-arguments-first".
  malformed: [
    ...REDIS_8.malformed,
    ["BITCOUNT", "b:0", "-1", "-2", "FOO"],
    ["BITCOUNT", "h:0", "x"],
    ["BITCOUNT", "nosuchkey", "x", "y"],
    ["BITPOS", "nosuchkey", "0", "x"],
    ["BITPOS", "nosuchkey", "1", "x"],
  ],
  isSame: isSameToday,
};

export const VALKEY_9: Dialect = {
  ...REDIS_8,
  command(make) {
    for (;;) {
      const drawn = command(make);
      // Valkey alone refuses a bound of scores that is empty, or has a space.
      const isOddBound = (word: ByteString): boolean => /^\(?(\s|$)|\s$/.test(word);
      if (/^Z(COUNT|\w*RANGE)/i.test(drawn.words[0]!) && drawn.words.some(isOddBound)) continue;
      // A script gets the reply as a Lua table, and Valkey's tables have another order.
      if (/setresp\(3\).* LCS .* IDX/is.test(drawn.words.join(" "))) continue;
      // Redis and Basalt find no element at a negative offset. Valkey sometimes does.
      if (!/ LIMIT -/i.test(drawn.words.join(" "))) return drawn;
    }
  },
  // Redis and Basalt check the type of a hash before its other arguments, and Valkey after them. So this key never exists.
  malformed: REDIS_8.malformed.map((words) => words.map((word) => (word === "h:0" ? "absent" : word))),
  misplaced: [["UNWATCH"]],
  // Valkey 9.1.0 sometimes stops answering at a long argument in a pipeline.
  takesPipelines: false,
  restores: (payload) => payload.charCodeAt(0) !== RdbType.hashWithExpiries,
};
