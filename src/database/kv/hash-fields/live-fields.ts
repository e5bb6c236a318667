// Shows a hash without its expired fields, in the form of a hash whose fields have no times. So the commands that read hashes
// need no second form.
//
// Usually no field has expired, or the session deletes those that have. A pinned view cannot delete, and a session deletes only
// some. Then the rows are read through a filter, which looks up the time of each.
import { prefixEnd } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import {
  changedHeader,
  contentInRow,
  fieldTimesOf,
  hasElementRows,
  hasFieldTimes,
  keyExpiryOf,
  nameInRow,
  nameSubKey,
  withoutFieldTimes,
} from "../../../storage/engine/index";
import type { FieldRows, SlotSample, ValueHeader } from "../../../storage/engine/index";
import { eachPage } from "../reader";
import { bytesByGet } from "../reader";
import type { Announcement, Reader, SlotRange } from "../reader";
import { WHOLE_GAP } from "../values/run";
import type { Gap } from "../values/run";
import type { ScanLimits } from "../rows/scan";
import { allReady, loaded, notReady } from "../steps";
import type { NotReady, Page, Steps } from "../steps";
import { hasDueFields } from "./expired-fields";
import { hasExpired, packFields, rowsOf, timeInRow, unpackFields } from "./stored-fields";
import type { Field, StoredHash } from "./stored-fields";

const PAGE = { maxRows: 1000, maxBytes: 256 * 1024 } as const;

export interface LiveHash extends StoredHash {
  /** Read the rows through this. */
  readonly reader: Reader;
  /** The header with the times. */
  readonly stored: ValueHeader;
  /** The reader leaves rows out. The length in `header` includes them, until `counted` has corrected it. */
  readonly isFiltered: boolean;
}

/** A value without expiring fields stays as it is, whatever its type. Has no effect before `notReady`. */
export function liveHashOf(reader: Reader, hash: StoredHash): LiveHash | NotReady {
  const { database, key, header } = hash;
  if (!hasFieldTimes(header)) return { database, key, header, reader, stored: header, isFiltered: false };
  const { nowMs } = reader;
  let stored = hasDueFields(header, nowMs) ? reader.expireFields(hash) : header;
  if (stored === notReady) return notReady;
  if (hasDueFields(stored, nowMs) && !hasElementRows(stored))
    stored = changedHeader(stored, packFields(unpackFields(stored, nowMs), keyExpiryOf(stored)));
  const isFiltered = hasDueFields(stored, nowMs);
  const filter = isFiltered ? new FieldFilter(reader, rowsOf(hash)) : reader;
  return { database, key, header: withoutFieldTimes(stored), reader: filter, stored, isFiltered };
}

/** The hash with the number of its live fields as its length. Reads a row for each field that the filter leaves out. */
export function* counted(hash: LiveHash): Steps<LiveHash> {
  if (!hash.isFiltered) return hash;
  const { reader, stored } = hash;
  const rows = rowsOf(hash);
  let { length } = stored;
  if (length > PAGE.maxRows) yield "long";
  yield* eachPage(
    reader,
    rows.first(fieldTimesOf(stored)),
    rows.inOrder(reader.nowMs + 1),
    PAGE,
    ({ keys }) => {
      length -= keys.length;
    },
  );
  return { ...hash, header: changedHeader(hash.header, { length }) };
}

/** The times of fields: 0 for one that has none, and null for one that does not exist. Asks for all rows first. */
export function expiriesOf(
  hash: LiveHash,
  names: readonly ByteString[],
): readonly (number | null)[] | NotReady {
  const { reader, stored } = hash;
  if (!hasElementRows(stored)) {
    const fields = unpackFields(stored, reader.nowMs);
    return names.map((name) => fields.get(name)?.expiryMs ?? null);
  }
  const rows = rowsOf(hash);
  // A value may be long, so a repeated name is read only once.
  const times = new Map<ByteString, number | null | NotReady>();
  for (const name of new Set(names)) {
    const subKey = nameSubKey(name);
    const ms = hasFieldTimes(stored) ? timeInRow(reader, rows, subKey) : 0;
    const row = reader.get(rows.prefix + subKey);
    times.set(name, row === notReady || row === null ? row : ms);
  }
  return allReady(names.map((name) => times.get(name) ?? null));
}

