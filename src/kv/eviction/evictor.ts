// Evicts keys of one group, on its leader and for one term. Followers see plain deletions.
//
// A round deletes victims until their bytes cover the excess. The sizes in storage show only applied rows, so the next round begins
// when these deletions are applied. If clients add data faster than that, their writes wait.
import { prefixEnd, timeInEra } from "../../base/index";
import type { ByteString } from "../../base/index";
import {
  Space,
  ValueType,
  collectionTombstoneKey,
  elementPrefix,
  hasElementRows,
  headerKey,
  valueHeaderLength,
  versionBytes,
} from "../../storage/index";
import type { ScanPage, Tally, ValueHeader } from "../../storage/index";
import type { Evaluator } from "../evaluator";
import type { PinnedView } from "../long/pinned-view";
import { notReady } from "../steps";
import type { NotReady } from "../steps";
import { Victims } from "./victims";
import type { Victim, VictimOptions } from "./victims";

const MAX_SAMPLES_A_ROUND = 32;
/** Writes wait while the excess has grown by this part of the allowed size, plus these bytes. */
const MARGIN_SHARE = 0.05;
const MARGIN_BYTES = 1024 * 1024;
/** The size of a larger collection is estimated from its first rows. */
const MEASURED_ELEMENTS = { maxRows: 256, maxBytes: 256 * 1024, isBulk: true };

export interface EvictorOptions extends VictimOptions {
  /** Nothing is evicted while this returns true, because writes are held. */
  readonly isHeld: () => boolean;
}

/** The bytes that an eviction frees. Those of a collection have to be read. */
type Freed = number | Promise<number>;

export class Evictor {
  private readonly term: number;
  private readonly victims: Victims;
  private chosen: Victim[] = [];
  private chosenAtMs = 0;
  private phase: "idle" | "evicting" | "stopped" = "idle";
  /** The lowest excess since the evictor began. A limit that was lowered must not stop all writes until it is reached. */
  private leastExcessBytes = Infinity;

  constructor(
    readonly evaluator: Evaluator,
    private readonly group: number,
    private readonly options: EvictorOptions,
  ) {
    this.term = evaluator.leadershipTerm;
    this.victims = new Victims(group, options);
    evaluator.session.recency = evaluator.longWrites.session.recency = options.recency;
  }

  /** If not, call `stop`. */
  get leads(): boolean {
    return this.evaluator.available && this.evaluator.leadershipTerm === this.term;
  }

  stop(): void {
    const { evaluator } = this;
    this.phase = "stopped";
    evaluator.session.recency = evaluator.longWrites.session.recency = undefined;
    this.holdWrites(false);
  }

  /** Call this often, with the group's applied size. */
  limit(bytes: number, allowedBytes: number): void {
    const excess = Math.max(0, bytes - allowedBytes);
    this.leastExcessBytes = Math.min(this.leastExcessBytes, excess);
    this.holdWrites(excess - this.leastExcessBytes > allowedBytes * MARGIN_SHARE + MARGIN_BYTES);
    if (excess > 0 && this.phase === "idle" && this.mayEvict) void this.round(excess);
  }

  private get mayEvict(): boolean {
    return this.phase !== "stopped" && this.leads && !this.options.isHeld();
  }

  private holdWrites(holds: boolean): void {
    const { evaluator } = this;
    if (evaluator.isOverfull === holds) return;
    evaluator.isOverfull = holds;
    if (!holds) evaluator.scheduler.atTurnEnd("evaluate", () => evaluator.relieve());
  }

  private async round(excessBytes: number): Promise<void> {
    const { evaluator } = this;
    this.phase = "evicting";
    let left = excessBytes;
    let leftAtSample = Infinity;
    // The index of times shows the same keys until their deletions are applied.
    const isByTime = this.options.policy === "volatile-ttl";
    if (isByTime) this.chosen = [];
    for (let samples = isByTime ? 1 : MAX_SAMPLES_A_ROUND; left > 0 && this.mayEvict;) {
      const victim = this.chosen.pop();
      if (victim !== undefined) {
        const freed = this.evict(victim);
        left -= typeof freed === "number" ? freed : await freed;
      } else if (samples-- > 0 && left < leftAtSample) {
        this.chosenAtMs = evaluator.hlc.nowMs();
        leftAtSample = left;
        this.chosen = await this.victims.next(this.tallies(), () => evaluator.hlc.nowMs());
      } else break;
    }
    // The victims may be locked by a transaction that itself waits to write.
    if (left === excessBytes) this.leastExcessBytes = Infinity;
    if (this.leads) evaluator.views.pin((view) => this.endRound(view));
    else this.endRound(undefined);
  }

