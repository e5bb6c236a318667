// Tests streams that outgrow their header row, ids, trimming, the format on disk, and clients that wait for entries. The
// differential tests in test/compat/ cover the replies of short streams.
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import {
  decodeFacts,
  encodeFacts,
} from "../../../../../../src/protocols/redis/commands/streams/stream-facts";
import {
  HIGHEST_ID,
  LOWEST_ID,
  idAfter,
  idBefore,
  idOf,
  idText,
} from "../../../../../../src/protocols/redis/commands/streams/stream-ids";
import type { Reply } from "../../../../../../src/formats/resp/index";
import { Space, TombstoneKind, decodeValueHeader } from "../../../../../../src/storage/engine/index";
import { RedisCluster } from "../../redis-cluster";
import { RedisNode } from "../../redis-node";
import type { CommandClient } from "../../redis-node";

const HEADERS = String.fromCharCode(Space.header);
const ELEMENTS = String.fromCharCode(Space.element);
const TOMBSTONES = String.fromCharCode(Space.tombstone, TombstoneKind.collection);

type Entry = [id: string, fields: string[]];

/** One random command, its reply, and the same change to the array. */
function step(client: CommandClient, entries: Entry[], random: SeededRandom, next: { ms: number }): void {
  const expected = (words: readonly (string | number)[], reply: unknown): void => {
    expect([words, client.call(...words)]).toEqual([words, reply]);
  };
  const ms = (): number =>
    Number.parseInt(entries[random.below(entries.length || 1)]?.[0] ?? "5", 10) + random.below(2);
  const from = (first: number): Entry[] => entries.filter(([id]) => Number.parseInt(id, 10) >= first);
  switch (random.below(9)) {
    case 0:
    case 1:
    case 2: {
      const added = Array.from({ length: random.between(1, 60) }, (): Entry => {
        const value = random.chance(0.02) ? "x".repeat(random.below(5000)) : `v${next.ms}`;
        next.ms += random.between(1, 3);
        return [`${next.ms}-0`, ["f", value]];
      });
      entries.push(...added);
      const replies = client.pipeline(...added.map(([id, fields]) => ["XADD", "s", id, ...fields]));
      return expect(replies).toEqual(added.map(([id]) => id));
    }
    case 3: {
      const first = ms();
      return expected(
        ["XRANGE", "s", first, first + 50],
        from(first).filter(([id]) => Number.parseInt(id, 10) <= first + 50),
      );
    }
    case 4: {
      const first = ms();
      return expected(["XREVRANGE", "s", "+", first, "COUNT", 5], from(first).reverse().slice(0, 5));
    }
    case 5: {
      const after = ms();
      const found = from(after + 1).slice(0, 7);
      return expected(
        ["XREAD", "COUNT", 7, "STREAMS", "s", `${after}-0`],
        found.length === 0 ? null : [["s", found]],
      );
    }
    case 6: {
      const gone = Array.from({ length: random.between(1, 5) }, () => `${ms()}-0`);
      const left = entries.filter(([id]) => !gone.includes(id));
      const removed = entries.length - left.length;
      entries.splice(0, entries.length, ...left);
      return expected(["XDEL", "s", ...gone], removed);
    }
    case 7: {
      const length = Math.max(0, entries.length - random.below(random.chance(0.2) ? 300 : 10));
      return expected(["XTRIM", "s", "MAXLEN", length], entries.splice(0, entries.length - length).length);
    }
    default: {
      const first = entries[random.below(Math.min(20, entries.length || 1))]?.[0] ?? "5";
      const left = from(Number.parseInt(first, 10));
      const removed = entries.length - left.length;
      entries.splice(0, entries.length, ...left);
      return expected(["XTRIM", "s", "MINID", first], removed);
    }
  }
}

