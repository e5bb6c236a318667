// No bytes from another node make a decoder hang, fail by mistake, or use up memory. BASALT_TEST_SEED sets the seed.
import { once } from "node:events";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import type { FuzzOrder, FuzzResult } from "./peer-frame-fuzzer";

const HEAP_MB = 96;
/** Far more than the usual time. Only a decoder that hangs, or needs quadratic time, reaches it. */
const LIMIT_MS = 45_000;

test("random, damaged and repetitive frames are decoded or refused", async () => {
  const workerData: FuzzOrder = { seed: Number(process.env["BASALT_TEST_SEED"] ?? 1), rounds: 20_000 };
  const resourceLimits = { maxOldGenerationSizeMb: HEAP_MB };
  const worker = new Worker(join(__dirname, "peer-frame-fuzzer.js"), { workerData, resourceLimits });
  try {
    const [result] = (await once(worker, "message", { signal: AbortSignal.timeout(LIMIT_MS) })) as [
      FuzzResult,
    ];
    expect(Math.min(result.accepted, result.refused)).toBeGreaterThan(workerData.rounds / 10);
  } finally {
    await worker.terminate();
  }
});
