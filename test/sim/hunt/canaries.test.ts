// Fixed seeds must find each canary that the hunt finds quickly. `npm run test:long -- canaries` looks for all, with fresh seeds.
import { ALL_CANARIES, search, secondsPerFind, storedRates } from "./canary-rates";
import { inWorkers } from "./workers";
import { WORLDS } from "./worlds";

const QUICK_SECONDS = 60;
/** Far more, because a rate is only an estimate. */
const LIMIT_SECONDS = 1200;
const rates = storedRates();

test.each(WORLDS)(
  "fixed seeds of $name find its quick canaries",
  (world) =>
    inWorkers(1, async (run) => {
      const missed: string[] = [];
      for (const sought of ALL_CANARIES.filter((each) => each.world === world)) {
        if (secondsPerFind(rates[sought.canary.name]) > QUICK_SECONDS) continue;
        let seed = 0;
        const [finds] = await search(
          sought,
          run,
          () => ++seed,
          ([found, seconds]) => found > 0 || seconds > LIMIT_SECONDS,
          (line) => missed.push(line),
        );
        if (finds === 0) missed.push(sought.canary.name);
      }
      expect(missed).toEqual([]);
    }),
  1_800_000,
);
