// Keeps the Redis keys of a database within a size. Each node has one such object, which does nothing while there is no limit.
//
// A leader measures its groups, and tells the other nodes. So each node knows the size of the whole database, the share of each group
// that it leads (shares.ts), and whether commands that add data must be refused.
import type { ByteString, EvictionPolicy, Scheduler } from "../../base/index";
import { MetaField, Space, metaKey } from "../../storage/index";
import type { Tally } from "../../storage/index";
import { Databases } from "../databases";
import type { Evaluator } from "../evaluator";
import { decodeOwnership } from "../ownership/ownership-row";
import type { Placement, Site } from "../placement";
import { Evictor } from "./evictor";
import type { EvictorOptions } from "./evictor";
import { Recency } from "./recency";
import { bytesPerSlot } from "./shares";
import type { GroupSize } from "./shares";
import { evictableKeys } from "./victims";

const TICK_MS = 10;
/** Changed sizes are told this often. All are told now and then, because messages can be lost. */
const TICKS_A_REPORT = 5;
const TICKS_A_FULL_REPORT = 100;

export interface DataLimitOptions extends Pick<EvictorOptions, "storage" | "random" | "isHeld"> {
  /** Call `changed` after a change. 0 bytes means no limit. */
  readonly settings: { readonly maxDataBytes: number; readonly evictionPolicy: EvictionPolicy };
  readonly placement: Placement;
  readonly scheduler: Scheduler;
  readonly tell: (sizes: readonly GroupSize[]) => void;
}

/** A replica's size. It holds while the index and the map of databases stay the same. */
interface Measured extends GroupSize {
  readonly keys: number;
  /**
   * Keys that move must not count twice, or they would push others out. So a group that has given keys away counts as empty until it has
   * deleted them. One that receives keys keeps its earlier size, and evicts nothing, until this tick.
   */
  readonly receivesUntil: number;
  readonly appliedIndex: number;
  readonly databases: readonly number[];
}

