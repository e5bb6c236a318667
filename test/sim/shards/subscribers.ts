// Clients that subscribe, unsubscribe and leave, on all nodes. At rest, every node must count those of the whole cluster.
import { assert } from "../../../src/base/primitives/index";
import type { Reply } from "../../../src/formats/resp/index";
import { RoamingClients } from "./local-client";
import type { LocalClient } from "./local-client";

const CHANNELS = ["c0", "c1", "c2"];
const MAX_PAUSE_MS = 500;

export class Subscribers extends RoamingClients {
  static readonly QUESTION = ["PUBSUB", "NUMSUB", ...CHANNELS];
  /** The channels of each client. */
  private readonly clients = new Map<LocalClient, Set<string>>();

  start(): void {
    this.every(MAX_PAUSE_MS, () => this.act());
  }

  private get open(): LocalClient[] {
    return [...this.clients.keys()].filter(({ isOpen }) => isOpen);
  }

  private act(): void {
    const { random, open } = this;
    const client = open.length === 0 || random.chance(0.3) ? this.connect() : random.pick(open);
    if (client === undefined) return;
    if (random.chance(0.1)) return client.close();
    const channels = this.clients.get(client) ?? new Set();
    this.clients.set(client, channels);
    const channel = random.pick(CHANNELS);
    const wasSubscribed = channels.delete(channel);
    if (!wasSubscribed) channels.add(channel);
    client.send([wasSubscribed ? "UNSUBSCRIBE" : "SUBSCRIBE", channel]);
  }

  /** Checks the answer of a node to `QUESTION`. */
  check(nodeId: number, reply: Reply): void {
    const count = (channel: string): number =>
      this.open.filter((each) => this.clients.get(each)!.has(channel)).length;
    const expected = String(CHANNELS.flatMap((channel) => [channel, count(channel)]));
    assert(
      String(reply) === expected,
      `node ${nodeId} counts the subscribers ${String(reply)} instead of ${expected}`,
    );
  }
}
