// Replicas move under faults. Ordinary seeds must pass, and every canary must be found.
import { findCanary } from "../runner/canary-seeds";
import { sumOfSeeds } from "../runner/seed-tests";
import { REPLICAS } from "../runner/simulators";

const SEEDS = 8;

test("ordinary seeds pass, and together they move replicas and replace a node", async () => {
  const sum = await sumOfSeeds(REPLICAS, SEEDS);
  expect(sum["replica moves"]).toBeGreaterThan(SEEDS);
  expect(sum["replaced nodes"]).toBeGreaterThan(0);
});

test.each(REPLICAS.canaries.map((canary) => [canary.name, canary] as const))("%s", async (_, canary) => {
  const { seed, message } = await findCanary(REPLICAS, canary);
  expect(message).toMatch(new RegExp(`^seed ${seed}, step \\d+: `));
  if (seed > SEEDS) await REPLICAS.run(seed);
});
