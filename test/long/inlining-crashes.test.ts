// Kills the server, or cuts its power, while it moves values from segments into tables (native/src/space/value-inliner.h).
// A client overwrites and deletes keys meanwhile. After each restart, every key must have its last acknowledged value.
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "../../src/base/primitives/index";
import { BasaltProcess, temporaryDirectory } from "../support/processes/basalt-process";
import { ConnectionLost, RedisClient } from "../support/processes/redis-client";

const ENTRY = join(__dirname, "../support/processes/faulty-server.js");
/** Inlining begins at 64 MiB of segments. */
const [KEYS, VALUE_BYTES] = [24_000, 3000];
const PIPELINE = 200;
const STAGE_TIMEOUT_MS = 60_000;
const MIB = 2 ** 20;

/** The version of a deleted key. */
const DELETED = 0;
const SEED = Number(process.env["BASALT_TEST_SEED"] ?? Date.now() % 1_000_000);
const NOISE = new SeededRandom(SEED).bytes(MIB).toString("hex");

function valueOf(key: number, version: number): string | null {
  const at = (key * 7919 + version * 104_729) % MIB;
  return version === DELETED ? null : `${key}:${version}:${NOISE.slice(at, at + VALUE_BYTES)}`;
}

class Values {
  private readonly acknowledged = new Map<number, number>();
  private readonly unanswered = new Map<number, number>();
  private version = DELETED;

  fill(client: RedisClient): Promise<void> {
    return forAllKeys((key) => this.write(client, key, ++this.version));
  }

  /** Runs until the server ends. */
  async change(client: RedisClient, random: SeededRandom): Promise<void> {
    try {
      for (;;) {
        await this.write(client, random.below(KEYS), random.below(2) === 0 ? DELETED : ++this.version);
        await sleep(20);
      }
    } catch (error) {
      if (!(error instanceof ConnectionLost)) throw error;
    }
  }

  async wrongKeys(client: RedisClient): Promise<number[]> {
    const wrong: number[] = [];
    await forAllKeys(async (key) => {
      const value = await client.send("GET", key);
      const versions = [this.acknowledged.get(key), this.unanswered.get(key)];
      if (!versions.some((version) => version !== undefined && valueOf(key, version) === value))
        wrong.push(key);
    });
    return wrong;
  }

  private async write(client: RedisClient, key: number, version: number): Promise<void> {
    const value = valueOf(key, version);
    this.unanswered.set(key, version);
    const reply = await (value === null ? client.send("DEL", key) : client.send("SET", key, value));
    if (reply instanceof Error) throw reply;
    this.acknowledged.set(key, version);
    this.unanswered.delete(key);
  }
}

async function forAllKeys(visit: (key: number) => Promise<void>): Promise<void> {
  for (let first = 0; first < KEYS; first += PIPELINE)
    await Promise.all(Array.from({ length: PIPELINE }, (_, at) => visit(first + at)));
}

async function progressOf(server: BasaltProcess, directory: string) {
  const text = await (await fetch(`http://127.0.0.1:${server.ports["routerMetrics"]}/metrics`)).text();
  const metric = (name: string): number =>
    Number(new RegExp(`^basalt_storage_${name} (.*)$`, "m").exec(text)![1]);
  const data = join(directory, "data");
  const sizes = readdirSync(data).map(
    (name) => statSync(join(data, name), { throwIfNoEntry: false })?.size ?? 0,
  );
  return {
    inlinedBytes: metric("segment_inlined_bytes_total"),
    segmentBytes: metric("wal_bytes"),
    dataBytes: sizes.reduce((sum, size) => sum + size, 0),
  };
}

type Progress = Awaited<ReturnType<typeof progressOf>>;

/** Each stage lasts until its condition holds for the progress since its start. Only inlining writes megabytes of tables here. */
const STAGES: readonly (readonly [string, (now: Progress, start: Progress) => boolean])[] = [
  ["while a table is written", (now, start) => now.dataBytes > start.dataBytes + 4 * MIB],
  ["after a table has taken its values", (now) => now.inlinedBytes > (KEYS * VALUE_BYTES) / 4],
  ["while segments are freed", (now, start) => now.segmentBytes < start.segmentBytes - 4 * MIB],
];

test.each(["SIGKILL", "SIGPWR"] as const)(
  "%s at each stage of inlining loses no value, and brings none back",
  async (signal) => {
    process.stdout.write(`inlining, ${signal}: seed ${SEED} (BASALT_TEST_SEED)\n`);
    const random = new SeededRandom(SEED);
    for (const [last, [stage]] of STAGES.entries()) {
      const directory = temporaryDirectory("inlining");
      const start = (): Promise<BasaltProcess> =>
        BasaltProcess.start({
          directory: directory.path,
          entry: ENTRY,
          metricsPort: "0",
          flags: ["--write-buffer-bytes", "1MiB"],
          environment: { BASALT_TEST_FAULTS: JSON.stringify({ seed: random.next32(), reclaimEveryMs: 50 }) },
        });
      let server = await start();
      try {
        const values = new Values();
        const client = await RedisClient.connect(server.redisPort);
        await values.fill(client);
        const changes = values.change(client, random.fork());
        for (const [at, [name, isReached]] of STAGES.slice(0, last + 1).entries()) {
          const before = await progressOf(server, directory.path);
          if (at === 0) server.signal("SIGUSR2");
          const endMs = Date.now() + STAGE_TIMEOUT_MS;
          while (!isReached(await progressOf(server, directory.path), before)) {
            if (Date.now() > endMs) throw new Error(`no crash was possible ${name}`);
            await sleep(10);
          }
        }
        await sleep(random.below(30));
        server.signal(signal);
        await Promise.all([server.exited, changes]);
        server = await start();
        const wrong = await values.wrongKeys(await RedisClient.connect(server.redisPort));
        expect({ stage, wrong }).toEqual({ stage, wrong: [] });
      } finally {
        await server.kill();
        directory.remove();
      }
    }
  },
  600_000,
);
