// The entry point of a search thread.

import { parentPort, workerData } from "node:worker_threads";
import { Engine, runJob } from "./engine/engine";
import type { JobName } from "./engine/engine";

const engine = new Engine(workerData as number);

parentPort!.on("message", ([name, input, sentMs]: [JobName, { timeoutMs?: number }, number]) => {
  // The wait for the thread counts, so a queue of slow queries ends with the last timeout, and not with their sum.
  if (input.timeoutMs !== undefined) input.timeoutMs -= Number(process.hrtime.bigint() / 1_000_000n) - sentMs;
  parentPort!.postMessage(runJob(engine, name, input));
});
