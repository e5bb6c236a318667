// Prepares or commits that arrive long after the other messages of their transaction. Faults of the network rarely hit only one message.
//
// A late prepare meets a home that has given up on it. A late commit leaves a write prepared when its client already has the reply.
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import { around } from "../hooks";
import { someDatabase } from "../workload/workload";
import { RoamingClients } from "./local-client";
import { STRINGS } from "./shard-keys";
import type { ShardWorld } from "./shard-world";

/** A run has one of these. Groups ask one another after a silence of one or two seconds. */
const DELAYS = [
  { kind: "prepare", chance: 0.3, leastMs: 1000, mostMs: 2500 },
  { kind: "commit", chance: 0.8, leastMs: 20, mostMs: 150 },
];
const MAX_PAUSE_MS = 500;

export class Stragglers extends RoamingClients<ShardWorld> {
  readonly figures = { stragglers: 0 };
  private readonly delay = this.random.pick(DELAYS);

  watch({ transactions: { router }, life }: ClusterProcess): void {
    const { random, delay } = this;
    around(router["options"].network, "request", (request, node, group, message, done) => {
      if (this.isCalm || message.kind !== delay.kind || !random.chance(delay.chance))
        return request(node, group, message, done);
      this.figures.stragglers++;
      life.post(random.between(delay.leastMs, delay.mostMs), () => request(node, group, message, done));
    });
  }

  start(): void {
    this.every(MAX_PAUSE_MS, () => this.writeWatchedKey());
  }

  /** The EXEC follows the reply to another client's write. It must give up, also if that write is only prepared. */
  private writeWatchedKey(): void {
    const { clients, nodes, swarm } = this.world;
    const { random } = this;
    const database = someDatabase(swarm, random);
    const keys = random.shuffle([...STRINGS]);
    let write: "due" | "sent" | "answered" = "due";
    const sendWrite = (): void => {
      write = "sent";
      clients.converse(
        random.pick(nodes),
        database,
        (send) => send(["MSET", ...keys.slice(0, 2).flatMap((key) => [key, clients.newValue()])]),
        () => {
          write = "answered";
        },
      );
    };
    clients.converse(
      random.pick(nodes),
      database,
      // The EXEC of a WATCH in one group waits for locks, so this watches a second key in another group.
      (_, transactions) => transactions.watch(keys.slice(1)),
      (_, transactions) => {
        if (write === "due" && !this.isCalm) sendWrite();
        return write === "sent" ? "later" : transactions.sendQueued([]);
      },
    );
  }
}
