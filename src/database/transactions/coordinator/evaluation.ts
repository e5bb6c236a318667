// Runs the command of an attempt over the rows that the attempt has read, until its reply or its effects are known.
//
//   run ─┬─ it needs a row that is missing ───────▶ read the row, and go on
//        ├─ it has taken missing rows for absent ──▶ read them all, and run again (read-set.ts)
//        ├─ it has changed a key that was not read ▶ read it, and run again
//        └─ otherwise ────────────────────────────▶ `replied`, or `proposed` with the effects
//
// A script may name other keys in each run, for example by a counter in its library. Such a command locks all keys in the end. No key can
// then have a version above the attempt's clock, so the command may change keys that it has not read.
import { assert } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { RowRoutes } from "../../routing/index";
import type { Effect } from "../effects";
import type { HlcTime } from "../protocol";
import { divideEffects } from "./group-effects";
import type { ReadSet } from "./read-set";
import { Scratch } from "./scratch";
import type { ScratchOptions } from "./scratch";
import type { TransactionCommand } from "./transaction-command";

/** After so many runs, the next one makes no guesses. It waits for each row that is missing. */
const GUESSING_RUNS = 3;
/** A command that always makes the same choices has all its rows after this many runs. Any other one then locks all keys. */
const RUNS_BEFORE_ALL_KEYS = GUESSING_RUNS + 2;
const MAX_RUNS = 2 * RUNS_BEFORE_ALL_KEYS;
/** A wrong guess can make a script loop for ever. */
const MAX_GUESSING_MS = 500;

export interface EvaluationSurroundings extends Omit<ScratchOptions, "rows" | "proposed"> {
  readonly routes: RowRoutes;
  readonly allGroups: () => readonly number[];
}

export interface EvaluatedAttempt {
  hasAllKeys(): boolean;
  /** The command has run too often. */
  gaveUp(): void;
  /** The command has changed nothing. Or it has, and `commit` was called. */
  replied(): void;
  /** `clock` is above all versions in the effects. */
  proposed(clock: HlcTime, byGroup: ReadonlyMap<number, readonly Effect[]>): void;
}

export class Evaluation {
  private readonly scratch: Scratch;
  private runs = 0;
  private isRunning = false;
  private hasProposed = false;
  private cancelLimit: (() => void) | undefined;

  constructor(
    private readonly surroundings: EvaluationSurroundings,
    private readonly rows: ReadSet,
    private readonly command: TransactionCommand,
    private readonly attempt: EvaluatedAttempt,
  ) {
    const { clock, scheduler, statistics, events, knownFeeds, feedBytes } = surroundings;
    this.scratch = new Scratch({
      clock,
      scheduler,
      statistics,
      events,
      knownFeeds,
      feedBytes,
      rows,
      proposed: (payload) => {
        assert(!this.hasProposed, "a transaction proposes its effects once");
        this.hasProposed = true;
        // The evaluator is still sealing its batch.
        scheduler.atTurnEnd("evaluate", () => this.proposed(payload));
      },
    });
  }

  get evaluator(): Scratch["evaluator"] {
    return this.scratch.evaluator;
  }

  run(): void {
    const { command, scratch, surroundings } = this;
    const { scheduler } = surroundings;
    this.isRunning = true;
    this.hasProposed = false;
    const guesses = {
      begun: (): void => {
        this.cancelLimit = scheduler.after(MAX_GUESSING_MS, () => this.runAgain());
      },
      // The evaluator is still loading its rows.
      stuck: (): void => scheduler.atTurnEnd("evaluate", () => this.runAgain()),
    };
    scratch.begin(this.runs++ < GUESSING_RUNS ? guesses : undefined);
    command.run(scratch.evaluator, () => this.replied());
  }

  /** The effects are committed. Releases the reply, which then calls `replied`. */
  commit(): void {
    if (this.hasProposed) this.scratch.commit();
    else this.attempt.replied();
  }

  /** The command has not happened, or its reply was taken. */
  end(): void {
    this.endRun();
    this.scratch.drop();
  }

  private endRun(): void {
    this.isRunning = false;
    this.cancelLimit?.();
    this.cancelLimit = undefined;
  }

  /** Takes the run back, and repeats it when everything has been read that it has missed. */
  private runAgain(unread: readonly ByteString[] = []): void {
    if (!this.isRunning) return;
    this.endRun();
    this.command.drop();
    if (this.runs >= MAX_RUNS) this.attempt.gaveUp();
    else if (this.runs < RUNS_BEFORE_ALL_KEYS || this.rows.claimAllKeys())
      this.rows.fetch(unread, () => this.run());
  }

  private replied(): void {
    if (this.rows.hasGuessed || this.rows.isOutdated) return this.runAgain();
    this.endRun();
    this.attempt.replied();
  }

  private proposed(payload: Buffer): void {
    if (!this.isRunning) return;
    const { routes, allGroups } = this.surroundings;
    const { clock, byGroup, headers } = divideEffects(payload, routes, allGroups());
    // Versions must be above those that a changed key has had. So its header must have been read before the run.
    const unread = this.attempt.hasAllKeys()
      ? []
      : [...headers].filter((header) => !this.rows.mayWrite(header));
    if (unread.length > 0 || this.rows.hasGuessed || this.rows.isOutdated) return this.runAgain(unread);
    this.endRun();
    this.attempt.proposed(clock, byGroup);
  }
}
