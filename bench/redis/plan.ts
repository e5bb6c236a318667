// Turns the options into the cases of a benchmark, and groups the cases that share their data. Also decides the order
// in which servers run a case. Servers take turns case by case, and a different server starts each time. So a slow
// minute of the machine affects all servers alike.
import { requestTemplate, workloads } from "../load/index";
import type { Distribution, PreloadName, Workload, WorkloadName } from "../load/index";
import type { Conditions, DataPlace, LoadLists } from "./load-lists";

/** The part of the options that decides which cases there are. */
export interface PlanOptions {
  /** Every combination of each of these lists is measured. */
  readonly plan: readonly LoadLists[];
  /** Only cases whose id contains one of these texts; empty: all. */
  readonly only: readonly string[];
  readonly keys: number;
  /** Whether the user chose the number of keys. If not, it is lowered for large values. */
  readonly keysGiven: boolean;
  /** Total size of a server's caches in cases whose data is ten times as large. */
  readonly cacheBytes: number;
}

/** One load that every server is measured with. */
export interface BenchCase extends Conditions {
  /** Unique within a benchmark, and equal in all benchmarks with this load. Reports are compared by it. */
  readonly id: string;
  readonly workload: WorkloadName;
  readonly pipeline: number;
  readonly clients: number;
  readonly valueBytes: number;
  readonly keys: number;
  readonly distribution: Distribution;
  /** Requests per second of an open loop. Absent for a closed loop. */
  readonly rate?: number;
  /** Data ten times as large as the server's caches. Absent if the data fits in memory. */
  readonly data?: "disk";
}

/** Cases that share their preloaded data and therefore their servers. */
export interface DataSet {
  readonly valueBytes: number;
  readonly keys: number;
  readonly data: DataPlace;
  readonly preloads: readonly PreloadName[];
  readonly cases: readonly BenchCase[];
}

const KEY_BYTES = 16;
const TIMES_THE_CACHE = 10;
/** Limit for all values in memory if the user did not choose the number of keys. */
const MEMORY_BYTES_AT_MOST = 100 * 2 ** 20;
const GENERATOR_BYTES_AT_MOST = 2 ** 30;

/** All cases of a plan in the order of its lists, without duplicates. Includes cases that the generator cannot hold. */
export function casesOf(options: PlanOptions): BenchCase[] {
  const cases = new Map<string, BenchCase>();
  for (const benchCase of options.plan.flatMap((lists) => combinations(lists, options))) {
    if (isWanted(benchCase, options.only)) cases.set(benchCase.id, benchCase);
  }
  return [...cases.values()];
}

/** The cases that will be measured, grouped by the data they share. */
export function dataSets(options: PlanOptions): DataSet[] {
  const sets = new Map<string, BenchCase[]>();
  for (const benchCase of casesOf(options).filter(fitsGenerator)) {
    const { valueBytes, keys, data, compressible, slowSyncs } = benchCase;
    const name = [valueBytes, keys, data, compressible, slowSyncs].join();
    const cases = sets.get(name) ?? [];
    cases.push(benchCase);
    sets.set(name, cases);
  }
  return [...sets.values()].map(dataSet);
}

/** Whether the generator can hold the requests of a case. Each connection keeps its own requests in a buffer. */
export function fitsGenerator({ workload, pipeline, clients, valueBytes }: BenchCase): boolean {
  const { requests } = workloads[workload];
  const requestBytes = requests.map(
    ({ parts, reply }) => requestTemplate(parts, reply, valueBytes).bytes.length,
  );
  return clients * pipeline * Math.max(...requestBytes) <= GENERATOR_BYTES_AT_MOST;
}

function dataSet(cases: readonly BenchCase[]): DataSet {
  const { valueBytes, keys, data = "memory" } = cases[0]!;
  const preloads = new Set(cases.map(({ workload }) => workloads[workload].preload));
  return { valueBytes, keys, data, preloads: [...preloads], cases };
}

