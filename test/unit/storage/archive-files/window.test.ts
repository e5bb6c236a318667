// How the window grows and shrinks.
import {
  extendedSpans,
  spanAt,
  spanWithStamp,
  timesOf,
  trimmedSpans,
  trustedAfter,
} from "../../../../src/storage/archive-files/index";
import type { Span } from "../../../../src/storage/archive-files/index";
import { ERA_MS } from "../../../../src/base/primitives/index";

/** Each shard is given by its first and last moment. */
function extended(spans: readonly Span[], shards: Record<number, readonly [number, number]>, nowMs = 0) {
  const progress = new Map(
    Object.entries(shards).map(([id, [fromMs, toMs]]) => [Number(id), { fromMs, toMs, lastIndex: 7 }]),
  );
  return extendedSpans(spans, progress, { startedMs: 100, nowMs });
}

const ends = (spans: readonly Span[]) => spans.map(({ fromMs, toMs }) => [fromMs, toMs]);
const FIRST = extended([], { 1: [1, 300], 2: [150, 200] });

test("a window needs every shard, begins with the archive, and never shrinks at its end", () => {
  expect(ends(FIRST)).toEqual([[150, 200]]);
  expect(ends(extended([], { 1: [1, 300] }))).toEqual([[100, 300]]);
  expect(extended([], { 1: [1, 300], 2: [301, 400] })).toEqual([]);
  expect(extended(FIRST, { 1: [1, 180], 2: [150, 400] })).toBe(FIRST);
});

test("a shard whose chain has begun anew leaves a gap, and so does a new era", () => {
  expect(ends(extended(FIRST, { 1: [1, 500], 2: [400, 600] }))).toEqual([
    [150, 200],
    [400, 500],
  ]);
  expect(ends(extended(FIRST, { 1: [1, ERA_MS + 5] }))).toEqual([
    [150, 200],
    [ERA_MS + 5, ERA_MS + 5],
  ]);
});

test("a removed shard stays in the window as long as it has existed there", () => {
  const spans = extended(extended(FIRST, { 1: [1, 500] }, 510), { 1: [1, 900] }, 910);
  expect(spans[0]!.shards[2]).toEqual({ lastIndex: 7, removedMs: 510 });
  expect(Object.keys(trimmedSpans(spans, 510)[0]!.shards)).toEqual(["1", "2"]);
  expect(Object.keys(trimmedSpans(spans, 511)[0]!.shards)).toEqual(["1"]);
});

test("the last moment outlives any horizon", () => {
  expect(ends(trimmedSpans(extended(FIRST, { 1: [400, 500] }), 9000))).toEqual([[500, 500]]);
});

test("a shard with another history begins a span, also one that ends earlier if the data may have gone back", () => {
  const progress = (toMs: number) => new Map([[1, { history: 9, fromMs: 1, toMs, lastIndex: 7 }]]);
  const after = (toMs: number, mayGoBack: boolean) =>
    ends(extendedSpans(FIRST, progress(toMs), { startedMs: 100, nowMs: 0, mayGoBack })).slice(1);
  expect([after(300, false), after(180, false), after(180, true)]).toEqual([[[201, 300]], [], [[180, 180]]]);
});

