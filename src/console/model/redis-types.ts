// The types of Redis values: their names, and the commands that read and change them. In a command, $1 is the key.
import type { Binary } from "../../client/index";

export interface ChosenKey {
  readonly key: string | Binary;
  readonly database: number;
}

export interface RedisType {
  readonly title: string;
  /** The number of bytes or elements. */
  readonly size?: string;
  /** Reads only the beginning, so a huge key costs no more than a small one. */
  readonly read?: string;
  /** Each row of its table takes this many elements of the reply. Without columns, the value is one text. */
  readonly columns?: readonly string[];
  /** $2 is the row's first element, or its index in a list. A list has no `remove`. `write` takes the row's new last element as $3. */
  readonly element?: { readonly remove?: string; readonly read?: string; readonly write?: string };
}

export const MOST_BYTES = 65_536;
const MOST_ELEMENTS = 200;
const PROPERTIES = ["Property", "Value"];

export const JSON_TYPE = "ReJSON-RL";
/** By the reply of TYPE. */
const TYPES: Readonly<Record<string, RedisType>> = {
  string: { title: "String", size: "STRLEN", read: `GETRANGE $1 0 ${MOST_BYTES - 1}` },
  hash: {
    title: "Hash",
    size: "HLEN",
    read: `HSCAN $1 0 COUNT ${MOST_ELEMENTS}`,
    columns: ["Field", "Value"],
    element: { remove: "HDEL $1 $2", read: "HGET $1 $2", write: "HSETEX $1 FXX KEEPTTL FIELDS 1 $2 $3" },
  },
  list: {
    title: "List",
    size: "LLEN",
    read: `LRANGE $1 0 ${MOST_ELEMENTS - 1}`,
    columns: ["Element"],
    element: { read: "LINDEX $1 $2", write: "LSET $1 $2 $3" },
  },
  set: {
    title: "Set",
    size: "SCARD",
    read: `SSCAN $1 0 COUNT ${MOST_ELEMENTS}`,
    columns: ["Member"],
    element: { remove: "SREM $1 $2" },
  },
  zset: {
    title: "Sorted set",
    size: "ZCARD",
    read: `ZRANGE $1 0 ${MOST_ELEMENTS - 1} WITHSCORES`,
    columns: ["Member", "Score"],
    element: { remove: "ZREM $1 $2", read: "ZSCORE $1 $2", write: "ZADD $1 XX $3 $2" },
  },
  stream: {
    title: "Stream",
    size: "XLEN",
    read: `XRANGE $1 - + COUNT ${MOST_ELEMENTS}`,
    columns: ["Id", "Fields"],
    element: { remove: "XDEL $1 $2" },
  },
  [JSON_TYPE]: {
    title: "JSON",
    size: "JSON.DEBUG MEMORY",
    read: 'JSON.GET $1 INDENT "  " NEWLINE "\\n" SPACE " "',
  },
  "MBbloom--": { title: "Bloom filter", read: "BF.INFO $1", columns: PROPERTIES },
  MBbloomCF: { title: "Cuckoo filter", read: "CF.INFO $1", columns: PROPERTIES },
  "CMSk-TYPE": { title: "Count-min sketch", read: "CMS.INFO $1", columns: PROPERTIES },
  "TopK-TYPE": { title: "Top-k", read: "TOPK.LIST $1 WITHCOUNT", columns: ["Item", "Count"] },
  "TDIS-TYPE": { title: "t-digest", read: "TDIGEST.INFO $1", columns: PROPERTIES },
};

/** Of a type that this console does not know, it shows only the name. */
export function redisType(name: string): RedisType {
  return TYPES[name] ?? { title: name };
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
