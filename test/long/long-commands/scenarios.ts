// Every command that takes any number of keys, elements or names, with a great many of them.

type Words = readonly (string | number)[];

/** The first words of a command, and the rest of them. */
export type LongCommand = readonly [first: Words, rest?: () => Words];

/** The commands of a scenario run in order, on one connection. Later ones use the data of earlier ones. */
export function scenariosOf(count: number): Readonly<Record<string, readonly LongCommand[]>> {
  const many =
    (wordsOf: (at: number) => Words, ...last: Words) =>
    (): Words => [...Array.from({ length: count }, (_, at) => wordsOf(at)).flat(), ...last];
  const namesAnd = (...last: Words) => many((at) => [`name${at}`], ...last);
  const names = namesAnd();
  const pairs = many((at) => [`name${at}`, at]);
  const idsAnd = (...last: Words) => many((at) => [`${at + 1}-0`], ...last);
  const streamsAt = (id: string, key: (at: number) => string) => (): Words => [
    ...many((at) => [key(at)])(),
    ...many(() => [id])(),
  ];
  const fillStream = "for i = 1, ARGV[1] do redis.call('XADD', KEYS[1], i .. '-0', 'field', i) end";
  const readGroup = ["XREADGROUP", "GROUP", "group", "consumer", "STREAMS"];
  return {
    strings: [
      [["MSETNX"], pairs],
      [["MSET"], pairs],
      [["MGET"], names],
      [["EXISTS"], names],
      [["TOUCH"], names],
      [["BITOP", "OR", "result"], names],
      [["DEL"], names],
      [["UNLINK"], names],
      [["BITFIELD", "bits"], many((at) => ["INCRBY", "u8", `#${at}`, 1])],
      [["BITFIELD_RO", "bits"], many((at) => ["GET", "u8", `#${at}`])],
      [["PFADD", "sketch"], names],
      [["PFCOUNT"], names],
      [["PFMERGE", "sketch"], names],
    ],
    hashes: [
      [["HSET", "hash"], pairs],
      [["HMGET", "hash"], names],
      [["HRANDFIELD", "hash", -count]],
      [["HDEL", "hash"], names],
    ],
    "times to live": [
      [["MSETEX", count], many((at) => [`name${at}`, at], "EX", 1000)],
      [["HSETEX", "hash", "EX", 1000, "FIELDS", count], pairs],
      [["HEXPIRE", "hash", 2000, "FIELDS", count], names],
      [["HTTL", "hash", "FIELDS", count], names],
      [["HPERSIST", "hash", "FIELDS", count], names],
      [["HGETEX", "hash", "EX", 1000, "FIELDS", count], names],
      [["HGETDEL", "hash", "FIELDS", count], names],
    ],
    sets: [
      [["SADD", "set"], names],
      [["SMISMEMBER", "set"], names],
      [["SREM", "set"], names],
      [["SADD", "name0", "member"]],
      [["SUNION"], names],
      [["SINTER"], many(() => ["name0"])],
      [["SINTERCARD", count], names],
      [["SDIFFSTORE", "result"], names],
    ],
    "sorted sets": [
      [["GEOADD", "places"], many((at) => [at % 170, at % 80, `name${at}`])],
      [["ZMSCORE", "places"], names],
      [["GEOPOS", "places"], names],
      [["GEOHASH", "places"], names],
      [["ZREM", "places"], names],
      [["ZADD", "ranking"], many((at) => [at / 7, `name${at}`])],
      [["ZPOPMIN", "ranking", count]],
      [["ZADD", "name0", 1, "member"]],
      [["ZUNION", count], () => [...namesAnd("WEIGHTS")(), ...many((at) => [at / 7])()]],
      [["ZINTERSTORE", "result", count], many(() => ["name0"])],
      [["ZDIFF", count], names],
      [["ZMPOP", count], namesAnd("MIN")],
      [["BZPOPMIN"], namesAnd(0.01)],
    ],
    lists: [
      [["RPUSH", "list"], names],
      [["LPOP", "list", count]],
      [["RPUSH", "list", 1]],
      [["SORT", "list"], many((at) => ["GET", `name${at}:*`])],
      [["LMPOP", count], namesAnd("LEFT")],
      [["BLPOP"], namesAnd(0.01)],
    ],
    documents: [
      [["JSON.MSET"], many((at) => [`name${at}`, "$", at])],
      [["JSON.MGET"], namesAnd("$")],
      [["JSON.SET", "document", "$", "[]"]],
      [["JSON.ARRAPPEND", "document", "$"], many((at) => [at])],
      [["JSON.ARRINSERT", "document", "$", 0], many((at) => [at])],
      [["JSON.GET", "document"], many((at) => [`$[${at}]`])],
    ],
    "filters and sketches": [
      [["BF.MADD", "bloom"], names],
      [["BF.MEXISTS", "bloom"], names],
      [["CF.INSERT", "cuckoo", "CAPACITY", 2 * count, "ITEMS"], names],
      [["CMS.INITBYDIM", "counts", 1000, 4]],
      [["CMS.INCRBY", "counts"], many((at) => [`name${at}`, 1])],
      [["TOPK.RESERVE", "top", 100]],
      [["TOPK.ADD", "top"], names],
      [["TDIGEST.CREATE", "digest"]],
      [["TDIGEST.ADD", "digest"], many((at) => [at])],
      [["TDIGEST.RANK", "digest"], many((at) => [at])],
    ],
    "time series": [
      [["TS.CREATE", "series", "LABELS", "kind", "long"]],
      [["TS.MADD"], many((at) => ["series", at, at])],
      [["TS.RANGE", "series", "-", "+", "AGGREGATION", "twa", 2, "EMPTY"]],
      [["TS.MRANGE", "-", "+", "FILTER", "kind=long", "GROUPBY", "kind", "REDUCE", "max"]],
      [["TS.DEL", "series", "-", "+"]],
    ],
    streams: [
      [["EVAL", fillStream, 1, "stream", count]],
      [["XGROUP", "CREATE", "stream", "group", 0]],
      [[...readGroup, "stream", ">"]],
      [["XNACK", "stream", "group", "FAIL", "IDS", count], idsAnd()],
      [["XACK", "stream", "group"], idsAnd()],
      [["XDEL", "stream"], idsAnd()],
      [["XADD", "wide", "*"], pairs],
      [["XREAD", "BLOCK", 10, "STREAMS"], streamsAt("0", (at) => `name${at}`)],
      [readGroup, streamsAt(">", () => "stream")],
    ],
    claims: [
      [["EVAL", fillStream, 1, "stream", count]],
      [["XGROUP", "CREATE", "stream", "group", 0]],
      [[...readGroup, "stream", ">"]],
      [[...readGroup, "stream", 0]],
      [["XPENDING", "stream", "group", "-", "+", count]],
      [["XCLAIM", "stream", "group", "other", 0], idsAnd()],
      [["XAUTOCLAIM", "stream", "group", "consumer", 0, 0, "COUNT", count]],
    ],
    watches: [
      [["WATCH"], names],
      [["UNWATCH"]],
      [["WATCH"], names],
      [["SWAPDB", 0, 1]],
      [["MULTI"]],
      [["EXEC"]],
    ],
    scripts: [
      [["EVAL", "return #KEYS", count], names],
      [["EVAL", "return ARGV", 0], names],
      [["SCRIPT", "EXISTS"], names],
    ],
    "long scripts": [
      [["HSET", "hash"], pairs],
      [["EVAL", "return redis.call('HGETALL', KEYS[1])", 1, "hash"]],
      [["EVAL", "table.sort(redis.call('HGETALL', KEYS[1]))", 1, "hash"]],
    ],
    server: [
      [["PUBSUB", "NUMSUB"], names],
      [["COMMAND", "INFO"], names],
      [["COMMAND", "DOCS"], names],
      [["COMMAND", "GETKEYSANDFLAGS", "DEL"], names],
      [["CONFIG", "GET"], names],
      [["INFO"], names],
      [["LATENCY", "HISTOGRAM"], names],
      [["ACL", "DELUSER"], names],
      [["CLIENT", "LIST", "ID"], many((at) => [at + 1000])],
    ],
    subscriptions: [
      [["SUBSCRIBE"], names],
      [["UNSUBSCRIBE"]],
      [["PSUBSCRIBE"], many((at) => [`name${at}*`])],
      [["PUNSUBSCRIBE"]],
    ],
  };
}
