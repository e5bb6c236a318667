// Tests counted trees against plain arrays, under random changes, with rows that are not always in memory. Also checks
// the frozen format, that no row is left behind, and that trees stay shallow and leaves full.
import { SeededRandom, bytesOf } from "../../../../../../src/base/primitives/index";
import type { ByteString } from "../../../../../../src/base/primitives/index";
import { notReady } from "../../../../../../src/database/kv/index";
import type { NotReady, Steps } from "../../../../../../src/database/kv/index";
import { CountedTree } from "../../../../../../src/protocols/redis/commands/collections/counted-tree/counted-tree";
import type { TreeRows } from "../../../../../../src/protocols/redis/commands/collections/counted-tree/counted-tree";
import { TreeBuilder } from "../../../../../../src/protocols/redis/commands/collections/counted-tree/tree-builder";
import { TreeEditor } from "../../../../../../src/protocols/redis/commands/collections/counted-tree/tree-editor";
import {
  EMPTY_TREE,
  childNode,
  decodeRoot,
  encodeRoot,
} from "../../../../../../src/protocols/redis/commands/collections/counted-tree/tree-nodes";
import { u32String } from "../../../../../../src/storage/engine/index";
import { textOf as textOfHex } from "../../../../vectors";

const PREFIX = "tree:";

/** Rows in a map. A read fails with the given probability, as if the row were not in memory. */
class MapRows implements TreeRows {
  readonly rows = new Map<ByteString, ByteString>();
  private readonly random: SeededRandom;
  private readonly missing: number;
  puts = 0;

  constructor(random: SeededRandom, missing: number) {
    this.random = random;
    this.missing = missing;
  }

  get(key: ByteString): ByteString | null | NotReady {
    return this.random.chance(this.missing) ? notReady : (this.rows.get(key) ?? null);
  }

  put(key: ByteString, value: ByteString): void {
    this.puts++;
    this.rows.set(key, value);
  }

  delete(key: ByteString): void {
    this.rows.delete(key);
  }
}

function ready<T>(read: () => T | NotReady): T {
  for (;;) {
    const answer = read();
    if (answer !== notReady) return answer;
  }
}

function run<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** The keys of all rows below a node, with the number of its elements. */
function reachable(rows: MapRows, root: ByteString): Set<ByteString> {
  const keys = new Set<ByteString>([PREFIX + u32String(0)]);
  const { height, counts } = decodeRoot(root);
  const visit = (node: number, level: number, nodeCounts: ByteString): void => {
    const children = rows.rows.get(PREFIX + u32String(node))!;
    const count = [...nodeCounts].filter((byte) => byte < "\x80").length;
    for (let child = 0; child < count; child++) {
      const key = PREFIX + u32String(childNode(children, child));
      keys.add(key);
      if (level === 1) continue;
      keys.add(`${key}\0`);
      visit(childNode(children, child), level - 1, rows.rows.get(`${key}\0`)!);
    }
  };
  visit(0, height, counts);
  return keys;
}

interface Subject {
  readonly rows: MapRows;
  root: ByteString;
  readonly model: ByteString[];
}

function check({ rows, root, model }: Subject): void {
  const tree = new CountedTree(rows, PREFIX, root);
  expect(tree.length).toBe(model.length);
  expectSame(
    ready(() => tree.slice(0, model.length)),
    model,
  );
  if (model.length > 0) expectSame([...rows.rows.keys()].sort(), [...reachable(rows, root)].sort());
}

/** Jest's own comparison takes a second for large arrays. */
function expectSame(found: readonly ByteString[], expected: readonly ByteString[]): void {
  expect(found.length).toBe(expected.length);
  const at = found.findIndex((text, i) => text !== expected[i]);
  if (at >= 0) expect([at, found[at]]).toEqual([at, expected[at]]);
}

const textOf = (random: SeededRandom): ByteString => {
  const length = random.chance(0.02) ? random.below(5000) : random.below(20);
  return random.bytes(length).toString("latin1");
};

