// Measures the cost of a feed for SETs, and how soon its entries can be read. One node takes turns without a feed, with one
// that matches no key, and with one that matches all. A turn ends when the stream has all its entries.
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { against, inTurns, median, quantile, table } from "../harness/index";
import type { Cell, OptionsOf, Report, Rig, Sample } from "../harness/index";
import type { GeneratorProcess } from "../load/index";
import { untilQuiet } from "../measure/index";
import { withFlags } from "../servers/index";
import type { ServerProcess } from "../servers/index";
import { delaysDuring } from "./delays";

const FEED = "bench";
/** The generator's keys begin with "key:". */
const MATCHES = { "no feed": undefined, "a feed on no key": "other:*", "a feed on all keys": "*" };
const VALUE_BYTES = 64;

export const SUMMARY =
  "Measures SET with a feed on no key and on all keys, and the delay of entries under half the load.";
export const OPTIONS = {
  rounds: { placeholder: "N", meaning: "turns with each feed", fallback: "6" },
  seconds: { placeholder: "N", meaning: "duration of a turn", fallback: "2" },
  pipelines: {
    placeholder: "N,…",
    meaning: "commands that each of 50 clients sends at once",
    fallback: "1,16",
  },
  shards: { placeholder: "N", meaning: "shards of the node", fallback: "1" },
  values: { meaning: "entries have the values" },
} as const;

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

async function sampleOf({ client, generator, seconds }: Run): Promise<Sample> {
  const { operations, elapsedUs } = await generator.closedLoop(seconds);
  const endMs = performance.now();
  let lateMs = 0;
  for (; (await feedFigure(client, "backlog-bytes")) > 0; lateMs = performance.now() - endMs) await sleep(2);
  if ((await feedFigure(client, "gaps")) > 0) throw new Error("The feed has a gap.");
  return { speed: operations / (elapsedUs / 1e6 + lateMs / 1000) };
}

async function measure(run: Run, rounds: number) {
  const { client, generator, seconds } = run;
  const turn = async (name: keyof typeof MATCHES): Promise<Sample> => {
    const sample = await withFeed(run, MATCHES[name], () => sampleOf(run));
    // The next turn would pay for the deletion of the stream.
    if (MATCHES[name] === "*") await withFeed(run, undefined, () => generator.closedLoop(seconds / 2));
    return sample;
  };
  await turn("a feed on all keys");
  const results = await inTurns(Object.keys(MATCHES) as (keyof typeof MATCHES)[], rounds, turn);
  const rate = median(results.get("no feed")!.map(({ speed }) => speed)) / 2;
  const halfLoad = (): Promise<unknown> => generator.openLoop(3 * seconds, rate);
  return {
    results,
    delays: await withFeed(run, "*", () => delaysDuring(client, `basalt:feed:${FEED}`, halfLoad)),
  };
}

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<void> {
  const [seconds, rounds] = [options.number("seconds", 0.1, 600), options.integer("rounds", 1, 100)];
  const valueBytes = options.has("values") ? VALUE_BYTES : 0;
  const all = new Map<string, readonly Sample[]>();
  const rows: Cell[][] = [];
  for (const pipeline of options.integers("pipelines", 1, 1000)!) {
    const server = await rig.server(withFlags(rig.basalt, "--shards", options.integer("shards", 1, 64)));
    const generator = await rig.generator({
      port: server.port,
      pipeline,
      valueBytes: VALUE_BYTES,
      keys: 1e6,
    });
    const client = new Redis(server.port, "127.0.0.1");
    const measuring = measure({ server, client, generator, seconds, valueBytes }, rounds);
    const { results, delays } = await measuring.finally(() => client.disconnect());
    await rig.endAll();
    for (const [name, samples] of results) all.set(`pipeline ${pipeline}: ${name}`, samples);
    rows.push([pipeline, quantile(delays, 0.5), quantile(delays, 0.99)]);
  }
  const withFeeds = [...all.keys()].filter((name) => name.includes("a feed"));
  report.add(`50 clients sent SETs to a million keys in turns of ${seconds} s. A turn lasted until the stream had all its entries.
The delay runs from a write's reply until its entry can be read, under half the load without a feed.`);
  report.compare(
    withFeeds.map((name) => against(`${name} / none`, [name, name.replace(/a feed.*/, "no feed")])),
    all,
  );
  report.add(table(["pipeline", "delay: p50, ms", "p99, ms"], rows));
}
