// Tests the short report of `npm run bench` on invented measurements.
import type { Findings, Round, ServerName } from "../../../bench/latency/findings";
import { noiseOf } from "../../../bench/latency/noise";
import { pageOf } from "../../../bench/latency/page";
import { screenOf } from "../../../bench/latency/screen";
import { Timetable } from "../../../bench/latency/timetable";
import { LatencyTrace } from "../../../bench/load/index";

/** Every GET takes `ms`, and every SET four times as long. */
function round(ms: number, more: Partial<Round> = {}): Round {
  const kinds = Uint8Array.from({ length: 1000 }, (_, at) => at % 2);
  const latenciesUs = Float32Array.from(kinds, (kind) => ms * (kind === 0 ? 4000 : 1000));
  const trace = new LatencyTrace({
    startedAtMs: 0,
    rate: 1000,
    commands: ["SET", "GET"],
    kinds,
    latenciesUs,
  });
  return { trace, cpuUs: 100 * ms, lateMs: 0.1, foreignCores: 0, ...more };
}

function findings(redis: Round[] | undefined): Findings {
  const rounds = new Map<ServerName, Round[]>([
    ["node", [round(0.1), round(0.15), round(0.9)]],
    ["cluster", [round(1), round(1), round(1)]],
  ]);
  if (redis !== undefined) rounds.set("redis", redis);
  const rates = new Map([...rounds.keys()].map((name) => [name, [name === "redis" ? 1_000_000 : 500_000]]));
  return {
    redisVersion: redis && "8.8.0",
    idleSeconds: 20,
    keys: 1000,
    rounds,
    start: round(3).trace,
    throughput: new Map(Array.from({ length: 7 }, (_, at) => [`load ${at}`, rates])),
    stacks: new Map([["JS:run;flush", 5]]),
    scale: 1,
    setting: "a <machine>",
  };
}

const QUIET = [round(0.1), round(0.1), round(0.1)];

test("the screen has medians, ratios to Redis and marks beyond the budget, in 80 columns and 24 lines", () => {
  const screen = screenOf(findings(QUIET));
  expect(screen).toMatch(/one node( +0\.15){3}( +0\.60){3} +15\n +against Redis( +1\.50×){7}\n/);
  expect(screen).toMatch(/three nodes +1\.00! +1\.00 +1\.00 +4\.00! +4\.00 /);
  expect(screen).toMatch(/load 0( +500,000 \(0\.50×\)){2} +1,000,000\n/);
  expect(screen).toContain("12.0 ms: 3.0 ×");
  expect(screen).toContain("quiet enough");
  const lines = screen.split("\n");
  expect(lines.length).toBeLessThan(24);
  expect(lines.filter(({ length }) => length > 80)).toEqual([]);
});

test("without Redis, the screen and the page say so, and have no ratios", () => {
  for (const text of [screenOf(findings(undefined)), pageOf(findings(undefined))]) {
    expect(text).toContain("Redis is absent");
    expect(text).not.toMatch(/against Redis|× Redis|NaN|undefined/);
  }
});

test.each([
  ["other work took 0.5 cores", [round(0.1, { foreignCores: 3.5 })]],
  ["requests by 4.0 ms", [round(0.1, { lateMs: 4 })]],
  ["varied from 0.4 to 2.0 ms", [round(0.1), round(0.5)]],
])("the machine is too noisy if %s", (reason, redis) => {
  const sentence: unknown = expect.stringContaining(reason);
  expect(noiseOf(findings(redis).rounds)).toEqual({ isTooNoisy: true, sentence });
});

test("the page has its five drawings inside, and refers to no other file", () => {
  const page = pageOf(findings(QUIET));
  expect(page.match(/<svg /g)).toHaveLength(5);
  expect(page).toContain("a &lt;machine&gt;");
  expect(page).not.toMatch(/src=|href=|url\(|@import|NaN|undefined/);
});

test("loads become shorter when time is short, and each step shows its progress", async () => {
  const step = { loadSeconds: 10, fixedSeconds: 2 };
  const steps = {
    one: { title: "one", ...step },
    two: { title: "two", ...step },
    three: { title: "three", ...step },
  };
  const lines: string[] = [];
  let secondsLeft = 100;
  const timetable = new Timetable(steps, () => secondsLeft, { write: (line) => lines.push(line) });
  const secondsOf = (name: keyof typeof steps): Promise<number> =>
    timetable.run(name, (seconds) => Promise.resolve(seconds));
  expect(await secondsOf("one")).toBe(10);
  secondsLeft = 26;
  expect(await secondsOf("two")).toBe(5);
  secondsLeft = -50;
  expect(await secondsOf("three")).toBe(1.5);
  expect(timetable.lowestScale).toBe(0.15);
  expect(lines[1]).toMatch(/^\[#{7}\.{13}\] about \d+ s left: two\n$/);
});
