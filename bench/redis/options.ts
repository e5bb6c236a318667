// The options of the comparison with Redis, and the plan that they select. Nothing here looks at the machine.
import { usage } from "../harness/index";
import type { OptionsOf } from "../harness/index";
import { DISTRIBUTIONS, HOT_KEYS, MOST_KEYS, WORKLOAD_NAMES } from "../load/index";
import { SERVER_NAMES } from "../servers/index";
import type { ServerName } from "../servers/index";
import * as lists from "./load-lists";
import { casesOf, fitsGenerator } from "./plan";
import type { PlanOptions } from "./plan";

export const OPTIONS = {
  seconds: {
    placeholder: "N",
    meaning: "measured seconds of each run",
    fallback: "2",
    fallbackWith: { tiny: "0.1" },
  },
  "warm-up-seconds": {
    placeholder: "N",
    meaning: "seconds of load before each run, not measured; with --values, before the first run of a load",
    fallback: "0.5",
    fallbackWith: { tiny: "0", values: "1" },
  },
  repetitions: {
    placeholder: "N",
    meaning: "runs of each case on each server",
    fallback: "3",
    fallbackWith: { tiny: "1", values: "5" },
  },
  "quiet-ms": {
    placeholder: "N",
    meaning: "how long a server must be idle before its background work counts as finished",
    fallback: "400",
    fallbackWith: { tiny: "100", writes: "200" },
  },
  workload: { placeholder: "W[,W…]", meaning: `any of ${WORKLOAD_NAMES.join(", ")}` },
  pipeline: { placeholder: "N[,N…]", meaning: "requests in flight per connection" },
  clients: { placeholder: "N[,N…]", meaning: "connections" },
  "value-bytes": { placeholder: "N[,N…]", meaning: "size of values in bytes" },
  distribution: {
    placeholder: "D[,D…]",
    meaning: `of keys: ${DISTRIBUTIONS.join(", ")} (${HOT_KEYS} keys receive all requests)`,
  },
  data: { placeholder: "P[,P…]", meaning: "memory, or disk: data ten times the caches of a server" },
  rate: { placeholder: "N[,N…]", meaning: "open loop: requests due per second, ascending; 0: closed loop" },
  only: { placeholder: "TEXT[,…]", meaning: "only cases whose id contains one of these texts" },
  keys: {
    placeholder: "N",
    meaning: "number of keys, written before the runs; the default is lowered if values exceed 100 MiB",
    fallback: "100000",
    fallbackWith: { tiny: "1000" },
  },
  "cache-bytes": {
    placeholder: "N",
    meaning: "total size of the server's caches for --data disk",
    fallback: String(48 * 2 ** 20),
    fallbackWith: { tiny: String(2 * 2 ** 20) },
  },
  server: {
    placeholder: "S[,S…]",
    meaning: `${SERVER_NAMES.join(", ")}; or the installed ones of both (basalt, redis), durable (also kvrocks) or all`,
    fallback: "both",
    fallbackWith: { values: "durable" },
  },
  seed: { placeholder: "N", meaning: "seed of the random keys and values", fallback: "1" },
  label: {
    placeholder: "NAME",
    meaning: "name of the report",
    fallback: "bench",
    fallbackWith: { tiny: "tiny", values: "values" },
  },
  standard: { meaning: "measure the standard plan; takes 35 minutes" },
  full: { meaning: "measure every combination; takes hours" },
  collections: { meaning: "measure all collections, and strings in more keys than the hot rows hold" },
  writes: { meaning: "measure a write to each type, a script, and GET from the disk" },
  values: { meaning: "measure values of 1 to 256 KiB and a disk with slow syncs, also on Kvrocks" },
  tiny: { meaning: "only show that everything works; takes seconds, and its figures mean nothing" },
} as const;

export type Options = OptionsOf<typeof OPTIONS>;

export interface BenchOptions extends PlanOptions {
  /** The DynamoDB API and the router are measured afterwards. That is a part of the standard plan and of the full one. */
  readonly hasHttpApis: boolean;
  readonly seconds: number;
  readonly warmUpSeconds: number;
  readonly repetitions: number;
  readonly servers: readonly ServerName[];
  /** Servers that are skipped if they are not installed, because the user did not request them by name. */
  readonly optionalServers: readonly ServerName[];
  readonly seed: number;
  readonly label: string;
  readonly quietMs: number;
  /** All repetitions use the same servers, which run only during their turns. So compactions come as they do in a long run. */
  readonly keepsServers: boolean;
}

