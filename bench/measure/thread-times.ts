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
      const us = Number.parseInt(this.fileOf(thread, "schedstat") ?? "0", 10) / 1000;
      if (thread !== main && this.nameOf(thread) === this.nameOf(main)) helpersUs += us;
      else workUs += us;
    }
    return { workUs, helpersUs };
  }

  private nameOf(thread: string): string {
    if (!this.names.has(thread)) this.names.set(thread, this.fileOf(thread, "comm") ?? "");
    return this.names.get(thread)!;
  }

  /** Undefined if the thread has just ended. */
  private fileOf(thread: string, name: string): string | undefined {
    try {
      return readFileSync(`/proc/${this.pid}/task/${thread}/${name}`, "latin1");
    } catch (error) {
      if (["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) return undefined;
      throw error;
    }
  }
}
