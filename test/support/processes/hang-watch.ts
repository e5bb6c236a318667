// Kills a child that loops or sleeps for too long. The time in which it is paused, or waits for a processor, does not count.
import type { ChildProcess } from "node:child_process";
import { readFileSync } from "node:fs";
import { cpuTimeOf, totalUs } from "../../../bench/measure/process-usage";

const POLLS = 20;

/** Returns the function that ends the watch. */
export function killIfHung(child: ChildProcess, limitMs: number): () => void {
  let firstCpuMs: number | undefined;
  let pollsAsleep = 0;
  const timer = setInterval(() => {
    const stat = readFileSync(`/proc/${child.pid}/stat`, "latin1");
    const cpuMs = totalUs(cpuTimeOf(stat)) / 1000;
    firstCpuMs ??= cpuMs;
    // Counts polls and not time, because this process may have been paused, too.
    if (/\) [SD] [^)]*$/.test(stat)) pollsAsleep++;
    if (cpuMs - firstCpuMs >= limitMs || pollsAsleep >= POLLS) child.kill("SIGKILL");
  }, limitMs / POLLS);
  const end = (): void => {
    clearInterval(timer);
    child.off("exit", end);
  };
  child.on("exit", end);
  return end;
}
