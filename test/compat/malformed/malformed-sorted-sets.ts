// Malformed commands on sorted sets and places.
import type { ByteString } from "../../../src/base/primitives/index";
import { GEO_ERRORS } from "../error-texts/geo";
import { SORTED_SET_ERRORS } from "../error-texts/sorted-sets";
import { wordsOf } from "../error-texts/error-text";

/** Bounds that C's strtod reads in a surprising way, and options that occur twice. */
const ODD_FORMS: readonly string[] = [
  'ZRANGEBYSCORE z:0 "" " 2"',
  'ZRANGEBYSCORE z:0 "(" "(+inf"',
  "ZRANGEBYSCORE z:0 0x1 0x1p1",
  "ZRANGEBYSCORE z:0 -infinity 1e999",
  "ZCOUNT z:0 1e-999 +INF",
  "ZRANGEBYLEX z:0 [ +",
  'ZLEXCOUNT z:0 "-\\u0000x" +',
  "ZRANGE z:0 0 1 WITHSCORES WITHSCORES",
  "ZRANGE z:0 1 0 REV REV BYSCORE BYSCORE",
  "ZRANGE z:0 1 2 BYSCORE LIMIT 0 1 LIMIT 1 1",
  "ZRANGE z:0 0 -1 LIMIT 0 -1",
  "ZRANGE z:0 -1 9223372036854775807",
  "ZRANGE z:0 -9223372036854775808 -1",
  "ZRANGE z:0 9223372036854775808 1",
  "ZRANGE nosuchkey x 1",
  "ZADD z:0 XX 1 nosuch",
  "ZADD z:0 NX NX CH CH 1 a",
  "ZADD z:0 GT INCR -1 a",
  "ZADD z:0 0x10 a",
  "ZADD z:0 -1e-320 a",
  "ZADD z:0 1e400 a",
  "ZADD z:0 +5 a",
  "ZADD z:0 5. a",
  "ZADD z:0 .5 a",
  "ZINCRBY z:0 GT a",
  "ZINCRBY nosuchkey x a",
  "ZPOPMIN z:0 0",
  "ZPOPMIN nosuchkey 0",
  "ZPOPMIN nosuchkey x",
  "ZRANDMEMBER nosuchkey",
  "ZRANDMEMBER nosuchkey 2",
  "ZRANDMEMBER z:0 0",
  "ZRANK nosuchkey a",
  "ZMSCORE nosuchkey a b",
  "ZSCAN nosuchkey 0",
  "ZSCAN nosuchkey x",
  "ZINTERCARD 1 z:0 LIMIT 0",
  "ZINTERCARD 1 z:0 LIMIT 1 LIMIT 2",
  "ZUNION 1 z:0 WEIGHTS inf",
  "ZUNION 2 z:0 z:0 WEIGHTS inf -inf WITHSCORES",
  "ZUNION 1 z:0 AGGREGATE MIN AGGREGATE MAX",
  "ZDIFFSTORE nosuchkey 2 z:0 z:0",
  "COMMAND GETKEYS ZUNIONSTORE d 2 a b WEIGHTS 1 2",
  "COMMAND GETKEYSANDFLAGS ZUNIONSTORE d 2 a b",
  "COMMAND GETKEYSANDFLAGS ZRANGESTORE d a 0 1",
  "COMMAND GETKEYS ZMPOP 2 a b MIN",
  "COMMAND GETKEYS BZMPOP 0 2 a b MIN",
  "COMMAND GETKEYS BZPOPMIN a b 0",
  "BZPOPMIN nosuchkey 0.001",
  "BZMPOP 0.001 1 nosuchkey MIN",
  "BZPOPMAX nosuchkey z:0 0",
  "BZMPOP 0 2 nosuchkey z:0 MIN COUNT 2",
  "GEOADD g:0 180 85.05112878 last -180 -85.05112878 first 0 0 middle",
  "GEOPOS g:0 last first middle",
  "GEOHASH g:0 last first middle",
  "GEOSEARCH g:0 FROMMEMBER last BYRADIUS 100 km",
  "GEOSEARCH g:0 FROMLONLAT 180 85.05112878 BYBOX 30000 30000 km WITHDIST ASC",
  "GEOSEARCH g:0 FROMLONLAT 0 0 BYRADIUS 0 m",
  "GEOSEARCH g:0 FROMLONLAT 0 0 BYRADIUS inf m",
  "GEOSEARCH g:0 FROMMEMBER p1 FROMMEMBER p2 BYRADIUS 1 m BYRADIUS 2 km",
  "GEORADIUSBYMEMBER nosuchkey p1 x x",
  "GEORADIUSBYMEMBER nosuchkey p1 x x FOO",
  "GEORADIUS g:0 13 52 200 km STORE a STOREDIST b",
  "GEOPOS z:0 a b m1",
  "GEOPOS g:0",
  "COMMAND GETKEYS GEORADIUS a 1 1 1 m STOREDIST d STORE e",
  "COMMAND GETKEYSANDFLAGS GEORADIUS a 1 1 1 m STOREDIST d",
  "COMMAND GETKEYS GEORADIUSBYMEMBER a store 1 m STORE",
];

/** The requests that Redis 7.0 refuses, too, on the keys of the differential test. */
const REFUSED = [...SORTED_SET_ERRORS, ...GEO_ERRORS]
  .filter(({ difference }) => difference === undefined)
  .flatMap(({ request }) => (typeof request === "string" ? [wordsOf(request)] : []));

export const MALFORMED_SORTED_SET_COMMANDS: readonly (readonly ByteString[])[] = [
  ...REFUSED.map((words) => words.map((word) => (word === "z" || word === "s" ? `${word}:0` : word))),
  ...ODD_FORMS.map(wordsOf),
];
