// The thread behind `get-load.ts`. Some clients send one GET after another and note how long each takes, in milliseconds.
import { setTimeout as sleep } from "node:timers/promises";
import { parentPort, workerData } from "node:worker_threads";
import { RedisClient } from "../../support/processes/redis-client";

const CLIENTS = 10;
const KEYS = 1000;
/** Between two GETs of a client, so that this thread leaves the processors to others. */
const PAUSE_MS = 2;

const port = Number(workerData);
let latencies: number[] = [];

async function ask(): Promise<void> {
  const client = await RedisClient.connect(port);
  for (let key = 0; ; key = (key + 1) % KEYS) {
    const beganMs = performance.now();
    const value = await client.send("GET", `key:${key}`);
    latencies.push(performance.now() - beganMs);
    if (value !== `value:${key}`) throw new Error(`key:${key} has the value ${String(value)}`);
    await sleep(PAUSE_MS);
  }
}

async function start(): Promise<void> {
  const client = await RedisClient.connect(port);
  for (let key = 0; key < KEYS; key++) await client.send("SET", `key:${key}`, `value:${key}`);
  await client.close();
  for (let at = 0; at < CLIENTS; at++) void ask();
  parentPort?.postMessage("started");
}

parentPort?.on("message", () => {
  parentPort?.postMessage(Float64Array.from(latencies));
  latencies = [];
});

void start();
