// The commands and options that are newer than Debian's redis-server, apart from those for fields that expire.
// test/long/current-servers.test.ts compares them with Redis 8 and Valkey 9.
import type { Reply } from "../../../../../src/formats/resp/index";
import { RedisNode } from "../redis-node";
import type { CommandClient } from "../redis-node";

const LONG = "x".repeat(2 << 20);

function ask(client: CommandClient, lines: string): Reply[] {
  return lines.split("; ").map((line) => client.call(...line.split(" ")));
}

test("SET with IFEQ replaces only the expected value, also a long one with a gap", () => {
  const client = new RedisNode().connect();
  expect(
    ask(client, "SET k 1 IFEQ 0; SET k 1; SET k 2 IFEQ 0; SET k 2 IFEQ 1 GET; SET k 3 IFEQ 1 GET; GET k"),
  ).toEqual([null, "OK", null, "1", "2", "2"]);
  client.call("SETRANGE", "gap", 200_000, "end");
  const expecting = (end: string): Reply =>
    client.call("SET", "gap", "new", "IFEQ", "\0".repeat(200_000) + end);
  expect([expecting("enD"), expecting("end"), client.call("GET", "gap")]).toEqual([null, "OK", "new"]);
});

test("MSETEX sets all its keys or none, with one time or with their own", () => {
  const client = new RedisNode().connect();
  expect(client.call("MSETEX", 2, "a", "1", "long", LONG, "PX", 500)).toBe(1);
  expect(ask(client, "MSETEX 2 a 2 b 2 NX; MSETEX 2 a 2 b 2 XX; MGET a b; PTTL long")).toEqual([
    0,
    0,
    ["1", null],
    500,
  ]);
  expect(client.call("MSETEX", 3, "a", LONG, "b", "3", "long", "3", "KEEPTTL")).toBe(1);
  expect(ask(client, "PTTL a; PTTL b; PTTL long; MSETEX 1 a 4; PTTL a")).toEqual([500, -1, 500, 1, -1]);
  expect(ask(client, "COMMAND GETKEYS MSETEX 2 a 1 b 2 EX 1")).toEqual([["a", "b"]]);
});

test("XREAD with + returns the last entry, or waits for the first", () => {
  const node = new RedisNode();
  const [client, waiter] = [node.connect(), node.connect()];
  waiter.send(["XREAD", "BLOCK", 0, "STREAMS", "x", "+"]);
  node.turn();
  ask(client, "XADD x 1-1 a 1; XADD x 2-1 a 2; XADD x 3-1 a 3; XDEL x 3-1");
  expect(waiter.taken()).toEqual([[["x", [["1-1", ["a", "1"]]]]]]);
  expect(ask(client, "XREAD STREAMS y x + +")).toEqual([[["x", [["2-1", ["a", "2"]]]]]]);
});

test("CLIENT KILL with MAXAGE spares younger clients", () => {
  const node = new RedisNode();
  node.connect().call("PING");
  node.advance(10_000);
  node.connect().call("PING");
  expect(ask(node.connect(), "CLIENT KILL MAXAGE 11; CLIENT KILL MAXAGE 10")).toEqual([0, 1]);
});

test("CLUSTER SLOT-STATS counts live keys", () => {
  const node = new RedisNode();
  const client = node.connect();
  ask(client, "MSET {foo}a 1 {foo}b 1 bar 1; SET {bar}gone 1 PX 5");
  node.advance(5);
  const slot = (number: number, keys: number): Reply => [number, ["key-count", keys]];
  expect(
    ask(client, "CLUSTER SLOT-STATS ORDERBY KEY-COUNT LIMIT 3; CLUSTER SLOT-STATS SLOTSRANGE 5060 5061"),
  ).toEqual([
    [slot(12_182, 2), slot(5061, 1), slot(0, 0)],
    [slot(5060, 0), slot(5061, 1)],
  ]);
});
