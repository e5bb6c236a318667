// `npm run bench:cache`: compares the hit rates of Basalt and redis-server as caches with the same number of keys.
//
// Clients read keys of a Zipf distribution, and write those that are missing. The servers count their bytes differently, so each gets
// the limit that it needs for the wanted number of keys. Redis measures recency in seconds, so the load is slow enough for that.
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError, SeededRandom } from "../../src/base/index";
import { Children } from "../children";
import { runProgram, say } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { keyName, keySource } from "../load/index";
import { diskDirectory } from "../measure/index";
import { Questions } from "../questions";
import { thousands } from "../report/index";
import { ServerProcess, serverKinds } from "../servers/index";

/** This file is compiled to build/bench/cache/main.js. */
const ROOT = join(__dirname, "../../..");
const KEYS_A_COMMAND = 100;
const VALUE = "v".repeat(200);
/** Until a server's figures show what was written. */
const SETTLE_MS = 300;

const help = {
  command: "npm run bench:cache",
  summary: "Compares the hit rates of Basalt and redis-server under a Zipf load.",
  options: {
    keys: { placeholder: "N", meaning: "number of keys that clients ask for", fallback: "500000" },
    cached: { placeholder: "N", meaning: "number of keys that fit", fallback: "50000" },
    reads: { placeholder: "N", meaning: "reads; the first half is not counted", fallback: "1000000" },
    rate: { placeholder: "N", meaning: "reads per second", fallback: "20000" },
    policy: { placeholder: "P", meaning: "allkeys-lru or allkeys-random", fallback: "allkeys-lru" },
  },
} as const satisfies ProgramHelp<string>;

type Options = GivenOptions<keyof typeof help.options>;

/** `sizeField` is the field of INFO that the server compares with its limit. */
async function measure(server: Questions, sizeField: string, options: Options): Promise<string> {
  const keys = options.integer("keys", 1000, 100_000_000);
  const cached = options.integer("cached", KEYS_A_COMMAND, keys);
  const commands = Math.floor(options.integer("reads", 1000, 1e10) / KEYS_A_COMMAND);
  const pauseMs = (KEYS_A_COMMAND / options.integer("rate", 1, 1e8)) * 1000;
  const write = (names: readonly string[]): Promise<unknown> =>
    server.ask("MSET", ...names.flatMap((name) => [name, VALUE]));
  for (let first = keys; first < keys + cached; first += KEYS_A_COMMAND)
    await write(Array.from({ length: KEYS_A_COMMAND }, (_, at) => keyName(first + at)));
  await sleep(SETTLE_MS);
  const limit = (await server.info("memory")).get(sizeField)!;
  await server.ask("FLUSHALL");
  const policy = options.choice("policy", ["allkeys-lru", "allkeys-random"]);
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
  return `${percent.toFixed(2)} % hits with ${thousands(held / counted)} keys on average`;
}

async function compare(options: Options): Promise<number> {
  const { basalt, "redis-memory": redis } = serverKinds(ROOT);
  if (redis.version() === undefined)
    throw new BasaltError("NOT_INSTALLED", `${redis.title} is not installed.`);
  const { path } = diskDirectory([tmpdir(), join(ROOT, "data-bench")]);
  const children = new Children();
  children.stopOnSignals();
  const runs = [basalt, redis].map(async (kind) => {
    const { port } = await children.started(ServerProcess.start(kind, path, children.environment));
    const server = await Questions.connect(port);
    const result = await measure(server, kind === basalt ? "used_data" : "used_memory", options).finally(() =>
      server.close(),
    );
    return `${kind.title} ${kind.version()}: ${result}`;
  });
  say((await Promise.all(runs).finally(() => children.stop())).join("\n"));
  return 0;
}

runProgram(help, compare);
