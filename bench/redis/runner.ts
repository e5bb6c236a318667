// Runs a plan: starts the servers, writes the keys, and measures every case on every server in turns.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError, errorText } from "../../src/base/primitives/index";
import { cpuUs, say, thousands, timed } from "../harness/index";
import type { Rig, Sample } from "../harness/index";
import { workloads } from "../load/index";
import type { GeneratorProcess, LoadResult, Workload } from "../load/index";
import { PageCacheDropper, machineCpuUs, processUsage, untilQuiet } from "../measure/index";
import { asking, withLogRewrites, withSlowSyncs, withSmallCaches } from "../servers/index";
import type { ServerKind, ServerName, ServerProcess } from "../servers/index";
import { Ladders } from "./ladders";
import type { BenchOptions } from "./options";
import { caseTitle, dataSets, turns } from "./plan";
import type { BenchCase, DataSet } from "./plan";

const QUIET_LIMIT_MS = 30_000;
const PRELOAD_CLIENTS = 16;
const BULK_VALUE_BYTES_AT_MOST = 1024;

/** One load on one server. */
export interface Run extends Sample, LoadResult {
  readonly case: BenchCase;
  readonly server: ServerName;
  readonly generatorCost: number;
  /** False if the server was still busy when the time limit of the wait was reached. */
  readonly isQuiet: boolean;
  /** The number of cores that other processes used during the load. */
  readonly otherCores: number;
  /** On the disk. */
  readonly writtenBytes: number;
  readonly readBytes: number;
}

interface Side {
  readonly name: ServerName;
  readonly server: ServerProcess;
}

export class BenchRunner {
  private readonly runs: Run[] = [];

  constructor(
    private readonly options: BenchOptions,
    private readonly kinds: readonly ServerKind[],
    private readonly rig: Rig,
  ) {}

  /** Runs the whole plan. Fails at the first wrong reply, lost connection or server that ends. */
  async run(): Promise<readonly Run[]> {
    const { keepsServers, repetitions } = this.options;
    for (const dataSet of dataSets(this.options)) {
      for (let repetition = 0; repetition < (keepsServers ? 1 : repetitions); repetition++) {
        say(`repetition ${repetition + 1}: writing ${dataSet.keys} keys of ${dataSet.valueBytes} B`);
        const sides: Side[] = [];
        for (const kind of this.kindsFor(dataSet)) sides.push(await this.start(kind, dataSet));
        await (keepsServers ? this.takeTurns(dataSet, sides) : this.repeat(dataSet, repetition, sides));
        await this.rig.endAll();
      }
    }
    return this.runs;
  }

  /** The servers that can be measured with this data, with the settings they need for it. */
  private kindsFor({ data, cases }: DataSet): readonly ServerKind[] {
    const kinds = this.options.keepsServers ? this.kinds.map(withLogRewrites) : this.kinds;
    if (cases[0]?.slowSyncs) return kinds.map(withSlowSyncs);
    if (data === "memory") return kinds;
    return kinds.flatMap((kind) => withSmallCaches(kind, this.options.cacheBytes) ?? []);
  }

  private async start(kind: ServerKind, { keys, valueBytes, cases, preloads }: DataSet): Promise<Side> {
    const side = { name: kind.name, server: await this.rig.server(kind) };
    const isBulk = cases[0]!.compressible === true && valueBytes <= BULK_VALUE_BYTES_AT_MOST;
    const names = preloads.map((name) => (isBulk && name === "strings" ? "strings-in-bulk" : name));
    await this.guard(side, async () => {
      const generator = await this.generator(side, { ...cases[0]!, clients: PRELOAD_CLIENTS });
      await generator.preload(keys, names);
      await this.rig.ended(generator);
      if (this.options.keepsServers) side.server.suspend();
      else await this.waitUntilQuiet(side);
    });
    return side;
  }

  private async repeat({ cases }: DataSet, repetition: number, sides: readonly Side[]): Promise<void> {
    const ladders = new Ladders();
    for (const [caseIndex, benchCase] of cases.entries()) {
      for (const side of turns(sides, repetition, caseIndex)) {
        if (ladders.isBeyond(benchCase, side.name)) continue;
        await this.guard(side, async () => {
          const generator = await this.warmedUp(side, benchCase);
          const batches = await mostBatches(side, benchCase);
          await this.waitUntilQuiet(side);
          ladders.climb(benchCase, side.name, await this.measure(side, generator, benchCase, batches));
          await this.rig.ended(generator);
        });
      }
    }
  }

