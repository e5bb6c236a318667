// The requests of a standby's clients, on the keys of the sharded cluster.
import type { SeededRandom } from "../../../src/base/primitives/index";
import { COUNT_INTO } from "../reference/scripts";
import {
  COUNTERS,
  HASHES,
  LISTS,
  SETS,
  SHARD_KEYS,
  SORTED_SETS,
  STREAMS,
  STRINGS,
} from "../shards/shard-keys";
import type { Request } from "../workload/transaction-workload";

const ON_ONE_KEY: readonly (readonly string[])[] = [
  ...[...STRINGS, ...COUNTERS].map((key) => ["GET", key]),
  ...HASHES.map((key) => ["HGETALL", key]),
  ...LISTS.map((key) => ["LRANGE", key, "0", "-1"]),
  ...SETS.map((key) => ["SMEMBERS", key]),
  ...SORTED_SETS.map((key) => ["ZRANGE", key, "0", "-1", "WITHSCORES"]),
  ...STREAMS.map((key) => ["XLEN", key]),
];
const ON_SEVERAL_KEYS = [
  ["MGET", ...STRINGS],
  ["MGET", ...STRINGS, ...COUNTERS],
  ["EXISTS", ...SHARD_KEYS],
  ["KEYS", "*"],
  ["DBSIZE"],
];
const WRITES = [
  ["SET", STRINGS[0]!, "x"],
  ["MSET", ...STRINGS.flatMap((key) => [key, "x"])],
  ["DEL", ...SHARD_KEYS],
  ["BLPOP", ...LISTS, "0"],
  ["EVAL", COUNT_INTO, "2", COUNTERS[0]!, STRINGS[1]!],
  ["FLUSHALL"],
  ["SWAPDB", "0", "1"],
  ["ACL", "SETUSER", "u0"],
];

function transactionOf(queued: readonly (readonly string[])[]): Request {
  return { words: ["EXEC"], transaction: { queued, isAborted: false } };
}

export function someRead(random: SeededRandom): Request {
  const kind = random.pick(["one", "time", "several", "several", "some", "all"] as const);
  if (kind === "one") return { words: random.pick(ON_ONE_KEY) };
  if (kind === "time") return { words: ["PTTL", random.pick(SHARD_KEYS)] };
  if (kind === "several") return { words: random.pick(ON_SEVERAL_KEYS) };
  if (kind === "all") return transactionOf(ON_ONE_KEY);
  return transactionOf([random.pick(ON_ONE_KEY), random.pick(ON_SEVERAL_KEYS), random.pick(ON_ONE_KEY)]);
}

export function someWrite(random: SeededRandom): Request {
  return random.chance(0.2) ? transactionOf([ON_ONE_KEY[1]!, WRITES[0]!]) : { words: random.pick(WRITES) };
}
