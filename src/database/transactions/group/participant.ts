// One group's side of transactions over several groups: it serves the messages of coordinators and of other groups, on the group's
// leader. protocol.ts describes the messages, and README.md the rules.
//
//   optimisticRead            optimistic-read.ts: reads of keys that have not changed lately
//   find, await               first-key.ts, data-waits.ts: data for a blocking command
//   read, confirm             reads.ts: rows that are watched until the transaction has prepared
//   prepare                   locks the keys and logs a record
//   commit, abort, finish     end a transaction in this group
//   state, outcome            questions after a silence (recovery.ts asks them)
//
// An answer waits until everything on which it rests is committed. A leader that has proposed something never denies it.
import { rarely, reached } from "../../../base/primitives/index";
import type { Clock } from "../../../base/primitives/index";
import type { Storage } from "../../../storage/engine/index";
import { isLater, laterIfAny } from "../../kv/index";
import type { Evaluator, GroupTransactions, HlcTime } from "../../kv/index";
import { decodeEffects, encodeEffects } from "../effects";
import { findFirstKey } from "./first-key";
import { serveOptimisticRead } from "./optimistic-read";
import { GroupRecords } from "./group-records";
import { GroupWrites } from "./group-writes";
import type { Answer } from "./group-writes";
import { LockQueue } from "./lock-queue";
import type { ReadLocks } from "./lock-queue";
import { changesOf, keyName, physicalOf } from "./physical-rows";
import type { Changes } from "./physical-rows";
import type {
  Attempt,
  CommitRequest,
  FinishRequest,
  OutcomeRequest,
  PrepareRequest,
  TransactionAnswer,
  TransactionKey,
  TransactionParticipant,
  TransactionRequest,
} from "../protocol";
import { TransactionReads } from "./reads";
import { nameOf } from "./records";
import { Recovery } from "./recovery";
import type { RecoveryOptions } from "./recovery";

export interface ParticipantOptions extends RecoveryOptions {
  readonly storage: Storage;
  /** Whether the group owns a key now. Default: it owns all. */
  readonly owns?: (key: TransactionKey) => boolean;
  /** Whether a transaction that locks all keys names all groups. Group 1 knows that, and a new group whether it is ready for these effects. Default: yes. */
  readonly namesAllGroups?: (participants: readonly number[], effects: Changes["effects"]) => boolean;
  /** Whether a planned switch has stopped all writes. Default: no. */
  readonly areWritesStopped?: () => boolean;
}

export class Participant implements TransactionParticipant, GroupTransactions {
  private readonly writes: GroupWrites;
  private readonly records: GroupRecords;
  private readonly queue: LockQueue;
  private readonly reads: TransactionReads;
  private readonly recovery: Recovery;
  private readonly clock: Clock;
  private readonly owns: (key: TransactionKey) => boolean;
  private readonly namesAllGroups: NonNullable<ParticipantOptions["namesAllGroups"]>;
  private readonly areWritesStopped: () => boolean;

  /** Create it before the group can lead, because it locks the keys of prepared transactions when a term begins. */
  constructor(
    private readonly evaluator: Evaluator,
    options: ParticipantOptions,
  ) {
    const { group, storage, clock, scheduler } = options;
    this.clock = clock;
    this.owns = options.owns ?? (() => true);
    this.namesAllGroups = options.namesAllGroups ?? (() => true);
    this.areWritesStopped = options.areWritesStopped ?? (() => false);
    // A request may wait for seconds before it leaves a lock or a record. So recovery watches from its evaluation on, not from its arrival.
    this.writes = new GroupWrites(evaluator, scheduler, () => this.recovery.watch());
    this.records = new GroupRecords(evaluator, this.writes, storage, clock, group);
    const readLocks: ReadLocks = {
      has: (lock) => this.reads.hasLock(lock),
      revoke: (attempt) => this.reads.revoke(attempt),
    };
    this.queue = new LockQueue(evaluator.locks, readLocks, scheduler);
    this.reads = new TransactionReads({
      writes: this.writes,
      clock,
      scheduler,
      queue: this.queue,
      owns: this.owns,
      refusal: () => this.refusal(),
    });
    this.recovery = new Recovery(this.writes, this.records, this.reads, options);
    evaluator.transactions = this;
  }

