// How the window grows and shrinks, and which times `--at` finds in it.
import { execFileSync } from "node:child_process";
import {
  extendedSpans,
  spanAt,
  spanWithStamp,
  timesOf,
  trimmedSpans,
  trustedAfter,
} from "../../../src/archive/index";
import type { Span } from "../../../src/archive/index";
import { ERA_MS } from "../../../src/base/index";
import { momentAt } from "../../../src/cli/archive/moments";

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

  test("the span of a clock that was ahead goes with its last right moment", () => {
    expect([T, T + 1].map((horizonMs) => trimmedSpans(AHEAD, horizonMs).length)).toEqual([2, 1]);
  });

  test("the trusted time follows slowly in both directions", () => {
    const after = [T + 5000, T + 30 * DAY, T - 30 * DAY].map((nowMs) => trustedAfter(T, nowMs, 6000) - T);
    expect(after).toEqual([5000, 6600, -6000]);
  });
});

describe("--at", () => {
  const NOON = Date.UTC(2026, 11, 28, 12);
  const SPANS = [
    { fromMs: NOON - 7_200_000, toMs: NOON - 3_600_000, shards: {} },
    { fromMs: NOON - 1_800_500, toMs: NOON, shards: {} },
  ];
  const WINDOW = { cluster: "c", level: 6, spans: SPANS };

  test.each([
    ["2026-12-28 11:59:07Z", 53_000],
    ["2026-12-28T11:59:07.25Z", 52_750],
    ["2026-12-28 11:59 UTC", 60_000],
    ["2026-12-28 17:29:00+05:30", 60_000],
    ["2026-12-28 06:59:00 -0500", 60_000],
    ["10 minutes ago", 600_000],
    [" 1 Hour  ago", 3_600_000],
    ["90s ago", 90_000],
    ["latest", 0],
    ["an hour ago", 3_600_000],
    ["half an hour ago", 1_800_000],
    ["a minute and 5 seconds ago", 65_000],
    ["1h30m ago", 5_400_000],
    ["1.5 hours ago", 5_400_000],
    ["Mon Dec 28 11:59:07 UTC 2026", 53_000],
    ["Mon Dec 28 12:59:07 PM CET 2026", 53_000],
    ["Mon 28 Dec 2026 06:59:07 AM EST", 53_000],
    ["Mon 28 Dec 14:59:07 +03 2026", 53_000],
    ["Mon, 28 Dec 2026 11:59:07 +0000", 53_000],
    ["Mon Dec 28 2026 12:59:07 GMT+0100 (Central European Standard Time)", 53_000],
    ["2026-12-28T11:59:07,250000000+00:00", 52_750],
    ["2026-12-28 12:59 Europe/Berlin", 60_000],
    ["2026-12-28 03:59 America/Los_Angeles", 60_000],
    [`${NOON / 1000 - 60}`, 60_000],
    [`@${NOON / 1000 - 60}.5`, 59_500],
    [`${NOON - 250}`, 250],
  ])("%s is understood", (text, agoMs) => {
    expect(momentAt(text, WINDOW, NOON).moment).toEqual({ ms: NOON - agoMs, counter: 0xffff });
  });

  test.each([
    ["11:59", "is ambiguous"],
    ["2026-12-28", "is ambiguous"],
    ["12/11/2026 11:59", "is ambiguous"],
    ["1 month ago", "is ambiguous"],
    ["2026-12-28 11:59:00+99", "offset that no time zone has"],
    ["2026-12-28 11:59:00+01:75", "offset that no time zone has"],
    ["2026-12-28 11:59 XYZ", "unknown time zone"],
    ["2026-12-28 11:59 Europe/Atlantis", "unknown time zone"],
    ["2026-12-28 11:59 UTC CET", "is ambiguous"],
    ["Tue Dec 28 11:59:07 UTC 2026", "day of the week"],
    ["Dec 28 11:59:07 UTC", "is ambiguous"],
    ["2026-12-28 13:59 PM UTC", "does not exist"],
    ["2026-10-25 02:30 Europe/Berlin", "clocks were put back"],
    ["20261228", "is ambiguous"],
    ["2026-02-30 11:59:00Z", "does not exist"],
    ["2026-12-28 12:00:01Z", "cannot restore 2026-12-28 12:00:01.000Z"],
    ["45 minutes ago", "cannot restore 2026-12-28 11:15:00.000Z"],
  ])("%s is refused, with the window", (text, reason) => {
    expect(() => momentAt(text, WINDOW, NOON)).toThrow(reason);
    expect(() => momentAt(text, WINDOW, NOON)).toThrow(
      "11:00:00Z\n  from 2026-12-28 11:30:00Z to 2026-12-28 12:00:00Z",
    );
  });

  test("a time without a zone is local, unless daylight saving time repeats or skips it", () => {
    const program = `
      const { momentAt } = require(${JSON.stringify(require.resolve("../../../src/cli/archive/moments"))});
      for (const time of process.argv.slice(1))
        try { console.log(momentAt(time, { spans: [{ fromMs: 0, toMs: 2e12 }] }, 0).text) } catch (error) { console.log(error.message.split("\\n")[0]) }`;
    const times = [
      "2026-07-01 14:00",
      "2026-10-25 02:30",
      "2026-03-29 02:30",
      "2026-07-01 14:00 CST",
      "2026-07-01 14:00 IST",
    ];
    const output = execFileSync(process.execPath, ["-e", program, ...times], {
      env: { TZ: "Europe/Berlin" },
      encoding: "utf8",
    });
    expect(output.trim().split("\n")).toEqual([
      "2026-07-01 12:00:00.000Z",
      expect.stringContaining('Write "2026-10-25 00:30:00Z" or "2026-10-25 01:30:00Z"'),
      expect.stringContaining("does not exist in this machine's time zone"),
      expect.stringContaining("several zones are called CST"),
      "2026-07-01 12:00:00.000Z",
    ]);
  });
});
