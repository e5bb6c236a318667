// The reads of transactions in one group. From its read on, a key is watched, until the transaction has prepared or ended.
//
// All keys that an attempt has read are current as long as none of them was touched. So a transaction that only reads needs no
// record: a second round asks all groups whether its keys are untouched.
//
// A command that expects conflicts, or was refused again and again, locks its keys before it reads them. One that reads all keys of the databases, as KEYS
// does, locks all of them. These locks are only in the leader's memory. They let others read, but not write.
import { rarely, reached, timeInEra } from "../../../base/primitives/index";
import type { ByteString, Clock, Scheduler } from "../../../base/primitives/index";
import {
  Space,
  earlierOf,
  encodeValueHeader,
  hasElementRows,
  hasFieldTimes,
} from "../../../storage/engine/index";
import {
  KeyLock,
  PLAIN_DATABASE,
  PLAIN_PHYSICAL,
  Watcher,
  isLater,
  nextExpiryOf,
  notReady,
} from "../../kv/index";
import type { CarriedCommands, NotReady, Session } from "../../kv/index";
import { databaseOfRow, rowInDatabase } from "../effects";
import type { Effect } from "../effects";
import { evaluateCarried } from "./carried-evaluation";
import type { Answer, GroupWrites } from "./group-writes";
import { DataWaits } from "./data-waits";
import type { LockQueue } from "./lock-queue";
import { lockedKeys, physicalRange, physicalRow } from "./physical-rows";
import type {
  Attempt,
  AwaitRequest,
  ReadRequest,
  RowRange,
  TransactionAnswer,
  TransactionKey,
} from "../protocol";
import { nameOf } from "./records";

/** After this time without a message, the coordinator is gone. */
const FORGET_MS = 60_000;
/** The same if the attempt keeps others from writing. */
const FORGET_LOCKS_MS = 5000;
/** The same for a first attempt. Most of them lock, so a dead coordinator would otherwise stop its keys for longer than an election. */
const FORGET_FIRST_LOCKS_MS = 500;
/** A time at which every key counts as expired. */
const ANY_TIME = 1;

interface AttemptReads {
  readonly watcher: Watcher;
  /** Only if the attempt has asked for locks. */
  readonly locks: KeyLock[];
  /** Only WATCH has read so far. */
  isWatch: boolean;
  /** The first time at which a key or field expires that WATCH has seen. 0 if there is none. */
  watchEndsMs: number;
  heardMs: number;
  /** The last batch on which a tentative answer rests. */
  sequence: number;
  /** Those of the commands that this leader has evaluated for the attempt. */
  effects: readonly Effect[] | undefined;
  readonly isFirst: boolean;
}

/** A copy of a live header, or a plain row. */
interface SeenHeader {
  readonly value: ByteString;
  readonly expiryMs: number;
  /** Only for a hash whose fields expire: the next time at which it changes by itself, or 0. */
  readonly changesMs?: number;
}

type RowsAnswer = Extract<TransactionAnswer, { kind: "rows" }>;
const NO_ROWS = { kind: "rows", headers: [], rows: [], ranges: [] } as const;

/** The parts of the participant that reads need. */
export interface ReadScope {
  readonly writes: GroupWrites;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  refusal(): TransactionAnswer;
  readonly queue: LockQueue;
  readonly owns: (key: TransactionKey) => boolean;
}

export class TransactionReads {
  private readonly attempts = new Map<ByteString, AttemptReads>();

  private readonly dataWaits: DataWaits;

  constructor(private readonly scope: ReadScope) {
    this.dataWaits = new DataWaits(scope.writes.evaluator, scope.scheduler);
  }

  get isEmpty(): boolean {
    return this.attempts.size === 0;
  }

  read(request: ReadRequest, done: Answer, tries = 0): void {
    const { writes } = this.scope;
    const notLeader = (): void => done({ kind: "notLeader" });
    writes.whenCurrent(() => this.decode(request, done, tries), notLeader);
  }

  private decode(request: ReadRequest, done: Answer, tries: number): void {
    const { evaluator } = this.scope.writes;
    const { commands: encoded, time } = request;
    if (encoded === undefined || encoded.length === 0) return this.readNow(request, done, tries);
    if (time !== undefined && evaluator.hlc.wouldLeap(time.ms)) return done({ kind: "notLeader" });
    evaluator.hlc.follow(time);
    const commands = evaluator.decodeCommands?.(encoded);
    const keys = time === undefined ? (commands?.keys ?? []) : [];
    this.readNow({ ...request, keys }, done, tries, commands);
  }

