// The command line of `npm run bench`. Parsing, the help text and the errors for unknown options come from one table.
// Nothing here looks at the machine: other code finds out whether redis-server is installed and where data can be
// stored.
import { join } from "node:path";
import { nearest } from "../src/config/index";
import { DISTRIBUTIONS, HOT_KEYS, MOST_KEYS, WORKLOAD_NAMES } from "./load/index";
import {
  COLLECTIONS_PLAN,
  DATA_PLACES,
  FULL_PLAN,
  STANDARD_PLAN,
  TINY_CLIENTS,
  TINY_PLAN,
  USUAL_LISTS,
  VALUES_PLAN,
  WRITES_PLAN,
} from "./load-lists";
import type { LoadLists } from "./load-lists";
import { integerOf, integersOf, labelOf, numberOf, risingOf, usage, wordsOf } from "./option-values";
import { casesOf, fitsGenerator } from "./plan";
import type { PlanOptions } from "./plan";
import { SERVER_NAMES } from "./servers/index";
import type { ServerName } from "./servers/index";

export interface BenchOptions extends PlanOptions {
  readonly tiny: boolean;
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
  /** Directory of the reports. Undefined if no report is written. */
  readonly reportDir: string | undefined;
  /** Directory of the servers' data. Undefined means the first usual place that is on a disk. */
  readonly dataDir: string | undefined;
  /** How long a server must be idle before its background work counts as finished. */
  readonly quietMs: number;
  /** All repetitions use the same servers, which run only during their turns. So compactions come as they do in a long run. */
  readonly keepsServers?: true;
}

interface OptionEntry {
  readonly placeholder: string;
  readonly meaning: string;
  readonly fallback: string;
  /** The default with --tiny, if it differs. */
  readonly tiny?: string;
  /** The same with --values. */
  readonly values?: string;
}

const entries = {
  seconds: {
    placeholder: "N",
    meaning: "measured seconds of each run",
    fallback: "2",
    tiny: "0.1",
  },
  "warm-up-seconds": {
    placeholder: "N",
    meaning: "seconds of load before each run, not measured; with --values, before the first run of a load",
    fallback: "0.5",
    tiny: "0",
    values: "1",
  },
  repetitions: {
    placeholder: "N",
    meaning: "runs of each case on each server",
    fallback: "3",
    tiny: "1",
    values: "5",
  },
  workload: { placeholder: "W[,W…]", meaning: `any of ${WORKLOAD_NAMES.join(", ")}`, fallback: "" },
  pipeline: { placeholder: "N[,N…]", meaning: "requests in flight per connection", fallback: "" },
  clients: { placeholder: "N[,N…]", meaning: "connections", fallback: "" },
  "value-bytes": { placeholder: "N[,N…]", meaning: "size of values in bytes", fallback: "" },
  distribution: {
    placeholder: "D[,D…]",
    meaning: `of keys: ${DISTRIBUTIONS.join(", ")} (${HOT_KEYS} keys receive all requests)`,
    fallback: "",
  },
  data: {
    placeholder: "P[,P…]",
    meaning: "memory, or disk: data ten times the server's caches (only servers with a cache)",
    fallback: "",
  },
  rate: {
    placeholder: "N[,N…]",
    meaning: "open loop: requests due per second, in ascending order; 0: closed loop",
    fallback: "",
  },
  only: { placeholder: "TEXT[,…]", meaning: "only cases whose id contains one of these texts", fallback: "" },
  keys: {
    placeholder: "N",
    meaning: "number of keys, written before the runs; the default is lowered if values exceed 100 MiB",
    fallback: "100000",
    tiny: "1000",
  },
  "cache-bytes": {
    placeholder: "N",
    meaning: "total size of the server's caches for --data disk",
    fallback: String(48 * 2 ** 20),
    tiny: String(2 * 2 ** 20),
  },
  server: {
    placeholder: "S[,S…]",
    meaning: `${SERVER_NAMES.join(", ")}; both: basalt, and redis if installed; durable: also kvrocks, if installed; all: also redis-memory and both forms of Kvrocks, if installed`,
    fallback: "both",
    values: "durable",
  },
  seed: { placeholder: "N", meaning: "seed of the random keys and values", fallback: "1" },
  label: {
    placeholder: "NAME",
    meaning: "name of the report",
    fallback: "bench",
    tiny: "tiny",
    values: "values",
  },
  out: {
    placeholder: "DIR",
    meaning: "directory of the report; with --tiny, a report is written only if this is given",
    fallback: "perf-reports",
  },
  dir: {
    placeholder: "DIR",
    meaning: "directory of the servers' data, on a disk; default: the temporary directory, else ./data-bench",
    fallback: "",
  },
} as const satisfies Record<string, OptionEntry>;

