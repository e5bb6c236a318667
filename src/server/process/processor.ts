// How busy this process and its machine are.
import { readFileSync } from "node:fs";
import { availableParallelism, loadavg } from "node:os";
import type { Processor } from "../../cluster/control/index";

/** Linux reports times in hundredths of a second. */
const TICK_MS = 10;

export const REAL_PROCESSOR: Processor = {
  busyMs: () => performance.eventLoopUtilization().active,
  spareCores: () => Math.max(0, Math.floor(availableParallelism() - loadavg()[0]!)),
  idleMs() {
    try {
      // Node's `cpus` also asks each core for its frequency, which can take milliseconds.
      const [idle, waitingForDisk] = readFileSync("/proc/stat", "latin1").split(/ +/, 6).slice(4);
      return TICK_MS * (Number(idle) + Number(waitingForDisk));
    } catch {
      // A sandbox hides the file, or the process has no free descriptor. The machine then counts as full.
      return 0;
    }
  },
};
