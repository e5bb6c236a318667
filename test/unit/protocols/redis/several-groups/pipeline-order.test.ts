// The writes of a connection take effect in their order, although their groups have different leaders.
import { slotOfString } from "../../../../../src/base/primitives/index";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import type { Intercepted } from "../in-process-forwarding";
import { newShardedCluster } from "../redis-cluster";
import type { Words } from "./spanning-cases";

const [A, B, C] = [0, 1, 2].map((rest) =>
  Array.from({ length: 30 }, (_, at) => `key ${at}`).find((key) => slotOfString(key) % 3 === rest),
) as [string, string, string];

describe.each(["SET", "INCRBY"])("%s", (name) => {
  // The first write is the client's node's own or a forwarded one. Two writes wait for each other, and three share a transaction.
  test.each([
    [1, [A, B]],
    [3, [A, B]],
    [1, [A, C, B]],
    [3, [A, C, B]],
  ])("on node %i, of %j: the last write is not seen while the first cannot commit", (node, keys) => {
    const cluster = newShardedCluster();
    const [writer, reader] = [cluster.connect(node), cluster.connect(2)];
    cluster.hosts.isolate(1);
    writer.sendAll(...keys.map((key): Words => [name, key, 1]));
    cluster.pass(2 * TICK_MS);
    reader.send("GET", B);
    cluster.pass(2 * TICK_MS);
    expect(reader.taken()).not.toContain("1");
    cluster.hosts.heal();
    cluster.pass(6 * ELECTION_MS);
    expect(writer.taken()).toEqual(keys.map(() => (name === "SET" ? "OK" : 1)));
    expect(cluster.connect(2).call("MGET", ...keys)).toEqual(keys.map(() => "1"));
  });
});

test("a write and a message wait for an earlier write whose request is lost", () => {
  const cluster = newShardedCluster();
  const [writer, subscriber] = [cluster.connect(3), cluster.connect(3)];
  subscriber.call("SUBSCRIBE", "news");
  const held: Intercepted[] = [];
  cluster.forwarding.intercept = (message) => void held.push(message);
  writer.sendAll(["SET", A, 1], ["SET", C, 1], ["PUBLISH", "news", "written"]);
  cluster.pass(2 * TICK_MS);
  expect([cluster.connect(3).call("GET", C), subscriber.taken()]).toEqual([null, []]);
  cluster.forwarding.intercept = undefined;
  held[0]!.lose();
  cluster.pass(ELECTION_MS);
  expect(writer.taken()).toEqual(["OK", "OK", 1]);
  expect(subscriber.taken()).toEqual([["message", "news", "written"]]);
});

test("a read does not see what another client writes after it has seen a later write", () => {
  const cluster = newShardedCluster();
  const [client, other] = [cluster.connect(3), cluster.connect(3)];
  const held: Intercepted[] = [];
  cluster.forwarding.intercept = (message) => void held.push(message);
  client.sendAll(["GET", A], ["SET", C, 1]);
  cluster.pass(2 * TICK_MS);
  expect([held.length, other.call("GET", C)]).toEqual([1, null]);
});

test("a pipeline of SETs is one transaction that reads nothing", () => {
  const cluster = newShardedCluster();
  const { server, transactions } = cluster.node(2);
  const request = jest.spyOn(transactions, "request");
  const client = cluster.connect(2);
  const keys = Array.from({ length: 100 }, (_, at) => `key ${at % 60}`);
  client.sendAll(...keys.map((key, at): Words => ["SET", key, at]));
  cluster.pass(TICK_MS);
  expect(client.taken()).toEqual(keys.map(() => "OK"));
  expect(server.coordinator!.statistics.committed).toBe(1);
  expect(request.mock.calls.filter((call) => call[2].kind === "read")).toEqual([]);
  expect(client.call("MGET", "key 0", "key 59")).toEqual(["60", "59"]);
  expect(client.call("INFO", "commandstats")).toContain("cmdstat_set:calls=100,");
});

test("the transactions of three nodes take turns on the same keys", () => {
  const cluster = newShardedCluster();
  const clients = [1, 2, 3].map((node) => cluster.connect(node));
  for (let round = 0; round < 10; round++) {
    for (const client of clients) client.sendAll(["INCR", A], ["INCR", B], ["INCR", C]);
    cluster.pass(10 * TICK_MS);
  }
  expect(cluster.connect(1).call("MGET", A, B, C)).toEqual(["30", "30", "30"]);
  const transactions = [1, 2, 3].map((node) => cluster.node(node).server.coordinator!.statistics.committed);
  expect(transactions).toEqual([10, 10, 10]);
});

test("with --ordered-pipelines no, a write does not wait for one of another node", () => {
  const cluster = newShardedCluster({ settings: { ordersPipelines: false } });
  cluster.hosts.isolate(1);
  cluster.connect(3).sendAll(["SET", A, 1], ["SET", B, 1]);
  cluster.pass(2 * TICK_MS);
  expect(cluster.connect(2).call("GET", B)).toBe("1");
});
