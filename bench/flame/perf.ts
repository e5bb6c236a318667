// Records the stacks of running servers with Linux's perf.
import { spawn, spawnSync } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import type { Readable, Writable } from "node:stream";
import { BasaltError } from "../../src/base/primitives/index";
import { foldPerfScript } from "./stacks";
import type { FoldedStacks } from "./stacks";

const HERTZ = 499;
/** The CPU time for which one sample stands. */
export const SAMPLE_US = 1e6 / HERTZ;
/** With this option of Node, V8 writes the names of compiled functions to /tmp/perf-PID.map, where perf looks for them. */
export const NAMES_OPTION = "--perf-basic-prof";

export interface Recording {
  readonly pids: readonly number[];
  readonly callGraph: "fp" | "dwarf";
  /** The file for perf's data. */
  readonly file: string;
  /** The project's directory, which is removed from paths. */
  readonly root: string;
}

/** Throws an error with a remedy if perf is missing or not allowed. */
export function checkPerf(): void {
  const { status, stderr, error } = spawnSync("perf", ["record", "-o", "/dev/null", "--", "true"], {
    encoding: "utf8",
  });
  if (error !== undefined) {
    throw new BasaltError(
      "NO_PERF",
      "perf is not installed: install it (Debian: `sudo apt-get install linux-perf`).",
    );
  }
  if (status !== 0) {
    throw new BasaltError(
      "NO_PERF",
      `perf is not allowed on this machine (see kernel.perf_event_paranoid): ${stderr.trim().slice(-500)}`,
    );
  }
}

/** Records the processes for as long as `work` takes. */
export async function recorded<T>(
  { pids, callGraph, file, root }: Recording,
  work: () => Promise<T>,
): Promise<{ stacks: FoldedStacks; stacksOf: (pid: number) => FoldedStacks; result: T }> {
  const options = ["-q", "-e", "cpu-clock", "-F", String(HERTZ), "--call-graph", callGraph, "-o", file];
  // perf's own command ends the recording when its input ends. Its first output says that the recording has begun.
  const perf = spawn("perf", ["record", ...options, "-p", pids.join(","), "--", "cat"]);
  const ended = outputOf(perf);
  let result: T;
  try {
    await Promise.race([echoed(perf.stdin, perf.stdout), ended]);
    result = await work();
  } finally {
    perf.stdin.end();
  }
  await ended;
  const text = await outputOf(spawn("perf", ["script", "-i", file, "-F", "comm,pid,tid,ip,sym,dso"]));
  const stacks = foldPerfScript(text, root);
  if (stacks.size === 0) throw new BasaltError("PROFILE_FAILED", "perf recorded no samples.");
  return { stacks, stacksOf: (pid) => foldPerfScript(text, root, pid), result };
}

export function removeNames(pid: number): void {
  rmSync(`/tmp/perf-${pid}.map`, { force: true });
}

async function echoed(input: Writable, output: Readable): Promise<void> {
  input.write("\n");
  await once(output, "data");
}

async function outputOf(child: ChildProcess): Promise<string> {
  const parts: Buffer[] = [];
  let complaint = "";
  child.stdout?.on("data", (part: Buffer) => parts.push(part));
  child.stderr?.setEncoding("utf8").on("data", (text: string) => {
    complaint += text;
  });
  await once(child, "close");
  if (child.exitCode === 0) return Buffer.concat(parts).toString("utf8");
  throw new BasaltError(
    "PROFILE_FAILED",
    `${child.spawnargs.slice(0, 2).join(" ")} failed: ${complaint.trim().slice(-1000)}`,
  );
}
