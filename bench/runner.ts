// Runs a plan: starts the servers, writes the keys, and measures every case on every server in turns. Everything it
// started is stopped at the end, also after a failure or an interruption. Only child processes are killed, by their
// pids.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError, errorText } from "../src/base/index";
import { Ladders } from "./ladders";
import { Children } from "./children";
import { GeneratorProcess, workloads } from "./load/index";
import type { LoadResult, Workload } from "./load/index";
import {
  DEEPEST,
  DiskFile,
  PageCacheDropper,
  cpuBetween,
  machineCpuUs,
  processUsage,
  residentBytes,
  totalUs,
  untilQuiet,
} from "./measure/index";
import type { BenchOptions } from "./options";
import { dataSets, turns } from "./plan";
import type { BenchCase, DataSet } from "./plan";
import { Questions } from "./questions";
import type { DiskRun, Run } from "./report/index";
import { ServerProcess, withLogRewrites, withSlowSyncs, withSmallCaches } from "./servers/index";
import type { ServerKind } from "./servers/index";

const QUIET_LIMIT_MS = 30_000;
const PRELOAD_CLIENTS = 16;
const BULK_VALUE_BYTES_AT_MOST = 1024;
/** Block size of Basalt's tables, as in native/src/instances/instance-options.cc. */
const TABLE_BLOCK_BYTES = 16 * 1024;
const DISK_FILE_BYTES_AT_MOST = 2 ** 30;

export interface Progress {
  /** Reports a step that takes a moment. */
  step(text: string): void;
  /** Reports that a run has ended, the `done`th of `total`. */
  ran(run: Run, benchCase: BenchCase, done: number, total: number): void;
}

export class BenchRunner {
  private readonly children = new Children();
  private readonly runs: Run[] = [];
  private readonly disk: DiskRun[] = [];
  private total = 0;

  constructor(
    private readonly options: BenchOptions,
    private readonly kinds: readonly ServerKind[],
    private readonly dataDir: string,
    private readonly progress: Progress,
  ) {}

  /** Runs the whole plan. Fails at the first wrong reply, lost connection or server that ends. */
  async run(): Promise<readonly Run[]> {
    const sets = dataSets(this.options);
    this.total = sets.reduce((sum, set) => sum + set.cases.length * this.kindsFor(set).length, 0);
    this.total *= this.options.repetitions;
    try {
      for (const dataSet of sets) {
        if (this.options.keepsServers) {
          await this.takeTurns(dataSet, await this.replaceServers(dataSet, 0));
          continue;
        }
        for (let repetition = 0; repetition < this.options.repetitions; repetition++) {
          const servers = await this.replaceServers(dataSet, repetition);
          if (servers.length > 0) await this.repeat(dataSet, repetition, servers);
        }
      }
    } finally {
      await this.stop();
    }
    return this.runs;
  }

  /** The speed of the disk alone, for the cases that read from it. */
  get diskRuns(): readonly DiskRun[] {
    return this.disk;
  }

  /** Stops all processes, including those that are starting, and removes their data. A run in progress fails. */
  async stop(): Promise<void> {
    await this.children.stop();
  }

  /** The servers that can be measured with this data, with the settings they need for it. */
  private kindsFor({ data, cases }: DataSet): readonly ServerKind[] {
    const kinds = this.options.keepsServers ? this.kinds.map(withLogRewrites) : this.kinds;
    if (cases[0]?.slowSyncs) return kinds.map(withSlowSyncs);
    if (data === "memory") return kinds;
    return kinds.flatMap((kind) => withSmallCaches(kind, this.options.cacheBytes) ?? []);
  }

  private async replaceServers(dataSet: DataSet, repetition: number): Promise<readonly ServerProcess[]> {
    await this.children.endAll();
    const kinds = this.kindsFor(dataSet);
    if (kinds.length === 0) return [];
    const { repetitions } = this.options;
    const keys = `${dataSet.keys} keys of ${dataSet.valueBytes} B`;
    this.progress.step(`repetition ${repetition + 1} of ${repetitions}: starting servers, writing ${keys}`);
    const servers: ServerProcess[] = [];
    for (const kind of kinds) {
      const server = await this.children.started(
        ServerProcess.start(kind, this.dataDir, this.children.environment),
      );
      await this.guard(server, () => this.preload(server, dataSet));
      if (this.options.keepsServers) server.suspend();
      else await this.guard(server, () => this.waitUntilQuiet(server));
      servers.push(server);
    }
    return servers;
  }

