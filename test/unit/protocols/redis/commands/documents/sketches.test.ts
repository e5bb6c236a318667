// Measures the errors of filters and sketches. Hashes and chance are seeded, so each figure is always the same.
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import type { Reply } from "../../../../../../src/formats/resp/index";
import { RedisNode } from "../../redis-node";
import { ask, changedRows, pausesOf } from "./stored-rows";

const itemsOf = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => prefix + at);
const shareOfOnes = (reply: Reply): number =>
  (reply as number[]).filter((each) => each === 1).length / (reply as number[]).length;

/** Item n has the probability 1/n, roughly. */
function skewedItems(count: number): { readonly items: string[]; readonly counts: Map<string, number> } {
  const random = new SeededRandom(3);
  const items = Array.from({ length: count }, () => `item${Math.floor(5000 ** (random.below(1e6) / 1e6))}`);
  return {
    items,
    counts: items.reduce(
      (counts, item) => counts.set(item, (counts.get(item) ?? 0) + 1),
      new Map<string, number>(),
    ),
  };
}

test.each([
  ["is full", "0.01 10000 NONSCALING", 0.003],
  ["has grown a hundredfold", "0.01 100", 0.001],
])("a Bloom filter that %s forgets nothing, and keeps its error rate", (_, options, lowest) => {
  const client = new RedisNode().connect();
  ask(client, `BF.RESERVE k ${options}`);
  const items = itemsOf("in", 10_000);
  client.call("BF.MADD", "k", ...items);
  expect(shareOfOnes(client.call("BF.MEXISTS", "k", ...items))).toBe(1);
  const rate = shareOfOnes(client.call("BF.MEXISTS", "k", ...itemsOf("out", 30_000)));
  expect(rate).toBeLessThan(0.01);
  expect(rate).toBeGreaterThan(lowest);
});

test("an addition to a filter of 100 MB writes one page", () => {
  const node = new RedisNode();
  const client = node.connect();
  ask(client, "BF.RESERVE bloom 0.01 71000000; CF.RESERVE cuckoo 100000000");
  expect((client.call("BF.INFO", "bloom", "SIZE") as number[])[0]).toBeGreaterThan(100e6);
  for (const [key, command] of [
    ["bloom", "BF.ADD"],
    ["cuckoo", "CF.ADD"],
  ] as const) {
    const sizes = changedRows(node, key, () => expect(client.call(command, key, "item")).toBe(1));
    expect(sizes.map((size) => size <= 512)).toEqual([true]);
  }
});

test("a cuckoo filter keeps its other items while it grows and while items are deleted", () => {
  const client = new RedisNode().connect();
  const items = itemsOf("in", 3000);
  client.call("CF.INSERT", "k", "CAPACITY", 1024, "ITEMS", ...items);
  const tables = (client.call("CF.INFO", "k") as number[])[5]!;
  expect(tables).toBeGreaterThan(2);
  expect(shareOfOnes(client.call("CF.MEXISTS", "k", ...itemsOf("out", 10_000)))).toBeLessThan(
    (tables * 4) / 255,
  );
  const deleted = items.splice(0, 1000);
  expect(shareOfOnes(client.pipeline(...deleted.map((item) => ["CF.DEL", "k", item])))).toBe(1);
  expect(shareOfOnes(client.call("CF.MEXISTS", "k", ...items))).toBe(1);
  expect(shareOfOnes(client.call("CF.MEXISTS", "k", ...deleted))).toBeLessThan(0.1);
});

