// The simulator of a sharded cluster whose keys move all the time. move-schedules.test.ts has its canaries.
import { sumOfSeeds } from "../runner/seed-tests";
import { MOVES } from "../runner/simulators";

const SEEDS = 6;

test("ordinary seeds pass, and together they move enough keys", async () => {
  const sum = await sumOfSeeds(MOVES, SEEDS);
  expect(sum["moves"]).toBeGreaterThan(3 * SEEDS);
  expect(sum["finished jobs"]).toBeGreaterThan(SEEDS);
  expect(sum["faults"]).toBeGreaterThan(4 * SEEDS);
});
