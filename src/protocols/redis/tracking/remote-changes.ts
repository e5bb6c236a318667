// Follows the changed keys of groups whose log this node does not have, through a feed on each leader (change-feeds.ts).
//
//   no feed ──the leader has opened one──▶ following ──an answer is missing, or the leader has changed──▶ no feed
//
// Changes may be missed while a group has no feed. So all copies count as outdated when that time begins, while it lasts, and when it ends.
import type { Scheduler } from "../../../base/primitives/index";
import { PeerStream } from "../../../database/dispatch/index";
import type { Forwarder, StreamPart } from "../../../database/dispatch/index";
import { hasUsableReplica } from "../../../database/kv/index";
import type { KeyChangeListener, Placement, Site } from "../../../database/kv/index";
import { CHANGE_SERVICE, HEARTBEAT_MS } from "./change-feeds";
import type { ChangesAnswer, ChangesRequest } from "./change-feeds";

/** A new leader is an event. A replica that ceases to be usable is not, and neither is a key that a client reads while a feed is missing. */
const REVIEW_MS = 100;
const SILENCE_MS = 4 * HEARTBEAT_MS;
/** The first client that turns tracking on waits this long for the feeds. Otherwise their opening would outdate its first copies. */
const OPENING_MS = 1000;

export interface ChangeFollower extends KeyChangeListener {
  readonly clientCount: number;
  readonly keyCount: number;
}

export interface RemoteChangesOptions {
  readonly placement: Placement;
  readonly forwarder: Forwarder;
  readonly scheduler: Scheduler;
  readonly follower: ChangeFollower;
}

interface Subscription {
  readonly stream: PeerStream<ChangesRequest, ChangesAnswer>;
  isOpen: boolean;
}

export class RemoteChanges {
  private readonly subscriptions = new Map<Site, Subscription>();
  private readonly waiters = new Set<() => void>();
  private cancelReview: (() => void) | undefined;

  constructor(private readonly options: RemoteChangesOptions) {}

  /** Every group without a usable replica has its feed. */
  get areOpen(): boolean {
    return this.wanted.every((site) => this.subscriptions.get(site)?.isOpen === true);
  }

  /** Follows the groups from now on, until no client tracks keys. */
  start(): void {
    if (this.cancelReview === undefined) this.review();
  }

  /** Starts, and calls `resume` on a later turn: when the feeds are open, or after `OPENING_MS`. */
  whenOpen(resume: () => void): void {
    const end = (): void => {
      cancel();
      this.waiters.delete(end);
      resume();
    };
    const cancel = this.options.scheduler.after(OPENING_MS, end);
    this.waiters.add(end);
    this.start();
  }

  stop(): void {
    this.cancelReview?.();
    this.cancelReview = undefined;
    this.subscriptions.clear();
  }

  private get wanted(): readonly Site[] {
    const { placement, forwarder } = this.options;
    return placement.all.filter((site) => !hasUsableReplica(placement, site, forwarder.nodeId));
  }

  private review(): void {
    const { follower, forwarder } = this.options;
    this.cancelReview = forwarder.changes.next(
      () => (follower.clientCount + this.waiters.size === 0 ? this.stop() : this.review()),
      REVIEW_MS,
    );
    const { wanted, subscriptions } = this;
    for (const [site, { stream }] of subscriptions)
      if (!wanted.includes(site) || site.leader !== stream.node) stream.cancel();
    if (follower.keyCount > 0 && !this.areOpen) this.outdateAll();
    for (const site of wanted) {
      if (subscriptions.has(site) || forwarder.targetOf(site.leader) === undefined) continue;
      const subscription = {
        stream: new PeerStream(forwarder.calls, CHANGE_SERVICE, site.leader),
        isOpen: false,
      };
      subscriptions.set(site, subscription);
      this.ask(site, subscription);
    }
  }

  private ask(site: Site, subscription: Subscription): void {
    const { stream, isOpen } = subscription;
    const head = { group: site.group, feed: stream.number, opens: !isOpen };
    stream.pull({ head, strings: [] }, { timeoutMs: SILENCE_MS }, (part) => {
      if (this.subscriptions.get(site) === subscription) this.take(site, subscription, part);
    });
  }

  private take(site: Site, subscription: Subscription, part: StreamPart<ChangesAnswer> | undefined): void {
    const { follower } = this.options;
    const wasOpen = subscription.isOpen;
    subscription.isOpen = part !== undefined;
    if (subscription.isOpen !== wasOpen) this.outdateAll();
    if (part === undefined) return void this.subscriptions.delete(site);
    const { head, strings } = part;
    this.ask(site, subscription);
    if (head.all) follower.allChanged(strings[0] || undefined);
    for (let at = head.all ? 1 : 0; at < strings.length; at += 2)
      follower.changed(strings[at]!, strings[at + 1] || undefined);
    follower.told();
    if (this.waiters.size > 0 && this.areOpen) for (const end of [...this.waiters]) end();
  }

  private outdateAll(): void {
    this.options.follower.allChanged(undefined);
  }
}
