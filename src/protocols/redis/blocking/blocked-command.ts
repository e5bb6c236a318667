// A command that waits for data in its keys, on the node to which its client is connected. That node alone decides when the
// wait ends in vain: by a timeout, by CLIENT UNBLOCK, or because the client has left.
//
//   this node leads        the command is registered in the evaluator's KeyWaits, and runs again when a key has data
//   another node leads     the leader registers an invitation (kv/key-events/invitation.ts). When that arrives, the command is sent again
//   leadership is lost     the command runs again, wherever the leader is then, with the time that is left
//
// A client is told that it has waited in vain only if its keys were certainly empty at some moment. Example: list l has an
// element. A DEL is evaluated, and BLPOP l 0.1 finds nothing. Then the leader loses its leadership, and with it the DEL. So l was
// never empty, and BLPOP must run again although its time is over. What the command itself has written must be committed, too.
import type { ByteString } from "../../../base/primitives/index";
import { isReleased } from "../../../database/kv/index";
import type { AwaitedBatch, Evaluator, KeyWaiter } from "../../../database/kv/index";
import type { KeyWait } from "./key-wait";
import type { Client } from "../path/client";

/** Timers count in 31 bits, so longer times are waited for in several steps. */
const LONGEST_DELAY_MS = 2 ** 30;

/** Asks others for data. `answered` is called on a later turn. The result ends the question. */
export type Ask = (answered: (readyKey?: ByteString) => void) => () => void;

export class BlockedCommand implements KeyWaiter {
  readonly database: number;
  keys: readonly ByteString[] = [];
  type = 0;
  consumerGroup: ByteString | undefined;
  sinceMs = 0;
  readonly isInvited = false;
  readonly holdsOthersBack = false;
  /** Why the wait should end without data. */
  private reason: "timeout" | "error" | undefined;
  /** The keys had no data at some moment since the command last wrote, and nothing can change that any more. */
  private hasFoundNothing = false;
  /** How many of its runs on this node have written. */
  private writes = 0;
  private readonly endMs: number;
  private cancelTimer: (() => void) | undefined;
  private cancelPoll: (() => void) | undefined;
  private resume: (() => void) | undefined;
  /** The evaluator of the group to which the keys belong. */
  private waitsAt: Evaluator | undefined;
  /** Set while others are asked for data, and have not answered. They must not keep data for this client any longer. */
  private stopAsking: (() => void) | undefined;

  constructor(
    private readonly client: Client,
    timeoutMs: number,
  ) {
    this.database = client.database;
    const endMs = timeoutMs === 0 ? Infinity : client.server.clock.monotonicMs() + timeoutMs;
    this.endMs = Math.min(endMs, client.waitsUntilMs);
    this.watchTheTime();
    client.unblock = (withError) => this.giveUp(withError ? "error" : "timeout");
  }

  /** Nothing runs for this command at present, neither here nor on the leader. */
  get isWaiting(): boolean {
    return this.resume !== undefined;
  }

  /** The wait should end, by its timeout or by CLIENT UNBLOCK. */
  get hasEnded(): boolean {
    return this.reason !== undefined;
  }

  get hasWritten(): boolean {
    return this.writes > 0;
  }

  get hasTimedOut(): boolean {
    return this.reason === "timeout" && this.client.server.clock.monotonicMs() >= this.endMs;
  }

  /** Why the client gets no data. Undefined if the command has to run again. */
  get over(): "timeout" | "error" | undefined {
    return this.hasFoundNothing || this.reason === "error" ? this.reason : undefined;
  }

  /** The command has written in its latest run. What earlier runs have found no longer lets the wait end. */
  wrote(): void {
    this.writes++;
    this.hasFoundNothing = false;
  }

  /** The command has found nothing. This is certain when `batch` is committed. */
  foundNothing(batch?: AwaitedBatch): void {
    if (this.hasFoundNothing) return;
    if (batch === undefined || isReleased(batch)) {
      this.hasFoundNothing = true;
      return;
    }
    const { writes } = this;
    const released = (): void => {
      if (writes !== this.writes) return;
      this.hasFoundNothing = true;
      if (this.hasEnded) this.client.server.scheduler.atTurnEnd("evaluate", () => this.wake());
    };
    // `leadershipLost` lets the command run again.
    batch.source.waitFor(batch.sequence, { released, lost: () => undefined });
  }

