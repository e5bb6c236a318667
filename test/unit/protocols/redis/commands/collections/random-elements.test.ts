// Tests the random choice of elements: every element has the same chance, in small and large collections, and also if the
// remaining elements lie close together.
import { keyHashOfString } from "../../../../../../src/base/primitives/index";
import { ElementLottery } from "../../../../../../src/protocols/redis/commands/collections/random-elements";
import { RedisNode } from "../../redis-node";

/** Asserts that counts are as even as those of fair draws. The limit is five standard deviations of chi-squared. */
function expectEven(counts: ReadonlyMap<string, number>, elements: number): void {
  const total = [...counts.values()].reduce((sum, count) => sum + count, 0);
  const mean = total / elements;
  let deviation = (elements - counts.size) * mean;
  for (const count of counts.values()) deviation += (count - mean) ** 2 / mean;
  expect(deviation).toBeLessThan(elements - 1 + 5 * Math.sqrt(2 * (elements - 1)));
}

function countsOf(items: readonly string[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const item of items) counts.set(item, (counts.get(item) ?? 0) + 1);
  return counts;
}

const fieldsOf = (count: number): string[] => Array.from({ length: count }, (_, i) => `f${i}`);

test.each([5, 30, 129, 700])("HRANDFIELD returns each of %i fields with the same probability", (size) => {
  const client = new RedisNode().connect();
  client.call("HSET", "h", ...fieldsOf(size).flatMap((field) => [field, field]));
  const repeated = client.call("HRANDFIELD", "h", -20 * size) as string[];
  expect(repeated).toHaveLength(20 * size);
  expectEven(countsOf(repeated), size);
  const few = Math.ceil(size / 100);
  const different = Array.from({ length: 500 }, () => client.call("HRANDFIELD", "h", few) as string[]);
  for (const fields of different) expect(new Set(fields).size).toBe(few);
  expectEven(countsOf(different.flat()), size);
});

test.each([
  [300, 200],
  [2500, 50],
])("HRANDFIELD among %i fields returns %i different ones evenly, with their values", (size, count) => {
  const client = new RedisNode().connect();
  client.call("HSET", "h", ...fieldsOf(size).flatMap((field) => [field, `v${field}`]));
  const drawn = Array.from({ length: 200 }, () => {
    const pairs = client.call("HRANDFIELD", "h", count, "WITHVALUES") as string[];
    const fields = pairs.filter((_, at) => at % 2 === 0);
    expect(pairs).toEqual(fields.flatMap((field) => [field, `v${field}`]));
    expect(new Set(fields).size).toBe(count);
    return fields;
  });
  expectEven(countsOf(drawn.flat()), size);
});

test("HRANDFIELD with a count of at least the size returns the whole hash", () => {
  const client = new RedisNode().connect();
  for (const size of [3, 200]) {
    client.call("HSET", "h", ...fieldsOf(size).flatMap((field) => [field, `value of ${field}`]));
    const pairs = client.call("HRANDFIELD", "h", size + 7, "WITHVALUES") as string[];
    expect(countsOf(pairs).size).toBe(2 * size);
    for (let i = 0; i < pairs.length; i += 2) expect(pairs[i + 1]).toBe(`value of ${pairs[i]}`);
  }
});

test("fields that lie close together in the order of rows are still drawn evenly", () => {
  const client = new RedisNode().connect();
  const all = fieldsOf(4000);
  client.call("HSET", "h", ...all.flatMap((field) => [field, ""]));
  // Only the fields with the highest hashes remain.
  const sorted = [...all].sort((a, b) => keyHashOfString(a) - keyHashOfString(b));
  client.call("HDEL", "h", ...sorted.slice(0, -100));
  // Many draws in one command would read all fields instead of their ranges.
  const drawn = Array.from({ length: 1000 }, () => client.call("HRANDFIELD", "h") as string);
  expectEven(countsOf(drawn), 100);
});

test("many draws in one command do not search the rows for each one", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.call("SADD", "s", ...fieldsOf(3000));
  const scans = jest.spyOn(ElementLottery.prototype as unknown as { rowsIn(): unknown }, "rowsIn");
  expect(client.call("SRANDMEMBER", "s", -10_000)).toHaveLength(10_000);
  expect(scans.mock.calls.length).toBeLessThan(1000);
  scans.mockRestore();
});

test("SPOP takes every member with the same chance, also those that were added a moment ago", () => {
  const client = new RedisNode().connect();
  const popped: string[] = [];
  for (let round = 0; round < 60; round++) {
    client.pipeline(["DEL", "s"], ["SADD", "s", ...fieldsOf(200)]);
    popped.push(client.call("SPOP", "s") as string);
    client.call("SADD", "s", popped.at(-1)!, "new 1", "new 2");
    for (let i = 3; i <= 100; i++) client.call("SADD", "s", `new ${i}`);
    popped.push(...Array.from({ length: 30 }, () => client.call("SPOP", "s") as string));
  }
  const later = popped.filter((_, at) => at % 31 !== 0);
  expectEven(countsOf(later), 300);
  // A third of the members were new. The limits are four standard deviations away.
  const share = later.filter((member) => member.startsWith("new")).length / later.length;
  expect(Math.abs(share - 1 / 3)).toBeLessThan(4 * Math.sqrt(2 / 9 / later.length));
});

test("SPOP reads as much for the last members of a large set as for the first", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.call("SADD", "s", ...fieldsOf(6000));
  let reads = 0;
  node.isInMemory = () => ++reads > 0;
  const readsOfPops: number[] = [];
  for (let i = 0; i < 5; i++) {
    const before = reads;
    client.pipeline(...Array.from({ length: 1100 }, () => ["SPOP", "s"]));
    readsOfPops.push(reads - before);
  }
  expect(client.call("SCARD", "s")).toBe(500);
  expect(Math.max(...readsOfPops)).toBeLessThan(3 * 1100);
});

describe("SRANDMEMBER of a set that is too large for runs", () => {
  const SIZE = 510_000;
  const node = new RedisNode();
  const client = node.connect();
  const draw = (count: number): string[] =>
    client.pipeline(...Array.from({ length: count }, () => ["SRANDMEMBER", "s"])) as string[];
  beforeAll(() => {
    const members = fieldsOf(SIZE);
    for (let at = 0; at < SIZE; at += 1000) client.call("SADD", "s", ...members.slice(at, at + 1000));
  });

  test("scans once for many draws, draws evenly, and removes nothing", () => {
    const scans = jest.spyOn(ElementLottery.prototype as unknown as { rowsIn(): unknown }, "rowsIn");
    const drawn = draw(5000);
    const scansTotal = scans.mock.calls.length;
    scans.mockRestore();
    expect(scansTotal).toBeLessThan(200);
    expect(new Set(drawn).size).toBeGreaterThan(4500);
    expectEven(countsOf(drawn.map((member) => `${Math.floor(Number(member.slice(1)) / (SIZE / 50))}`)), 50);
    expect(client.call("SCARD", "s")).toBe(SIZE);
  });

  test("never names a member that was removed after its scan", () => {
    const [first] = draw(1);
    const isNear = (member: string): boolean =>
      Math.abs(keyHashOfString(member) - keyHashOfString(first!)) < (200 * 2 ** 32) / SIZE;
    const removed = fieldsOf(SIZE).filter(isNear);
    expect(client.call("SREM", "s", ...removed)).toBe(removed.length);
    expect(client.call("SMISMEMBER", "s", ...draw(100))).toEqual(Array(100).fill(1));
  });
});
