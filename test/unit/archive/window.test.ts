// How the window grows and shrinks, and which times `--at` finds in it.
import { execFileSync } from "node:child_process";
import { extendedSpans, trimmedSpans } from "../../../src/archive/index";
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

describe("--at", () => {
  const NOON = Date.UTC(2026, 11, 28, 12);
  const SPANS = [
    { fromMs: NOON - 7_200_000, toMs: NOON - 3_600_000, shards: {} },
    { fromMs: NOON - 1_800_500, toMs: NOON, shards: {} },
  ];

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
  ])("%s is understood", (text, agoMs) => {
    expect(momentAt(text, SPANS, NOON).moment).toEqual({ ms: NOON - agoMs, counter: 0xffff });
  });

  test.each([
    ["11:59", "is ambiguous"],
    ["2026-12-28", "is ambiguous"],
    ["12/11/2026 11:59", "is ambiguous"],
    ["1 month ago", "is ambiguous"],
    ["2026-02-30 11:59:00Z", "does not exist"],
    ["2026-12-28 12:00:01Z", "cannot restore 2026-12-28 12:00:01.000Z"],
    ["45 minutes ago", "cannot restore 2026-12-28 11:15:00.000Z"],
  ])("%s is refused, with the window", (text, reason) => {
    expect(() => momentAt(text, SPANS, NOON)).toThrow(reason);
    expect(() => momentAt(text, SPANS, NOON)).toThrow(
      "11:00:00Z\n  from 2026-12-28 11:30:00Z to 2026-12-28 12:00:00Z",
    );
  });

  test("a time without a zone is local, unless daylight saving time repeats or skips it", () => {
    const program = `
      const { momentAt } = require(${JSON.stringify(require.resolve("../../../src/cli/archive/moments"))});
      for (const time of process.argv.slice(1))
        try { console.log(momentAt(time, [{ fromMs: 0, toMs: 2e12 }], 0).text) } catch (error) { console.log(error.message.split("\\n")[0]) }`;
    const times = ["2026-07-01 14:00", "2026-10-25 02:30", "2026-03-29 02:30"];
    const output = execFileSync(process.execPath, ["-e", program, ...times], {
      env: { TZ: "Europe/Berlin" },
      encoding: "utf8",
    });
    expect(output.trim().split("\n")).toEqual([
      "2026-07-01 12:00:00.000Z",
      expect.stringContaining('Write "2026-10-25 00:30:00Z" or "2026-10-25 01:30:00Z"'),
      expect.stringContaining("does not exist in this machine's time zone"),
    ]);
  });
});