type OptionName = keyof typeof entries;

/** Options that select what is measured. Any of them replaces the standard plan. */
const LIST_OPTIONS = [
  ...(["workload", "pipeline", "clients", "value-bytes", "distribution", "data", "rate"] as const),
] satisfies OptionName[];

const flags = {
  full: "measure every combination; takes hours",
  collections:
    "measure lists, hashes, sets, sorted sets, streams, and strings in more keys than the hot rows hold",
  writes: "measure a write to each type, a script, and GET from the disk",
  values:
    "measure values of 1 to 256 KiB and a disk with slow syncs, also on Kvrocks if installed: five runs of 1.5 s",
  tiny: "only show that everything works; takes seconds, and its figures mean nothing",
  "no-report": "write no report",
  help: "show this text",
} as const;

/** Flags that choose a plan. Only --tiny can be combined with lists. */
const PLAN_FLAGS = ["full", "collections", "writes", "values", "tiny"] as const satisfies FlagName[];

type FlagName = keyof typeof flags;

export function benchHelp(): string {
  const lines = Object.entries<OptionEntry>(entries).map(([name, entry]) => {
    const fallback = entry.fallback === "" ? "" : ` [${entry.fallback}]`;
    return `  ${`--${name} ${entry.placeholder}`.padEnd(26)} ${entry.meaning}${fallback}`;
  });
  for (const [name, meaning] of Object.entries(flags)) lines.push(`  ${`--${name}`.padEnd(26)} ${meaning}`);
  return `Usage: npm run bench -- [OPTIONS]

Compares Basalt with redis-server, if installed, under the same load and writes a report. By default it measures a standard
plan and then the DynamoDB API and the router, which takes 35 minutes.
If you give any list (--workload, --pipeline, --clients, --value-bytes, --distribution, --data,
--rate), it measures every combination of the lists instead. Lists that you do not give have these values:
  --workload ${USUAL_LISTS.workloads.join(",")} --pipeline ${USUAL_LISTS.pipelines.join(",")}
  --clients ${USUAL_LISTS.clients.join(",")} --value-bytes ${USUAL_LISTS.valueBytes.join(",")} --distribution uniform --data memory --rate 0

${lines.join("\n")}
`;
}

/**
 * Returns the options, or undefined if the user asked for help. Throws a USAGE error of one sentence. `root` is the
 * project's directory, where reports go by default.
 */
export function parseBenchOptions(words: readonly string[], root: string): BenchOptions | undefined {
  const { values, given } = readWords(words);
  if (given.has("help")) return undefined;
  const tiny = given.has("tiny");
  const valueOf = (name: OptionName): string => {
    const entry: OptionEntry = entries[name];
    return (
      values.get(name) ??
      (tiny ? entry.tiny : given.has("values") ? entry.values : undefined) ??
      entry.fallback
    );
  };
  const lists = listsOf(values, tiny);
  const [plan, another] = PLAN_FLAGS.filter((flag) => given.has(flag));
  if (plan !== undefined && plan !== "tiny" && (another !== undefined || lists !== undefined))
    throw usage(`--${plan} cannot be combined with a list or with another plan.`);
  const wantsReport = !given.has("no-report") && (!tiny || values.has("out"));
  const dataDir = valueOf("dir");
  const options: BenchOptions = {
    tiny,
    hasHttpApis:
      lists === undefined &&
      !values.has("only") &&
      (plan === undefined || plan === "full") &&
      serversOf(valueOf("server")).servers.includes("basalt"),
    seconds: numberOf("seconds", valueOf("seconds"), 0.05, 3600),
    warmUpSeconds: numberOf("warm-up-seconds", valueOf("warm-up-seconds"), 0, 600),
    repetitions: integerOf("repetitions", valueOf("repetitions"), 1, 1000),
    plan: lists === undefined ? readyPlan(plan) : [lists],
    only: values.get("only")?.split(",") ?? [],
    keys: integerOf("keys", valueOf("keys"), 1, MOST_KEYS),
    keysGiven: values.has("keys"),
    cacheBytes: integerOf("cache-bytes", valueOf("cache-bytes"), 2 * 2 ** 20, 8 * 2 ** 30),
    ...serversOf(valueOf("server")),
    seed: integerOf("seed", valueOf("seed"), 0, Number.MAX_SAFE_INTEGER - 1),
    label: labelOf(valueOf("label")),
    reportDir: wantsReport ? (values.get("out") ?? join(root, entries.out.fallback)) : undefined,
    dataDir: dataDir === "" ? undefined : dataDir,
    // These plans have many short runs.
    quietMs: tiny ? 100 : plan === "writes" ? 200 : 400,
    ...(plan === "values" && { keepsServers: true }),
  };
  refuseTooMuch(options, lists !== undefined);
  return options;
}

