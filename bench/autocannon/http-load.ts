// Runs one load of HTTP requests with autocannon.
import { connect } from "node:net";
import { join } from "node:path";
import autocannon from "autocannon";
import { BasaltError } from "../../src/base/primitives/index";
import type { Sample } from "../harness/index";
import { processUsage, totalUs, untilQuiet } from "../measure/index";
import type { ServerProcess, ServerProgram } from "../servers/index";

export const CONNECTIONS = 50;
export const QUIET_WINDOW_MS = 100;
const QUIET_LIMIT_MS = 500;

export interface HttpLoad {
  readonly name: string;
  readonly server: ServerProcess;
  readonly seconds: number;
  /** Called for each connection, which repeats these requests. */
  readonly requests: () => autocannon.Request[];
  /** Shorter replies lack their data. */
  readonly minReplyBytes: number;
}

export function acceptsConnections(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1", () => {
      socket.destroy();
      resolve(true);
    });
    socket.on("error", () => resolve(false));
  });
}

export function bareServer(reply: object): ServerProgram {
  return {
    name: "bare",
    title: "The bare server",
    program: process.execPath,
    isReady: acceptsConnections,
    args: (port) => [join(__dirname, "bare-server.js"), String(port), JSON.stringify(reply)],
  };
}

export async function runHttpLoad(load: HttpLoad): Promise<Sample> {
  const { name, server, seconds, minReplyBytes } = load;
  const requests = Array.from({ length: CONNECTIONS }, load.requests);
  const beforeUs = totalUs(processUsage(server.pid));
  const running = autocannon({
    url: `http://127.0.0.1:${server.port}`,
    connections: CONNECTIONS,
    duration: seconds,
    sampleInt: 100,
    setupClient: (client) => client.setRequests(requests.pop()!),
  });
  // The connections are set up, and their requests are encoded.
  const startMs = performance.now();
  const result = await running;
  const elapsedMs = performance.now() - startMs;
  await untilQuiet(server.pid, QUIET_WINDOW_MS, QUIET_LIMIT_MS);
  server.assertRunning();
  const count = result["2xx"];
  if (count === 0 || result.errors + result.non2xx > 0 || result.throughput.total < count * minReplyBytes)
    throw new BasaltError("WRONG_REPLY", `The load ${name} got errors, or replies without their data.`);
  const cost = (totalUs(processUsage(server.pid)) - beforeUs) / count;
  return { speed: (count * 1000) / elapsedMs, cost, p99Ms: result.latency.p99 };
}
