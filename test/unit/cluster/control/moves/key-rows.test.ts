import { pagesOf } from "../../../../../src/cluster/control/moves/key-rows";
import type { RowSource } from "../../../../../src/cluster/control/moves/key-rows";
import { KeySet } from "../../../../../src/database/routing/index";
import { Space, isPlainSpace, u16String, u32String } from "../../../../../src/storage/engine/index";

const space = (number: number): string => String.fromCharCode(number);
const escaped = (key: string): string => `${key.replaceAll("\0", "\0\xff")}\0\x01`;
const ORDERED = ["", "a", "a\0", "a\0b", "ab", "b", "\xff"];
/** The group's database 0 has the physical id 16, and id 0 was flushed. */
const DATABASES = [16, 1];

const ROWS = [
  ...[0, 6, 7, 8, 9, 100, 16383].flatMap((slot) => [
    ...[0, 1, 16].flatMap((id) =>
      [Space.header, Space.element, Space.item].map(
        (each) => `${space(each)}${u32String(id)}${u16String(slot)}key`,
      ),
    ),
    ...[Space.globalIndex, Space.streamRecord].map(
      (each) => `${space(each)}${u32String(3)}entry${u16String(slot)}`,
    ),
    `${space(Space.clientTransaction)}${u16String(slot)}start`,
    `${space(Space.feedState)}${u16String(slot)}stream`,
  ]),
  ...ORDERED.flatMap((key) => [
    ...[Space.ordered, Space.intent].map((each) => space(each) + key),
    ...[Space.orderedVersion, Space.orderedValue].map((each) => `${space(each)}${escaped(key)}time`),
  ]),
  `${space(Space.groupRow)}${u32String(1)}horizon`,
].sort();

const SOURCE: RowSource = {
  databases: DATABASES,
  async scan(lower, upper, { maxRows }) {
    const found = ROWS.filter((row) => lower <= row && row < upper);
    return { keys: found.slice(0, maxRows), values: found.slice(0, maxRows), done: found.length <= maxRows };
  },
};

test("the sample has rows in every space of plain rows, so a new space cannot be forgotten", () => {
  const spaces = new Set(ROWS.map((row) => row.charCodeAt(0)));
  expect(Object.values(Space).filter((each) => isPlainSpace(each) && !spaces.has(each))).toEqual([]);
});

test.each([
  ["all keys", KeySet.ALL],
  ["two ranges of slots", KeySet.ofSlots(7, 9).union(KeySet.ofSlots(16383, 16384))],
  ["ordered keys between zero bytes", KeySet.ofOrdered("a\0", "a\0b").union(KeySet.ofOrdered("ab", ""))],
])("the pages of %s have each of their rows once, with logical databases", async (_, keys) => {
  const found: string[] = [];
  for await (const page of pagesOf(keys, SOURCE, { maxRows: 2, maxBytes: 1000 })) {
    found.push(...page.values);
    for (const key of page.keys)
      if (key.charCodeAt(0) <= Space.element) expect(key.charCodeAt(4)).toBeLessThan(2);
  }
  const isFlushed = (row: string): boolean =>
    row.charCodeAt(0) <= Space.element && row.startsWith(u32String(0), 1);
  expect(found.sort()).toEqual(ROWS.filter((row) => keys.hasRow(row) === true && !isFlushed(row)));
  expect(found.length).toBeGreaterThan(10);
});
