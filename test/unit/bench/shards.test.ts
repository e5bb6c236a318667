// Tests the figures and keys of the benchmarks with shards.
import { SlotKeys } from "../../../bench/load/slot-keys";
import { keyName } from "../../../bench/load/workloads/request-template";
import { renderChart, renderReport } from "../../../bench/scaling/report";
import type { Results } from "../../../bench/scaling/report";
import { readEnvironment } from "../../../bench/report/index";
import { figures } from "../../../bench/shards/report";
import { SeededRandom, slotOf } from "../../../src/base/index";

test("the cost of a request is the CPU time of all nodes", () => {
  const run = { operations: 1000, elapsedUs: 4e6, cpuUs: [1e6, 2e6, 0.5e6] };
  expect(figures.throughput.of(run)).toBe(250);
  expect(figures.cpu.of(run)).toBe(3500);
});

test("a client that knows the shards uses all keys of its slots, and no others", () => {
  const slotOfNumber = (number: number): number => slotOf(Buffer.from(keyName(number)), 0, 16);
  const source = new SlotKeys(100, [{ first: 4000, last: 9000, port: 1 }], new SeededRandom(1));
  const used = new Set(Array.from({ length: 2000 }, () => source.next()));
  const own = [...Array(100).keys()].filter((key) => slotOfNumber(key) >= 4000 && slotOfNumber(key) <= 9000);
  expect(own.length).toBeGreaterThan(10);
  expect(used).toEqual(new Set(own));
});

test("the report on scaling judges the median of the pairs, and shows only measured rows", () => {
  const costs = { javaScriptUs: 20, allThreadsUs: 50, busiestThread: 0.06, generator: 0.2, machine: 0.7 };
  const runs = (...speeds: number[]) => speeds.map((perSecond) => ({ perSecond, ...costs }));
  const results: Results = new Map([
    ["set one", runs(100, 200, 400)],
    ["set three", runs(130, 600, 400)],
  ]);
  const text = renderReport(
    results,
    readEnvironment(process.cwd(), [], "ext4", "bench"),
    { seconds: 1, ioThreads: 1 },
    "chart.svg",
  );
  expect(text).toContain("SET, plain clients | **1.30 ×** | 1.00 × – 3.00 × | 3 | 1.20 × | 1.70 × | floor |");
  expect(text).toContain("| 3 nodes, 3 shards | 400 | 20.0 | 50.0 | 50 % | 20 % | 70 % |");
  expect(text + renderChart(results)).not.toContain("GET");
});
