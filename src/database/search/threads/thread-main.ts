// The entry point of a search thread.

import { parentPort, workerData } from "node:worker_threads";
import { Engine, runJob } from "./engine";
import type { JobName } from "./engine";
import { HeapWatch } from "./heap-watch";
import type { ThreadSettings } from "./threads";

/** The heap is looked at after this many milliseconds of work, and when the thread has been idle for a while. */
const TIDY_MS = { working: 10, idle: 2000 };

// A short answer is cut from a shared block, and is sent with all of it. Node's own blocks have 64 KiB.
Buffer.poolSize = 8 * 1024;

const { budget, place, turnMs } = workerData as ThreadSettings;
const heap = new HeapWatch(budget, place);
const engine = new Engine(budget, turnMs, heap);
const idleTimer = setTimeout(() => heap.tidy(true), TIDY_MS.idle).unref();
const tidied = { atMs: 0 };

parentPort!.on("message", ([name, input, sentMs]: [JobName, { timeoutMs?: number }, number]) => {
  // The wait for the thread counts, so a queue of slow queries ends with the last timeout, and not with their sum.
  if (input.timeoutMs !== undefined) input.timeoutMs -= Number(process.hrtime.bigint() / 1_000_000n) - sentMs;
  parentPort!.postMessage(runJob(engine, name, input));
  if (performance.now() - tidied.atMs < TIDY_MS.working) return;
  tidied.atMs = performance.now();
  idleTimer.refresh();
  // The input is garbage only after this call.
  setImmediate(() => heap.tidy(false));
});