/** Visits every live field with its time. */
export function* eachField(hash: LiveHash, visit: (name: ByteString, field: Field) => void): Steps {
  const { reader, stored } = hash;
  if (!hasElementRows(stored)) {
    for (const [name, field] of unpackFields(stored, reader.nowMs)) visit(name, field);
    return;
  }
  const rows = rowsOf(hash);
  const at = rows.prefix.length;
  for (let lower: ByteString | undefined = rows.prefix; lower !== undefined;) {
    const from: ByteString = lower;
    const page: Page = yield* loaded(() => reader.scan(from, prefixEnd(rows.prefix)!, PAGE));
    const times = yield* loaded(() => timesOfPage(reader, rows, page));
    page.keys.forEach((row, i) => {
      const value = page.values[i]!;
      visit(nameInRow(row, at, value), { value: contentInRow(row, at, value), expiryMs: times[i]! });
    });
    lower = page.next;
    if (lower !== undefined) yield "pause";
  }
}

function timesOfPage(reader: Reader, rows: FieldRows, { keys }: Page): readonly number[] | NotReady {
  return allReady(keys.map((row) => timeInRow(reader, rows, row.slice(rows.prefix.length))));
}

/** Hides the rows of the expired fields of one hash. A page may be empty, although more rows follow. */
class FieldFilter implements Reader {
  readonly nowMs: number;

  constructor(
    private readonly all: Reader,
    private readonly rows: FieldRows,
  ) {
    this.nowMs = all.nowMs;
  }

  get bytesRead(): number {
    return this.all.bytesRead;
  }

  get(key: ByteString): ByteString | null | NotReady {
    const { all, rows } = this;
    const value = all.get(key);
    if (!key.startsWith(rows.prefix)) return value;
    const ms = timeInRow(all, rows, key.slice(rows.prefix.length));
    if (ms === notReady) return notReady;
    return hasExpired(ms, this.nowMs) ? null : value;
  }

  bytes(key: ByteString): Buffer | null | NotReady {
    return bytesByGet(this, key);
  }

  scan(lower: ByteString, upper: ByteString, limits: ScanLimits): Page | NotReady {
    const { all, rows } = this;
    const page = all.scan(lower, upper, limits);
    if (page === notReady || !lower.startsWith(rows.prefix)) return page;
    const times = timesOfPage(all, rows, page);
    if (times === notReady) return notReady;
    const isLive = (_: ByteString, at: number): boolean => !hasExpired(times[at]!, this.nowMs);
    return { keys: page.keys.filter(isLive), values: page.values.filter(isLive), next: page.next };
  }

  getNode(prefix: ByteString, number: number): ByteString | null | NotReady {
    return this.all.getNode(prefix, number);
  }

  /** Runs have the expired fields, too. */
  cachedRun(): Gap {
    return WHOLE_GAP;
  }

  database(logical: number): number {
    return this.all.database(logical);
  }

  header(database: number, userKey: ByteString): ValueHeader | null | NotReady {
    return this.all.header(database, userKey);
  }

  isHeaderReady(database: number, userKey: ByteString): boolean {
    return this.all.isHeaderReady(database, userKey);
  }

  countKeys(logical: number, which: "live" | "lasting"): Steps<number> {
    return this.all.countKeys(logical, which);
  }

  sampleSlots(range: SlotRange): Steps<readonly SlotSample[]> {
    return this.all.sampleSlots(range);
  }

  expireFields(hash: StoredHash): ValueHeader | NotReady {
    return this.all.expireFields(hash);
  }

  fixTime(): void {
    this.all.fixTime();
  }

  announce(announcement: Announcement): void {
    this.all.announce(announcement);
  }
}
