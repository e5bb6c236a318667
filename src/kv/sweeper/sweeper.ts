// The sweeper reclaims garbage in the background: elements whose incarnation no header names any more, and flushed databases.
// Its expirer deletes expired keys and fields (expirer.ts).
//
// 1. Storage looks through the rows on its loader threads, at a limited rate, and names candidates.
// 2. The sweeper checks each candidate again in the latest view.
// 3. It deletes the real garbage through the log, like any other write.
//
// Storage never removes anything by itself. Tombstones only help to find garbage sooner. After a pass that found
// nothing the sweeper rests until something has changed (garbage-pass.ts).
import type { ByteString } from "../../base/index";
import { prefixEnd } from "../../base/index";
import {
  DATABASE_SPACES,
  Space,
  TombstoneKind,
  databaseRange,
  databaseTombstoneKey,
  u32String,
} from "../../storage/index";
import type { Garbage } from "../../storage/index";
import type { Evaluator } from "../evaluator";
import type { NotReady } from "../steps";
import { CandidateChecks } from "./candidate-checks";
import { Expirer } from "./expirer";
import { GarbagePass } from "./garbage-pass";
import { deleteOrphans } from "./orphans";
import type { SharedPause } from "./shared-pause";
import { IDLE_MS, SweeperStatistics, idlePause } from "./sweeper-options";
import type { SweeperOptions } from "./sweeper-options";

/** Pause between two steps of a pass. */
const STEP_MS = 100;
/** The longest rest. If the rule for resting were ever wrong, garbage would still be found after this time. */
const REST_MAX_MS = 60_000;

export class Sweeper {
  private next: ByteString | undefined = undefined;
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
  private readonly idle: SharedPause;

  constructor(
    private readonly evaluator: Evaluator,
    private readonly options: SweeperOptions,
  ) {
    this.idle = options.idle ?? idlePause(options.scheduler);
    this.statistics = options.statistics ?? new SweeperStatistics();
    const isHeld = (): boolean => this.stopped || options.isHeld?.() === true;
    this.checks = new CandidateChecks(evaluator, isHeld);
    this.expirer = new Expirer(evaluator, {
      ...options,
      idle: this.idle,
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
    this.cancel = delayMs === IDLE_MS ? this.idle.after(step) : this.options.scheduler.after(delayMs, step);
  }

  private step(): void {
    const { evaluator } = this;
    const { storage, group, rowsPerSecond, isHeld } = this.options;
    if (!evaluator.available) return this.schedule(IDLE_MS);
    if (evaluator.congested || isHeld?.() === true || this.checks.loading > 0) return this.schedule(STEP_MS);
    if (this.next === undefined) {
      if (!this.needsPass) {
        this.restedMs += IDLE_MS;
        return this.schedule(IDLE_MS);
      }
      this.restedMs = 0;
      this.pass = new GarbagePass(this.appliedIndex, evaluator.databases.all());
    }
    const maxRows = Math.max(1, Math.floor((rowsPerSecond * STEP_MS) / 1000));
    const request = { from: this.next, maxRows, databases: evaluator.databases.all() };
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
    const delayMs = this.checks.found ? STEP_MS : IDLE_MS;
    this.checks.found = false;
    this.schedule(delayMs);
  }

  private reclaim(garbage: Garbage): void {
    for (const prefix of garbage.orphans) this.checks.evaluate(() => this.deleteOrphans(prefix));
    for (const database of garbage.databases) this.checks.evaluate(() => this.deleteDatabase(database));
  }

  private deleteOrphans(prefix: ByteString): boolean | NotReady {
    const outcome = deleteOrphans(this.evaluator, prefix);
    if (outcome === true) this.statistics.orphansTotal++;
    return outcome;
  }

  private deleteDatabase(database: number): boolean {
    const { databases, session, streamRescue } = this.evaluator;
    if (databases.isNamed(database) || streamRescue.needs(database)) return false;
    for (const space of DATABASE_SPACES) {
      const { lower, upper } = databaseRange(space, database);
      session.deleteGarbage(lower, upper);
    }
    const tombstones = String.fromCharCode(Space.tombstone, TombstoneKind.collection) + u32String(database);
    session.deleteGarbage(tombstones, prefixEnd(tombstones)!);
    session.delete(databaseTombstoneKey(database));
    this.statistics.databasesTotal++;
    return true;
  }
}
