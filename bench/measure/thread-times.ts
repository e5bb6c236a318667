// Reads the CPU time of processes to the microsecond, from the scheduler's figures. Threads that have ended do not count.
import { readFileSync, readdirSync } from "node:fs";

export interface ThreadTimes {
  /** Of all threads but the helpers. */
  readonly workUs: number;
  /** Of the threads that still have the name of their process, except the main one. In Node.js these compile code and collect garbage. */
  readonly helpersUs: number;
}

export class ThreadClock {
  private readonly names = new Map<string, string>();
  private readonly pids: readonly number[];

  constructor(...pids: readonly number[]) {
    this.pids = pids;
  }

  /** The sums over all processes. */
  read(): ThreadTimes {
    let [workUs, helpersUs] = [0, 0];
    for (const pid of this.pids) {
      const main = String(pid);
      for (const thread of readdirSync(`/proc/${main}/task`)) {
        const us = Number.parseInt(threadFile(pid, thread, "schedstat") ?? "0", 10) / 1000;
        if (thread !== main && this.nameOf(pid, thread) === this.nameOf(pid, main)) helpersUs += us;
        else workUs += us;
      }
    }
    return { workUs, helpersUs };
  }

  private nameOf(pid: number, thread: string): string {
    if (!this.names.has(thread)) this.names.set(thread, threadFile(pid, thread, "comm") ?? "");
    return this.names.get(thread)!;
  }
}

/** Empty if the process has ended. */
export function threadsOf(pid: number): string[] {
  return unlessEnded(() => readdirSync(`/proc/${pid}/task`)) ?? [];
}

/** Undefined if the thread has just ended. */
export function threadFile(pid: number, thread: string, name: string): string | undefined {
  return unlessEnded(() => readFileSync(`/proc/${pid}/task/${thread}/${name}`, "latin1"));
}

function unlessEnded<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) return undefined;
    throw error;
  }
}
