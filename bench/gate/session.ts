// Makes the measurements of one look. The subject and its reference run at the same time on the same disk and take
// turns under each load.
//
// - Pairs are the outer loop. If something disturbs the machine for some seconds, it affects one pair of each load, not
//   all pairs of one load.
// - Within a pair, the sides take turns several times, for the same reason.
// - Each look starts new servers. So an unlucky process (its memory layout, the first code that the JIT compiled)
//   affects only one look.
import { assert } from "../../src/base/primitives/index";
import { median } from "../harness/index";
import type { Rig } from "../harness/index";
import { workloads } from "../load/index";
import type { GeneratorProcess, LoadResult, PreloadName } from "../load/index";
import { cpuBetween, processUsage, residentBytes, totalUs, untilQuiet } from "../measure/index";
import type { CpuTime } from "../measure/index";
import type { ServerKind, ServerProcess } from "../servers/index";
import type { GateForm, GateLoad, MemoryBudget, StartBudget } from "./budgets";

const PRELOAD_CLIENTS = 16;
const QUIET_MS = 200;
const QUIET_LIMIT_MS = 20_000;
/** Number of slices per side in a pair. The shorter a slice, the more equally a disturbance affects both sides. */
const SLICES = 10;

/** The figures of one server under one load, over all slices of a pair. */
interface LoadSample {
  readonly operationsPerSecond: number;
  /** CPU time per operation, including the background work that it caused. */
  readonly cpuUs: number;
  /** The median over the slices. */
  readonly p99Ms: number;
}

/** A load has no median latency, and a path has only latencies. */
export type Sample = Partial<LoadSample & { readonly p50Ms: number }>;

export interface Pair<Figures = Sample> {
  /** The name of a load or a path. */
  readonly load: string;
  readonly subject: Figures;
  readonly reference: Figures | undefined;
}

export interface Sides {
  readonly subject: ServerKind;
  /** Undefined if there is no reference. Then limits of ratios are skipped. */
  readonly reference: ServerKind | undefined;
}

interface Side {
  readonly server: ServerProcess;
  readonly generators: ReadonlyMap<string, GeneratorProcess>;
}

export class GateSession {
  constructor(
    private readonly form: GateForm,
    private readonly sides: Sides,
    private readonly rig: Rig,
    private readonly progress: (text: string) => void,
  ) {}

  /** Measures `count` pairs of each load on new servers. */
  async pairs(loads: readonly GateLoad[], count: number): Promise<Pair[]> {
    const subject = await this.start(this.sides.subject, loads);
    const reference =
      this.sides.reference === undefined ? undefined : await this.start(this.sides.reference, loads);
    const pairs: Pair<LoadSample>[] = [];
    for (let pair = 0; pair < count; pair++) {
      for (const [at, load] of loads.entries()) {
        pairs.push(await this.pair(load, subject, reference, (pair + at) % 2 === 1));
        this.progress(pairText(pairs.at(-1)!, pair + 1, count));
      }
    }
    await this.stop(subject);
    if (reference !== undefined) await this.stop(reference);
    return pairs;
  }

  /** Resident memory of a new subject after a load of SETs, in MiB. */
  async memory({ sets, keys }: MemoryBudget): Promise<number> {
    const server = await this.rig.server(this.sides.subject);
    const generator = await this.generator(server, { ...this.preloadLoad(), name: "memory" }, keys);
    for (let written = 0; written < sets; written += keys) await generator.preload(keys);
    await this.rig.ended(generator);
    await this.quiet(server);
    const mebibytes = residentBytes(server.pid) / 2 ** 20;
    await this.rig.ended(server);
    this.progress(`memory after ${sets} SETs over ${keys} keys: ${mebibytes.toFixed(0)} MiB`);
    return mebibytes;
  }

  /**
   * The time in milliseconds until a new subject is ready, and until it is ready again after being killed with `keys`
   * keys.
   */
  async starts({ keys }: StartBudget): Promise<{ startMs: number; restartMs: number }> {
    let begun = performance.now();
    const server = await this.rig.server(this.sides.subject);
    const startMs = performance.now() - begun;
    const generator = await this.generator(server, { ...this.preloadLoad(), name: "start" }, keys);
    await generator.preload(keys);
    await this.rig.ended(generator);
    await server.kill();
    begun = performance.now();
    await server.restart();
    const restartMs = performance.now() - begun;
    await this.rig.ended(server);
    this.progress(
      `start ${startMs.toFixed(0)} ms, restart with ${keys} keys after kill -9 ${restartMs.toFixed(0)} ms`,
    );
    return { startMs, restartMs };
  }