test("a stream of any length behaves like an array, whether or not its rows are in memory", () => {
  const random = new SeededRandom(15);
  const node = new RedisNode({ hotRowsBytes: 20_000 });
  node.isInMemory = () => random.chance(0.7);
  const client = node.connect();
  client.call("XADD", "s", "1-0", "f", "v");
  const entries: Entry[] = [["1-0", ["f", "v"]]];
  const next = { ms: 10 };
  let longest = 0;
  for (let round = 0; round < 5; round++) {
    for (let i = 0; i < 50; i++) step(client, entries, random, next);
    longest = Math.max(longest, entries.length);
    expect(client.call("XRANGE", "s", "-", "+")).toEqual(entries);
    expect(client.call("XLEN", "s")).toBe(entries.length);
  }
  expect(longest).toBeGreaterThan(300);
});

test("ids and the facts of a stream have the documented format", () => {
  const id = idOf("1526919030474-55")!;
  expect(Buffer.from(id, "latin1").toString("hex")).toBe("00000163837766ca0000000000000037");
  expect(idText(id)).toBe("1526919030474-55");
  expect([idAfter(idOf("5-18446744073709551615")!), idBefore(idOf("6-0")!)]).toEqual([
    idOf("6-0"),
    idOf("5-18446744073709551615"),
  ]);
  expect([idAfter(HIGHEST_ID), idBefore(LOWEST_ID)]).toEqual([LOWEST_ID, HIGHEST_ID]);

  const node = new RedisNode();
  const client = node.connect();
  client.pipeline(["XADD", "s", "1-1", "a", "b"], ["XADD", "s", "2-0", "c", ""], ["XDEL", "s", "1-1"]);
  node.turn();
  const { encoding, length, rest } = decodeValueHeader(node.page(HEADERS).values[0]!);
  expect([encoding, length]).toEqual([3, 1]);
  const hex = Buffer.from(rest, "latin1").toString("hex");
  expect(hex).toBe(
    "01" +
      "00000000000000020000000000000000" +
      "00000000000000010000000000000001" +
      "0000000000000002" +
      "00000000" +
      "13" +
      "00000000000000020000000000000000" +
      "016300",
  );
  const facts = { lastId: id, highestDeletedId: LOWEST_ID, entriesAdded: 2n ** 63n - 1n, nextGroup: 7 };
  expect(decodeFacts(encodeFacts(facts))).toEqual({ ...facts, isExtended: false });
  expect(() => decodeFacts("\x02")).toThrow("header of a stream");
});

test("generated ids keep rising when the clock is behind, also on the next leader", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const ids: string[] = [];
  const add = (): void => void ids.push(cluster.connect(2).call("XADD", "s", "*", "f", "v") as string);
  add();
  add();
  cluster.lead(2);
  cluster.node(2).host.clock.wall -= 3_600_000;
  add();
  add();
  const binary = ids.map((id) => idOf(id)!);
  expect(binary).toEqual([...new Set(binary)].sort());
});

test("approximate trimming removes whole blocks and never too much", () => {
  const client = new RedisNode().connect();
  const add = (from: number, to: number, value: string): void => {
    for (let i = from; i < to; i++) client.call("XADD", "s", `${i}-0`, "f", value);
  };
  add(1, 281, "v");
  client.call("XTRIM", "s", "MAXLEN", 230);
  expect(client.call("XTRIM", "s", "MAXLEN", "~", 100)).toBe(50);
  expect(client.call("XTRIM", "s", "MAXLEN", "~", 100)).toBe(0);
  expect(client.call("XTRIM", "s", "MINID", "~", 250, "LIMIT", 99)).toBe(0);
  expect(client.call("XTRIM", "s", "MINID", "~", 250)).toBe(100);
  expect(client.call("XTRIM", "s", "MAXLEN", "~", 0)).toBe(80);
  // A block holds about 4 KiB, so fewer long entries stay behind.
  add(300, 350, "x".repeat(2000));
  const left = (client.call("XTRIM", "s", "MAXLEN", "~", 10), client.call("XLEN", "s"));
  expect([10, 11, 12]).toContain(left);
});