  /** The node stops. Its storage is closed soon, so nothing may begin any more. */
  stop(): void {
    this.recovery.stop();
    this.reads.clear();
  }

  leading(): void {
    this.records.load();
    if (!this.records.isEmpty) this.recovery.watch();
  }

  following(): void {
    this.queue.clear();
    this.records.clear();
    this.reads.clear();
  }

  serve(request: TransactionRequest, done: Answer): void {
    const { writes } = this;
    const notLeader = (): void => done({ kind: "notLeader" });
    if (request.kind === "optimisticRead") return serveOptimisticRead(writes, this.owns, request, done);
    if (request.kind === "find") return findFirstKey(writes, this.owns, request, done);
    const { attempt } = request;
    if (request.kind === "commit" || request.kind === "finish") this.evaluator.hlc.follow(request.clock);
    switch (request.kind) {
      case "read":
        return this.reads.read(request, done);
      case "await":
        return writes.whenFree(
          () =>
            this.reads.awaitData(request, (readyKey) => done({ ...this.done(), readyKey: readyKey ?? null })),
          notLeader,
        );
      case "confirm":
        return writes.whenCurrent(() => this.confirm(attempt, done), notLeader);
      case "prepare":
        return writes.whenFree(() => this.prepare(request, done), notLeader);
      case "commit":
        return this.whenCertain(attempt, () => this.commit(request, done), notLeader);
      case "abort":
        return this.whenCertain(
          attempt,
          () => this.finish({ kind: "finish", attempt, isCommitted: false }, done),
          notLeader,
        );
      case "finish":
        // Unlike `finish`, `commit` leaves an outcome in this group.
        if (request.isCommitted && this.recovery.isFarAhead(request.clock))
          return this.serve({ kind: "commit", attempt, time: request.time }, done);
        return this.whenCertain(attempt, () => this.finish(request, done), notLeader);
      case "state":
        return writes.whenFree(() => this.tellState(attempt, done), notLeader);
      case "outcome":
        return writes.whenFree(() => this.tellOutcome(request, done), notLeader);
    }
  }

  /**
   * Runs `end` at once if the attempt has prepared: the next attempt may follow, and must not find the locks of this one. Otherwise only the
   * true leader may say that there is nothing to end. A read of the attempt may be waiting for the same certainty, and stays ahead of this.
   */
  private whenCertain(attempt: Attempt, end: () => void, notLeader: () => void): void {
    const { records, writes } = this;
    if (records.prepared.has(nameOf(attempt))) writes.whenFree(end, notLeader);
    else writes.whenCurrent(end, notLeader);
  }

  private readonly done = () => ({ kind: "done" as const, clock: this.evaluator.hlc.read() });

  private refusal(): TransactionAnswer {
    return { kind: "refused", floor: this.records.floor };
  }

  private confirm(attempt: Attempt, done: Answer): void {
    const { reads, writes } = this;
    const isUntouched = reads.watcherOf(attempt, this.evaluator.hlc.nowMs()) !== undefined;
    const sequence = reads.sequenceOf(attempt);
    reads.end(attempt);
    if (isUntouched) writes.answerAfter(sequence, this.done, done);
    else done(this.refusal());
  }