  private readNow(request: ReadRequest, done: Answer, tries: number, commands?: CarriedCommands): void {
    const { scope } = this;
    const { evaluator } = scope.writes;
    const { attempt, hasRead } = request;
    const refuse = (): void => {
      this.end(attempt);
      done(scope.refusal());
    };
    // The coordinator's routes may be old. Keys that leave later count as changed.
    if (!request.keys.every(scope.owns) || (request.locksAll && evaluator.isHandingOverKeys)) return refuse();
    if (hasRead && this.watcherOf(attempt, evaluator.hlc.nowMs()) === undefined) return refuse();
    if (hasRead && !request.isWatch && !this.beginCommand(attempt, () => this.read(request, done, tries)))
      return;
    const wantsLocks = request.locksAll || (request.locks && request.keys.length > 0);
    if (wantsLocks && !this.lock(request, () => this.read(request, done, tries), refuse)) return;
    const session = evaluator.beginLatest(tries);
    session.view.passesReadLocks = true;
    evaluator.locks.reader = attempt;
    let rows = this.rowsOf(request, session, commands === undefined);
    const sequence = rows === notReady ? 0 : evaluator.finishCalmly();
    if (rows !== notReady && sequence >= 0 && commands !== undefined)
      rows = this.evaluate(request, commands, tries);
    evaluator.locks.reader = undefined;
    if (rows === notReady) {
      const again = { ...request, locks: false, locksAll: false };
      return evaluator.loadThen(() => this.read(again, done, tries + 1));
    }
    const answer = (): RowsAnswer => ({ clock: evaluator.hlc.read(), ...rows });
    if (sequence < 0) return scope.writes.answerAfter(sequence, answer, done);
    const restsOn = Math.max(sequence, this.sequenceOf(attempt));
    // A tentative answer is usually followed by a prepare, which can join the open batch.
    if (!request.isTentative && restsOn === evaluator.overlay.open.sequence) evaluator.batches.hurry();
    if (!request.isTentative) return scope.writes.answerAfter(restsOn, answer, done);
    this.of(attempt).sequence = restsOn;
    done(restsOn > evaluator.releasedSequence ? { isTentative: true, ...answer() } : answer());
  }

  /** The keys of the commands have just been read, and are watched. */
  private evaluate(
    { attempt, time }: ReadRequest,
    commands: CarriedCommands,
    tries: number,
  ): RowsAnswer | NotReady {
    const { evaluator } = this.scope.writes;
    const { session } = evaluator;
    const reads = this.of(attempt);
    const clock = time ?? { ms: session.stampMs, counter: 0 };
    const { view } = evaluator.beginLatest(tries);
    // No key has expired since that time, and nothing of this evaluation stays.
    view.nowMs = timeInEra(clock.ms);
    view.passesReadLocks = true;
    let firstExpiryMs = 0;
    for (const { seen } of reads.watcher.keys) firstExpiryMs = earlierOf(firstExpiryMs, seen?.expiryMs ?? 0);
    const result = evaluateCarried(evaluator, commands, firstExpiryMs);
    if (result === notReady) return notReady;
    if (result === undefined || rarely("a leader declines the commands of a transaction"))
      return { ...NO_ROWS, clock };
    const { effects, sequence, ...evaluated } = result;
    reads.effects = effects;
    reads.sequence = Math.max(reads.sequence, sequence);
    reached("a leader evaluates the commands of a transaction");
    return { ...NO_ROWS, clock, ...evaluated };
  }

  /** Undefined unless this leader has evaluated the attempt's commands. */
  effectsOf(attempt: Attempt): readonly Effect[] | undefined {
    return this.attempts.get(nameOf(attempt))?.effects;
  }

  /**
   * EXEC continues the attempt that WATCH began. It must not miss a change of libraries that is acknowledged but not finished.
   * Returns false if it waits for such a transaction.
   */
  private beginCommand(attempt: Attempt, again: () => void): boolean {
    const reads = this.of(attempt);
    if (!reads.isWatch) return true;
    reads.isWatch = false;
    const { locks } = this.scope.writes.evaluator;
    return !locks.areAllLocked || !locks.whenEffectsShow(again);
  }

  /** The batch on which the answers to the attempt rest. */
  sequenceOf(attempt: Attempt): number {
    return this.attempts.get(nameOf(attempt))?.sequence ?? 0;
  }

