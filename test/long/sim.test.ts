// Runs thousands of seeds of the one-node simulator, and looks for every canary with seeds that are not pinned.
// BASALT_SIM_SEED sets the first seed, BASALT_SIM_SEEDS the number of seeds.
import { CANARIES } from "../sim/canaries";
import { runSeeds } from "../sim/seeds";
import { SimulationFailure } from "../sim/simulation-failure";
import { runSimulation } from "../sim/world";

const FIRST_SEED = Number(process.env["BASALT_SIM_SEED"] ?? 1_000_000);
const SEEDS = Number(process.env["BASALT_SIM_SEEDS"] ?? 20_000);
/** The rarest canary needs about a hundred. */
const CANARY_SEEDS = 1000;

test("thousands of ordinary seeds pass", async () => {
  const { summary } = await runSeeds(FIRST_SEED, SEEDS, (done) => {
    if (done % 2000 === 0) console.log(`${done} of ${SEEDS} seeds have passed`);
  });
  console.log(summary);
});

test.each(CANARIES.map((canary) => [canary.name, canary] as const))(
  "ordinary seeds find this bug: %s",
  async (name, { sabotage }) => {
    let finder: number | undefined;
    for (let seed = FIRST_SEED; finder === undefined && seed < FIRST_SEED + CANARY_SEEDS; seed++) {
      try {
        await runSimulation({ seed, sabotage });
      } catch (error) {
        if (!(error instanceof SimulationFailure)) throw error;
        finder = seed;
      }
    }
    console.log(`${name}: found by seed ${finder}`);
    expect(finder).toBeDefined();
  },
);
