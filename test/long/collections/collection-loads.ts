// Large collections of each type: how to build them, and the commands whose cost is compared with that on small ones.
//
// Element n of a collection is the field `f<n>`, the member `m<n>` or the entry `<n + 1>-0`, so each reply is known. `turn` is a
// number that no earlier command on the same collection has had.

/** A command and its reply, as `render` shows it. */
export type Exchange = readonly [words: readonly string[], reply: string | RegExp];

export interface ElementCommand {
  readonly name: string;
  readonly exchanges: (key: string, at: number, turn: number) => readonly Exchange[];
}

export interface CollectionLoad {
  readonly type: string;
  /** Commands that add the elements from `from` up to, but not including, `to`. */
  readonly add: (key: string, from: number, to: number) => readonly (readonly string[])[];
  readonly lengthCommand: string;
  /** They run in this order, and none changes the replies to later ones. */
  readonly commands: readonly ElementCommand[];
  /** Returns all elements. */
  readonly readAll: (key: string) => readonly string[];
}

/** Ranges have this many elements. */
export const RANGE = 10;
/** Higher than the ids of all entries that a stream gets at first. */
const LATER_ID = 1_000_000_000;

function numbers(from: number, to: number): number[] {
  return Array.from({ length: to - from }, (_, at) => from + at);
}

/** The reply with the strings that `textOf` returns for a range of elements. */
function strings(at: number, textOf: (n: number) => string): string {
  return `*[${numbers(at, at + RANGE)
    .map((n) => `$"${textOf(n)}"`)
    .join(" ")}]`;
}

/** One command whose reply depends on the element alone. */
function one(
  name: string,
  words: (key: string, at: number, turn: number) => readonly string[],
  reply: (at: number, key: string) => string | RegExp,
): ElementCommand {
  return { name, exchanges: (key, at, turn) => [[words(key, at, turn), reply(at, key)]] };
}

const HASHES: CollectionLoad = {
  type: "hash",
  add: (key, from, to) => [["HSET", key, ...numbers(from, to).flatMap((n) => [`f${n}`, `v${n}`])]],
  lengthCommand: "HLEN",
  readAll: (key) => ["HGETALL", key],
  commands: [
    one(
      "HGET",
      (key, at) => ["HGET", key, `f${at}`],
      (at) => `$"v${at}"`,
    ),
    one(
      "HSET of a field that exists",
      (key, at, turn) => ["HSET", key, `f${at}`, `w${turn}`],
      () => ":0",
    ),
    {
      name: "HSET of a new field, HDEL",
      exchanges: (key, _at, turn) => [
        [["HSET", key, `new${turn}`, "v"], ":1"],
        [["HDEL", key, `new${turn}`], ":1"],
      ],
    },
  ],
};

const SETS: CollectionLoad = {
  type: "set",
  add: (key, from, to) => [["SADD", key, ...numbers(from, to).map((n) => `m${n}`)]],
  lengthCommand: "SCARD",
  readAll: (key) => ["SMEMBERS", key],
  commands: [
    one(
      "SISMEMBER",
      (key, at) => ["SISMEMBER", key, `m${at}`],
      () => ":1",
    ),
    {
      name: "SRANDMEMBER",
      exchanges: (key) => [[["SRANDMEMBER", key], /^\$"m\d+"$/]],
    },
    {
      name: "SADD, SREM",
      exchanges: (key, _at, turn) => [
        [["SADD", key, `new${turn}`], ":1"],
        [["SREM", key, `new${turn}`], ":1"],
      ],
    },
    {
      name: "SPOP, SADD",
      exchanges: (key, _at, turn) => [
        [["SPOP", key], /^\$"(m|new)\d+"$/],
        [["SADD", key, `new${turn}`], ":1"],
      ],
    },
  ],
};

