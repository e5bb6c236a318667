// Tests the soak's verdicts with series whose trend is known.
import { SAMPLES_AT_LEAST, trendOf } from "../../../bench/soak/trend";
import type { Point } from "../../../bench/soak/trend";
import { SeededRandom } from "../../../src/base/primitives/index";

const SAMPLES = 240;
const tenth = (level: number): number => level * 0.1;

function series(
  value: (share: number, random: SeededRandom, at: number) => number,
  count = SAMPLES,
): Point[] {
  const random = new SeededRandom(3);
  return Array.from({ length: count }, (_, at) => ({
    seconds: at * 5,
    value: value(at / count, random, at),
  }));
}

const jitter = (random: SeededRandom, width: number): number => (random.below(2001) / 1000 - 1) * width;

test("noise around a constant level is flat", () => {
  const trend = trendOf(
    series((_, random) => 200 + jitter(random, 12)),
    tenth,
  );
  expect(trend.verdict).toBe("flat");
  expect(trend.level).toBeGreaterThan(190);
  expect(trend.level).toBeLessThan(210);
});

test("a sawtooth is flat", () => {
  expect(
    trendOf(
      series((_, random, at) => 200 + (at % 9) * 10 + jitter(random, 5)),
      tenth,
    ).verdict,
  ).toBe("flat");
});

test("a series that fills up at the beginning is flat", () => {
  expect(
    trendOf(
      series((share) => 300 * Math.min(1, share / 0.25)),
      tenth,
    ).verdict,
  ).toBe("flat");
});

test("a falling series is flat", () => {
  expect(
    trendOf(
      series((share) => 300 - 200 * share),
      tenth,
    ).verdict,
  ).toBe("flat");
});

test("a leak is found despite noise and a sawtooth", () => {
  const leak = trendOf(
    series((share, random, at) => 200 + 80 * share + (at % 7) * 5 + jitter(random, 20)),
    tenth,
  );
  expect(leak.verdict).toBe("grows");
  expect(leak.growth).toBeGreaterThan(40);
  expect(leak.growth).toBeLessThan(72);
  expect(leak.lowest).toBeLessThan(leak.growth);
  expect(leak.highest).toBeGreaterThan(leak.growth);
});

test("a slow rise within the tolerance is flat", () => {
  expect(
    trendOf(
      series((share, random) => 200 + 8 * share + jitter(random, 2)),
      tenth,
    ).verdict,
  ).toBe("flat");
});

test("a series that swings too widely is not decided", () => {
  // Two periods of a wave lie in the judged part.
  const swinging = series((share) => 200 + 60 * Math.sin(20 * share));
  expect(trendOf(swinging, tenth).verdict).toBe("not decided");
});

test("a series with too few samples is refused", () => {
  expect(() =>
    trendOf(
      series(() => 1, SAMPLES_AT_LEAST - 1),
      tenth,
    ),
  ).toThrow("enough samples");
  expect(
    trendOf(
      series(() => 1, SAMPLES_AT_LEAST),
      tenth,
    ).verdict,
  ).toBe("flat");
});
