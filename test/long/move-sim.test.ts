// Runs seeds of the simulator whose keys move between groups. BASALT_MOVE_SEED sets the first seed, BASALT_MOVE_SEEDS the
// number of seeds. An interrupted range goes on where it has stopped, also with `npm run sim -- moves`.
import { progressText, runPart } from "../sim/runner/seed-range";
import { MOVES } from "../sim/runner/simulators";

const RANGE = {
  simulator: MOVES.name,
  firstSeed: Number(process.env["BASALT_MOVE_SEED"] ?? 1),
  seeds: Number(process.env["BASALT_MOVE_SEEDS"] ?? 5000),
};

test("clients notice no move, whatever fails", async () => {
  const progress = await runPart(RANGE, { workers: 2, minutes: Infinity, report: console.log });
  console.log(progressText(RANGE, progress));
  expect(progress.failures).toEqual([]);
  expect(progress.passed).toBe(RANGE.seeds);
});
