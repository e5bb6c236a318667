// Evicts keys of one group, on its leader and for one term. Followers see plain deletions.
//
// A round deletes victims until their bytes cover the group's share of the excess. The sizes in storage show only applied rows, so
// the next round begins when these deletions are applied.
import { prefixEnd } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import {
  ValueType,
  collectionTombstoneKey,
  companionOf,
  elementPrefix,
  hasElementRows,
  hasFieldTimes,
  headerKey,
  valueHeaderLength,
  versionBytes,
} from "../../../storage/engine/index";
import type { ScanPage, ValueHeader } from "../../../storage/engine/index";
import type { Evaluator } from "../evaluator";
import { notReady } from "../steps";
import type { NotReady } from "../steps";
import { LiveSize } from "./live-size";
import { VICTIMS_PART, pointsOf } from "./ranks";
import type { GroupRanks } from "./ranks";
import type { StoredSize } from "./stored-size";
import { Upkeep } from "./upkeep";
import { Victims } from "./victims";
import type { Sample, Victim, VictimOptions } from "./victims";

const MAX_SAMPLES_A_ROUND = 32;
/** A sample is renewed at this age. One that has all keys is renewed sooner, because it lacks the new ones. */
const [SAMPLE_MS, WHOLE_SAMPLE_MS] = [1000, 50];
/** The size of a larger collection is estimated from its first rows. */
const MEASURED_ELEMENTS = { maxRows: 256, maxBytes: 256 * 1024, isBulk: true };

export interface EvictorOptions extends VictimOptions {
  /** Nothing is evicted while this returns true, because writes are held. */
  readonly isHeld: () => boolean;
}

/** The bytes that an eviction frees. Those of a collection have to be read. */
type Freed = number | Promise<number>;

export class Evictor {
  readonly size: LiveSize;
  /** The size that the present round will leave. Other groups must not evict the same excess. */
  targetBytes = Infinity;
  private readonly upkeep: Upkeep;
  private readonly victims: Victims;
  private sample: Sample = { victims: [], keys: 0, weight: 1 };
  private sampledMs = -Infinity;
  /** How many victims of the sample were tried. */
  private tried = 0;
  private summary: GroupRanks | undefined;
  private isWorking = false;
  private wasFruitless = false;

  constructor(
    readonly evaluator: Evaluator,
    private readonly stored: () => StoredSize,
    private readonly options: EvictorOptions,
  ) {
    this.upkeep = new Upkeep(evaluator, options.isHeld);
    this.victims = new Victims(evaluator.group, options);
    this.size = new LiveSize(this.upkeep, options.storage, stored);
    evaluator.endings.changes.listener = this.size;
  }

  /** If not, call `stop`. */
  get leads(): boolean {
    return this.upkeep.leads;
  }

  /** Undefined without a recent sample. Each change makes a new object. */
  get ranks(): GroupRanks | undefined {
    return this.sampleAgeMs < 2 * SAMPLE_MS ? this.summary : undefined;
  }

  stop(): void {
    this.upkeep.isStopped = true;
    this.evaluator.endings.changes.listener = undefined;
    this.holdWrites(false);
  }

  holdWrites(holds: boolean): void {
    this.evaluator.backpressure.setBehind("eviction", holds);
  }

  /** Evicts `bytes`, of keys up to `maxRank`, and keeps `ranks` current. Does nothing while an earlier call is at work. */
  evict(bytes: number, maxRank: number): void {
    if (this.isWorking || !this.upkeep.mayWrite || (bytes <= 0 && !this.needsSample)) return;
    this.isWorking = true;
    if (bytes > 0) this.targetBytes = Math.max(0, this.size.bytes - bytes);
    void this.work(bytes, maxRank);
  }

  private get sampleAgeMs(): number {
    return this.evaluator.clock.monotonicMs() - this.sampledMs;
  }

