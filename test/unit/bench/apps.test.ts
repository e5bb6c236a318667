// The report of `npm run bench:apps`.
import { renderReport } from "../../../bench/apps/report";
import type { Results } from "../../../bench/apps/report";
import { readEnvironment } from "../../../bench/report/index";

test("the report on applications forms ratios within a repetition, and shows only measured rows", () => {
  const runs = (cpuUs: number, ...speeds: number[]) =>
    speeds.map((operations) => ({ operations, elapsedUs: 1e6, cpuUs: cpuUs * operations }));
  const results: Results = new Map([
    ["bullmq node", runs(300, 600, 100, 900)],
    ["bullmq redis", runs(100, 1000, 500, 1000)],
    ["limiter cluster", runs(40, 700)],
  ]);
  const environment = readEnvironment(process.cwd(), [], "ext4", "bench");
  const text = renderReport(results, { environment, redisVersion: "8.0.0", seconds: 1, jobs: 10 });
  expect(text).toContain("| BullMQ, a job | one node | 600 | 0.60 × | 300.0 | 3.00 × |");
  expect(text).toContain("throughput | **0.60 ×** | 0.20 × – 0.90 × | 3 | 0.55 × | 1.00 × | floor |");
  expect(text).toContain("CPU time | **3.00 ×** | 3.00 × – 3.00 × | 3 | 2.50 × | 1.50 × | **no** |");
  expect(text).toContain("| three nodes, three shards | 700 | – | 40.0 | – |");
  expect(text).not.toContain("HSET");
});
