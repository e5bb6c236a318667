// Writes that take several turns: a BITOP of 500 MB, the renaming of a large hash, a MULTI of 10,000 commands.
//
// From its first step to its last, a long write holds its group. No other command is evaluated in the latest view, so
// nothing that the write has read can change, and the open batch is its own. Reads of committed state, other groups and
// consensus go on. The effects become visible together, at the end. If leadership is lost first, the write is dropped
// as if it had never run.
//
// Example: COPY of a 60 MB string.
//
//   first turn     seal the open batch; put 1 MiB of chunks under a new version; stage them: log and apply them ahead
//   later turns    the same for the other chunks; GETs of other clients are answered in between
//   last turn      put the header that names the new version: now the copy exists
//
// Staged chunks without a header are garbage, which the sweeper finds. Their size is therefore not bounded by memory.
// A command may also stage its rows in several long writes, and let others write between them (`keepStaged`).
import { assert } from "../../../base/primitives/index";
import type { ByteString, Clock, Scheduler } from "../../../base/primitives/index";
import { versionBytes } from "../../../storage/engine/index";
import { effectsNotProposed } from "../batches/batch";
import type { GroupFeeds } from "../feeds/group-feeds";
import type { HybridClock } from "../hybrid-clock";
import type { Overlay } from "../rows/overlay";
import type { GroupSession } from "../session";
import type { Endings } from "../session/endings";
import { StepRunner } from "./step-runner";
import type { StepScope } from "./step-runner";
import type { Steps } from "../steps";
import type { KeyLocks } from "../locks/key-locks";
import type { EvaluatorLimits } from "../evaluator-options";

/** The part of the evaluator that long writes use. */
export interface LongWriteScope {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly overlay: Overlay;
  readonly hlc: HybridClock;
  readonly locks: KeyLocks;
  readonly feeds: GroupFeeds;
  readonly limits: Pick<EvaluatorLimits, "stageBytes">;
  readonly available: boolean;
  readonly releasedSequence: number;
  readonly isCurrent: boolean;
  readonly congested: boolean;
  hold(isHeld: boolean): void;
  /** `seal` proposes the open batch. Afterwards `available` is false if leadership was lost. */
  readonly batches: { seal(): void };
  readonly endings: Endings;
  confirm(resume: (confirmed: boolean) => void): void;
  whenRelieved(resume: () => void): void;
}

/** After this many loads in a row, reads may block on the disk, so that the command makes progress. */
const LOADS_IN_MEMORY = 3;

export class LongWrites {
  private readonly scope: StepScope;
  private current: { readonly runner: StepRunner; readonly done: (sequence: number) => void } | undefined;
  private readonly idle: (() => void)[] = [];
  /** A write has ended, and the commands that have waited for it are about to go on. */
  private isHandingOn = false;

  /** The lowest version of each command that stages rows in several long writes. */
  private readonly stagings = new Set<{ readonly version: ByteString }>();

  constructor(
    /** Used by every long write. Reads of committed state use the evaluator's own session in between. */
    readonly session: GroupSession,
    private readonly evaluator: LongWriteScope,
  ) {
    this.scope = this.newScope();
  }

  /** Calls `resume` when the present long write has ended. Another one may hold the group by then. */
  whenIdle(resume: () => void): void {
    assert(this.current !== undefined, "only a busy group can become idle");
    this.idle.push(resume);
  }

  /**
   * Runs a long write. `done` receives the same as `Evaluator.finish` returns, possibly before this call returns.
   *
   * A long write holds the group, and the end of a transaction needs it. So a long write begins when no key is locked, and
   * meanwhile no transaction may lock any.
   */
  run(start: (session: GroupSession) => Steps, done: (sequence: number) => void): void {
    const { evaluator } = this;
    const again = (): void => this.run(start, done);
    if (!evaluator.available) return done(effectsNotProposed);
    if (this.current !== undefined) return this.whenIdle(again);
    // Otherwise a pipeline of long writes would hold the group from its first command to its last.
    if (this.isHandingOn) return void this.idle.push(again);
    if (evaluator.locks.count !== 0) return evaluator.locks.whenNone(again);
    this.begin(start, done);
  }

