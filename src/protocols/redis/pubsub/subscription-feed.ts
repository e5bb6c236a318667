// Tells the other nodes how many subscribers this node has for each channel and pattern. remote-subscriptions.ts receives that.
//
// The messages to a node are numbered. Number 1 begins the whole table, and changes follow. A node that finds a gap asks for the whole
// table again. So that it also notices the loss of the last message, an empty one follows every second. Each table has a
// name of its own. Otherwise number 5 of a new table, whose beginning was lost, would seem to follow number 4 of the old one.
import { TurnBatch } from "../../../base/primitives/index";
import type { ByteString, Scheduler } from "../../../base/primitives/index";
import type { Broadcasts, SubscriptionCount, SubscriptionKind } from "../../../database/facade/index";
import type { Subscriptions } from "./subscriptions";

/** A message has about this size at most. Of a large table, one message leaves at each `refresh`. */
const MESSAGE_BYTES = 1024 * 1024;
/** Keeps the names of tables apart from those of a process that has started a little later. */
const NAME_STEP = 1_000_003;
const ENTRY_BYTES = 16;
const REFRESHES_PER_EMPTY_MESSAGE = 10;

type Name = readonly [kind: SubscriptionKind, name: ByteString];

interface Receiver {
  readonly name: number;
  lastNumber: number;
  /** The names of the whole table that the node has not been told yet. */
  rest: Iterator<Name> | undefined;
}

export class SubscriptionFeed {
  private readonly receivers = new Map<number, Receiver>();
  private readonly changes: TurnBatch<Name>;
  private refreshes = 0;
  private tables = 0;

  constructor(
    private readonly self: number,
    /** The wall-clock time at which this process has started. */
    private readonly startedMs: number,
    private readonly subscriptions: Pick<Subscriptions<unknown>, "names" | "subscribersOf">,
    private readonly broadcasts: Broadcasts,
    scheduler: Scheduler,
  ) {
    this.changes = new TurnBatch(scheduler, "evaluate", (names) => this.sendChanges(names.values()));
  }

  /** The number of subscribers of a name has changed. */
  changed(kind: SubscriptionKind, name: ByteString): void {
    this.changes.add([kind, name]);
  }

  /** A node wants the whole table. */
  restart(node: number): void {
    const name = (this.startedMs + NAME_STEP * this.tables++) >>> 0;
    const receiver = { name, lastNumber: 0, rest: this.subscriptions.names() };
    this.receivers.set(node, receiver);
    this.continueTable(node, receiver);
  }

  /** Call this ten times a second. */
  refresh(): void {
    this.followConnections();
    const isDue = ++this.refreshes % REFRESHES_PER_EMPTY_MESSAGE === 0;
    for (const [node, receiver] of this.receivers) {
      if (receiver.rest !== undefined) this.continueTable(node, receiver);
      else if (isDue) this.send(node, receiver, []);
    }
  }

  private followConnections(): void {
    const { peers } = this.broadcasts;
    for (const node of this.receivers.keys()) if (!peers.includes(node)) this.receivers.delete(node);
    for (const node of peers) if (!this.receivers.has(node)) this.restart(node);
  }

  private sendChanges(names: Iterator<Name>): void {
    this.followConnections();
    for (let part = this.nextPart(names); part.length > 0; part = this.nextPart(names)) {
      for (const [node, receiver] of this.receivers) this.send(node, receiver, part);
    }
  }

  /** Counts are read when they are sent. So changes may come between the parts of a table. */
  private continueTable(node: number, receiver: Receiver): void {
    const part = this.nextPart(receiver.rest!);
    if (part.length === 0) receiver.rest = undefined;
    if (part.length > 0 || receiver.lastNumber === 0) this.send(node, receiver, part);
  }

  private nextPart(names: Iterator<Name>): SubscriptionCount[] {
    const part: SubscriptionCount[] = [];
    for (let bytes = 0; bytes < MESSAGE_BYTES;) {
      const next = names.next();
      if (next.done === true) break;
      const [kind, name] = next.value;
      part.push({ kind, name, count: this.subscriptions.subscribersOf(kind, name) });
      bytes += name.length + ENTRY_BYTES;
    }
    return part;
  }

  private send(node: number, receiver: Receiver, counts: readonly SubscriptionCount[]): void {
    this.broadcasts.tell(node, {
      kind: "subscriptions",
      node: this.self,
      number: ++receiver.lastNumber,
      table: receiver.name,
      counts,
    });
  }
}
