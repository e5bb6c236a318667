// Replicas move under faults.
import { sumOfSeeds } from "../runner/seed-tests";
import { REPLICAS } from "../runner/simulators";

const SEEDS = 8;

test("ordinary seeds pass, and together they move replicas and replace a node", async () => {
  const sum = await sumOfSeeds(REPLICAS, SEEDS);
  expect(sum["replica moves"]).toBeGreaterThan(SEEDS);
  expect(sum["replaced nodes"]).toBeGreaterThan(0);
});
