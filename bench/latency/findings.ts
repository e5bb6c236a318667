// The results of a run, and the figures that the screen and the page derive from them.
import type { FoldedStacks } from "../flame/stacks";
import { median, ratioOfPairs } from "../harness/index";
import type { Results } from "../harness/index";
import type { LatencyTrace } from "../load/index";

export type ServerName = "node" | "cluster" | "redis";
export const COMMANDS = ["GET", "SET"] as const;
export const PERCENTILES = [50, 99, 99.9] as const;

/** The design's budget in ms, by command and percentile. That of a write includes replication. */
export const BUDGET_MS = { GET: { 50: 0.2, 99: 10 }, SET: { 50: 3, 99: 10 } } as const;

/** One server's turn under the steady load. */
export interface Round {
  readonly trace: LatencyTrace;
  /** The server's CPU time for a request. */
  readonly cpuUs: number;
  /** The p99 of the generator's own delays. */
  readonly lateMs: number;
  /** The cores that other programs used meanwhile, or that the host took away. */
  readonly foreignCores: number;
}

export interface Findings {
  /** Undefined if no Redis is installed. */
  readonly redisVersion: string | undefined;
  readonly keys: number;
  readonly rounds: Results<ServerName, Round>;
  /** The first load of the new cluster. */
  readonly start: LatencyTrace;
  /** The age of the cluster when that load began. */
  readonly idleSeconds: number;
  /** Requests per second in each repetition, by the title of their load. */
  readonly throughput: ReadonlyMap<string, Results<ServerName, number>>;
  readonly stacks: FoldedStacks;
  /** Below 1 if the loads were shortened for lack of time. */
  readonly scale: number;
  /** The machine and the commit. */
  readonly setting: string;
}

export function titleOf(server: ServerName, { redisVersion }: Findings): string {
  return { node: "one node", cluster: "three nodes", redis: `Redis ${redisVersion}` }[server];
}

/** The median of a figure, and of its ratios to Redis's figure of the same repetition. */
export interface Compared {
  readonly value: number;
  readonly ratio: number | undefined;
}

export function compared<Run>(
  results: Results<ServerName, Run>,
  server: ServerName,
  figure: (run: Run) => number,
): Compared {
  const [own, peer] = [server, "redis" as const].map((name) => (results.get(name) ?? []).map(figure));
  return { value: median(own!), ratio: server === "redis" ? undefined : ratioOfPairs(own!, peer!)?.median };
}

export interface LatencyCell extends Compared {
  readonly budgetMs: number | undefined;
}

/** The columns of the table of latencies. */
export const COLUMNS = COMMANDS.flatMap((command) =>
  PERCENTILES.map((percentile) => ({
    command,
    percentile,
    budgetMs: percentile === 99.9 ? undefined : BUDGET_MS[command][percentile],
  })),
);

export function latencyCells({ rounds }: Findings, server: ServerName): LatencyCell[] {
  return COLUMNS.map(({ command, percentile, budgetMs }) => ({
    ...compared(rounds, server, ({ trace }) => trace.latencies({ command }).percentileMs(percentile)),
    budgetMs,
  }));
}

export function isOverBudget({ value, budgetMs = Infinity }: LatencyCell): boolean {
  return value > budgetMs;
}

export function msText(ms: number): string {
  return ms.toFixed(ms < 10 ? 2 : ms < 100 ? 1 : 0);
}

export function startSentence({ start, idleSeconds, rounds }: Findings): string {
  const p99Ms = (trace: LatencyTrace): number => trace.latencies({ command: "SET" }).percentileMs(99);
  const later = compared(rounds, "cluster", ({ trace }) => p99Ms(trace)).value;
  const [first, seconds] = [p99Ms(start), Number(start.seconds.toFixed(1))];
  return `First ${seconds} s of load on a ${Math.round(idleSeconds)} s old cluster: SET p99 was ${msText(first)} ms: ${(first / later).toFixed(1)} × the usual.`;
}

/** Warnings about missing or weak figures. */
export function caveats({ redisVersion, scale }: Findings): string[] {
  const sentences = [];
  if (redisVersion === undefined) sentences.push("Redis is absent: install redis-server to compare with it.");
  if (scale < 0.8)
    sentences.push("Time was short, so loads were cut and Basalt was not warm. Please run it again.");
  return sentences;
}