test("a stream is copied, compared and deleted as a whole, and exists without entries", () => {
  const node = new RedisNode();
  const client = node.connect();
  for (let i = 1; i <= 500; i++) client.call("XADD", "s", `${i}-0`, "f", `value ${i}`);
  expect(client.pipeline(["COPY", "s", "copy"], ["RENAME", "copy", "t"], ["TYPE", "t"])).toEqual([
    1,
    "OK",
    "stream",
  ]);
  expect(client.call("XRANGE", "t", "-", "+")).toEqual(client.call("XRANGE", "s", "-", "+"));
  const [digest, same] = client.call("DEBUG", "DIGEST-VALUE", "s", "t") as string[];
  expect(digest).toBe(same);
  client.call("XSETID", "t", "900-0");
  expect((client.call("DEBUG", "DIGEST-VALUE", "t") as string[])[0]).not.toBe(digest);
  expect(client.pipeline(["XTRIM", "s", "MAXLEN", 0], ["EXISTS", "s"], ["XADD", "s", "*", "a", "b"])[1]).toBe(
    1,
  );
  node.turn();
  expect(node.rows(ELEMENTS).length).toBeGreaterThan(10);
  client.call("DEL", "s", "t");
  node.turn();
  expect(node.rows(TOMBSTONES).length).toBeGreaterThan(0);
});

describe("clients that wait for entries", () => {
  const entry = (id: string): Reply => [["s", [[id, ["f", "v"]]]]];

  test("all get a new entry, and $ is the last one at the beginning of the wait", () => {
    const node = new RedisNode();
    const writer = node.connect();
    writer.call("XADD", "s", "1-0", "f", "v");
    const readers = ["$", "1-0", "0-0", "5-0"].map((id) => {
      const reader = node.connect();
      reader.send(["XREAD", "BLOCK", 0, "STREAMS", "none", "s", "$", id]);
      node.turn();
      return reader;
    });
    const taken = (): Reply[][] => readers.map((reader) => reader.taken());
    expect(taken()).toEqual([[], [], [entry("1-0")], []]);
    // These change the stream, but add nothing.
    writer.pipeline(["XDEL", "s", "1-0"], ["XSETID", "s", "2-0"], ["XTRIM", "s", "MAXLEN", 0]);
    expect(taken()).toEqual([[], [], [], []]);
    writer.pipeline(["MULTI"], ["XADD", "s", "3-0", "f", "v"], ["XADD", "s", "4-0", "f", "v"], ["EXEC"]);
    const both = [
      [
        "s",
        [
          ["3-0", ["f", "v"]],
          ["4-0", ["f", "v"]],
        ],
      ],
    ];
    expect(taken()).toEqual([[both], [both], [], []]);
    writer.call("XADD", "s", "6-0", "f", "v");
    expect(taken()).toEqual([[], [], [], [entry("6-0")]]);
    expect(node.kv.evaluator.keyWaits.isEmpty).toBe(true);
  });

  test("a client of another node misses no entry, even if the leader changes", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    cluster.connect(1).call("XADD", "s", "1-0", "f", "v");
    const readers = [1, 2, 3].map((id) => {
      const reader = cluster.connect(id);
      reader.send("XREAD", "BLOCK", 0, "STREAMS", "s", "$");
      for (let i = 0; i < 3; i++) cluster.settle();
      return reader;
    });
    cluster.lead(2);
    cluster.pass(300);
    expect(readers.map((reader) => reader.taken())).toEqual([[], [], []]);
    expect(cluster.connect(3).call("XADD", "s", "2-0", "f", "v")).toBe("2-0");
    cluster.pass(300);
    expect(readers.map((reader) => reader.taken())).toEqual([[entry("2-0")], [entry("2-0")], [entry("2-0")]]);
  });
});
