// The commands of a soak. They add and remove every kind of row: strings that stay, strings that expire, deletions,
// counters, and hashes that grow and shrink. Some concern several shards.
// Each kind has its own keys, so no command meets a wrong type. Any error
// reply is therefore a failure.
import type { SeededRandom } from "../../src/base/primitives/index";
import { encodeCommand } from "../../src/formats/resp/index";

const EXPIRY_MS_LEAST = 500;
const EXPIRY_MS_MOST = 20_000;
const FIELDS = 50;

interface Kind {
  readonly weight: number;
  readonly words: (random: SeededRandom, keys: number, value: Buffer) => (string | Buffer)[];
}

const COPY_SCRIPT = `
local old = redis.call("GET", KEYS[1])
redis.call("SET", KEYS[2], old or ARGV[1])`;

const key = (kind: string, random: SeededRandom, keys: number): string => `${kind}:${random.below(keys)}`;

const twoStrings = (random: SeededRandom, keys: number): string[] => [
  key("string", random, keys),
  key("string", random, keys),
];

const kinds: readonly Kind[] = [
  { weight: 30, words: (random, keys) => ["GET", key("string", random, keys)] },
  { weight: 25, words: (random, keys, value) => ["SET", key("string", random, keys), value] },
  { weight: 10, words: (random, keys) => ["DEL", key("string", random, keys)] },
  {
    weight: 12,
    words: (random, keys, value) => {
      const expiryMs = EXPIRY_MS_LEAST + random.below(EXPIRY_MS_MOST - EXPIRY_MS_LEAST);
      return ["SET", key("session", random, keys), value, "PX", String(expiryMs)];
    },
  },
  { weight: 8, words: (random, keys) => ["GET", key("session", random, keys)] },
  { weight: 5, words: (random, keys) => ["INCR", key("counter", random, Math.ceil(keys / 10))] },
  {
    weight: 5,
    words: (random, keys, value) => [
      "HSET",
      key("hash", random, Math.ceil(keys / 10)),
      `field:${random.below(FIELDS)}`,
      value,
    ],
  },
  {
    weight: 3,
    words: (random, keys) => [
      "HDEL",
      key("hash", random, Math.ceil(keys / 10)),
      `field:${random.below(FIELDS)}`,
    ],
  },
  { weight: 1, words: (random, keys) => ["MGET", ...twoStrings(random, keys)] },
  {
    weight: 1,
    words: (random, keys, value) => ["MSET", ...twoStrings(random, keys).flatMap((name) => [name, value])],
  },
  {
    weight: 1,
    words: (random, keys, value) => ["EVAL", COPY_SCRIPT, "2", ...twoStrings(random, keys), value],
  },
  { weight: 1, words: (random, keys) => ["HGETALL", key("hash", random, Math.ceil(keys / 10))] },
  { weight: 1, words: (random, keys) => ["DEL", key("hash", random, Math.ceil(keys / 10))] },
];

const totalWeight = kinds.reduce((sum, { weight }) => sum + weight, 0);

/** Encodes `count` random commands. */
export function mixedCommands(random: SeededRandom, count: number, keys: number, valueBytes: number): Buffer {
  const parts: Buffer[] = [];
  for (let command = 0; command < count; command++) {
    let drawn = random.below(totalWeight);
    const kind = kinds.find(({ weight }) => {
      drawn -= weight;
      return drawn < 0;
    })!;
    parts.push(encodeCommand(kind.words(random, keys, random.bytes(valueBytes))));
  }
  return Buffer.concat(parts);
}
