// Fields and members of more than 64 KiB. Most tests run a list of commands twice, with short names and with long ones, and
// expect the same replies.
import type { Reply } from "../../../../../../src/formats/resp/index";
import { Space, nameSubKey } from "../../../../../../src/storage/engine/index";
import { RedisNode } from "../../redis-node";
import type { CommandClient, RedisNodeOptions } from "../../redis-node";

const MIB = 1024 * 1024;
const PADDING = "@".repeat(70_000);
/** Gives the collections rows of their own in both runs. */
const FILLERS = Array.from({ length: 130 }, (_, at) => `f${at}`);

/** "@a" stands for a name. All long names have the same first 70,000 bytes. */
const CASES: Readonly<Record<string, string>> = {
  hashes: `HSET h @a 1 @b 2 @a 3; HSETNX h @a 9; HSETNX h @c 9; HMSET h @d 4; HINCRBY h @a 4; HINCRBYFLOAT h @e 1.5; HGET h @a;
    HMGET h @b @z x; HEXISTS h @b; HSTRLEN h @e; HLEN h; HDEL h @b @z; ~HGETALL h; ~HKEYS h; ~HVALS h; ~HSCAN h 0 COUNT 999;
    HSET g @a 1; HRANDFIELD g; HRANDFIELD g -2 WITHVALUES; HRANDFIELD g 2 WITHVALUES; HDEL g @a; EXISTS g`,
  sets: `SADD s @a @b @c @a; SADD s @a; SADD t @b @d x; SISMEMBER s @a; SMISMEMBER s @b @z; SMOVE s t @c; SREM s @a @z;
    SCARD s; ~SMEMBERS s; ~SSCAN s 0 MATCH *b COUNT 999; ~SINTER s t; ~SUNION s t; ~SDIFF t s; SINTERCARD 2 s t;
    SDIFFSTORE u t s; SUNIONSTORE v s t; SINTERSTORE w s t; SORT u ALPHA; SORT v ALPHA; SRANDMEMBER w; SRANDMEMBER w -2;
    SRANDMEMBER w 2; SPOP w; EXISTS w; ~SPOP t 2000; SADD s @e @f; ~SPOP s 999`,
  "sorted sets": `ZADD z 1 @c 1 @a 1 @b 2 @d 0 @e; ZADD z GT CH 3 @e; ZINCRBY z 0.5 @d; ZSCORE z @d; ZMSCORE z @a @z; ZRANK z @b;
    ZREVRANK z @b; ZRANGE z 0 -1 WITHSCORES; ~ZSCAN z 0 COUNT 999; ZRANGESTORE y z 1 1 BYSCORE; ZRANGE y (@a [@c BYLEX;
    ZLEXCOUNT y [@b +; SADD s @a @x; ZINTER 2 z s WITHSCORES; ZINTER 2 s y; ZUNIONSTORE x 2 y s; ZDIFF 2 x y; ZRANGE x 0 -1;
    ZREMRANGEBYLEX y [@a [@a; ZREM y @b @z; ZRANDMEMBER y; ZRANDMEMBER y -2 WITHSCORES; ZPOPMIN y; EXISTS y; ZPOPMAX z;
    ZREMRANGEBYSCORE z 2 3; ZSCORE z @d; ZREMRANGEBYRANK z 0 130; ZSCORE z @c; BZPOPMIN z 0; ZMPOP 1 z MAX; EXISTS z`,
  places: `GEOADD g 13.36 38.11 @a 15.08 37.5 @b; GEODIST g @a @b; GEOPOS g @a; GEOHASH g @b;
    GEOSEARCH g FROMMEMBER @a BYRADIUS 200 km ASC; GEOSEARCHSTORE d g FROMMEMBER @b BYRADIUS 1 km; ZRANGE d 0 -1`,
  streams: `XADD x 1-1 @a 1 @b 2; XGROUP CREATE x @g 0; XREADGROUP GROUP @g @c STREAMS x >; XPENDING x @g; XRANGE x - +`,
  "whole keys": `HSET h @a 1; SADD s @a; ZADD z 5 @a; COPY h h2; RENAME s s2; MOVE z 1; HGET h2 @a; SISMEMBER s2 @a; SELECT 1;
    ZSCORE z @a; OBJECT ENCODING z; SELECT 0`,
  "scripts and transactions": `RPUSH q @a; EVAL return(redis.call('ZADD',KEYS[2],1,redis.call('LPOP',KEYS[1]))) 2 q z;
    EVAL return(redis.call('ZRANGE',KEYS[1],-1,-1)) 1 z; MULTI; ZREM z @a; HSET h @a 1; HGET h @a; EXEC`,
};