  private async repeat(
    dataSet: DataSet,
    repetition: number,
    servers: readonly ServerProcess[],
  ): Promise<void> {
    const ladders = new Ladders();
    for (const [caseIndex, benchCase] of dataSet.cases.entries()) {
      for (const [turn, server] of turns(servers, repetition, caseIndex).entries()) {
        const { name } = server.kind;
        if (ladders.isBeyond(benchCase, name)) {
          this.total--;
          continue;
        }
        const run = await this.guard(server, () => this.measure(server, benchCase, repetition, turn));
        ladders.climb(benchCase, name, run.operationsPerSecond);
        this.runs.push(run);
        this.progress.ran(run, benchCase, this.runs.length, this.total);
      }
      if (benchCase.data === "disk") await this.measureDisk(benchCase, repetition);
    }
  }

  /** Each server is suspended outside of its turns. So its load never pauses, and its background work competes with that load. */
  private async takeTurns({ cases }: DataSet, servers: readonly ServerProcess[]): Promise<void> {
    const { repetitions, warmUpSeconds } = this.options;
    for (const [caseIndex, benchCase] of cases.entries()) {
      const loads: { server: ServerProcess; generator: GeneratorProcess }[] = [];
      for (const server of servers) {
        server.resume();
        const generator = await this.guard(server, () => this.generator(server, benchCase));
        if (warmUpSeconds > 0)
          await this.guard(server, () => loaded(generator, warmUpSeconds, benchCase, undefined));
        server.suspend();
        loads.push({ server, generator });
      }
      for (let repetition = 0; repetition < repetitions; repetition++) {
        for (const [turn, { server, generator }] of turns(loads, repetition, caseIndex).entries()) {
          server.resume();
          const run = await this.guard(server, () =>
            this.timed(server, generator, benchCase, { repetition, turn }),
          );
          server.suspend();
          this.runs.push(run);
          this.progress.ran(run, benchCase, this.runs.length, this.total);
        }
      }
      for (const { generator } of loads) await this.children.ended(generator);
    }
  }

  private async preload(
    server: ServerProcess,
    { keys, valueBytes, cases, preloads }: DataSet,
  ): Promise<void> {
    const anyCase = cases[0]!;
    const generator = await this.generator(server, {
      ...anyCase,
      clients: PRELOAD_CLIENTS,
      keys,
      valueBytes,
    });
    const isBulk = anyCase.compressible === true && valueBytes <= BULK_VALUE_BYTES_AT_MOST;
    await generator.preload(
      keys,
      preloads.map((name) => (isBulk && name === "strings" ? "strings-in-bulk" : name)),
    );
    await this.children.ended(generator);
  }

  /**
   * Measures the disk without a server: it reads random blocks, as many at a time as the case has requests in flight.
   */
  private async measureDisk(benchCase: BenchCase, repetition: number): Promise<void> {
    const { clients, pipeline, keys, valueBytes } = benchCase;
    const fileBytes = Math.min(DISK_FILE_BYTES_AT_MOST, keys * valueBytes);
    const file = DiskFile.create(this.dataDir, fileBytes);
    const stoppable = { stop: () => Promise.resolve(file.remove()) };
    this.children.keep(stoppable);
    const depth = Math.min(DEEPEST, clients * pipeline);
    const { seconds, seed } = this.options;
    const load = { blockBytes: TABLE_BLOCK_BYTES, depth, seconds, seed };
    const figures = await file.measure(load, this.children.environment);
    await this.children.ended(stoppable);
    const run = {
      caseId: benchCase.id,
      repetition,
      blockBytes: TABLE_BLOCK_BYTES,
      depth,
      fileBytes,
      ...figures,
    };
    this.disk.push(run);
    this.progress.step(
      `disk alone: ${Math.round(figures.readsPerSecond)} reads/s of ${TABLE_BLOCK_BYTES} B, ${depth} at a time`,
    );
  }