function combinations(lists: LoadLists, options: PlanOptions): BenchCase[] {
  const sizes = lists.data.flatMap((data) => lists.valueBytes.map((valueBytes) => ({ data, valueBytes })));
  return sizes.flatMap(({ data, valueBytes }) => {
    const keys = keysOf(data, valueBytes, lists.keys, options);
    return lists.clients.flatMap((clients) =>
      lists.workloads.flatMap((workload) => {
        const { valueless = false, keyless = false }: Workload = workloads[workload];
        // A list that does not affect the workload must not create more cases of it.
        if (valueless && valueBytes !== lists.valueBytes[0]) return [];
        const distributions = keyless ? lists.distributions.slice(0, 1) : lists.distributions;
        return lists.pipelines.flatMap((pipeline) =>
          distributions.flatMap((distribution) =>
            lists.rates.map((rate) =>
              benchCase({
                workload,
                pipeline,
                clients,
                valueBytes,
                keys,
                distribution,
                ...lists.conditions,
                ...(rate === 0 ? {} : { rate }),
                ...(data === "disk" ? { data } : {}),
              }),
            ),
          ),
        );
      }),
    );
  });
}

/**
 * The requested number of keys. Data on disk needs enough keys to be ten times the caches. Data in memory gets fewer
 * keys if the values are large, unless the plan says how many.
 */
function keysOf(
  data: DataPlace,
  valueBytes: number,
  planned: number | undefined,
  options: PlanOptions,
): number {
  if (data === "disk") return Math.ceil((TIMES_THE_CACHE * options.cacheBytes) / (KEY_BYTES + valueBytes));
  if (options.keysGiven) return options.keys;
  if (planned !== undefined) return planned;
  return Math.min(options.keys, Math.max(1, Math.floor(MEMORY_BYTES_AT_MOST / valueBytes)));
}

function benchCase(load: Omit<BenchCase, "id">): BenchCase {
  const { workload, pipeline, clients, valueBytes, keys, distribution, rate, data } = load;
  const words = [`${workload}-p${pipeline}-c${clients}-v${valueBytes}-k${keys}-${distribution}`];
  if (data !== undefined) words.push(data);
  if (load.compressible) words.push("compressible");
  if (load.slowSyncs) words.push("slow-syncs");
  if (rate !== undefined) words.push(`r${rate}`);
  return { id: words.join("-"), ...load };
}

function isWanted({ id }: BenchCase, only: readonly string[]): boolean {
  return only.length === 0 || only.some((part) => id.includes(part));
}

/** The order in which the servers run a case. It rotates by one with each repetition and each case. */
export function turns<Server>(servers: readonly Server[], repetition: number, caseIndex: number): Server[] {
  const first = (repetition + caseIndex) % servers.length;
  return [...servers.slice(first), ...servers.slice(0, first)];
}

/** A title for people, such as `SET, pipeline 16, …`. It names only those properties that differ from the usual. */
export function caseTitle(benchCase: BenchCase): string {
  const { rate } = benchCase;
  return rate === undefined ? ladderTitle(benchCase) : `${ladderTitle(benchCase)}, ${rate}/s`;
}

/** The title without the rate, which all cases of a ladder have in common. */
export function ladderTitle({
  workload,
  pipeline,
  clients,
  valueBytes,
  distribution,
  data,
  compressible,
  slowSyncs,
}: BenchCase): string {
  const { title, valueless = false }: Workload = workloads[workload];
  const words = [title, `pipeline ${pipeline}`, `${clients} clients`];
  if (!valueless) words.push(`${valueBytes} B`);
  if (compressible) words.push("compressible");
  if (slowSyncs) words.push("syncs 1 ms slower");
  if (distribution !== "uniform") words.push(`${distribution} keys`);
  if (data === "disk") words.push("data ten times the cache");
  return words.join(", ");
}
