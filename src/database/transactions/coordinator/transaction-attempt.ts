// One attempt of a transaction over several groups.
//
//   read the headers ──▶ evaluate ─┬─ no effects ──▶ confirm in all groups ──▶ committed: the reply is true
//      of its keys          ▲      └─ effects ─────▶ prepare in all groups ──▶ committed: tell the home, release the reply
//                           └── it needs further rows (evaluation.ts), or all keys must be locked
//
// If the leaders evaluate the command themselves (leader-evaluation.ts), that replaces the first two steps. A blind write needs neither.
//
// Any definite "no" ends the attempt in all groups, and the coordinator begins another one. After a lost answer to a
// prepare, only the home knows the outcome (decision.ts).
import { assert } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { FIRST_GROUP } from "../../routing/index";
import { FIRST_TIME, laterTime } from "../../kv/index";
import type { KeyWaiter } from "../../kv/index";
import type { Effect } from "../effects";
import { askForData } from "./data-question";
import { Decision } from "./decision";
import type { DecisionScope, Part } from "./decision";
import { Evaluation } from "./evaluation";
import type { EvaluationSurroundings } from "./evaluation";
import { LOCK_ALL_KEYS, effectsByGroup } from "./group-effects";
import type { Attempt, HlcTime, TransactionAnswer, TransactionKey, TransactionOutcome } from "../protocol";
import { evaluateOnLeaders } from "./leader-evaluation";
import { ReadSet, sizeOf } from "./read-set";
import type { WantedRows } from "./read-set";
import { afterSizePause } from "./size-pause";
import type { DividedCommands, TransactionCommand } from "./transaction-command";
import { rowOfKey } from "../transaction-keys";

export type AttemptEnd =
  | { readonly kind: "committed" }
  /** The attempt has certainly had no effect. The next one must start above `floor`. */
  | { readonly kind: "refused"; readonly floor: HlcTime }
  /** The same, because a group has no leader at present. */
  | { readonly kind: "leaderless"; readonly group?: number }
  /** The same, because the command reads too much. */
  | { readonly kind: "tooLarge" }
  /** The same, because the command has to run on this node after all. */
  | { readonly kind: "declined" }
  | { readonly kind: "unknown" }
  /** The command has found nothing. The attempt still watches its keys, until `close`. */
  | { readonly kind: "waiting" };

export interface AttemptScope extends EvaluationSurroundings, DecisionScope {
  /** The size of the rows that all present attempts have read. */
  readonly memory: { readBytes: number };
  areWritesStopped(): boolean;
}

const MIB = 1024 * 1024;
/** A transaction keeps everything that it has read. */
const MAX_READ_BYTES = 64 * MIB;
const MAX_READ_BYTES_OF_ALL = 256 * MIB;
const NO_ROWS: WantedRows = { keys: [], rows: [], ranges: [] };

/** What an attempt locks before it reads. */
export type FirstLocks = "nothing" | "keys" | "allKeys";

export class TransactionAttempt {
  private readonly rows: ReadSet;
  private command: TransactionCommand | undefined;
  /** Undefined unless the command runs on this node. */
  private evaluation: Evaluation | undefined;
  /** The groups that watch keys for this attempt. */
  private readonly watching = new Set<number>();
  /** Those of them that have shown effects which were not committed yet. */
  private readonly tentative = new Set<number>();
  /** The watching groups, and those that may have prepared. */
  private readonly groups = new Set<number>();
  /** The client watches the keys that were read before the command began. */
  private isWatched = false;
  /** The headers to read before the evaluation. */
  private headers: readonly ByteString[] = [];
  /** The command reads the keys of whole databases, so all keys are locked, or will be. */
  needsAllKeys = false;
  private hasAllKeys = false;
  /** The data for which the command waits. */
  private awaited: KeyWaiter | undefined;
  private decision: Decision | undefined;
  private isPrepared = false;
  /** The commit index of the home, once all groups have prepared. */
  commitIndex = 0;
  private readBytes = 0;
  private unanswered = 0;
  private hasEnded = false;

  constructor(
    private readonly scope: AttemptScope,
    private readonly attempt: Attempt,
    private readonly firstLocks: FirstLocks,
    private readonly ended: (end: AttemptEnd) => void,
  ) {
    this.rows = new ReadSet({
      scheduler: scope.scheduler,
      routes: scope.routes,
      allGroups: scope.allGroups,
      hasAllKeys: () => this.hasAllKeys,
      lockAllKeys: () => scope.scheduler.atTurnEnd("evaluate", () => this.lockAllKeys()),
      read: (group, wanted, arrived) => this.read(group, wanted, arrived),
    });
  }

