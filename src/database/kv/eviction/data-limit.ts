// Keeps the Redis keys of a database within a size. Each node has one such object, which does nothing while there is no limit.
//
// A leader measures its groups (live-size.ts), and tells the other nodes. Above the limit, it also tells them the ranks of its keys. So each
// node knows the size of the whole database, the part of the excess that its groups must evict (ranks.ts), and whether commands that
// add data must be refused. If clients add data faster than it is evicted, their writes wait.
import { isIdle, nextPoll } from "../../../base/primitives/index";
import type { EvictionPolicy, Scheduler } from "../../../base/primitives/index";
import type { Evaluator } from "../evaluator";
import type { Placement, Site } from "../placement";
import { Evictor } from "./evictor";
import type { EvictorOptions } from "./evictor";
import type { Counting } from "./key-usage";
import { planEviction } from "./ranks";
import type { EvictionPlan, GroupRanks } from "./ranks";
import { RoomWaits } from "./room-waits";
import { bytesPerSlot } from "./shares";
import type { GroupSize } from "./shares";
import { storedSize } from "./stored-size";
import type { StoredSize } from "./stored-size";
import { SAMPLE_KEYS, evictableKeys } from "./victims";

const TICK_MS = 10;
/** Changed sizes are told this often, and at every tick near the limit. All are told once a second, because messages can be lost. */
const TICKS_A_REPORT = 5;
const TICKS_A_SECOND = 100;
/** Eviction waits this long for the ranks of other groups. */
const TICKS_FOR_RANKS = 30;
/** Writes wait while the excess has grown by this part of the limit, plus these bytes. */
const MARGIN_SHARE = 0.05;
const MARGIN_BYTES = 1024 * 1024;

export interface DataLimitOptions extends Pick<EvictorOptions, "storage" | "random" | "isHeld" | "usage"> {
  /** Call `changed` after a change of the limit or the policy. 0 bytes means no limit. */
  readonly settings: Counting["settings"] & {
    readonly maxDataBytes: number;
    readonly evictionPolicy: EvictionPolicy;
  };
  readonly placement: Placement;
  readonly scheduler: Scheduler;
  readonly tell: (sizes: readonly GroupSize[]) => void;
  readonly tellRanks: (ranks: readonly GroupRanks[]) => void;
}

export class DataLimit {
  readonly waits = new RoomWaits(this);
  private isOver = false;
  private isStarted = false;
  private readonly evictors = new Map<number, Evictor>();
  private readonly measured = new WeakMap<Evaluator, StoredSize>();
  /** The last size and ranks of each group that this node has told or was told. */
  private readonly reported = new Map<number, GroupSize>();
  private readonly ranked = new Map<number, { readonly ranks: GroupRanks; readonly tick: number }>();
  /** A group that receives keys keeps its earlier size, and evicts nothing, until this tick. The source's report may be late. */
  private readonly receivesUntil = new Map<number, number>();
  private ticks = 0;
  private overTick = -Infinity;
  private ticksWithoutRanks = 0;
  /** The lowest excess since eviction began. A limit that was lowered must not stop all writes until it is reached. */
  private leastExcessBytes = Infinity;
  /** The lowest excess since writes began to wait, and when it was seen. */
  private held = { excessBytes: Infinity, tick: 0 };
  private cancel: (() => void) | undefined;

  constructor(private readonly options: DataLimitOptions) {}

  start(): void {
    this.isStarted = true;
    this.changed();
  }

  stop(): void {
    this.isStarted = false;
    this.changed();
  }

  changed(): void {
    const { settings, scheduler, usage, random } = this.options;
    const isOn = this.isStarted && settings.maxDataBytes > 0;
    this.cancel?.();
    for (const evictor of this.evictors.values()) evictor.stop();
    for (const map of [this.evictors, this.reported, this.ranked, this.receivesUntil]) map.clear();
    this.ticks = 0;
    this.ticksWithoutRanks = 0;
    this.overTick = -Infinity;
    this.leastExcessBytes = Infinity;
    usage.counting = settings.evictionPolicy.endsWith("lfu") ? { settings, random } : undefined;
    this.isOver = isOn;
    this.cancel = isOn ? scheduler.after(0, () => this.tick()) : undefined;
    if (isOn) this.followLeaders();
    else scheduler.atTurnEnd("evaluate", () => this.waits.tick());
  }

  /** Whether the data exceeds the limit, and eviction cannot help. It measures again before it says yes. */
  get isFull(): boolean {
    if (this.isOver)
      this.isOver = bytesPerSlot(this.options.settings.maxDataBytes, this.sizes(), () => 1) < 0;
    return this.isOver;
  }