/** Where a list or a set grows and shrinks: mostly at one place, so that every kind of cut and join happens. */
function changeSome(subject: Subject, random: SeededRandom, isOrdered: boolean, grows: boolean): void {
  const { model, rows } = subject;
  const tree = new TreeEditor(rows, PREFIX, subject.root, isOrdered);
  const where = random.pick(["start", "end", "anywhere"]);
  const rankOf = (length: number): number =>
    where === "start" ? 0 : where === "end" ? length : random.below(length + 1);
  for (let i = 0; i < 40; i++) {
    if (random.chance(grows ? 0.8 : 0.2) || model.length === 0) {
      let text = textOf(random);
      if (isOrdered && where === "end") text = `\xff\xff${u32String(rows.puts * 100 + i)}`;
      if (isOrdered) {
        const place = ready(() => tree.find(text));
        if (place.element === text) continue;
        const rank = model.findIndex((other) => other >= text);
        expect(place.rank).toBe(rank < 0 ? model.length : rank);
        model.splice(place.rank, 0, text);
        tree.insert(place, text);
      } else {
        const rank = rankOf(model.length);
        tree.insert(
          ready(() => tree.at(rank)),
          text,
        );
        model.splice(rank, 0, text);
      }
      continue;
    }
    const rank = Math.min(rankOf(model.length), model.length - 1);
    const place = ready(() => tree.at(rank));
    expect(place.rank === rank && place.element === model[rank]).toBe(true);
    if (!isOrdered && random.chance(0.3)) {
      model[rank] = textOf(random);
      tree.replace(place, model[rank]);
    } else {
      tree.remove(place);
      model.splice(rank, 1);
    }
  }
  subject.root = tree.flush();
}

test.each([
  ["a list", false],
  ["a set with an order", true],
])("%s in a counted tree equals an array", (_, isOrdered) => {
  for (let seed = 1; seed <= 3; seed++) {
    const random = new SeededRandom(seed);
    const subject: Subject = { rows: new MapRows(random, 0.05), root: encodeRoot(EMPTY_TREE), model: [] };
    for (let round = 0; round < 100; round++) {
      changeSome(subject, random, isOrdered, round % 50 < 35);
      if (round % 10 === 9) check(subject);
      if (random.chance(0.9)) continue;
      const from = random.below(subject.model.length + 1);
      const to = from + random.below(subject.model.length + 1 - from);
      const tree = new TreeEditor(subject.rows, PREFIX, subject.root, isOrdered);
      run(tree.removeRange(from, to));
      subject.root = tree.flush();
      subject.model.splice(from, to - from);
      check(subject);
    }
  }
});

function built(count: number, isOrdered: boolean): Subject {
  const rows = new MapRows(new SeededRandom(1), 0);
  const model = Array.from({ length: count }, (_, i) => `element ${String(i).padStart(8, "0")}`);
  const builder = new TreeBuilder(rows, PREFIX, isOrdered);
  for (const text of model) builder.add(text);
  return { rows, root: builder.finish(), model };
}

test.each([0, 1, 65, 5000, 60_000])("a tree of %i elements is built in one go", (count) => {
  const subject = built(count, true);
  check(subject);
  if (count === 0) return;
  const tree = new CountedTree(subject.rows, PREFIX, subject.root);
  for (const rank of [0, count >> 1, count - 1]) {
    const place = ready(() => tree.find(subject.model[rank]!));
    expect([place.rank, place.element]).toEqual([rank, subject.model[rank]]);
  }
  expect(ready(() => tree.find("z")).rank).toBe(count);
  const pages: ByteString[] = [];
  run(tree.eachPage(count >> 1, count, true, (page) => void pages.push(...page)));
  expectSame(pages, subject.model.slice(count >> 1).reverse());
});

test("a large tree is changed and emptied, and keeps no row of its leaves", () => {
  const subject = built(60_000, true);
  const random = new SeededRandom(2);
  for (const grows of [true, false]) changeSome(subject, random, true, grows);
  check(subject);
  const tree = new TreeEditor(subject.rows, PREFIX, subject.root, true);
  run(tree.removeRange(10, subject.model.length - 10));
  subject.root = tree.flush();
  subject.model.splice(10, subject.model.length - 20);
  check(subject);
  expect(subject.rows.rows.size).toBeLessThan(10);
});

test("a change of one element writes a leaf and the counts above it", () => {
  const subject = built(60_000, true);
  const { rows } = subject;
  const tree = new TreeEditor(rows, PREFIX, subject.root, true);
  tree.remove(ready(() => tree.find(subject.model[20_000]!)));
  rows.puts = 0;
  tree.flush();
  expect(rows.puts).toBe(decodeRoot(subject.root).height);
});