  /** Watches keys from now on. `arrived` is not called if the attempt ends first. */
  watch(keys: readonly TransactionKey[], arrived: () => void): void {
    this.rows.fetch(keys.map(rowOfKey), arrived);
  }

  /**
   * Calls `untouched` if nothing that was read has changed. Otherwise the attempt ends. So the groups also learn that it goes on, and the
   * attempt learns the time.
   */
  check(untouched: () => void): void {
    let unanswered = this.watching.size;
    for (const group of this.watching) {
      this.read(group, NO_ROWS, ({ clock }) => {
        this.rows.clock = laterTime(this.rows.clock, clock);
        if (--unanswered === 0) untouched();
      });
    }
  }

  /** `known`: what an earlier attempt has read. All of that is read in one round. */
  run(command: TransactionCommand, known: readonly ByteString[] = []): void {
    this.command = command;
    if (command.blindEffects !== undefined) return this.prepareAdmitted(FIRST_TIME, command.blindEffects);
    if (command.divide !== undefined) return this.carry(command.divide());
    const headers = [...new Set([...command.keys.map(rowOfKey), ...known])];
    this.headers = headers;
    // Time has passed since WATCH.
    this.isWatched = this.watching.size > 0;
    if (this.isWatched) return this.check(() => this.rows.fetch(headers, () => this.evaluate()));
    if (this.firstLocks === "allKeys") return this.lockAllKeys();
    if (headers.length === 0) return this.readClock();
    // Reads that lock their keys wait by age (group/lock-queue.ts), so all groups can be asked at once.
    afterSizePause(this.scope.scheduler, headers.length, () =>
      this.rows.fetch(headers, () => this.evaluate()),
    );
  }

  /** The command reads the keys of whole databases, or changes rows that belong to no key. It runs, or runs again, when all keys are locked in all groups. */
  private lockAllKeys(): void {
    if (this.hasEnded || this.needsAllKeys) return;
    this.needsAllKeys = true;
    this.command?.drop();
    this.evaluation?.end();
    // The next attempt locks all keys first. With some keys locked, this one could wait for others for ever.
    if (this.firstLocks === "keys") return this.fail({ kind: "refused", floor: this.attempt.started });
    lockInOrder(
      this.scope.allGroups(),
      (group, next) => this.read(group, NO_ROWS, next, true),
      () => {
        this.hasAllKeys = true;
        this.rows.forgetUnkeyed();
        this.rows.fetch(this.headers, () => this.evaluate());
      },
    );
  }

  /** Everything that was read, by the keys of its rows. */
  get known(): readonly ByteString[] {
    return this.rows.keys;
  }

  /** The headers and elements that the last evaluation has looked at. */
  get used(): Iterable<ByteString> {
    return this.rows.used;
  }

  /** The prepares have left, or are about to. So the attempt may take effect. */
  get isPreparing(): boolean {
    return this.decision !== undefined;
  }

  /** The command names no key, so no group has told the time yet. */
  private readClock(): void {
    this.read(FIRST_GROUP, NO_ROWS, ({ clock }) => {
      this.rows.clock = clock;
      this.evaluate();
    });
  }

  /** The client has left, or watches its keys no more. What is being prepared may still take effect. */
  cancel(): void {
    if (this.unanswered === 0 && !this.isPreparing) this.fail({ kind: "leaderless" });
  }

  private read(group: number, wanted: WantedRows, arrived: (found: Rows) => void, locksAll = false): void {
    // The attempt was cancelled before the end of the turn. Nobody would end its locks.
    if (this.hasEnded) return;
    const { attempt } = this;
    const locks = this.firstLocks === "keys";
    const hasRead = this.watching.has(group);
    // Without keys, the group watches nothing.
    if (wanted.keys.length > 0 || wanted.commands !== undefined || locksAll) {
      this.watching.add(group);
      this.groups.add(group);
    }
    // WATCH and waiting commands answer after reads alone.
    const isTentative = this.watching.has(group) && this.command?.mayWait === false;
    const flags = { hasRead, locks, locksAll, isTentative, isWatch: this.command === undefined };
    this.scope.send(group, { kind: "read", attempt, ...wanted, ...flags }, (outcome) => {
      // The prepares may overtake a check of watched keys. Then only their answers decide, because the groups may commit on their own.
      if (this.hasEnded || this.isPreparing) return;
      if (outcome.kind !== "rows") return this.refused(outcome, group);
      if (outcome.isTentative === true) this.tentative.add(group);
      if (locksAll) this.rows.clock = laterTime(this.rows.clock, outcome.clock);
      if (this.mayKeep(sizeOf(outcome))) arrived(outcome);
      else this.fail({ kind: "tooLarge" });
    });
  }

