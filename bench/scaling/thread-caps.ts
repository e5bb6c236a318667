// Gives the JavaScript thread of a process a fixed share of a core, with Linux's deadline scheduler. Its other threads stay as they are.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../src/base/index";

const RUNTIME_NS = 240_000;
const PERIOD_NS = 2_000_000;
export const CORE_SHARE = RUNTIME_NS / PERIOD_NS;

/** Caps last only for a run, because Linux refuses to promise more time than the machine has. */
export async function withCaps<T>(pids: readonly number[], run: () => Promise<T>): Promise<T> {
  for (const pid of pids) reserve(pid, RUNTIME_NS, PERIOD_NS);
  try {
    return await run();
  } finally {
    for (const pid of pids) await uncap(pid);
  }
}

/**
 * Linux may go on counting the share of a thread that leaves this scheduler while it sleeps. So the share first shrinks to nothing.
 * The process is stopped meanwhile: with so small a share, it would have to repay each microsecond for seconds.
 */
async function uncap(pid: number): Promise<void> {
  process.kill(pid, "SIGSTOP");
  try {
    do await sleep(5);
    while (!readFileSync(`/proc/${pid}/status`, "latin1").includes("(stopped)"));
    reserve(pid, 1024, 2e9);
    chrt(pid, "--other");
  } finally {
    process.kill(pid, "SIGCONT");
  }
}

function reserve(pid: number, runtimeNs: number, periodNs: number): void {
  chrt(pid, "-d", "-R", "-T", runtimeNs, "-P", periodNs, "-D", periodNs);
}

function chrt(pid: number, ...policy: readonly (string | number)[]): void {
  const { status, stderr, error } = spawnSync("chrt", [...policy, "-p", 0, pid].map(String), {
    encoding: "utf8",
  });
  if (status === 0) return;
  const reason = error?.message ?? stderr.trim();
  throw new BasaltError(
    "NOT_CAPPED",
    `chrt has failed (${reason}). It needs root or CAP_SYS_NICE, and no other capped run.`,
  );
}

/** The process and its children. */
export function processTree(pid: number): number[] {
  const { stdout, error } = spawnSync("pgrep", ["-P", String(pid)], { encoding: "utf8" });
  if (error !== undefined) throw error;
  return [pid, ...(stdout.match(/\d+/g) ?? []).map(Number)];
}

export function javaScriptCpuUs(pid: number): number {
  return Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, "latin1"), 10) / 1000;
}

/** The time for which all cores together were idle or waited for a disk. Linux counts it in ticks of 10 ms. */
export function machineIdleUs(): number {
  const [idle, ioWait] = readFileSync("/proc/stat", "latin1").split(/\s+/).slice(4);
  return (Number(idle) + Number(ioWait)) * 10_000;
}
