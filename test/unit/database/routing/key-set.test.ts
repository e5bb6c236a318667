import { SLOT_COUNT, SeededRandom } from "../../../../src/base/primitives/index";
import { FIRST_CATALOG, KeySet } from "../../../../src/database/routing/index";

const KEYS = ["", "\0", "a", "a\0", "ab", "b", "m", "z", "\xff"];
const SLOTS = [0, 1, 2, 7, 8, 100, SLOT_COUNT - 1];

function draw(random: SeededRandom) {
  const slots = new Set(SLOTS.filter(() => random.next32() % 2 === 0));
  const ordered = KeySet.from({ slots: [], ordered: KEYS.filter(() => random.next32() % 2 === 0) });
  return KeySet.ofSlotsWhere((slot) => slots.has(slot)).union(ordered);
}

test("union, intersection and difference agree with membership", () => {
  const random = new SeededRandom(1);
  for (let round = 0; round < 40; round++) {
    const [one, other] = [draw(random), draw(random)];
    const members = (set: KeySet) => [
      ...SLOTS.map((slot) => set.hasSlot(slot)),
      ...KEYS.map((key) => set.hasOrdered(key)),
    ];
    const [a, b] = [members(one), members(other)];
    expect(members(one.union(other))).toEqual(a.map((is, at) => is || b[at]));
    expect(members(one.intersect(other))).toEqual(a.map((is, at) => is && b[at]));
    expect(members(one.without(other))).toEqual(a.map((is, at) => is && !b[at]));
    expect(one.without(other).union(one.intersect(other))).toEqual(one);
  }
});

test("group 1 of the first catalog has all keys, and no other group has any", () => {
  expect(KeySet.ofGroup(FIRST_CATALOG, 1)).toEqual(KeySet.ALL);
  expect(KeySet.ofGroup(FIRST_CATALOG, 2).isEmpty).toBe(true);
});

test("slots are counted, and taken from the lowest on", () => {
  const set = KeySet.ofSlots(10, 20).union(KeySet.ofSlots(50, 60));
  expect([set.slotCount, set.firstSlots(12).slots]).toEqual([20, [10, 20, 50, 52]]);
  expect([0, 19, 20, 60].map((slot) => set.slotRangeFrom(slot))).toEqual([
    [10, 20],
    [10, 20],
    [50, 60],
    undefined,
  ]);
});
