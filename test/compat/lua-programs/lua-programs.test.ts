// Random Lua programs give the results of redis-server's Lua. That is Redis 8 if it has been fetched, and otherwise Debian's.
// Everyone runs the same programs here, and test/long/current-servers.test.ts draws new ones. BASALT_TEST_SEED sets the first seed.
import { TestedServer } from "../../support/cluster/tested-server";
import { presentChecker } from "../../long/installation/programs";
import { ReferenceServer } from "../reference-server";
import { LIBRARY_CALLS } from "./library-calls";
import { ProgramRun } from "./program-run";

const PROGRAMS = 200;
/** The run goes on until chance has covered every function. */
const MOST_PROGRAMS = 3000;

test("random programs agree with redis-server, and call every function that a script can see", async () => {
  const redis = (await ReferenceServer.start([], presentChecker("redis-8")))!;
  const basalt = await TestedServer.start();
  const run = await ProgramRun.connect(redis, basalt.redisPort);
  try {
    const [own, theirs] = [await run.functionsOf("basalt"), await run.functionsOf("redis")];
    // Redis needs this one for itself.
    expect(theirs.filter((name) => !own.includes(name))).toEqual(["__redis__err__handler"]);
    // A function that this reference lacks must at least be ready for a newer one.
    const ready = [...LIBRARY_CALLS.values()].flat().map(({ name }) => name);
    const isCompared = (name: string): boolean =>
      run.compared.has(name) || (!theirs.includes(name) && ready.includes(name));
    const first = Number(process.env["BASALT_TEST_SEED"] ?? 1);
    for (let count = 0; count < (own.every(isCompared) ? PROGRAMS : MOST_PROGRAMS); count++)
      expect(await run.run(first + count)).toBeUndefined();
    expect(own.filter((name) => !isCompared(name))).toEqual([]);
  } finally {
    await Promise.all([run.close(), basalt.close(), redis.stop()]);
  }
});
