// How many subscribers the other nodes have, as they have told (subscription-feed.ts). PUBLISH and PUBSUB count them without asking.
import type { ByteString } from "../../../base/primitives/index";
import type { Broadcasts, SubscriptionCount, SubscriptionKind } from "../../../database/facade/index";
import { PatternIndex } from "./pattern-index";

/** The subscribers of one node. */
class NodeTable implements Record<SubscriptionKind, Map<ByteString, number>> {
  readonly channel = new Map<ByteString, number>();
  readonly pattern = new Map<ByteString, number>();
  readonly shard = new Map<ByteString, number>();
  lastNumber = 0;
  /** A message was lost, or one belongs to another table of the node. */
  hasGap = false;

  constructor(readonly name: number) {}
}

export class RemoteSubscriptions {
  private readonly tables = new Map<number, NodeTable>();
  private readonly patterns = new PatternIndex<NodeTable>();

  constructor(
    private readonly self: number,
    private readonly broadcasts: Broadcasts,
  ) {}

  get searchingPatterns(): number {
    return this.patterns.searching;
  }

  /** Clients subscribed to exactly this channel. */
  subscribersOf(kind: "channel" | "shard", channel: ByteString): number {
    let count = 0;
    for (const table of this.tables.values()) count += table[kind].get(channel) ?? 0;
    return count;
  }

  /** The number of copies of a message that the other nodes would send. */
  receiversOf(kind: "channel" | "shard", channel: ByteString): number {
    let count = this.subscribersOf(kind, channel);
    if (kind === "shard" || this.patterns.size === 0) return count;
    this.patterns.match(channel, (pattern, tables) => {
      for (const table of tables) count += table.pattern.get(pattern) ?? 0;
    });
    return count;
  }

  /** A name comes once for each node that has it. */
  *names(kind: SubscriptionKind): Generator<ByteString> {
    for (const table of this.tables.values()) yield* table[kind].keys();
  }

  told(node: number, number: number, tableName: number, counts: readonly SubscriptionCount[]): void {
    if (number === 1) this.forget(node);
    const table = this.tables.get(node) ?? new NodeTable(tableName);
    this.tables.set(node, table);
    table.hasGap ||= number !== table.lastNumber + 1 || tableName !== table.name;
    table.lastNumber = number;
    for (const { kind, name, count } of counts) {
      if (count > 0) table[kind].set(name, count);
      else table[kind].delete(name);
      if (kind === "pattern") this.patterns[count > 0 ? "add" : "remove"](name, table);
    }
  }

  /** Call this ten times a second. Messages do not reach the subscribers of a node without a connection, so they do not count. */
  refresh(): void {
    const connected = this.broadcasts.peers;
    for (const [node, { hasGap }] of this.tables) {
      if (!connected.includes(node)) this.forget(node);
      else if (hasGap) this.broadcasts.tell(node, { kind: "resubscribe", node: this.self, number: 0 });
    }
  }

  private forget(node: number): void {
    const table = this.tables.get(node);
    if (table === undefined) return;
    for (const pattern of table.pattern.keys()) this.patterns.remove(pattern, table);
    this.tables.delete(node);
  }
}
