// Requests of several commands, as applications send them. Each has one size.
import type { FixtureName } from "../fixtures";
import type { Recipe } from "../requests";
import { serial } from "./recipes";

const TOKEN_BUCKET =
  "local\tt=redis.call('HINCRBY',KEYS[1],ARGV[1],-1)\tredis.call('PEXPIRE',KEYS[1],90000000)\treturn\tt";

export const APPLICATIONS: Readonly<Record<string, readonly [FixtureName, size: number, string | Recipe]>> = {
  "page cache": ["string", 1000, "GET {key}; TTL {key}; GET {other}; SET {key} {value} EX 90000"],
  "shopping cart": ["counters", 10, "HINCRBY {key} {member} 1; HGETALL {key}; EXPIRE {key} 90000"],
  "feature flags": ["hash", 1000, "HMGET {key} {members}; HLEN {key}"],
  "edited catalog": ["hash", 1000, "HSET {key} {member} {short}; HGETALL {key}"],
  presence: ["timedHash", 1000, "HSETEX {key} EX 90000 FIELDS 1 {member} {short}; HLEN {key}"],
  "token bucket": ["counters", 10, `EVAL ${TOKEN_BUCKET} 1 {key} {member}`],
  "idempotency key": ["counter", 10, "SET {new} {short} NX EX 90000; INCR {key}; GETDEL {new}"],
  "optimistic update": ["counter", 10, serial("WATCH {key}; GET {key}; MULTI; INCRBY {key} 5; EXEC")],
  "chat history": ["queue", 1000, "RPUSH {key} {short}; LTRIM {key} -{size} -1; LRANGE {key} -30 -1"],
  "work queue": ["queue", 100_000, "RPUSH {key} {new}; LMOVE {key} {new} LEFT RIGHT; LPOP {new}"],
  "mutual follows": ["set", 1000, "SADD {key} {new}; SINTERCARD 2 {key} {other}; SREM {key} {new}"],
  raffle: ["pool", 100_000, "SADD {key} {new}; SRANDMEMBER {key} 3; SPOP {key}"],
  "high scores": [
    "ranking",
    100_000,
    "ZINCRBY {key} 25 {member}; ZREVRANK {key} {member}; ZREVRANGE {key} 0 9 WITHSCORES",
  ],
  autocomplete: ["sortedSet", 100_000, "ZRANGEBYLEX {key} [{member} + LIMIT 0 8"],
  "delayed jobs": [
    "schedule",
    1000,
    "MULTI; ZADD {key} {rising} {new}; ZPOPMIN {key}; RPUSH {key}:due {new}; LPOP {key}:due; EXEC",
  ],
  couriers: [
    "places",
    1000,
    "GEOADD {key} {place} {member}; GEOSEARCH {key} FROMMEMBER {member} BYRADIUS 20 km ASC COUNT 5",
  ],
  "audit trail": [
    "log",
    1000,
    "XADD {key} MAXLEN ~ {size} * user {member} did {short}; XREVRANGE {key} + - COUNT 20",
  ],
  "daily visitors": ["hyperLogLog", 100_000, "PFADD {key} {member}; PFCOUNT {key} {other}"],
  attendance: ["string", 100_000, "SETBIT {key} {bit} {coin}; BITCOUNT {key}"],
  monitoring: ["nothing", 10, "INFO; DBSIZE; SLOWLOG LEN"],
};
