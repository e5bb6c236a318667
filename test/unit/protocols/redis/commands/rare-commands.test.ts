// Commands and options that no comparison with Debian's redis-server reaches.
import { hash } from "node:crypto";
import type { Reply } from "../../../../../src/formats/resp/index";
import { RedisNode } from "../redis-node";
import { ask } from "./documents/stored-rows";

const DELIVERED = "XADD x 1 f a; XADD x 2 f b; XGROUP CREATE x g 0; XREADGROUP GROUP g c STREAMS x >";

test.each<[string, unknown]>([
  ["CLUSTER KEYSLOT {foo}bar", 12182],
  ["CLUSTER MYSHARDID", expect.stringMatching(/^[0-9a-f]{40}$/)],
  ["CLUSTER SAVECONFIG", "OK"],
  ["ASKING", "OK"],
  ["MODULE LIST", expect.arrayContaining([expect.arrayContaining(["name", "ReJSON"])])],
  ["MSET a \x03 b \x05 c \x0d; BITOP ONE d a b c; GET d", "\x0a"],
  ["ZADD y 1 a 2 b; ZADD z 5 b; ZUNION 2 y z AGGREGATE COUNT WEIGHTS 2 3 WITHSCORES", ["a", "2", "b", "5"]],
  ["DIGEST absent", null],
  ["INCREX k BYFLOAT 1.5", ["1.5", "1.5"]],
  ['JSON.SET k $ {"a":[1,22]}; JSON.DEBUG MEMORY k $.a', [6]],
  ["JSON.SET k $ [3,1.5]; JSON.NUMMULTBY k $[*] 3", "[9,4.5]"],
  ['JSON.SET k $ [{"a":1,"b":3},{"a":1,"b":2}]; JSON.ARRINDEX k $ {"b":2,"a":1}', [1]],
  ["JSON.SET k $ [0,1,2,3,4,5]; JSON.GET k $[::-2]", "[5,3,1]"],
  ["JSON.SET k $ [4,1,2,3,4,5]; JSON.ARRINDEX k . 4 -3 -1", 4],
  ["JSON.SET k $ [0,1,2,3,4,5]; JSON.ARRTRIM k $ -4 -2; JSON.CLEAR k $[0]; JSON.GET k", "[0,3,4]"],
  ['JSON.SET k $ [{"a":["]",[1]],"b":1},{"a":2,"b":2}]; JSON.GET k $[?(@.a==["]",[1]])].b', "[1]"],
  ['JSON.SET k $ {"a":1}; JSON.MSET k $.a 2 k $.x.y 1; JSON.GET k', '{"a":1}'],
  [`${DELIVERED}; XNACK x g FAIL IDS 1 1 RETRYCOUNT 7; XPENDING x g 1 1 1`, [["1-0", "", -1, 7]]],
  ["CONFIG SET acl-pubsub-default allchannels; ACL SETUSER u +publish; ACL DRYRUN u PUBLISH c m", "OK"],
  ["ACL SETUSER u on >a >b <a; AUTH u a", expect.stringMatching(/^WRONGPASS/)],
])("%j", (lines, expected) => {
  expect(ask(new RedisNode().connect(), lines).at(-1)).toEqual(expected);
});

test("JSON.MSET replaces a document of several rows, and then changes the new one", () => {
  const long = `"${"x".repeat(20_000)}"`;
  const changes = `k $.a[1] 2 k $ {"c":[${long},5],"d":${long}} k $.c[0] 7 k $.d 1`;
  const replies = ask(
    new RedisNode().connect(),
    `JSON.SET k $ {"a":[${long},1]}; JSON.MSET ${changes}; JSON.GET k`,
  );
  expect(replies).toEqual(["OK", "OK", '{"c":[7,5],"d":1}']);
});

test("a dump keeps the released entries of a stream, and their order", () => {
  const client = new RedisNode().connect();
  ask(client, `${DELIVERED}; XNACK x g FATAL IDS 1 2; XNACK x g SILENT IDS 1 1`);
  client.call("RESTORE", "y", 0, client.call("DUMP", "x") as string);
  expect(ask(client, "XINFO STREAM y FULL")).toEqual(ask(client, "XINFO STREAM x FULL"));
  const [[[, entries]]] = ask(client, "XREADGROUP GROUP g d CLAIM 9999 STREAMS y >") as [
    [[string, Reply[][]]],
  ];
  expect(entries.map(([id]) => id)).toEqual(["2-0", "1-0"]);
});

test("a group of time series names its reducer and its sources in RESP3", () => {
  const fill = "TS.ADD a 1 1 LABELS g x; TS.ADD b 1 2 LABELS g x; HELLO 3";
  const reply = ask(new RedisNode().connect(), `${fill}; TS.MRANGE - + FILTER g=x GROUPBY g REDUCE sum`).at(
    -1,
  );
  const parts = [new Map(), new Map([["reducers", ["sum"]]]), new Map([["sources", ["a", "b"]]]), [[1, 3]]];
  expect(reply).toEqual(new Map([["g=x", parts]]));
});

test.each(["AUTH u right", "HELLO 2 AUTH u right"])("%s waits after many wrong passwords", (login) => {
  const node = new RedisNode();
  const client = node.connect();
  ask(client, "ACL SETUSER u on >right +@all");
  for (let guess = 0; guess < 10; guess++) client.call("AUTH", "u", guess);
  client.send(login.split(" "), ["ACL", "WHOAMI"]);
  const afterMs = (ms: number): Reply[] => {
    node.advance(ms);
    node.kv.scheduler.pass(ms);
    node.turn();
    return client.taken();
  };
  expect([afterMs(0), afterMs(90), afterMs(20).at(-1)]).toEqual([[], [], "u"]);
});

test("many further scripts displace one of EVAL, but none of SCRIPT LOAD", () => {
  const client = new RedisNode().connect();
  const loaded = client.call("SCRIPT", "LOAD", "return 'kept'") as string;
  client.pipeline(...Array.from({ length: 5001 }, (_, at) => ["EVAL", `return ${at}`, 0]));
  expect(client.call("EVALSHA", hash("sha1", "return 0"), 0)).toMatch(/^NOSCRIPT/);
  expect(client.call("EVALSHA", loaded, 0)).toBe("kept");
});
