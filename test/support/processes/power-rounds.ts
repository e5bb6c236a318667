// Rounds of load, power loss at a random file operation, restart and check.
//
// At a power loss, the test build's file system discards every byte that was not synced. It also undoes every creation,
// renaming and deletion in a directory that was not synced, and cuts the unsynced end of a file at a random point.
import { SeededRandom } from "../../../src/base/primitives/index";
import { BasaltProcess, temporaryDirectory } from "./basalt-process";
import { CrashLoad } from "./crash-load";
import { join } from "node:path";

const WORKERS = 8;
const ENTRY = join(__dirname, "faulty-server.js");
/** The exit code with which the file system ends the process. */
const POWER_LOSS_EXIT = 137;
/** A node refuses to start if its data are ahead of its log, or if its log lacks bytes that it had reported as synced. */
const REFUSAL = /Basalt cannot start: .*/;

export interface PowerOutcome {
  readonly seed: number;
  readonly acknowledged: number;
  /** Every broken promise, over all rounds. */
  readonly broken: string[];
}

export async function powerRounds(rounds: number, fsync: "always" | "never"): Promise<PowerOutcome> {
  const seed = Number(process.env["BASALT_TEST_SEED"] ?? Date.now() % 1_000_000);
  process.stdout.write(`power loss, --fsync ${fsync}: seed ${seed} (BASALT_TEST_SEED)\n`);
  const random = new SeededRandom(seed);
  const directory = temporaryDirectory("power");
  const load = new CrashLoad(random);
  const broken: string[] = [];
  const start = (faults: object): Promise<BasaltProcess> =>
    BasaltProcess.start({
      directory: directory.path,
      entry: ENTRY,
      // Small buffers cause flushes, compactions and new files during the rounds. Without syncs, each flush would put
      // the data ahead of the log, and the node would refuse to start. Larger buffers then keep most data in memory, so
      // that the single writes are checked, too.
      flags: ["--fsync", fsync, "--write-buffer-bytes", fsync === "always" ? "1MiB" : "64MiB"],
      environment: { BASALT_TEST_FAULTS: JSON.stringify(faults) },
    });
  try {
    for (let round = 0; round < rounds; round++) {
      const powerLossAtOperation = random.between(200, 6000);
      let server: BasaltProcess;
      try {
        server = await start({ seed: random.next32(), powerLossAtOperation });
      } catch (error) {
        // The power may also fail while the node starts.
        if (String(error).includes(`exited (${POWER_LOSS_EXIT})`)) continue;
        throw error;
      }
      await load.run(server.redisPort, WORKERS, server.exited);
      expect((await server.exited).code).toBe(POWER_LOSS_EXIT);
      let restarted: BasaltProcess;
      try {
        restarted = await start({ seed: random.next32() });
      } catch (error) {
        // The node has found the loss itself. That is as good as finding it in the check.
        const refusal = REFUSAL.exec(String(error));
        if (refusal === null) throw error;
        broken.push(`after round ${round}: ${refusal[0]} So acknowledged writes are lost`);
        break;
      }
      broken.push(...(await load.check(restarted.redisPort)));
      expect((await restarted.stop()).code).toBe(0);
    }
  } finally {
    directory.remove();
  }
  return { seed, acknowledged: load.acknowledgedTotal, broken };
}
