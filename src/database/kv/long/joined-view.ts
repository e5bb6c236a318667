// The views of several groups, for a reader of named keys. Each row is read in the view of its slot.
//
// The groups may have different ids for a database, so this view's ids are the logical numbers, and the keys of rows are translated.
import { assert } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { databaseOfRow, slotOfRow, withDatabase } from "../../../storage/engine/index";
import type { ScanPage } from "../../../storage/engine/index";
import type { ScanLimits } from "../rows/scan";
import type { ReadView } from "./owned-view";

export class JoinedView implements ReadView {
  readonly nowMs: number;
  readonly databases: readonly number[];
  readonly owned = undefined;

  /** The caller releases the views. */
  constructor(
    views: readonly ReadView[],
    private readonly viewOf: (slot: number) => ReadView,
  ) {
    this.nowMs = Math.min(...views.map(({ nowMs }) => nowMs));
    this.databases = views[0]!.databases.map((_, logical) => logical);
  }

  /** The range must lie within the rows of one key. */
  scan(lower: ByteString, upper: ByteString, limits: ScanLimits, done: (page: ScanPage) => void): void {
    const view = this.viewOf(slotOfRow(lower)!);
    const logical = databaseOfRow(lower);
    view.scan(rowIn(view, lower), rowIn(view, upper), limits, (page) =>
      done({ ...page, keys: page.keys.map((key) => withDatabase(key, logical)) }),
    );
  }

  rows(keys: readonly ByteString[], done: (values: readonly (ByteString | null)[]) => void): void {
    const places = new Map<ReadView, number[]>();
    keys.forEach((key, at) => {
      const view = this.viewOf(slotOfRow(key)!);
      if (places.get(view)?.push(at) === undefined) places.set(view, [at]);
    });
    const values = new Array<ByteString | null>(keys.length).fill(null);
    let missing = places.size;
    for (const [view, its] of places) {
      const translated = its.map((at) => rowIn(view, keys[at]!));
      view.rows(translated, (found) => {
        for (const [rank, at] of its.entries()) values[at] = found[rank]!;
        if (--missing === 0) done(values);
      });
    }
  }

  count(): void {
    assert(false, "only named keys are read");
  }

  sampleSlots(): void {
    assert(false, "only named keys are read");
  }

  cancel(): void {
    // Nothing is counted.
  }

  release(): void {
    // The views belong to the caller.
  }
}

function rowIn(view: ReadView, key: ByteString): ByteString {
  return withDatabase(key, view.databases[databaseOfRow(key)]!);
}
