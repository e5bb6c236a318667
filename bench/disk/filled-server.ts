// A server with more data than memory, and its generator. It is suspended while another server is measured, so that its compactions
// count against itself.
import { createReadStream } from "node:fs";
import { finished } from "node:stream/promises";
import type { Children } from "../children";
import { GeneratorProcess } from "../load/index";
import type { LoadSpec, PreloadName } from "../load/index";
import { PageCacheDropper, cpuBetween, processUsage, tableFiles, totalUs } from "../measure/index";
import { ServerProcess } from "../servers/index";
import type { ServerKind } from "../servers/index";
import type { DiskLoad } from "./loads";

export const VALUE_BYTES = 1024;
const CLIENTS = 50;
/** Twice a second. */
const COLD_EVERY_MS = 500;

export interface Sample {
  readonly perSecond: number;
  readonly cpuUs: number;
}

export class FilledServer {
  private runs = 0;

  private constructor(
    readonly server: ServerProcess,
    private readonly generator: GeneratorProcess,
    private readonly spec: LoadSpec,
  ) {}

  static async start(
    kind: ServerKind,
    keys: number,
    path: string,
    children: Children,
  ): Promise<FilledServer> {
    const server = await children.started(ServerProcess.start(kind, path, children.environment));
    const spec: LoadSpec = {
      port: server.port,
      workload: "set",
      clients: CLIENTS,
      pipeline: 1,
      valueBytes: VALUE_BYTES,
      compressible: true,
      keys,
      distribution: "uniform",
      seed: 0,
    };
    const generator = await children.started(GeneratorProcess.start(spec, children.environment));
    return new FilledServer(server, generator, spec);
  }

  /** Returns the keys written per second. */
  async fill(preload: PreloadName): Promise<number> {
    const { elapsedUs } = await this.generator.preload(this.spec.keys, [preload]);
    return (this.spec.keys / elapsedUs) * 1e6;
  }

  /** Brings all files into the page cache. */
  async warm(): Promise<void> {
    for (const file of tableFiles(this.server.pid))
      await finished(createReadStream(file, { highWaterMark: 2 ** 22 }).resume());
  }

  async measure(load: DiskLoad, seconds: number): Promise<Sample> {
    const { workload, pipeline = 1, distribution = "uniform" } = load;
    const { server, generator } = this;
    server.resume();
    // With the same seed, a run would find the keys of the last one in the caches.
    await generator.connect({ ...this.spec, workload, pipeline, distribution, seed: ++this.runs });
    const dropper =
      load.isCold === true ? await PageCacheDropper.start(server.pid, COLD_EVERY_MS) : undefined;
    const before = processUsage(server.pid);
    const { operations, elapsedUs } = await generator.closedLoop(seconds).finally(() => dropper?.stop());
    const cpuUs = totalUs(cpuBetween(before, processUsage(server.pid))) / operations;
    server.suspend();
    return { perSecond: (operations / elapsedUs) * 1e6, cpuUs };
  }
}