describe("after a start with a wrong clock", () => {
  const [DAY, T] = [86_400_000, Date.UTC(2026, 11, 28)];
  const grown = (...times: number[]) =>
    times.reduce<readonly Span[]>((spans, toMs) => extended(spans, { 1: [T - 9000, toMs] }), []);
  const AHEAD = grown(
    T - 5000,
    T,
    T + 30 * DAY,
    T + 30 * DAY + 6000,
    ERA_MS + T + 20_000,
    ERA_MS + T + 25_000,
  );
  const BEHIND = grown(T - 5000, T, ERA_MS + T - 30 * DAY, ERA_MS + T + 20_000, ERA_MS + T + 25_000);

  test.each([[AHEAD], [BEHIND]])("each time comes from the span that had the right clock: %#", (spans) => {
    const found = [T - 1000, T + 22_000, T + 26_000].map((ms) => spans.indexOf(spanAt({ spans }, ms)!));
    expect(found).toEqual([0, 1, -1]);
    expect(timesOf({ spans }).at(-1)!.toMs).toBe(T + 25_000);
  });

  test("the times of a clock that was behind are not in the window, but an entry of its first seconds is found", () => {
    expect(timesOf({ spans: BEHIND })).toEqual([
      { fromMs: T - 9000, toMs: T },
      { fromMs: T + 20_000, toMs: T + 25_000 },
    ]);
    expect(spanAt({ spans: BEHIND }, T - 600_000)).toBeUndefined();
    expect(spanWithStamp(BEHIND, 0, ERA_MS + T - 30 * DAY - 2000)).toBe(BEHIND[1]);
  });

  test("nor are they if the clock was ahead before", () => {
    const behind = [T - 30 * DAY, T + 20_000, T + 25_000].map((ms) => ERA_MS + ms);
    const spans = grown(T - 5000, T, T + 365 * DAY, ...behind);
    expect(timesOf({ spans })).toEqual([{ fromMs: T - 9000, toMs: T + 25_000 }]);
  });

  test("nor later, when the right time has reached that of the clock that was ahead", () => {
    const later = Array.from({ length: 20 }, (_, i) => T + 20_000 + i * 5000);
    const spans = grown(T - 5000, T, T + 60_000, ...[T - 30 * DAY, ...later].map((ms) => ERA_MS + ms));
    expect(timesOf({ spans })).toEqual([{ fromMs: T - 9000, toMs: later.at(-1) }]);
  });

  test.each([[[]], [[T + 365 * DAY]]])("nor if it is behind once more, after %j", (ahead) => {
    const first = [T - 30 * DAY, T + 20_000, T + 25_000, ...ahead].map((ms) => ERA_MS + ms);
    const second = [T - 30 * DAY + 30_000, T + 40_000, T + 45_000].map((ms) => 2 * ERA_MS + ms);
    const times = timesOf({ spans: grown(T - 5000, T, ...first, ...second) });
    expect(times.map(({ fromMs }) => fromMs - T).slice(0, 2)).toEqual([-9000, 20_000]);
    expect(times.at(-1)!.toMs).toBe(T + 45_000);
  });

  test("nor when the span before them has gone", () => {
    const spans = trimmedSpans(BEHIND, T + 1);
    expect(timesOf({ spans })).toEqual([{ fromMs: T + 20_000, toMs: T + 25_000 }]);
  });

  test("a span that has leapt ahead before the window heard of it gives way to the right times", () => {
    const spans = [T + 30 * DAY, ERA_MS + T + 20_000, ERA_MS + T + 25_000].reduce(
      (before, toMs) => extended(before, { 1: [T + 5000, toMs] }),
      grown(T - 5000, T),
    );
    expect([T + 6000, T + 22_000].map((ms) => spans.indexOf(spanAt({ spans }, ms)!))).toEqual([1, 2]);
  });

  test("the span of a clock that was ahead goes with its last right moment", () => {
    expect([T, T + 1].map((horizonMs) => trimmedSpans(AHEAD, horizonMs).length)).toEqual([2, 1]);
  });

  test("the trusted time follows slowly in both directions", () => {
    const after = [T + 5000, T + 30 * DAY, T - 30 * DAY].map((nowMs) => trustedAfter(T, nowMs, 6000) - T);
    expect(after).toEqual([5000, 6600, -6000]);
  });
});

test("of two spans with the same time, the longer one is restored", () => {
  const long = { ...FIRST[0]!, fromMs: 1000, toMs: 9000 };
  const short = { ...long, fromMs: ERA_MS + 2000, toMs: ERA_MS + 3000 };
  const longer = { ...short, toMs: ERA_MS + 20_000 };
  expect(spanAt({ spans: [long, short] }, 2500)).toBe(long);
  expect(spanAt({ spans: [long, longer] }, 2500)).toBe(longer);
});
