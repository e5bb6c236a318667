// Scripts on a hash, a set, a sorted set and a list. In two runs out of three, these outgrow their header rows after a few elements
// (../collection-limits.ts). Then a coordinator guesses that the members are absent, and learns which rows a script usually reads.
import type { SeededRandom } from "../../../src/base/primitives/index";
import { evalSteps } from "../reference/steps";
import type { Step } from "../reference/steps";
import { HASHES, LISTS, SETS, SORTED_SETS } from "./shard-keys";

export type Collections = readonly [hash: string, set: string, sortedSet: string, list: string];

const MEMBERS = ["m0", "m1", "m2", "m3", "m4", "m5", "m6", "m7"];
/** More than a header row holds with the small limits. The other members stay absent, so that some guesses are right. */
const FILLED = 5;

/** The hash and the set begin in different groups. */
export function someCollections(random: SeededRandom): Collections {
  const [first, second] = random.shuffle([0, 1, 2]) as [number, number];
  return [HASHES[first]!, SETS[second]!, random.pick(SORTED_SETS), random.pick(LISTS)];
}

function filling(random: SeededRandom, value: () => string, [hash, set, sorted, list]: Collections): Step[] {
  const members = random.shuffle([...MEMBERS]).slice(0, FILLED);
  return [
    // A hash whose fields have had times is not guessed.
    ["DEL", hash],
    ["HSET", hash, ...members.flatMap((member) => [member, value()])],
    ["SADD", set, ...members],
    ["ZADD", sorted, ...members.flatMap((member) => [String(random.below(9)), member])],
    ["RPUSH", list, ...members.map(value)],
  ].map((words) => ({ condition: "ALWAYS", words }));
}

function step(random: SeededRandom, value: () => string, [hash, set, sorted, list]: Collections): Step {
  const member = random.pick(MEMBERS);
  const place = String(random.below(FILLED));
  const words = random.pick([
    ["HGET", hash, member],
    [random.pick(["HSET", "HSETNX"]), hash, member, value()],
    ["HDEL", hash, member],
    ["SISMEMBER", set, member],
    [random.pick(["SADD", "SREM"]), set, member],
    ["SMOVE", set, random.pick(SETS), member],
    [random.pick(["ZSCORE", "ZRANK", "ZREM"]), sorted, member],
    [random.pick(["ZADD", "ZINCRBY"]), sorted, place, member],
    ["ZPOPMIN", sorted, "1"],
    // A range can contradict a guess.
    random.pick([
      ["HGETALL", hash],
      ["SMEMBERS", set],
      ["ZRANGE", sorted, "0", "-1", "WITHSCORES"],
    ]),
    random.pick([
      ["LINDEX", list, place],
      ["LSET", list, place, value()],
      ["LPOP", list],
    ]),
  ]);
  return { condition: random.pick(["ALWAYS", "ALWAYS", "THEN", "ELSE"] as const), words };
}

/** The script names only the hash and the set. `fills`: it begins by making all four collections large. */
export function collectionScript(
  random: SeededRandom,
  value: () => string,
  keys: Collections,
  fills: boolean,
): string[] {
  const steps = Array.from({ length: random.between(2, 6) }, () => step(random, value, keys));
  // Like the counter of a queue, this member is read by every run. So it becomes a habit.
  steps.push({ condition: "ALWAYS", words: ["ZINCRBY", keys[2], "1", "runs"] });
  return evalSteps(keys.slice(0, 2), fills ? [...filling(random, value, keys), ...steps] : steps);
}
