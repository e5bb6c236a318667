// The sweeper reclaims garbage in the background: expired keys and fields, elements whose incarnation no header names any more,
// and flushed databases.
//
// 1. Storage looks through the rows on its loader threads, at a limited rate, and names candidates.
// 2. The sweeper checks each candidate again in the latest view.
// 3. It deletes the real garbage through the log, like any other write.
//
// Storage never removes anything by itself. Tombstones only help to find garbage sooner. After a pass that found
// nothing the sweeper rests until something has changed (garbage-pass.ts).
import type { ByteString, Scheduler } from "../../base/index";
import { prefixEnd } from "../../base/index";
import {
  Space,
  TombstoneKind,
  collectionTombstoneKey,
  databaseOfKey,
  databaseRange,
  databaseTombstoneKey,
  elementPrefixLength,
  hasElementRows,
  owningVersion,
  parseElementKey,
  u32String,
  userKeyOfHeader,
  versionBytes,
} from "../../storage/index";
import type { Garbage, Storage } from "../../storage/index";
import type { Evaluator } from "../evaluator";
import { hasDueFields } from "../hash-fields/expired-fields";
import { GarbagePass } from "./garbage-pass";
import { SharedPause } from "./shared-pause";
import { notReady } from "../steps";

/** All groups of a node may share one object. */
export class SweeperStatistics {
  passesTotal = 0;
  rowsExaminedTotal = 0;
  expiredTotal = 0;
  orphansTotal = 0;
  databasesTotal = 0;
}

export interface SweeperOptions {
  /** By default, the sweeper has its own. */
  readonly statistics?: SweeperStatistics;
  readonly storage: Storage;
  readonly scheduler: Scheduler;
  readonly group: number;
  /** Shared by all sweepers of a node. By default, the sweeper has its own. */
  readonly idle?: SharedPause;
  /** The most rows to examine per second. */
  readonly rowsPerSecond: number;
  /** Nothing is reclaimed while this returns true, because writes are held. */
  readonly isHeld?: () => boolean;
}

/** Pause between two steps of a pass. */
const STEP_MS = 100;
/** Pause after a pass that found nothing. A resting sweeper checks this often whether it may go on resting. */
const IDLE_MS = 1000;
/** The longest rest. If the rule for resting were ever wrong, garbage would still be found after this time. */
const REST_MAX_MS = 60_000;
/** Expired fields of hashes are deleted in turns of about this many, with a pause in between. */
const FIELDS_A_TURN = 500;
const FIELDS_PAUSE_MS = 5;
/** Rewriting a header takes as long as deleting this many fields. */
const FIELDS_OF_A_HEADER = 10;

export function idlePause(scheduler: Scheduler): SharedPause {
  return new SharedPause(scheduler, IDLE_MS);
}

export class Sweeper {
  private readonly evaluator: Evaluator;
  private readonly options: SweeperOptions;
  private next: ByteString | undefined = undefined;
  private found = false;
  /** The current pass, or the last one. The first value stands for a pass that never ends. */
  private pass = new GarbagePass(0, []);
  private restedMs = 0;
  /** The last committed entry, once storage has applied it. */
  private settledIndex = -1;
  /** Candidates that wait for a header from disk. */
  private loading = 0;
  /** The header keys of hashes with due fields. The pass goes on when none is left. */
  private readonly dueHashes = new Set<ByteString>();
  private fieldsInTurn = 0;
  private cancel: (() => void) | undefined;
  private stopped = false;
  /** If false, expired keys stay until a command meets them. */
  expires = true;
  readonly statistics: SweeperStatistics;
  private readonly idle: SharedPause;

  constructor(evaluator: Evaluator, options: SweeperOptions) {
    this.idle = options.idle ?? idlePause(options.scheduler);
    this.evaluator = evaluator;
    this.options = options;
    this.statistics = options.statistics ?? new SweeperStatistics();
  }

  start(): void {
    this.schedule(STEP_MS);
  }

  stop(): void {
    this.stopped = true;
    this.cancel?.();
  }

  /** Whether another pass would find nothing. False during a pass. */
  get isResting(): boolean {
    const { evaluator } = this;
    if (this.restedMs >= REST_MAX_MS) return false;
    return this.pass.suffices(this.appliedIndex, evaluator.databases.all(), evaluator.hlc.nowMs());
  }

  private get appliedIndex(): number {
    const { committedIndex } = this.evaluator;
    // Without new entries, there is nothing to apply.
    if (committedIndex === this.settledIndex) return committedIndex;
    const { index } = this.options.storage.readApplied(this.options.group);
    if (index === committedIndex) this.settledIndex = index;
    return index;
  }

  private schedule(delayMs: number): void {
    if (this.stopped) return;
    const step = (): void => this.step();
    this.cancel = delayMs === IDLE_MS ? this.idle.after(step) : this.options.scheduler.after(delayMs, step);
  }

  private step(): void {
    const { evaluator } = this;
    const { storage, group, rowsPerSecond, isHeld } = this.options;
    if (!evaluator.available) return this.schedule(IDLE_MS);
    if (evaluator.congested || isHeld?.() === true) return this.schedule(STEP_MS);
    if (this.loading > 0) return this.schedule(this.fieldsInTurn > 0 ? FIELDS_PAUSE_MS : STEP_MS);
    this.fieldsInTurn = 0;
    if (this.dueHashes.size > 0) return this.sweepFields();
    if (this.next === undefined) {
      if (this.isResting) {
        this.restedMs += IDLE_MS;
        return this.schedule(IDLE_MS);
      }
      this.restedMs = 0;
      this.pass = new GarbagePass(this.appliedIndex, evaluator.databases.all());
    }
    const maxRows = Math.max(1, Math.floor((rowsPerSecond * STEP_MS) / 1000));
    const request = {
      from: this.next,
      maxRows,
      nowMs: evaluator.hlc.nowMs(),
      databases: evaluator.databases.all(),
    };
    storage.findGarbage(group, request, (garbage) => evaluator.whenFree(() => this.endStep(garbage)));
  }

