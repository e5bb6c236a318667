// A client that caches what it has read, and wants to know when that changes.
import { RingQueue } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";

/** A connection, as far as tracking concerns it. */
export interface TrackingConnection {
  readonly id: number;
  readonly protocol: 2 | 3;
  readonly isSubscribed: boolean;
  /** READONLY: the client reads what its own node has applied. */
  readonly acceptsStaleReads: boolean;
  tracking: TrackedClient | undefined;
  author: ByteString | undefined;
  /** The output that waits for the client. */
  readonly replies: { isOver(limitBytes: number): boolean };
  /** Sends a message behind all replies that were written. */
  push(bytes: Buffer): void;
}

export interface TrackingMode {
  /** BCAST: the client hears of all changed keys with its prefixes, not of those that it has read. */
  readonly broadcasts: boolean;
  /** OPTIN: only reads behind CLIENT CACHING YES count. */
  readonly optsIn: boolean;
  /** OPTOUT: reads behind CLIENT CACHING NO do not count. */
  readonly optsOut: boolean;
  /** NOLOOP: the client does not hear of its own changes. */
  readonly skipsOwn: boolean;
  /** The connection that gets the messages. 0 for the client's own. */
  readonly redirect: number;
}

/** The keys that have changed. null if all may have. */
export type Outdated = readonly ByteString[] | null;

interface LateMessage {
  /** It follows this reply. */
  readonly behind: number;
  readonly keys: Outdated;
}

/** More messages than this do not wait for replies. Then all copies count as outdated. */
const MAX_LATE_MESSAGES = 10_000;

export class TrackedClient {
  mode: TrackingMode;
  prefixes: readonly ByteString[] = [];
  prefixesBytes = 0;
  isOn = true;
  /** CLIENT CACHING was given for the next command. */
  hasCachingChoice = false;
  /** The connection that should get the messages has ended. */
  isRedirectBroken = false;
  /** If the last command is a script: those of its keys that the client had not read before. */
  keysOfScript: readonly ByteString[] = [];
  /** The numbers of commands that read data: those that have begun, and those that have their reply. */
  private begun = 0;
  private answered = 0;
  private readonly late = new RingQueue<LateMessage>(2);

  constructor(
    readonly connection: TrackingConnection,
    mode: TrackingMode,
    private readonly deliver: (client: TrackedClient, keys: Outdated) => void,
  ) {
    this.mode = mode;
  }

  begin(): void {
    this.begun++;
  }

  /** A command has its reply. */
  end(): void {
    if (this.answered < this.begun) this.answered++;
    if (this.late.length > 0) this.sendLate();
  }

  /** The commands under way have not run. They will begin again. */
  takenBack(): void {
    this.answered = this.begun;
    this.sendLate();
  }

  /**
   * Tells the client that its copies are outdated. While it waits for replies, the message must follow them: they may still
   * show the old values, and the client would keep those.
   */
  tell(keys: Outdated): void {
    if (this.answered === this.begun && this.late.length === 0) this.deliver(this, keys);
    else {
      const isFull = this.late.length >= MAX_LATE_MESSAGES;
      if (isFull) this.late.clear();
      this.late.push({ behind: this.begun, keys: isFull ? null : keys });
    }
  }

  private sendLate(): void {
    for (
      let next = this.late.peek();
      next !== undefined && next.behind <= this.answered;
      next = this.late.peek()
    ) {
      this.late.shift();
      this.deliver(this, next.keys);
    }
  }
}
