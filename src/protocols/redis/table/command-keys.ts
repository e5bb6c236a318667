// Finds the keys among a command's arguments, by its row in the command table. The limit on key lengths, COMMAND
// GETKEYS and the routing of commands all use this one function.
import type { Arguments } from "../../../formats/resp/index";
import type { CommandSpec, KeyPlaces, KeysBehindWord } from "./command";

/** The positions of the keys in `args`, where the command's name is at `nameAt`. */
export function keyPositions(spec: CommandSpec, args: Arguments, nameAt = 0): readonly number[] {
  if (spec.findKeys !== undefined) return spec.findKeys(args, nameAt);
  const positions = positionsAt(spec.keys, args, nameAt);
  const { keyCountAt } = spec;
  return keyCountAt === undefined ? positions : [...positions, ...positionsAt(keyCountAt, args, nameAt)];
}

/** The positions of the keys that one specification describes. */
export function positionsAt(keys: KeyPlaces, args: Arguments, nameAt: number): readonly number[] {
  if (keys === "unknown") return [];
  if (typeof keys === "number") return countedKeys(args, nameAt + keys, 1);
  if ("countAt" in keys) return countedKeys(args, nameAt + keys.countAt, keys.step);
  if ("keyword" in keys) return keysBehind(keys, args, nameAt);
  const [first, lastKey, step] = keys;
  const positions: number[] = [];
  if (first === 0) return positions;
  const last = lastKey < 0 ? args.count + lastKey : nameAt + lastKey;
  for (let at = nameAt + first; at <= last; at += step) positions.push(at);
  return positions;
}

/** The keys behind the word that says how many there are. There are none if that word is wrong. */
function countedKeys(args: Arguments, countAt: number, step: number): number[] {
  const count = countAt < args.count ? (args.safeInteger(countAt) ?? 0) : 0;
  if (count < 1 || count * step >= args.count - countAt) return [];
  const positions: number[] = [];
  for (let i = 0; i < count; i++) positions.push(countAt + 1 + i * step);
  return positions;
}

function keysBehind({ keyword, from, isHalf }: KeysBehindWord, args: Arguments, nameAt: number): number[] {
  let at = nameAt + from;
  while (at < args.count && !args.isWord(at, keyword)) at++;
  const count = isHalf === true ? Math.floor((args.count - at - 1) / 2) : Math.min(args.count - at - 1, 1);
  return Array.from({ length: Math.max(count, 0) }, (_, i) => at + 1 + i);
}
