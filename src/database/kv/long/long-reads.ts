// Long reads take several turns: KEYS of 5 million keys, a GET of 300 MB. Each reads from a pinned view, so it delays
// no other command. It sends its reply in parts, as fast as the client takes them, so the whole reply is never in
// memory.
//
// A reply that leaves out an expired key depends on the time. That time is logged before any part of the reply is sent.
// Otherwise a later leader with a slower clock could show the key again. Every entry carries a clock value, so while
// others write, the time is usually logged already. Then the read need not wait for a long write under way.
import { reached } from "../../../base/primitives/index";
import type { Clock, Scheduler } from "../../../base/primitives/index";
import type { RowStorage } from "../../../storage/engine/index";
import { effectsNotProposed } from "../batches/batch";
import type { ReleaseWaiter } from "../batches/release";
import { OwnedView } from "./owned-view";
import { PinnedReader } from "./pinned-reader";
import type { PinnedView } from "./pinned-view";
import type { PinnedViews } from "./pinned-views";
import type { Announcement } from "../reader";
import { StepRunner } from "./step-runner";
import type { StepScope } from "./step-runner";
import type { Steps } from "../steps";

/** The client of a long read, as its adapter sees it. */
export interface LongReadClient {
  readonly hasLeft: boolean;
  /** Sends the part of the reply that has been written. `next` runs when the client keeps up, or has left. */
  sendPart(next: () => void): void;
  announce(announcement: Announcement): void;
}

/** For a read that writes no reply. */
export const NO_CLIENT: LongReadClient = {
  hasLeft: false,
  sendPart: (next) => next(),
  announce: () => undefined,
};

/** The part of the evaluator that long reads use. */
export interface LongReadScope {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly storage: Pick<RowStorage, "hasFailed">;
  readonly available: boolean;
  readonly busy: boolean;
  readonly releasedSequence: number;
  /** No later leader judges expiry at an earlier time. */
  readonly committedClockMs: number;
  readonly views: Pick<PinnedViews, "pin" | "pinApplied">;
  whenIdle(resume: () => void): void;
  waitFor(sequence: number, waiter: ReleaseWaiter): void;
  /** Logs the present time. Returns the same as `finish`. */
  logTime(): number;
}

export class LongReads {
  constructor(private readonly evaluator: LongReadScope) {}

  /**
   * Runs a read over several turns. `done` receives the sequence that the reply waits for.
   *
   * A stale read sees the data that this node has applied, whether or not it leads. Its reply may be older than earlier
   * replies, even to the same client, and waits for nothing.
   */
  run(
    client: LongReadClient,
    start: (reader: PinnedReader) => Steps,
    done: (sequence: number) => void,
    isStale = false,
  ): LongRead {
    const read = new LongRead(this.evaluator, client, isStale, done);
    read.start(start);
    return read;
  }
}

export class LongRead implements StepScope {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  private reader: PinnedReader | undefined;
  private runner: StepRunner | undefined;
  private timeIsLogged = false;
  private isReleased = false;

  constructor(
    private readonly evaluator: LongReadScope,
    private readonly client: LongReadClient,
    /** It asks for no leadership, and logs no time, because the reply promises nothing about later ones. */
    private readonly isStale: boolean,
    /** Receives 0 when the reply is complete, or `effectsNotProposed`. */
    private readonly done: (sequence: number) => void,
  ) {
    this.clock = evaluator.clock;
    this.scheduler = evaluator.scheduler;
  }

  start(steps: (reader: PinnedReader) => Steps): void {
    const { client, evaluator } = this;
    const pinned = (view: PinnedView | undefined): void => {
      if (view === undefined) return this.done(effectsNotProposed);
      const reader = new PinnedReader(new OwnedView(view), (announcement) => client.announce(announcement));
      this.reader = reader;
      reached("a long read has its view");
      if (client.hasLeft) return this.ended();
      this.runner = new StepRunner(this, steps(reader));
      this.runner.advance();
    };
    if (this.isStale) pinned(evaluator.storage.hasFailed === true ? undefined : evaluator.views.pinApplied());
    else evaluator.views.pin(pinned);
  }

  /** The client has left. Counts under way answer immediately, and the read ends at its next step. */
  cancel(): void {
    this.reader?.view.cancel();
  }

  // As the getter of an object literal, this would keep the read and its pages alive until a full garbage collection.
  get mustEnd(): boolean {
    return this.client.hasLeft;
  }

  turnBegins(): void {
    // The read copies from hot rows, and holds none.
  }

  turnEnds(): void {
    // The same.
  }

  load(_loads: number, arrived: () => void): void {
    this.reader!.load(arrived);
  }

  pause(_request: unknown, resume: () => void): void {
    this.logTimeIfNeeded(this.reader!, () => this.client.sendPart(resume));
  }

  ended(): void {
    this.release();
    if (this.client.hasLeft) this.done(0);
    else this.logTimeIfNeeded(this.reader!, () => this.done(0));
  }

  /** Calls `next` when the written part of the reply may be sent. */
  private logTimeIfNeeded(reader: PinnedReader, next: () => void): void {
    if (!reader.needsFixedTime || this.timeIsLogged || this.isStale) return next();
    const { evaluator } = this;
    if (reader.nowMs <= evaluator.committedClockMs) return next();
    if (!evaluator.available) return this.fail();
    if (evaluator.busy) return evaluator.whenIdle(() => this.logTimeIfNeeded(reader, next));
    const sequence = evaluator.logTime();
    if (sequence < 0) return this.fail();
    this.timeIsLogged = true;
    if (sequence <= evaluator.releasedSequence) return next();
    const onLaterTurn = (task: () => void) => (): void => void evaluator.scheduler.after(0, task);
    evaluator.waitFor(sequence, { released: onLaterTurn(next), lost: onLaterTurn(() => this.fail()) });
  }

  /** Leadership was lost before the time was logged. */
  private fail(): void {
    this.runner?.drop();
    this.release();
    this.done(effectsNotProposed);
  }

  private release(): void {
    if (!this.isReleased) this.reader?.view.release();
    this.isReleased = true;
  }
}
