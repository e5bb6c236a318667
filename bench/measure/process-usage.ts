// Reads the resource usage of a process from /proc: CPU time of all its threads and children (including ended ones), bytes read and
// written, and memory. Linux counts CPU time in ticks of 10 ms. So a figure over a run of seconds is accurate to about
// one per cent.
import { readFileSync } from "node:fs";
import { BasaltError } from "../../src/base/primitives/index";

/** Duration of one tick. The kernel's USER_HZ is 100 on every platform that Node supports. */
const TICK_US = 10_000;

export interface CpuTime {
  readonly userUs: number;
  readonly systemUs: number;
}

export interface ProcessUsage extends CpuTime {
  /** Bytes that the process sent to a disk. 0 if the system does not report it. */
  readonly writtenBytes: number;
  /** Bytes that the process read from a disk, not from the page cache. 0 if the system does not report it. */
  readonly readBytes: number;
}

/** Includes the children, such as the one that rewrites Redis's log. */
export function processUsage(pid: number): ProcessUsage {
  for (;;) {
    const children = childrenOf(pid);
    const parts = [pid, ...children].map(ownUsage);
    if (parts[0] === undefined)
      throw new BasaltError("NO_PROCESS", `The usage of process ${pid} cannot be read; it may have ended.`);
    // Linux adds the figures of a child to its parent's when it has ended. Meanwhile, they could be counted twice or missed.
    if (childrenOf(pid).join() !== children.join()) continue;
    const sum = (name: keyof ProcessUsage): number =>
      parts.reduce((total, part) => total + (part?.[name] ?? 0), 0);
    return {
      userUs: sum("userUs"),
      systemUs: sum("systemUs"),
      writtenBytes: sum("writtenBytes"),
      readBytes: sum("readBytes"),
    };
  }
}

/** The children of the main thread. */
export function childrenOf(pid: number): number[] {
  return (readIfAllowed(`/proc/${pid}/task/${pid}/children`).match(/\d+/g) ?? []).map(Number);
}

/** Undefined if the process is gone. */
function ownUsage(pid: number): ProcessUsage | undefined {
  const [stat, transfers] = [readIfAllowed(`/proc/${pid}/stat`), readIfAllowed(`/proc/${pid}/io`)];
  if (stat === "") return undefined;
  return {
    ...cpuTimeOf(stat),
    writtenBytes: numberAfter("\nwrite_bytes:", transfers),
    readBytes: numberAfter("\nread_bytes:", transfers),
  };
}

/** Resident memory in bytes. */
export function residentBytes(pid: number): number {
  return numberAfter("VmRSS:", readIfAllowed(`/proc/${pid}/status`)) * 1024;
}

/** The highest resident memory since the start. */
export function peakResidentBytes(pid: number): number {
  return numberAfter("VmHWM:", readIfAllowed(`/proc/${pid}/status`)) * 1024;
}

/** The part of the resident memory that maps files, mostly code. */
export function mappedFileBytes(pid: number): number {
  return numberAfter("RssFile:", readIfAllowed(`/proc/${pid}/status`)) * 1024;
}

/** Reads fields 14 and 15 of /proc/PID/stat, and 16 and 17 for ended children. The name in field 2 may contain spaces and parentheses. */
export function cpuTimeOf(statLine: string): CpuTime {
  const fields = statLine.slice(statLine.lastIndexOf(")") + 2).split(" ");
  const withChildrenUs = (at: number): number => (Number(fields[at]) + Number(fields[at + 2])) * TICK_US;
  return { userUs: withChildrenUs(11), systemUs: withChildrenUs(12) };
}

/**
 * CPU time in microseconds that all processes of the machine have used, plus the time that its host took away. Excludes
 * interrupts, because those of the loopback device belong to the measured load.
 */
export function machineCpuUs(): number {
  return machineCpuOf(readFileSync("/proc/stat", "latin1"));
}

/** user + nice + system + steal of the first line of /proc/stat. */
export function machineCpuOf(text: string): number {
  const fields = text.slice(0, text.indexOf("\n")).trim().split(/\s+/);
  return (Number(fields[1]) + Number(fields[2]) + Number(fields[3]) + Number(fields[8] ?? 0)) * TICK_US;
}

export function cpuBetween(before: CpuTime, after: CpuTime): CpuTime {
  return { userUs: after.userUs - before.userUs, systemUs: after.systemUs - before.systemUs };
}

export function totalUs(time: CpuTime): number {
  return time.userUs + time.systemUs;
}

function readIfAllowed(path: string): string {
  try {
    return readFileSync(path, "latin1");
  } catch {
    return "";
  }
}

function numberAfter(name: string, text: string): number {
  const at = text.indexOf(name);
  return at < 0 ? 0 : Number.parseInt(text.slice(at + name.length), 10);
}
