// Brings every transaction of a group to its end, also if its coordinator is gone, messages were lost, or leaders have changed.
//
// Usually the coordinator tells all groups to commit, and the home tells the others when it has logged that. After a second of silence,
// the groups talk to one another:
//
//   home, prepared       asks the others whether they have prepared: if all have, it commits; if one has not, it aborts
//   other, prepared      asks the home for the outcome; "unknown" means aborted
//   other, ended early   repeats the coordinator's commit to an undecided home, and forgets its own outcome when the home has decided
//   home, committed      tells those again that have not answered; waits a minute for the coordinator's confirmation
//
// Only the home decides. An "unknown" is safe: the home has first raised its floor, so it can no longer prepare.
import { rarely, reached } from "../../../base/primitives/index";
import type { Clock, Scheduler } from "../../../base/primitives/index";
import { FIRST_TIME, laterIfAny } from "../../kv/index";
import type { HlcTime } from "../../kv/index";
import { NO_GROUP } from "../../routing/index";
import type { CommittedTransaction, GroupRecords, PreparedTransaction } from "./group-records";
import type { GroupWrites } from "./group-writes";
import type { TransactionOutcome, TransactionRequest, TransactionTransport } from "../protocol";
import type { TransactionReads } from "./reads";
import { nameOf } from "./records";

export interface RecoveryOptions {
  readonly group: number;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly transport: TransactionTransport;
  /** The node that leads a group, as far as this node knows. 0 if it knows none. */
  leaderOf(group: number): number;
  /** Whether the catalog has removed a group. */
  isRemoved?(group: number): boolean;
}

/** Groups ask one another after this time, or after ten times the time in which the group commits a record. */
const SILENCE_MS = 1000;
const SILENCE_PER_COMMIT = 10;
const LONGEST_SILENCE_MS = 3000;
/** How long an answer shows that its group is far ahead. While an outcome is kept, a new answer comes after each silence. */
const FAR_AHEAD_FOR_MS = 2 * LONGEST_SILENCE_MS;
/** How far one slow commit moves the measured time. A fast one counts at once, so a short disturbance is soon forgotten. */
const SLOW_COMMIT_SHARE = 1 / 8;
/** How long the home remembers a commit that the coordinator has not confirmed. */
const REMEMBER_MS = 60_000;
const LINGERS_BEFORE_TELLING = 8;

export class Recovery {
  /** Simulations shorten this time. */
  rememberMs = REMEMBER_MS;
  private cancelPoll: (() => void) | undefined;
  private readonly untold: CommittedTransaction[] = [];
  /** The groups whose last answer had a clock that this group cannot follow, and when it came. */
  private readonly farAheadMs = new Map<number, number>();
  private isStopped = false;
  /**
   * The time in which records were committed lately. On a busy cluster, questions after a fixed time would do harm: a group that has not
   * received a prepare yet refuses it, and then everything begins again.
   */
  private commitMs = 0;

  constructor(
    private readonly writes: GroupWrites,
    private readonly records: GroupRecords,
    private readonly reads: TransactionReads,
    private readonly options: RecoveryOptions,
  ) {}

  /** Looks for silent transactions from now on, while there are any transactions. */
  watch(): void {
    if (this.isStopped) return;
    this.cancelPoll ??= this.options.scheduler.after(SILENCE_MS, () => this.look());
  }

  /** The group has committed a prepared record in this time. */
  committedIn(ms: number): void {
    this.commitMs += (ms - this.commitMs) * (ms < this.commitMs ? 1 : SLOW_COMMIT_SHARE);
  }

  private get silenceMs(): number {
    if (rarely("a group asks before a silence")) return 0;
    return Math.min(Math.max(SILENCE_MS, SILENCE_PER_COMMIT * this.commitMs), LONGEST_SILENCE_MS);
  }

  stop(): void {
    this.isStopped = true;
    this.cancelPoll?.();
  }

