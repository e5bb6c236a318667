import { BusyMap, BusySet, SeededRandom } from "../../../../src/base/primitives/index";

test("a busy map has the entries of a plain one, in the same order, however often it moves", () => {
  const random = new SeededRandom(1);
  const busy = new BusyMap<number, number>();
  const plain = new Map<number, number>();
  for (let step = 0; step < 5000; step++) {
    const key = random.below(20);
    if (random.chance(0.5)) {
      expect(busy.delete(key)).toBe(plain.delete(key));
    } else {
      busy.set(key, step);
      plain.set(key, step);
    }
    expect([busy.size, busy.has(key), busy.get(key)]).toEqual([plain.size, plain.has(key), plain.get(key)]);
    expect([...busy.keys(), ...busy.values()]).toEqual([...plain.keys(), ...plain.values()]);
  }
});

test("a busy set keeps its members while others come and go", () => {
  const set = new BusySet<number>();
  for (let member = 0; member < 2000; member++) {
    set.add(member);
    if (member % 500 !== 0) expect(set.delete(member)).toBe(true);
  }
  expect([set.size, ...set]).toEqual([4, 0, 500, 1000, 1500]);
});
