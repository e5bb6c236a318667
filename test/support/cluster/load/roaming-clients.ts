// Clients that send one command after another. Each stays on its node until it loses the connection, or the node keeps
// refusing. So the clients of a paused, isolated or deposed leader go on asking it, and a stale read would be seen.
import type { SeededRandom } from "../../../../src/base/primitives/index";
import type { RedisClient } from "../../processes/redis-client";
import { ANSWER_MS } from "./command-outcomes";
import type { Outcome } from "./command-outcomes";
import { pause, within } from "../deadlines";
import type { ProcessCluster } from "../process-cluster";

const RETRY_MS = 20;
/** After this many refusals in a row, a client tries another node. */
const PATIENCE = 25;

/** One connection of a client. */
export interface Visit {
  readonly client: number;
  readonly connection: RedisClient;
  /** The number of the connection among those of all clients. */
  readonly number: number;
  readonly random: SeededRandom;
}

export class RoamingClients {
  private readonly clients: Promise<void>[];
  private isStopped = false;
  private lastNumber = 0;

  constructor(
    private readonly cluster: ProcessCluster,
    count: number,
    random: SeededRandom,
    /** Sends one command, or a few that belong together. */
    private readonly act: (visit: Visit) => Promise<Outcome["kind"]>,
  ) {
    this.clients = Array.from({ length: count }, (_, client) => this.run(client, random.fork()));
  }

  /** Stops all clients. Rejects if one of them got a reply that no node may give. */
  async stop(): Promise<void> {
    this.isStopped = true;
    await Promise.all(this.clients);
  }

  /** A number that no connection has. */
  newNumber(): number {
    return ++this.lastNumber;
  }

  private async run(client: number, random: SeededRandom): Promise<void> {
    for (let attempt = client; !this.isStopped; attempt++) {
      const nodes = this.cluster.running;
      const node = nodes[attempt % nodes.length];
      const connection = node === undefined ? undefined : await this.connect(node);
      if (connection === undefined) {
        await pause(RETRY_MS);
        continue;
      }
      await this.stay({ client, connection, number: this.newNumber(), random });
      await connection.close();
    }
  }

  private async connect(node: number): Promise<RedisClient | undefined> {
    try {
      return await within(ANSWER_MS, "there is no connection", this.cluster.connect(node));
    } catch {
      return undefined;
    }
  }

  private async stay(visit: Visit): Promise<void> {
    let refusals = 0;
    while (!this.isStopped && !visit.connection.hasEnded && refusals < PATIENCE) {
      const outcome = await this.act(visit);
      if (outcome === "unknown") return;
      refusals = outcome === "notRun" ? refusals + 1 : 0;
      if (outcome === "notRun") await pause(RETRY_MS);
    }
  }
}
