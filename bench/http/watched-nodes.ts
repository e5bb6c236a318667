// Redis SETs on a node that sends traces, on one whose console is open, and on one that nobody watches.
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "../../src/client/index";
import { CONNECTIONS } from "../autocannon/index";
import { timed } from "../harness/index";
import type { Rig, Sample } from "../harness/index";
import { portOf, withFlags, withFreePorts, withPort } from "../servers/index";
import type { ServerProcess } from "../servers/index";

export type Watcher = "nobody" | "traces" | "console";

/** As in src/tools/console/app/cluster.ts. */
const CONSOLE_POLL_MS = 2000;

export class WatchedNodes {
  private constructor(
    private readonly rig: Rig,
    private readonly plain: ServerProcess,
    private readonly traced: ServerProcess,
    private readonly client: Client,
  ) {}

  /** `receiverPort` takes the spans. */
  static async start(rig: Rig, receiverPort: number): Promise<WatchedNodes> {
    const plain = await rig.server(await withFreePorts(rig.basalt, ["manager"]));
    const traced = await rig.server(
      withFlags(withPort(rig.basalt, "manager", 0), "--otlp-endpoint", `http://127.0.0.1:${receiverPort}`),
    );
    const client = new Client({ managers: `http://127.0.0.1:${portOf(plain, "manager")}` });
    return new WatchedNodes(rig, plain, traced, client);
  }

  run(watcher: Watcher, seconds: number): Promise<Sample> {
    const { port, pid } = watcher === "traces" ? this.traced : this.plain;
    return this.rig.withGenerator({ port, clients: CONNECTIONS }, (generator) =>
      timed([pid], async () => {
        const [result] = await Promise.all([
          generator.closedLoop(seconds),
          watcher === "console" && this.showOverview(seconds),
        ]);
        return result;
      }),
    );
  }

  /** Makes the calls of the console's first page. */
  private async showOverview(seconds: number): Promise<void> {
    const { manager } = this.client;
    for (let atMs = 0; atMs < seconds * 1000; atMs += CONSOLE_POLL_MS) {
      if (atMs > 0) await sleep(CONSOLE_POLL_MS);
      await Promise.all([
        manager.whoAmI(),
        manager.listNodes(),
        manager.listJobs(),
        manager.health(),
        manager.listShards(),
        manager.events(),
        manager.traffic(CONSOLE_POLL_MS / 1000),
      ]);
    }
  }
}
