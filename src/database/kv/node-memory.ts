// Memory that all groups of a node share. The limits hold for the node, however many groups it has.
//
// **Effects in flight** are proposed and not applied. When their total reaches the limit, the groups with more than an equal
// share stop: their adapters read no further writes. So a group whose disk or quorum is stuck does not stop the others, and
// the total never exceeds twice the limit.
//
// **Hot rows.** When the young generations of all groups fill half of the limit, every group begins a new generation
// (`rows/row-cache.ts`). So the rows that were not read for the longest time leave memory, whatever group they belong to.
// Each group may grow by an *allowance* before the total is looked at again.
import { assert } from "../../base/primitives/index";
import { KeyUsage } from "./eviction/key-usage";
import { Allowance } from "./feeds/allowance";
import { Rewrites } from "./values/rewrites";

export interface NodeMemoryLimits {
  readonly hotRowsBytes: number;
  /** Adapters must stop reading writes when this many proposed bytes are not applied. */
  readonly maxInFlightBytes: number;
  /** For the entries that large commands make for feeds. Default: no limit. */
  readonly feedBytes?: number | undefined;
}

/** The effects of one group that are in flight, as the node sees them. */
export interface InFlightGroup {
  readonly inFlightBytes: number;
  /** Lets waiting adapters go on. */
  relieve(): void;
}

/** The hot rows of one group, as the node sees them. */
export interface AgingRows {
  /** The size of the young generation. */
  readonly bytes: number;
  /** The memory of all generations. */
  readonly heldBytes: number;
  /** The size at which the node must be asked again. */
  allowedBytes: number;
  /** `age` was called, and the new generation has not begun yet. */
  readonly isDue: boolean;
  /** Begins a new generation now, or as soon as that is possible. */
  age(): void;
  /** How much of the hot rows may be parts of values on the JavaScript heap. */
  shareHeap(bytes: number): void;
}

/** The node is full when less than this part of the limit is left. Otherwise allowances would become tiny. */
const LEAST_ROOM = 1 / 64;
/** V8 ends the process at a heap of 2 GiB or 4 GiB. */
const HEAP_MAX_BYTES = 512 * 1024 * 1024;
/** For one group: room for a few runs. */
const HEAP_MIN_BYTES = 16 * 1024;

export class NodeMemory {
  /** Effects in flight of all groups. */
  inFlightBytes = 0;
  readonly usage = new KeyUsage();
  readonly rewrites = new Rewrites();
  readonly feeds: Allowance;
  private readonly groups = new Set<InFlightGroup>();
  /** The groups whose adapters wait. */
  private readonly congested = new Set<InFlightGroup>();
  private readonly rows = new Set<AgingRows>();
  private lentBytes = 0;
  private affordableBytes = Number.POSITIVE_INFINITY;

  constructor(private readonly limits: NodeMemoryLimits) {
    this.feeds = new Allowance(limits.feedBytes ?? Number.POSITIVE_INFINITY);
  }

  join(group: InFlightGroup, rows: AgingRows): void {
    this.groups.add(group);
    this.rows.add(rows);
    this.shareRoom();
  }

  /** The group was removed. It must have nothing in flight. */
  leave(group: InFlightGroup, rows: AgingRows): void {
    assert(group.inFlightBytes === 0, "a group leaves with nothing in flight");
    this.groups.delete(group);
    this.congested.delete(group);
    this.rows.delete(rows);
    this.shareRoom();
  }

  // ── Effects in flight ──────────────────────────────────────────────────────────────────────────────────────────────

  /** Whether a group's adapters must stop reading writes. */
  isCongested(group: InFlightGroup): boolean {
    const { maxInFlightBytes } = this.limits;
    return (
      this.inFlightBytes >= maxInFlightBytes && group.inFlightBytes * this.groups.size >= maxInFlightBytes
    );
  }

  /** Calls the group's `relieve` when half of its room is free again. */
  awaitRelief(group: InFlightGroup): void {
    this.congested.add(group);
  }

  /** A group has applied effects, or has lost them. */
  freed(): void {
    if (this.congested.size === 0) return;
    const wanted = this.limits.maxInFlightBytes / 2;
    for (const group of this.congested) {
      if (this.inFlightBytes >= wanted && group.inFlightBytes * this.groups.size >= wanted) continue;
      this.congested.delete(group);
      group.relieve();
    }
  }

  // ── Hot rows ───────────────────────────────────────────────────────────────────────────────────────────────────────

  /** The young generation of a group has reached its allowance. */
  allowanceUsed(): void {
    if (this.roomBytes <= this.limits.hotRowsBytes * LEAST_ROOM) {
      for (const rows of this.rows) rows.age();
    }
    this.shareRoom();
  }

  /** False if the cache of hot rows is turned off. */
  get hasHotRows(): boolean {
    return this.limits.hotRowsBytes > 0;
  }

  /** Search takes this much from the hot rows, while it has an index. They keep a quarter of their limit in any case. */
  lend(bytes: number): void {
    const lentBytes = Math.min(bytes, 0.75 * this.limits.hotRowsBytes);
    if (lentBytes === this.lentBytes) return;
    this.lentBytes = lentBytes;
    this.allowanceUsed();
  }

  /** The process has no more memory for hot rows at present, whatever their limit. */
  afford(bytes: number): void {
    if (bytes === this.affordableBytes) return;
    this.affordableBytes = bytes;
    this.allowanceUsed();
  }

  get heldRowsBytes(): number {
    let bytes = 0;
    for (const rows of this.rows) bytes += rows.heldBytes;
    return bytes;
  }

  private get roomBytes(): number {
    let bytes = Math.min(this.affordableBytes, this.limits.hotRowsBytes - this.lentBytes) / 2;
    for (const rows of this.rows) bytes -= rows.bytes;
    return bytes;
  }

  private shareRoom(): void {
    const share = Math.max(0, this.roomBytes) / this.rows.size;
    const heapBytes = Math.min(this.limits.hotRowsBytes / 2, HEAP_MAX_BYTES) / this.rows.size;
    for (const rows of this.rows) {
      rows.allowedBytes = rows.isDue ? 0 : rows.bytes + share;
      rows.shareHeap(this.hasHotRows ? Math.max(heapBytes, HEAP_MIN_BYTES) : 0);
    }
  }
}