  private get needsSample(): boolean {
    const { victims, keys } = this.sample;
    const maxAgeMs = victims.length >= keys ? WHOLE_SAMPLE_MS : SAMPLE_MS;
    return this.sampleAgeMs >= maxAgeMs || this.tried >= victims.length * VICTIMS_PART;
  }

  private async work(bytes: number, maxRank: number): Promise<void> {
    if (bytes > 0) await this.round(bytes, maxRank);
    this.targetBytes = Infinity;
    if (this.leads && this.needsSample) await this.takeSample();
    const { victims, keys, weight } = this.sample;
    const ranks = victims.map(({ rank }) => rank);
    this.summary = { group: this.evaluator.group, keys, points: pointsOf(ranks, weight, this.tried) };
    this.isWorking = false;
  }

  private async takeSample(): Promise<void> {
    const { hlc, clock } = this.evaluator;
    this.sample = await this.victims.next(this.stored().headers, () => hlc.nowMs());
    this.sampledMs = clock.monotonicMs();
    this.tried = 0;
  }

  private async round(bytes: number, maxRank: number): Promise<void> {
    const { upkeep } = this;
    let [left, leftAtSample] = [bytes, Infinity];
    for (let samples = 0; left > 0 && upkeep.mayWrite;) {
      const victim = this.sample.victims[this.tried];
      if (victim !== undefined && victim.rank <= maxRank) {
        this.tried++;
        const outcome = upkeep.evaluate(() => this.remove(victim));
        const freed = (outcome instanceof Promise ? await outcome : outcome) ?? 0;
        left -= freed;
        if (freed !== Infinity) this.size.evicted(freed);
      } else if (this.sample.weight > 1 && samples++ < MAX_SAMPLES_A_ROUND && left < leftAtSample) {
        // A sample of weight 1 would show the same keys until their deletions are applied.
        leftAtSample = left;
        await this.takeSample();
      } else break;
    }
    this.wasFruitless = left === bytes;
    await upkeep.applied();
  }

  private remove(victim: Victim): Freed | NotReady {
    const { session, databases, ownership, events, feeds, statistics } = this.evaluator;
    const { database, userKey } = victim;
    const [row, logical] = [headerKey(database, userKey), databases.logical(database)];
    if (logical < 0 || ownership.hides(row) || feeds.list.isStream(userKey)) return 0;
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
    session.nameChanges("evicted");
    session.removeHeader(database, userKey, header);
    // Left to the sweeper, the elements would still count in the next round.
    for (const rows of prefix === undefined
      ? []
      : [prefix, ...(hasFieldTimes(header) ? [companionOf(prefix)] : [])]) {
      session.deleteGarbage(rows, prefixEnd(rows)!);
      session.delete(collectionTombstoneKey(rows));
    }
    statistics.evictedTotal++;
    events?.evicted(session, logical, userKey);
    return freed;
  }

  /** The key may have been used, or have lost its expiry, since it was chosen. */
  private isSpared({ database, userKey, rank }: Victim, header: ValueHeader): boolean {
    const { session, backpressure } = this.evaluator;
    if (header.expiryMs === 0 && this.options.policy.startsWith("volatile")) return true;
    // While writes wait, something has to go, even if all keys are in use.
    if (backpressure.isBehind("eviction") && this.wasFruitless) return false;
    return (this.victims.rankOf(database, userKey, header, session.nowMs) ?? rank) > rank;
  }

  private async measure(prefix: ByteString, elements: number, headerBytes: number): Promise<number> {
    const request = { lower: prefix, upper: prefixEnd(prefix)!, ...MEASURED_ELEMENTS };
    const { keys, values, done } = await new Promise<ScanPage>((loaded) =>
      this.options.storage.loadScan(this.evaluator.group, request, loaded),
    );
    // The deletion was applied first. The round ends, and the next one knows the size.
    if (keys.length === 0) return Infinity;
    const bytes = keys.reduce((sum, key, at) => sum + key.length + values[at]!.length, 0);
    return headerBytes + (done ? bytes : bytes * Math.max(1, elements / keys.length));
  }
}
