// Both simulators with a standby. Ordinary seeds must pass, and every canary must be found. The long test looks for the rare ones.
import { missedCanaries, sumOfSeeds } from "../runner/seed-tests";
import { LONE_STANDBY, STANDBY } from "../runner/simulators";

const OF_SHARDS = [
  "early rounds",
  "early transactions",
  "early changes of databases",
  "early owners",
  "crashes of the standby",
  "scans of the standby at a time",
  "standbys with equal rows",
  "promotions",
  "planned switches",
  "writes refused by a switch",
  "feeds of promoted nodes",
];

describe.each([
  { simulator: STANDBY, seeds: 5, wanted: OF_SHARDS },
  { simulator: LONE_STANDBY, seeds: 2, wanted: ["reads of the standby", "new starts after history"] },
])("$simulator.name", ({ simulator, seeds, wanted }) => {
  test("ordinary seeds pass, and together they reach the rare branches", async () => {
    const sum = await sumOfSeeds(simulator, seeds);
    expect(wanted.filter((name) => !(sum[name]! > 0))).toEqual([]);
  }, 600_000);

  test("every canary is found", async () => {
    const usual = simulator.canaries.filter(({ isRare }) => isRare !== true);
    expect(await missedCanaries(simulator, usual, seeds)).toEqual([]);
  }, 600_000);
});
