// Tests medians, quantiles and ratios of pairs.
import * as fc from "fast-check";
import { median, medianInterval, quantile, ratioOfPairs, spread } from "../../../bench/harness/statistics";

describe("medians and quantiles", () => {
  test("the median is the middle value, or the mean of the two middle ones", () => {
    expect(median([3])).toBe(3);
    expect(median([9, 1, 5])).toBe(5);
    expect(median([4, 1, 3, 2])).toBe(2.5);
  });

  test("a quantile is interpolated between its neighbours", () => {
    const values = [10, 20, 30, 40, 50];
    expect(quantile(values, 0)).toBe(10);
    expect(quantile(values, 0.25)).toBe(20);
    expect(quantile(values, 0.9)).toBeCloseTo(46);
    expect(quantile(values, 1)).toBe(50);
  });

  test("an empty list has no median", () => {
    expect(() => median([])).toThrow("needs values");
  });

  test("the list is not reordered", () => {
    const values = [3, 1, 2];
    median(values);
    expect(values).toEqual([3, 1, 2]);
  });

  test("the median lies within the spread, with at most half of the values on each side", async () => {
    await fc.assert(
      fc.property(fc.array(fc.double({ noNaN: true, min: -1e9, max: 1e9 }), { minLength: 1 }), (values) => {
        const figure = spread(values);
        expect(figure.count).toBe(values.length);
        expect(figure.median).toBeGreaterThanOrEqual(figure.lowest);
        expect(figure.median).toBeLessThanOrEqual(figure.highest);
        const below = values.filter((value) => value < figure.median).length;
        const above = values.filter((value) => value > figure.median).length;
        expect(Math.max(below, above)).toBeLessThanOrEqual(values.length / 2);
      }),
    );
  });
});

describe("ratios", () => {
  test("a ratio is the median of the pairs' ratios, not the ratio of two medians", () => {
    const subject = [100, 60, 30];
    const reference = [50, 60, 60];
    expect(ratioOfPairs(subject, reference)).toEqual({ median: 1, lowest: 0.5, highest: 2, count: 3 });
  });

  test("a value without a partner is left out", () => {
    expect(ratioOfPairs([1], [])).toBeUndefined();
    expect(ratioOfPairs([1, 3], [undefined, 2, 5])).toMatchObject({ median: 1.5, count: 1 });
  });

  test("a reference of 0 gives no ratio", () => {
    expect(ratioOfPairs([1], [0])).toBeUndefined();
  });
});

test("the 95 % interval of a median leaves out as many values on each side as chance allows", () => {
  const upTo = (count: number) => Array.from({ length: count }, (_, i) => i + 1);
  expect(medianInterval(upTo(5))).toBeUndefined();
  expect(medianInterval(upTo(6))).toEqual({ low: 1, high: 6 });
  expect(medianInterval(upTo(11))).toEqual({ low: 2, high: 10 });
  expect(medianInterval(upTo(25).reverse())).toEqual({ low: 8, high: 18 });
});