  /** Whether a group of this node has changes that its size does not show yet. */
  get isMeasuring(): boolean {
    return [...this.evictors.values()].some(({ size, evaluator: { overlay } }) => {
      return !size.isClean || !overlay.open.isEmpty || overlay.appliedSequence < overlay.open.sequence - 1;
    });
  }

  get leadsAll(): boolean {
    return this.evictors.size === this.options.placement.all.length;
  }

  /** With deleted data that is about to go. Without a limit, this lacks the groups of which the node has no replica. */
  get usedBytes(): number {
    return totalOf(this.sizes((evaluator) => this.stored(evaluator).bytes));
  }

  /** The memory for the times and counters of keys. */
  get usageBytes(): number {
    return this.options.usage.bytes;
  }

  /** Another node leads these groups. */
  told(sizes: readonly GroupSize[]): void {
    if (this.cancel !== undefined) for (const size of sizes) this.reported.set(size.group, size);
  }

  toldRanks(all: readonly GroupRanks[]): void {
    if (this.cancel !== undefined)
      for (const ranks of all) this.ranked.set(ranks.group, { ranks, tick: this.ticks });
  }

  private tick(): void {
    const { settings, scheduler } = this.options;
    const tick = (): void => this.tick();
    const mayRest = isIdle(scheduler) && this.usedBytes <= settings.maxDataBytes;
    this.cancel = mayRest
      ? nextPoll(scheduler, tick, TICK_MS, TICKS_A_SECOND * TICK_MS)
      : scheduler.after(TICK_MS, tick);
    this.followLeaders();
    const isPressed = this.usedBytes > settings.maxDataBytes;
    for (const { size } of this.evictors.values()) size.tick(isPressed);
    const sizes = this.sizes();
    this.isOver = bytesPerSlot(settings.maxDataBytes, sizes, () => 1) < 0;
    if (totalOf(sizes) > settings.maxDataBytes) this.overTick = this.ticks;
    const isNear = this.ticks < this.overTick + TICKS_A_SECOND;
    const holds = this.mustHold(isNear ? this.evict(sizes) : 0);
    for (const evictor of this.evictors.values()) evictor.holdWrites(holds || evictor.size.holdsWrites);
    if (isNear || this.ticks % TICKS_A_REPORT === 0) this.report(this.ticks % TICKS_A_SECOND === 0);
    this.ticks++;
    this.waits.tick();
  }

  private followLeaders(): void {
    const { options, evictors } = this;
    for (const [group, evictor] of evictors) if (!evictor.leads && evictors.delete(group)) evictor.stop();
    let keys = 0;
    for (const { group, evaluator } of options.placement.all) {
      if (evaluator?.available !== true) continue;
      // An idle group has not read the time since its last command.
      evaluator.hlc.nowMs();
      const { headers, isReceiving } = this.stored(evaluator);
      keys += headers.reduce((sum, { rows }) => sum + rows, 0);
      if (isReceiving) this.receivesUntil.set(group, this.ticks + TICKS_A_SECOND);
      if (evictors.has(group)) continue;
      const policy = options.settings.evictionPolicy;
      evictors.set(group, new Evictor(evaluator, () => this.stored(evaluator), { ...options, policy }));
    }
    options.usage.allow(keys);
  }

  /** Gives each group of this node its part of the excess. Returns the excess for which writes may have to wait. */
  private evict(sizes: readonly GroupSize[]): number {
    const { maxDataBytes } = this.options.settings;
    const planned = this.planned(sizes);
    const excess = Math.max(0, totalOf(planned) - maxDataBytes);
    const evicting = sizes.filter(({ group, canEvict }) => canEvict && !this.isReceiving(group));
    const ranks = evicting.flatMap(({ group }) => this.ranksOf(group) ?? []);
    const isKnown = ranks.length === evicting.length;
    this.ticksWithoutRanks = isKnown ? 0 : this.ticksWithoutRanks + 1;
    if (this.ticksWithoutRanks > TICKS_FOR_RANKS) return this.evictBySlots(sizes, evicting);
    const plan = isKnown && excess > 0 ? this.planOf(ranks, excess / totalOf(planned)) : undefined;
    for (const { group } of evicting)
      this.evictors
        .get(group)
        ?.evict(Math.min(excess, Math.ceil(excess * (plan?.shares.get(group) ?? 0))), plan?.maxRank ?? 0);
    return evicting.length === 0 ? 0 : Math.max(0, totalOf(sizes) - maxDataBytes);
  }