  private begin(start: (session: GroupSession) => Steps, done: (sequence: number) => void): void {
    const { evaluator, session } = this;
    // The sealed batch carries the time at which this write judges expiry. A read that begins during the write judges at
    // that time, too, and need not log it again (long-reads.ts).
    evaluator.hlc.nowMs();
    evaluator.batches.seal();
    if (!evaluator.available) return done(effectsNotProposed);
    session.begin(false, "memory", evaluator.hlc.lastReadMs());
    const runner = new StepRunner(this.scope, start(session));
    this.current = { runner, done };
    evaluator.hold(true);
    this.keepHeaders();
    runner.advance();
  }

  /** Rows of versions from now on are no garbage until the result is called. Call this within a long write. */
  keepStaged(): () => void {
    const { versionMs, versionCounter } = this.session.newVersion();
    const staging = { version: versionBytes(versionMs, versionCounter) };
    this.stagings.add(staging);
    return () => {
      this.stagings.delete(staging);
      this.keepHeaders();
    };
  }

  /** A command may keep the headers that it has read, also between its long writes. So their records must not be used again. */
  private keepHeaders(): void {
    this.evaluator.overlay.cache.headers.reuses = this.current === undefined && this.stagings.size === 0;
  }

  /** Whether rows of this version may still get their header. */
  mayBeStaged(version: ByteString): boolean {
    return [...this.stagings].some((staging) => version >= staging.version);
  }

  /** Like "stage", however few the rows are. If leadership is lost, the write is dropped, and `resume` is not called. */
  readonly stage = (resume: () => void): void => {
    const { captured } = this.session.effects;
    // A stage may delete expired keys, and stays even if the write is dropped.
    if (captured !== undefined) this.evaluator.feeds.keep(captured);
    this.evaluator.endings.judgedAt(this.session.stampMs);
    this.evaluator.batches.seal();
    if (!this.evaluator.available) return;
    this.session.effects.mark();
    resume();
  };

  /** Ends the present write and removes its effects from the open batch. It holds the group until `lost`. */
  takeBack(): void {
    if (this.current === undefined) return;
    this.current.runner.drop();
    this.session.rollback();
  }

  /** Leadership was lost or handed over. The present write has not happened. */
  lost(): void {
    this.current?.runner.drop();
    this.end(effectsNotProposed);
  }

  private newScope(): StepScope {
    const { evaluator, session } = this;
    const { overlay } = evaluator;
    const { cache } = overlay;
    return {
      clock: evaluator.clock,
      scheduler: evaluator.scheduler,
      get mustEnd() {
        return !session.fits;
      },
      turnBegins: () => cache.rotateWhenFull(),
      // Otherwise the next read would have to index all new effects at once.
      turnEnds: () => {
        if (cache.rows > 0) overlay.indexAll();
      },
      load: (loads, arrived) => {
        if (loads >= LOADS_IN_MEMORY) session.rows.tier = "anywhere";
        evaluator.endings.load(session, arrived);
      },
      pause: (request, resume) => {
        session.rows.tier = "memory";
        if (request !== "stage" || overlay.open.length < evaluator.limits.stageBytes) return resume();
        this.stage(() => (evaluator.congested ? evaluator.whenRelieved(resume) : resume()));
      },
      ended: () => this.stepsEnded(),
    };
  }

  private stepsEnded(): void {
    const { evaluator, session } = this;
    // The commit of a write proves that this node still led. A command that only read needs a confirmation.
    const isConfirmed = session.hasWritten || evaluator.isCurrent;
    const sequence = evaluator.endings.finish(session);
    const { current } = this;
    if (isConfirmed || sequence < 0 || !evaluator.available) return this.end(sequence);
    evaluator.confirm((confirmed) => {
      if (this.current !== current) return;
      // The batch on which the reply depends may have been committed in the meantime.
      const waitsFor = sequence > evaluator.releasedSequence ? sequence : 0;
      this.end(confirmed ? waitsFor : effectsNotProposed);
    });
  }

  private end(sequence: number): void {
    const { current } = this;
    if (current === undefined) return;
    this.current = undefined;
    this.evaluator.hold(false);
    this.keepHeaders();
    this.isHandingOn = this.idle.length > 0;
    current.done(sequence);
    this.isHandingOn = false;
    for (const resume of this.idle.splice(0)) resume();
  }
}
