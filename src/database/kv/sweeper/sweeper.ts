// The sweeper reclaims garbage in the background: elements whose incarnation no header names any more, and flushed databases.
// Its expirer deletes expired keys and fields (expirer.ts).
//
// 1. Storage looks through the rows on its loader threads, at a limited rate, and names candidates.
// 2. The sweeper checks each candidate again in the latest view.
// 3. It deletes the real garbage through the log, like any other write.
//
// Storage never removes anything by itself. Tombstones only help to find garbage sooner: a pass begins with them, and a long pass
// returns to them twice a second. While a pass finds nothing, it goes slowly, because it would never end on a busy node. After a pass
// that found nothing the sweeper rests until something has changed (garbage-pass.ts).
import type { ByteString } from "../../../base/primitives/index";
import { IDLE_POLL_MS, isIdle, nextPoll, prefixEnd } from "../../../base/primitives/index";
import {
  DATABASE_SPACES,
  MAX_KEY_BYTES,
  Space,
  TombstoneKind,
  databaseRange,
  databaseTombstoneKey,
  notInMemory,
  u32String,
} from "../../../storage/engine/index";
import type { Garbage } from "../../../storage/engine/index";
import type { Evaluator } from "../evaluator";
import { changedDatabases } from "../rows/overlay/changed-rows";
import type { NotReady } from "../steps";
import { CandidateChecks } from "./candidate-checks";
import { Expirer } from "./expirer";
import { GarbagePass, hasCandidates } from "./garbage-pass";
import { deleteOrphans } from "./orphans";
import { IDLE_MS, SweeperStatistics } from "./sweeper-options";
import type { SweeperOptions } from "./sweeper-options";

/** Pause between two steps of a pass. */
const STEP_MS = 100;
/** The longest rest, unless the node is idle. If the rule for resting were ever wrong, garbage would still be found after this time. */
const REST_MAX_MS = 60_000;
/** A step after one without candidates examines this share of the rows that the rate allows, or so many rows. */
const SLOW_SHARE = 1 / 100;
const SLOW_MIN_ROWS = 20;
const STEPS_BETWEEN_TOMBSTONES = IDLE_MS / STEP_MS;
const FIRST_KEY = { maxRows: 1, maxBytes: MAX_KEY_BYTES, valuePrefixBytes: 0 };

export class Sweeper {
  private next: ByteString | undefined = undefined;
  private isFruitful = false;
  /** Where a return to the tombstones continues. */
  private nextTombstone: ByteString | undefined = undefined;
  /** The steps and the applied index since the tombstones were last examined. */
  private sinceTombstones = { steps: 0, appliedIndex: 0 };
  /** The current pass, or the last one. The first value stands for a pass that never ends. */
  private pass = new GarbagePass(0, []);
  private restedMs = 0;
  /** The last committed entry, once storage has applied it. */
  private settledIndex = -1;
  private readonly checks: CandidateChecks;
  private readonly expirer: Expirer;
  private cancel: (() => void) | undefined;
  private stopped = false;
  /** If false, expired keys stay until a command meets them. */
  expires = true;
  readonly statistics: SweeperStatistics;

  constructor(
    private readonly evaluator: Evaluator,
    private readonly options: SweeperOptions,
  ) {
    this.statistics = options.statistics ?? new SweeperStatistics();
    const isHeld = (): boolean => this.stopped || options.isHeld?.() === true;
    this.checks = new CandidateChecks(evaluator, isHeld);
    this.expirer = new Expirer(evaluator, {
      ...options,
      statistics: this.statistics,
      isHeld: () => isHeld() || !this.expires,
      appliedIndex: () => this.appliedIndex,
    });
  }

  start(): void {
    this.expirer.start();
    this.schedule(STEP_MS);
  }

  stop(): void {
    this.stopped = true;
    this.cancel?.();
    this.expirer.stop();
  }

  /** Whether there is nothing to delete. False during a pass. */
  get isResting(): boolean {
    return !this.needsPass && this.expirer.waitMs > 0;
  }

  private get needsPass(): boolean {
    return (
      this.restedMs >= REST_MAX_MS || !this.pass.suffices(this.appliedIndex, this.evaluator.databases.all())
    );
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
    this.cancel = nextPoll(this.options.scheduler, step, delayMs, IDLE_POLL_MS);
  }