/** The score of member n is always in [n, n + 1). */
const SORTED_SETS: CollectionLoad = {
  type: "sorted set",
  add: (key, from, to) => [["ZADD", key, ...numbers(from, to).flatMap((n) => [String(n), `m${n}`])]],
  lengthCommand: "ZCARD",
  readAll: (key) => ["ZRANGE", key, "0", "-1"],
  commands: [
    one(
      "ZSCORE",
      (key, at) => ["ZSCORE", key, `m${at}`],
      (at) => `$"${at}"`,
    ),
    one(
      "ZRANK",
      (key, at) => ["ZRANK", key, `m${at}`],
      (at) => `:${at}`,
    ),
    one(
      "ZCOUNT from the start to an element",
      (key, at) => ["ZCOUNT", key, "-inf", `(${at}`],
      (at) => `:${at}`,
    ),
    one(
      `ZRANGE of ${RANGE} in the middle`,
      (key, at) => ["ZRANGE", key, String(at), String(at + RANGE - 1)],
      (at) => strings(at, (n) => `m${n}`),
    ),
    one(
      "ZADD with a new score",
      (key, at, turn) => ["ZADD", key, `${at}.${turn}1`, `m${at}`],
      () => ":0",
    ),
    {
      name: "ZPOPMIN, ZADD",
      exchanges: (key, _at, turn) => [
        [["ZPOPMIN", key], /^\*\[\$"(m|new)\d+" \$"-?[\d.]+"\]$/],
        [["ZADD", key, "-1", `new${turn}`], ":1"],
      ],
    },
  ],
};

const LISTS: CollectionLoad = {
  type: "list",
  add: (key, from, to) => [["RPUSH", key, ...numbers(from, to).map((n) => `e${n}`)]],
  lengthCommand: "LLEN",
  readAll: (key) => ["LRANGE", key, "0", "-1"],
  commands: [
    one(
      "LINDEX",
      (key, at) => ["LINDEX", key, String(at)],
      (at) => `$"e${at}"`,
    ),
    one(
      `LRANGE of ${RANGE} in the middle`,
      (key, at) => ["LRANGE", key, String(at), String(at + RANGE - 1)],
      (at) => strings(at, (n) => `e${n}`),
    ),
    one(
      "LSET",
      (key, at, turn) => ["LSET", key, String(at), `s${turn}`],
      () => '+"OK"',
    ),
    {
      name: "RPUSH, LPOP",
      exchanges: (key, _at, turn) => [
        [["RPUSH", key, `s${turn}`], /^:\d+$/],
        [["LPOP", key], /^\$"[es]\d+"$/],
      ],
    },
  ],
};

function entry(n: number): string {
  return `*[$"${n + 1}-0" *[$"f" $"v${n}"]]`;
}

function entries(at: number): string {
  return `*[${numbers(at, at + RANGE)
    .map(entry)
    .join(" ")}]`;
}

const STREAMS: CollectionLoad = {
  type: "stream",
  add: (key, from, to) => numbers(from, to).map((n) => ["XADD", key, `${n + 1}-0`, "f", `v${n}`]),
  lengthCommand: "XLEN",
  readAll: (key) => ["XRANGE", key, "-", "+"],
  commands: [
    one(
      "XRANGE of an entry",
      (key, at) => ["XRANGE", key, `${at + 1}-0`, `${at + 1}-0`],
      (at) => `*[${entry(at)}]`,
    ),
    one(
      `XREAD of ${RANGE} in the middle`,
      (key, at) => ["XREAD", "COUNT", String(RANGE), "STREAMS", key, `${at}-0`],
      (at, key) => `*[*[$"${key}" ${entries(at)}]]`,
    ),
    {
      name: "XADD, XDEL",
      exchanges: (key, _at, turn) => [
        [["XADD", key, `${LATER_ID + turn}-0`, "f", "v"], `$"${LATER_ID + turn}-0"`],
        [["XDEL", key, `${LATER_ID + turn}-0`], ":1"],
      ],
    },
  ],
};

export const COLLECTION_LOADS: readonly CollectionLoad[] = [HASHES, SETS, SORTED_SETS, LISTS, STREAMS];