  /** Calls `resume` when a key has data, or when `over` is set. Keeps its place if it was waiting before. */
  waitHere({ keys, type, consumerGroup }: KeyWait, resume: () => void): void {
    const { evaluator, readyKey } = this.client;
    this.resume = resume;
    this.client.runsAgain = false;
    this.client.readyKey = undefined;
    if (evaluator.keyWaits.has(this)) return;
    this.keys = keys;
    this.type = type;
    this.consumerGroup = consumerGroup;
    // After a change of leadership, the client returns to its place.
    if (this.sinceMs === 0) this.sinceMs = evaluator.hlc.nowMs();
    this.waitsAt?.keyWaits.delete(this);
    this.waitsAt = evaluator;
    evaluator.awaitKeys(this);
    // An earlier leader has invited the client, so the command has looked at only one key.
    if (readyKey !== undefined && keys.length > 1) evaluator.keyWaits.lookAgain(this);
  }

  /** Calls `resume` when `ask` has its answer, or when `over` is set. */
  waitElsewhere(ask: Ask, resume: () => void): void {
    this.resume = resume;
    this.client.runsAgain = false;
    this.stopAsking = ask((readyKey) => {
      this.stopAsking = undefined;
      if (this.resume !== resume) return;
      this.client.readyKey = readyKey;
      this.wake();
    });
  }

  /** Lets the command run again at this interval, whenever it is waiting then. */
  pollEvery(intervalMs: number): void {
    this.cancelPoll = this.client.server.scheduler.after(intervalMs, () => {
      this.pollEvery(intervalMs);
      this.runAgain();
    });
  }

  private runAgain(): void {
    if (!this.isWaiting) return;
    this.stopAsking?.();
    this.stopAsking = undefined;
    this.wake();
  }

  keyIsReady(userKey: ByteString): void {
    const { client } = this;
    // If the command is already running for another key, either one may have data. So it has to look at all of them.
    client.readyKey = this.isWaiting || client.readyKey === userKey ? userKey : undefined;
    this.wake();
  }

  leadershipLost(): void {
    this.client.server.scheduler.atTurnEnd("evaluate", () => this.wake());
  }

  end(): void {
    this.resume = undefined;
    this.cancelTimer?.();
    this.cancelPoll?.();
    const { client, stopAsking } = this;
    client.unblock = undefined;
    client.readyKey = undefined;
    client.runsAgain = false;
    client.hasWaited = false;
    client.isWaitCertain = false;
    this.waitsAt?.keyWaits.delete(this);
    stopAsking?.();
  }

  private giveUp(reason: "timeout" | "error"): void {
    this.reason ??= reason;
    if (this.over !== undefined) this.wake();
    // A pop over several groups has seen each key empty, but not all at one moment.
    else if (this.stopAsking !== undefined) this.runAgain();
  }

  private wake(): void {
    const { client, resume } = this;
    // The command is running already, or has ended. In that case the client's state belongs to its next command.
    if (resume === undefined) return;
    this.resume = undefined;
    client.runsAgain = true;
    // If leadership was lost, the stream that the command has seen may never have existed.
    client.hasWaited ||= this.hasFoundNothing || client.readyKey !== undefined;
    client.isWaitCertain ||= this.hasFoundNothing;
    resume();
  }

  private watchTheTime(): void {
    if (this.endMs === Infinity) return;
    const { clock, scheduler } = this.client.server;
    const leftMs = Math.max(0, this.endMs - clock.monotonicMs());
    this.cancelTimer = scheduler.after(Math.min(leftMs, LONGEST_DELAY_MS), () => {
      if (clock.monotonicMs() >= this.endMs) this.giveUp("timeout");
      else this.watchTheTime();
    });
  }
}
