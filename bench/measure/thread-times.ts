// Reads the CPU time of a process to the microsecond, from the scheduler's figures. Threads that have ended do not count.
import { readFileSync, readdirSync } from "node:fs";

export interface ThreadTimes {
  /** Of all threads but the helpers. */
  readonly workUs: number;
  /** Of the threads that still have the name of their process, except the main one. In Node.js these compile code and collect garbage. */
  readonly helpersUs: number;
}

export class ThreadClock {
  private readonly names = new Map<string, string>();

  constructor(private readonly pid: number) {}

  read(): ThreadTimes {
    const main = String(this.pid);
    let [workUs, helpersUs] = [0, 0];
    for (const thread of readdirSync(`/proc/${main}/task`)) {
      const us = Number.parseInt(threadFile(this.pid, thread, "schedstat") ?? "0", 10) / 1000;
      if (thread !== main && this.nameOf(thread) === this.nameOf(main)) helpersUs += us;
      else workUs += us;
    }
    return { workUs, helpersUs };
  }

  private nameOf(thread: string): string {
    if (!this.names.has(thread)) this.names.set(thread, threadFile(this.pid, thread, "comm") ?? "");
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
