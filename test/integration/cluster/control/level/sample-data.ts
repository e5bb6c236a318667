// Data of every kind and size, and the commands that read all of it. test/vectors/released-directory.tar.gz holds these data as the
// first release wrote them. After a change here, write that file again: scripts/run build/test/integration/cluster/control/level/write-directory.js
import { createHash } from "node:crypto";
import { ReplyError } from "../../../../../src/formats/resp/index";
import type { RedisClient } from "../../../../support/processes/redis-client";

type Words = readonly (string | number)[];

const MANY = Array.from({ length: 700 }, (_, at) => at);
const FAR_FUTURE_MS = 4_102_444_800_000;
const SCRIPT = "return redis.call('GET', KEYS[1])";
const LIBRARY =
  "#!lua name=shop\nredis.register_function('size', function(keys) return redis.call('STRLEN', keys[1]) end)";
/** Each of three shards has one of these keys. */
const SPREAD = ["a", "b", "c", "d", "e", "f"];

const WRITES: readonly Words[] = [
  ["MSET", ...SPREAD.flatMap((key) => [key, `value of ${key}`])],
  ["SET", "expiring", "x", "PXAT", FAR_FUTURE_MS],
  ["SET", "long", "0123456789".repeat(20_000)],
  ["SETBIT", "bits", 1_000_000, 1],
  ["PFADD", "visitors", ...MANY],
  ["HSET", "small hash", "name", "ada", "\0\xff", ""],
  ["HSET", "large hash", ...MANY.flatMap((at) => [`field ${at}`, at]), "f".repeat(65_536), "longest"],
  ["RPUSH", "small list", "x", "y"],
  ["RPUSH", "large list", ...MANY],
  ["SADD", "small set", "x", "y"],
  ["SADD", "large set", ...MANY.map((at) => `member ${at}`), "m".repeat(65_536)],
  ["ZADD", "small ranking", 1.5, "x", "-inf", "y"],
  ["ZADD", "large ranking", ...MANY.flatMap((at) => [at % 50, `member ${at}`]), 7, "m".repeat(65_536)],
  ["GEOADD", "places", 13.36, 38.11, "Palermo", 15.08, 37.5, "Catania"],
  ...MANY.map((at) => ["XADD", "events", `${at + 1}-0`, "number", at]),
  ["XGROUP", "CREATE", "events", "workers", "0"],
  ["XREADGROUP", "GROUP", "workers", "first", "COUNT", 5, "STREAMS", "events", ">"],
  ["XACK", "events", "workers", "2-0"],
  ["SADD", "deleted", ...MANY],
  ["DEL", "deleted"],
  ["COPY", "large list", "large list", "DB", 5],
  ["SWAPDB", 5, 9],
  ["SCRIPT", "LOAD", SCRIPT],
  ["FUNCTION", "LOAD", LIBRARY],
  ["ACL", "SETUSER", "reader", "on", ">secret", "~small*", "+@read"],
];

const READS: readonly Words[] = [
  ["DBSIZE"],
  // The digest of the stream is left out, because it includes the times of deliveries.
  ...["bits", "visitors", "places", "large hash", "small list", "small set", "large set"].map((key) => [
    "DEBUG",
    "DIGEST-VALUE",
    key,
  ]),
  ["MGET", ...SPREAD, "long", "deleted"],
  ["PEXPIRETIME", "expiring"],
  ["BITPOS", "bits", 1],
  ["PFCOUNT", "visitors"],
  ["HGETALL", "small hash"],
  ["HMGET", "large hash", "field 0", "field 699", "f".repeat(65_536)],
  ["LRANGE", "large list", 0, -1],
  ["SMISMEMBER", "large set", "member 1", "m".repeat(65_536), "nobody"],
  ["ZRANGE", "small ranking", 0, -1, "WITHSCORES"],
  ["ZRANGE", "large ranking", 0, -1, "WITHSCORES"],
  ["ZRANK", "large ranking", "m".repeat(65_536)],
  ["GEODIST", "places", "Palermo", "Catania"],
  ["XRANGE", "events", "-", "+"],
  ["XPENDING", "events", "workers"],
  ...SPREAD.map((key) => ["EVALSHA", createHash("sha1").update(SCRIPT).digest("hex"), 1, key]),
  ...SPREAD.map((key) => ["FCALL", "size", 1, key]),
  ["ACL", "GETUSER", "reader"],
  ["SELECT", 9],
  ["LRANGE", "large list", 0, -1],
  ["SELECT", 0],
];

/** Throws if a command fails. */
async function run(client: RedisClient, commands: readonly Words[]): Promise<unknown[]> {
  const replies: unknown[] = [];
  for (const words of commands) {
    const reply = await client.send(...words);
    if (reply instanceof ReplyError) throw new Error(`${words[0]} failed: ${reply.message}`);
    replies.push(reply);
  }
  return replies;
}

export async function writeSample(client: RedisClient): Promise<void> {
  await run(client, WRITES);
}

export function readSample(client: RedisClient): Promise<unknown[]> {
  return run(client, READS);
}
