// Runs random clusters. A failing seed replays exactly. BASALT_HOST_SEEDS sets the number of seeds.
import { RandomCluster } from "./random-cluster";

const SEEDS = Number(process.env["BASALT_HOST_SEEDS"] ?? 30);
const FIRST = Number(process.env["BASALT_HOST_SEED"] ?? 1);

test("random faults never lead to two logs, two leases or an outdated confirmed read, and the group recovers", () => {
  const sums: Record<string, number> = {};
  for (let seed = FIRST; seed < FIRST + SEEDS; seed++) {
    try {
      const cluster = new RandomCluster(seed);
      for (const ms of [2000, 2000, 26_000]) {
        cluster.lull();
        cluster.run(ms);
      }
      expect(cluster.recover()).toBe(undefined);
      for (const [name, count] of Object.entries({ ...cluster.counts, committed: cluster.committed })) {
        sums[name] = (sums[name] ?? 0) + count;
      }
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error });
    }
  }
  console.log(`${SEEDS} seeds from ${FIRST}: ${JSON.stringify(sums)}`);
  // Every kind of event must have happened often enough for the run to mean something.
  for (const count of Object.values(sums)) expect(count).toBeGreaterThan(SEEDS);
});
