// Every canary of the sharded cluster must be found by an ordinary seed, which passes without it.
import { findCanary } from "../runner/canary-seeds";
import { SHARDS } from "../runner/simulators";

/** shards.test.ts runs these seeds without a canary. */
const PASSING_SEEDS = 16;
const CANARIES = SHARDS.canaries.filter(({ isRare }) => isRare !== true);

test.each(CANARIES.map((canary) => [canary.name, canary] as const))("%s", async (_, canary) => {
  const { seed, message } = await findCanary(SHARDS, canary);
  expect(message).toMatch(new RegExp(`^seed ${seed}, step \\d+: `));
  if (seed > PASSING_SEEDS) await SHARDS.run(seed);
});
