// Workloads for lists, hashes, sets, sorted sets and streams. There are four kinds:
//
// - Updates of one large collection, as in redis-benchmark. Every request adds a new element or removes one. Before the
//   run, the collection has as many elements as the load has keys. A run ends early when it has removed half of them.
// - Reads of a whole small collection, or of 100 elements.
// - Reads of one element, spread over many small collections.
// - Reads of one element of a large collection.
import {
  HASH_OF_20,
  KEY,
  KEY_BYTES,
  LIST,
  NEW_ELEMENT,
  SCORE,
  SET,
  SMALL_HASH,
  SMALL_SORTED_SET,
  SORTED_SET,
  VALUE,
  arrayBytes,
} from "./request-template";
import type { RequestPart } from "./request-template";
import { only } from "./workload";
import type { Preload, WorkloadForm } from "./workload";

const ELEMENT_BYTES = 10;
const ONE_SCORE = "1234567890";

/** Names such as `element-07`, with ELEMENT_BYTES bytes each. */
function elements(count: number): string[] {
  return Array.from({ length: count }, (_, at) => `element-${String(at).padStart(2, "0")}`);
}

function tenTimes(...parts: readonly RequestPart[]): RequestPart[] {
  return Array.from({ length: 10 }, () => parts).flat();
}

export const collectionPreloads = {
  queue: { requests: only("any", "RPUSH", "queue", ...tenTimes(VALUE)), keysPerRequest: 10 },
  members: { requests: only("any", "SADD", "members", ...tenTimes(KEY)), keysPerRequest: 10 },
  ranking: { requests: only("any", "ZADD", "ranking", ...tenTimes(SCORE, KEY)), keysPerRequest: 10 },
  fields: { requests: only("any", "HSET", "fields", ...tenTimes(KEY, VALUE)), keysPerRequest: 10 },
  stream: { requests: only("any", "XADD", "stream", "*", "field", VALUE), keysPerRequest: 1, single: true },
  lists100: { requests: only("any", "RPUSH", LIST, ...elements(100)), keysPerRequest: 1 },
  sets100: { requests: only("any", "SADD", SET, ...elements(100)), keysPerRequest: 1 },
  "sorted-sets100": {
    requests: only("any", "ZADD", SORTED_SET, ...elements(100).flatMap((name, at) => [String(at), name])),
    keysPerRequest: 1,
  },
  hashes20: {
    requests: only("any", "HSET", HASH_OF_20, ...elements(20).flatMap((name) => [name, name])),
    keysPerRequest: 1,
  },
  "small-hashes": {
    requests: only("any", "HSET", SMALL_HASH, ...elements(5).flatMap((name): RequestPart[] => [name, VALUE])),
    keysPerRequest: 1,
  },
  "small-sorted-sets": {
    requests: only("any", "ZADD", SMALL_SORTED_SET, ...elements(5).flatMap((name) => [ONE_SCORE, name])),
    keysPerRequest: 1,
  },
} as const satisfies Record<string, Preload>;

const oneKey = { keyless: true, valueless: true } as const;
const manyKeys = { valueless: true } as const;

export const collectionWorkloads = {
  lpush: {
    title: "LPUSH",
    requests: only("any", "LPUSH", "queue", VALUE),
    preload: "queue",
    keyless: true,
  },
  rpop: {
    title: "RPOP",
    requests: only("value", "RPOP", "queue"),
    preload: "queue",
    countsLeft: ["LLEN", "queue"],
    keyless: true,
  },
  sadd: {
    title: "SADD",
    requests: only("digit", "SADD", "members", NEW_ELEMENT),
    preload: "members",
    ...oneKey,
  },
  spop: {
    title: "SPOP",
    requests: only(`$${KEY_BYTES}\r\n\r\n`.length + KEY_BYTES, "SPOP", "members"),
    countsLeft: ["SCARD", "members"],
    preload: "members",
    ...oneKey,
  },
  zadd: {
    title: "ZADD",
    requests: only("digit", "ZADD", "ranking", SCORE, NEW_ELEMENT),
    preload: "ranking",
    ...manyKeys,
  },
  "zadd-change": {
    title: "ZADD of a new score",
    requests: only("digit", "ZADD", "ranking", SCORE, KEY),
    preload: "ranking",
    ...manyKeys,
  },
  zpopmin: {
    title: "ZPOPMIN",
    requests: only(arrayBytes(2, KEY_BYTES), "ZPOPMIN", "ranking"),
    countsLeft: ["ZCARD", "ranking"],
    preload: "ranking",
    ...oneKey,
  },
  "hset-new": {
    title: "HSET of a new field",
    requests: only("digit", "HSET", "fields", NEW_ELEMENT, VALUE),
    preload: "fields",
    keyless: true,
  },
  xadd: {
    title: "XADD",
    requests: only("any", "XADD", "stream", "*", "field", VALUE),
    preload: "stream",
    keyless: true,
  },
  lrange: {
    title: "LRANGE 100",
    requests: only(arrayBytes(100, ELEMENT_BYTES), "LRANGE", LIST, "0", "99"),
    preload: "lists100",
    ...manyKeys,
  },
  smembers: {
    title: "SMEMBERS 100",
    requests: only(arrayBytes(100, ELEMENT_BYTES), "SMEMBERS", SET),
    preload: "sets100",
    ...manyKeys,
  },
  zrange: {
    title: "ZRANGE 100",
    requests: only(arrayBytes(100, ELEMENT_BYTES), "ZRANGE", SORTED_SET, "0", "99"),
    preload: "sorted-sets100",
    ...manyKeys,
  },
  hgetall: {
    title: "HGETALL 20",
    requests: only(arrayBytes(40, ELEMENT_BYTES), "HGETALL", HASH_OF_20),
    preload: "hashes20",
    ...manyKeys,
  },
  hget: {
    title: "HGET of small hashes",
    requests: only("value", "HGET", SMALL_HASH, "element-03"),
    preload: "small-hashes",
  },
  zscore: {
    title: "ZSCORE of small sorted sets",
    requests: only(`$10\r\n${ONE_SCORE}\r\n`.length, "ZSCORE", SMALL_SORTED_SET, "element-03"),
    preload: "small-sorted-sets",
    ...manyKeys,
  },
  "hget-large": {
    title: "HGET of a large hash",
    requests: only("value", "HGET", "fields", KEY),
    preload: "fields",
  },
  "zscore-large": {
    title: "ZSCORE of a large sorted set",
    requests: only("any", "ZSCORE", "ranking", KEY),
    preload: "ranking",
    ...manyKeys,
  },
} as const satisfies Record<string, WorkloadForm<keyof typeof collectionPreloads>>;
