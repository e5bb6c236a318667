// The cluster simulator. Ordinary seeds must pass, a seed must replay exactly, and a failure must leave a picture.
// BASALT_CLUSTER_SEED sets the first seed, BASALT_CLUSTER_SEEDS the number of seeds.
import { findCanary } from "../runner/canary-seeds";
import { CLUSTER } from "../runner/simulators";
import { CLUSTER_CANARIES } from "./cluster-canaries";
import { pictureOf } from "./cluster-picture";
import { drawFailure, runClusterSeeds } from "./cluster-seeds";
import { ClusterWorld, runCluster } from "./cluster-world";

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

test("a failure has a history, and a picture with a lane for each node", async () => {
  const { name, sabotage } = CLUSTER_CANARIES.find((canary) => canary.name.startsWith("a lease is kept"))!;
  const { seed, step, history } = await findCanary(
    CLUSTER,
    CLUSTER.canaries.find((canary) => canary.name === name)!,
  );
  expect(history).toMatch(/\d+ (---- n\d: |c\d+ #\d+ db\d [A-Z]+ )/);
  const picture = await drawFailure({ seed, sabotage });
  expect(picture).toContain(`seed ${seed}, step ${step}: `);
  for (const node of ["n1", "n2", "n3"]) expect(picture).toContain(`>${node}</text>`);
});

// A failure may happen while no node sends anything, so this draws other moments.
test("a picture shows the messages between the nodes, and the notes", async () => {
  const world = new ClusterWorld({ seed: 1, mainMs: 8000, isRecorded: true });
  await world.run();
  const { recording } = world;
  const elections = recording.events.filter(({ text }) => /^n\d: leads/.test(text));
  const pictures = elections.map(({ step }) => pictureOf(recording, "elected", step)).join("");
  expect(pictures).toMatch(/n\d: leads/);
  expect(pictures).toContain("marker-end");
  expect(pictures).toMatch(/Vote t\d+/);
});
