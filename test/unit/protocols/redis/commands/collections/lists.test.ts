// Tests lists that outgrow their header row: every command against a plain array, with rows that are not always in memory.
// The differential tests in test/compat/ cover the replies of short lists.
import { isDeepStrictEqual } from "node:util";
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import { Space, TombstoneKind } from "../../../../../../src/storage/engine/index";
import {
  EMPTY_RUN,
  decodeLongList,
  encodeLongList,
} from "../../../../../../src/protocols/redis/commands/lists/list-ends";
import { RedisNode } from "../../redis-node";
import type { CommandClient } from "../../redis-node";

const ELEMENTS = String.fromCharCode(Space.element);
const TOMBSTONES = String.fromCharCode(Space.tombstone, TombstoneKind.collection);

/** The rows of LRANGE's range in an array. */
function between(list: readonly string[], first: number, last: number): string[] {
  const from = Math.max(0, first < 0 ? first + list.length : first);
  return list.slice(from, Math.max(from, (last < 0 ? last + list.length : last) + 1));
}

/** One random command, its reply, and the same change to the array. */
function step(client: CommandClient, list: string[], random: SeededRandom, grows: boolean): void {
  const element = (): string =>
    random.chance(0.01) ? "x".repeat(random.below(9000)) : `e${random.below(50)}`;
  const index = (): number => random.between(-list.length - 2, list.length + 2);
  const expected = (words: readonly (string | number)[], reply: unknown): void => {
    expect([words, client.call(...words)]).toEqual([words, reply]);
  };
  switch (random.below(grows ? 12 : 16)) {
    case 0:
    case 1:
    case 2: {
      const added = Array.from({ length: random.between(1, 40) }, element);
      if (random.chance(0.5)) {
        list.push(...added);
        return expected(["RPUSH", "l", ...added], list.length);
      }
      list.unshift(...added.toReversed());
      return expected(["LPUSH", "l", ...added], list.length);
    }
    case 3:
      return expected(["LPOP", "l"], list.shift() ?? null);
    case 4:
      return expected(["RPOP", "l"], list.pop() ?? null);
    case 5: {
      const [first, last] = [index(), index()];
      return expected(["LRANGE", "l", first, last], between(list, first, last));
    }
    case 6: {
      const at = index();
      return expected(["LINDEX", "l", at], list.at(at) ?? null);
    }
    case 7: {
      const at = random.below(list.length + 1);
      if (at === list.length) return;
      list[at] = element();
      return expected(["LSET", "l", at - (random.chance(0.5) ? list.length : 0), list[at]], "OK");
    }
    case 8: {
      const [pivot, added] = [element(), element()];
      const at = list.indexOf(pivot);
      const after = random.below(2);
      if (at >= 0) list.splice(at + after, 0, added);
      const length = list.length === 0 ? 0 : at < 0 ? -1 : list.length;
      return expected(["LINSERT", "l", after === 1 ? "AFTER" : "BEFORE", pivot, added], length);
    }
    case 9: {
      const wanted = element();
      const all = list.flatMap((each, at) => (each === wanted ? [at] : []));
      const isReversed = random.chance(0.5);
      if (isReversed) all.reverse();
      return expected(["LPOS", "l", wanted, "RANK", isReversed ? -2 : 2, "COUNT", 3], all.slice(1, 4));
    }
    case 10: {
      const moved = list.shift();
      if (moved !== undefined) list.push(moved);
      return expected(["LMOVE", "l", "l", "LEFT", "RIGHT"], moved ?? null);
    }
    case 11: {
      const wanted = element();
      const count = random.between(-3, 3);
      let all = list.flatMap((each, at) => (each === wanted ? [at] : []));
      if (count < 0) all = all.slice(count);
      if (count > 0) all = all.slice(0, count);
      for (const at of all.toReversed()) list.splice(at, 1);
      return expected(["LREM", "l", count, wanted], all.length);
    }
    case 12:
    case 13: {
      const count = random.below(200);
      if (list.length === 0) return;
      const isLeft = random.chance(0.5);
      const taken = isLeft ? list.splice(0, count) : list.splice(Math.max(0, list.length - count)).reverse();
      return expected([isLeft ? "LPOP" : "RPOP", "l", count], taken);
    }
    default: {
      const [first, last] = [random.below(100), -1 - random.below(100)];
      list.splice(0, list.length, ...between(list, first, last));
      return expected(["LTRIM", "l", first, last], "OK");
    }
  }
}

