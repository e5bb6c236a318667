// Tests sorted sets against a plain array, with rows that are not always in memory, and their stored format.
import { SeededRandom, bytesOf } from "../../../../../../src/base/primitives/index";
import {
  scoreBytes,
  scoreOf,
  storedScore,
} from "../../../../../../src/protocols/redis/commands/sorted-sets/scores";
import { Space } from "../../../../../../src/storage/engine/index";
import { RedisNode } from "../../redis-node";
import type { CommandClient } from "../../redis-node";

const ELEMENTS = String.fromCharCode(Space.element);
const HEADERS = String.fromCharCode(Space.header);

type Element = readonly [member: string, score: number];

/** A sorted set as an array in its order. */
class Model {
  elements: Element[] = [];

  put(member: string, score: number): void {
    this.remove(member);
    this.elements.push([member, score]);
    this.elements.sort(([a, x], [b, y]) => x - y || (a < b ? -1 : 1));
  }

  remove(member: string): void {
    this.elements = this.elements.filter(([other]) => other !== member);
  }

  get flat(): string[] {
    return this.elements.flatMap(([member, score]) => [member, String(score)]);
  }
}

function changeBoth(random: SeededRandom, client: CommandClient, model: Model): void {
  const { elements } = model;
  const action = random.below(10);
  if (action < 5) {
    const added = Array.from({ length: random.between(1, 60) }, (): Element => [
      `m${random.below(2000)}`,
      random.below(50),
    ]);
    client.call("ZADD", "z", ...added.flatMap(([member, score]) => [score, member]));
    for (const [member, score] of added) model.put(member, score);
  } else if (action < 7) {
    const gone = Array.from({ length: random.between(1, 20) }, () => `m${random.below(2000)}`);
    client.call("ZREM", "z", ...gone);
    for (const member of gone) model.remove(member);
  } else if (action === 7) {
    const count = random.between(1, 5);
    const taken = elements.splice(0, count).flatMap(([member, score]) => [member, String(score)]);
    expect(client.call("ZPOPMIN", "z", count)).toEqual(taken);
  } else {
    // Short ranges are removed one by one. Of long ones, the rest is copied.
    const from = random.below(elements.length + 1);
    const count = random.chance(0.1) ? elements.length : random.below(30);
    const removed = elements.splice(from, count).length;
    expect(client.call("ZREMRANGEBYRANK", "z", from, from + count - 1)).toBe(removed);
  }
}

test.each([1, 2])("a sorted set stays equal to an array, small or large (seed %i)", (seed) => {
  const random = new SeededRandom(seed);
  const node = new RedisNode({ seed });
  const client = node.connect();
  const model = new Model();
  // A row is loaded when a read misses it, so the second read finds it.
  node.isInMemory = () => random.chance(0.9);
  for (let step = 0; step < 100; step++) {
    changeBoth(random, client, model);
    const { elements } = model;
    expect(client.call("ZCARD", "z")).toBe(elements.length);
    if (elements.length === 0) continue;
    const rank = random.below(elements.length);
    const [member, score] = elements[rank]!;
    expect(client.pipeline(["ZRANK", "z", member], ["ZSCORE", "z", member])).toEqual([rank, String(score)]);
    expect(client.call("ZCOUNT", "z", score, "+inf")).toBe(
      elements.filter(([, other]) => other >= score).length,
    );
    if (step % 10 === 0) expect(client.call("ZRANGE", "z", 0, -1, "WITHSCORES")).toEqual(model.flat);
  }
});

test("a sorted set without elements leaves no header", () => {
  const node = new RedisNode();
  const client = node.connect();
  const elements = Array.from({ length: 300 }, (_, i) => [i, `m${i}`]).flat();
  for (const removeAll of [
    ["ZREMRANGEBYRANK", "z", "0", "-1"],
    ["ZPOPMAX", "z", "300"],
    ["ZREM", "z", ...elements.filter((_, i) => i % 2 === 1).map(String)],
  ]) {
    client.call("ZADD", "z", ...elements);
    client.call(...removeAll);
    expect(client.call("EXISTS", "z")).toBe(0);
    expect(node.rows(HEADERS)).toHaveLength(0);
  }
});

test("scores sort as bytes, and are read back", () => {
  const scores = [-Infinity, -1e300, -2, -1, -5e-324, 0, 5e-324, 0.1, 1, 2 ** 53, 1e300, Infinity];
  const bytes = scores.map(scoreBytes);
  expect([...bytes].sort()).toEqual(bytes);
  expect(bytes.map(scoreOf)).toEqual(scores);
  expect(storedScore(-0)).toBe(storedScore(0));
  expect([-2, 0, 1, Infinity].map((score) => bytesOf(scoreBytes(score)).toString("hex"))).toEqual([
    "3fffffffffffffff",
    "8000000000000000",
    "bff0000000000000",
    "fff0000000000000",
  ]);
});

/** The rows whose keys begin with `prefix`. */
function rowsOf(node: RedisNode, prefix: string): [key: string, value: string][] {
  const limits = { maxRows: 1000, maxBytes: 1 << 20 };
  const page = node.kv.storage.scan(
    node.kv.group.id,
    { lower: prefix, upper: `${prefix}\xff`, ...limits },
    "anywhere",
  );
  if (typeof page === "symbol") throw new Error("a read that may block is answered");
  return page.keys.map((key, i) => [key, page.values[i]!]);
}

test("small and large sorted sets have the frozen format", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.call("ZADD", "z", 1, "b", -2, "f");
  node.turn();
  const packed = "09" + "3fffffffffffffff" + "66" + "09" + "bff0000000000000" + "62";
  const hex = (text: string): string => bytesOf(text).toString("hex");
  expect(rowsOf(node, HEADERS).map(([, value]) => hex(value).slice(-packed.length))).toEqual([packed]);
  expect(rowsOf(node, ELEMENTS)).toHaveLength(0);

  client.call("ZADD", "z", ...Array.from({ length: 127 }, (_, i) => [1, `c${i}`]).flat());
  node.turn();
  const rows = rowsOf(node, ELEMENTS);
  // 129 members, and a tree with a root and five leaves.
  expect(rows).toHaveLength(129 + 6);
  const prefixLength = rows.at(-1)![0].length - 5;
  const values = new Map(rows.map(([key, value]) => [hex(key.slice(prefixLength)), hex(value)]));
  expect(values.get("01" + "129a4f62" + "66")).toBe("3fffffffffffffff");
  expect(values.get("02" + "00000001")!.startsWith(packed)).toBe(true);
});