  private evictBySlots(sizes: readonly GroupSize[], evicting: readonly GroupSize[]): number {
    const { settings, placement } = this.options;
    const slots = new Map<number, number>();
    for (const { group, start, end } of placement.slotRoutes ?? [])
      slots.set(group, (slots.get(group) ?? 0) + end - start);
    const slotsOf = (group: number): number => slots.get(group) ?? 1;
    const allowed = Math.max(0, bytesPerSlot(settings.maxDataBytes, sizes, slotsOf));
    let ownExcess = 0;
    for (const { group, bytes } of evicting) {
      const evictor = this.evictors.get(group);
      if (evictor === undefined) continue;
      const excess = Math.max(0, bytes - allowed * slotsOf(group));
      const plan = evictor.ranks && excess > 0 ? this.planOf([evictor.ranks], excess / bytes) : undefined;
      evictor.evict(plan === undefined ? 0 : excess, plan?.maxRank ?? 0);
      ownExcess += excess;
    }
    return ownExcess;
  }

  private planOf(ranks: readonly GroupRanks[], excessPart: number): EvictionPlan | undefined {
    const isExact = this.options.settings.evictionPolicy === "volatile-ttl";
    return planEviction(ranks, excessPart, isExact ? SAMPLE_KEYS : undefined);
  }

  private ranksOf(group: number): GroupRanks | undefined {
    const [evictor, told] = [this.evictors.get(group), this.ranked.get(group)];
    if (evictor !== undefined) return evictor.ranks;
    return told !== undefined && this.ticks < told.tick + 2 * TICKS_A_SECOND ? told.ranks : undefined;
  }

  private mustHold(excessBytes: number): boolean {
    const { ticks } = this;
    this.leastExcessBytes = Math.min(this.leastExcessBytes, excessBytes);
    const margin = this.options.settings.maxDataBytes * MARGIN_SHARE + MARGIN_BYTES;
    const holds = excessBytes - this.leastExcessBytes > margin;
    if (!holds || excessBytes < this.held.excessBytes)
      this.held = { excessBytes: holds ? excessBytes : Infinity, tick: ticks };
    // Waiting does not help: the victims may be locked by a transaction that itself waits to write.
    if (ticks > this.held.tick + TICKS_A_SECOND) this.leastExcessBytes = Infinity;
    return holds;
  }

  private report(tellsAll: boolean): void {
    const { tell, tellRanks } = this.options;
    const news = this.planned(this.sizes()).filter(({ group, bytes, canEvict }) => {
      const before = this.reported.get(group);
      return (
        this.evictors.has(group) && (tellsAll || before?.bytes !== bytes || before.canEvict !== canEvict)
      );
    });
    this.told(news);
    if (news.length > 0) tell(news);
    const ranks = [...this.evictors].flatMap(([group, { ranks: own }]) => {
      if (this.isReceiving(group))
        return this.ticks % TICKS_A_REPORT === 0 ? { group, keys: 0, points: [] } : [];
      return own === undefined || own === this.ranked.get(group)?.ranks ? [] : own;
    });
    this.toldRanks(ranks);
    if (ranks.length > 0) tellRanks(ranks);
  }

  /** The sizes after the rounds that are under way. */
  private planned(sizes: readonly GroupSize[]): readonly GroupSize[] {
    return sizes.map((size) => {
      const targetBytes = this.evictors.get(size.group)?.targetBytes ?? Infinity;
      return targetBytes < size.bytes ? { ...size, bytes: targetBytes } : size;
    });
  }

  /** By default, without deleted data. Only a leader knows which elements are alive. */
  private sizes(
    bytesOf = (evaluator: Evaluator): number =>
      this.evictors.get(evaluator.group)?.size.bytes ?? this.stored(evaluator).headerBytes,
  ): readonly GroupSize[] {
    return this.options.placement.all.map((site) => this.sizeOf(site, bytesOf));
  }

  private sizeOf({ group, evaluator }: Site, bytesOf: (evaluator: Evaluator) => number): GroupSize {
    const { settings, placement } = this.options;
    const reported = this.reported.get(group);
    if (evaluator === undefined) return reported ?? { group, bytes: 0, canEvict: false };
    const { headers, isReceiving } = this.stored(evaluator);
    if (reported !== undefined && (!evaluator.available || isReceiving || this.isReceiving(group)))
      return reported;
    const policy = settings.evictionPolicy;
    const hasVictims =
      policy.startsWith("allkeys") || headers.some((tally) => evictableKeys(policy, tally) > 0);
    return {
      group,
      bytes: bytesOf(evaluator),
      canEvict: hasVictims && placement.readOnly?.has(group) !== true,
    };
  }

  private isReceiving(group: number): boolean {
    return this.ticks < (this.receivesUntil.get(group) ?? 0);
  }

  private stored(evaluator: Evaluator): StoredSize {
    const size = storedSize(evaluator, this.options.storage, this.measured.get(evaluator));
    this.measured.set(evaluator, size);
    return size;
  }
}

function totalOf(sizes: readonly GroupSize[]): number {
  return sizes.reduce((sum, { bytes }) => sum + bytes, 0);
}