test.each(["first", "last"])(
  "an element that comes and goes as the %s one does not cut nodes each time",
  (end) => {
    const tree = new TreeEditor(
      new MapRows(new SeededRandom(1), 0),
      PREFIX,
      encodeRoot(EMPTY_TREE),
      true,
      32,
    );
    const nodes = (): number => decodeRoot(tree.flush()).nextNode;
    // The tree grows at this end, so each level is full at some time.
    for (let i = 0; i < 4000; i++) {
      const element = u32String(end === "first" ? 4000 - i : i).padEnd(100);
      const place = () => ready(() => tree.find(element));
      tree.insert(place(), element);
      if (i === 0) continue;
      const before = nodes();
      tree.remove(place());
      tree.insert(place(), element);
      expect(nodes()).toBe(before);
    }
  },
);

test("a queue has full leaves, whatever end it grows at", () => {
  for (const end of ["left", "right"]) {
    const rows = new MapRows(new SeededRandom(1), 0);
    const tree = new TreeEditor(rows, PREFIX, encodeRoot(EMPTY_TREE), false);
    for (let i = 0; i < 6400; i++)
      tree.insert(
        ready(() => tree.at(end === "left" ? 0 : i)),
        "x",
      );
    tree.flush();
    expect(rows.rows.size).toBe(1 + 6400 / 64);
  }
});

test("the rows of a tree have the frozen format", () => {
  const hex = (text: ByteString): string => bytesOf(text).toString("hex");
  const rows = new MapRows(new SeededRandom(1), 0);
  const builder = new TreeBuilder(rows, "", true);
  for (let i = 0; i < 65; i++) builder.add(`k${String.fromCharCode(0x30 + i)}!`);
  expect(hex(builder.finish())).toBe("010100000003" + "4001");
  const shown = Object.fromEntries([...rows.rows].map(([key, row]) => [hex(key), hex(row)]));
  expect(shown["00000000"]).toBe("0002" + "0000000100000000" + "0000000200000002" + "6b70");
  expect(shown["00000001"]).toMatch(/^036b3021036b3121/);
  expect(shown["00000002"]).toBe("036b7021");
});

test("a tree is read from its frozen bytes, with any limits", () => {
  const rows = new MapRows(new SeededRandom(1), 0);
  const frozen = {
    // The root has the nodes 5 and 9. All elements from "m" on are below node 9.
    "00000000": "0002" + "0000000500000000" + "0000000900000001" + "6d",
    "00000005": "0001" + "0000000100000000",
    "0000000500": "02",
    "00000001": "0161" + "0162",
    "00000009": "0002" + "0000000200000000" + "0000000300000002" + "6d70",
    "0000000900": "8101" + "01",
    "00000002": "016d" + "026d6d".repeat(128),
    "00000003": "036d7071",
  };
  for (const [key, row] of Object.entries(frozen)) rows.rows.set(textOfHex(key), textOfHex(row));
  const tree = new CountedTree(rows, "", textOfHex("01" + "02" + "0000000a" + "02" + "8201"));
  expect(tree.length).toBe(132);
  expect([0, 1, 2, 3, 130, 131].map((rank) => ready(() => tree.at(rank)).element)).toEqual([
    "a",
    "b",
    "m",
    "mm",
    "mm",
    "mpq",
  ]);
  expect(["", "b", "c", "mp", "n"].map((text) => ready(() => tree.find(text)).rank)).toEqual([
    0, 1, 2, 131, 132,
  ]);
});

test.each([false, true])(
  "a page has few long elements, also after many short ones (reversed: %s)",
  (isReversed) => {
    const rows = new MapRows(new SeededRandom(1), 0.01);
    const builder = new TreeBuilder(rows, PREFIX, false);
    const elements = Array.from({ length: 5000 }, (_, at) =>
      String(at).padEnd(at >= 2000 && at < 3000 ? 600 : 0),
    );
    for (const element of elements) builder.add(element);
    const tree = new CountedTree(rows, PREFIX, builder.finish());
    const pages: (readonly ByteString[])[] = [];
    run(tree.eachPage(0, elements.length, isReversed, (page) => void pages.push(page)));
    expect(pages.flat()).toEqual(isReversed ? elements.reverse() : elements);
    expect(Math.max(...pages.map((page) => page.filter(({ length }) => length === 600).length))).toBe(64);
    expect(Math.max(...pages.map(({ length }) => length))).toBe(1000);
  },
);
