// The cluster simulator. Ordinary seeds must pass, a seed must replay exactly, and a failure must leave a picture.
// BASALT_CLUSTER_SEED sets the first seed, BASALT_CLUSTER_SEEDS the number of seeds.
import { findCanary } from "../runner/canary-seeds";
import { CLUSTER } from "../runner/simulators";
import { CLUSTER_CANARIES } from "./cluster-canaries";
import { drawFailure, runClusterSeeds } from "./cluster-seeds";
import { runCluster } from "./cluster-world";

const FIRST_SEED = Number(process.env["BASALT_CLUSTER_SEED"] ?? 1);
const SEEDS = Number(process.env["BASALT_CLUSTER_SEEDS"] ?? 5);

test("ordinary seeds pass, with enough commands, faults and changes of leader", async () => {
  const { acknowledged, leaderChanges, faults, summary } = await runClusterSeeds(FIRST_SEED, SEEDS);
  console.log(summary);
  if (SEEDS < 5) return;
  expect(acknowledged).toBeGreaterThanOrEqual(1000);
  expect(leaderChanges).toBeGreaterThanOrEqual(3);
  expect(faults).toBeGreaterThanOrEqual(5);
});

test("a seed replays exactly, and another seed gives another run", async () => {
  const hashes: number[] = [];
  for (const offset of [0, 0, 1]) {
    hashes.push((await runCluster({ seed: FIRST_SEED + offset, mainMs: 8000 })).traceHash);
  }
  expect(hashes[1]).toBe(hashes[0]);
  expect(hashes[2]).not.toBe(hashes[0]);
});

test("the picture of a failure shows a lane for each node, the messages between them, and the notes", async () => {
  const canary = CLUSTER_CANARIES.find(({ name }) => name.startsWith("a lease is kept"))!;
  const { sabotage } = canary;
  const { seed, step, history } = await findCanary(
    CLUSTER,
    CLUSTER.canaries.find(({ name }) => name === canary.name)!,
  );
  expect(history).toMatch(/\d+ (---- n\d: |c\d+ #\d+ db\d [A-Z]+ )/);
  const picture = await drawFailure({ seed, sabotage });
  expect(picture).toContain(`seed ${seed}, step ${step}: `);
  for (const node of ["n1", "n2", "n3"]) expect(picture).toContain(`>${node}</text>`);
  expect(picture.match(/marker-end/g)!.length).toBeGreaterThan(10);
  expect(picture).toMatch(/Heartbeat t\d+/);
  expect(picture).toMatch(/n\d: hands over to n\d/);
});