  private prepare(request: PrepareRequest, done: Answer): void {
    const { evaluator, records, reads } = this;
    const { attempt, clock, participants } = request;
    const again = (): void => this.serve(request, done);
    const unavailable = (): void => {
      reached("a prepare comes from far in the future");
      reads.end(attempt);
      done({ kind: "notLeader" });
    };
    // Another group's time is far ahead. Here it would delete keys, so the client hears that this group is unavailable.
    if (evaluator.hlc.wouldLeap(clock.ms)) return unavailable();
    // From now on, nothing is judged at an earlier time than by the command, and no version is used twice.
    evaluator.hlc.observe(clock.ms, clock.counter);
    const refuse = (): void => {
      reads.end(attempt);
      done(this.refusal());
    };
    // Messages that end transactions pass this limit.
    if (evaluator.congested) return evaluator.whenRelieved(this.queue.join(attempt, again, refuse));
    if (rarely("a group refuses a prepare")) return refuse();
    const evaluated = reads.effectsOf(attempt);
    const effects = evaluated === undefined ? request.effects : encodeEffects(evaluated);
    const changes = changesOf(evaluated ?? decodeEffects(effects));
    // A blind write carries no clock, so it passes the check above. Commands for all groups still run: they are few, and operators need them.
    if (!changes.locksAll && this.recovery.isAnyFarAhead(participants)) return unavailable();
    // The group may have released slots while the request waited.
    if (!changes.keys.every(this.owns)) return refuse();
    // A new group would miss the change for good. The coordinator tries again until it has heard of the group.
    if (
      changes.locksAll &&
      (!this.namesAllGroups(participants, changes.effects) || evaluator.isHandingOverKeys)
    )
      return refuse();
    // The switch's lock of all keys has ended the attempts that had read. A blind one may arrive at any time after it.
    if (request.isBlind && this.areWritesStopped()) return refuse();
    const seen = this.keysSeen(request);
    if (seen === undefined || !isLater(attempt.started, records.floor)) return refuse();
    const changed = new Set(seen.keys.length === 0 ? [] : changes.keys.map(keyName));
    const read = seen.keys.filter((key) => !changed.has(keyName(key)));
    const time = changes.stamps ? this.freshTime() : undefined;
    const record = {
      attempt,
      participants,
      read,
      expiresMs: seen.expiresMs,
      effects,
      time,
      isRemembered: true,
    };
    const locked = records.lockOf(record, changes);
    if (!this.queue.passes(locked, request.isBlind ? "blindWrite" : "prepare", again, refuse)) return;
    reads.end(attempt);
    const sequence = records.prepare(record, changes, locked);
    if (sequence >= 0) this.touch(changes);
    reached("a group prepares");
    const beganMs = this.clock.monotonicMs();
    const prepared = (): TransactionAnswer => {
      this.recovery.committedIn(this.clock.monotonicMs() - beganMs);
      return { ...this.done(), time, index: evaluator.committedIndex };
    };
    this.writes.answerAfter(sequence, prepared, done);
  }

  /** A time above all that this group has closed or stamped. */
  private freshTime(): HlcTime {
    const { hlc } = this.evaluator;
    hlc.nowMs();
    hlc.advance();
    return { ms: hlc.ms, counter: hlc.counter };
  }

  /**
   * The keys that an attempt has read, and the first time at which one of them expires. Undefined if one may have changed since.
   */
  private keysSeen(
    request: PrepareRequest,
  ): { readonly keys: readonly TransactionKey[]; readonly expiresMs: number } | undefined {
    const { attempt, hasRead, judgedMs } = request;
    if (!hasRead) return { keys: [], expiresMs: 0 };
    const watcher = this.reads.watcherOf(attempt, this.evaluator.hlc.nowMs(), judgedMs);
    if (watcher === undefined) return undefined;
    const keys = watcher.keys.map(({ logical, userKey }) => ({ database: logical, userKey }));
    let expiresMs = this.reads.expiryOfOthers(attempt);
    for (const { seen } of watcher.keys) {
      const expiryMs = seen?.expiryMs ?? 0;
      if (expiryMs > judgedMs && (expiresMs === 0 || expiryMs < expiresMs)) expiresMs = expiryMs;
    }
    return { keys, expiresMs };
  }

  /** The client of a prepared transaction may get its OK at any time. So everybody who has read a changed key must look again. */
  private touch({ keys, locksAll, changesDatabases }: Changes): void {
    const { databases, watches } = this.evaluator;
    if (changesDatabases) this.reads.touchAll();
    else if (locksAll) this.reads.touchCommands();
    if (watches.isEmpty) return;
    const physical = databases.all();
    for (const { database, userKey } of keys) watches.touch(physicalOf(physical, database), userKey);
  }

