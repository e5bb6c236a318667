// Redis SETs on a node that sends traces, on one whose console is open, and on one that nobody watches.
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "../../src/client/index";
import { CONNECTIONS } from "../autocannon/index";
import type { LoadRun } from "../autocannon/index";
import type { Children } from "../children";
import { GeneratorProcess } from "../load/index";
import { processUsage, totalUs } from "../measure/index";
import { ServerProcess, freePort } from "../servers/index";
import type { ServerKind, ServerProgram } from "../servers/index";

export type Watcher = "nobody" | "traces" | "console";

/** As in src/console/app/cluster.ts. */
const CONSOLE_POLL_MS = 2000;
const KEYS = 100_000;
const VALUE_BYTES = 64;

export class WatchedNodes {
  private constructor(
    private readonly children: Children,
    private readonly plain: ServerProcess<ServerProgram>,
    private readonly traced: ServerProcess<ServerProgram>,
    private readonly client: Client,
  ) {}

  /** `receiverPort` takes the spans. */
  static async start(
    children: Children,
    basalt: ServerKind,
    dataDir: string,
    receiverPort: number,
  ): Promise<WatchedNodes> {
    const start = (managerPort: number, flags: readonly string[]) => {
      const args = (port: number, directory: string): string[] => {
        const words = basalt.args(port, directory);
        return [...words.with(words.indexOf("--manager-port") + 1, String(managerPort)), ...flags];
      };
      return children.started(ServerProcess.start({ ...basalt, args }, dataDir, children.environment));
    };
    const managerPort = await freePort();
    const plain = await start(managerPort, []);
    const traced = await start(0, ["--otlp-endpoint", `http://127.0.0.1:${receiverPort}`]);
    const client = new Client({ managers: `http://127.0.0.1:${managerPort}` });
    return new WatchedNodes(children, plain, traced, client);
  }

  async run(watcher: Watcher, seconds: number): Promise<LoadRun> {
    const { children } = this;
    const { port, pid } = watcher === "traces" ? this.traced : this.plain;
    const data = { keys: KEYS, valueBytes: VALUE_BYTES, distribution: "uniform", seed: 1 } as const;
    const spec = { port, workload: "set", clients: CONNECTIONS, pipeline: 1, ...data } as const;
    const generator = await children.started(GeneratorProcess.start(spec, children.environment));
    try {
      const beforeUs = totalUs(processUsage(pid));
      const [{ operations, elapsedUs, latency }] = await Promise.all([
        generator.closedLoop(seconds),
        watcher === "console" && this.showOverview(seconds),
      ]);
      return {
        speed: (operations * 1e6) / elapsedUs,
        cost: (totalUs(processUsage(pid)) - beforeUs) / operations,
        p99Ms: latency.percentilesUs["99"]! / 1000,
      };
    } finally {
      await children.ended(generator);
    }
  }

  /** Makes the calls of the console's first page. */
  private async showOverview(seconds: number): Promise<void> {
    const { manager } = this.client;
    for (let atMs = 0; atMs < seconds * 1000; atMs += CONSOLE_POLL_MS) {
      if (atMs > 0) await sleep(CONSOLE_POLL_MS);
      await Promise.all([
        ...[manager.whoAmI(), manager.listNodes(), manager.listJobs(), manager.health()],
        ...[manager.listShards(), manager.events(), manager.traffic(CONSOLE_POLL_MS / 1000)],
      ]);
    }
  }
}