export class DataLimit {
  private isOver = false;
  private isStarted = false;
  private readonly evictors = new Map<number, Evictor>();
  private measured = new WeakMap<Evaluator, Measured>();
  /** The last size of each group that this node has told or was told. */
  private readonly reported = new Map<number, GroupSize>();
  private recency: Recency | undefined;
  private ticks = 0;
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
    const { settings, scheduler } = this.options;
    const isOn = this.isStarted && settings.maxDataBytes > 0;
    this.cancel?.();
    for (const evictor of this.evictors.values()) evictor.stop();
    this.evictors.clear();
    this.reported.clear();
    this.measured = new WeakMap();
    this.ticks = 0;
    this.recency =
      isOn && settings.evictionPolicy.endsWith("lru") ? (this.recency ?? new Recency()) : undefined;
    this.isOver = isOn;
    this.cancel = isOn ? scheduler.after(0, () => this.tick()) : undefined;
  }

  /** Whether the data exceeds the limit, and eviction cannot help. It measures again before it says yes. */
  get isFull(): boolean {
    if (this.isOver)
      this.isOver = bytesPerSlot(this.options.settings.maxDataBytes, this.sizes(), () => 1) < 0;
    return this.isOver;
  }

  /** Without a limit, this lacks the groups of which the node has no replica. */
  get usedBytes(): number {
    return this.sizes().reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** Another node leads these groups. */
  told(sizes: readonly GroupSize[]): void {
    if (this.cancel !== undefined) for (const size of sizes) this.reported.set(size.group, size);
  }

  private tick(): void {
    const { settings, scheduler, placement } = this.options;
    this.cancel = scheduler.after(TICK_MS, () => this.tick());
    this.followLeaders();
    const slots = new Map<number, number>();
    for (const { group, start, end } of placement.slotRoutes ?? [])
      slots.set(group, (slots.get(group) ?? 0) + end - start);
    const slotsOf = (group: number): number => slots.get(group) ?? 1;
    const sizes = this.sizes();
    const allowed = bytesPerSlot(settings.maxDataBytes, sizes, slotsOf);
    this.isOver = allowed < 0;
    const own = sizes.filter(({ group }) => this.evictors.has(group));
    for (const { group, bytes, canEvict } of own) {
      const evictor = this.evictors.get(group)!;
      evictor.limit(
        bytes,
        canEvict && !this.isReceiving(evictor.evaluator, group)
          ? Math.max(0, allowed) * slotsOf(group)
          : Infinity,
      );
    }
    if (this.ticks % TICKS_A_REPORT === 0) this.report(own, this.ticks % TICKS_A_FULL_REPORT === 0);
    this.ticks++;
  }

  private followLeaders(): void {
    const { options, evictors, recency } = this;
    for (const [group, evictor] of evictors) if (!evictor.leads && evictors.delete(group)) evictor.stop();
    let keys = 0;
    for (const { group, evaluator } of options.placement.all) {
      if (evaluator?.available !== true) continue;
      keys += this.measure(evaluator, group).keys;
      if (evictors.has(group)) continue;
      evictors.set(
        group,
        new Evictor(evaluator, group, { ...options, recency, policy: options.settings.evictionPolicy }),
      );
    }
    recency?.makeRoom(keys);
  }

  private report(sizes: readonly GroupSize[], tellsAll: boolean): void {
    const news = sizes.filter((size) => tellsAll || this.reported.get(size.group) !== size);
    this.told(news);
    if (news.length > 0) this.options.tell(news);
  }

  private sizes(): readonly GroupSize[] {
    return this.options.placement.all.map((site) => this.sizeOf(site));
  }

  private sizeOf({ group, evaluator }: Site): GroupSize {
    const reported = this.reported.get(group);
    if (evaluator === undefined) return reported ?? { group, bytes: 0, canEvict: false };
    if (reported !== undefined && (!evaluator.available || this.isReceiving(evaluator, group)))
      return reported;
    const size = this.measure(evaluator, group);
    return this.options.placement.readOnly?.has(group) === true ? { ...size, canEvict: false } : size;
  }

  private isReceiving(evaluator: Evaluator, group: number): boolean {
    return this.ticks < this.measure(evaluator, group).receivesUntil;
  }

  private measure(evaluator: Evaluator, group: number): Measured {
    const { storage, settings } = this.options;
    const { appliedIndex } = evaluator;
    const databases = evaluator.databases.all();
    const known = this.measured.get(evaluator);
    if (known?.appliedIndex === appliedIndex && known.databases === databases) return known;
    const stored = (field: number): ByteString | null => {
      const row = storage.get(group, metaKey(field), "anywhere");
      return typeof row === "string" ? row : null;
    };
    const ownership = decodeOwnership(stored(MetaField.ownedKeys));
    const phase = ownership?.move?.phase;
    const hasLeftovers = phase === "released" || ownership?.garbage.isEmpty === false;
    // The source's report may be late.
    const receivesUntil =
      phase === "receiving"
        ? Infinity
        : Math.min(known?.receivesUntil ?? 0, this.ticks + TICKS_A_FULL_REPORT);
    const live = evaluator.leads ? databases : new Databases(stored(MetaField.databases)).all();
    const talliesOf = (space: number): Tally[] =>
      storage.readTallies(group, space).filter(({ id }) => live.includes(id));
    const headers = talliesOf(Space.header);
    const measured = {
      ...{ group, appliedIndex, databases, receivesUntil },
      bytes: hasLeftovers
        ? 0
        : [...headers, ...talliesOf(Space.element)].reduce((sum, { bytes }) => sum + bytes, 0),
      keys: headers.reduce((sum, { rows }) => sum + rows, 0),
      canEvict:
        settings.evictionPolicy.startsWith("allkeys") ||
        headers.some((tally) => evictableKeys(settings.evictionPolicy, tally) > 0),
    };
    this.measured.set(evaluator, measured);
    return measured;
  }
}
