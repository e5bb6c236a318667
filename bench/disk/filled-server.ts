// A server with more data than memory, and its generator. It is suspended while another server is measured, so that its compactions
// count against itself.
import { createReadStream } from "node:fs";
import { finished } from "node:stream/promises";
import { timed } from "../harness/index";
import type { Load, Rig, Sample } from "../harness/index";
import type { PreloadName } from "../load/index";
import { PageCacheDropper, tableFiles, untilQuiet } from "../measure/index";
import type { ServerKind, ServerProcess } from "../servers/index";
import type { DiskLoad } from "./loads";

export const VALUE_BYTES = 1024;
const RATE_SECONDS = 5;
const COLD_EVERY_MS = 500;
const [QUIET_WINDOW_MS, QUIET_LIMIT_MS] = [1000, 20_000];

export class FilledServer {
  private runs = 0;

  private constructor(
    private readonly rig: Rig,
    readonly server: ServerProcess,
    private readonly data: Load,
    /** Its speed counts keys. */
    readonly filling: Sample,
  ) {}

  /** Returns the server suspended. */
  static async start(rig: Rig, kind: ServerKind, keys: number, preload: PreloadName): Promise<FilledServer> {
    const server = await rig.server(kind);
    const data = { port: server.port, valueBytes: VALUE_BYTES, compressible: true, keys, seed: 0 };
    const { elapsedUs } = await (await rig.connected(data)).preload(keys, [preload]);
    await untilQuiet(server.pid, QUIET_WINDOW_MS, QUIET_LIMIT_MS);
    server.suspend();
    return new FilledServer(rig, server, data, { speed: (keys / elapsedUs) * 1e6 });
  }

  /** Brings all files into the page cache. */
  async warm(): Promise<void> {
    for (const file of tableFiles(this.server.pid))
      await finished(createReadStream(file, { highWaterMark: 2 ** 22 }).resume());
  }

  /** Runs 90 % reads at half their highest rate, and returns that half. */
  async keepBusy(seconds: number): Promise<number> {
    const workload = "mostly-get";
    const once = (): Promise<Sample> =>
      this.measure({ title: "the highest rate", workload }, Math.min(seconds, RATE_SECONDS));
    // The first run meets cold code, and the disk is still busy with the other server's data.
    await this.warm();
    await once();
    const { speed } = await once();
    const rate = Math.ceil(speed / 2);
    this.server.resume();
    await (await this.rig.connected({ ...this.data, workload, seed: ++this.runs })).openLoop(seconds, rate);
    this.server.suspend();
    return rate;
  }

  async measure(load: DiskLoad, seconds: number): Promise<Sample> {
    const { workload, pipeline = 1, distribution = "uniform" } = load;
    const { server } = this;
    server.resume();
    // With the same seed, a run would find the keys of the last one in the caches.
    const generator = await this.rig.connected({
      ...this.data,
      workload,
      pipeline,
      distribution,
      seed: ++this.runs,
    });
    const dropper =
      load.isCold === true ? await PageCacheDropper.start(server.pid, COLD_EVERY_MS) : undefined;
    const sample = await timed([server.pid], () =>
      generator.closedLoop(seconds).finally(() => dropper?.stop()),
    );
    server.suspend();
    return sample;
  }
}
