// Gives the JavaScript thread of a process a fixed share of a core, with Linux's deadline scheduler. Its other threads stay as they are.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { BasaltError } from "../../src/base/primitives/index";
import { childrenOf } from "../measure/index";

const RUNTIME_NS = 240_000;
const PERIOD_NS = 2_000_000;
export const CORE_SHARE = RUNTIME_NS / PERIOD_NS;

/** The cap lasts until the process ends. If it were lifted, Linux might go on counting its share, and refuse later caps. */
export function cap(pid: number): void {
  const policy = ["-d", "-R", "-T", RUNTIME_NS, "-P", PERIOD_NS, "-D", PERIOD_NS];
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

/** The processes that run commands: the cores of a server, or else the server itself. */
export function evaluatingProcesses(pid: number): number[] {
  const children = childrenOf(pid);
  return children.length === 0 ? [pid] : children;
}

export function javaScriptCpuUs(pid: number): number {
  return Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, "latin1"), 10) / 1000;
}

/** The time for which all cores together were idle or waited for a disk. Linux counts it in ticks of 10 ms. */
export function machineIdleUs(): number {
  const [idle, ioWait] = readFileSync("/proc/stat", "latin1").split(/\s+/).slice(4);
  return (Number(idle) + Number(ioWait)) * 10_000;
}
