// Compares the hit rates of Basalt and redis-server as caches with the same number of keys.
//
// Clients read keys of a Zipf distribution, and write those that are missing. The servers count their bytes differently, so each gets
// the limit that it needs for the wanted number of keys. Redis measures recency in seconds, so the load is slow enough for that.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError, SeededRandom } from "../../src/base/primitives/index";
import { installed, table } from "../harness/index";
import type { Cell, OptionsOf, Report, Rig } from "../harness/index";
import { keyName, keySource } from "../load/index";
import { asking } from "../servers/index";
import type { Questions } from "../servers/index";

const KEYS_A_COMMAND = 100;
const VALUE = "v".repeat(200);
/** Until a server's figures show what was written. */
const SETTLE_MS = 300;

export const SUMMARY = "Compares the hit rates of Basalt and redis-server under a Zipf load.";
export const OPTIONS = {
  keys: { placeholder: "N", meaning: "number of keys that clients ask for", fallback: "500000" },
  cached: { placeholder: "N", meaning: "number of keys that fit", fallback: "50000" },
  reads: { placeholder: "N", meaning: "reads; the first half is not counted", fallback: "1000000" },
  rate: { placeholder: "N", meaning: "reads per second", fallback: "20000" },
  policy: { placeholder: "P", meaning: "allkeys-lru or allkeys-random", fallback: "allkeys-lru" },
} as const;

type Options = OptionsOf<typeof OPTIONS>;

function planOf(options: Options) {
  const keys = options.integer("keys", 1000, 100_000_000);
  return {
    keys,
    cached: options.integer("cached", KEYS_A_COMMAND, keys),
    commands: Math.floor(options.integer("reads", 1000, 1e10) / KEYS_A_COMMAND),
    pauseMs: (KEYS_A_COMMAND / options.integer("rate", 1, 1e8)) * 1000,
    policy: options.choice("policy", ["allkeys-lru", "allkeys-random"]),
  };
}

/** `sizeField` is the field of INFO that the server compares with its limit. */
async function measure(
  server: Questions,
  sizeField: string,
  plan: ReturnType<typeof planOf>,
): Promise<Cell[]> {
  const { keys, cached, commands, pauseMs, policy } = plan;
  const write = (names: readonly string[]): Promise<unknown> =>
    server.ask("MSET", ...names.flatMap((name) => [name, VALUE]));
  for (let first = keys; first < keys + cached; first += KEYS_A_COMMAND)
    await write(Array.from({ length: KEYS_A_COMMAND }, (_, at) => keyName(first + at)));
  await sleep(SETTLE_MS);
  const limit = (await server.info("memory")).get(sizeField)!;
  await server.ask("FLUSHALL");
  await server.ask("CONFIG", "SET", "maxmemory", limit, "maxmemory-policy", policy);
  const source = keySource("zipfian", keys, new SeededRandom(1));
  const startMs = performance.now();
  let [counted, misses, held] = [0, 0, 0];
  for (let command = 0; command < commands; command++) {
    const earlyMs = startMs + command * pauseMs - performance.now();
    if (earlyMs > 0) await sleep(earlyMs);
    const names = Array.from({ length: KEYS_A_COMMAND }, () => keyName(source.next()));
    const values = await server.ask("MGET", ...names);
    if (!Array.isArray(values)) throw new BasaltError("WRONG_REPLY", "MGET was not answered with an array.");
    const missing = names.filter((_, at) => values[at] !== VALUE);
    if (missing.length > 0) await write(missing);
    if (command < commands / 2) continue;
    counted++;
    misses += missing.length;
    held += Number(await server.ask("DBSIZE"));
  }
  const percent = 100 * (1 - misses / counted / KEYS_A_COMMAND);
  return [percent, held / counted];
}

export async function run(options: Options, rig: Rig, report: Report): Promise<void> {
  const plan = planOf(options);
  const rows = [rig.basalt, installed(rig.kinds["redis-memory"])].map(async (kind) => {
    const sizeField = kind.name === "basalt" ? "used_data" : "used_memory";
    const figures = await asking((await rig.server(kind)).port, (server) => measure(server, sizeField, plan));
    return [`${kind.title} ${kind.version()}`, ...figures];
  });
  report.add(table([plan.policy, "hits, %", "keys on average"], await Promise.all(rows)));
}