  private look(): void {
    this.cancelPoll = undefined;
    const { records, reads } = this;
    const { recentChanges, releasedSequence } = this.writes.evaluator;
    reads.forgetSilent();
    recentChanges.dropIfUnused();
    for (const transaction of records.prepared.values())
      if (transaction.end === undefined && this.isSilent(transaction)) this.ask(transaction);
    // An outcome that is not committed may be lost. Then the next leader asks the others, and one that had finished would answer "no".
    for (const transaction of records.committed.values())
      if (transaction.sequence <= releasedSequence && this.isSilent(transaction)) {
        if (transaction.isEarly) this.forgetIfDecided(transaction);
        else this.tellOthers(transaction);
      }
    if (!records.isEmpty || !reads.isEmpty || recentChanges.isNeeded) this.watch();
  }

  private isSilent(transaction: { heardMs: number }): boolean {
    const nowMs = this.options.clock.monotonicMs();
    if (nowMs - transaction.heardMs < this.silenceMs) return false;
    transaction.heardMs = nowMs;
    return true;
  }

  /** Every group has prepared. Logs the outcome. The home then tells the others. Returns the batch. */
  commit(transaction: PreparedTransaction): number {
    const { records, writes, options } = this;
    const { attempt, participants } = transaction.record;
    const home = participants[0]!;
    // The home may still ask whether this group has prepared.
    if (home !== options.group) return records.end(transaction, true, [home]);
    const others = participants.filter((group) => group !== options.group);
    const sequence = records.end(transaction, true, others);
    reached("the home logs a commit");
    const committed = records.committed.get(nameOf(attempt));
    // The coordinator has told the others, too, unless all keys are locked.
    const haveEnded = !transaction.isRemembered && !transaction.changes.locksAll;
    if (committed !== undefined)
      writes.whenCommitted(sequence, () =>
        haveEnded ? this.tellLater(committed) : this.tellOthers(committed),
      );
    return sequence;
  }

  /** The others only have to forget the transaction. So they hear of several together, and their own ends are committed by then. */
  private tellLater(transaction: CommittedTransaction): void {
    const { lingerMs } = this.writes.evaluator.limits;
    if (lingerMs === 0) return this.tellOthers(transaction);
    if (this.untold.push(transaction) > 1) return;
    this.options.scheduler.after(LINGERS_BEFORE_TELLING * lingerMs, () => {
      if (!this.isStopped) for (const each of this.untold.splice(0)) this.tellOthers(each);
    });
  }

  private tellOthers(transaction: CommittedTransaction): void {
    const { attempt, unfinished, time } = transaction;
    const clock = this.writes.evaluator.hlc.read();
    this.forgetIfKnown(transaction);
    for (const group of [...unfinished]) {
      this.request(group, { kind: "finish", attempt, isCommitted: true, time, clock }, (answer) => {
        if (answer.kind !== "done" || this.isFarAhead(answer.clock)) return;
        if (unfinished.delete(group)) this.forgetIfKnown(transaction);
      });
    }
  }

  /** Forgets a commit if all groups have finished, and the coordinator has confirmed it or has had its time. */
  forgetIfKnown(transaction: CommittedTransaction): void {
    const { unfinished, isRemembered, sinceMs } = transaction;
    if (unfinished.size > 0) return;
    if (!isRemembered || this.options.clock.monotonicMs() - sinceMs >= this.rememberMs)
      this.forget(transaction);
  }

  private forgetIfDecided(early: CommittedTransaction): void {
    const [home] = early.unfinished;
    const { attempt, time } = early;
    this.request(home!, { kind: "outcome", attempt }, (answer) => {
      if (answer.kind !== "outcome" || this.isFarAhead(answer.clock)) return;
      if (answer.outcome !== "undecided") return this.forget(early);
      // The home may wait for a group that is down. If that one has lost its record for good, the home would even abort.
      reached("a group passes a commit on to the home");
      const clock = this.writes.evaluator.hlc.read();
      this.request(home!, { kind: "commit", attempt, time, clock }, () => undefined);
    });
  }

  private forget(transaction: CommittedTransaction): void {
    const { records, writes } = this;
    const forget = (): void => {
      if (records.committed.get(nameOf(transaction.attempt)) === transaction) records.forget(transaction);
    };
    // During a handover nothing can be written. If it fails, the next look comes here again.
    writes.whenFree(forget, () => undefined);
  }

  private ask(transaction: PreparedTransaction): void {
    const { participants } = transaction.record;
    const home = participants[0]!;
    if (home === this.options.group) this.askOthers(transaction);
    else this.askHome(transaction, home);
  }