  private step(): void {
    const { evaluator } = this;
    const { isHeld } = this.options;
    if (!evaluator.available) return this.schedule(IDLE_MS);
    if (evaluator.congested || isHeld?.() === true || this.checks.loading > 0) return this.schedule(STEP_MS);
    if (this.next === undefined) {
      if (!this.needsPass) {
        this.restedMs += IDLE_MS;
        return this.schedule(IDLE_MS);
      }
      this.restedMs = 0;
      this.pass = new GarbagePass(this.appliedIndex, evaluator.databases.all());
      this.sinceTombstones = { steps: 0, appliedIndex: this.appliedIndex };
    }
    if (!this.returnsToTombstones())
      return this.search(this.next, this.isFruitful, (garbage) => this.endStep(garbage));
    this.search(this.nextTombstone, this.nextTombstone !== undefined, ({ next }) => {
      this.nextTombstone = isTombstone(next) ? next : undefined;
      this.schedule(STEP_MS);
    });
  }

  private returnsToTombstones(): boolean {
    if (this.nextTombstone !== undefined) return true;
    const since = this.sinceTombstones;
    if (this.next === undefined || isTombstone(this.next) || ++since.steps < STEPS_BETWEEN_TOMBSTONES)
      return false;
    this.sinceTombstones = { steps: 0, appliedIndex: this.appliedIndex };
    return this.sinceTombstones.appliedIndex !== since.appliedIndex;
  }

  private search(from: ByteString | undefined, isFast: boolean, then: (garbage: Garbage) => void): void {
    const { evaluator } = this;
    const { storage, group, rowsPerSecond, scheduler } = this.options;
    const allowed = Math.max(1, Math.floor((rowsPerSecond * STEP_MS) / 1000));
    // An idle node takes a hundredth of the steps, so full ones keep the slow rate.
    const maxRows =
      isFast || isIdle(scheduler)
        ? allowed
        : Math.min(allowed, Math.max(SLOW_MIN_ROWS, Math.floor(allowed * SLOW_SHARE)));
    storage.findGarbage(group, { from, maxRows, databases: evaluator.databases.all() }, (garbage) =>
      evaluator.whenFree(() => {
        if (this.stopped) return;
        this.statistics.rowsExaminedTotal += garbage.rowsExamined;
        if (evaluator.available) this.reclaim(garbage);
        then(garbage);
      }),
    );
  }

  private endStep(garbage: Garbage): void {
    this.pass.met(garbage);
    this.isFruitful = hasCandidates(garbage);
    this.next = garbage.next;
    if (this.next !== undefined) return this.schedule(STEP_MS);
    this.statistics.passesTotal++;
    const delayMs = this.checks.found ? STEP_MS : IDLE_MS;
    this.checks.found = false;
    this.schedule(delayMs);
  }

  private reclaim(garbage: Garbage): void {
    for (const prefix of garbage.orphans) this.checks.evaluate(() => this.deleteOrphans(prefix));
    if (garbage.databases.length === 0) return;
    // A step can meet thousands of databases. Those with unapplied rows wait for a later pass, so storage has all rows of the others.
    const unapplied = changedDatabases(this.evaluator.overlay);
    for (const database of garbage.databases)
      if (!unapplied.has(database)) this.checks.evaluate(() => this.deleteDatabase(database));
  }

  private deleteOrphans(prefix: ByteString): boolean | NotReady {
    const outcome = deleteOrphans(this.evaluator, prefix);
    if (outcome === true) this.statistics.orphansTotal++;
    return outcome;
  }

  private deleteDatabase(database: number): boolean {
    const { databases, session, streamRescue } = this.evaluator;
    if (databases.isNamed(database) || streamRescue.needs(database)) return false;
    const tombstones = String.fromCharCode(Space.tombstone, TombstoneKind.collection) + u32String(database);
    const ranges = DATABASE_SPACES.map((space) => databaseRange(space, database));
    // Each deleted range slows RocksDB's reads until a compaction drops it. FLUSHALL has 64 ranges, and most of them are empty.
    for (const { lower, upper } of [...ranges, { lower: tombstones, upper: prefixEnd(tombstones)! }])
      if (this.mayHaveRows(lower, upper)) session.deleteGarbage(lower, upper);
    session.delete(databaseTombstoneKey(database));
    this.statistics.databasesTotal++;
    return true;
  }

  private mayHaveRows(lower: ByteString, upper: ByteString): boolean {
    const page = this.options.storage.scan(this.options.group, { lower, upper, ...FIRST_KEY }, "memory");
    return page === notInMemory || page.keys.length > 0;
  }
}

function isTombstone(key: ByteString | undefined): boolean {
  return key?.charCodeAt(0) === Space.tombstone;
}
