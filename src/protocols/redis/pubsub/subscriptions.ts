// The subscriptions of all clients of this node, found by channel and by subscriber. Nothing is assumed about
// subscribers except that they are distinct objects. Pure.
import type { ByteString } from "../../../base/primitives/index";
import type { SubscriptionKind } from "../../../database/facade/index";
import { LONG_NAME_BYTES } from "../long-name-limit";
import { PatternIndex } from "./pattern-index";

/** Shard channels have their own names: SPUBLISH to `a` does not reach a client that used SUBSCRIBE for `a`. */
interface OfSubscriber {
  readonly channel: Set<ByteString>;
  readonly pattern: Set<ByteString>;
  readonly shard: Set<ByteString>;
  bytes: number;
}

/** The memory of a subscription besides its name, if it is the only one to that name. */
const SUBSCRIPTION_BYTES = 400;

const KINDS = ["channel", "pattern", "shard"] as const;
const NOTHING: ReadonlySet<never> = new Set<never>();

export class Subscriptions<Subscriber> {
  private readonly channels = new Map<ByteString, Set<Subscriber>>();
  private readonly shards = new Map<ByteString, Set<Subscriber>>();
  private readonly patterns = new PatternIndex<Subscriber>();
  private readonly subscribers = new Map<Subscriber, OfSubscriber>();

  /** The number of different long names. */
  longNames = 0;

  /** Hears of each name whose number of subscribers has changed. */
  onChange: ((kind: SubscriptionKind, name: ByteString) => void) | undefined;

  get isEmpty(): boolean {
    return this.subscribers.size === 0;
  }

  get subscriberCount(): number {
    return this.subscribers.size;
  }

  get patternCount(): number {
    return this.patterns.size;
  }

  get searchingPatterns(): number {
    return this.patterns.searching;
  }

  namesOfKind(kind: SubscriptionKind): IterableIterator<ByteString> {
    return kind === "pattern" ? this.patterns.patterns : this.byName(kind).keys();
  }

  /** All names with subscribers. Subscriptions may change during the iteration. */
  *names(): Generator<readonly [SubscriptionKind, ByteString]> {
    for (const kind of KINDS) for (const name of this.namesOfKind(kind)) yield [kind, name];
  }

  subscribersOf(kind: SubscriptionKind, name: ByteString): number {
    return kind === "pattern" ? this.patterns.subscribersOf(name) : this.of(kind, name).size;
  }

  channelCount(kind: "channel" | "shard"): number {
    return this.byName(kind).size;
  }

  /** Clients subscribed to exactly this channel, not through a pattern. */
  of(kind: "channel" | "shard", channel: ByteString): ReadonlySet<Subscriber> {
    return this.byName(kind).get(channel) ?? NOTHING;
  }

  matching(
    channel: ByteString,
    found: (pattern: ByteString, subscribers: ReadonlySet<Subscriber>) => void,
  ): void {
    if (this.patterns.size > 0) this.patterns.match(channel, found);
  }

  /** Returns false if the subscription existed already. */
  add(kind: SubscriptionKind, name: ByteString, subscriber: Subscriber): boolean {
    let own = this.subscribers.get(subscriber);
    if (own === undefined) {
      own = { channel: new Set(), pattern: new Set(), shard: new Set(), bytes: 0 };
      this.subscribers.set(subscriber, own);
    }
    if (own[kind].has(name)) return false;
    own[kind].add(name);
    own.bytes += SUBSCRIPTION_BYTES + name.length;
    if (name.length >= LONG_NAME_BYTES && this.subscribersOf(kind, name) === 0) this.longNames++;
    this.onChange?.(kind, name);
    if (kind === "pattern") {
      this.patterns.add(name, subscriber);
      return true;
    }
    const all = this.byName(kind);
    const present = all.get(name);
    if (present === undefined) all.set(name, new Set([subscriber]));
    else present.add(subscriber);
    return true;
  }

  /** Returns false if there was no such subscription. */
  remove(kind: SubscriptionKind, name: ByteString, subscriber: Subscriber): boolean {
    const own = this.subscribers.get(subscriber);
    if (own?.[kind].delete(name) !== true) return false;
    own.bytes -= SUBSCRIPTION_BYTES + name.length;
    if (name.length >= LONG_NAME_BYTES && this.subscribersOf(kind, name) === 1) this.longNames--;
    this.onChange?.(kind, name);
    if (own.channel.size + own.pattern.size + own.shard.size === 0) this.subscribers.delete(subscriber);
    if (kind === "pattern") {
      this.patterns.remove(name, subscriber);
      return true;
    }
    const all = this.byName(kind);
    const present = all.get(name);
    present?.delete(subscriber);
    if (present?.size === 0) all.delete(name);
    return true;
  }

  removeAll(subscriber: Subscriber): void {
    for (const kind of KINDS) {
      for (const name of this.namesOf(kind, subscriber)) this.remove(kind, name, subscriber);
    }
  }

  /** A client's subscriptions, oldest first. */
  namesOf(kind: SubscriptionKind, subscriber: Subscriber): readonly ByteString[] {
    return [...(this.subscribers.get(subscriber)?.[kind] ?? [])];
  }

  countOf(kind: SubscriptionKind, subscriber: Subscriber): number {
    return this.subscribers.get(subscriber)?.[kind].size ?? 0;
  }

  /** The approximate memory of a client's subscriptions. */
  bytesOf(subscriber: Subscriber): number {
    return this.subscribers.get(subscriber)?.bytes ?? 0;
  }

  has(subscriber: Subscriber): boolean {
    return this.subscribers.has(subscriber);
  }

  private byName(kind: "channel" | "shard"): Map<ByteString, Set<Subscriber>> {
    return kind === "channel" ? this.channels : this.shards;
  }
}