  /** Each server is suspended outside of its turns. So its load never pauses, and its background work competes with that load. */
  private async takeTurns({ cases }: DataSet, sides: readonly Side[]): Promise<void> {
    const resumed = async <T>(side: Side, action: () => Promise<T>): Promise<T> => {
      side.server.resume();
      const result = await this.guard(side, action);
      side.server.suspend();
      return result;
    };
    for (const [caseIndex, benchCase] of cases.entries()) {
      const loads: (readonly [Side, GeneratorProcess])[] = [];
      // A lasting load of reads causes no compaction or rewrite, so it must not pay for those of earlier writes.
      if (workloads[benchCase.workload].requests.every(({ parts }) => parts[0] === "GET"))
        for (const side of sides) await resumed(side, () => this.waitUntilQuiet(side));
      for (const side of sides) loads.push([side, await resumed(side, () => this.warmedUp(side, benchCase))]);
      for (let repetition = 0; repetition < this.options.repetitions; repetition++)
        for (const [side, generator] of turns(loads, repetition, caseIndex))
          await resumed(side, () => this.measure(side, generator, benchCase));
      for (const [, generator] of loads) await this.rig.ended(generator);
    }
  }

  private async warmedUp(side: Side, benchCase: BenchCase): Promise<GeneratorProcess> {
    const { warmUpSeconds } = this.options;
    const generator = await this.generator(side, benchCase);
    if (warmUpSeconds > 0)
      await loaded(generator, warmUpSeconds, benchCase, await mostBatches(side, benchCase));
    return generator;
  }

  /** Records a run, and returns its throughput. */
  private async measure(
    side: Side,
    generator: GeneratorProcess,
    benchCase: BenchCase,
    batches?: number,
  ): Promise<number> {
    const { pid } = side.server;
    const dropper = benchCase.data === "disk" ? await PageCacheDropper.start(pid) : undefined;
    const othersUs = (): number => machineCpuUs() - cpuUs([pid, generator.pid]);
    const [before, othersBeforeUs, generatorBeforeUs] = [
      processUsage(pid),
      othersUs(),
      cpuUs([generator.pid]),
    ];
    const measured = await timed([pid], async () => {
      const result = await loaded(generator, this.options.seconds, benchCase, batches).finally(() =>
        dropper?.stop(),
      );
      return {
        ...result,
        generatorCost: (cpuUs([generator.pid]) - generatorBeforeUs) / result.operations,
        otherCores: Math.max(0, othersUs() - othersBeforeUs) / result.elapsedUs,
        readBytes: processUsage(pid).readBytes - before.readBytes,
        isQuiet: this.options.keepsServers || (await this.waitUntilQuiet(side)),
        writtenBytes: processUsage(pid).writtenBytes - before.writtenBytes,
      };
    });
    this.runs.push({ ...measured, case: benchCase, server: side.name });
    say(
      `${caseTitle(benchCase)}: ${side.name} ${thousands(measured.speed)}/s, ${measured.cost.toFixed(1)} µs`,
    );
    return measured.speed;
  }

  private generator({ server }: Side, benchCase: BenchCase): Promise<GeneratorProcess> {
    return this.rig.generator({ ...benchCase, port: server.port, seed: this.options.seed });
  }

  private waitUntilQuiet({ server }: Side): Promise<boolean> {
    return untilQuiet(server.pid, this.options.quietMs, QUIET_LIMIT_MS);
  }

  /** Runs `action`. If it fails because the server has exited, the error says so. */
  private async guard<Result>({ server }: Side, action: () => Promise<Result>): Promise<Result> {
    try {
      return await action();
    } catch (error) {
      // Node reports the exit of a child a moment after its connections break.
      await sleep(200);
      if (!this.rig.isStopped) server.assertRunning();
      throw new BasaltError("BENCH_FAILED", `${server.kind.title}: ${errorText(error)}`, { cause: error });
    }
  }
}

/** Runs the load of a case for some seconds: in a closed loop, or in an open loop at its rate. */
function loaded(
  generator: GeneratorProcess,
  seconds: number,
  { rate }: BenchCase,
  batches: number | undefined,
): Promise<LoadResult> {
  return rate === undefined ? generator.closedLoop(seconds, batches) : generator.openLoop(seconds, rate);
}

/** A load that removes elements may take half of them. Otherwise a fast server would run out of them. */
async function mostBatches({ server }: Side, { workload, pipeline }: BenchCase): Promise<number | undefined> {
  const { countsLeft }: Workload = workloads[workload];
  if (countsLeft === undefined) return undefined;
  return Math.floor(Number(await asking(server.port, (node) => node.ask(...countsLeft))) / 2 / pipeline);
}