  private async start(kind: ServerKind, loads: readonly GateLoad[]): Promise<Side> {
    const server = await this.rig.server(kind);
    const keys = Math.max(...loads.map((load) => load.keys ?? this.form.keys));
    const preloader = await this.generator(server, this.preloadLoad(), keys);
    await preloader.preload(keys, preloadsOf(loads));
    await this.rig.ended(preloader);
    const generators = new Map<string, GeneratorProcess>();
    for (const load of loads) {
      const generator = await this.generator(server, load, load.keys ?? this.form.keys);
      if (this.form.warmUpSeconds > 0) await generator.closedLoop(this.form.warmUpSeconds);
      generators.set(load.name, generator);
    }
    await this.quiet(server);
    return { server, generators };
  }

  private async stop({ server, generators }: Side): Promise<void> {
    for (const generator of generators.values()) await this.rig.ended(generator);
    await this.rig.ended(server);
  }

  /**
   * Loads both sides in short slices that alternate: A B B A A B B A. CPU time is measured over the whole pair, until
   * both servers are quiet again.
   */
  private async pair(
    load: GateLoad,
    subject: Side,
    reference: Side | undefined,
    referenceFirst: boolean,
  ): Promise<Pair<LoadSample>> {
    const sides = [subject, ...(reference === undefined ? [] : [reference])].map((side) => new Slices(side));
    if (referenceFirst) sides.reverse();
    for (let slice = 0; slice < SLICES; slice++) {
      const order = slice % 2 === 0 ? sides : sides.toReversed();
      for (const side of order) {
        side.add(await generatorOf(side.side, load).closedLoop(this.form.seconds / SLICES));
      }
    }
    await Promise.all(sides.map(({ side }) => this.quiet(side.server)));
    const sampleOf = (wanted: Side) => sides.find(({ side }) => side === wanted)!.sample();
    return {
      load: load.name,
      subject: sampleOf(subject),
      reference: reference === undefined ? undefined : sampleOf(reference),
    };
  }

  private preloadLoad(): GateLoad {
    const { valueBytes } = this.form.loads[0]!;
    return {
      name: "preload",
      workload: "set",
      clients: PRELOAD_CLIENTS,
      pipeline: 1,
      valueBytes,
      limits: [],
    };
  }

  private generator(server: ServerProcess, load: GateLoad, keys: number): Promise<GeneratorProcess> {
    const { workload, clients, pipeline, valueBytes } = load;
    return this.rig.generator({ port: server.port, workload, clients, pipeline, valueBytes, keys });
  }

  private quiet(server: ServerProcess): Promise<boolean> {
    return untilQuiet(server.pid, QUIET_MS, QUIET_LIMIT_MS);
  }
}

/** The data that must be written before these loads. */
function preloadsOf(loads: readonly GateLoad[]): readonly PreloadName[] {
  return [...new Set(loads.map(({ workload }): PreloadName => workloads[workload].preload))];
}

function generatorOf({ generators }: Side, load: GateLoad): GeneratorProcess {
  const generator = generators.get(load.name);
  assert(generator !== undefined, "every load has its generator");
  return generator;
}

/** The figures of one side in the current pair. */
class Slices {
  private readonly before: CpuTime;
  private readonly p99Ms: number[] = [];
  private operations = 0;
  private elapsedUs = 0;

  constructor(readonly side: Side) {
    this.before = processUsage(side.server.pid);
  }

  add({ operations, elapsedUs, latency }: LoadResult): void {
    this.operations += operations;
    this.elapsedUs += elapsedUs;
    this.p99Ms.push((latency.percentilesUs[99] ?? NaN) / 1000);
  }

  sample(): LoadSample {
    const cpuUs = totalUs(cpuBetween(this.before, processUsage(this.side.server.pid)));
    return {
      operationsPerSecond: (this.operations / this.elapsedUs) * 1e6,
      cpuUs: cpuUs / this.operations,
      p99Ms: median(this.p99Ms),
    };
  }
}

function pairText({ load, subject, reference }: Pair<LoadSample>, pair: number, count: number): string {
  const side = ({ operationsPerSecond, cpuUs, p99Ms }: LoadSample) =>
    `${Math.round(operationsPerSecond).toString().padStart(7)}/s ${cpuUs.toFixed(2).padStart(6)} µs p99 ${p99Ms.toFixed(2)} ms`;
  const other = reference === undefined ? "" : `  |  ${side(reference)}`;
  return `  pair ${pair} of ${count}, ${load.padEnd(8)} ${side(subject)}${other}`;
}