  /** Locks the keys of a request, or all keys, unless others have locked them. */
  private lock(
    { attempt, keys: read, locksAll }: ReadRequest,
    again: () => void,
    refuse: () => void,
  ): boolean {
    const { evaluator } = this.scope.writes;
    // Many transactions read the rows of a group at once, and hardly any changes them. Waiting until none does could take for ever.
    const keys = read.filter(
      ({ database, userKey }) => database !== PLAIN_DATABASE || userKey.charCodeAt(0) !== Space.groupRow,
    );
    const request = {
      attempt,
      // Two attempts that lock a key would block each other later, so the lock conflicts like one for writing.
      keys: lockedKeys(evaluator.databases.all(), keys, []),
      locksAll: locksAll && "writing",
    } as const;
    if (!this.scope.queue.passes(request, "read", again, refuse)) return false;
    const lock = new KeyLock({
      ...request,
      keys: lockedKeys(evaluator.databases.all(), [], keys),
      locksAll: locksAll && "reading",
      expiresMs: locksAll ? ANY_TIME : 0,
    });
    evaluator.locks.add(lock);
    this.of(attempt).locks.push(lock);
    return true;
  }

  private of(attempt: Attempt, isWatch = false): AttemptReads {
    const name = nameOf(attempt);
    let reads = this.attempts.get(name);
    if (reads === undefined) {
      reads = {
        watcher: new Watcher(true),
        locks: [],
        isWatch,
        watchEndsMs: 0,
        heardMs: 0,
        sequence: 0,
        effects: undefined,
        isFirst: !isLater(attempt.started, attempt.age),
      };
      this.attempts.set(name, reads);
    }
    reads.heardMs = this.scope.clock.monotonicMs();
    return reads;
  }

  /**
   * The keys that an attempt has read. Undefined if one of them may have changed since. A key that has expired since the
   * command judged it has changed, too.
   */
  watcherOf(attempt: Attempt, nowMs: number, judgedMs = 0): Watcher | undefined {
    const reads = this.attempts.get(nameOf(attempt));
    if (reads === undefined || reads.watcher.touched) return undefined;
    reads.heardMs = this.scope.clock.monotonicMs();
    const { watcher, watchEndsMs } = reads;
    if (watchEndsMs !== 0 && watchEndsMs <= nowMs) return undefined;
    const hasExpired = watcher.keys.some(({ seen }) => {
      const expiryMs = seen === null ? 0 : seen.expiryMs;
      return expiryMs > judgedMs && expiryMs <= nowMs;
    });
    return hasExpired ? undefined : watcher;
  }

  /**
   * The first time at which a key expires that the attempt may have seen alive, besides those that it watches. 0 if there is none.
   */
  expiryOfOthers(attempt: Attempt): number {
    const locks = this.attempts.get(nameOf(attempt))?.locks ?? [];
    return Math.max(0, ...locks.map(({ request }) => request.expiresMs));
  }

  /** Answers when there is data for the command of an attempt, which has found none. */
  awaitData(request: AwaitRequest, done: (readyKey: ByteString | undefined) => void): void {
    const { attempt } = request;
    if (request.isPop === true && request.keys.every(this.scope.owns)) this.of(attempt);
    // Others must be able to write the keys.
    this.unlock(attempt);
    // Something may have changed since.
    if (this.watcherOf(attempt, 0) === undefined) done(undefined);
    else this.dataWaits.await(request, done);
  }

  hasLock(lock: KeyLock): boolean {
    return this.attempts.get(nameOf(lock.request.attempt))?.locks.includes(lock) === true;
  }

  /** An older attempt needs the keys that this one has locked. They count as changed. */
  revoke(attempt: Attempt): void {
    this.attempts.get(nameOf(attempt))?.watcher.touch();
    this.unlock(attempt);
  }

  private unlock(attempt: Attempt): void {
    const locks = this.attempts.get(nameOf(attempt))?.locks.splice(0) ?? [];
    for (const lock of locks) this.scope.writes.evaluator.locks.end(lock);
  }

  end(attempt: Attempt): void {
    this.forget(nameOf(attempt));
  }

  private forget(name: ByteString): void {
    const reads = this.attempts.get(name);
    if (reads === undefined) return;
    this.attempts.delete(name);
    reads.watcher.end();
    this.dataWaits.end(name);
    for (const lock of reads.locks) this.scope.writes.evaluator.locks.end(lock);
  }

  /** All keys may have changed. */
  touchAll(): void {
    for (const { watcher } of this.attempts.values()) watcher.touch();
  }

  /** A library or a script may have changed. Such rows are not watched, so every command may have read one. */
  touchCommands(): void {
    for (const { watcher, isWatch } of this.attempts.values()) if (!isWatch) watcher.touch();
  }

  clear(): void {
    for (const name of [...this.attempts.keys()]) this.forget(name);
  }

