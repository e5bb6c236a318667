// Counts the items and bytes of a table, an index or a partition.
//
// Storage's tallies have exact figures for a table, and the entries of its indexes. The bytes of an index or a partition need a read of the items.
// A range that fits into one page for each group is counted at once, and exactly. A larger one is counted in the background. Until then, the
// answer is the last count, or else the part that was seen. DynamoDB's figures are up to six hours old, too.
import { prefixEnd } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { DynamoError, NO_VERSION, STALE, Task, sourcePrefix, tallyOf } from "../store/index";
import type { Flow, Index, MeasuredPage, PageRequest, Table, TaskScope } from "../store/index";

export interface Size {
  readonly items: number;
  readonly bytes: number;
}

const PAGE = { maxRows: 200, maxBytes: 256 * 1024 } as const;
/** Between two pages of a count in the background. */
const PAUSE_MS = 20;
const MAX_AGE_MS = 60 * 60_000;
const MAX_COUNTS = 4096;
/** While keys change their group, the tallies are asked this often, with pauses in between. */
const MAX_TRIES = 100;

export class Sizes {
  /** By the prefix of their rows. */
  private readonly counts = new Map<ByteString, Size & { readonly countedMs: number }>();
  /** One range at a time. */
  private counting: Task | undefined;

  constructor(private readonly scope: TaskScope) {}

  /** Of a table and its finished indexes, by id. Throws no DynamoError. */
  *ofTable(task: Task, table: Table): Flow<ReadonlyMap<number, Size>> {
    const indexes = table.indexes.filter(({ isBackfilling }) => !isBackfilling);
    const [whole, ...entries] = (yield* readTallies(task, [table, ...indexes])) ?? [];
    const sizes = new Map([
      [table.id, whole ?? (yield* this.of(task, table, undefined, sourcePrefix(table)))],
    ]);
    for (const [at, index] of indexes.entries()) {
      const items = entries[at]?.items;
      const isCopy = whole !== undefined && index.projection === "ALL" && items === whole.items;
      const size = isCopy ? whole : yield* this.of(task, table, index, sourcePrefix(index));
      sizes.set(index.id, { items: items ?? size.items, bytes: size.bytes });
    }
    return sizes;
  }

  /** Of the rows that begin with `prefix`. Throws no DynamoError, so it may follow a write. */
  *of(
    task: Task,
    table: Table,
    index: Index | undefined,
    prefix: ByteString,
    isInOneGroup = false,
  ): Flow<Size> {
    const known = this.counts.get(prefix);
    if (known !== undefined && this.scope.clock.monotonicMs() - known.countedMs < MAX_AGE_MS) return known;
    const { groups, version } = this.scope.owners();
    const requests = (isInOneGroup ? [null] : groups).map((group) => ({
      table: { name: table.name, id: table.id },
      indexId: index?.id ?? null,
      group,
      lower: prefix,
      upper: prefixEnd(prefix)!,
      isReversed: false,
      fetchesItems: false,
      ...PAGE,
    }));
    const seen = { items: 0, bytes: 0 };
    let isWhole = true;
    for (const outcome of yield* task.outcomes(task.operations.measurePage, requests)) {
      const page = outcome.kind === "done" && outcome.value !== STALE ? outcome.value : undefined;
      seen.items += page?.items ?? 0;
      seen.bytes += page?.bytes ?? 0;
      if (page?.next !== null || (!isInOneGroup && page.routesVersion !== version)) isWhole = false;
    }
    if (isWhole) return seen;
    if (this.counting === undefined) this.startCount(prefix, requests);
    return known ?? seen;
  }

  stop(): void {
    this.counting?.cancel();
  }

  private startCount(prefix: ByteString, requests: readonly PageRequest[]): void {
    const task = new Task(this.scope);
    this.counting = task;
    task.start(
      count(task, requests),
      (size) => {
        this.counting = undefined;
        if (this.counts.size >= MAX_COUNTS) this.counts.clear();
        if (size !== STALE) this.counts.set(prefix, { ...size, countedMs: this.scope.clock.monotonicMs() });
      },
      (error) => {
        // The next question starts another count.
        this.counting = undefined;
        if (!(error instanceof DynamoError)) throw error;
      },
    );
  }
}

/** undefined if a group cannot answer. */
function* readTallies(task: Task, sources: readonly (Table | Index)[]): Flow<readonly Size[] | undefined> {
  const { owners } = task.scope;
  const tallies = sources.map(tallyOf);
  for (let tries = 0; tries < MAX_TRIES; tries++) {
    const { groups, version } = owners();
    const requests = groups.map((group) => ({ group, tallies }));
    const outcomes = yield* task.outcomes(task.operations.countItems, requests);
    const answers = outcomes.flatMap((outcome) => (outcome.kind === "done" ? [outcome.value] : []));
    if (answers.length < groups.length) {
      if (owners().version === version) break;
    } else if (answers.every(({ routesVersion }) => routesVersion === version)) {
      const sumOf = (at: number, name: "rows" | "bytes"): number =>
        answers.reduce((sum, { counts }) => sum + counts[at]![name], 0);
      return sources.map((_, at) => ({ items: sumOf(at, "rows"), bytes: sumOf(at, "bytes") }));
    }
    yield* task.pause(PAUSE_MS);
  }
  return undefined;
}

/** STALE also if keys have moved meanwhile, because they would count twice or not at all. */
function* count(task: Task, requests: readonly PageRequest[]): Flow<Size | typeof STALE> {
  const size = { items: 0, bytes: 0 };
  const { layout } = task.scope.owners();
  for (const first of requests) {
    for (let request: PageRequest | undefined = first; request !== undefined;) {
      yield* task.pause(PAUSE_MS);
      task.renewDeadline();
      const page: MeasuredPage | typeof STALE = yield* task.run(task.operations.measurePage, request);
      if (page === STALE || page.routesVersion === NO_VERSION || task.scope.owners().layout !== layout)
        return STALE;
      size.items += page.items;
      size.bytes += page.bytes;
      request = page.next === null ? undefined : { ...first, lower: page.next };
    }
  }
  return size;
}
