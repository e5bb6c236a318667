// Libraries, scripts and users belong to no key. A change of them must hold for every shard when it is acknowledged.
import { slotOfString } from "../../../../../src/base/primitives/index";
import type { Reply } from "../../../../../src/formats/resp/index";
import { readAllUsers } from "../../../../../src/database/access/user-rows";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { newShardedCluster } from "../redis-cluster";
import type { ClusterClient, RedisCluster } from "../redis-cluster";
import { keepPrepared } from "./prepared-transactions";

const KEYS = [1, 2, 3].map((group) => {
  for (let i = 0; ; i++) if (slotOfString(`key${i}`) % 3 === group - 1) return `key${i}`;
});
const [A, B, C] = KEYS as [string, string, string];

function library(name: string, value: number): string {
  return `#!lua name=${name}\nredis.register_function('${name}', function() return ${value} end)`;
}

/** The last reply of each client. */
function lastReplies(cluster: RedisCluster, clients: readonly ClusterClient[]): (Reply | undefined)[] {
  cluster.pass(2 * ELECTION_MS);
  return clients.map((client) => client.taken().at(-1));
}

describe("a change that is acknowledged, but not finished in the groups", () => {
  const DIGEST = "59b6ab2fbe0ee4b25733de0f62e6cda4899ef8e9";
  const cases: readonly [name: string, change: string[], uses: string[][], expected: unknown][] = [
    ["SCRIPT LOAD", ["SCRIPT", "LOAD", "return 7"], KEYS.map((key) => ["EVALSHA", DIGEST, "1", key]), 7],
    ["SCRIPT EXISTS", ["SCRIPT", "LOAD", "return 7"], [["SCRIPT", "EXISTS", DIGEST]], [1]],
    [
      "FUNCTION LOAD",
      ["FUNCTION", "LOAD", library("new", 1)],
      KEYS.map((key) => ["FCALL", "new", "1", key]),
      1,
    ],
    [
      "REPLACE",
      ["FUNCTION", "LOAD", "REPLACE", library("old", 2)],
      [...KEYS.map((key) => ["FCALL", "old", "1", key]), ["FCALL", "old", "0"], ["FCALL", "old", "2", B, C]],
      2,
    ],
    ["FUNCTION DELETE", ["FUNCTION", "DELETE", "old"], [["FCALL", "old", "1", C]], "ERR Function not found"],
    ["FUNCTION FLUSH", ["FUNCTION", "FLUSH"], [["FUNCTION", "LIST"]], []],
  ];
  test.each(cases)("counts for the next command: %s", (_name, change, uses, expected) => {
    const cluster = newShardedCluster();
    const client = cluster.connect(2);
    expect(client.call("FUNCTION", "LOAD", library("old", 1))).toBe("old");
    for (const key of KEYS) expect(client.call("FCALL", "old", 1, key)).toBe(1);
    const finish = keepPrepared(cluster, "commit");
    expect(client.call(...change)).not.toMatch(/^(ERR|UNKNOWN|TRYAGAIN)/);
    const users = uses.map((words) => {
      const user = cluster.connect(3);
      user.send(...words);
      return user;
    });
    cluster.pass(5 * TICK_MS);
    finish();
    expect(lastReplies(cluster, users)).toEqual(uses.map(() => expected));
  });
});

test("a function that names no keys does not write with a library that was replaced before its first read", () => {
  const cluster = newShardedCluster();
  const stamp = (value: number): string =>
    `#!lua name=s\nredis.register_function('stamp', function(_, keys)
      for _, key in ipairs(keys) do redis.call('APPEND', key, '${value}') end return ${value} end)`;
  const [caller, loader] = [cluster.connect(1), cluster.connect(2)];
  loader.call("FUNCTION", "LOAD", stamp(1));
  const { transactions } = cluster.node(1);
  const request = transactions.request.bind(transactions);
  const held: (() => void)[] = [];
  transactions.request = (node, group, message, done): void => {
    const send = (): void => request(node, group, message, done);
    if (message.kind === "read" && message.keys.length > 0) held.push(send);
    else send();
  };
  caller.send("FCALL", "stamp", 0, B, C);
  cluster.pass(TICK_MS);
  expect([held.length > 0, loader.call("FUNCTION", "LOAD", "REPLACE", stamp(2))]).toEqual([true, "s"]);
  expect(loader.call("GET", B)).toBe(null);
  transactions.request = request;
  for (const send of held) send();
  expect([lastReplies(cluster, [caller]), loader.call("MGET", B, C)]).toEqual([[2], ["2", "2"]]);
});

test("of two libraries with one name that are loaded at once, one is refused", () => {
  const cluster = newShardedCluster();
  const clients = [1, 2, 3].map((node) => cluster.connect(node));
  clients.forEach((client, at) => client.send("FUNCTION", "LOAD", library("same", at)));
  const replies = lastReplies(cluster, clients);
  expect(replies.filter((reply) => reply === "ERR Library 'same' already exists")).toHaveLength(2);
  const winner = replies.indexOf("same");
  for (const key of KEYS) expect(clients[0]!.call("FCALL", "same", 1, key)).toBe(winner);
});

test("libraries that are loaded at once are all known in every group", () => {
  const cluster = newShardedCluster();
  const clients = [1, 2, 3].map((node) => cluster.connect(node));
  clients.forEach((client, at) => {
    client.sendAll(
      ["FUNCTION", "LOAD", library(`f${at}`, at)],
      ...KEYS.map((key) => ["FCALL", `f${at}`, 1, key]),
    );
  });
  expect(lastReplies(cluster, clients)).toEqual([0, 1, 2]);
  for (const at of [0, 1, 2])
    for (const key of KEYS) expect(clients[0]!.call("FCALL", `f${at}`, 1, key)).toBe(at);
});

test("a user that EXEC changes together with keys of other groups is stored in group 1", () => {
  const cluster = newShardedCluster();
  const clients = [1, 2, 3].map((node) => cluster.connect(node));
  expect(clients[0]!.call("ACL", "SETUSER", "first")).toBe("OK");
  [[A, B], [B], [C, A]].forEach((keys, at) => {
    const writes = keys.map((key) => ["SET", key, at]);
    clients[at]!.sendAll(["MULTI"], ...writes, ["ACL", "SETUSER", "shared", `~${at}`], ["EXEC"]);
  });
  for (const reply of lastReplies(cluster, clients)) expect(reply).toContain("OK");
  for (const { host } of cluster.nodes.values()) {
    expect([...readAllUsers(host.storage, 1).keys()].sort()).toEqual(["default", "first", "shared"]);
    expect(readAllUsers(host.storage, 2).size).toBe(0);
  }
  for (const client of clients) {
    const rules = client.call("ACL", "GETUSER", "shared") as string[];
    expect(rules[rules.indexOf("keys") + 1]!.split(" ").sort()).toEqual(["~0", "~1", "~2"]);
  }
});