test("a full filter says so, and keeps what it has", () => {
  const client = new RedisNode().connect();
  ask(client, "BF.RESERVE bloom 0.0001 2 NONSCALING; CF.RESERVE cuckoo 16 EXPANSION 0");
  expect(ask(client, "BF.MADD bloom a b; BF.ADD bloom c; BF.MEXISTS bloom a b c")).toEqual([
    [1, 1],
    "ERR non scaling filter is full",
    [1, 1, 0],
  ]);
  const items = itemsOf("in", 40);
  const results = client.call("CF.INSERT", "cuckoo", "ITEMS", ...items) as number[];
  expect(results).toContain(-1);
  expect(
    shareOfOnes(client.call("CF.MEXISTS", "cuckoo", ...items.filter((_, at) => results[at] === 1))),
  ).toBe(1);
});

test("a full cuckoo filter pauses for the kicks of many items", () => {
  const node = new RedisNode();
  const client = node.connect();
  ask(client, "CF.RESERVE k 255 BUCKETSIZE 255 MAXITERATIONS 400 EXPANSION 0");
  client.call("CF.INSERT", "k", "ITEMS", ...itemsOf("in", 255));
  expect(pausesOf(node, ["CF.INSERT", "k", "ITEMS", ...itemsOf("out", 20)])).toBeGreaterThan(40);
});

test("a count-min sketch is never too low, and seldom too high by more than its error", () => {
  const client = new RedisNode().connect();
  const { items, counts } = skewedItems(20_000);
  ask(client, "CMS.INITBYPROB half 0.002 0.01; CMS.INITBYPROB rest 0.002 0.01; CMS.INITBYPROB k 0.002 0.01");
  client.call("CMS.INCRBY", "half", ...items.slice(0, 10_000).flatMap((item) => [item, 1]));
  client.call("CMS.INCRBY", "rest", ...items.slice(10_000).flatMap((item) => [item, 1]));
  expect(ask(client, "CMS.MERGE k 2 half rest WEIGHTS 1 1")).toEqual(["OK"]);
  const estimates = client.call("CMS.QUERY", "k", ...counts.keys()) as number[];
  const excesses = [...counts.values()].map((count, at) => estimates[at]! - count);
  expect(Math.min(...excesses)).toBeGreaterThanOrEqual(0);
  expect(excesses.filter((excess) => excess > 0.002 * items.length).length).toBeLessThan(0.01 * counts.size);
});

test("a command that would overflow a counter changes nothing", () => {
  const client = new RedisNode().connect();
  const overflow = expect.stringMatching(/overflow/) as string;
  expect(
    ask(
      client,
      "CMS.INITBYDIM k 100 2; CMS.INCRBY k a 4294967295; CMS.INCRBY k b 1 a 1; CMS.MERGE k 2 k k; CMS.QUERY k a b",
    ),
  ).toEqual(["OK", [4294967295], overflow, overflow, [4294967295, 0]]);
});

test.each([
  ["CMS.QUERY absent a", "CMS: key does not exist"],
  ["CMS.INITBYDIM k 9 2; CMS.INITBYDIM k 9 2", "CMS: key already exists"],
  ["CMS.INITBYDIM k 9 2; CMS.INITBYDIM wide 20 2; CMS.MERGE k 1 wide", "CMS: width/depth is not equal"],
  ["TOPK.LIST absent", "TopK: key does not exist"],
  ["TOPK.RESERVE k 3; TOPK.RESERVE k 3", "TopK: key already exists"],
  ["TDIGEST.MIN absent", "ERR T-Digest: key does not exist"],
])("%s fails with Redis's whole text", (commands, text) => {
  expect(ask(new RedisNode().connect(), commands).at(-1)).toBe(text);
});

test("CF.DEL of a missing filter says Not found, with Redis's capital letter", () => {
  expect(ask(new RedisNode().connect(), "CF.DEL k a; CF.INFO k")).toEqual(["ERR Not found", "ERR not found"]);
});

