// The table of all benchmarks. Only the chosen one is loaded.
import { say } from "./harness/index";
import type { Benchmark } from "./harness/index";

export const BENCHMARKS: Readonly<Record<string, Benchmark>> = {
  latency: {
    title: "Latency and throughput, in three minutes",
    isTool: true,
    load: () => import("./latency/main.js"),
  },
  redis: { title: "One node against Redis", load: () => import("./redis/main.js") },
  apps: { title: "Applications", load: () => import("./apps/main.js") },
  commands: { title: "The cost of every command", load: () => import("./commands/main.js") },
  disk: { title: "Data beyond memory", load: () => import("./disk/main.js") },
  cluster: { title: "Three nodes", load: () => import("./cluster/main.js") },
  forwarding: {
    title: "Forwarded writes against another checkout",
    load: () => import("./forwarding/main.js"),
  },
  ordered: { title: "Ordered keys over gRPC", load: () => import("./ordered/main.js") },
  shards: { title: "Three shards against one", load: () => import("./shards/main.js") },
  scaling: { title: "Scaling with capped threads", load: () => import("./scaling/main.js") },
  groups: { title: "Many shards, busy and idle", load: () => import("./groups/main.js") },
  idle: { title: "Idle nodes", load: () => import("./idle/main.js") },
  reshard: { title: "Moving keys between shards", load: () => import("./reshard/main.js") },
  dynamodb: { title: "The DynamoDB API", load: () => import("./dynamodb/main.js") },
  http: { title: "The HTTP router, traces and the console", load: () => import("./http/main.js") },
  archive: { title: "Continuous backup and standbys", load: () => import("./archive/main.js") },
  feed: { title: "A feed of changes", load: () => import("./feed/main.js") },
  documents: { title: "JSON and sketches", load: () => import("./documents/main.js") },
  series: { title: "Time series", load: () => import("./series/main.js") },
  search: { title: "Search", load: () => import("./search/main.js") },
  cache: { title: "Hit rates of a cache", load: () => import("./cache/main.js") },
  beside: { title: "Latency beside long commands", load: () => import("./beside/main.js") },
  events: { title: "Latency through a cluster's busy days", load: () => import("./events/main.js") },
  restart: { title: "Restart after kill -9", load: () => import("./restart/main.js") },
  churn: { title: "A node that ages under load", load: () => import("./churn/main.js") },
  soak: { title: "Growth under a lasting load", load: () => import("./soak/main.js") },
  manual: { title: "The figures of the manual", isTool: true, load: () => import("./manual/main.js") },
  gate: { title: "The gate of measured time", isTool: true, load: () => import("./gate/main.js") },
  counts: { title: "The gate of counted work", isTool: true, load: () => import("./gate/counts/main.js") },
  micro: {
    title: "Single parts, in nanoseconds",
    isTool: true,
    hasNoData: true,
    load: () => import("./micro/main.js"),
  },
  flame: { title: "A flame graph of one node", isTool: true, load: () => import("./flame/main.js") },
  "flame-shards": {
    title: "Flame graphs of clusters",
    isTool: true,
    load: () => import("./flame/shards.js"),
  },
};

/** Whether the words only say where files go. */
function choosesNoLoad(words: readonly string[]): boolean {
  return words.every(
    (word, at) => /^--(no-report$|(out|dir)(=|$))/.test(word) || /^--(out|dir)$/.test(words[at - 1] ?? ""),
  );
}

/** Returns the name of the benchmark, and the words that remain for it. Without a name, the options decide. */
export function chosenBenchmark(words: readonly string[]): readonly [string, readonly string[]] {
  const [first = "", ...rest] = words;
  if (Object.hasOwn(BENCHMARKS, first)) return [first, rest];
  if (choosesNoLoad(words)) return ["latency", words];
  const list = Object.entries(BENCHMARKS).map(([name, { title }]) => `  ${name.padEnd(14)} ${title}`);
  const overview = `Usage: npm run bench -- [NAME] [OPTIONS]\n\n${list.join("\n")}\n`;
  if (words.includes("--help") || words.includes("-h"))
    say(
      `${overview}\nThe default is latency. The following options select redis instead, except for the last three:\n`,
    );
  else if (/^[^-]/.test(first)) {
    process.stderr.write(`There is no benchmark ${JSON.stringify(first)}.\n${overview}`);
    process.exit(2);
  }
  return ["redis", words];
}
