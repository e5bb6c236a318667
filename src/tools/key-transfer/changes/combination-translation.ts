// Expresses the ways to combine bitmaps and sorted sets that only Redis 8 has by those of Basalt. Intermediate results lie in
// keys that exist only inside of the transaction.
import { wordAt } from "./command-options";
import type { Command } from "./command-options";
import { MARKER } from "./marker";

/** Gives all members of KEYS[1] the score 1. */
const SCORE_ONE = `
for _, member in ipairs(redis.call('ZRANGE', KEYS[1], 0, -1)) do redis.call('ZADD', KEYS[1], 1, member) end`;

function temporary(number: number): string {
  return `${MARKER}:${number}`;
}

/** Undefined if Basalt has the command as it is. */
export function combiningCommands(name: string, words: Command): Command[] | undefined {
  if (name === "BITOP") return bitCommands(words);
  return name === "ZUNIONSTORE" || name === "ZINTERSTORE" ? countingCommands(name, words) : undefined;
}

/** NOT is of no use here, because it does not extend a shorter input. `x AND NOT y` is `x XOR (x AND y)`. */
function bitCommands(words: Command): Command[] | undefined {
  const operation = wordAt(words, 1);
  const [, , result = "", first = "", ...others] = words;
  const [any, common, step] = [temporary(0), temporary(1), temporary(2)];
  const end = ["DEL", any, common, step];
  if (operation === "ONE") {
    const counting = [first, ...others].flatMap((key) => [
      ["BITOP", "AND", step, any, key],
      ["BITOP", "OR", common, common, step],
      ["BITOP", "OR", any, any, key],
    ]);
    return [...counting, ["BITOP", "XOR", result, any, common], end];
  }
  const union = ["BITOP", "OR", any, ...others];
  if (operation === "ANDOR") return [union, ["BITOP", "AND", result, first, any], end];
  if (operation !== "DIFF" && operation !== "DIFF1") return undefined;
  const kept = operation === "DIFF" ? first : any;
  return [union, ["BITOP", "AND", common, first, any], ["BITOP", "XOR", result, kept, common], end];
}

/** AGGREGATE COUNT is the sum of inputs whose scores are all 1. */
function countingCommands(name: string, words: Command): Command[] | undefined {
  const [, result = "", count = ""] = words;
  const inputs = words.slice(3, 3 + Number(count));
  const options = words.slice(3 + inputs.length).map((word) => word.toUpperCase());
  if (!options.includes("COUNT")) return undefined;
  const ones = inputs.map((_, at) => temporary(at));
  return [
    ...inputs.flatMap((input, at) => [
      ["ZUNIONSTORE", ones[at]!, "1", input],
      ["EVAL", SCORE_ONE, "1", ones[at]!],
    ]),
    [name, result, count, ...ones, ...options.map((word) => (word === "COUNT" ? "SUM" : word))],
    ["DEL", ...ones],
  ];
}
