// The cases for hashes, lists, sets, sorted sets, places and streams. A read of a range takes the whole value.
import { alike, serial } from "./recipes";
import type { Recipes } from "./recipes";

const FIELD = "FIELDS 1 {member}";
/** In the year 2100. */
const [LATE_SECONDS, LATE_MS] = ["410{rising}", "410{rising}000"];

const HASHES: Recipes = {
  hash: {
    ...alike("hget hexists hstrlen", "NAME {key} {member}"),
    ...alike("hlen hgetall hkeys hvals hrandfield", "NAME {key}"),
    "hrandfield ten": "HRANDFIELD {key} 10 WITHVALUES",
    hmget: "HMGET {key} {members}",
    hscan: "HSCAN {key} 0 COUNT 100",
    hset: "HSET {key} {member} {short}",
    hmset: "HMSET {key} {pairs}",
    hsetnx: "HSETNX {key} {member} {short}",
    hdel: "HSET {key} {new} {short}; HDEL {key} {new}",
    hgetdel: "HSET {key} {new} {short}; HGETDEL {key} FIELDS 1 {new}",
  },
  counters: { hincrby: "HINCRBY {key} {member} 1", hincrbyfloat: "HINCRBYFLOAT {key} {member} 2.0" },
  timedHash: {
    ...alike("httl hpttl hexpiretime hpexpiretime", `NAME {key} ${FIELD}`),
    hexpire: `HEXPIRE {key} {rising} ${FIELD}`,
    hpexpire: `HPEXPIRE {key} {rising}000 ${FIELD}`,
    hexpireat: `HEXPIREAT {key} ${LATE_SECONDS} ${FIELD}`,
    hpexpireat: `HPEXPIREAT {key} ${LATE_MS} ${FIELD}`,
    hpersist: `HPERSIST {key} ${FIELD}; HEXPIRE {key} {rising} ${FIELD}`,
    hgetex: `HGETEX {key} EX {rising} ${FIELD}`,
    hsetex: `HSETEX {key} EX {rising} ${FIELD} {short}`,
  },
};

const LISTS: Recipes = {
  list: {
    llen: "LLEN {key}",
    lrange: "LRANGE {key} 0 -1",
    lindex: "LINDEX {key} {index}",
    lpos: "LPOS {key} {member}",
    lset: "LSET {key} {index} {member}",
    ...alike("linsert lrem", "LINSERT {key} AFTER {member} {new}; LREM {key} 1 {new}"),
    ...alike("sort sort_ro", "NAME {key} ALPHA DESC"),
    "sort store": "SORT {key} ALPHA DESC STORE {key}:result",
  },
  queue: {
    ...alike("lpush lpushx", "NAME {key} {new}; RPOP {key}"),
    ...alike("rpush rpushx", "NAME {key} {new}; LPOP {key}"),
    lpop: "LPUSH {key} {new}; LPOP {key}",
    rpop: "RPUSH {key} {new}; RPOP {key}",
    ...alike("blpop brpop", "RPUSH {key} {new}; NAME {key} 0"),
    lmpop: "RPUSH {key} {new}; LMPOP 1 {key} LEFT",
    blmpop: "RPUSH {key} {new}; BLMPOP 0 1 {key} LEFT",
    ltrim: "LPUSH {key} {new}; LTRIM {key} 0 {last}",
    lmove: "LMOVE {key} {key} LEFT RIGHT",
    blmove: "BLMOVE {key} {key} LEFT RIGHT 0",
    rpoplpush: serial("RPOPLPUSH {key} {other}; RPOPLPUSH {other} {key}"),
    brpoplpush: serial("BRPOPLPUSH {key} {other} 0; BRPOPLPUSH {other} {key} 0"),
  },
};

const SETS: Recipes = {
  set: {
    ...alike("scard smembers srandmember", "NAME {key}"),
    "srandmember ten": "SRANDMEMBER {key} 10",
    sismember: "SISMEMBER {key} {member}",
    smismember: "SMISMEMBER {key} {members}",
    sscan: "SSCAN {key} 0 COUNT 100",
    ...alike("sinter sunion sdiff", "NAME {key} {other}"),
    ...alike("sinterstore sunionstore sdiffstore", "NAME {key}:result {key} {other}"),
    sintercard: "SINTERCARD 2 {key} {other}",
    sadd: "SADD {key} {member}",
    srem: "SADD {key} {new}; SREM {key} {new}",
    smove: "SADD {other} {new}; SMOVE {other} {key} {new}; SREM {key} {new}",
  },
  pool: { spop: "SADD {key} {new}; SPOP {key}" },
};

