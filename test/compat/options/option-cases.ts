// Comparisons for the options that the random commands do not use. Each line is a case, and runs on two new connections.
//
//    step; step             a step ends when its replies and messages have arrived
//    command, command       commands that are sent together
//    B: command             on the second connection, whose CLIENT INFO gives $id, $addr and $laddr
//    B waits: command       a blocking command
//    command > name         keeps the reply as $name, and does not compare it
//    <<text*3>>             the text three times, with 0, 1 and 2 in place of %
export const lines = (text: string): string[] => text.trim().split("\n");

const LIBRARY = (name: string): string =>
  JSON.stringify(`#!lua name=${name}\nredis.register_function('${name}',function() return 1 end)`);
const THREE_ENTRIES =
  "XADD x 1 f a, XADD x 2 f b, XADD x 3 f c, XGROUP CREATE x g 0, XREADGROUP GROUP g a STREAMS x >";

export const CASES = lines(`
CLIENT KILL ID $id USER default; CLIENT KILL ID $id
CLIENT KILL ADDR $addr TYPE PUBSUB; CLIENT KILL ADDR $addr TYPE NORMAL
CLIENT KILL LADDR $laddr SKIPME YES; CLIENT KILL LADDR $laddr SKIPME NO
B: SUBSCRIBE c; CLIENT KILL TYPE MASTER; CLIENT KILL TYPE SLAVE; CLIENT KILL TYPE REPLICA; CLIENT KILL TYPE NORMAL; CLIENT KILL TYPE PUBSUB
CLIENT SETNAME a; B: CLIENT SETNAME b, SUBSCRIBE c; CLIENT LIST TYPE NORMAL; CLIENT LIST TYPE PUBSUB; CLIENT LIST TYPE MASTER; CLIENT LIST TYPE REPLICA; CLIENT LIST ID $id 99999
CLIENT NO-EVICT ON; CLIENT INFO; CLIENT NO-EVICT OFF; CLIENT INFO
CLIENT PAUSE 60000 WRITE; GET k; B waits: SET k 1; GET k; CLIENT UNPAUSE; B: GET k; CLIENT PAUSE 1 ALL; GET k
CLIENT REPLY OFF, INCR k, CLIENT REPLY ON, CLIENT REPLY SKIP, INCR k, INCR k
B waits: BLPOP q 0; CLIENT UNBLOCK $id TIMEOUT; B: PING; B waits: BLPOP q 0; CLIENT UNBLOCK $id ERROR; CLIENT UNBLOCK $id ERROR
SCRIPT LOAD "return 1" > sha; SCRIPT FLUSH ASYNC; SCRIPT EXISTS $sha; SCRIPT LOAD "return 1"; SCRIPT FLUSH SYNC; EVALSHA $sha 0
FUNCTION LOAD ${LIBRARY("a")}; FUNCTION FLUSH ASYNC; FCALL a 0; FUNCTION LOAD ${LIBRARY("a")}; FUNCTION FLUSH SYNC; FUNCTION LIST
FUNCTION LOAD ${LIBRARY("a")}; FUNCTION DUMP > dump; FUNCTION LOAD ${LIBRARY("b")}; FUNCTION RESTORE $dump APPEND; FUNCTION RESTORE $dump REPLACE; FCALL b 0; FUNCTION RESTORE $dump FLUSH; FUNCTION LIST; FUNCTION DELETE a; FUNCTION RESTORE $dump APPEND; FCALL a 0
SCRIPT DEBUG NO; EVAL "return 1" 0
AUTH nobody wrong; ACL LOG RESET; ACL LOG
LOLWUT VERSION 5 > picture; LOLWUT VERSION x
BGSAVE SCHEDULE
`);

/** A cluster has replicas, and its invalidations may follow later replies. test/compat/tracking.test.ts waits for them. */
export const CASES_OF_ONE_NODE = lines(`
B: SUBSCRIBE __redis__:invalidate; CLIENT TRACKING ON REDIRECT $id OPTIN; GET j; CLIENT CACHING YES, GET k; MSET j 1 k 1; CLIENT TRACKING OFF
B: SUBSCRIBE __redis__:invalidate; CLIENT TRACKING ON REDIRECT $id OPTOUT; GET j; CLIENT CACHING NO, GET k; MSET j 1 k 1
HELLO 3 > hello; CLIENT TRACKING ON BCAST PREFIX a NOLOOP; SET a1 1; B: MSET a2 1 b 1; GET a2; CLIENT TRACKINGINFO
FAILOVER TO 127.0.0.1 $port FORCE TIMEOUT 10; FAILOVER ABORT; REPLICAOF NO ONE; SLAVEOF NO ONE
`);

/** Debian's Redis 7.0 lacks these. */
export const CASES_OF_REDIS_8 = lines(`
ZADD z 1.5 a 2 b; ZRANK z b WITHSCORE; ZREVRANK z a WITHSCORE; ZRANK z c WITHSCORE; HELLO 3 > hello; ZRANK z a WITHSCORE; ZREVRANK none a WITHSCORE
HSET h f 1; HSCAN h 0 NOVALUES; HSCAN h 0 MATCH g NOVALUES
CLIENT NO-TOUCH ON; CLIENT INFO; CLIENT NO-TOUCH OFF; CLIENT SETINFO LIB-VER 1.2; CLIENT INFO; CLIENT KILL MAXAGE 9999
XADD x 9000000000000-0 f v; XCFGSET x IDMP-DURATION 500 IDMP-MAXSIZE 1; XADD x IDMP p 1 * f v; XADD x IDMP p 1 * f w; XADD x IDMP p 2 * f v; XADD x IDMP p 1 * f v
XADD x 9000000000000-0 f v; XADD x IDMPAUTO p * f v g w; XADD x IDMPAUTO p * g w f v; XADD x IDMPAUTO q * f v g w; XADD x IDMPAUTO p * f w g v; XLEN x
${THREE_ENTRIES}; XNACK x g SILENT IDS 1 1; XNACK x g FAIL IDS 2 2 9; XNACK x g FATAL IDS 1 3; XPENDING x g - + 9; XPENDING x g
${THREE_ENTRIES}; XACK x g 1; XNACK x g FAIL IDS 2 1 3 RETRYCOUNT 7 FORCE; XREADGROUP GROUP g b CLAIM 99999999 STREAMS x >; XPENDING x g
HOTKEYS START METRICS 2 CPU NET COUNT 3 DURATION 99 SAMPLE 1; HOTKEYS START METRICS 1 CPU; HOTKEYS STOP; HOTKEYS RESET
`);

/** The same, and both servers run in cluster mode. */
export const CASES_OF_A_CLUSTER = lines(`
MSET {a}1 1 {a}2 1; SET b 1; CLUSTER SLOT-STATS SLOTSRANGE 3299 3300; CLUSTER SLOT-STATS ORDERBY KEY-COUNT LIMIT 3 DESC; CLUSTER SLOT-STATS ORDERBY KEY-COUNT LIMIT 2 ASC
HOTKEYS START METRICS 1 NET SLOTS 2 5 7; HOTKEYS STOP; HOTKEYS RESET
`);

/** Each ends its servers. */
export const ENDING_CASES = lines(`
SHUTDOWN NOSAVE NOW FORCE
SET k 1; SHUTDOWN SAVE NOSAVE; SHUTDOWN SAVE
`);
