// The simulator of a sharded cluster with JSON documents, filters and sketches.
import { sumOfSeeds } from "../runner/seed-tests";
import { DOCUMENTS } from "../runner/simulators";

const SEEDS = 4;

test("ordinary seeds pass", async () => {
  expect((await sumOfSeeds(DOCUMENTS, SEEDS))["acknowledged"]).toBeGreaterThan(50 * SEEDS);
});