test("a top-k list finds the most frequent items, in their order", () => {
  const client = new RedisNode().connect();
  const { items, counts } = skewedItems(20_000);
  ask(client, "TOPK.RESERVE k 8 200 4 0.9");
  client.call("TOPK.ADD", "k", ...items);
  const expected = [...counts].sort(([, one], [, other]) => other - one).slice(0, 8);
  const listed = client.call("TOPK.LIST", "k", "WITHCOUNT") as Reply[];
  expected.forEach(([item, count], at) => {
    expect(listed[2 * at]).toBe(item);
    expect(Math.abs(Number(listed[2 * at + 1]) - 0.98 * count)).toBeLessThanOrEqual(0.0201 * count);
  });
});

test("the quantiles of merged t-digests are near the true ones, above all at the ends", () => {
  const client = new RedisNode().connect();
  const random = new SeededRandom(5);
  const values = Array.from({ length: 30_000 }, () => -Math.log((1 + random.below(1e9)) / 1e9));
  ask(client, "TDIGEST.CREATE half; TDIGEST.CREATE rest");
  client.call("TDIGEST.ADD", "half", ...values.slice(0, 15_000));
  client.call("TDIGEST.ADD", "rest", ...values.slice(15_000));
  ask(client, "TDIGEST.MERGE k 2 half rest");
  values.sort((one, other) => one - other);
  for (const [fraction, error] of [
    [0.001, 0.0005],
    [0.1, 0.005],
    [0.5, 0.005],
    [0.99, 0.001],
    [0.999, 0.0005],
  ] as const) {
    const [quantile] = client.call("TDIGEST.QUANTILE", "k", fraction) as string[];
    expect(
      Math.abs(values.findIndex((value) => value >= Number(quantile)) / values.length - fraction),
    ).toBeLessThan(error);
    const [share] = client.call("TDIGEST.CDF", "k", values[fraction * values.length]!) as string[];
    expect(Math.abs(Number(share) - fraction)).toBeLessThan(error);
  }
  expect(ask(client, "TDIGEST.MIN k; TDIGEST.MAX k").map(Number)).toEqual([values[0], values.at(-1)]);
});

test.each(["BF", "CF"])("%s.SCANDUMP and LOADCHUNK copy a filter, and refuse other bytes", (kind) => {
  const client = new RedisNode().connect();
  const items = itemsOf("in", 3000);
  client.call(`${kind}.INSERT`, "k", "CAPACITY", 1_000_000, "ITEMS", ...items);
  let chunks = 0;
  for (let cursor = 0; ; chunks++) {
    const [next, chunk] = client.call(`${kind}.SCANDUMP`, "k", cursor) as [number, string];
    if (next === 0) break;
    cursor = next;
    expect(client.call(`${kind}.LOADCHUNK`, "copy", next, `${chunk}\xff`)).toMatch(/^ERR received bad data/);
    expect(client.call(`${kind}.LOADCHUNK`, "copy", next, chunk)).toBe("OK");
  }
  expect(chunks).toBeGreaterThan(2);
  expect(client.call("DUMP", "copy") === client.call("DUMP", "k")).toBe(true);
});

test.each([1, 2])("CF.COMPACT with expansion %d drops tables, and loses no item", (expansion) => {
  const client = new RedisNode().connect();
  const [kept, deleted] = [itemsOf("k", 100), itemsOf("d", 3000)];
  const tables = (): number => (client.call("CF.INFO", "f") as number[])[5]!;
  client.call("CF.RESERVE", "f", 1024, "BUCKETSIZE", 4, "EXPANSION", expansion);
  client.call("CF.INSERT", "f", "ITEMS", ...deleted, ...kept);
  expect([client.call("CF.COMPACT", "f"), tables() > 1]).toEqual(["OK", true]);
  expect(shareOfOnes(client.pipeline(...deleted.map((item) => ["CF.DEL", "f", item])))).toBe(1);
  expect([client.call("CF.COMPACT", "f"), tables()]).toEqual(["OK", 1]);
  expect(shareOfOnes(client.call("CF.MEXISTS", "f", ...kept))).toBe(1);
  expect(client.call("CF.COMPACT", "absent")).toMatch(/not found/);
});
