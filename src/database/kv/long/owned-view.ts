// A pinned view as commands see it: without the keys that the group is still receiving, or has released and not yet deleted.
//
//   slots     0 ───────── 100 ───────── 200 ───────── 300
//   rows      │ owned      │ hidden      │ owned       │
//   a scan    ─────────────▶             ──────────────▶
//
// Only headers are filtered, because elements are found through a header. A read of named keys asks for their slots itself.
import { SLOT_COUNT, assert } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { KeySet } from "../../routing/index";
import { Space, getU32String, slotOfRow, slotPrefix } from "../../../storage/engine/index";
import type { RowCount, ScanPage, SlotSample, TallyName } from "../../../storage/engine/index";
import { hiddenKeysOf } from "../ownership/ownership-row";
import type { OwnershipRow } from "../ownership/ownership-row";
import type { SlotRange } from "../reader";
import type { ScanLimits } from "../rows/scan";
import type { PinnedView } from "./pinned-view";
import type { ViewMemory } from "./view-memory";

/** One moment of a group's data, on this node or on another one. Every read answers on a later turn. */
export interface ReadView {
  readonly nowMs: number;
  /** The physical ids of the logical databases. */
  readonly databases: readonly number[];
  /** undefined if the group has never taken part in a move. Then it owns what the catalog says. */
  readonly owned: KeySet | undefined;
  /** Only a view of this node's leader has it. */
  readonly memory?: ViewMemory | undefined;
  scan(lower: ByteString, upper: ByteString, limits: ScanLimits, done: (page: ScanPage) => void): void;
  rows(keys: readonly ByteString[], done: (values: readonly (ByteString | null)[]) => void): void;
  count(logical: number, which: "live" | "lasting", done: (count: number) => void): void;
  sampleSlots(range: SlotRange, done: (samples: readonly SlotSample[]) => void): void;
  /** Counts under way answer immediately. */
  cancel(): void;
  release(): void;
}

export class OwnedView implements ReadView {
  readonly nowMs: number;
  readonly databases: readonly number[];
  /** Read when it is first needed, which most long reads never do. */
  private known: { readonly row: OwnershipRow | undefined; shown?: KeySet } | undefined;

  constructor(private readonly view: PinnedView) {
    this.nowMs = view.nowMs;
    this.databases = view.databases;
  }

  get memory(): ViewMemory | undefined {
    return this.view.memory;
  }

  get owned(): KeySet | undefined {
    if (this.view.hasStorageFailed) return KeySet.EMPTY;
    this.known ??= { row: this.view.readOwnership() };
    return this.known.row?.owned;
  }

  /** All slots but those with hidden rows. These are far fewer ranges than the owned ones. */
  private get shown(): KeySet {
    // The row cannot be read any more, and no load will be answered.
    if (this.view.hasStorageFailed) return KeySet.ALL;
    this.known ??= { row: this.view.readOwnership() };
    const known = this.known;
    if (known.shown !== undefined) return known.shown;
    const hidden = hiddenKeysOf(known.row);
    known.shown = hidden.isEmpty ? KeySet.ALL : KeySet.ALL.without(hidden);
    return known.shown;
  }

  scan(lower: ByteString, upper: ByteString, limits: ScanLimits, done: (page: ScanPage) => void): void {
    const space = lower.charCodeAt(0);
    if ((space !== Space.header && space !== Space.label) || this.shown === KeySet.ALL)
      return this.view.scan(lower, upper, limits, done);
    assert(limits.reverse !== true, "headers and labels are scanned forwards");
    const { shown } = this;
    const found: ScanPage = { keys: [], values: [], done: true };
    const scanFrom = (from: ByteString): void =>
      this.view.scan(from, upper, { ...limits, maxRows: limits.maxRows - found.keys.length }, (page) => {
        page.keys.forEach((key, at) => {
          if (shown.hasRow(key) !== true) return;
          found.keys.push(key);
          found.values.push(page.values[at]!);
        });
        const last = page.keys.at(-1);
        if (page.done || last === undefined) return done(found);
        if (last === found.keys.at(-1)) return done({ ...found, done: false });
        if (space === Space.label) return scanFrom(`${last}\0`);
        const next = slotPrefix(
          getU32String(last, 1),
          shown.slotRangeFrom(slotOfRow(last)!)?.[0] ?? SLOT_COUNT,
        );
        if (next >= upper) done(found);
        else scanFrom(next);
      });
    scanFrom(lower);
  }

  rows(keys: readonly ByteString[], done: (values: readonly (ByteString | null)[]) => void): void {
    this.view.rows(keys, done);
  }

  count(logical: number, which: "live" | "lasting", done: (count: number) => void): void {
    this.countRows({ space: Space.header, id: this.databases[logical]! }, ({ rows, expiring }) =>
      done(which === "live" ? rows : rows - expiring),
    );
  }

  countRows(tally: TallyName, done: (count: RowCount) => void): void {
    this.view.count({ ...tally, hiddenSlots: KeySet.ALL.without(this.shown).slots }, done);
  }

  sampleSlots(range: SlotRange, done: (samples: readonly SlotSample[]) => void): void {
    const { shown } = this;
    this.view.sampleSlots(range, (samples) => done(samples.filter(({ slot }) => shown.hasSlot(slot))));
  }

  cancel(): void {
    this.view.cancel();
  }

  release(): void {
    this.view.release();
  }
}
