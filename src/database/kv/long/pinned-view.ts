// A pinned view shows committed and applied state at one moment. Long reads use it (KEYS, DBSIZE, large collections).
//
// Every read runs on a storage thread and answers later, so it never blocks the event loop. The view holds a snapshot
// of RocksDB until `release`.
import { assert, bytesOf, getU64 } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import {
  MetaField,
  Space,
  decodeValueHeader,
  headerKey,
  metaKey,
  notInMemory,
  rowBound,
} from "../../../storage/engine/index";
import type {
  CountRequest,
  RowCount,
  RowStorage,
  ScanPage,
  SlotSample,
  Snapshot,
  ValueHeader,
} from "../../../storage/engine/index";
import { Databases } from "../databases";
import { decodeOwnership } from "../ownership/ownership-row";
import type { OwnershipRow } from "../ownership/ownership-row";
import type { SlotRange } from "../reader";
import type { ScanLimits } from "../rows/scan";
import type { ViewMemory } from "./view-memory";

/** The offset of the log index in the applied record, after the format byte (src/storage/engine/README.md, "Key spaces"). */
const APPLIED_INDEX_OFFSET = 1;

const NO_ROWS: RowCount = { rows: 0, expiring: 0, bytes: 0 };

interface Count {
  readonly cancel: () => void;
  readonly done: (count: RowCount) => void;
}

/** The views of a group share the ownership row that was decoded last, because decoding takes longer than a short read. */
export interface DecodedOwnership {
  value: ByteString | null;
  row: OwnershipRow | undefined;
}

export class PinnedView {
  private readonly snapshot: Snapshot;
  private readonly counts = new Set<Count>();
  private cancelled = false;
  readonly nowMs: number;
  /** The last log entry that the view shows. */
  readonly index: number;
  /** The physical ids of the logical databases. */
  readonly databases: readonly number[];

  /**
   * `nowMsAt` returns the time at which to judge expiry. Its argument is the log index of the last entry that the view
   * shows.
   */
  constructor(
    private readonly storage: RowStorage,
    private readonly group: number,
    nowMsAt: (appliedIndex: number) => number,
    private readonly decoded: DecodedOwnership = { row: undefined, value: null },
    readonly memory?: ViewMemory,
  ) {
    this.snapshot = storage.pinSnapshot();
    // Read both rows from the snapshot itself: storage may have applied more entries by now.
    const applied = this.metaRow(MetaField.applied);
    this.index = applied === null ? 0 : getU64(bytesOf(applied), APPLIED_INDEX_OFFSET);
    this.nowMs = nowMsAt(this.index);
    this.databases = new Databases(this.metaRow(MetaField.databases)).all();
  }

  get hasStorageFailed(): boolean {
    return this.storage.hasFailed === true;
  }

  private metaRow(field: number): ByteString | null {
    const lower = metaKey(field);
    const request = { lower, upper: lower + "\0", maxRows: 1, maxBytes: 1, snapshot: this.snapshot };
    const page = this.storage.scan(this.group, request, "anywhere");
    assert(page !== notInMemory, "a read that may block is answered");
    return page.values[0] ?? null;
  }

  /**
   * Reads which keys the group owns in this view. The view may have rows of other keys, too. undefined if the group has never taken part in a
   * move: then it has only its own rows, and the catalog is right.
   */
  readOwnership(): OwnershipRow | undefined {
    const value = this.metaRow(MetaField.ownedKeys);
    const { decoded } = this;
    if (value !== decoded.value) Object.assign(decoded, { row: decodeOwnership(value), value });
    return decoded.row;
  }

  database(logical: number): number {
    return this.databases[logical]!;
  }

  scan(lower: ByteString, upper: ByteString, limits: ScanLimits, done: (page: ScanPage) => void): void {
    // If the request began with a spread, V8 would give each one a new shape.
    const request = { lower: rowBound(lower), upper: rowBound(upper), ...limits, snapshot: this.snapshot };
    this.storage.loadScan(this.group, request, done);
  }

  /** The values of rows, in the order of the keys. */
  rows(keys: readonly ByteString[], done: (values: readonly (ByteString | null)[]) => void): void {
    this.storage.loadMany(this.group, keys, done, this.snapshot);
  }

  header(database: number, userKey: ByteString, done: (header: ValueHeader | null) => void): void {
    const lower = headerKey(database, userKey);
    this.scan(lower, lower + "\0", { maxRows: 1, maxBytes: 1 }, (page) => {
      done(page.values.length === 0 ? null : decodeValueHeader(page.values[0]!));
    });
  }

  count(rows: Omit<CountRequest, "nowMs" | "snapshot">, done: (count: RowCount) => void): void {
    if (this.cancelled) return done(NO_ROWS);
    const { snapshot } = this;
    // An expired item can be read until it is deleted.
    const nowMs = rows.space === Space.header ? this.nowMs : 0;
    const cancel = this.storage.countRows(this.group, { ...rows, nowMs, snapshot }, (counted) => {
      this.counts.delete(count);
      done(counted);
    });
    const count = { cancel, done };
    this.counts.add(count);
  }

  sampleSlots(range: SlotRange, done: (samples: readonly SlotSample[]) => void): void {
    this.storage.sampleSlots(this.group, { ...range, snapshot: this.snapshot }, done);
  }

  cancel(): void {
    this.cancelled = true;
    for (const count of [...this.counts]) {
      this.counts.delete(count);
      count.cancel();
      count.done(NO_ROWS);
    }
  }

  release(): void {
    this.snapshot.release();
  }
}
