// Passes the changed keys of this node's replicas to its own tracking, and to nodes without a replica (remote-changes.ts).
//
// Such a node opens a *feed* on the group's leader, and always has one request under way. The answer comes when keys have changed, or
// after `HEARTBEAT_MS`. So the reader sets the pace, and a reader that is gone costs one bounded list until its feed expires.
import type { ByteString, Scheduler } from "../../../base/primitives/index";
import type { CallHandler, StreamPart } from "../../../database/dispatch/index";
import { OpenStreams, streamService } from "../../../database/dispatch/index";
import type { Evaluator, KeyChangeListener, Placement } from "../../../database/kv/index";

/** ../README.md describes the bytes of the requests. */
export const CHANGE_SERVICE = streamService<ChangesRequest, ChangesAnswer>("changes");
export const HEARTBEAT_MS = 500;
const EXPIRY_MS = 10 * HEARTBEAT_MS;
/** Beyond this, the reader hears that all keys may have changed. */
const MAX_BYTES = 1024 * 1024;
const BYTES_PER_CHANGE = 16;

export interface ChangesRequest {
  readonly group: number;
  /** The reader's number for the feed. */
  readonly feed: number;
  /** This request is answered at once. Every later change is told. */
  readonly opens: boolean;
}

/**
 * Strings follow: each changed key and its author, which may be empty.
 * With `all`, the first string comes before these: the transaction that has changed all keys, if it is known.
 */
export type ChangesAnswer = { readonly all: boolean };

type Answer = (head: ChangesAnswer | null, strings?: readonly ByteString[]) => void;

class KeySubscription implements KeyChangeListener {
  private strings: ByteString[] = [];
  private bytes = 0;
  private all = false;
  private waiting: Answer | undefined;
  private cancelTimer = (): void => undefined;

  constructor(
    readonly evaluator: Evaluator,
    private readonly scheduler: Scheduler,
    private readonly expired: () => void,
  ) {}

  ask(answer: Answer): void {
    this.end();
    this.waiting = answer;
    this.cancelTimer = this.scheduler.after(HEARTBEAT_MS, () =>
      this.evaluator.leads ? this.send() : this.expired(),
    );
    this.told();
  }

  changed(userKey: ByteString, author = ""): void {
    this.strings.push(userKey, author);
    this.bytes += userKey.length + BYTES_PER_CHANGE;
    if (this.bytes > MAX_BYTES) this.allChanged(undefined);
  }

  allChanged(transaction: ByteString | undefined): void {
    // The reader ignores a transaction that it knows from another group. So it is named only if it hides no other change.
    this.strings = [this.strings.length === 0 ? (transaction ?? "") : ""];
    this.bytes = 0;
    this.all = true;
  }

  told(): void {
    if (this.strings.length > 0) this.send();
  }

  end(): void {
    this.cancelTimer();
    this.waiting?.(null);
    this.waiting = undefined;
  }

  private send(): void {
    const { waiting, all, strings } = this;
    if (waiting === undefined) return;
    this.cancelTimer();
    [this.waiting, this.all, this.strings, this.bytes] = [undefined, false, [], 0];
    waiting({ all }, strings);
  }
}

/** The listeners of one replica. */
class Listeners implements KeyChangeListener {
  readonly all = new Set<KeyChangeListener>();

  changed(userKey: ByteString, author: ByteString | undefined): void {
    for (const listener of this.all) listener.changed(userKey, author);
  }

  allChanged(transaction: ByteString | undefined): void {
    for (const listener of this.all) listener.allChanged(transaction);
  }

  told(): void {
    for (const listener of this.all) listener.told();
  }
}

export class ChangeFeeds {
  readonly feeds: OpenStreams<KeySubscription>;
  private readonly listeners = new WeakMap<Evaluator, Listeners>();

  constructor(
    private readonly placement: Placement,
    private readonly scheduler: Scheduler,
  ) {
    this.feeds = new OpenStreams(scheduler, EXPIRY_MS, (feed) => {
      feed.end();
      this.listen(feed.evaluator, feed, false);
    });
  }

  /** A replica looks for changes only while it has a listener. */
  listen(evaluator: Evaluator, listener: KeyChangeListener, isWanted: boolean): void {
    const listeners = this.listeners.get(evaluator) ?? new Listeners();
    this.listeners.set(evaluator, listeners);
    const hadAny = listeners.all.size > 0;
    if (isWanted) listeners.all.add(listener);
    else listeners.all.delete(listener);
    if (hadAny !== listeners.all.size > 0)
      evaluator.leadership.listenToChanges(hadAny ? undefined : listeners);
  }

  readonly serve: CallHandler<StreamPart<ChangesRequest>, StreamPart<ChangesAnswer | null>> = (
    request,
    done,
    caller,
  ) => {
    const { group, feed: number, opens } = request.head;
    const answer: Answer = (head, strings = []) => done({ head, strings });
    const name = this.feeds.nameOf(caller, number);
    const evaluator = this.placement.all.find((site) => site.group === group)?.evaluator;
    const feed = this.feeds.get(name);
    if (evaluator?.leads === true && feed?.evaluator === evaluator) {
      this.feeds.keep(name, feed);
      return feed.ask(answer);
    }
    this.feeds.close(name);
    if (evaluator?.leads !== true || !opens) return answer(null);
    const opened = new KeySubscription(evaluator, this.scheduler, () => this.feeds.close(name));
    this.feeds.keep(name, opened);
    this.listen(evaluator, opened, true);
    answer({ all: false });
  };
}
