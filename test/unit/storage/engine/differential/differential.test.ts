// Compares the native storage with its in-memory twin over random operations, restarts and kills. BASALT_SEED sets the
// seed, which is also printed. The long run is test/long/storage-differential.test.ts.
import { runDifferential } from "./differential-run";

const seed = Number(process.env["BASALT_SEED"] ?? Math.floor(Math.random() * 2 ** 31));

test("the native storage equals its twin over random operations and restarts", async () => {
  console.log(`differential seed ${seed}`);
  const { counts } = await runDifferential(seed, 250, 0);
  expect(counts["reads"]).toBeGreaterThan(1000);
  expect(counts["restart"]).toBeGreaterThan(0);
  expect(counts["inPlace"]).toBeGreaterThan(0);
  expect(counts["queued"]).toBeGreaterThan(0);
});

test("the native storage equals its twin over random operations and kills", async () => {
  const { kills, counts } = await runDifferential(seed + 1, 150, 10);
  console.log(`differential: ${kills} kills, ${JSON.stringify(counts)}`);
  // About one step in ten is a kill, so one seed in 7 million has none.
  expect(kills).toBeGreaterThan(0);
  expect(counts["reads"]).toBeGreaterThan(500);
});
