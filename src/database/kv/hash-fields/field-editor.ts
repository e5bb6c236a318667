// Changes named fields of a hash, with their times. It reads everything first, so `write` has either all its effects or none.
//
// The hash has the format with times only while one of its fields has a time.
import type { ByteString } from "../../../base/primitives/index";
import {
  ValueEncoding,
  ValueType,
  changedHeader,
  companionOf,
  contentOfName,
  fieldTimesOf,
  getU32String,
  hasElementRows,
  hashInRows,
  keyExpiryOf,
  nameSubKey,
  namedValue,
  noFieldTimes,
  withFieldTime,
} from "../../../storage/engine/index";
import type { FieldRows, FieldTimes, HashContents, ValueHeader } from "../../../storage/engine/index";
import type { Session } from "../session";
import { allReady, notReady } from "../steps";
import type { NotReady, Page } from "../steps";
import { hasDueFields } from "./expired-fields";
import {
  fitsHeader,
  hasExpired,
  packFields,
  rowsOf,
  timeInRow,
  unpackFields,
  writeTime,
} from "./stored-fields";
import type { Field, StoredHash } from "./stored-fields";

type Fields = Map<ByteString, Field>;

/** A hash that is about to be created. */
const NO_FIELDS = { type: ValueType.hash, encoding: ValueEncoding.packed, expiryMs: 0, length: 0, rest: "" };
/** Every page costs a pass over all unapplied changes of the hash. So pages grow while they find only rows that were just deleted. */
const PAGE_ROWS = { first: 64, factor: 8, most: 32_768 } as const;
const PAGE_BYTES = 4 * 1024 * 1024;

export class FieldEditor {
  private readonly changed = new Set<ByteString>();

  /** `fields`: all fields of a small hash, or the named ones of a large hash. `inRows`: those of them that have rows. */
  private constructor(
    private readonly session: Session,
    private readonly hash: StoredHash,
    private readonly fields: Fields,
    private readonly inRows: ReadonlyMap<ByteString, Field>,
  ) {}

  /** `header` is that of a hash, or null. Do not use it afterwards: this may delete expired fields, also before `notReady`. */
  static open(
    session: Session,
    { database, key, header }: { database: number; key: ByteString; header: ValueHeader | null },
    names: readonly ByteString[],
  ): FieldEditor | NotReady {
    const { nowMs } = session;
    const isDue = header !== null && hasDueFields(header, nowMs);
    const current = isDue ? session.expireFields({ database, key, header }) : header;
    if (current === notReady) return notReady;
    const hash = { database, key, header: current ?? { ...NO_FIELDS, ...session.newVersion() } };
    if (!hasElementRows(hash.header))
      return new FieldEditor(session, hash, unpackFields(hash.header, nowMs), new Map());
    // A value may be long, so a repeated name is read only once.
    const inRows = readFields(session, hash, [...new Set(names)]);
    if (inRows === notReady) return notReady;
    const live = [...inRows].filter(([, { expiryMs }]) => !hasExpired(expiryMs, nowMs));
    return new FieldEditor(session, hash, new Map(live), inRows);
  }

  /** One of the named fields; undefined if it does not exist. */
  get(name: ByteString): Field | undefined {
    return this.fields.get(name);
  }

  /** A time that has passed removes the field. */
  set(name: ByteString, field: Field): void {
    if (hasExpired(field.expiryMs, this.session.nowMs)) return this.remove(name);
    this.fields.set(name, field);
    this.changed.add(name);
  }

  remove(name: ByteString): void {
    if (this.fields.delete(name)) this.changed.add(name);
  }

  /** Returns whether the key exists afterwards. The editor must not be used again. */
  write(): boolean | NotReady {
    const { session, fields } = this;
    const { database, key, header } = this.hash;
    if (this.changed.size === 0) return header.length > 0;
    const isSmall = !hasElementRows(header) && fitsHeader(fields);
    const contents = isSmall ? packFields(fields, keyExpiryOf(header)) : this.contentsInRows();
    if (contents === notReady) return notReady;
    // The fields that are left may all have expired.
    if (contents.length === 0 || hasExpired(contents.expiryMs, session.nowMs)) {
      if (header.length > 0) session.removeHeader(database, key, header);
      return false;
    }
    if (!isSmall) this.writeRows();
    session.putHeader(database, key, changedHeader(header, contents));
    return true;
  }