  private mayKeep(bytes: number): boolean {
    const { memory } = this.scope;
    this.readBytes += bytes;
    memory.readBytes += bytes;
    return this.readBytes <= MAX_READ_BYTES && memory.readBytes <= MAX_READ_BYTES_OF_ALL;
  }

  private evaluate(): void {
    if (this.hasEnded) return;
    const { command, rows, scope } = this;
    if (command === undefined) return;
    if (command.holdAllKeys !== undefined) {
      if (rows.claimAllKeys()) command.holdAllKeys(() => this.replied());
      return;
    }
    this.evaluation ??= new Evaluation(scope, rows, command, {
      hasAllKeys: () => this.hasAllKeys,
      gaveUp: () => this.fail({ kind: "refused", floor: this.attempt.started }),
      replied: () => this.replied(),
      proposed: (clock, byGroup) => this.prepare(clock, byGroup),
    });
    this.evaluation.run();
  }

  private carry(commands: DividedCommands | undefined): void {
    if (commands === undefined) return this.declineLater();
    evaluateOnLeaders(commands, {
      read: (group, wanted, arrived) => this.read(group, { ...NO_ROWS, ...wanted }, arrived),
      declined: () => this.fail({ kind: "declined" }),
      evaluated: (clock, hasEffects) => this.carried(clock, hasEffects),
    });
  }

  private carried(clock: HlcTime, hasEffects: boolean): void {
    if (hasEffects) this.prepareAdmitted(clock, []);
    else this.replied();
  }

  /** A command that runs on this node is admitted again in each attempt. The others are not, and a planned switch may have begun. */
  private prepareAdmitted(clock: HlcTime, effects: readonly Effect[]): void {
    if (this.scope.areWritesStopped()) this.declineLater();
    else this.prepare(clock, effectsByGroup(effects, this.scope.routes));
  }

  private declineLater(): void {
    this.scope.scheduler.atTurnEnd("evaluate", () => this.fail({ kind: "declined" }));
  }

  /** The reply is complete. It is true if nothing that it rests on has changed. */
  private replied(): void {
    if (this.hasEnded) return;
    if (this.isPrepared) return this.end({ kind: "committed" });
    if (this.hasLostWatchedKey()) return;
    // A command that would wait logs the time, too, and then runs again.
    if (this.rows.hidesExpired) return this.prepare(this.rows.clock, new Map());
    if (this.command?.mustWait === true) {
      // The command has registered itself with its evaluator.
      [this.awaited] = this.evaluation?.evaluator.keyWaits.waiters ?? [];
      // The command may time out. Its empty reply is true only if all its keys had no data at the same moment.
      const wait = (): void => this.ended({ kind: "waiting" });
      return this.watching.size > 1 ? this.check(wait) : wait();
    }
    // Only a prepare makes group 1 check that no group is missing. Keys may have moved to a new one.
    if (this.hasAllKeys) return this.prepare(this.rows.clock, new Map());
    this.afterCommits(() => this.confirm());
  }

  /**
   * Waits until everything that was read is committed. Until then others read the old values, so there may be no moment at which all
   * values were current.
   */
  private afterCommits(next: () => void): void {
    this.unanswered = this.tentative.size;
    if (this.unanswered === 0) return next();
    const flags = { hasRead: true, locks: false, locksAll: false, isTentative: false, isWatch: false };
    for (const group of this.tentative) {
      this.scope.send(group, { kind: "read", attempt: this.attempt, ...NO_ROWS, ...flags }, (outcome) => {
        if (this.hasEnded) return;
        if (outcome.kind !== "rows") this.refused(outcome, group);
        else if (--this.unanswered === 0) next();
      });
    }
  }

