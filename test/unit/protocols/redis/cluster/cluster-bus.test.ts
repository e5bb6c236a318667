// Tests that messages, keyspace events and pauses reach the clients of every node, and the format in which they travel.
import { decodeBusMessage, encodeBusMessage } from "../../../../../src/database/facade/bus/bus-message";
import { Broadcasts } from "../../../../../src/database/facade/bus/broadcasts";
import type { AwaitedBatch } from "../../../../../src/database/kv/index";
import { KvNode } from "../../../database/kv/kv-node";
import { RedisCluster } from "../redis-cluster";

describe("the clients of every node", () => {
  test("get published messages once, in order", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const subscribers = [1, 2, 3].map((node) => cluster.connect(node));
    for (const client of subscribers) client.call("SUBSCRIBE", "news");
    const shard = cluster.connect(3);
    shard.call("SSUBSCRIBE", "news");
    const publisher = cluster.connect(2);
    expect(publisher.call("PUBLISH", "news", "a\r\nb\u0000\xff")).toBe(3);
    expect(publisher.call("PUBLISH", "news", "second")).toBe(3);
    expect(publisher.call("SPUBLISH", "news", "shard")).toBe(1);
    cluster.settle();
    for (const client of subscribers) {
      expect(client.taken()).toEqual([
        ["message", "news", "a\r\nb\u0000\xff"],
        ["message", "news", "second"],
      ]);
    }
    expect(shard.taken()).toEqual([["smessage", "news", "shard"]]);
    expect(publisher.call("CLUSTER", "INFO")).toMatch(/cluster_stats_messages_sent:3\r\n/);
  });

  test("get keyspace events when the change is committed, not before", () => {
    const cluster = new RedisCluster({ settings: { keyspaceEvents: 0 } });
    cluster.lead(1);
    const leader = cluster.connect(1);
    leader.call("CONFIG", "SET", "notify-keyspace-events", "KEA");
    const subscriber = cluster.connect(3);
    subscriber.call("PSUBSCRIBE", "__keyspace@0__:*");
    cluster.hosts.isolate(1);
    leader.send("SET", "key", 1);
    cluster.settle();
    expect(subscriber.taken()).toEqual([]);
    cluster.hosts.heal();
    cluster.pass(100);
    expect(subscriber.taken()).toEqual([["pmessage", "__keyspace@0__:*", "__keyspace@0__:key", "set"]]);
  });

  test("are held by CLIENT PAUSE until CLIENT UNPAUSE", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const administrator = cluster.connect(3);
    const client = cluster.connect(1);
    administrator.call("CLIENT", "PAUSE", 100_000, "WRITE");
    cluster.settle();
    expect(client.call("GET", "key")).toBeNull();
    client.send("SET", "key", 1);
    cluster.pass(500);
    expect(client.taken()).toEqual([]);
    administrator.call("CLIENT", "UNPAUSE");
    cluster.pass(100);
    expect(client.taken()).toEqual(["OK"]);
  });
});

describe("the format of messages", () => {
  test.each([
    [
      "01 01 00000002 6162 ff00",
      { kind: "published", to: "channel", channel: "ab", payload: Buffer.from([0xff, 0]) },
    ],
    ["01 02 00000001 61 78", { kind: "published", to: "shard", channel: "a", payload: Buffer.from("x") }],
    ["01 03 01 0000000000000102", { kind: "pause", holds: "all", durationMs: 258 }],
    ["01 03 00 0000000000000000", { kind: "pause", holds: "write", durationMs: 0 }],
    ["01 04", { kind: "unpause" }],
    [
      "01 05 0161 0162 0175 0172 0176 00",
      {
        kind: "users",
        changes: {
          previous: "a",
          version: "b",
          rows: new Map([
            ["u", "r"],
            ["v", undefined],
          ]),
        },
      },
    ],
    ["01 06 2b4f4b", { kind: "monitored", line: Buffer.from("+OK") }],
    ["01 07", { kind: "monitor" }],
    ["01 08", { kind: "scripts" }],
    ["01 10 0000000000000002 0000000000000135", { kind: "catchUp", node: 2, number: 309 }],
  ] as const)("does not change: %s", (hex, message) => {
    const bytes = Buffer.from(hex.replaceAll(" ", ""), "hex");
    expect(encodeBusMessage(message)).toEqual(bytes);
    expect(decodeBusMessage(bytes)).toEqual(message);
  });

  test("damaged messages and those of later versions are ignored", () => {
    for (const hex of ["", "01", "0201", "0105", "0105ff", "01f0", "0103ff", "0101ffffffff61", "01010000"]) {
      expect(decodeBusMessage(Buffer.from(hex, "hex"))).toBeUndefined();
    }
  });
});

test("messages that wait for a commit take limited memory, and are dropped if the commit fails", () => {
  const node = new KvNode();
  const sent: Buffer[] = [];
  const broadcasts = new Broadcasts(
    { broadcast: (message) => sent.push(message) && 0, tell: () => true, connectedNodes: [] },
    node.evaluator.scheduler,
  );
  const write = (): AwaitedBatch => {
    node.evaluator.beginLatest().put("\u0001key", "value");
    return { source: node.evaluator, sequence: node.evaluator.finish() };
  };
  const large = { kind: "monitored", line: Buffer.alloc(16 * 1024 * 1024 - 2) } as const;
  const awaited = write();
  for (let i = 0; i < 5; i++) broadcasts.send(large, awaited);
  expect(broadcasts.statistics.droppedTotal).toBe(1);
  expect(sent).toHaveLength(0);
  node.settle();
  expect(sent).toHaveLength(4);
  broadcasts.send({ ...large, line: Buffer.alloc(large.line.length + 1) });
  expect(broadcasts.statistics.droppedTotal).toBe(2);

  broadcasts.send(large, write());
  node.evaluator.leadership.following();
  node.settle();
  expect(sent).toHaveLength(4);
});
