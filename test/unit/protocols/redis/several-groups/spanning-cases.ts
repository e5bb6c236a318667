// Commands of every kind whose keys lie in several groups. Tests compare their replies with those of a server with one group.
export type Words = readonly (string | number)[];

const FAR_FUTURE = 4_000_000_000;
const LONG = "n".repeat(70_000);
const LIBRARY = `#!lua name=lib
redis.register_function('both', function(keys, args)
  return {redis.call('SET', keys[1], args[1]), redis.call('INCR', keys[2])}
end)`;

export interface SpanningCases {
  /** Reads all data. Run it after each case. */
  readonly data: readonly Words[];
  readonly cases: Readonly<Record<string, readonly Words[]>>;
}

/** The keys belong to three groups. */
export function spanningCases(A: string, B: string, C: string): SpanningCases {
  const data: readonly Words[] = [A, B, C].flatMap((key) => [
    ["TYPE", key],
    ["DUMP", key],
  ]);

  const cases: Record<string, readonly Words[]> = {
    MSET: [["MSET", A, 1, B, 2, C, 3]],
    MGET: [
      ["SET", A, 1],
      ["SET", C, 3],
      ["MGET", A, B, C],
    ],
    "DEL and EXISTS": [
      ["SET", A, 1],
      ["RPUSH", C, 3],
      ["EXISTS", A, B, C, C],
      ["DEL", A, B, C],
    ],
    "long members": [
      ["ZADD", A, 1, `${LONG}a`, 1, `${LONG}b`],
      ["SADD", B, `${LONG}a`, "short"],
      ["ZINTERSTORE", C, 2, A, B],
      ["ZRANGE", C, 0, -1, "WITHSCORES"],
      ["RENAME", A, C],
      ["SMOVE", B, A, `${LONG}a`],
      ["SUNIONSTORE", B, A, B],
      ["EVAL", "return redis.call('SADD', KEYS[1], redis.call('ZPOPMAX', KEYS[2])[1])", 2, A, C],
    ],
    MSETNX: [
      ["MSETNX", A, 1, B, 2],
      ["MSETNX", B, 3, C, 3],
    ],
    RENAME: [
      ["RPUSH", A, 1, 2, 3],
      ["SET", B, "old"],
      ["RENAME", A, B],
      ["RENAME", A, C],
      ["RENAMENX", B, C],
    ],
    "COPY with a time to live": [
      ["SET", A, 1, "EXAT", FAR_FUTURE],
      ["COPY", A, B],
      ["COPY", A, C, "REPLACE"],
      ["EXPIRETIME", C],
    ],
    sets: [
      ["SADD", A, 1, 2, 3],
      ["SADD", B, 2, 3, 4],
      ["SMOVE", A, B, 1],
      ["SINTER", A, B],
      ["SINTERCARD", 2, A, B],
      ["SUNIONSTORE", C, A, B],
      ["SDIFFSTORE", A, C, A],
    ],
    "sorted sets": [
      ["ZADD", A, 1, "a", 2, "b"],
      ["ZADD", B, 5, "b", 7, "c"],
      ["ZUNION", 2, A, B, "WITHSCORES"],
      ["ZUNIONSTORE", C, 2, A, B, "WEIGHTS", 2, 3],
      ["ZRANGESTORE", A, C, 0, 1],
      ["ZMPOP", 2, B, C, "MAX", "COUNT", 2],
    ],
    lists: [
      ["RPUSH", A, 1, 2, 3, 4],
      ["LMOVE", A, B, "LEFT", "RIGHT"],
      ["RPOPLPUSH", A, C],
      ["LMPOP", 3, B, A, C, "LEFT", "COUNT", 5],
      ["SORT", A, "DESC", "STORE", B],
    ],
    "bitmaps and HyperLogLogs": [
      ["SET", A, "abc"],
      ["SET", B, "12345"],
      ["BITOP", "XOR", C, A, B],
      ["DEL", A, B],
      ["PFADD", A, 1, 2, 3],
      ["PFADD", B, 3, 4],
      ["PFCOUNT", A, B],
      ["PFMERGE", C, A, B],
      ["PFCOUNT", C],
    ],
    errors: [
      ["SET", A, 1],
      ["SADD", B, 1],
      ["SUNIONSTORE", C, A, B],
      ["LMOVE", A, C, "LEFT", "LEFT"],
      ["RENAME", C, A],
    ],
    transactions: [
      ["MULTI"],
      ["SET", A, 1],
      ["INCR", A],
      ["LPUSH", A, "wrong type"],
      ["SET", B, 5, "PX", 100000],
      ["SELECT", 3],
      ["SET", C, "in database 3"],
      ["SELECT", 0],
      ["MGET", A, B, C],
      ["PING"],
      ["EXEC"],
      ["SELECT", 3],
      ["GET", C],
      ["DEL", C],
      ["SELECT", 0],
    ],
    scripts: [
      ["EVAL", "redis.call('SET', KEYS[1], ARGV[1]); return redis.call('GET', KEYS[2])", 2, A, B, 7],
      ["EVAL", "return redis.call('RENAME', KEYS[1], KEYS[2])", 2, A, B],
      ["EVAL", "return {redis.call('INCR', KEYS[1]), redis.call('TTL', KEYS[2])}", 2, B, A],
      ["EVAL", "return redis.call('GET', ARGV[1])", 2, A, B, C],
      ["EVAL", "return redis.error_reply('NO ' .. redis.call('INCR', KEYS[1]))", 2, A, B],
    ],
    "whole databases": [
      ["SET", A, 1],
      ["SET", B, 1],
      ["SELECT", 1],
      ["SET", B, "in database 1"],
      ["SWAPDB", 0, 1],
      ["MGET", A, B, C],
      ["FLUSHDB"],
      ["SELECT", 0],
      ["MGET", A, B, C],
      ["MULTI"],
      ["SET", A, "lost"],
      ["SWAPDB", 1, 2],
      ["FLUSHALL"],
      ["SET", B, "kept", "EXAT", FAR_FUTURE],
      ["SWAPDB", 0, 1],
      ["EXEC"],
      ["MGET", A, B, C],
      ["SELECT", 1],
      ["MGET", A, B, C],
      ["EXPIRETIME", B],
      ["FLUSHALL"],
      ["SELECT", 0],
    ],
    "commands over all keys in transactions and scripts": [
      ["MSET", A, 1, B, 2, C, 3],
      ["MULTI"],
      ["DEL", B],
      ["KEYS", "*"],
      ["DBSIZE"],
      ["SCAN", 0, "COUNT", 100],
      ["SELECT", 5],
      ["RANDOMKEY"],
      ["SET", B, "in database 5"],
      ["RANDOMKEY"],
      ["FLUSHDB"],
      ["KEYS", "*"],
      ["SELECT", 0],
      ["EXEC"],
      ["EVAL", "return {redis.call('DBSIZE'), redis.call('KEYS', '*')}", 0],
      ["EVAL_RO", "return {redis.call('DBSIZE'), redis.call('SCAN', 0)}", 1, A],
      ["EVAL", "for _, key in ipairs(redis.call('KEYS', '*')) do redis.call('DEL', key) end", 0],
      ["DBSIZE"],
    ],
    "libraries and stored scripts": [
      ["FUNCTION", "LOAD", "REPLACE", LIBRARY],
      ["FCALL", "both", 2, A, B, 5],
      ["FCALL", "both", 2, B, B, 6],
      ["FUNCTION", "LIST"],
      ["SCRIPT", "LOAD", "return redis.call('GET', KEYS[1])"],
      ["EVALSHA", "d3c21d0c2b9ca22f82737626a27bcaf5d288f99f", 1, A],
      ["EVALSHA", "d3c21d0c2b9ca22f82737626a27bcaf5d288f99f", 1, B],
      ["FUNCTION", "DELETE", "lib"],
      ["FCALL", "both", 2, B, B, 6],
      ["SCRIPT", "FLUSH"],
    ],
    "keys that a command has not named": [
      ["EVAL", "return redis.call('INCR', ARGV[1])", 1, A, B],
      ["EVAL", "return redis.call('MSET', ARGV[1], 1, ARGV[2], 2, ARGV[3], 3)", 0, A, B, C],
      ["EVAL_RO", "return redis.call('GET', ARGV[1])", 0, C],
      ["MULTI"],
      ["SET", A, 5],
      ["EVAL", "return redis.pcall('INCR', ARGV[1])", 1, A, B],
      ["EXEC"],
      ["DEL", A, B, C],
      ["RPUSH", A, 0, 1, 2],
      ["SET", B, 7],
      ["SORT", A, "BY", "nothing*", "GET", `${B.slice(0, 1)}*`, "GET", "#"],
      ["SORT", A, "BY", "nothing*", "STORE", C],
    ],
    "a consumer group that is destroyed and created again": [
      ["EVAL", "for id = 1, 600 do redis.call('XADD', KEYS[1], id, 'f', 'v') end", 1, B],
      ["XGROUP", "CREATE", B, "g", 0],
      ["XREADGROUP", "GROUP", "g", "old", "STREAMS", B, ">"],
      ["MULTI"],
      ["INCR", A],
      ["XGROUP", "DESTROY", B, "g"],
      ["XGROUP", "CREATE", B, "g", 0],
      ["XREADGROUP", "GROUP", "g", "new", "COUNT", 2, "STREAMS", B, ">"],
      ["EXEC"],
      ["XPENDING", B, "g"],
      // Its dump would have the times of the deliveries.
      ["XGROUP", "DESTROY", B, "g"],
    ],
    "a read that stores its result": [
      ["PFADD", B, "x", "y"],
      ["MULTI"],
      ["GET", A],
      ["PFCOUNT", B],
      ["EXEC"],
    ],
    "a query of labels within a transaction": [
      ["TS.CREATE", B, "CHUNK_SIZE", 48, "LABELS", "room", "hall"],
      ["TS.MADD", ...Array.from({ length: 100 }, (_, at) => [B, at, at]).flat()],
      ["MULTI"],
      ["TS.ADD", C, 5, 1, "LABELS", "room", "hall"],
      ["TS.MRANGE", 3, 50, "FILTER", "room=hall"],
      ["EXEC"],
    ],
    "large values": [
      ["SET", A, "x".repeat(300_000)],
      ["RENAME", A, B],
      ["STRLEN", B],
      ["COPY", B, C],
      ["APPEND", C, "y"],
      ["HSET", A, ...Array.from({ length: 600 }, (_, at) => `${at}`)],
      ["RENAME", A, B],
      ["HLEN", B],
      ["HGET", B, "10"],
    ],
  };

  return { data, cases };
}