  private endRound(view: PinnedView | undefined): void {
    view?.release();
    if (this.phase === "evicting") this.phase = "idle";
  }

  private tallies(): readonly Tally[] {
    const databases = this.evaluator.databases.all();
    return this.options.storage
      .readTallies(this.group, Space.header)
      .filter(({ id }) => databases.includes(id));
  }

  private evict(victim: Victim, attempt = 0): Freed {
    const { evaluator } = this;
    if (!this.mayEvict) return 0;
    if (evaluator.busy)
      return new Promise((done) => evaluator.whenFree(() => done(this.evict(victim, attempt))));
    const session = evaluator.beginLatest(attempt);
    session.recency = undefined;
    const freed = this.remove(victim);
    session.recency = this.options.recency;
    if (freed !== notReady) return evaluator.finish() < 0 ? 0 : freed;
    if (session.awaitedLock === undefined)
      return new Promise((done) => evaluator.loadThen(() => done(this.evict(victim, attempt + 1))));
    evaluator.abandon();
    return 0;
  }

  private remove(victim: Victim): Freed | NotReady {
    const { session, databases, ownership, events, statistics } = this.evaluator;
    const { database, userKey } = victim;
    const [row, logical] = [headerKey(database, userKey), databases.logical(database)];
    if (logical < 0 || ownership.hides(row)) return 0;
    const header = session.header(database, userKey);
    if (header === notReady) return notReady;
    if (header === null || this.isSpared(victim, header)) return 0;
    const isString = header.type === ValueType.string;
    const bytes =
      row.length +
      valueHeaderLength(header.expiryMs, header.length) +
      (isString ? header.length : header.rest.length);
    const prefix = hasElementRows(header)
      ? elementPrefix(database, userKey, versionBytes(header.versionMs, header.versionCounter))
      : undefined;
    const freed = prefix === undefined || isString ? bytes : this.measure(prefix, header.length, bytes);
    session.removeHeader(database, userKey, header);
    if (prefix !== undefined) {
      // Left to the sweeper, the elements would still count in the next round.
      session.deleteGarbage(prefix, prefixEnd(prefix)!);
      session.delete(collectionTombstoneKey(prefix));
    }
    statistics.evictedTotal++;
    events?.evicted(session, logical, userKey);
    return freed;
  }

  /** The key may have been used, or have lost its expiry, since it was chosen. */
  private isSpared({ database, userKey }: Victim, { expiryMs, versionMs }: ValueHeader): boolean {
    const { policy, recency } = this.options;
    if (expiryMs === 0 && policy.startsWith("volatile")) return true;
    // While writes wait, something has to go, even if all keys are in use.
    if (recency === undefined || this.evaluator.isOverfull) return false;
    const readMs = recency.lastReadMs(database, userKey, this.evaluator.session.nowMs);
    return Math.max(readMs, timeInEra(versionMs)) > this.chosenAtMs;
  }

  private async measure(prefix: ByteString, elements: number, headerBytes: number): Promise<number> {
    const request = { lower: prefix, upper: prefixEnd(prefix)!, ...MEASURED_ELEMENTS };
    const { keys, values, done } = await new Promise<ScanPage>((loaded) =>
      this.options.storage.loadScan(this.group, request, loaded),
    );
    // The deletion was applied first. The round ends, and the next one knows the size.
    if (keys.length === 0) return Infinity;
    const bytes = keys.reduce((sum, key, at) => sum + key.length + values[at]!.length, 0);
    return headerBytes + (done ? bytes : bytes * Math.max(1, elements / keys.length));
  }
}
