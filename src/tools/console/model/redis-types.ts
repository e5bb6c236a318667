// The types of Redis values: their names, and the commands that read and change them. In a command, $1 is the key.
import type { Binary } from "../../../client/index";
import { byIndex, byScan, newestFirst } from "./pieces";
import type { Pieces } from "./pieces";

export interface ChosenKey {
  readonly key: string | Binary;
  readonly database: number;
}

export interface RedisType {
  readonly title: string;
  /** The number of bytes or elements. */
  readonly size?: string;
  /** Reads the beginning of a text, or all rows of a small table. */
  readonly read?: string;
  /** Reads a collection piece by piece. */
  readonly pieces?: Pieces;
  /** Its elements may have times to live, which HPTTL tells. */
  readonly hasFieldTimes?: boolean;
  /** The titles of its table. Without columns, the value is one text. */
  readonly columns?: readonly string[];
  /** $2 is the row's first element, or its index in a list. A list has no `remove`. `write` takes the row's new last element as $3. */
  readonly element?: { readonly remove?: string; readonly read?: string; readonly write?: string };
  /** Adds an element, and creates the key if needed. The fields are $2 and so on. The reply is 0 or null if that exists already. */
  readonly add?: { readonly command: string; readonly fields: readonly string[] };
}

/** By the reply of TYPE. */
export type RedisTypes = Readonly<Record<string, RedisType>>;

export const MOST_BYTES = 65_536;

export const JSON_TYPE = "ReJSON-RL";
export const SERIES_TYPE = "TSDB-TYPE";
/** The types that the console can edit. The server describes the others. */
export const REDIS_TYPES: RedisTypes = {
  string: {
    title: "String",
    size: "STRLEN",
    read: `GETRANGE $1 0 ${MOST_BYTES - 1}`,
    add: { command: "SET $1 $2 NX", fields: ["Value"] },
  },
  hash: {
    title: "Hash",
    size: "HLEN",
    pieces: byScan("HSCAN", 2, "HGET"),
    hasFieldTimes: true,
    columns: ["Field", "Value"],
    element: { remove: "HDEL $1 $2", read: "HGET $1 $2", write: "HSETEX $1 FXX KEEPTTL FIELDS 1 $2 $3" },
    add: { command: "HSETNX $1 $2 $3", fields: ["Field", "Value"] },
  },
  list: {
    title: "List",
    size: "LLEN",
    pieces: byIndex("LRANGE $1 $2 $3", 1),
    columns: ["Element"],
    element: { read: "LINDEX $1 $2", write: "LSET $1 $2 $3" },
    add: { command: "RPUSH $1 $2", fields: ["Element"] },
  },
  set: {
    title: "Set",
    size: "SCARD",
    pieces: byScan("SSCAN", 1, "SISMEMBER"),
    columns: ["Member"],
    element: { remove: "SREM $1 $2" },
    add: { command: "SADD $1 $2", fields: ["Member"] },
  },
  zset: {
    title: "Sorted set",
    size: "ZCARD",
    pieces: (run, wish) =>
      (wish.text === "" ? byIndex("ZRANGE $1 $2 $3 WITHSCORES", 2) : byScan("ZSCAN", 2, "ZSCORE"))(run, wish),
    columns: ["Member", "Score"],
    element: { remove: "ZREM $1 $2", read: "ZSCORE $1 $2", write: "ZADD $1 XX $3 $2" },
    add: { command: "ZADD $1 NX $3 $2", fields: ["Member", "Score"] },
  },
  stream: {
    title: "Stream",
    size: "XLEN",
    pieces: newestFirst,
    columns: ["Id", "Fields"],
    element: { remove: "XDEL $1 $2" },
    add: { command: "XADD $1 * $2 $3", fields: ["Field", "Value"] },
  },
  [JSON_TYPE]: {
    title: "JSON",
    size: "JSON.DEBUG MEMORY",
    add: { command: 'JSON.SET $1 "$" $2 NX', fields: ["Document"] },
  },
};

/** Of a type that neither the console nor its server knows, it shows only the name. */
export function redisType(name: string, described: RedisTypes = {}): RedisType {
  return REDIS_TYPES[name] ?? described[name] ?? { title: name };
}

/** The address at which the console shows a key. */
export function addressOfKey({ key, database }: ChosenKey): string {
  return `#/data/redis/${database}/${typeof key === "string" ? encodeURIComponent(key) : `${encodeURIComponent(key.base64)}/base64`}`;
}

/** `parts` follow `#/data/redis`. */
export function keyAt([database, name, form]: readonly string[]): ChosenKey | undefined {
  if (name === undefined || !/^\d+$/.test(database!)) return undefined;
  // Unlike `decodeURIComponent`, this never throws.
  const text = new URLSearchParams(`key=${name.replaceAll("+", "%2B")}`).get("key")!;
  return { key: form === "base64" ? { base64: text } : text, database: Number(database) };
}
