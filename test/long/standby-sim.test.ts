// Runs seeds of both simulators with a standby. BASALT_STANDBY_SEED sets the first seed, BASALT_STANDBY_SEEDS the number of seeds. An
// interrupted range goes on where it has stopped, also with `npm run sim -- standby`.
import { progressText, runPart } from "../sim/runner/seed-range";
import { missedCanaries } from "../sim/runner/seed-tests";
import { LONE_STANDBY, STANDBY } from "../sim/runner/simulators";

describe.each([STANDBY, LONE_STANDBY])("$name", (simulator) => {
  const range = {
    simulator: simulator.name,
    firstSeed: Number(process.env["BASALT_STANDBY_SEED"] ?? 1),
    seeds: Number(process.env["BASALT_STANDBY_SEEDS"] ?? 500),
  };

  test("a standby shows only states of its primary", async () => {
    const progress = await runPart(range, { workers: 2, minutes: Infinity, report: console.log });
    console.log(progressText(range, progress));
    expect(progress.failures).toEqual([]);
    expect(progress.passed).toBe(range.seeds);
  });

  test("every canary is found, also the rare ones", async () => {
    expect(await missedCanaries(simulator, simulator.canaries)).toEqual([]);
  });
});
