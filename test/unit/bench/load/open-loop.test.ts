// Tests open-loop load: requests are due at fixed times, and latency counts from then on, even if the request is sent
// late.
import { GeneratorProcess, LatencyTrace, OpenLoopSchedule } from "../../../../bench/load/index";
import type { LoadResult, LoadSpec } from "../../../../bench/load/index";
import { UNSENT } from "../../../../bench/load/latency-trace";
import { ScriptedServer } from "./scripted-server";

describe("the schedule of an open loop", () => {
  test("batches are due at even intervals, and none is handed out early", () => {
    const schedule = new OpenLoopSchedule(1_000_000, 1000, 0.005);
    expect(schedule.total).toBe(5);
    expect(schedule.take(999_999)).toBeUndefined();
    expect(schedule.take(1_000_000)).toBe(1_000_000);
    expect(schedule.nextDueUs).toBe(1_001_000);
    expect(schedule.take(1_000_999)).toBeUndefined();
    expect(schedule.take(1_001_000)).toBe(1_001_000);
    expect(schedule.exhausted).toBe(false);
  });

  test("after a pause, every missed batch is handed out with its original due time", () => {
    const schedule = new OpenLoopSchedule(0, 1000, 0.006);
    expect(schedule.take(0)).toBe(0);
    const taken: number[] = [];
    for (let due = schedule.take(4500); due !== undefined; due = schedule.take(4500)) taken.push(due);
    expect(taken).toEqual([1000, 2000, 3000, 4000]);
    expect(schedule.take(5000)).toBe(5000);
    expect(schedule.exhausted).toBe(true);
    expect(schedule.nextDueUs).toBe(Infinity);
    expect(schedule.take(1e9)).toBeUndefined();
  });

  test("an abandoned schedule returns the due times of the batches that are left", () => {
    const schedule = new OpenLoopSchedule(0, 1000, 0.004);
    schedule.take(0);
    expect([...schedule.abandon()]).toEqual([1000, 2000, 3000]);
    expect(schedule.exhausted).toBe(true);
  });

  test("the schedule does not drift over three million batches", () => {
    const schedule = new OpenLoopSchedule(0, 30_000, 100);
    let last = 0;
    for (let due = schedule.take(Infinity); due !== undefined; due = schedule.take(Infinity)) last = due;
    expect(schedule.taken).toBe(3_000_000);
    expect(last).toBeCloseTo(100e6 - 1e6 / 30_000, 3);
  });

  test("the shortest schedule has one batch", () => {
    expect(new OpenLoopSchedule(0, 1, 0.05).total).toBe(1);
  });
});

const RATE = 1000;
const SECONDS = 1;
const PAUSE_MS = 250;

