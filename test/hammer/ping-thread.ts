// The thread behind `ping-watch.ts`: sends a PING every 50 ms and reports how long its answer took. It also reports
// while an answer is missing.
//
// On a busy machine a PING may be slow because one side gets no processor. That is no fault of the server, so two
// times are subtracted: pauses of this thread, and the time that the server's main thread waited for a processor.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { parentPort, workerData } from "node:worker_threads";
import { RedisClient } from "../support/processes/redis-client";
import { processorWaitMs } from "./busy-clock";
import type { PingReport } from "./ping-watch";
import type { ServingNode } from "./server/server-under-test";

const INTERVAL_MS = 50;
const TICK_MS = 10;

const { port, ownPort = port, processId } = workerData as ServingNode;

let isAnswered = true;
let sentMs = 0;
let waitedBeforeMs = 0;
let pausedMs = 0;
/** How often the server's main thread was seen in each state while the answer was missing. */
const states = new Map<string, number>();

/** Running, or the kernel function in which the thread waits: a futex for a lock, a sync for the disk. */
function noteState(): void {
  try {
    const thread = `/proc/${processId}/task/${processId}`;
    const [, state = "?"] = /\) (\w)/.exec(readFileSync(`${thread}/stat`, "utf8")) ?? [];
    const name = state === "R" ? "running" : `${state} in ${readFileSync(`${thread}/wchan`, "utf8")}`;
    states.set(name, (states.get(name) ?? 0) + 1);
  } catch {
    // The server is gone, which others notice.
  }
}

function begin(): void {
  isAnswered = false;
  pausedMs = 0;
  states.clear();
  waitedBeforeMs = processorWaitMs(processId) ?? 0;
  sentMs = performance.now();
}

function report(): void {
  const waitedMs = pausedMs + (processorWaitMs(processId) ?? waitedBeforeMs) - waitedBeforeMs;
  const elapsedMs = Math.max(0, performance.now() - sentMs - waitedMs);
  const seen = [...states].map(([name, times]) => `${name} ${times}×`).join(", ");
  parentPort?.postMessage({ elapsedMs, seen } satisfies PingReport);
}

function watchOwnPauses(): void {
  let lastMs = performance.now();
  setInterval(() => {
    const nowMs = performance.now();
    pausedMs += Math.max(0, nowMs - lastMs - 2 * TICK_MS);
    lastMs = nowMs;
    if (isAnswered) return;
    noteState();
    report();
  }, TICK_MS);
}

async function sendPings(): Promise<void> {
  let hasStarted = false;
  for (;;) {
    try {
      const client = await RedisClient.connect(ownPort);
      // A starting member holds even PING until a leader has sent it the users. A request for data is answered only after that wait.
      if (!hasStarted) await client.send("EXISTS", "ping-watch");
      hasStarted = true;
      for (;;) {
        begin();
        await client.send("PING");
        isAnswered = true;
        report();
        await sleep(INTERVAL_MS);
      }
    } catch {
      // CLIENT KILL ended the connection, or the server is gone, which others notice.
      isAnswered = true;
      await sleep(INTERVAL_MS);
    }
  }
}

watchOwnPauses();
void sendPings();
