// Tests the seeded random generator. Its numbers are frozen here, because issues quote the seeds of failed runs.
import { SeededRandom } from "../../../../src/base/primitives/index";

test("a seed yields the same numbers in every version", () => {
  const draws = (seed: number): number[] => {
    const random = new SeededRandom(seed);
    return [random.next32(), random.next32(), random.next32()];
  };
  expect(draws(1)).toEqual(draws(1));
  expect(draws(1)).not.toEqual(draws(2));
  expect(draws(1)).not.toEqual(draws(1 + 2 ** 32));
  expect([draws(1), draws(2 ** 52 + 5)]).toMatchInlineSnapshot(`
   [
     [
       2308299391,
       1950625580,
       354034397,
     ],
     [
       3391089686,
       2378279205,
       2294157957,
     ],
   ]
  `);
});

test("draws reach their bounds and never leave them", () => {
  const random = new SeededRandom(3);
  for (const bound of [1, 2, 3, 10, 2 ** 31 + 1, 2 ** 32]) {
    for (let count = 0; count < 200; count++) {
      const value = random.below(bound);
      expect(Number.isInteger(value) && value >= 0 && value < bound).toBe(true);
    }
  }
  const seen = new Set(Array.from({ length: 200 }, () => random.between(-1, 2)));
  expect([...seen].sort((left, right) => left - right)).toEqual([-1, 0, 1, 2]);
  expect(() => random.below(0)).toThrow(RangeError);
  expect(() => random.pick([])).toThrow(RangeError);
  expect(random.pick([undefined])).toBe(undefined);
});

test("draws are spread evenly", () => {
  const random = new SeededRandom(4);
  const counts = new Array<number>(10).fill(0);
  for (let count = 0; count < 100_000; count++) counts[random.below(10)]!++;
  for (const count of counts) expect(Math.abs(count - 10_000)).toBeLessThan(500);
  let hits = 0;
  for (let count = 0; count < 100_000; count++) if (random.chance(0.25)) hits++;
  expect(Math.abs(hits - 25_000)).toBeLessThan(800);
});

test("a shuffle keeps all items, and forked generators draw different numbers", () => {
  const random = new SeededRandom(5);
  const items = Array.from({ length: 50 }, (_, item) => item);
  const shuffled = random.shuffle(items.slice());
  expect(shuffled).not.toEqual(items);
  expect(shuffled.toSorted((left, right) => left - right)).toEqual(items);
  const [left, right] = [random.fork(), random.fork()];
  const draws = [left, right, random].map((generator) => generator.bytes(8).toString("hex"));
  expect(new Set(draws).size).toBe(3);
});

test("a range of more than 32 bits is refused", () => {
  expect(() => new SeededRandom(1).below(2 ** 32 + 1)).toThrow(RangeError);
});
