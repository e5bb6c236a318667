// The figures that only the kernel, the allocator and RocksDB know. Asking them all takes half a millisecond, so one sample serves for a while.
import * as os from "node:os";
import type { AllocatorUsage } from "../../../storage/addon/index";
import type { Clock } from "../../../base/primitives/index";
import { residentMemory } from "../../../base/observability/index";
import type { Storage } from "../../../storage/engine/index";
import type { Program } from "../program";

/** Redis samples its resident memory as often. */
const MAX_AGE_MS = 100;

export interface ProcessSample {
  readonly storage: ReturnType<Storage["memory"]>;
  readonly logBytes: number | undefined;
  readonly residentBytes: number;
  readonly mappedBytes: number;
  readonly systemBytes: number;
  readonly allocator: AllocatorUsage | undefined;
}

interface SampledServer {
  readonly clock: Clock;
  readonly program: Program;
  readonly storage: Pick<Storage, "memory" | "statistics">;
}

export class ProcessSampler {
  private last: { readonly atMs: number; readonly sample: ProcessSample } | undefined;

  constructor(private readonly server: SampledServer) {}

  get recent(): ProcessSample {
    const { clock, program, storage } = this.server;
    const atMs = clock.monotonicMs();
    if (this.last !== undefined && atMs - this.last.atMs < MAX_AGE_MS) return this.last.sample;
    const sample = {
      storage: storage.memory(),
      logBytes: storage.statistics()["walBytes"],
      residentBytes: process.memoryUsage.rss(),
      mappedBytes: residentMemory().mappedBytes,
      systemBytes: os.totalmem(),
      allocator: program.allocator?.usage(),
    };
    this.last = { atMs, sample };
    return sample;
  }

  /** The figures have just changed on purpose. */
  forget(): void {
    this.last = undefined;
  }
}
