// Counts the keys of the groups that this node leads. Redis keys and DynamoDB items come from storage's tallies, and the entries of local
// indexes count as items. Ordered keys have no tally, and are read up to a limit.
import { OwnedView } from "../../../database/kv/index";
import type { Evaluator } from "../../../database/kv/index";
import type { KeySet } from "../../../database/routing/index";
import { Space, hasDatabase, spaceRange, spacesWhere } from "../../../storage/engine/index";
import type { RowCount } from "../../../storage/engine/index";
import { storedPages } from "../group-rows";
import type { Surroundings } from "../surroundings";

export interface KeyCount {
  readonly slotted: number;
  readonly ordered: number;
}

const PAGE = { maxRows: 1000, maxBytes: 1024 * 1024, valuePrefixBytes: 1 } as const;
const MAX_PAGES = 100;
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

  constructor(private readonly options: Surroundings) {}

  /** From now on, this object leaves the storage alone. */
  stop(): void {
    this.isStopped = true;
  }

  of(group: number, replica: Evaluator, owned: () => KeySet): Promise<KeyCount> {
    const { clock } = this.options;
    const { appliedIndex } = replica;
    const known = this.counted.get(replica);
    if (known !== undefined && (known.appliedIndex === appliedIndex || clock.monotonicMs() < known.untilMs))
      return known.count;
    const count = this.latest.then(async () => {
      const startMs = clock.monotonicMs();
      const counted = await this.count(group, replica, owned());
      entry.untilMs = startMs + KEPT_MS + 100 * (clock.monotonicMs() - startMs);
      return counted;
    });
    const entry = { count, appliedIndex, untilMs: Infinity };
    this.counted.set(replica, entry);
    this.latest = count;
    return count;
  }

  private async count(group: number, replica: Evaluator, owned: KeySet): Promise<KeyCount> {
    const slotted = this.isStopped ? 0 : await this.countSlotted(group, replica);
    return { slotted, ordered: await this.countOrdered(group, owned) };
  }

  private async countSlotted(group: number, replica: Evaluator): Promise<number> {
    const view = new OwnedView(replica.views.pinApplied());
    const counts = spacesWhere(({ isTallied }) => isTallied === true).flatMap((space) =>
      this.options.storage
        .readTallies(group, space)
        .filter(({ id }) => !hasDatabase(space) || view.databases.includes(id))
        .map(({ id }) => new Promise<RowCount>((resolve) => view.countRows({ space, id }, resolve))),
    );
    view.release();
    return (await Promise.all(counts)).reduce((sum, { rows }) => sum + rows, 0);
  }

  private async countOrdered(group: number, owned: KeySet): Promise<number> {
    let [total, pages] = [0, 0];
    if (this.isStopped) return total;
    for await (const { keys } of storedPages(this.options.storage, group, {
      ...spaceRange(Space.ordered),
      ...PAGE,
    })) {
      // Rows that have moved away stay until they are wiped.
      total += keys.filter((key) => owned.hasRow(key) === true).length;
      if (++pages === MAX_PAGES || this.isStopped) break;
    }
    return total;
  }
}
