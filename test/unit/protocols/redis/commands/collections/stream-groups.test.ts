// Tests consumer groups with many pending entries, their rows, and the clients that wait for entries of a group. The
// differential tests in test/compat/ cover the replies of small groups.
import { SeededRandom, bytesOf } from "../../../../../../src/base/primitives/index";
import { groupsOf } from "../../../../../../src/protocols/redis/commands/streams/groups/group-view";
import type { Delivery } from "../../../../../../src/protocols/redis/commands/streams/groups/pending-entries";
import { StreamBuilder } from "../../../../../../src/protocols/redis/commands/streams/stream-builder";
import type { RestoredGroup } from "../../../../../../src/protocols/redis/commands/streams/stream-builder";
import { StreamView, idOfEntry } from "../../../../../../src/protocols/redis/commands/streams/stream-view";
import { ID_BYTES } from "../../../../../../src/protocols/redis/commands/streams/stream-ids";
import type { Reply } from "../../../../../../src/formats/resp/index";
import {
  Space,
  ValueType,
  elementPrefix,
  unpackStrings,
  versionBytes,
} from "../../../../../../src/storage/engine/index";
import { RedisCluster } from "../../redis-cluster";
import { RedisNode } from "../../redis-node";
import type { CommandClient } from "../../redis-node";

const ELEMENTS = String.fromCharCode(Space.element);

function fill(client: CommandClient, from: number, to: number): void {
  const ids = Array.from({ length: to - from }, (_, i) => `${from + i}-0`);
  client.pipeline(...ids.map((id) => ["XADD", "s", id, "f", "v"]));
}

/** The ids in a reply of XREADGROUP for one stream. */
function idsIn(reply: Reply): string[] {
  return reply === null ? [] : (reply as [string, [string][]][])[0]![1].map(([id]) => id);
}

test("thousands of pending entries are found by id and by consumer, whether or not their rows are in memory", () => {
  const random = new SeededRandom(3);
  const node = new RedisNode({ hotRowsBytes: 20_000 });
  node.isInMemory = () => random.chance(0.8);
  const client = node.connect();
  fill(client, 1, 2501);
  client.call("XGROUP", "CREATE", "s", "g", 0);
  const owners = new Map<string, string>();
  const consumers = ["a", "b", "c"];
  for (let round = 0; round < 120; round++) {
    const consumer = random.pick(consumers);
    const held = [...owners.keys()];
    switch (random.below(4)) {
      case 0:
      case 1: {
        const read = client.call(
          "XREADGROUP",
          "GROUP",
          "g",
          consumer,
          "COUNT",
          random.between(1, 80),
          "STREAMS",
          "s",
          ">",
        );
        for (const id of idsIn(read)) owners.set(id, consumer);
        break;
      }
      case 2: {
        const done = random.shuffle(held).slice(0, random.below(30));
        if (done.length === 0) break;
        expect(client.call("XACK", "s", "g", ...done, "9999-0")).toBe(done.length);
        for (const id of done) owners.delete(id);
        break;
      }
      default: {
        const taken = random.shuffle(held).slice(0, random.below(30));
        if (taken.length === 0) break;
        expect(client.call("XCLAIM", "s", "g", consumer, 0, ...taken, "JUSTID")).toEqual(taken);
        for (const id of taken) owners.set(id, consumer);
      }
    }
  }
  const inOrder = [...owners.keys()].sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10));
  expect(inOrder.length).toBeGreaterThan(500);
  const counts = consumers.map((name) => [
    name,
    String([...owners.values()].filter((each) => each === name).length),
  ]);
  expect(client.call("XPENDING", "s", "g")).toEqual([inOrder.length, inOrder[0], inOrder.at(-1), counts]);
  const all = client.call("XPENDING", "s", "g", "-", "+", 9999) as [string, string][];
  expect(all.map(([id, owner]) => [id, owner])).toEqual(inOrder.map((id) => [id, owners.get(id)]));
  const ofB = inOrder.filter((id) => owners.get(id) === "b");
  expect(idsIn(client.call("XREADGROUP", "GROUP", "g", "b", "STREAMS", "s", 0))).toEqual(ofB);
  expect(client.call("XGROUP", "DELCONSUMER", "s", "g", "b")).toBe(ofB.length);
  expect((client.call("XPENDING", "s", "g") as Reply[])[0]).toBe(inOrder.length - ofB.length);
});