  /** Every group has prepared, and the coordinator knows it. The home logs the outcome. Another group ends early. */
  private commit({ attempt, time }: CommitRequest, done: Answer): void {
    const { records, recovery, writes } = this;
    const name = nameOf(attempt);
    const committed = records.committed.get(name);
    if (committed?.isRemembered === true) {
      committed.isRemembered = false;
      recovery.forgetIfKnown(committed);
    }
    const transaction = records.prepared.get(name);
    // An attempt that is not known was committed earlier, because every group had prepared.
    if (transaction === undefined) return done(this.done());
    transaction.isRemembered = false;
    transaction.time = laterIfAny(transaction.time, time);
    writes.answerAfter(transaction.end?.sequence ?? recovery.commit(transaction), this.done, done);
  }

  /** Ends a transaction as the home has decided, or as the coordinator has, because a group has refused. */
  private finish({ attempt, isCommitted, time }: FinishRequest, done: Answer): void {
    const { records, reads, writes } = this;
    this.queue.leave(attempt);
    reads.end(attempt);
    const early = records.committed.get(nameOf(attempt));
    // The write may find that leadership is lost. Then the early end may be lost, too.
    if (early?.isEarly === true && records.forget(early) < 0) return done({ kind: "notLeader" });
    const transaction = records.prepared.get(nameOf(attempt));
    if (transaction === undefined) return done(this.done());
    transaction.time = laterIfAny(transaction.time, time);
    const sequence = transaction.end?.sequence ?? records.end(transaction, isCommitted);
    writes.answerAfter(sequence, this.done, done);
  }

  /** Tells the home whether this group has prepared. If it has not, it never will. */
  private tellState(attempt: Attempt, done: Answer): void {
    const { records, writes } = this;
    const transaction = records.prepared.get(nameOf(attempt));
    if (transaction !== undefined && transaction.end?.isCommitted !== false)
      return writes.answerAfter(
        transaction.preparedIn,
        () => ({ ...this.done(), time: transaction.record.time }),
        done,
      );
    const early = records.committed.get(nameOf(attempt));
    if (early !== undefined) {
      reached("the home asks a group that has ended early");
      return writes.answerAfter(early.sequence, () => ({ ...this.done(), time: early.time }), done);
    }
    reached("the home asks a group that has not prepared");
    writes.answerAfter(records.raiseFloor(attempt.started), () => this.refusal(), done);
  }

  private tellOutcome({ attempt, isRemembered = false }: OutcomeRequest, done: Answer): void {
    const { evaluator, records, writes } = this;
    const tell = (sequence: number, outcome: "aborted" | "unknown"): void =>
      writes.answerAfter(sequence, () => ({ ...this.done(), kind: "outcome", outcome }), done);
    const tellCommitted = (sequence: number, time: HlcTime | undefined): void =>
      writes.answerAfter(
        sequence,
        () => ({
          ...this.done(),
          kind: "outcome",
          outcome: "committed",
          time,
          index: evaluator.committedIndex,
        }),
        done,
      );
    const committed = records.committed.get(nameOf(attempt));
    if (committed !== undefined) return tellCommitted(committed.sequence, committed.time);
    const transaction = records.prepared.get(nameOf(attempt));
    if (transaction === undefined) {
      const isCertain = isRemembered && isLater(attempt.started, records.forgottenFloor);
      return tell(records.raiseFloor(attempt.started), isCertain ? "aborted" : "unknown");
    }
    const { end, time } = transaction;
    if (end !== undefined)
      return end.isCommitted ? tellCommitted(end.sequence, time) : tell(end.sequence, "aborted");
    done({ kind: "outcome", outcome: "undecided" });
    // A client is waiting, so the home does not wait for a silence.
    if (isRemembered) this.recovery.askOthers(transaction);
  }
}
