// The one-node simulator. Ordinary seeds must pass, a seed must replay exactly, and every canary (a bug put in on
// purpose) must be found. BASALT_SIM_SEED sets the first seed, BASALT_SIM_SEEDS the number of seeds.
import { findCanary } from "./runner/canary-seeds";
import { ONE_NODE } from "./runner/simulators";
import { runSeeds } from "./seeds";
import { runSimulation } from "./world";

const FIRST_SEED = Number(process.env["BASALT_SIM_SEED"] ?? 1);
const SEEDS = Number(process.env["BASALT_SIM_SEEDS"] ?? 40);

test("ordinary seeds pass, and together they try every kind of fault", async () => {
  const { acknowledged, unknown, transactions, faults, summary } = await runSeeds(FIRST_SEED, SEEDS);
  console.log(summary);
  if (SEEDS < 40) return;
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

test("a seed replays exactly, and another seed gives another run", async () => {
  const hashes: number[] = [];
  for (const offset of [0, 0, 1]) hashes.push((await runSimulation({ seed: FIRST_SEED + offset })).traceHash);
  expect(hashes[1]).toBe(hashes[0]);
  expect(hashes[2]).not.toBe(hashes[0]);
});

describe("an ordinary seed finds this bug, and passes without it:", () => {
  test.each(ONE_NODE.canaries.map((canary) => [canary.name, canary] as const))("%s", async (_, canary) => {
    const failure = await findCanary(ONE_NODE, canary);
    const { seed } = failure;
    expect(failure.message).toMatch(new RegExp(`^seed ${seed}, step \\d+: `));
    // The history shows the clients' commands with their replies, and all other events. A node that never comes up again has no commands.
    expect(failure.history).toMatch(/\d+ c\d+ #\d+ db\d+ [A-Z]+ |---- starts$/);
    // The first test has already run the first seeds without the canary.
    if (seed < FIRST_SEED || seed >= FIRST_SEED + SEEDS) await runSimulation({ seed });
  });
});
