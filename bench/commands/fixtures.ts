// The data on which cases run. A fixture is a kind of value, which exists in each size.
//
// Element number 7 of a collection is `m000007`. In a sorted set its score is 7, and in a stream its id is 8-1.

export type Words = readonly string[];

export interface Fixture {
  /** The commands that write the value. Its elements have the numbers from `first` on. */
  load(key: string, size: number, first: number): Words[];
  /** The command that tells the size of the value. No case may change it. */
  readonly length?: string;
  /** The value has no size, so only the smallest one is measured. */
  readonly hasOneSize?: true;
  /** All cases share one key for each size, and that is a prefix or an index. */
  readonly hasOneKey?: true;
  /** The size is the number of keys, so each size has a database of its own. */
  readonly fillsDatabase?: true;
}

const ELEMENTS_AT_ONCE = 1000;
/** Hexadecimal digits without a pattern, so that compression helps no server. */
const NOISE = Array.from({ length: 12_600 }, (_, at) => scrambled(at).toString(16).padStart(8, "0")).join("");

export function scrambled(number: number): number {
  const once = Math.imul(number ^ (number >>> 15), 0x9e37_79b1) + 0x7f4a_7c15;
  const twice = Math.imul(once ^ (once >>> 13), 0x85eb_ca6b);
  return (twice ^ (twice >>> 16)) >>> 0;
}

export function memberOf(number: number): string {
  return `m${String(number).padStart(6, "0")}`;
}

export function textOf(bytes: number, number: number): string {
  const start = scrambled(number) % (NOISE.length - bytes);
  return NOISE.slice(start, start + bytes);
}

/** Longitude and latitude, within a degree of 10° E, 50° N. */
export function placeOf(number: number): Words {
  const [east, north] = [scrambled(number) % 20_000, scrambled(~number) % 20_000];
  return [(9 + east / 10_000).toFixed(4), (49 + north / 10_000).toFixed(4)];
}

export function numbers(count: number, first = 0): number[] {
  return Array.from({ length: count }, (_, at) => first + at);
}

/** Adds elements in bulk. `head` and `before` have KEY in the place of the key. */
function bulk(
  head: string,
  wordsOf: (number: number) => Words,
  before?: (size: number) => string,
): Fixture["load"] {
  return (key, size, first) => {
    const named = (line: string): Words => line.split(" ").map((word) => (word === "KEY" ? key : word));
    const commands = before === undefined ? [] : [named(before(size))];
    for (let at = 0; at < size; at += ELEMENTS_AT_ONCE)
      commands.push([
        ...named(head),
        ...numbers(Math.min(ELEMENTS_AT_ONCE, size - at), first + at).flatMap(wordsOf),
      ]);
    return commands;
  };
}

const alone = (number: number): Words => [memberOf(number)];
const withValue = (number: number): Words => [memberOf(number), textOf(16, number)];
const string: Fixture["load"] = (key, size, first) => [["SET", key, textOf(size, first)]];
const hash = bulk("HSET KEY", withValue);
const entries: Fixture["load"] = (key, size) =>
  numbers(size).map((at) => ["XADD", key, `${at + 1}-1`, "event", textOf(16, at)]);

function documentOf(size: number): string {
  const half = numbers(size / 2);
  const map = Object.fromEntries(half.map((at) => [memberOf(at), at]));
  return JSON.stringify({ name: "Ada", count: 1, flag: true, list: half, map });
}