  private async measure(
    server: ServerProcess,
    benchCase: BenchCase,
    repetition: number,
    turn: number,
  ): Promise<Run> {
    const { warmUpSeconds } = this.options;
    const generator = await this.generator(server, benchCase);
    if (warmUpSeconds > 0)
      await loaded(generator, warmUpSeconds, benchCase, await mostBatches(server, benchCase));
    const batches = await mostBatches(server, benchCase);
    await this.waitUntilQuiet(server);
    return this.timed(server, generator, benchCase, { repetition, turn }, batches);
  }

  private async timed(
    server: ServerProcess,
    generator: GeneratorProcess,
    benchCase: BenchCase,
    place: Pick<Run, "repetition" | "turn">,
    batches?: number,
  ): Promise<Run> {
    const { seconds, keepsServers } = this.options;
    const dropper = benchCase.data === "disk" ? await PageCacheDropper.start(server.pid) : undefined;

    const machineBefore = machineCpuUs();
    const serverBefore = processUsage(server.pid);
    const generatorBefore = processUsage(generator.pid);
    const result = await loaded(generator, seconds, benchCase, batches).finally(() => dropper?.stop());
    const generatorCpu = cpuBetween(generatorBefore, processUsage(generator.pid));
    const serverLoaded = processUsage(server.pid);
    const machineUs = machineCpuUs() - machineBefore;

    if (!keepsServers) await this.children.ended(generator);
    const quiet = keepsServers ?? (await this.waitUntilQuiet(server));
    const serverAfter = processUsage(server.pid);
    const ownUs = totalUs(cpuBetween(serverBefore, serverLoaded)) + totalUs(generatorCpu);
    return {
      caseId: benchCase.id,
      server: server.kind.name,
      ...place,
      ...loadFigures(result),
      serverCpu: cpuBetween(serverBefore, serverAfter),
      serverCpuAfterLoad: cpuBetween(serverLoaded, serverAfter),
      generatorCpu,
      quiet,
      otherCores: Math.max(0, machineUs - ownUs) / result.elapsedUs,
      serverWrittenBytes: serverAfter.writtenBytes - serverBefore.writtenBytes,
      serverReadBytes: serverLoaded.readBytes - serverBefore.readBytes,
      serverResidentBytes: residentBytes(server.pid),
    };
  }

  private generator(server: ServerProcess, benchCase: BenchCase): Promise<GeneratorProcess> {
    const spec = { ...benchCase, port: server.port, seed: this.options.seed };
    return this.children.started(GeneratorProcess.start(spec, this.children.environment));
  }

  private waitUntilQuiet(server: ServerProcess): Promise<boolean> {
    return untilQuiet(server.pid, this.options.quietMs, QUIET_LIMIT_MS);
  }

  /** Runs `action`. If it fails because the server has exited, the error says so. */
  private async guard<Result>(server: ServerProcess, action: () => Promise<Result>): Promise<Result> {
    try {
      return await action();
    } catch (error) {
      // Node reports the exit of a child a moment after its connections break.
      await sleep(200);
      if (!this.children.isStopped) server.assertRunning();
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
async function mostBatches(
  server: ServerProcess,
  { workload, pipeline }: BenchCase,
): Promise<number | undefined> {
  const { countsLeft }: Workload = workloads[workload];
  if (countsLeft === undefined) return undefined;
  const questions = await Questions.connect(server.port);
  try {
    return Math.floor(Number(await questions.ask(...countsLeft)) / 2 / pipeline);
  } finally {
    questions.close();
  }
}

function loadFigures(
  result: LoadResult,
): Pick<
  Run,
  "operations" | "elapsedUs" | "operationsPerSecond" | "latency" | "sentBytes" | "receivedBytes" | "openLoop"
> {
  return { ...result, operationsPerSecond: (result.operations / result.elapsedUs) * 1e6 };
}