test("a list of any length behaves like an array, whether or not its rows are in memory", () => {
  const random = new SeededRandom(15);
  const node = new RedisNode({ hotRowsBytes: 20_000 });
  node.isInMemory = () => random.chance(0.7);
  const client = node.connect();
  const list: string[] = [];
  let longest = 0;
  for (let round = 0; round < 8; round++) {
    for (let i = 0; i < 200; i++) step(client, list, random, round % 4 < 2);
    longest = Math.max(longest, list.length);
    expect(client.call("LRANGE", "l", 0, -1)).toEqual(list);
    expect(client.call("LLEN", "l")).toBe(list.length);
  }
  expect(longest).toBeGreaterThan(1000);
});

test("the ends of a long list are encoded as documented, and lists without them stay readable", () => {
  const root = "\x01\x01\0\0\0\x03\x40\x01";
  const list = { front: { packed: "\x01a\x01b", count: 2 }, back: { packed: "\x01z", count: 1 }, root };
  const rest = "\x02\x02\x01\x04\x01a\x01b\x02\x01z" + root;
  expect(encodeLongList(list)).toBe(rest);
  expect(decodeLongList(rest)).toEqual(list);
  expect(decodeLongList(root)).toEqual({ front: EMPTY_RUN, back: EMPTY_RUN, root });
});

test("a queue rarely writes more than its header row", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.call("RPUSH", "l", ...Array.from({ length: 1000 }, (_, i) => `job ${i}`));
  let quiet = 0;
  for (let i = 0; i < 100; i++) {
    const before = node.page(ELEMENTS);
    expect(client.pipeline(["RPUSH", "l", `job ${1000 + i}`], ["LPOP", "l"])).toEqual([1001, `job ${i}`]);
    if (isDeepStrictEqual(node.page(ELEMENTS), before)) quiet++;
  }
  expect(quiet).toBeGreaterThan(90);
});

test("a list that outgrows its header row is copied, compared and deleted as a whole", () => {
  const node = new RedisNode();
  const client = node.connect();
  const elements = Array.from({ length: 3000 }, (_, i) => `element ${i}`);
  expect(client.call("RPUSH", "l", ...elements)).toBe(3000);
  expect(node.rows(ELEMENTS).length).toBeGreaterThan(10);
  expect(client.call("COPY", "l", "copy")).toBe(1);
  expect(client.call("RENAME", "copy", "renamed")).toBe("OK");
  expect(client.call("LRANGE", "renamed", 0, -1)).toEqual(elements);
  expect(client.call("OBJECT", "ENCODING", "l")).toBe("quicklist");
  const [digest, same] = client.call("DEBUG", "DIGEST-VALUE", "l", "renamed") as string[];
  expect(digest).toBe(same);
  expect(client.call("LPOP", "l", 3000)).toEqual(elements);
  expect(client.call("EXISTS", "l")).toBe(0);
  expect(node.rows(TOMBSTONES).length).toBeGreaterThan(0);
});

test("a transaction sees its own changes to a long list", () => {
  const client = new RedisNode().connect();
  const elements = Array.from({ length: 200 }, (_, i) => String(i));
  const replies = client.pipeline(
    ["MULTI"],
    ["RPUSH", "l", ...elements],
    ["LPUSH", "l", "first"],
    ["LTRIM", "l", 0, 2],
    ["LRANGE", "l", 0, -1],
    ["LPOP", "l", 3],
    ["EXEC"],
  );
  expect(replies.at(-1)).toEqual([200, 201, "OK", ["first", "0", "1"], ["first", "0", "1"]]);
});