  /** Ends the attempts of coordinators that are gone. */
  forgetSilent(): void {
    const nowMs = this.scope.clock.monotonicMs();
    for (const [name, { heardMs, isFirst, locks }] of [...this.attempts]) {
      const isBrief = isFirst && locks.every(({ request }) => request.locksAll === false);
      const locksMs = isBrief ? FORGET_FIRST_LOCKS_MS : FORGET_LOCKS_MS;
      if (nowMs - heardMs >= (locks.length > 0 ? locksMs : FORGET_MS)) this.forget(name);
    }
  }

  private rowsOf(
    request: ReadRequest,
    session: Session,
    wantsValues: boolean,
  ): Omit<RowsAnswer, "clock"> | NotReady {
    // Ask for everything before giving up, so that all missing rows are loaded together.
    const headers = request.keys.map((key) => headerOf(session, key, request.isWatch, wantsValues));
    const rows = request.rows.map((key) => session.get(physicalRow(session, key)));
    const ranges = request.ranges.map((range) => pageOf(session, range));
    if (!areReady(headers) || !areReady(rows) || !areReady(ranges)) return notReady;
    if (request.keys.length > 0) this.watch(request, session, headers);
    return { kind: "rows", headers: headers.map((header) => header?.value ?? null), rows, ranges };
  }

  private watch(
    { attempt, keys, isWatch }: ReadRequest,
    session: Session,
    headers: readonly (SeenHeader | null)[],
  ): void {
    const reads = this.of(attempt, isWatch);
    const { watcher, locks } = reads;
    const isLocked = locks.length > 0;
    if (isLocked && headers.some((header) => header?.changesMs !== undefined)) this.stopViews(attempt);
    keys.forEach(({ database, userKey }, at) => {
      const header = headers[at]!;
      const seen =
        header === null
          ? null
          : { expiryMs: isLocked ? header.expiryMs : (header.changesMs ?? header.expiryMs) };
      if (isWatch && seen !== null) reads.watchEndsMs = earlierOf(reads.watchEndsMs, seen.expiryMs);
      const physical = database === PLAIN_DATABASE ? PLAIN_PHYSICAL : session.database(database);
      this.scope.writes.evaluator.watches.watch(watcher, { logical: database, userKey, seen, physical });
    });
  }

  /**
   * If a field expires every millisecond, no attempt would be fast enough. So one that has locked the hash is not refused for that.
   * Instead, nobody sees a field go: commands wait for the lock of the key, and pinned views for this one.
   */
  private stopViews(attempt: Attempt): void {
    if (this.expiryOfOthers(attempt) === ANY_TIME) return;
    const lock = new KeyLock({ attempt, keys: [], locksAll: false, expiresMs: ANY_TIME });
    this.scope.writes.evaluator.locks.add(lock);
    this.of(attempt).locks.push(lock);
  }
}

function headerOf(
  session: Session,
  { database, userKey }: TransactionKey,
  isWatch: boolean,
  wantsValue: boolean,
): SeenHeader | null | NotReady {
  if (database === PLAIN_DATABASE) {
    const row = session.get(userKey);
    return row === notReady || row === null ? row : { value: row, expiryMs: 0 };
  }
  const physical = session.database(database);
  const header = session.header(physical, userKey);
  if (header === notReady || header === null) return header;
  // Elements change without their header, and the client reads them from committed data. So WATCH waits for all earlier writes.
  if (isWatch && hasElementRows(header)) session.observeAll();
  const value = wantsValue ? encodeValueHeader(header) : "";
  const { expiryMs } = header;
  if (!hasFieldTimes(header)) return { value, expiryMs };
  const changesMs = nextExpiryOf(session, { database: physical, key: userKey, header });
  return changesMs === notReady ? notReady : { value, expiryMs, changesMs };
}

function areReady<T>(answers: T[]): answers is Exclude<T, NotReady>[] {
  return answers.every((answer) => answer !== notReady);
}

/** The first page of a range that has rows, or an empty one at its end. */
function pageOf(session: Session, range: RowRange): RowsAnswer["ranges"][number] | NotReady {
  const logical = databaseOfRow(range.lower);
  let { lower, upper } = physicalRange(session, range.lower, range.upper);
  const { maxRows, maxBytes, reverse, valuePrefixBytes } = range;
  const limits = { maxRows, maxBytes, reverse, ...(valuePrefixBytes > 0 && { valuePrefixBytes }) };
  for (;;) {
    const page = session.scan(lower, upper, limits);
    if (page === notReady) return notReady;
    const { values, next } = page;
    if (page.keys.length > 0 || next === undefined) {
      const keys = logical === undefined ? page.keys : page.keys.map((key) => rowInDatabase(key, logical));
      return { keys, values, isDone: next === undefined };
    }
    if (reverse) upper = next;
    else lower = next;
  }
}
