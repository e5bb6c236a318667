// Reads and checks bench/budgets.json, which lists what each form of the gate measures and the limits. A mistake in
// that file is an error, so that the gate cannot silently check nothing.
import { readFileSync } from "node:fs";
import { BasaltError } from "../../src/base/primitives/index";
import { WORKLOAD_NAMES } from "../load/index";
import type { WorkloadName } from "../load/index";
import type { FigureName, Limit } from "./decision";
import { moreIsBetter } from "./decision";
import { PATH_NAMES } from "./paths";
import type { PathName } from "./paths";

export const FORMS = ["full", "ci", "base"] as const;
export type FormName = (typeof FORMS)[number];

/** One load of the gate and its limits. */
export interface GateLoad {
  /** The name in the file, unique within its form. */
  readonly name: string;
  readonly workload: WorkloadName;
  readonly clients: number;
  readonly pipeline: number;
  readonly valueBytes: number;
  /** The load uses only this many keys. A SET of another size needs keys that no other load reads. */
  readonly keys?: number;
  readonly limits: readonly Limit[];
}

/** Limits of the latencies of paths, relative to their bases. */
export interface PathBudgets {
  readonly seconds: number;
  readonly warmUpSeconds: number;
  readonly paths: readonly { readonly name: PathName; readonly limits: readonly Limit[] }[];
}

/** Limit of the resident memory after `sets` SETs over `keys` keys, once the server is quiet. */
export interface MemoryBudget {
  readonly sets: number;
  readonly keys: number;
  readonly limit: Limit;
}

/** Limits of the time until a new server answers, and until a killed server with `keys` keys answers again. */
export interface StartBudget {
  readonly keys: number;
  readonly start: Limit;
  readonly restart: Limit;
}

export interface GateForm {
  readonly name: FormName;
  readonly pairs: number;
  /** The number of pairs in the second look: at least `secondPairs`, and up to `mostPairs` on a noisy machine. */
  readonly secondPairs: number;
  readonly mostPairs: number;
  readonly seconds: number;
  readonly warmUpSeconds: number;
  readonly keys: number;
  readonly loads: readonly GateLoad[];
  readonly latency: PathBudgets | undefined;
  readonly memory: MemoryBudget | undefined;
  readonly start: StartBudget | undefined;
}

type Json = Readonly<Record<string, unknown>>;

export function readBudgets(path: string, form: FormName): GateForm {
  let content: unknown;
  try {
    content = JSON.parse(readFileSync(path, "utf8"));
  } catch (error) {
    throw new BasaltError("BAD_BUDGETS", `${path} cannot be read as JSON.`, { cause: error });
  }
  return parseBudgets(content, form);
}

/** Throws a BAD_BUDGETS error that names the wrong entry. */
export function parseBudgets(content: unknown, name: FormName): GateForm {
  const forms = new Reader(content, "the file").child("forms");
  const form = forms.child(name);
  const loads = form.child("loads");
  const parsed: GateForm = {
    name,
    pairs: form.number("pairs", 1),
    secondPairs: form.number("secondPairs", 1),
    mostPairs: form.number("mostPairs", 1),
    seconds: form.number("seconds", 0.05),
    warmUpSeconds: form.number("warmUpSeconds", 0),
    keys: form.number("keys", 1),
    loads: loads.names().map((load) => gateLoad(load, loads.child(load))),
    latency: form.has("latency") ? pathBudgets(form.child("latency")) : undefined,
    memory: form.has("memory") ? memoryBudget(form.child("memory")) : undefined,
    start: form.has("start") ? startBudget(form.child("start")) : undefined,
  };
  form.end();
  if (parsed.loads.length === 0) throw bad(`forms.${name}.loads is empty`);
  return parsed;
}

const LOAD_LIMITS = {
  throughputRatioMin: "throughputRatio",
  cpuRatioMax: "cpuRatio",
  cpuUsMax: "cpuUs",
  p99MsMax: "p99Ms",
} as const satisfies Record<string, FigureName>;

