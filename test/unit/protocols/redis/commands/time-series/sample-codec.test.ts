// The compression of samples gives every number back exactly.
import { ByteReader, SeededRandom, bytesOf } from "../../../../../../src/base/primitives/index";
import {
  encodeSamples,
  readSamples,
} from "../../../../../../src/protocols/redis/commands/time-series/sample-codec";

function sums(count: number, start: number, step: () => number): number[] {
  const totals = [];
  for (let total = start + step(); totals.length < count; total += step()) totals.push(total);
  return totals;
}

const ODD = [
  NaN,
  -0,
  0,
  Infinity,
  -Infinity,
  Number.MAX_VALUE,
  Number.MIN_VALUE,
  2 ** 50,
  -(2 ** 50),
  2 ** 53,
  0.1 + 0.2,
  1e-9,
  1e-10,
];

test("random columns come back exactly, in each form", () => {
  const random = new SeededRandom(1);
  const forms = new Set<number>();
  for (let round = 0; round < 2000; round++) {
    const count = random.pick([0, 1, 2, 33, 34, 100]);
    const [gap, spread, scale] = [2 ** random.below(46), 2 ** random.below(52), 10 ** random.below(12)];
    const below = (bound: number): number => Math.floor((random.below(2 ** 30) / 2 ** 30) * bound);
    const times = sums(count, random.pick([-1, 1.8e12]), () => 1 + below(gap));
    if (count > 0 && random.chance(0.1)) times[count - 1] = Number.MAX_SAFE_INTEGER;
    const values = times.map(() =>
      random.chance(0.005) ? random.pick(ODD) : (below(spread) - below(spread)) / scale,
    );
    const encoded = encodeSamples({ times, values }, round % 10 > 0);
    const input = new ByteReader(bytesOf(encoded));
    expect([readSamples(input, count), input.failed, input.remaining]).toEqual([{ times, values }, false, 0]);
    forms.add(encoded.charCodeAt(0));
  }
  expect(forms.size).toBe(12);
});

test("a counter that is read every ten seconds takes about a byte for a sample", () => {
  const random = new SeededRandom(1);
  const times = Array.from({ length: 1024 }, (_, at) => 1.8e12 + at * 10_000);
  const values = sums(times.length, 1e9, () => random.below(100));
  expect(encodeSamples({ times, values }, true).length / times.length).toBeLessThan(1.1);
});