export const FIXTURES = {
  nothing: { load: () => [], hasOneSize: true },
  /** Keys that cases write by themselves. */
  absent: { load: () => [] },
  counter: { load: (key) => [["SET", key, "1000000"]], hasOneSize: true },
  string: { load: string, length: "STRLEN" },
  /** It has between one and two times its size. */
  growingString: { load: string },
  hash: { load: hash, length: "HLEN" },
  counters: { load: bulk("HSET KEY", (at) => [memberOf(at), "1000000"]), length: "HLEN" },
  timedHash: {
    load: (key, size, first) => [
      ...hash(key, size, first),
      ...bulk(`HEXPIRE KEY 90000 FIELDS ${Math.min(size, ELEMENTS_AT_ONCE)}`, alone)(key, size, first),
    ],
    length: "HLEN",
  },
  list: { load: bulk("RPUSH KEY", alone), length: "LLEN" },
  /** A list whose elements are replaced. */
  queue: { load: bulk("RPUSH KEY", alone), length: "LLEN" },
  set: { load: bulk("SADD KEY", alone), length: "SCARD" },
  /** A set whose members are replaced. */
  pool: { load: bulk("SADD KEY", alone), length: "SCARD" },
  sortedSet: { load: bulk("ZADD KEY", (at) => [String(at), memberOf(at)]), length: "ZCARD" },
  /** A sorted set whose scores change. */
  ranking: { load: bulk("ZADD KEY", (at) => [String(at), memberOf(at)]), length: "ZCARD" },
  /** A sorted set whose members are replaced. */
  schedule: { load: bulk("ZADD KEY", (at) => [String(at), memberOf(at)]), length: "ZCARD" },
  places: { load: bulk("GEOADD KEY", (at) => [...placeOf(at), memberOf(at)]), length: "ZCARD" },
  /** All its entries are pending in the group `readers`. */
  stream: {
    load: (key, size, first) => [
      ...entries(key, size, first),
      ["XGROUP", "CREATE", key, "readers", "0"],
      ["XREADGROUP", "GROUP", "readers", "first", "STREAMS", key, ">"],
    ],
    length: "XLEN",
  },
  /** A stream that gets ids from the server. */
  log: { load: entries },
  /** A stream that gets ids from the cases. The group `workers` has read all of it. */
  tasks: {
    load: (key, size, first) => [...entries(key, size, first), ["XGROUP", "CREATE", key, "workers", "$"]],
  },
  hyperLogLog: { load: bulk("PFADD KEY", alone) },
  document: { load: (key, size) => [["JSON.SET", key, "$", documentOf(size)]], length: "JSON.OBJLEN" },
  bloom: { load: bulk("BF.MADD KEY", alone, (size) => `BF.RESERVE KEY 0.01 ${2 * size}`) },
  cuckoo: { load: bulk("CF.INSERT KEY ITEMS", alone, (size) => `CF.RESERVE KEY ${4 * size}`) },
  countMin: {
    load: bulk(
      "CMS.INCRBY KEY",
      (at) => [memberOf(at), "1"],
      (size) => `CMS.INITBYDIM KEY ${size} 4`,
    ),
  },
  topK: { load: bulk("TOPK.ADD KEY", alone, (size) => `TOPK.RESERVE KEY 10 ${size} 4 0.9`) },
  digest: {
    load: bulk(
      "TDIGEST.ADD KEY",
      (at) => [String(scrambled(at) % 1000)],
      () => "TDIGEST.CREATE KEY",
    ),
  },
  series: {
    load: (key, size) =>
      bulk(
        "TS.MADD",
        (at) => [key, String(at), String(scrambled(at) % 1000)],
        () => "TS.CREATE KEY DUPLICATE_POLICY LAST LABELS key KEY",
      )(key, size, 0),
  },
  suggestions: {
    load: (key, size) => numbers(size).map((at) => ["FT.SUGADD", key, memberOf(at), "1"]),
    length: "FT.SUGLEN",
  },
  /** An index on one hash, which has the key of the index followed by `:hash`. */
  index: {
    load: (key) => [
      ["FT.CREATE", key, "PREFIX", "1", `${key}:`, "SCHEMA", "title", "TEXT"],
      ["HSET", `${key}:hash`, "title", "a short title"],
    ],
    hasOneSize: true,
    hasOneKey: true,
  },
  keyspace: { load: bulk("MSET", withValue), hasOneKey: true, fillsDatabase: true },
} as const satisfies Readonly<Record<string, Fixture>>;

export type FixtureName = keyof typeof FIXTURES;