function gateLoad(name: string, reader: Reader): GateLoad {
  const limits: Limit[] = [];
  for (const [key, figure] of Object.entries(LOAD_LIMITS)) {
    if (reader.has(key)) limits.push({ figure, bound: reader.number(key, 0) });
  }
  const load: GateLoad = {
    name,
    workload: reader.word("workload", WORKLOAD_NAMES),
    clients: reader.number("clients", 1),
    pipeline: reader.number("pipeline", 1),
    valueBytes: reader.number("valueBytes", 1),
    ...(reader.has("keys") && { keys: reader.number("keys", 1) }),
    limits,
  };
  reader.end();
  if (limits.length === 0) throw bad(`the load ${name} has no limits`);
  return load;
}

/** Every path needs its limits. */
function pathBudgets(reader: Reader): PathBudgets {
  const all = reader.child("paths");
  const paths = PATH_NAMES.map((name) => {
    const path = all.child(name);
    const limits = (["p50Ratio", "p99Ratio"] as const).map((figure) => ({
      figure,
      bound: path.number(`${figure}Max`, 0),
    }));
    path.end();
    return { name, limits };
  });
  const budgets = {
    seconds: reader.number("seconds", 0.05),
    warmUpSeconds: reader.number("warmUpSeconds", 0.05),
    paths,
  };
  all.end();
  reader.end();
  return budgets;
}

function memoryBudget(reader: Reader): MemoryBudget {
  const budget: MemoryBudget = {
    sets: reader.number("sets", 1),
    keys: reader.number("keys", 1),
    limit: { figure: "residentMiB", bound: reader.number("residentMiBMax", 1) },
  };
  reader.end();
  return budget;
}

function startBudget(reader: Reader): StartBudget {
  const budget: StartBudget = {
    keys: reader.number("keys", 1),
    start: { figure: "startMs", bound: reader.number("startMsMax", 1) },
    restart: { figure: "restartMs", bound: reader.number("restartMsMax", 1) },
  };
  reader.end();
  return budget;
}

/** Reads an object of the file. `end` throws if the object has entries that were not read. */
class Reader {
  private readonly value: Json;
  private readonly read = new Set<string>();

  constructor(
    value: unknown,
    private readonly place: string,
  ) {
    if (typeof value !== "object" || value === null || Array.isArray(value))
      throw bad(`${place} must be an object`);
    this.value = value as Json;
  }

  names(): string[] {
    return Object.keys(this.value);
  }

  has(key: string): boolean {
    return Object.hasOwn(this.value, key);
  }

  child(key: string): Reader {
    this.read.add(key);
    return new Reader(this.value[key], `${this.place}.${key}`);
  }

  number(key: string, lowest: number): number {
    this.read.add(key);
    const value = this.value[key];
    if (typeof value !== "number" || !(value >= lowest)) {
      throw bad(`${this.place}.${key} must be a number of at least ${lowest}`);
    }
    return value;
  }

  word<Word extends string>(key: string, allowed: readonly Word[]): Word {
    this.read.add(key);
    const word = allowed.find((candidate) => candidate === this.value[key]);
    if (word === undefined) throw bad(`${this.place}.${key} must be one of ${allowed.join(", ")}`);
    return word;
  }

  end(): void {
    const unknown = this.names().find((key) => !this.read.has(key));
    if (unknown !== undefined) throw bad(`${this.place}.${unknown} is unknown`);
  }
}

/** The limit as text: `≥ 0.85` or `≤ 18`. */
export function boundText({ figure, bound }: Limit): string {
  return `${moreIsBetter(figure) ? "≥" : "≤"} ${bound}`;
}

function bad(what: string): BasaltError {
  return new BasaltError("BAD_BUDGETS", `bench/budgets.json: ${what}.`);
}
