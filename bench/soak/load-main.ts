// Main program of the soak's load. Its clients send mixed requests at a fixed rate. After a while, each drops its connection and opens
// another. Failures are counted, and the client goes on with a new connection. A client that is late sends its next request at once but
// does not catch up on missed ones.
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom, errorText } from "../../src/base/primitives/index";
import { LatencyRecord } from "../load/index";
import { PROTOCOLS } from "../servers/index";
import type { Protocol } from "../servers/index";
import { connectors } from "./connections";
import type { ProtocolSample, SoakLoadSpec, SoakRequest } from "./load-messages";

/** Number of round trips in the life of a connection. */
const LIFE_LEAST = 5;
const LIFE_MOST = 200;

/** The clients of one protocol. */
class Clients {
  private readonly latencies = new LatencyRecord();
  private requests = 0;
  private connections = 0;
  private failures: string[] = [];
  private readonly requestsPerTrip: number;
  private readonly everyMs: number;

  constructor(
    readonly protocol: Protocol,
    private readonly spec: SoakLoadSpec,
    seeds: SeededRandom,
  ) {
    const isRedis = protocol === "redis";
    const count = isRedis ? spec.clients : Math.ceil(spec.clients / 4);
    this.requestsPerTrip = isRedis ? spec.pipeline : 1;
    this.everyMs = (1000 * count * this.requestsPerTrip) / (isRedis ? spec.rate : spec.apiRate);
    for (let client = 0; client < count; client++) void this.runClient(new SeededRandom(seeds.next32()));
  }

  sample(): ProtocolSample {
    const { requests, connections, failures } = this;
    const { percentilesUs } = this.latencies.summary();
    this.latencies.reset();
    this.requests = 0;
    this.connections = 0;
    this.failures = [];
    return {
      requests,
      connections,
      failures,
      p50Ms: percentilesUs[50]! / 1000,
      p99Ms: percentilesUs[99]! / 1000,
    };
  }

  private async runClient(random: SeededRandom): Promise<never> {
    for (;;) {
      // Spreads the requests of the clients.
      await sleep(random.below(Math.ceil(this.everyMs) + 1));
      await this.runConnection(random).catch((error: unknown) => this.failures.push(errorText(error)));
    }
  }

  private async runConnection(random: SeededRandom): Promise<void> {
    const { protocol, spec } = this;
    const port = spec.nodes[random.below(spec.nodes.length)]![protocol];
    const connection = await connectors[protocol](port, spec, random);
    this.connections++;
    try {
      let next = performance.now();
      for (let left = random.between(LIFE_LEAST, LIFE_MOST); left > 0; left--) {
        const begun = performance.now();
        await connection.roundTrip();
        const now = performance.now();
        this.latencies.record((now - begun) * 1000);
        this.requests += this.requestsPerTrip;
        next = Math.max(next + this.everyMs, now);
        await sleep(next - now);
      }
    } finally {
      connection.close();
    }
  }
}

let running: readonly Clients[] = [];

process.on("message", (request: SoakRequest) => {
  if (request.type === "sample") {
    process.send?.(Object.fromEntries(running.map((clients) => [clients.protocol, clients.sample()])));
    return;
  }
  const seeds = new SeededRandom(request.spec.seed);
  running = PROTOCOLS.map((protocol) => new Clients(protocol, request.spec, seeds));
});
process.on("disconnect", () => process.exit(0));
