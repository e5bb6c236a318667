// The memory of this process that is resident, as the kernel counts it.
import { readFileSync } from "node:fs";

export interface ResidentMemory {
  /** Heaps, stacks and buffers. */
  readonly ownBytes: number;
  /** Code, and the vectors of search. The system takes these pages back when it needs them. */
  readonly mappedBytes: number;
}

export function residentMemory(): ResidentMemory {
  const status = readFileSync("/proc/self/status", "latin1");
  const bytesOf = (field: RegExp): number => Number(field.exec(status)?.[1] ?? 0) * 1024;
  return { ownBytes: bytesOf(/RssAnon:\s+(\d+)/), mappedBytes: bytesOf(/RssFile:\s+(\d+)/) };
}
