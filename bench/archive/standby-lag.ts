// How far a standby lags behind a steady load of SETs through a distant S3, and how long its promotion takes.
// The store is a real S3 server on loopback, behind a proxy that delays each request.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { DUMMY_AWS, basalt } from "../../test/support/processes/archive-commands";
import { BasaltProcess } from "../../test/support/processes/basalt-process";
import { ConnectionLost, RedisClient } from "../../test/support/processes/redis-client";
import { BUCKET, startS3 } from "../../test/long/archive/s3-server";
import { median, rateOf, table } from "../harness/index";
import type { Cell, Report, Rig } from "../harness/index";
import { residentBytes } from "../measure/index";

const REQUEST_MS = 30;
const SETS_PER_SECOND = 10_000;
const PROBE_MS = 20;
const VALUE_BYTES = 256;
const CLOSED = ["kv", "dynamodb", "router", "manager", "manager-metrics"].flatMap((name) => [
  `--${name}-port`,
  "off",
]);

export async function measureStandbys(
  rig: Rig,
  report: Report,
  seconds: number,
  keys: number,
): Promise<void> {
  const rows = [await measure(rig, seconds, 1, Math.ceil(keys / 20)), await measure(rig, seconds, 3, keys)];
  const head = [
    "shards",
    "keys",
    "SETs a second",
    "lag: median, s",
    "highest",
    "GET on the standby: median, ms",
    "highest",
  ];
  report.add(
    `The primary was sent ${SETS_PER_SECOND} SETs a second for ${seconds} s. Its S3 server on loopback needed ${REQUEST_MS} ms for each request.`,
  );
  report.add(table([...head, "its peak memory, MiB", "from `promote` to the first write, s"], rows));
}

async function measure(rig: Rig, seconds: number, shards: number, keys: number): Promise<Cell[]> {
  const folder = rig.directory();
  const s3 = await startS3(join(folder, "s3"));
  const servers: BasaltProcess[] = [];
  await rig.started(
    Promise.resolve({ stop: () => Promise.all(servers.map((each) => each.kill())).then(() => s3.stop()) }),
  );
  const start = async (name: string, flags: readonly string[], standbyOf?: string): Promise<BasaltProcess> =>
    BasaltProcess.start({
      directory: join(folder, name),
      flags: [...CLOSED, "--admin-port", "0", ...flags],
      environment: DUMMY_AWS,
      standbyOf,
      spawned: (server) => servers.push(server),
    });
  try {
    s3.state.delayMs = REQUEST_MS;
    const [target, endpoint] = [`s3://${BUCKET}/standby`, ["--s3-endpoint", s3.endpoint]];
    const primary = await start("primary", ["--shards", String(shards)]);
    const generator = await rig.generator({ port: primary.redisPort, valueBytes: VALUE_BYTES, keys });
    await generator.preload(keys);
    await succeed("archive", "start", target, ...endpoint, ...addressOf(primary));
    const standby = await start("standby", endpoint, target);
    const load = generator.openLoop(seconds, SETS_PER_SECOND);
    const { lags, reads, peakBytes } = await probe(primary, standby, load);
    await primary.kill();
    const promotionMs = await promotion(standby);
    const both = (all: readonly number[]): number[] => [median(all), Math.max(...all)];
    const lagSeconds = both(lags).map((ms) => ms / 1000);
    return [
      shards,
      keys,
      rateOf(await load),
      ...lagSeconds,
      ...both(reads),
      peakBytes / 2 ** 20,
      promotionMs / 1000,
    ];
  } finally {
    await rig.endAll();
  }
}

function addressOf({ ports }: BasaltProcess): readonly string[] {
  return ["--address", `127.0.0.1:${ports["admin"]}`];
}

async function succeed(...words: readonly string[]): Promise<void> {
  const output = await basalt(...words);
  if (!output.startsWith("0 ")) throw new Error(output);
}

/** Writes the time to the primary, and reads it from the standby, until the load ends. */
async function probe(primary: BasaltProcess, standby: BasaltProcess, load: Promise<unknown>) {
  const [writer, reader] = [
    await RedisClient.connect(primary.redisPort),
    await RedisClient.connect(standby.redisPort),
  ];
  const found = { lags: [] as number[], reads: [] as number[], peakBytes: 0 };
  const ended = load.then(() => true);
  const firstMs = Date.now();
  while (!(await Promise.race([ended, sleep(PROBE_MS, false)]))) {
    await writer.send("SET", "time", Date.now());
    const askedMs = performance.now();
    const shownMs = Number((await reader.send("GET", "time")) ?? firstMs);
    found.reads.push(performance.now() - askedMs);
    found.lags.push(Date.now() - shownMs);
    found.peakBytes = Math.max(found.peakBytes, residentBytes(standby.pid));
  }
  await Promise.all([writer.close(), reader.close()]);
  return found;
}

/** The time includes the start of the command line. */
async function promotion(standby: BasaltProcess): Promise<number> {
  const begunMs = performance.now();
  const promoting = succeed("standby", "promote", "--force", ...addressOf(standby));
  const writes = async (): Promise<boolean> => {
    try {
      const client = await RedisClient.connect(standby.redisPort);
      return (await client.send("SET", "time", 0).finally(() => client.close())) === "OK";
    } catch (error) {
      // The node is starting again.
      if (error instanceof ConnectionLost || (error as NodeJS.ErrnoException).syscall === "connect")
        return false;
      throw error;
    }
  };
  while (!(await writes())) await Promise.race([sleep(PROBE_MS), promoting.then(() => sleep(PROBE_MS))]);
  const elapsedMs = performance.now() - begunMs;
  await promoting;
  return elapsedMs;
}
