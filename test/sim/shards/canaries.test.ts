// Every canary of the sharded cluster must be found by an ordinary seed, which passes without it.
import { missedCanaries } from "../runner/seed-tests";
import { SHARDS } from "../runner/simulators";

/** shards.test.ts runs these seeds without a canary. */
const PASSING_SEEDS = 16;
const CANARIES = SHARDS.canaries.filter(({ isRare }) => isRare !== true);

test(`ordinary seeds find all ${CANARIES.length} canaries`, async () => {
  expect(await missedCanaries(SHARDS, CANARIES, PASSING_SEEDS)).toEqual([]);
}, 600_000);
