// Sends published messages to their subscribers. A client gets one copy for each subscription that matches.
//
// `awaited` is the batch that must be committed before the message may be seen. Each receiver's reply stream holds the
// message until then, in its place between the replies.
import type { ByteString } from "../../../base/primitives/index";
import type { Broadcasts } from "../../../database/facade/index";
import type { AwaitedBatch } from "../../../database/kv/index";
import { Message } from "./message";
import type { Payload } from "./message";
import type { Subscriptions } from "./subscriptions";

/** A client that receives messages. */
export interface Receiver {
  readonly protocol: 2 | 3;
  push(bytes: Buffer, awaited?: AwaitedBatch): void;
}

export class Publisher<Subscriber extends Receiver> {
  private readonly subscriptions: Subscriptions<Subscriber>;
  private readonly broadcasts: Pick<Broadcasts, "areWanted" | "send">;

  constructor(subscriptions: Subscriptions<Subscriber>, broadcasts: Pick<Broadcasts, "areWanted" | "send">) {
    this.subscriptions = subscriptions;
    this.broadcasts = broadcasts;
  }

  /** False if nobody can receive a message. */
  get hasReceivers(): boolean {
    return !this.subscriptions.isEmpty || this.broadcasts.areWanted;
  }

  /** The number of copies that this node would send if a message was published now. */
  countReceivers(kind: "channel" | "shard", channel: ByteString): number {
    let count = this.subscriptions.of(kind, channel).size;
    if (kind === "channel")
      this.subscriptions.matching(channel, (_, subscribers) => {
        count += subscribers.size;
      });
    return count;
  }

  /** Sends a message to the subscribers of all nodes. */
  publish(kind: "channel" | "shard", channel: ByteString, payload: Payload, awaited?: AwaitedBatch): void {
    this.deliver(kind, channel, payload, awaited);
    this.broadcasts.send({ kind: "published", to: kind, channel, payload }, awaited);
  }

  /** Sends a message to the subscribers of this node. */
  deliver(kind: "channel" | "shard", channel: ByteString, payload: Payload, awaited?: AwaitedBatch): void {
    const { subscriptions } = this;
    const direct = subscriptions.of(kind, channel);
    if (direct.size > 0) {
      const message =
        kind === "channel" ? Message.toChannel(channel, payload) : Message.toShard(channel, payload);
      send(message, direct, awaited);
    }
    if (kind === "shard") return;
    subscriptions.matching(channel, (pattern, subscribers) =>
      send(Message.toPattern(pattern, channel, payload), subscribers, awaited),
    );
  }
}

function send(message: Message, to: ReadonlySet<Receiver>, awaited?: AwaitedBatch): void {
  for (const receiver of to) receiver.push(message.bytes(receiver.protocol), awaited);
}