test("the rows of a group have the documented format, and go with it", () => {
  const node = new RedisNode();
  node.advance(Date.UTC(2026, 0, 1) - node.kv.clock.wall);
  const client = node.connect();
  client.call("XGROUP", "CREATE", "s", "g", "$", "MKSTREAM");
  client.pipeline(["XADD", "s", "7-1", "f", "v"], ["XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">"]);
  node.turn();
  const now = node.kv.clock.wall.toString(16).padStart(12, "0");
  const { keys, values } = node.page(ELEMENTS);
  const prefixBytes = 15 + 1 + 8;
  const rows = keys.map((key, at) =>
    [key.slice(prefixBytes), values[at]!].map((text) => bytesOf(text).toString("hex")),
  );
  const [id, zero] = ["00000000000000070000000000000001", "00000000"];
  expect(rows).toEqual([
    ["0100000000", "0000"],
    ["0267", zero + id + "0000000000000001" + "00000001" + "01010000000202"],
    [`03${zero}01${zero}`, "000100000001" + zero],
    [`03${zero}0100000001`, `1c01${id}${zero}${now}01` + `1502${zero}${id}`],
    [`03${zero}0263`, zero + now + now],
    [`03${zero}03${zero}`, "63"],
  ]);
  expect(client.pipeline(["XGROUP", "DESTROY", "s", "g"], ["XGROUP", "CREATE", "s", "g", 0])).toEqual([
    1,
    "OK",
  ]);
  node.turn();
  expect(client.call("XPENDING", "s", "g")).toEqual([0, null, null, null]);
  expect(node.rows(ELEMENTS).length).toBe(2);
});

test.each([3, 40])("a group with %i consumers leaves no row", (consumers) => {
  const node = new RedisNode();
  const client = node.connect();
  fill(client, 1, 200);
  node.turn();
  const before = node.rows(ELEMENTS);
  client.call("XGROUP", "CREATE", "s", "g", 0);
  const reads = Array.from({ length: consumers }, (_, at) => [
    "XREADGROUP",
    "GROUP",
    "g",
    `c${at}`,
    "COUNT",
    15,
    "STREAMS",
    "s",
    ">",
  ]);
  expect(
    client
      .pipeline(...reads, ["XGROUP", "DELCONSUMER", "s", "g", "c1"], ["XGROUP", "DESTROY", "s", "g"])
      .at(-1),
  ).toBe(1);
  node.turn();
  expect(node.rows(ELEMENTS)).toEqual(before);
});

describe("the names of groups and consumers", () => {
  const namesIn = (reply: Reply | undefined): unknown[] => (reply as Reply[][]).map((fields) => fields[1]);

  test("are scanned once, and again only after one was added", () => {
    const node = new RedisNode();
    const client = node.connect();
    client.pipeline(
      ["XGROUP", "CREATE", "s", "g", 0, "MKSTREAM"],
      ["XGROUP", "CREATE", "s", "h", 0],
      ["XGROUP", "CREATECONSUMER", "s", "g", "c"],
    );
    client.call("XINFO", "GROUPS", "s");
    const scan = jest.spyOn(node.kv.storage, "scan");
    client.pipeline(
      ["XADD", "s", "1-1", "f", "v"],
      ["XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">"],
      ["XGROUP", "DESTROY", "s", "h"],
    );
    expect(client.call("XINFO", "GROUPS", "s")).toEqual([
      ["name", "g", "consumers", 1, "pending", 1, "last-delivered-id", "1-1", "entries-read", 1, "lag", 0],
    ]);
    expect(scan).not.toHaveBeenCalled();
    client.pipeline(["XGROUP", "CREATE", "s", "a", 0], ["XGROUP", "CREATECONSUMER", "s", "g", "b"]);
    expect(namesIn(client.call("XINFO", "GROUPS", "s"))).toEqual(["a", "g"]);
    expect(namesIn(client.call("XINFO", "CONSUMERS", "s", "g"))).toEqual(["b", "c"]);
  });

  test("are not learned from changes that are not committed", () => {
    const node = new RedisNode();
    const [writer, reader] = [node.connect(), node.connect()];
    writer.pipeline(["XGROUP", "CREATE", "s", "g", 0, "MKSTREAM"], ["XGROUP", "CREATE", "s", "h", 0]);
    writer.send(["XGROUP", "DESTROY", "s", "h"], ["XINFO", "GROUPS", "s"]);
    expect(namesIn(reader.call("XINFO", "GROUPS", "s"))).toEqual(["g", "h"]);
    node.turn();
    expect(namesIn(writer.taken()[1])).toEqual(["g"]);
    expect(namesIn(reader.call("XINFO", "GROUPS", "s"))).toEqual(["g"]);
  });
});

test("a stream that is read with its groups and built again is the same stream", () => {
  const node = new RedisNode();
  const client = node.connect();
  fill(client, 1, 400);
  for (const group of ["g", "h"]) client.call("XGROUP", "CREATE", "s", group, 0);
  client.call("XREADGROUP", "GROUP", "g", "a", "COUNT", 150, "STREAMS", "s", ">");
  client.call("XREADGROUP", "GROUP", "g", "b", "COUNT", 50, "STREAMS", "s", ">");
  client.call("XCLAIM", "s", "g", "b", 0, "3-0", "5-0");
  client.call("XDEL", "s", "9-0");
  node.turn();

  const session = node.kv.evaluator.beginLatest();
  const header = session.header(0, "s");
  if (header === null || typeof header === "symbol") throw new Error("the stream is in memory");
  const stored = { database: 0, key: "s", header };
  const stream = new StreamView(session, stored);
  const version = session.newVersion();
  const builder = new StreamBuilder(
    session,
    elementPrefix(0, "t", versionBytes(version.versionMs, version.versionCounter)),
  );
  const entries = stream.slice(0, stream.length) as string[];
  for (const entry of entries)
    expect(builder.add(idOfEntry(entry), unpackStrings(entry.slice(ID_BYTES)))).toBe(true);
  expect(builder.add(idOfEntry(entries[0]!), ["f", "v"])).toBe(false);
  const groups = [...finished(groupsOf(session, stored))];
  for (const group of groups) {
    const consumers: { name: string; seenMs: number; activeMs: number; number: number }[] = [];
    finished(group.eachConsumer((consumer) => void consumers.push(consumer)));
    const pending = (group.pending.slice(0, group.pending.length) as Delivery[]).map((delivery) => ({
      ...delivery,
      consumer: consumers.findIndex(({ number }) => number === delivery.consumer),
    }));
    const { name, lastId, entriesRead } = group;
    finished(builder.addGroup({ name, lastId, entriesRead, consumers, pending } satisfies RestoredGroup));
  }
  const { length } = builder;
  session.putHeader(0, "t", {
    type: ValueType.stream,
    expiryMs: 0,
    ...version,
    length,
    ...builder.finish(stream.facts),
  });
  node.kv.evaluator.finish();

  const [digest, same] = client.call("DEBUG", "DIGEST-VALUE", "s", "t") as string[];
  expect(digest).toBe(same);
  expect(client.call("XINFO", "STREAM", "t", "FULL")).toEqual(client.call("XINFO", "STREAM", "s", "FULL"));
  client.call("XACK", "t", "g", "3-0");
  expect((client.call("DEBUG", "DIGEST-VALUE", "t") as string[])[0]).not.toBe(digest);
  expect(idsIn(client.call("XREADGROUP", "GROUP", "g", "a", "COUNT", 1, "STREAMS", "t", ">"))).toEqual([
    "201-0",
  ]);
  expect(client.pipeline(["XGROUP", "CREATE", "t", "i", 0], ["COPY", "t", "u"])).toEqual(["OK", 1]);
  const digests = client.call("DEBUG", "DIGEST-VALUE", "t", "u") as string[];
  expect(digests[0]).toBe(digests[1]);
});

/** Runs steps that need no loads. */
function finished<T>(steps: Generator<unknown, T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

describe("clients that wait for entries of a group", () => {
  const read = (consumer: string, ...options: string[]): string[] => {
    return ["XREADGROUP", "GROUP", "g", consumer, ...options, "BLOCK", "0", "STREAMS", "s", ">"];
  };
  const entry = (id: string): Reply => [["s", [[id, ["f", "v"]]]]];

  test("share the entries in the order of their waiting, and other groups get all of them", () => {
    const node = new RedisNode();
    const writer = node.connect();
    writer.pipeline(["XGROUP", "CREATE", "s", "g", 0, "MKSTREAM"], ["XGROUP", "CREATE", "s", "h", 0]);
    const waiting = [read("a", "COUNT", "1"), read("b", "COUNT", "1"), read("c")].map((words) => {
      const client = node.connect();
      client.send(words);
      node.turn();
      return client;
    });
    const other = node.connect();
    other.send(["XREADGROUP", "GROUP", "h", "x", "BLOCK", 0, "STREAMS", "s", ">"]);
    writer.call("XADD", "s", "1-0", "f", "v");
    expect(waiting.map((client) => client.taken())).toEqual([[entry("1-0")], [], []]);
    expect(other.taken()).toEqual([entry("1-0")]);
    fill(writer, 2, 4);
    expect(waiting.map((client) => client.taken())).toEqual([[], [entry("2-0")], [entry("3-0")]]);
    expect(node.kv.evaluator.keyWaits.isEmpty).toBe(true);
  });

  test("thousands of them cost little, because one finds out for all that there is nothing more", () => {
    const node = new RedisNode({ limits: { maxClients: 5000 } });
    const writer = node.connect();
    writer.call("XGROUP", "CREATE", "s", "g", 0, "MKSTREAM");
    const clients = Array.from({ length: 2000 }, () => node.connect());
    for (const client of clients) client.send(read("a"));
    node.turn();
    const before = node.server.table.byFullName("xreadgroup")!.callsTotal;
    fill(writer, 1, 11);
    expect(clients.map((client) => client.taken().length).reduce((sum, count) => sum + count)).toBe(10);
    expect(node.server.table.byFullName("xreadgroup")!.callsTotal - before).toBe(10);
    writer.call("DEL", "s");
    expect(clients.at(-1)!.taken()).toEqual(["UNBLOCKED the stream key no longer exists"]);
  });

  test("get an error on every node when the group or the stream is gone", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const writer = cluster.connect(1);
    const waiting = (): ReturnType<RedisCluster["connect"]>[] =>
      [1, 2].map((id) => {
        const client = cluster.connect(id);
        client.send(...read("a"));
        for (let i = 0; i < 3; i++) cluster.settle();
        return client;
      });
    for (const [end, error] of [
      [
        ["XGROUP", "DESTROY", "s", "g"],
        "NOGROUP the consumer group this client was blocked on no longer exists",
      ],
      [["DEL", "s"], "UNBLOCKED the stream key no longer exists"],
    ] as const) {
      writer.call("XGROUP", "CREATE", "s", "g", 0, "MKSTREAM");
      const clients = waiting();
      writer.call(...end);
      cluster.pass(300);
      for (const client of clients) expect(client.taken()).toEqual([error]);
    }
  });
});

test("XGROUP SETID takes - and +, and XGROUP CREATE does not", () => {
  const client = new RedisNode().connect();
  const read = (): unknown => client.call("XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">");
  client.call("XADD", "s", "1-1", "f", "v");
  expect(client.call("XGROUP", "CREATE", "s", "g", "-")).toMatch(/^ERR Invalid stream ID/);
  client.call("XGROUP", "CREATE", "s", "g", "$");
  expect(client.call("XGROUP", "SETID", "s", "g", "-")).toBe("OK");
  expect(read()).toEqual([["s", [["1-1", ["f", "v"]]]]]);
  expect(client.call("XGROUP", "SETID", "s", "g", "+")).toBe("OK");
  client.call("XADD", "s", "2-1", "f", "v");
  expect(read()).toBeNull();
});

test.each([
  ["XPENDING x g - + 10 c d e f", "syntax error"],
  ["XPENDING x g IDLE 0 - + 10 c d", "syntax error"],
  ["XGROUP CREATE x h 0 ENTRIESREAD 1 ENTRIESREAD 1", "wrong number of arguments"],
  ["XGROUP SETID x g 0 ENTRIESREAD 1 ENTRIESREAD 1", "wrong number of arguments"],
])("%s has too many words", (command, error) => {
  const client = new RedisNode().connect();
  client.call("XGROUP", "CREATE", "x", "g", 0, "MKSTREAM");
  expect(client.call(...command.split(" "))).toContain(error);
});
