// The one-node simulator. Ordinary seeds must pass, a seed must replay exactly, and every canary (a bug put in on
// purpose) must be found. BASALT_SIM_SEED sets the first seed, BASALT_SIM_SEEDS the number of seeds.
import { CANARIES } from "./canaries";
import { runSeeds } from "./seeds";
import { SimulationFailure } from "./simulation-failure";
import { runSimulation } from "./world";

const FIRST_SEED = Number(process.env["BASALT_SIM_SEED"] ?? 1);
const SEEDS = Number(process.env["BASALT_SIM_SEEDS"] ?? 150);

test("ordinary seeds pass, and together they try every kind of fault", () => {
  const { acknowledged, unknown, transactions, faults, summary } = runSeeds(FIRST_SEED, SEEDS);
  console.log(summary);
  if (SEEDS < 100) return;
  expect(acknowledged).toBeGreaterThan(SEEDS * 100);
  expect(unknown).toBeGreaterThan(SEEDS);
  expect(transactions.runWatching).toBeGreaterThan(SEEDS);
  expect(transactions.givenUp).toBeGreaterThan(SEEDS);
  expect(transactions.longWrites).toBeGreaterThan(SEEDS * 5);
  expect(Object.keys(faults).sort()).toEqual([
    "clock jump",
    "depose",
    "disconnect",
    "failing disk",
    "kill",
    "kill within a turn",
    "power loss",
    "stop",
  ]);
});

test("a seed replays exactly, and another seed gives another run", () => {
  const hashes = [0, 0, 1].map((offset) => runSimulation({ seed: FIRST_SEED + offset }).traceHash);
  expect(hashes[1]).toBe(hashes[0]);
  expect(hashes[2]).not.toBe(hashes[0]);
});

/** The first seed that finds the canary, and how it fails. */
function find(name: string): { seed: number; failure: SimulationFailure } | undefined {
  const { sabotage, withinSeeds, likelySeed = FIRST_SEED } = CANARIES.find((canary) => canary.name === name)!;
  for (let seed = likelySeed; seed < likelySeed + withinSeeds; seed++) {
    try {
      runSimulation({ seed, sabotage });
    } catch (error) {
      if (error instanceof SimulationFailure) return { seed, failure: error };
      throw error;
    }
  }
  return undefined;
}

describe("an ordinary seed finds this bug, and passes without it:", () => {
  test.each(CANARIES.map(({ name }) => name))("%s", (name) => {
    const found = find(name);
    if (found === undefined) throw new Error("no seed found this canary: the simulator has a hole");
    const { seed, failure } = found;
    expect(failure.message).toMatch(new RegExp(`^seed ${seed}, step \\d+: `));
    // The history shows the clients' commands with their replies, and all other events. A node that never comes up again has no commands.
    expect(failure.history).toMatch(/\d+ c\d+ #\d+ db\d+ [A-Z]+ |---- starts$/);
    runSimulation({ seed });
  });
});
