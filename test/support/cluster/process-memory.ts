// How much memory a process needs for something. The kernel keeps the peak, so none is missed.
import { readFileSync, writeFileSync } from "node:fs";

/** The kernel's command to forget the peak so far (man 5 proc, /proc/pid/clear_refs). */
const FORGET_PEAK = "5";

export interface ProcessMemory {
  readonly residentBytes: number;
  /** The most that was resident since the process started, or since `forgetPeak`. */
  readonly peakBytes: number;
}

export function memoryOf(processId: number): ProcessMemory {
  const status = readFileSync(`/proc/${processId}/status`, "utf8");
  const bytesAt = (name: string): number => {
    const kilobytes = new RegExp(`^${name}:\\s+(\\d+) kB`, "m").exec(status)?.[1];
    if (kilobytes === undefined) throw new Error(`the kernel does not tell ${name} of process ${processId}`);
    return Number(kilobytes) * 1024;
  };
  return { residentBytes: bytesAt("VmRSS"), peakBytes: bytesAt("VmHWM") };
}

export function forgetPeak(processId: number): void {
  writeFileSync(`/proc/${processId}/clear_refs`, FORGET_PEAK);
}
