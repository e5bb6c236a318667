// Runs seeds of the simulator with several groups and a DynamoDB table. BASALT_TABLE_SEED sets the first seed, BASALT_TABLE_SEEDS the
// number of seeds. An interrupted range goes on where it has stopped, also with `npm run sim -- tables`.
import { progressText, runPart } from "../sim/runner/seed-range";
import { TABLES } from "../sim/runner/simulators";

const RANGE = {
  simulator: TABLES.name,
  firstSeed: Number(process.env["BASALT_TABLE_SEED"] ?? 1),
  seeds: Number(process.env["BASALT_TABLE_SEEDS"] ?? 1000),
};

test("after faults, every index and stream agrees with its table", async () => {
  const progress = await runPart(RANGE, { workers: 2, minutes: Infinity, report: console.log });
  console.log(progressText(RANGE, progress));
  expect(progress.failures).toEqual([]);
  expect(progress.passed).toBe(RANGE.seeds);
});
