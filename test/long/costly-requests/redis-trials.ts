// Costly commands of Redis. The trials of a group run in order on one server, and later ones use the data of earlier ones.
import { atOnce, redis, times } from "./trial-server";
import type { Trial, Words } from "./trial-server";

const MiB = 1024 * 1024;
const as = (count: number): string => "a".repeat(count);
const NEAR_MISS = `*${as(2000)}b${as(2000)}*`;
const WILD_MISS = `*${"a?".repeat(127)}b*`;
const NONE = /^\*0\r/;
/** A page ends early if it takes long. */
const EMPTY_PAGE = /^\*2\r\n\$\d+\r\n\d+\r\n\*0\r/;

const command = (line: string, reply: RegExp): Trial => redis(line, () => line.split(" "), reply);
const script = (name: string, code: string, reply = /^\$-1/): Trial =>
  redis(name, () => ["EVAL", code, 0], reply);
const longValue = (count: number, at: number): string => String(at).padStart(count, "a");

/** Runs many commands, one after another. */
function filling(name: string, count: number, wordsOf: (at: number) => Words): Trial {
  const prepare: Trial["prepare"] = (server) => async () => {
    let reply = "";
    for (let at = 0; at < count && !reply.startsWith("-"); at++)
      reply = await redis(name, () => wordsOf(at), /./).prepare(server)();
    return reply;
  };
  return { name, prepare, reply: /^[+:$]/ };
}

