import { BusyMap, SeededRandom } from "../../../src/base/index";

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
