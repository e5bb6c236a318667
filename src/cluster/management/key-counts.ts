// Estimates the keys of the groups that this node leads: Redis keys, DynamoDB items and ordered keys. No counter exists, because writes would pay for it.
//
// The keys of a database or table are sorted by slot, and slots are about equally full. Example: the first 1,000 keys end in the 50th of a group's
// 5,000 slots, so it has about 100,000. Ordered keys have no such order, and are counted up to a limit.
import { prefixEnd } from "../../base/index";
import type { ByteString, Clock } from "../../base/index";
import type { KeySet } from "../../routing/index";
import { Space, getU32String, slotOfRow } from "../../storage/index";
import type { ScanPage, Storage } from "../../storage/index";

export interface KeyCount {
  readonly slotted: number;
  readonly ordered: number;
}

export interface KeyCountsOptions {
  readonly storage: Pick<Storage, "loadScan">;
  readonly clock: Clock;
}

const PAGE = { maxRows: 1000, maxBytes: 1024 * 1024, valuePrefixBytes: 1 } as const;
const MAX_PAGES = 100;
/** space ‖ database or table u32 */
const PREFIX_BYTES = 5;
/** A count is kept for this long, and a hundred times as long as it has taken. */
const KEPT_MS = 2000;

interface Counted {
  readonly count: Promise<KeyCount>;
  readonly appliedIndex: number;
  untilMs: number;
}

export class KeyCounts {
  private readonly counted = new WeakMap<object, Counted>();
  /** Groups are counted one after another. */
  private latest: Promise<unknown> = Promise.resolve();
  private isStopped = false;

  constructor(private readonly options: KeyCountsOptions) {}

  /** From now on, this object leaves the storage alone. */
  stop(): void {
    this.isStopped = true;
  }

  of(group: number, replica: { readonly appliedIndex: number }, owned: () => KeySet): Promise<KeyCount> {
    const { clock } = this.options;
    const { appliedIndex } = replica;
    const known = this.counted.get(replica);
    if (known !== undefined && (known.appliedIndex === appliedIndex || clock.monotonicMs() < known.untilMs))
      return known.count;
    const count = this.latest.then(async () => {
      const startMs = clock.monotonicMs();
      const counted = await this.count(group, owned());
      entry.untilMs = startMs + KEPT_MS + 100 * (clock.monotonicMs() - startMs);
      return counted;
    });
    const entry = { count, appliedIndex, untilMs: Infinity };
    this.counted.set(replica, entry);
    return (this.latest = count);
  }

  private async count(group: number, owned: KeySet): Promise<KeyCount> {
    const headers = await this.countSpace(group, Space.header, owned);
    const items = await this.countSpace(group, Space.item, owned);
    return { slotted: headers + items, ordered: await this.countSpace(group, Space.ordered, owned) };
  }

  private async countSpace(group: number, space: number, owned: KeySet): Promise<number> {
    let lower = String.fromCharCode(space);
    const upper = prefixEnd(lower)!;
    let total = 0;
    for (let pages = 0; pages < MAX_PAGES && !this.isStopped; pages++) {
      const { keys, done } = await new Promise<ScanPage>((resolve) =>
        this.options.storage.loadScan(group, { lower, upper, ...PAGE }, resolve),
      );
      // Rows that have moved away stay until they are wiped.
      const own = keys.filter((key) => owned.hasRow(key) === true);
      const [first, last] = [keys[0], keys.at(-1)];
      if (done || first === undefined || last === undefined) return Math.round(total + own.length);
      const prefix = last.slice(0, PREFIX_BYTES);
      if (space === Space.ordered) {
        total += own.length;
        lower = `${last}\0`;
      } else if (!first.startsWith(prefix)) {
        total += own.filter((key) => !key.startsWith(prefix)).length;
        lower = prefix;
      } else {
        total += own.length / Math.max(shareUpTo(last, owned), Number.EPSILON);
        lower = prefixEnd(prefix)!;
      }
    }
    return Math.round(total);
  }
}

/** The share of the owned slots that lies before a row. Within a slot, Redis keys are sorted by a hash. */
function shareUpTo(row: ByteString, owned: KeySet): number {
  const slot = slotOfRow(row)!;
  const before = owned.slotRanges.reduce(
    (sum, [start, end]) => sum + Math.max(0, Math.min(end, slot) - start),
    0,
  );
  // A page within one slot comes from a hash tag or a large partition. It says nothing about other slots.
  if (before === 0) return 1;
  const within = row.charCodeAt(0) === Space.header ? getU32String(row, PREFIX_BYTES + 2) / 2 ** 32 : 0.5;
  return (before + (owned.hasSlot(slot) ? within : 0)) / owned.slotCount;
}