export const REDIS_TRIALS: Readonly<Record<string, readonly Trial[]>> = {
  patterns: [
    redis(
      "MSET of long keys",
      () => ["MSET", ...times(200, (at) => [longValue(8000, at), 1]).flat()],
      /^\+OK/,
    ),
    redis("KEYS with a long part", () => ["KEYS", NEAR_MISS], NONE),
    redis("KEYS with wildcards", () => ["KEYS", WILD_MISS], NONE),
    redis("KEYS with many classes", () => ["KEYS", `*${"[\x80-\x7f]".repeat(13_000)}`], NONE),
    redis(
      "SCAN with many patterns",
      () => ["SCAN", 0, "COUNT", 1000, ...times(10_000, () => ["MATCH", NEAR_MISS]).flat()],
      EMPTY_PAGE,
    ),
    redis("SADD of 15 MiB", () => ["SADD", "set", as(15 * MiB)], /^:1/),
    redis("SSCAN with a long part", () => ["SSCAN", "set", 0, "MATCH", NEAR_MISS], EMPTY_PAGE),
    redis("SSCAN with wildcards", () => ["SSCAN", "set", 0, "MATCH", WILD_MISS], EMPTY_PAGE),
    redis(
      "CONFIG GET of many patterns",
      () => ["CONFIG", "GET", ...times(200_000, (at) => `*?${at}x*`)],
      NONE,
    ),
    redis(
      "PSUBSCRIBE of many classes",
      () => ["PSUBSCRIBE", ...times(50, (at) => at + "[a-z]".repeat(13_000))],
      /^\*3/,
    ),
    redis(
      "ACL SETUSER with a long pattern",
      () => ["ACL", "SETUSER", "ada", "+get", `~${NEAR_MISS}`],
      /^\+OK/,
    ),
    redis("ACL DRYRUN", () => ["ACL", "DRYRUN", "ada", "GET", as(65_000)], /permissions/),
    redis(
      "ACL SETUSER with many patterns",
      () => ["ACL", "SETUSER", "bob", ...times(30_000, (at) => [`~${at}:*`, `&${at}:*`]).flat()],
      /^\+OK/,
    ),
  ],
  "large streams": [
    filling("XADD of 600 MiB", 300, (at) => ["XADD", "stream", `${at + 1}-0`, "field", as(2 * MiB)]),
    command("XGROUP CREATE stream group 0", /^\+OK/),
    command("XREADGROUP GROUP group one STREAMS stream >", /^\*1\r\n\*2\r\n\$6\r\nstream\r\n\*300\r/),
    command("XREADGROUP GROUP group one STREAMS stream 0", /^\*1\r\n\*2\r\n\$6\r\nstream\r\n\*300\r/),
    redis(
      "XCLAIM",
      () => ["XCLAIM", "stream", "group", "two", 0, ...times(300, (at) => `${at + 1}-0`)],
      /^\*300\r/,
    ),
    command("XAUTOCLAIM stream group one 0 0 COUNT 1000", /^\*3\r\n\$3\r\n0-0\r\n\*300\r/),
    command("XAUTOCLAIM stream group two 0 0 COUNT 1000 JUSTID", /^\*3\r\n\$3\r\n0-0\r\n\*300\r/),
    redis(
      "XCLAIM of 200 GiB",
      () => ["XCLAIM", "stream", "group", "one", 0, ...times(100_000, () => "1-0")],
      /^-ERR The reply/,
    ),
    command("XINFO STREAM stream FULL COUNT 0", /^\*18\r/),
    command("XRANGE stream - +", /^\*300\r/),
    command("XREAD STREAMS stream 0", /^\*1\r/),
    command("DUMP stream", /^\$\d+\r/),
  ],
  "huge entries": [
    filling("XADD of 600 MiB", 40, () => ["XADD", "stream", "*", "field", as(15 * MiB)]),
    command("DUMP stream", /^\$\d+\r/),
  ],
  "large sorted sets": [
    redis("ZADD of short members", () => ["ZADD", "sorted", ...times(200, (at) => [-1, at]).flat()], /^:200/),
    filling("ZADD of 600 MiB", 300, (at) => ["ZADD", "sorted", at, at + as(2 * MiB)]),
    command("ZRANGE sorted 0 -1", /^\*500\r/),
    command("ZRANGE sorted 0 -1 REV WITHSCORES", /^\*1000\r/),
    command("ZRANDMEMBER sorted 499", /^\*499\r/),
    command("ZUNION 1 sorted", /^-ERR.*memory/),
    command("ZINTERCARD 2 sorted sorted", /^:500/),
    command("DUMP sorted", /^\$\d+\r/),
  ],
  "large sets": [
    filling("SADD of 600 MiB", 300, (at) => ["SADD", "set", at + as(2 * MiB)]),
    command("ZUNION 1 set", /^-ERR.*memory/),
    command("ZDIFF 2 set set", NONE),
  ],
  "large hashes": [
    filling("HSET of 600 MiB", 300, (at) => ["HSET", `hash:${at}`, "field", as(2 * MiB)]),
    redis("RPUSH", () => ["RPUSH", "list", ...times(300, (at) => at)], /^:300/),
    command("SORT list GET hash:*->field", /^\*300\r/),
    command("SORT list BY hash:*->field", /^-ERR One or more scores/),
    command("SORT list GET hash:*->field STORE copy", /^:300/),
    redis(
      "SORT with many patterns",
      () => ["SORT", "list", "LIMIT", 0, 1, ...times(400, () => ["GET", "hash:*->field"]).flat()],
      /^\*400\r/,
    ),
    redis(
      "SORT with a pattern of 100 MiB",
      () => ["SORT", "list", "GET", `${as(100 * MiB)}*`],
      /^\*300\r\n\$-1/,
    ),
    command("LRANGE copy 0 -1", /^\*300\r/),
    command("LPOP copy 300", /^\*300\r/),
  ],
  "one large hash": [
    filling("HSET of 600 MiB", 300, (at) => ["HSET", "hash", at, as(2 * MiB)]),
    redis("HMGET", () => ["HMGET", "hash", ...times(300, (at) => at)], /^\*300\r/),
    command("HGETALL hash", /^\*600\r/),
    command("HRANDFIELD hash 299 WITHVALUES", /^\*598\r/),
    command("HSCAN hash 0 COUNT 1000", /^\*2\r/),
    command("COPY hash other", /^:1/),
    redis("HDEL", () => ["HDEL", "other", ...times(300, (at) => at)], /^:300/),
  ],
  "long names": [
    redis(
      "MSET of 3,000 keys of 17 kB",
      () => ["MSET", ...times(3000, (at) => [longValue(17_000, at), 1]).flat()],
      /^\+OK/,
    ),
    redis(
      "SADD of such members",
      () => ["SADD", "set", ...times(3000, (at) => longValue(17_000, at))],
      /^:3000/,
    ),
    redis(
      "SUBSCRIBE of such channels",
      () => ["SUBSCRIBE", ...times(3000, (at) => longValue(17_000, at))],
      /^-ERR more than 256/,
    ),
  ],
  computations: [
    redis("MSET of two texts", () => ["MSET", "one", "ab".repeat(5000), "two", "ba".repeat(5000)], /^\+OK/),
    command("LCS one two LEN", /^:9999/),
    command("SETRANGE long 100000000 a", /^:100000001/),
    command("LCS long long LEN", /^-ERR/),
    command("INCRBYFLOAT long 1", /^-ERR/),
    command("BITPOS long 1", /^:800000001/),
    command("PFCOUNT long", /^-WRONGTYPE/),
    redis("a score of 50 MB", () => ["ZADD", "sorted", `0.${"1".repeat(50_000_000)}x`, "a"], /^-ERR/),
    redis("an id of 50 MB", () => ["XADD", "stream", "1".repeat(50_000_000), "a", "b"], /^-ERR/),
    redis("RESTORE of 50 MB of noise", () => ["RESTORE", "restored", 0, as(50_000_000)], /^-ERR/),
    redis(
      "GEOADD",
      () => ["GEOADD", "places", ...times(200_000, (at) => [at % 170, at % 80, at]).flat()],
      /^:200000/,
    ),
    atOnce(4, command("GEOSEARCH places FROMLONLAT 0 0 BYRADIUS 30000 km ASC WITHDIST", /^\*200000\r/)),
    command("ZRANDMEMBER places -300000", /^\*300000\r/),
  ],
  scripts: [
    script("a pattern that backtracks", "return ('a'):rep(300):find('a*a*a*b')"),
    script("a plain search with near misses", "return ('a'):rep(2^24):find(('a'):rep(2^16) .. 'b', 1, true)"),
    script("gsub", "return #(('a'):rep(2^23):gsub('.', '%0%0'))", /^:16777216/),
    script("table.sort", "local t = {} for i = 1, 2e6 do t[i] = (i * 7919) % 1000003 end table.sort(t)"),
    script(
      "table.insert at the front",
      "local t = {} for i = 1, 1e6 do t[i] = i end for i = 1, 200 do table.insert(t, 1, 0) end",
    ),
    script("calls over a long string", "local s = ('a'):rep(2^24) for i = 1, 50 do s:upper() end"),
    script(
      "comparisons of long strings",
      "local s = ('a'):rep(2^24) local t = s .. 'b' for i = 1, 500 do local less = s < t end",
    ),
    script("cjson.decode of 15 MB", "return #cjson.decode('[' .. ('{},'):rep(5e6) .. '{}]')", /^:5000001/),
    script("cjson.decode of deep brackets", "return cjson.decode(('['):rep(1e7))", /^-ERR.*nested/),
    script(
      "cmsgpack.unpack of 5 MB",
      "return #cmsgpack.unpack('\\221\\0\\76\\75\\64' .. ('\\144'):rep(5e6))",
      /^:5000000/,
    ),
    redis("a long source", () => ["EVAL", `local a ${"a = 1 ".repeat(2_000_000)}`, 0], /^\$-1/),
  ],
};
