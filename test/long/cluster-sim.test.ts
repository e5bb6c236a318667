// Runs thousands of seeds of the cluster simulator, and looks for every canary. BASALT_CLUSTER_SEED sets
// the first seed, BASALT_CLUSTER_SEEDS the number of seeds.
import { runClusterSeeds } from "../sim/cluster/cluster-seeds";
import { findCanary } from "../sim/runner/canary-seeds";
import { CLUSTER } from "../sim/runner/simulators";

const FIRST_SEED = Number(process.env["BASALT_CLUSTER_SEED"] ?? 1_000_000);
const SEEDS = Number(process.env["BASALT_CLUSTER_SEEDS"] ?? 5000);

test("thousands of ordinary seeds pass", async () => {
  const { acknowledged, leaderChanges, faults, summary } = await runClusterSeeds(
    FIRST_SEED,
    SEEDS,
    (done) => {
      if (done > 0 && done % 250 === 0) console.log(`${done} of ${SEEDS} seeds have passed`);
      return true;
    },
  );
  console.log(summary);
  expect(acknowledged).toBeGreaterThanOrEqual(1000);
  expect(leaderChanges).toBeGreaterThanOrEqual(3);
  expect(faults).toBeGreaterThanOrEqual(5);
});

const canaries = CLUSTER.canaries.map((canary) => [canary.name, canary] as const);

test.each(canaries)("an ordinary seed finds this bug, and passes without it: %s", async (name, canary) => {
  const { seed, reason } = await findCanary(CLUSTER, canary);
  console.log(`${name}: found by seed ${seed}: ${reason}`);
  await expect(CLUSTER.run(seed)).resolves.toBeDefined();
});
