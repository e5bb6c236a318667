// One case of the proof: a cluster works under load, faults happen, and afterwards every promise is checked.
import { SeededRandom } from "../../../src/base/primitives/index";
import type { RedisClient } from "../processes/redis-client";
import { ContendedLoad } from "./load/contended-load";
import { CONTENDED_KEYS } from "./load/contended-keys";
import { eventually, within } from "./deadlines";
import { impossibleHistories } from "./load/load-check";
import type { ProcessCluster } from "./process-cluster";

/** The history must have this many contended commands with known outcomes. */
const MIN_OPERATIONS = 1000;
const PROGRESS = 50;
const PROGRESS_MS = 20_000;
/** A busy machine may answer only ten commands a second. */
const ENOUGH_MS = 300_000;
const READ_MS = 10_000;

export interface FaultRun {
  readonly load: ContendedLoad;
  /** Every broken promise. */
  readonly broken: readonly string[];
}

/** Waits until clients have got some more replies. This shows that the cluster serves them. */
export async function clientsGoOn({ counts }: ContendedLoad): Promise<void> {
  const before = counts.acknowledged;
  await eventually(PROGRESS_MS, `only ${counts.acknowledged - before} commands succeeded`, () =>
    counts.acknowledged >= before + PROGRESS ? true : undefined,
  );
}

/** Runs `faults` under load. The cluster must be whole again when it resolves. */
export async function runWithFaults(
  cluster: ProcessCluster,
  faults: (load: ContendedLoad) => Promise<void>,
): Promise<FaultRun> {
  const seed = Number(process.env["BASALT_TEST_SEED"] ?? Date.now() % 1_000_000);
  process.stdout.write(`cluster load: seed ${seed} (BASALT_TEST_SEED)\n`);
  const load = new ContendedLoad(cluster, new SeededRandom(seed));
  try {
    await clientsGoOn(load);
    await faults(load);
    await clientsGoOn(load);
    await eventually(ENOUGH_MS, `there were fewer than ${MIN_OPERATIONS} operations`, () =>
      knownOutcomes(load) >= MIN_OPERATIONS ? true : undefined,
    );
  } finally {
    await load.stop();
  }
  const { acknowledged, notRun, unknown } = load.counts;
  process.stdout.write(
    `${acknowledged} commands answered, ${notRun} refused, ${unknown} with unknown outcomes\n`,
  );
  return { load, broken: await brokenPromises(cluster, load) };
}

export function knownOutcomes({ operations }: ContendedLoad): number {
  return operations.filter(({ reply }) => reply !== undefined).length;
}

async function brokenPromises(cluster: ProcessCluster, load: ContendedLoad): Promise<string[]> {
  const client = await cluster.connect(await cluster.leader());
  await readLast(client, load);
  const lost = await lostWrites(client, load);
  await client.close();
  return [...lost, ...impossibleHistories(load.operations)];
}

/** The last reads belong to the history. Without them, a loss at its end would not be seen. */
export async function readLast(client: RedisClient, load: ContendedLoad): Promise<void> {
  for (const key of CONTENDED_KEYS) await load.readLast(key, reader(client, load.prefix));
}

/** Checks the keys that only one client has written. */
export async function lostWrites(
  client: RedisClient,
  { ownKeys, prefix }: Pick<ContendedLoad, "ownKeys" | "prefix">,
): Promise<string[]> {
  return (await Promise.all(ownKeys.map((keys) => keys.check(reader(client, prefix))))).flat();
}

function reader(client: RedisClient, prefix: string): (key: string) => Promise<string | null> {
  return async (key) => {
    const reply = await within(READ_MS, `GET ${key} is not answered`, client.send("GET", prefix + key));
    if (reply !== null && typeof reply !== "string")
      throw new Error(`GET ${key} failed: ${JSON.stringify(reply)}`);
    return reply;
  };
}