const SORTED_SETS: Recipes = {
  sortedSet: {
    ...alike("zcard zrandmember", "NAME {key}"),
    "zrandmember ten": "ZRANDMEMBER {key} 10 WITHSCORES",
    ...alike("zscore zrank zrevrank", "NAME {key} {member}"),
    zmscore: "ZMSCORE {key} {members}",
    zcount: "ZCOUNT {key} {index} +inf",
    zlexcount: "ZLEXCOUNT {key} [{member} +",
    zscan: "ZSCAN {key} 0 COUNT 100",
    zrange: "ZRANGE {key} 0 -1",
    zrevrange: "ZREVRANGE {key} 0 -1 WITHSCORES",
    zrangebyscore: "ZRANGEBYSCORE {key} -inf +inf",
    zrevrangebyscore: "ZREVRANGEBYSCORE {key} {index} -inf LIMIT 0 10",
    zrangebylex: "ZRANGEBYLEX {key} - +",
    zrevrangebylex: "ZREVRANGEBYLEX {key} [{member} - LIMIT 0 10",
    zrangestore: "ZRANGESTORE {key}:result {key} 0 -1",
    ...alike("zunion zinter zdiff zintercard", "NAME 2 {key} {other}"),
    ...alike("zunionstore zinterstore zdiffstore", "NAME {key}:result 2 {key} {other}"),
    zrem: "ZADD {key} {index}.5 {new}; ZREM {key} {new}",
    zremrangebyscore: "ZADD {key} {index}.5 {new}; ZREMRANGEBYSCORE {key} {index}.5 {index}.5",
    zremrangebylex: "ZADD {key} {index} {member}+; ZREMRANGEBYLEX {key} [{member}+ [{member}+",
  },
  ranking: { zadd: "ZADD {key} {bit}{coin} {member}", zincrby: "ZINCRBY {key} {bit} {member}" },
  schedule: {
    ...alike("zpopmin zpopmax", "ZADD {key} {rising} {new}; NAME {key}"),
    ...alike("bzpopmin bzpopmax", "ZADD {key} {rising} {new}; NAME {key} 0"),
    zmpop: "ZADD {key} {rising} {new}; ZMPOP 1 {key} MIN",
    bzmpop: "ZADD {key} {rising} {new}; BZMPOP 0 1 {key} MIN",
    zremrangebyrank: "ZADD {key} {rising} {new}; ZREMRANGEBYRANK {key} 0 0",
  },
  places: {
    geodist: "GEODIST {key} {member} m000000",
    ...alike("geohash geopos", "NAME {key} {members}"),
    // About one in a hundred places lies within 10 km.
    geosearch: "GEOSEARCH {key} FROMLONLAT {place} BYRADIUS 10 km ASC",
    geosearchstore: "GEOSEARCHSTORE {key}:result {key} FROMMEMBER {member} BYBOX 18 18 km",
    ...alike("georadius georadius_ro", "NAME {key} {place} 10 km WITHDIST"),
    ...alike("georadiusbymember georadiusbymember_ro", "NAME {key} {member} 10 km ASC COUNT 10"),
    geoadd: "GEOADD {key} {place} {member}",
  },
};

const ADD_TASK = "XADD {key} MAXLEN {size} {rising}-1 event {short}";
const READ_TASK = "XREADGROUP GROUP workers one STREAMS {key} >";

const STREAMS: Recipes = {
  stream: {
    ...alike("xlen xinfo|stream xinfo|groups", "NAME {key}"),
    "xinfo|consumers": "XINFO CONSUMERS {key} readers",
    xrange: "XRANGE {key} - +",
    xrevrange: "XREVRANGE {key} {id} - COUNT 10",
    xread: "XREAD STREAMS {key} 0",
    xpending: "XPENDING {key} readers",
    "xpending range": "XPENDING {key} readers - + {size}",
    xclaim: "XCLAIM {key} readers consumer{coin} 0 {id}",
    xautoclaim: "XAUTOCLAIM {key} readers consumer{coin} 0 {id} COUNT 10",
    "xgroup|setid": "XGROUP SETID {key} readers {id}",
    ...alike("xgroup|create xgroup|destroy", "XGROUP CREATE {key} {new} $; XGROUP DESTROY {key} {new}"),
    ...alike(
      "xgroup|createconsumer xgroup|delconsumer",
      "XGROUP CREATECONSUMER {key} readers {new}; XGROUP DELCONSUMER {key} readers {new}",
    ),
  },
  log: {
    xadd: "XADD {key} MAXLEN ~ {size} * event {short}",
    xtrim: "XADD {key} * event {short}; XTRIM {key} MAXLEN {size}",
  },
  tasks: {
    xreadgroup: serial(`${ADD_TASK}; XREADGROUP GROUP workers one NOACK STREAMS {key} >`),
    xack: serial(`${ADD_TASK}; ${READ_TASK}; XACK {key} workers {rising}-1`),
    xackdel: serial(`${ADD_TASK}; ${READ_TASK}; XACKDEL {key} workers IDS 1 {rising}-1`),
    xnack: serial(
      `${ADD_TASK}; ${READ_TASK}; XNACK {key} workers FAIL IDS 1 {rising}-1; XACK {key} workers {rising}-1`,
    ),
    xcfgset: "XCFGSET {key} IDMP-MAXSIZE 50",
    xdel: serial(`${ADD_TASK}; XDEL {key} {rising}-1`),
    xdelex: serial(`${ADD_TASK}; XDELEX {key} DELREF IDS 1 {rising}-1`),
    xsetid: serial("XSETID {key} {rising}-1"),
  },
};

export const COLLECTIONS: readonly Recipes[] = [HASHES, LISTS, SETS, SORTED_SETS, STREAMS];
