// The setups and loads of the benchmark of scaling, and the ratios between them that have a floor.
import { against } from "../harness/index";
import type { Comparison } from "../harness/index";
import type { LayoutName } from "../shards/comparisons";

export const CLIENTS_PER_THREAD = 100;

export interface Setup {
  readonly title: string;
  /** JavaScript threads that run commands: nodes of a cluster, or cores of one server. */
  readonly threads: number;
  /** Absent if the run chooses it. */
  readonly ioThreads?: number;
  /** Absent for a server that is alone. */
  readonly layout?: LayoutName;
}

export const setups = {
  one: { title: "3 nodes, 1 shard", threads: 3, layout: "one" },
  three: { title: "3 nodes, 3 shards", threads: 3, layout: "three" },
  six: { title: "6 nodes, 6 shards", threads: 6, layout: "six" },
  inline: { title: "1 node, no I/O thread", threads: 1, ioThreads: 0 },
  alone: { title: "1 node", threads: 1 },
  cores: { title: "1 server, 4 cores", threads: 4 },
} as const satisfies Record<string, Setup>;
export type SetupName = keyof typeof setups;
export const SETUP_NAMES = Object.keys(setups) as readonly SetupName[];

/** The kinds of clients take turns, so each load finds the leaders where the other kind needs them. */
export const loads = {
  set: { title: "SET, plain clients", workload: "set", knowsShards: false },
  setDirect: { title: "SET, clients that know the shards", workload: "set", knowsShards: true },
  get: { title: "GET, plain clients", workload: "get", knowsShards: false },
  getDirect: { title: "GET, clients that know the shards", workload: "get", knowsShards: true },
} as const;
export type LoadName = keyof typeof loads;
export const LOAD_NAMES = Object.keys(loads) as readonly LoadName[];

export type CaseName = `${LoadName} ${SetupName}`;

/** A server that is alone has one port, so all its clients are plain. */
export function hasLoad({ layout }: Setup, load: LoadName): boolean {
  return layout !== undefined || !loads[load].knowsShards;
}

export function titleOf(name: CaseName): string {
  const [load, setup] = name.split(" ") as [LoadName, SetupName];
  return `${loads[load].title}: ${setups[setup].title}`;
}

/** `limits` has the floor and the aim of each load. */
function ratios(
  title: string,
  measured: SetupName,
  base: SetupName,
  limits: Partial<Record<LoadName, [number, number]>>,
): Comparison<CaseName>[] {
  return LOAD_NAMES.map((load) =>
    against(
      `${title}: ${loads[load].title}`,
      [`${load} ${measured}`, `${load} ${base}`],
      limits[load]?.[0],
      limits[load]?.[1],
    ),
  );
}

export const comparisons = [
  ratios("3 shards against 1", "three", "one", {
    setDirect: [1.6, 2.7],
    getDirect: [1.6, 2.7],
    set: [0.85, 1],
    get: [0.85, 1],
  }),
  ratios("6 nodes against 3", "six", "three", {
    setDirect: [1.78, 2],
    getDirect: [1.95, 2],
    set: [1.6, 2],
    get: [1.7, 2],
  }),
  ratios("an I/O thread against none", "alone", "inline", { set: [1.6, 2.5], get: [1.6, 2.5] }),
  ratios("4 cores against 1", "cores", "alone", { set: [2.5, 4], get: [2.5, 4] }),
].flat();