  private confirm(): void {
    const { attempt } = this;
    this.unanswered = this.groups.size;
    if (this.unanswered === 0) return this.end({ kind: "committed" });
    for (const group of this.watching) {
      this.scope.send(group, { kind: "confirm", attempt }, (outcome) => {
        if (this.hasEnded) return;
        if (outcome.kind !== "done") this.refused(outcome, group);
        else if (--this.unanswered === 0) this.end({ kind: "committed" });
      });
    }
  }

  /**
   * Ends the attempt if a watched key may have expired since WATCH. Its group may not know yet, because the command judges by the latest
   * clock of all groups.
   */
  private hasLostWatchedKey(): boolean {
    if (!this.isWatched || !this.rows.hasExpired) return false;
    this.fail({ kind: "refused", floor: this.attempt.started });
    return true;
  }

  private prepare(clock: HlcTime, byGroup: ReadonlyMap<number, readonly Effect[]>): void {
    if (this.hasLostWatchedKey()) return;
    for (const group of byGroup.keys()) this.groups.add(group);
    // Two swaps of databases may cancel each other, and then no group would answer.
    if (this.groups.size === 0) return this.committed(0);
    const locks = this.hasAllKeys ? [LOCK_ALL_KEYS] : [];
    const decision = new Decision(this.scope, this.attempt, this.groups, {
      committed: (index) => this.committed(index),
      refused: (outcome, group) => this.refused(outcome, group),
      aborted: () => this.fail({ kind: "refused", floor: this.attempt.started }),
      unknown: () => this.fail({ kind: "unknown" }),
    });
    this.decision = decision;
    const partOf = (group: number): Part => ({
      clock,
      effects: [...locks, ...(byGroup.get(group) ?? [])],
      hasRead: this.watching.has(group),
      isBlind: this.command?.blindEffects !== undefined,
      judgedMs: this.rows.judgedMs,
    });
    let count = 0;
    for (const effects of byGroup.values()) count += effects.length;
    afterSizePause(this.scope.scheduler, count, () => {
      if (!this.hasEnded) decision.prepare(partOf);
    });
  }

  /** Every group has prepared, so the transaction will take effect everywhere. */
  private committed(index: number): void {
    this.isPrepared = true;
    this.commitIndex = index;
    if (this.evaluation === undefined) this.replied();
    else this.evaluation.commit();
  }

  /** A group has certainly not prepared, and never will. */
  private refused(outcome: TransactionOutcome, group: number): void {
    if (outcome.kind !== "refused") return this.fail({ kind: "leaderless", group });
    this.groups.delete(group);
    this.fail(outcome);
  }

  /** Calls `found` when there may be data for the command, which has found none. The argument is the key that has it, if that is certain. */
  awaitData(found: (readyKey: ByteString | undefined) => void): void {
    const { attempt, awaited, groups, scope } = this;
    assert(awaited !== undefined, "only a command that has found nothing waits");
    // Many clients may wait for long.
    this.evaluation?.end();
    this.evaluation = undefined;
    let isOver = false;
    const asked = askForData(scope, attempt, awaited, (readyKey) => {
      if (this.hasEnded || isOver) return;
      isOver = true;
      found(readyKey);
    });
    for (const group of groups) {
      if (asked.has(group)) continue;
      groups.delete(group);
      scope.send(group, { kind: "abort", attempt }, () => undefined);
    }
  }

  private fail(end: AttemptEnd): void {
    if (this.hasEnded) return;
    this.command?.drop();
    if (end.kind === "unknown") this.end(end);
    else {
      this.close();
      this.ended(end);
    }
  }

  /** Ends the attempt in all groups. */
  close(): void {
    if (this.hasEnded) return;
    this.release();
    const { attempt } = this;
    for (const group of this.groups) this.scope.send(group, { kind: "abort", attempt }, () => undefined);
  }

  private end(end: AttemptEnd): void {
    this.release();
    this.ended(end);
  }

  private release(): void {
    this.hasEnded = true;
    this.decision?.abandon();
    this.evaluation?.end();
    this.scope.memory.readBytes -= this.readBytes;
  }
}

type Rows = Extract<TransactionAnswer, { kind: "rows" }>;

/** Locks keys in one group after another, in the order of their ids. So two transactions cannot wait for each other. */
function lockInOrder(
  groups: Iterable<number>,
  lock: (group: number, next: () => void) => void,
  locked: () => void,
): void {
  const order = [...groups].sort((one, other) => one - other);
  const next = (): void => {
    const group = order.shift();
    if (group === undefined) locked();
    else lock(group, next);
  };
  next();
}
