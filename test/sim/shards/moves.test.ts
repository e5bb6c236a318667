// The simulator of a sharded cluster whose keys move all the time. move-schedules.test.ts has its canaries.
import { MOVES, sumOf } from "../runner/simulators";
import type { Figures } from "../runner/simulators";

const SEEDS = 6;

test("ordinary seeds pass, and together they move enough keys", async () => {
  let sum: Figures = {};
  for (let seed = 1; seed <= SEEDS; seed++) sum = sumOf(sum, await MOVES.run(seed));
  expect(sum["moves"]).toBeGreaterThan(3 * SEEDS);
  expect(sum["finished jobs"]).toBeGreaterThan(SEEDS);
  expect(sum["faults"]).toBeGreaterThan(4 * SEEDS);
});