  /** The fields whose rows have to be written. */
  private get names(): Iterable<ByteString> {
    return hasElementRows(this.hash.header) ? this.changed : this.fields.keys();
  }

  private contentsInRows(): HashContents | NotReady {
    const { header } = this.hash;
    const rows = rowsOf(this.hash);
    const old = hasElementRows(header) ? fieldTimesOf(header) : noFieldTimes(keyExpiryOf(header));
    let length = hasElementRows(header) ? header.length : 0;
    const added: (readonly [ms: number, hash: number])[] = [];
    const removed = new Set<ByteString>();
    let losesLast = false;
    for (const name of this.names) {
      const [before, after] = [this.inRows.get(name), this.fields.get(name)];
      length += Number(after !== undefined) - Number(before !== undefined);
      const [oldMs, newMs] = [before?.expiryMs ?? 0, after?.expiryMs ?? 0];
      if (oldMs === newMs) continue;
      const subKey = nameSubKey(name);
      const hash = getU32String(subKey, 0);
      if (newMs !== 0) added.push([newMs, hash]);
      if (oldMs !== 0) removed.add(rows.inOrder(oldMs, subKey));
      losesLast ||= oldMs !== 0 && oldMs === old.lastMs && hash === old.lastHash;
    }
    let times = { ...old, count: old.count - removed.size };
    if (losesLast && times.count > 0) {
      const latestAdded = added.reduce((latest, [ms]) => Math.max(latest, ms), 0);
      const last = latestAdded >= old.lastMs ? null : this.lastAfter(latestAdded, rows, old, removed);
      if (last === notReady) return notReady;
      times = { ...times, lastMs: last?.ms ?? 0, lastHash: last?.hash ?? 0 };
    }
    for (const [ms, hash] of added) times = withFieldTime(times, ms, hash);
    return hashInRows(length, times);
  }

  /** The last field in the order of times that is not `removed`. Null if its time is not after `floorMs`. */
  private lastAfter(
    floorMs: number,
    rows: FieldRows,
    times: FieldTimes,
    removed: ReadonlySet<ByteString>,
  ): { readonly ms: number; readonly hash: number } | null | NotReady {
    const lower = floorMs >= times.firstMs ? rows.inOrder(floorMs + 1) : rows.first(times);
    let maxRows: number = PAGE_ROWS.first;
    for (let upper: ByteString | undefined = rows.inOrder(times.lastMs + 1); upper !== undefined;) {
      const page: Page | NotReady = this.session.scan(lower, upper, {
        maxRows,
        maxBytes: PAGE_BYTES,
        reverse: true,
      });
      if (page === notReady) return notReady;
      const last = page.keys.find((key) => !removed.has(key));
      if (last !== undefined) return rows.partsOf(last);
      upper = page.next;
      maxRows = Math.min(PAGE_ROWS.factor * maxRows, PAGE_ROWS.most);
    }
    return null;
  }

  private writeRows(): void {
    const { session } = this;
    const rows = rowsOf(this.hash);
    if (!hasElementRows(this.hash.header)) {
      session.beginElements(rows.prefix);
      session.beginElements(companionOf(rows.prefix));
    }
    for (const name of this.names) {
      const [before, after] = [this.inRows.get(name), this.fields.get(name)];
      const subKey = nameSubKey(name);
      if (after === undefined) session.delete(rows.prefix + subKey);
      else if (after.value !== before?.value)
        session.put(rows.prefix + subKey, namedValue(name, after.value));
      writeTime(session, rows, subKey, before?.expiryMs ?? 0, after?.expiryMs ?? 0);
    }
  }
}

/** Those of the fields that have rows, also if they have expired. Asks for all rows first. */
function readFields(session: Session, hash: StoredHash, names: readonly ByteString[]): Fields | NotReady {
  const rows = rowsOf(hash);
  const subKeys = names.map(nameSubKey);
  const hasTimes = hash.header.encoding === ValueEncoding.elementsWithTimes;
  const values = allReady(subKeys.map((subKey) => session.get(rows.prefix + subKey)));
  const times = allReady(subKeys.map((subKey) => (hasTimes ? timeInRow(session, rows, subKey) : 0)));
  if (values === notReady || times === notReady) return notReady;
  const fields: Fields = new Map();
  names.forEach((name, at) => {
    const value = values[at]!;
    if (value !== null) fields.set(name, { value: contentOfName(name, value), expiryMs: times[at]! });
  });
  return fields;
}