function block(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

function spec(port: number, pipeline = 1): LoadSpec {
  const sizes = { clients: 4, pipeline, valueBytes: 20, keys: 100 };
  return { port, workload: "set", ...sizes, distribution: "uniform", seed: 1 };
}

async function withServer<Result>(
  server: ScriptedServer,
  load: LoadSpec,
  use: (generator: GeneratorProcess) => Promise<Result>,
): Promise<Result> {
  try {
    const generator = await GeneratorProcess.start(load, process.env);
    try {
      return await use(generator);
    } finally {
      await generator.stop();
    }
  } finally {
    await server.stop();
  }
}

/** Runs a load on a server that pauses once for 250 ms, after 300 commands. */
async function loadWithPause(
  load: (generator: GeneratorProcess) => Promise<LoadResult>,
): Promise<LoadResult> {
  const server = await ScriptedServer.start((_, { commands }) => {
    if (commands === 300) block(PAUSE_MS);
    return "+OK\r\n";
  });
  return withServer(server, spec(server.port), load);
}

test("an open loop counts a server's pause in the latency of every request that became due in it", async () => {
  const result = await loadWithPause((generator) => generator.openLoop(SECONDS, RATE));
  expect(result.operations).toBe(RATE * SECONDS);
  expect(result.openLoop).toMatchObject({ rate: RATE, unsent: 0 });
  expect(result.latency.count).toBe(RATE * SECONDS);
  const { percentilesUs, maxUs } = result.latency;
  // A quarter of all requests became due during the pause. They waited between 0 and 250 ms, spread evenly, so the
  // slowest tenth of all requests waited for at least 150 ms.
  expect(maxUs).toBeGreaterThanOrEqual((PAUSE_MS - 20) * 1000);
  expect(percentilesUs[90]).toBeGreaterThan(100_000);
  expect(percentilesUs[99]).toBeGreaterThan(200_000);
  // Lateness is the delay of the generator itself. The server's pause does not count.
  expect(result.openLoop?.lateness.percentilesUs[50]).toBeLessThan(20_000);
});

test("a trace tells the commands apart, shows when a pause was, and can be ended early", async () => {
  let pausedAtMs = 0;
  let generator: GeneratorProcess;
  const counts = { GET: 0, SET: 0 };
  const server = await ScriptedServer.start(([name], { commands }) => {
    counts[name as "GET" | "SET"]++;
    if (commands === 300) {
      pausedAtMs = Date.now();
      block(PAUSE_MS);
    }
    if (commands === 900) generator.endLoad();
    return name === "SET" ? "+OK\r\n" : `$20\r\n${"v".repeat(20)}\r\n`;
  });
  const { trace } = await withServer(server, { ...spec(server.port), workload: "fifth-set" }, (started) => {
    generator = started;
    return started.tracedLoop(600, RATE);
  });
  expect(trace.seconds).toBe(server.commands / RATE);
  expect(trace.latencies({ command: "GET" }).count).toBe(counts.GET);
  expect(trace.latencies({ command: "SET" }).count).toBe(counts.SET);
  const fromSeconds = trace.secondsAt(pausedAtMs) + 0.01;
  expect(trace.latencies({ fromSeconds, toSeconds: fromSeconds + 0.05 }).percentileMs(0)).toBeGreaterThan(
    150,
  );
});

test("the percentiles of a trace are exact, and a request that was never sent counts for every command", () => {
  const trace = new LatencyTrace({
    startedAtMs: 0,
    rate: 2,
    commands: ["SET", "GET"],
    kinds: Uint8Array.of(0, 1, 1, 1, 0, UNSENT),
    latenciesUs: Float32Array.of(4000, 1000, 3000, 2000, 5000, 9000),
  });
  expect([0, 50, 51, 100].map((each) => trace.latencies().percentileMs(each))).toEqual([1, 3, 4, 9]);
  expect(trace.overTime(99, 1, "SET")).toEqual([
    [0.5, 4],
    [1.5, NaN],
    [2.5, 9],
  ]);
});

test("a closed loop hardly shows the same pause", async () => {
  const result = await loadWithPause((generator) => generator.closedLoop(SECONDS));
  expect(result.latency.maxUs).toBeGreaterThanOrEqual((PAUSE_MS - 20) * 1000);
  // Each connection waited only once, in thousands of requests.
  expect(result.latency.percentilesUs[90]).toBeLessThan(100_000);
  expect(result.openLoop).toBeUndefined();
});

test("an open loop keeps its rate, sends a pipeline as one batch, and counts what the server saw", async () => {
  const server = await ScriptedServer.start(() => "+OK\r\n");
  const result = await withServer(server, spec(server.port, 10), (generator) =>
    generator.openLoop(0.5, 4000),
  );
  expect(result.operations).toBe(2000);
  expect(server.commands).toBe(2000);
  expect(result.latency.count).toBe(200);
  expect(result.elapsedUs).toBeGreaterThan(490_000);
});

test("requests that a slow server never gets are reported as unsent, and their waiting time still counts", async () => {
  // Each command takes 10 ms, so the server handles 100 per second while 2,000 are due.
  const server = await ScriptedServer.start(() => {
    block(10);
    return "+OK\r\n";
  });
  const result = await withServer(server, spec(server.port), (generator) => generator.openLoop(0.4, 2000));
  expect(result.openLoop?.unsent).toBeGreaterThan(600);
  expect(result.operations + (result.openLoop?.unsent ?? 0)).toBe(800);
  expect(result.latency.count).toBe(800);
  expect(result.latency.percentilesUs[50]).toBeGreaterThan(200_000);
  expect(result.elapsedUs).toBeLessThan(5_000_000);
});

test("a wrong reply fails an open loop, too", async () => {
  const server = await ScriptedServer.start(() => "-ERR no\r\n");
  const complaint = withServer(server, spec(server.port), (generator) => generator.openLoop(0.2, 100));
  await expect(complaint).rejects.toThrow("The server answered with an error: ERR no");
});