/** Any of these options replaces the standard plan. */
const LIST_OPTIONS = [
  "workload",
  "pipeline",
  "clients",
  "value-bytes",
  "distribution",
  "data",
  "rate",
] as const;
/** By their flags. Only --tiny can be combined with lists. */
const PLANS = {
  standard: lists.STANDARD_PLAN,
  full: lists.FULL_PLAN,
  collections: lists.COLLECTIONS_PLAN,
  writes: lists.WRITES_PLAN,
  values: lists.VALUES_PLAN,
  tiny: lists.TINY_PLAN,
};
const PEERS = new Map<string | undefined, readonly ServerName[]>([
  ["both", ["redis"]],
  ["durable", ["redis", "kvrocks"]],
  ["all", ["redis", "redis-memory", "kvrocks", "kvrocks-no-sync"]],
]);

/** Throws a USAGE error of one sentence. */
export function benchOptionsOf(given: Options): BenchOptions {
  const hasLists = LIST_OPTIONS.some((name) => given.has(name));
  const [plan, another] = (Object.keys(PLANS) as (keyof typeof PLANS)[]).filter((flag) => given.has(flag));
  if (plan !== undefined && plan !== "tiny" && (another !== undefined || hasLists))
    throw usage(`--${plan} cannot be combined with a list or with another plan.`);
  const label = given.text("label")!;
  if (!/^[a-z0-9][a-z0-9.-]{0,60}$/.test(label))
    throw usage(
      `--label may contain only lower-case letters, digits, dots and hyphens, not ${JSON.stringify(label)}.`,
    );
  const peers = PEERS.get(given.text("server"));
  // In the order of SERVER_NAMES, because the first server is compared with each of the others.
  const servers: ServerName[] =
    peers === undefined ? given.some("server", SERVER_NAMES) : ["basalt", ...peers];
  const options: BenchOptions = {
    hasHttpApis:
      !hasLists &&
      !given.has("only") &&
      ["standard", "full"].includes(plan ?? "standard") &&
      servers.includes("basalt"),
    seconds: given.number("seconds", 0.05, 3600),
    warmUpSeconds: given.number("warm-up-seconds", 0, 600),
    repetitions: given.integer("repetitions", 1, 1000),
    plan: hasLists ? [listsOf(given)] : PLANS[plan ?? "standard"],
    only: given.text("only")?.split(",") ?? [],
    keys: given.integer("keys", 1, MOST_KEYS),
    keysGiven: given.has("keys"),
    cacheBytes: given.integer("cache-bytes", 2 * 2 ** 20, 8 * 2 ** 30),
    servers,
    optionalServers: peers ?? [],
    seed: given.integer("seed", 0, Number.MAX_SAFE_INTEGER - 1),
    label,
    quietMs: given.integer("quiet-ms", 20, 10_000),
    keepsServers: plan === "values",
  };
  // Ready-made plans skip the cases that the generator cannot hold.
  const cases = casesOf(options);
  if (hasLists && !cases.every(fitsGenerator))
    throw usage("Clients × pipeline × size of a request exceeds 1 GiB, the limit of the load generator.");
  if (!cases.some(fitsGenerator)) throw usage("--only matches no case.");
  return options;
}

/** The lists on the command line, with the usual values for the others. */
function listsOf(given: Options): lists.LoadLists {
  const usual = lists.USUAL_LISTS;
  const rates = given.integers("rate", 0, 10_000_000) ?? usual.rates;
  if (rates.some((rate, at) => at > 0 && rate < rates[at - 1]!))
    throw usage("--rate must be in ascending order.");
  return {
    workloads: given.list("workload", WORKLOAD_NAMES) ?? usual.workloads,
    pipelines: given.integers("pipeline", 1, 10_000) ?? usual.pipelines,
    clients: given.integers("clients", 1, 10_000) ?? (given.has("tiny") ? lists.TINY_CLIENTS : usual.clients),
    valueBytes: given.integers("value-bytes", 1, 16 * 2 ** 20) ?? usual.valueBytes,
    distributions: given.list("distribution", DISTRIBUTIONS) ?? usual.distributions,
    data: given.list("data", lists.DATA_PLACES) ?? usual.data,
    rates,
  };
}