/** The reply without the padding. A command with "~" has no fixed order. */
function shown(reply: Reply, isUnordered: boolean): unknown {
  const plain = JSON.parse(JSON.stringify([reply]).replaceAll(PADDING, "")) as unknown[];
  return isUnordered ? plain.flat(3).sort() : plain;
}

function repliesOf(client: CommandClient, commands: string, padding: string): unknown[] {
  client.call("HSET", "h", ...FILLERS.flatMap((name) => [name, name]));
  client.call("SADD", "s", ...FILLERS);
  client.call("ZADD", "z", ...FILLERS.flatMap((name) => [-1, name]));
  return commands.split(/;\s+/).map((command) => {
    const words = command.replace("~", "").split(" ");
    const reply = client.call(...words.map((word) => word.replace("@", `${padding}@`)));
    expect([command, reply]).not.toEqual([command, expect.stringMatching(/^(ERR|WRONGTYPE)/)]);
    return [command, shown(reply, command.startsWith("~"))];
  });
}

function digestOf(client: CommandClient, key: string): unknown {
  return client.call("DEBUG", "DIGEST-VALUE", key);
}

function expectRestorable(client: CommandClient, key: string): void {
  expect(client.call("RESTORE", "restored", 0, String(client.call("DUMP", key)), "REPLACE")).toBe("OK");
  expect(digestOf(client, "restored")).toEqual(digestOf(client, key));
  client.call("DEL", "restored");
}

describe.each<[string, RedisNodeOptions]>([
  ["in memory", {}],
  ["on disk", { hotRowsBytes: 0 }],
])("long names %s", (_, options) => {
  test.each(Object.entries(CASES))("behave like short ones in %s", (_name, commands) => {
    const node = new RedisNode(options);
    let reads = 0;
    if (options.hotRowsBytes === 0) node.isInMemory = () => reads++ % 5 !== 0;
    const client = node.connect();
    expect(repliesOf(client, commands, PADDING)).toEqual(repliesOf(new RedisNode().connect(), commands, ""));
    for (const key of client.call("KEYS", "*") as string[]) if (key !== "x") expectRestorable(client, key);
  });
});

test("a short name with the bytes of a long name's sub-key is another name", () => {
  const client = new RedisNode().connect();
  const lookalike = nameSubKey(PADDING).slice(4);
  expect(client.call("HSET", "h", PADDING, "long", lookalike, "short")).toBe(2);
  expect(client.call("HMGET", "h", PADDING, lookalike)).toEqual(["long", "short"]);
  expect((client.call("HKEYS", "h") as string[]).map(({ length }) => length).sort((a, b) => a - b)).toEqual([
    97, 70_000,
  ]);
});

test("SPOP empties a large set of short and long members, and returns each once", () => {
  const client = new RedisNode().connect();
  const members = Array.from({ length: 700 }, (_, at) => (at % 100 === 0 ? PADDING : "") + at);
  client.call("SADD", "s", ...members);
  const popped = members.map(() => client.call("SPOP", "s"));
  expect(shown(popped, true)).toEqual(shown(members, true));
});

test("a node of a sorted set may be longer than a row, and leaves no part behind", () => {
  const node = new RedisNode();
  const client = node.connect();
  const parts = (): number =>
    node.rows(String.fromCharCode(Space.element)).filter((row) => row.endsWith("\x01\0\0\0\x01")).length;
  expect(client.call("ZADD", "z", 1, "a", 1, "b", 2, "x".repeat(16 * MIB))).toBe(3);
  node.turn();
  expect(parts()).toBe(1);
  expect(client.call("ZREMRANGEBYRANK", "z", 2, 2)).toBe(1);
  node.turn();
  expect(parts()).toBe(0);
});

test("one command adds more than 16 MiB of long members", () => {
  const client = new RedisNode().connect();
  const members = Array.from({ length: 250 }, (_, at) => at + PADDING);
  expect(client.call("SADD", "s", ...members)).toBe(250);
  expect(client.call("HSET", "h", ...members.flatMap((member) => [member, 1]))).toBe(250);
});

test("a group or a consumer whose name does not fit into a row is refused without any effect", () => {
  const client = new RedisNode().connect();
  const name = "n".repeat(200_000);
  client.pipeline(["XADD", "x", "1-1", name, name], ["XGROUP", "CREATE", "x", "g", 0]);
  const digest = digestOf(client, "x");
  const replies = client.pipeline(
    ["XGROUP", "CREATE", "x", name, 0],
    ["XGROUP", "CREATECONSUMER", "x", "g", name],
    ["XREADGROUP", "GROUP", "g", name, "STREAMS", "x", ">"],
  );
  expect(replies).toEqual(Array(3).fill(expect.stringMatching(/^ERR .*Nothing was changed/)));
  expect([digestOf(client, "x"), client.call("XLEN", "x")]).toEqual([digest, 1]);
});
