// Runs seeds of the simulator whose replicas move between nodes. BASALT_REPLICA_SEED sets the first seed, BASALT_REPLICA_SEEDS the
// number of seeds. An interrupted range goes on where it has stopped, also with `npm run sim -- replicas`.
import { progressText, runPart } from "../sim/runner/seed-range";
import { REPLICAS } from "../sim/runner/simulators";

const RANGE = {
  simulator: REPLICAS.name,
  firstSeed: Number(process.env["BASALT_REPLICA_SEED"] ?? 1),
  seeds: Number(process.env["BASALT_REPLICA_SEEDS"] ?? 1000),
};

test("clients notice no move of a replica, whatever fails", async () => {
  const progress = await runPart(RANGE, { workers: 2, minutes: Infinity, report: console.log });
  console.log(progressText(RANGE, progress));
  expect(progress.failures).toEqual([]);
  expect(progress.passed).toBe(RANGE.seeds);
});
