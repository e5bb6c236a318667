// The commands of clients whose keys are spread over three groups. Each type has one key in each group. Most commands name
// several keys.
import type { SeededRandom } from "../../../src/base/index";
import type { PipelinedCommands } from "../cluster/clients/cluster-clients";
import { COUNT_INTO } from "../reference/model";
import { DATABASES, timeout } from "../workload/workload";
import type { CounterKey, Workload } from "../workload/workload";

const STRINGS = ["s0", "s2", "s3"];
const COUNTERS = ["n3", "n1", "n0"];
const HASHES = ["h0", "h10", "h1"];
const LISTS = ["l0", "l3", "l7"];
const SETS = ["e6", "e1", "e0"];
const SORTED_SETS = ["z1", "z0", "z5"];
const TYPES: readonly (readonly string[])[] = [STRINGS, COUNTERS, HASHES, LISTS, SETS, SORTED_SETS];
/** At each position, these keys belong to a group of their own. */
export const KEYS_BY_GROUP: readonly (readonly string[])[] = [0, 1, 2].map((at) =>
  TYPES.map((keys) => keys[at]!),
);
export const SHARD_KEYS: readonly string[] = TYPES.flat();
const MEMBERS = ["m0", "m1", "m2", "m3"];

type Generator = (random: SeededRandom, value: () => string) => string[];
type Generators = readonly (readonly [weight: number, generate: Generator])[];

function key(random: SeededRandom, fitting: readonly string[]): string {
  return random.pick(random.chance(0.04) ? SHARD_KEYS : fitting);
}

/** Two or three different keys. */
function several(random: SeededRandom, fitting: readonly string[]): string[] {
  return random.shuffle([...fitting]).slice(0, random.between(2, 3));
}

const string = (random: SeededRandom): string => key(random, STRINGS);
const list = (random: SeededRandom): string => key(random, LISTS);
const set = (random: SeededRandom): string => key(random, SETS);
const sortedSet = (random: SeededRandom): string => key(random, SORTED_SETS);
const hash = (random: SeededRandom): string => key(random, HASHES);
const side = (random: SeededRandom): string => random.pick(["LEFT", "RIGHT"]);

/** In milliseconds: either a few, or longer than most faults last. */
function timeToLive(random: SeededRandom): string {
  return String(random.chance(0.5) ? random.between(1, 60) : random.between(1, 1500));
}

const ON_ONE_KEY: Generators = [
  [8, (random, value) => ["SET", string(random), value()]],
  [8, (random) => ["GET", string(random)]],
  [3, (random, value) => ["SET", string(random), value(), "PX", timeToLive(random)]],
  [6, (random) => ["INCR", key(random, COUNTERS)]],
  [2, (random, value) => ["APPEND", string(random), value()]],
  [2, (random) => ["DEL", key(random, SHARD_KEYS)]],
  [3, (random) => ["PEXPIRE", key(random, SHARD_KEYS), timeToLive(random)]],
  [1, (random) => ["PTTL", key(random, SHARD_KEYS)]],
  [3, (random, value) => ["HSET", hash(random), "f0", value(), random.pick(["f1", "f2"]), value()]],
  [2, (random) => ["HGETALL", hash(random)]],
  [5, (random, value) => [random.pick(["LPUSH", "RPUSH"]), list(random), value(), value()]],
  [2, (random) => [random.pick(["LPOP", "RPOP"]), list(random)]],
  [2, (random) => ["LRANGE", list(random), "0", "-1"]],
  [4, (random) => ["SADD", set(random), random.pick(MEMBERS), random.pick(MEMBERS)]],
  [2, (random) => ["SMEMBERS", set(random)]],
  [3, (random) => ["ZADD", sortedSet(random), String(random.below(9)), random.pick(MEMBERS)]],
  [1, (random) => ["ZRANGE", sortedSet(random), "0", "-1", "WITHSCORES"]],
];

const ON_SEVERAL_KEYS: Generators = [
  [14, (random, value) => ["MSET", ...several(random, STRINGS).flatMap((each) => [each, value()])]],
  [14, (random) => ["MGET", ...several(random, STRINGS)]],
  [4, (random) => ["MGET", ...several(random, [...STRINGS, ...COUNTERS])]],
  [4, (random) => ["DEL", ...several(random, SHARD_KEYS)]],
  [3, (random) => ["EXISTS", ...several(random, SHARD_KEYS)]],
  [6, (random) => [random.pick(["RENAME", "RENAME", "RENAMENX"]), ...twoKeys(random)]],
  [4, (random) => ["COPY", ...twoKeys(random), ...(random.chance(0.5) ? ["REPLACE"] : [])]],
  [6, (random) => ["LMOVE", list(random), list(random), side(random), side(random)]],
  [4, (random) => ["SMOVE", set(random), set(random), random.pick(MEMBERS)]],
  [4, (random) => ["SUNIONSTORE", set(random), set(random), set(random)]],
  [3, (random) => ["BLPOP", ...several(random, LISTS), timeout(random)]],
  [2, (random) => ["BLMOVE", list(random), list(random), side(random), side(random), timeout(random)]],
  [3, (random) => ["EVAL", COUNT_INTO, "2", key(random, COUNTERS), string(random)]],
  // The script does not name its second key.
  [3, (random) => ["EVAL", COUNT_INTO, "1", key(random, COUNTERS), string(random)]],
  [1, () => ["FLUSHDB"]],
  [1, (random) => ["SWAPDB", String(random.pick(DATABASES)), String(random.pick(DATABASES))]],
  [2, (random) => ["ZUNIONSTORE", sortedSet(random), "2", sortedSet(random), sortedSet(random)]],
];

function twoKeys(random: SeededRandom): string[] {
  return several(random, random.pick(TYPES)).slice(0, 2);
}

function pick(random: SeededRandom, generators: Generators): Generator {
  let at = random.below(generators.reduce((sum, [weight]) => sum + weight, 0));
  for (const [weight, generate] of generators) {
    if (at < weight) return generate;
    at -= weight;
  }
  throw new Error("the weights add up");
}

function counter(random: SeededRandom): CounterKey {
  const alsoWatched = random.chance(0.5) ? [random.pick(SHARD_KEYS)] : [];
  if (random.chance(0.5)) return { key: random.pick(COUNTERS), alsoWatched };
  return { key: random.pick(HASHES), field: "f0", alsoWatched };
}

const command: Generator = (random, value) =>
  pick(random, random.chance(0.5) ? ON_ONE_KEY : ON_SEVERAL_KEYS)(random, value);

export const SHARD_WORKLOAD: Workload = {
  command,
  // Only within a transaction do these commands see all groups at one moment.
  queued: (random, value) =>
    random.chance(0.02) ? random.pick([["KEYS", "*"], ["DBSIZE"]]) : command(random, value),
  key: (random) => random.pick(SHARD_KEYS),
  counter,
};

function spansGroups(words: readonly string[]): boolean {
  const named = words[0] === "EVAL" ? words.slice(3, 3 + Number(words[2])) : words;
  return KEYS_BY_GROUP.filter((keys) => keys.some((each) => named.includes(each))).length > 1;
}

export const SHARD_PIPELINES: PipelinedCommands = {
  onOneKey: (random, value) => pick(random, ON_ONE_KEY)(random, value),
  overGroups: (random, value) => {
    for (;;) {
      const words = pick(random, ON_SEVERAL_KEYS)(random, value);
      if (spansGroups(words)) return words;
    }
  },
};
