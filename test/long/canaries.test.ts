// Fresh seeds must find every canary within an hour of a hunt's CPU time.
import { ALL_CANARIES, FAILED_WITHOUT_CANARY, measureCanaries } from "../sim/hunt/canary-rates";

test("the hunt finds every canary, and no seed fails without one", async () => {
  const failures: string[] = [];
  const report = (line: string): void => {
    console.log(line);
    if (line.startsWith(FAILED_WITHOUT_CANARY)) failures.push(line);
  };
  const missed = await measureCanaries(ALL_CANARIES, { workers: 2, seconds: 3600, report }, () => undefined);
  expect({ missed, failures }).toEqual({ missed: [], failures: [] });
}, 14_400_000);
