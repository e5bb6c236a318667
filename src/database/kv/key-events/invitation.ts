// The place of a client of another node among those who wait for data (key-waits.ts). The client cannot take its data at once, because
// its node has to send the command again. So it is *invited*, and one element is left to it.
//
//   client's node                            leader
//   BLPOP k 0                            →   finds nothing, and registers the client
//   blocks the client                    ←   NOTHING 0
//   AWAIT                                →   answers when k has data: the client is invited
//   BLPOP k 0                            ←   k
//                                        →   replies with the element
//
// AWAIT has no effects. So if the leader dies during the wait, the client's node knows that its client has taken nothing, and
// can ask the next leader. If the client's node has died, the invitation lapses, and the next client gets the element. A dead node
// may have thousands of clients in the queue. So each lapse invites two more of them, and they lapse together.
//
// Commands over several groups wait in the same way, with other messages (transactions/group/data-waits.ts).
import type { ByteString, Scheduler } from "../../../base/primitives/index";
import { ValueType } from "../../../storage/engine/index";
import type { Evaluator } from "../evaluator";
import type { KeyWaiter } from "./key-waits";

/** An invited client has this long to come for its data. */
const LAPSES_AFTER_MS = 100;
const INVITED_BY_A_LAPSE = 2;
/** The question for data is answered at the latest after this time. So nothing remains of a node that has died. */
const LONGEST_AWAIT_MS = 30_000;

export type AwaitedKeys = Pick<KeyWaiter, "database" | "keys" | "type" | "consumerGroup" | "sinceMs">;

export class Invitation implements KeyWaiter {
  readonly database: number;
  readonly keys: readonly ByteString[];
  readonly type: number;
  readonly consumerGroup: ByteString | undefined;
  readonly sinceMs: number;
  isInvited = false;
  /** The key for which the client is invited. Undefined if its command must look at all of its keys. */
  readyKey: ByteString | undefined;
  private answer: ((readyKey: ByteString | undefined) => void) | undefined;
  private cancelTimer: (() => void) | undefined;

  constructor(
    private readonly evaluator: Evaluator,
    private readonly scheduler: Scheduler,
    /** The node of the client. */
    private readonly node: number | undefined,
    { database, keys, type, consumerGroup, sinceMs }: AwaitedKeys,
    readonly holdsOthersBack = false,
  ) {
    this.database = database;
    this.keys = keys;
    this.type = type;
    this.consumerGroup = consumerGroup;
    this.sinceMs = sinceMs;
    evaluator.awaitKeys(this);
  }

  /** Whether the client still has its place and waits for the same keys again. */
  serves(evaluator: Evaluator, { database, keys, type, consumerGroup }: AwaitedKeys): boolean {
    const isSame = type === this.type && database === this.database && keys.join() === this.keys.join();
    return (
      isSame &&
      consumerGroup === this.consumerGroup &&
      evaluator === this.evaluator &&
      evaluator.keyWaits.has(this)
    );
  }

  /** An invited client counts as waiting, because its command does not run yet. */
  get isWaiting(): boolean {
    return true;
  }

  /** The client has come, and found nothing. It keeps its place. */
  renew(): void {
    this.isInvited = false;
    this.readyKey = undefined;
    this.cancelTimer?.();
  }

  /**
   * The client's node asks for data. Calls `answer` with the key that has some, on a later turn. Without a key, there may be data or not.
   */
  whenInvited(answer: (readyKey: ByteString | undefined) => void): void {
    this.answer = answer;
    // This node may have lost its leadership while the question was on its way.
    if (this.evaluator.keyWaits.has(this)) this.startTimer(LONGEST_AWAIT_MS, () => this.tell());
    else this.leadershipLost();
  }

  keyIsReady(userKey: ByteString): void {
    this.isInvited = true;
    this.startTimer(LAPSES_AFTER_MS, () => this.lapse(userKey));
    // Only the command can tell whether its other streams have got new entries meanwhile.
    this.readyKey = this.type === ValueType.stream && this.keys.length > 1 ? undefined : userKey;
    this.tell(userKey);
  }

  leadershipLost(): void {
    this.scheduler.atTurnEnd("evaluate", () => this.tell());
  }

  /** The client has taken its data, or will not come. */
  end(): void {
    this.tell();
    this.cancelTimer?.();
    const { keyWaits } = this.evaluator;
    if (!this.isInvited) return keyWaits.delete(this);
    keyWaits.declined(this);
    // An evaluation may be under way now.
    this.evaluator.serveWaitersSoon();
  }

  private lapse(userKey: ByteString): void {
    let left = INVITED_BY_A_LAPSE;
    for (const next of this.evaluator.keyWaits.rivalsOf(this, userKey)) {
      if (next.isInvited) continue;
      if (left-- === 0 || !(next instanceof Invitation) || next.node !== this.node) break;
      next.keyIsReady(userKey);
    }
    this.end();
  }

  private tell(readyKey?: ByteString): void {
    const { answer } = this;
    this.answer = undefined;
    answer?.(readyKey);
  }

  private startTimer(delayMs: number, run: () => void): void {
    this.cancelTimer?.();
    this.cancelTimer = this.scheduler.after(delayMs, run);
  }
}
