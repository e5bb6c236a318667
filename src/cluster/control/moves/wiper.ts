// Deletes the rows of keys that a group does not own: after they have left, and before they arrive. The ownership row lists these keys as
// garbage, so the next leader goes on with them.
import { answerOf } from "../../../database/kv/index";
import type { PinnedView, Steps } from "../../../database/kv/index";
import type { KeySet } from "../../../database/routing/index";
import type { RowRange } from "../../../storage/engine/index";
import type { OfAttempt } from "../backups/backup-calls";
import { isScattered, pagesIn, rangesOf } from "./key-rows";
import { rowsOfView } from "./move-scope";
import type { MoveScope } from "./move-scope";

/** Every read pays for each range deletion that is not applied. */
const RANGES_PER_BATCH = 16;
const KEYS = { maxRows: 1000, maxBytes: 256 * 1024, valuePrefixBytes: 1 } as const;

/** It lasts for a term, as the cache does. */
export interface CacheState {
  readonly term: number;
  /** The cache may have rows of these keys, or know that they are absent. Removing some of them would take too long. */
  keys: KeySet;
  /** The attempt whose rows may arrive. */
  cleanFor?: string;
}

export class Wiper {
  private isWiping = false;
  private isForgetting = false;

  constructor(
    private readonly scope: MoveScope,
    private readonly cache: CacheState,
  ) {}

  /** Call this after every change of the ownership row. */
  start(): void {
    if (this.isWiping || this.garbage === undefined) return;
    this.isWiping = true;
    void this.scope.tenure.settle(this.wipeAll()).then(() => {
      this.isWiping = false;
    });
  }

  /** Whether rows may arrive. If not, this works towards it. */
  isClean({ move, attempt }: OfAttempt, keys: KeySet): boolean {
    const { cache } = this;
    const name = `${move} ${attempt}`;
    if (this.garbage !== undefined) return false;
    if (cache.cleanFor === name) return true;
    if (cache.keys.intersect(keys).isEmpty) {
      Object.assign(cache, { keys: cache.keys.union(keys), cleanFor: name });
      return true;
    }
    if (!this.isForgetting) {
      this.isForgetting = true;
      const { tenure } = this.scope;
      const forget = (): Promise<unknown> => tenure.settle(tenure.holding(() => this.forgetRows()));
      // The caller may be within an evaluation.
      tenure.scheduler.atTurnEnd(
        "evaluate",
        () =>
          void forget().then(() => {
            this.isForgetting = false;
          }),
      );
    }
    return false;
  }

  private get garbage(): KeySet | undefined {
    const garbage = this.scope.tenure.evaluator.ownership.row?.garbage;
    return garbage?.isEmpty === false ? garbage : undefined;
  }

  private async wipeAll(): Promise<void> {
    const { tenure } = this.scope;
    const { ownership } = tenure.evaluator;
    for (let { garbage } = this; garbage !== undefined; { garbage } = this) {
      const keys = garbage;
      // No chunk is taken while there is garbage. So the view has all rows of these keys.
      await tenure.viewing((view) => this.wipe(keys, view));
      await tenure.evaluate((session) => {
        const row = ownership.row!;
        ownership.write(session, { ...row, garbage: row.garbage.without(keys) });
      });
    }
  }

  private async wipe(keys: KeySet, view: PinnedView): Promise<void> {
    const { tenure } = this.scope;
    const source = rowsOfView(this.scope, view);
    const ranges: RowRange[] = [];
    const deleteRanges = (): Promise<void> =>
      tenure.evaluateRows((session) => {
        for (const { lower, upper } of ranges.splice(0)) session.deleteGarbage(lower, upper);
      });
    for await (const range of rangesOf(keys, source)) {
      if (!isScattered(range.lower.charCodeAt(0))) {
        if (ranges.push(range) === RANGES_PER_BATCH) await deleteRanges();
        continue;
      }
      for await (const page of pagesIn(range, keys, source, KEYS)) {
        if (page.keys.length > 0)
          await tenure.evaluateRows((session) => page.keys.forEach((key) => session.delete(key)));
      }
    }
    if (ranges.length > 0) await deleteRanges();
  }

  /** Otherwise a key that was deleted while its slot was away would be back. */
  private *forgetRows(): Steps {
    const { evaluator } = this.scope.tenure;
    // The view comes when everything is applied.
    yield* answerOf<void>((done) => evaluator.views.pin((view) => done(view?.release())));
    if (this.garbage === undefined && evaluator.forgetRows())
      this.cache.keys = evaluator.ownership.row!.owned;
  }
}