  /** This group is the home. Finds out whether all others have prepared, and decides. */
  askOthers(transaction: PreparedTransaction): void {
    const { record, ready } = transaction;
    const { attempt, participants } = record;
    const commitIfReady = (): void => {
      if (ready.size === participants.length) this.decide(transaction, () => this.commit(transaction));
    };
    for (const group of participants) {
      // A removed group had no keys, so commands for all groups go on without it (README.md, "Removing a group").
      if (transaction.changes.locksAll && this.options.isRemoved?.(group) === true) ready.add(group);
      if (ready.has(group)) continue;
      this.request(group, { kind: "state", attempt }, (answer) => {
        if (answer.kind === "refused") this.decide(transaction, () => this.records.end(transaction, false));
        if (answer.kind !== "done") return;
        transaction.time = laterIfAny(transaction.time, answer.time);
        ready.add(group);
        commitIfReady();
      });
    }
    commitIfReady();
  }

  private askHome(transaction: PreparedTransaction, home: number): void {
    this.request(home, { kind: "outcome", attempt: transaction.record.attempt }, (answer) => {
      if (answer.kind !== "outcome" || answer.outcome === "undecided") return;
      const isCommitted = answer.outcome === "committed";
      if (isCommitted) reached("a group learns of a commit by asking the home");
      transaction.time = laterIfAny(transaction.time, answer.time);
      const endsEarly = isCommitted && this.isFarAhead(answer.clock);
      this.decide(transaction, () =>
        endsEarly ? this.commit(transaction) : this.records.end(transaction, isCommitted),
      );
    });
  }

  /**
   * Whether this group cannot follow the clock of another group's end. It must then keep its outcome: a restore to a moment between
   * both times finds the other group prepared.
   */
  isFarAhead(clock: HlcTime | undefined): boolean {
    if (clock === undefined || !this.writes.evaluator.hlc.wouldLeap(clock.ms)) return false;
    reached("a transaction has ended at a time far in the future");
    return true;
  }

  /** Whether one of these groups is known to be far ahead. Each further commit with it would be kept, too, perhaps for days. */
  isAnyFarAhead(groups: readonly number[]): boolean {
    if (this.farAheadMs.size === 0) return false;
    const sinceMs = this.options.clock.monotonicMs() - FAR_AHEAD_FOR_MS;
    return groups.some((group) => (this.farAheadMs.get(group) ?? -Infinity) > sinceMs);
  }

  private heardClock(group: number, clock: HlcTime | undefined): void {
    if (clock === undefined) return;
    const { hlc } = this.writes.evaluator;
    hlc.follow(clock);
    if (hlc.wouldLeap(clock.ms)) this.farAheadMs.set(group, this.options.clock.monotonicMs());
    else this.farAheadMs.delete(group);
  }

  /** Runs `end` unless the transaction has ended, or the leadership in which it was known. */
  private decide(transaction: PreparedTransaction, end: () => number): void {
    const { records, writes } = this;
    const name = nameOf(transaction.record.attempt);
    const endOnce = (): void => {
      if (records.prepared.get(name) === transaction && transaction.end === undefined) end();
    };
    writes.whenFree(endOnce, () => undefined);
  }

  private request(
    group: number,
    request: TransactionRequest,
    done: (outcome: TransactionOutcome) => void,
  ): void {
    const { options } = this;
    // A coordinator names `NO_GROUP` for keys that are changing hands. Nobody prepares in its name.
    if (group === NO_GROUP || options.isRemoved?.(group) === true) return done(answerOfRemoved(request));
    const node = options.leaderOf(group);
    if (node === 0) return;
    options.transport.request(node, group, request, (outcome) => {
      if (outcome.kind === "done" || outcome.kind === "outcome") this.heardClock(group, outcome.clock);
      done(outcome);
    });
  }
}

/** A group is removed only when it remembers no transaction, and prepares no keys any more. So it has either finished, or never prepared. */
function answerOfRemoved({ kind }: TransactionRequest): TransactionOutcome {
  reached("a transaction names a group that does not exist");
  if (kind === "finish") return { kind: "done", clock: FIRST_TIME };
  return kind === "outcome" ? { kind, outcome: "aborted" } : { kind: "refused", floor: FIRST_TIME };
}
