// Lets a command that copies data give way to a node on the same machine.
import { existsSync, readdirSync } from "node:fs";
import { constants, getPriority, setPriority } from "node:os";

const THREADS = "/proc/self/task";

/** On Linux, each thread has its own priority, and those of V8's compiler have already started. */
export function lowerPriority(
  threads: readonly string[] = existsSync(THREADS) ? readdirSync(THREADS) : ["0"],
): void {
  const priority = Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL);
  for (const thread of threads) {
    try {
      setPriority(Number(thread), priority);
    } catch (error) {
      // The thread may have ended meanwhile.
      if ((error as { info?: { code: string } }).info?.code !== "ESRCH") throw error;
    }
  }
}