  private endStep(garbage: Garbage): void {
    if (this.stopped) return;
    this.statistics.rowsExaminedTotal += garbage.rowsExamined;
    this.pass.met(garbage);
    if (this.evaluator.available) this.reclaim(garbage);
    this.next = garbage.next;
    if (this.next !== undefined) return this.schedule(STEP_MS);
    this.statistics.passesTotal++;
    const delayMs = this.found ? STEP_MS : IDLE_MS;
    this.found = false;
    this.schedule(delayMs);
  }

  private reclaim(garbage: Garbage): void {
    if (this.expires) for (const key of garbage.expired) this.evaluate(() => this.expire(key));
    for (const prefix of garbage.orphans) this.evaluate(() => this.deleteOrphans(prefix));
    for (const database of garbage.databases) this.evaluate(() => this.deleteDatabase(database));
  }

  /** Checks one candidate. If a header is not in memory, the check runs again after it was loaded. */
  private evaluate(check: () => boolean | typeof notReady, attempt = 0): void {
    const { evaluator } = this;
    // The next pass finds skipped candidates again. None is checked during a long write, because the rows that it has
    // staged look like garbage.
    if (this.stopped || !evaluator.available || evaluator.busy || this.options.isHeld?.() === true) return;
    evaluator.beginLatest(attempt);
    const outcome = check();
    // Locked keys belong to a transaction. The next pass finds them again.
    if (evaluator.session.awaitedLock !== undefined) return evaluator.abandon();
    if (outcome === notReady) {
      this.loading++;
      evaluator.loadThen(() => {
        evaluator.whenFree(() => {
          this.loading--;
          this.evaluate(check, attempt + 1);
        });
      });
      return;
    }
    evaluator.finish();
    if (outcome) this.found = true;
  }

  /** Reading an expired header deletes it. */
  private expire(key: ByteString): boolean | typeof notReady {
    const { session, ownership } = this.evaluator;
    if (ownership.hides(key)) return false;
    const header = session.header(databaseOfKey(key), userKeyOfHeader(key));
    if (header === notReady) return notReady;
    if (header !== null && hasDueFields(header, session.nowMs)) this.dueHashes.add(key);
    if (!session.hasWritten) return this.dueHashes.has(key);
    this.statistics.expiredTotal++;
    return true;
  }

  private sweepFields(): void {
    for (const key of this.dueHashes) {
      if (this.fieldsInTurn >= FIELDS_A_TURN) break;
      this.dueHashes.delete(key);
      this.fieldsInTurn += FIELDS_OF_A_HEADER;
      if (this.expires) this.evaluate(() => this.expireFields(key));
    }
    this.schedule(FIELDS_PAUSE_MS);
  }

  /** A hash that still has due fields afterwards goes to the end of the queue. */
  private expireFields(row: ByteString): boolean | typeof notReady {
    const { session, ownership } = this.evaluator;
    if (ownership.hides(row)) return false;
    const [database, key] = [databaseOfKey(row), userKeyOfHeader(row)];
    const header = session.header(database, key);
    if (header === notReady) return notReady;
    if (header === null || !hasDueFields(header, session.nowMs)) return false;
    const changed = session.expireFields({ database, key, header }, FIELDS_A_TURN);
    if (changed === notReady) return notReady;
    this.fieldsInTurn += header.length - changed.length;
    if (hasDueFields(changed, session.nowMs)) this.dueHashes.add(row);
    return true;
  }

  private deleteOrphans(prefix: ByteString): boolean | typeof notReady {
    const { session, ownership } = this.evaluator;
    // The elements of a key that is arriving may be ahead of its header.
    if (ownership.receives(prefix)) return false;
    const parts = elementPrefixLength(prefix) === prefix.length ? parseElementKey(prefix) : undefined;
    const upper = prefixEnd(prefix);
    if (parts === undefined || upper === undefined) return false;
    const header = ownership.hides(prefix) ? null : session.header(parts.db, parts.userKey);
    if (header === notReady) return notReady;
    if (header !== null && hasElementRows(header)) {
      if (versionBytes(header.versionMs, header.versionCounter) === owningVersion(parts.version))
        return false;
    }
    session.deleteGarbage(prefix, upper);
    session.delete(collectionTombstoneKey(prefix));
    this.statistics.orphansTotal++;
    return true;
  }

  private deleteDatabase(database: number): boolean {
    if (this.evaluator.databases.isNamed(database)) return false;
    const { session } = this.evaluator;
    for (const space of [Space.header, Space.element]) {
      const { lower, upper } = databaseRange(space, database);
      session.deleteGarbage(lower, upper);
    }
    for (const kind of [TombstoneKind.collection, TombstoneKind.key]) {
      const lower = String.fromCharCode(Space.tombstone, kind) + u32String(database);
      session.deleteGarbage(lower, prefixEnd(lower)!);
    }
    session.delete(databaseTombstoneKey(database));
    this.statistics.databasesTotal++;
    return true;
  }
}
