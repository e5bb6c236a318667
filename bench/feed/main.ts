// `npm run bench:feed`: what a feed costs a load of SETs, and how soon its entries can be read. One node takes turns without a feed, with one
// that matches no key, and with one that matches all. A turn ends when the stream has all its entries.
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { Children } from "../children";
import { runProgram, say } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { GeneratorProcess } from "../load/index";
import { diskDirectory, untilQuiet } from "../measure/index";
import { thousands } from "../report/index";
import { ServerProcess, serverKinds } from "../servers/index";
import { median, spread } from "../statistics";
import { delaysDuring } from "./delays";

/** This file is compiled to build/bench/feed/main.js. */
const ROOT = join(__dirname, "../../..");
const FEED = "bench";
/** The generator's keys begin with "key:". */
const MATCHES = [undefined, "other:*", "*"] as const;

const help = {
  command: "npm run bench:feed",
  summary:
    "Measures SET with a feed on no key and on all keys, and the delay of entries under half the load.",
  options: {
    rounds: { placeholder: "N", meaning: "turns with each feed", fallback: "6" },
    seconds: { placeholder: "N", meaning: "duration of a turn", fallback: "2" },
    pipelines: {
      placeholder: "N,…",
      meaning: "commands that each of 50 clients sends at once",
      fallback: "1,16",
    },
    shards: { placeholder: "N", meaning: "shards of the node", fallback: "1" },
    values: { meaning: "entries have the values" },
    dir: { placeholder: "DIR", meaning: "directory of the data, on a disk" },
  },
} as const satisfies ProgramHelp<string>;

interface Run {
  readonly server: ServerProcess;
  readonly client: Redis;
  readonly generator: GeneratorProcess;
  readonly seconds: number;
  readonly valueBytes: number;
}

async function withFeed<T>(
  { client, server, valueBytes }: Run,
  match: string | undefined,
  work: () => Promise<T>,
): Promise<T> {
  if (match !== undefined) await client.call("FEED", "CREATE", FEED, "MATCH", match, "VALUES", valueBytes);
  const result = await work();
  if (match !== undefined) await client.call("FEED", "DELETE", FEED);
  await untilQuiet(server.pid, 200, 3000);
  return result;
}

async function feedFigure(client: Redis, name: string): Promise<number> {
  const [words = []] = (await client.call("FEED", "LIST")) as unknown[][];
  return words.length === 0 ? 0 : Number(words[words.indexOf(name) + 1]);
}

async function rateOf({ client, generator, seconds }: Run): Promise<number> {
  const { operations, elapsedUs } = await generator.closedLoop(seconds);
  const endMs = performance.now();
  let lateMs = 0;
  for (; (await feedFigure(client, "backlog-bytes")) > 0; lateMs = performance.now() - endMs) await sleep(2);
  if ((await feedFigure(client, "gaps")) > 0) throw new Error("The feed has a gap.");
  return operations / (elapsedUs / 1e6 + lateMs / 1000);
}

async function measure(run: Run, pipeline: number, rounds: number): Promise<string> {
  const { client, generator, seconds } = run;
  const rates = MATCHES.map((): number[] => []);
  await withFeed(run, "*", () => rateOf(run));
  for (let round = 0; round < rounds; round++) {
    // The next turn would pay for the deletion of the last stream.
    await withFeed(run, undefined, () => generator.closedLoop(seconds / 2));
    for (const at of round % 2 === 0 ? [0, 1, 2] : [1, 0, 2])
      rates[at]!.push(await withFeed(run, MATCHES[at], () => rateOf(run)));
  }
  const [plain, ...others] = rates as [number[], ...number[][]];
  const ratios = others.map((each) => {
    const ratio = spread(each.map((rate, round) => rate / plain[round]!));
    return `${ratio.median.toFixed(2)} (${ratio.lowest.toFixed(2)} to ${ratio.highest.toFixed(2)})`;
  });
  const halfLoad = (): Promise<unknown> => generator.openLoop(3 * seconds, median(plain) / 2);
  const delays = await withFeed(run, "*", () => delaysDuring(client, `basalt:feed:${FEED}`, halfLoad));
  const at = (part: number): string => delays[Math.floor(part * (delays.length - 1))]!.toFixed(0);
  return `| ${[pipeline, thousands(median(plain)), ...ratios, at(0.5), at(0.99)].join(" | ")} |`;
}

async function main(given: GivenOptions<keyof typeof help.options>): Promise<number> {
  const children = new Children();
  children.stopOnSignals();
  const plain = serverKinds(ROOT).basalt;
  const shards = String(given.integer("shards", 1, 64));
  const kind = {
    ...plain,
    args: (port: number, dataDir: string) => [...plain.args(port, dataDir), "--shards", shards],
  };
  const dir = given.text("dir");
  const directory = diskDirectory(dir === undefined ? [tmpdir(), join(ROOT, "data-bench")] : [dir]).path;
  say(
    "| pipeline | SETs a second | feed on no key | feed on all keys | delay p50, ms | p99 |\n|---|---|---|---|---|---|",
  );
  for (const pipeline of given.text("pipelines")!.split(",").map(Number)) {
    const server = await children.started(ServerProcess.start(kind, directory, children.environment));
    const client = new Redis(server.port, "127.0.0.1");
    try {
      const spec = { port: server.port, clients: 50, pipeline, valueBytes: 64, keys: 1e6, seed: 1 };
      const generator = await children.started(
        GeneratorProcess.start({ ...spec, workload: "set", distribution: "uniform" }, children.environment),
      );
      const valueBytes = given.has("values") ? spec.valueBytes : 0;
      const run = { server, client, generator, seconds: given.integer("seconds", 1, 600), valueBytes };
      say(await measure(run, pipeline, given.integer("rounds", 1, 100)));
    } finally {
      client.disconnect();
      await children.endAll();
    }
  }
  return 0;
}

runProgram(help, main);