function readyPlan(flag: (typeof PLAN_FLAGS)[number] | undefined): readonly LoadLists[] {
  switch (flag) {
    case "full":
      return FULL_PLAN;
    case "collections":
      return COLLECTIONS_PLAN;
    case "writes":
      return WRITES_PLAN;
    case "values":
      return VALUES_PLAN;
    case "tiny":
      return TINY_PLAN;
    case undefined:
      return STANDARD_PLAN;
  }
}

/** The lists on the command line, with the usual values for those not given. Undefined if none was given. */
function listsOf(values: ReadonlyMap<OptionName, string>, tiny: boolean): LoadLists | undefined {
  if (!LIST_OPTIONS.some((name) => values.has(name))) return undefined;
  const list = <Item>(name: OptionName, usual: readonly Item[], read: (text: string) => Item[]) => {
    const text = values.get(name);
    return text === undefined ? usual : read(text);
  };
  const usual = tiny ? { ...USUAL_LISTS, clients: TINY_CLIENTS } : USUAL_LISTS;
  return {
    workloads: list("workload", usual.workloads, (text) => wordsOf("workload", text, WORKLOAD_NAMES)),
    pipelines: list("pipeline", usual.pipelines, (text) => integersOf("pipeline", text, 1, 10_000)),
    clients: list("clients", usual.clients, (text) => integersOf("clients", text, 1, 10_000)),
    valueBytes: list("value-bytes", usual.valueBytes, (text) =>
      integersOf("value-bytes", text, 1, 16 * 2 ** 20),
    ),
    distributions: list("distribution", usual.distributions, (text) =>
      wordsOf("distribution", text, DISTRIBUTIONS),
    ),
    data: list("data", usual.data, (text) => wordsOf("data", text, DATA_PLACES)),
    rates: list("rate", usual.rates, (text) => risingOf("rate", text, 10_000_000)),
  };
}

/** Throws if the user requested a case that the generator cannot hold. Ready-made plans skip such cases instead. */
function refuseTooMuch(options: BenchOptions, asked: boolean): void {
  const cases = casesOf(options);
  if (asked && !cases.every(fitsGenerator)) {
    throw usage("Clients × pipeline × size of a request exceeds 1 GiB, the limit of the load generator.");
  }
  if (!cases.some(fitsGenerator)) throw usage("--only matches no case.");
}

interface GivenWords {
  readonly values: ReadonlyMap<OptionName, string>;
  readonly given: ReadonlySet<FlagName>;
}

/** Splits the command line into `--name value`, `--name=value` and `--flag`. */
function readWords(words: readonly string[]): GivenWords {
  const values = new Map<OptionName, string>();
  const given = new Set<FlagName>();
  for (let at = 0; at < words.length; at++) {
    const word = words[at]!;
    if (!word.startsWith("--")) throw usage(`The bench takes only options, not ${JSON.stringify(word)}.`);
    const equals = word.indexOf("=");
    const name = equals < 0 ? word.slice(2) : word.slice(2, equals);
    if (isFlag(name)) {
      if (equals >= 0) throw usage(`--${name} takes no value.`);
      given.add(name);
    } else if (isOption(name)) {
      const value = equals < 0 ? words[++at] : word.slice(equals + 1);
      if (value === undefined || value === "")
        throw usage(`--${name} needs a value: ${entries[name].placeholder}.`);
      if (values.has(name))
        throw usage(`--${name} is given twice. Separate the items of a list with commas.`);
      values.set(name, value);
    } else {
      const near = nearest(name, [...Object.keys(entries), ...Object.keys(flags)]);
      throw usage(
        `The bench has no option --${name}.${near === undefined ? "" : ` Did you mean --${near}?`} See --help.`,
      );
    }
  }
  return { values, given };
}

function isFlag(name: string): name is FlagName {
  return Object.hasOwn(flags, name);
}

function isOption(name: string): name is OptionName {
  return Object.hasOwn(entries, name);
}

function serversOf(text: string): Pick<BenchOptions, "servers" | "optionalServers"> {
  if (text === "both") return { servers: ["basalt", "redis"], optionalServers: ["redis"] };
  if (text === "durable")
    return { servers: ["basalt", "redis", "kvrocks"], optionalServers: ["redis", "kvrocks"] };
  if (text === "all") {
    const peers = ["redis", "redis-memory", "kvrocks", "kvrocks-no-sync"] as const;
    return { servers: ["basalt", ...peers], optionalServers: peers };
  }
  const named = wordsOf("server", text, SERVER_NAMES);
  // In the order of SERVER_NAMES, because the first server is compared with each of the others.
  return { servers: SERVER_NAMES.filter((server) => named.includes(server)), optionalServers: [] };
}
