// The one-node simulator. Ordinary seeds must pass, and a seed must replay exactly.
// BASALT_SIM_SEED sets the first seed, BASALT_SIM_SEEDS the number of seeds.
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

test("a failure names its seed, and its history shows the clients' commands and other events", async () => {
  const { seed, message, history } = await findCanary(ONE_NODE, ONE_NODE.canaries[0]!);
  expect(message).toMatch(new RegExp(`^seed ${seed}, step \\d+: `));
  expect(history).toMatch(/\d+ c\d+ #\d+ db\d+ [A-Z]+ /);
});
