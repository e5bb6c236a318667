// The archive under faults of its store, its directory and its clock.
import { sumOfSeeds } from "../runner/seed-tests";
import { ARCHIVES } from "../runner/simulators";

const SEEDS = 14;

test("ordinary seeds pass, and together they have every fault", async () => {
  const sum = await sumOfSeeds(ARCHIVES, SEEDS);
  for (const name of ["putBack", "rival", "wrongClock", "lose", "damage", "hang", "deny", "joined files"])
    expect([name, sum[name]! > 0]).toEqual([name, true]);
});
