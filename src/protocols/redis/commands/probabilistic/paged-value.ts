// A filter or sketch: some numbers in its header (its *facts*), and an array of bytes in pages. Page n is the row "element prefix ‖ n (u32)".
// Zeros at the end of a page are left out, and a page of zeros has no row. So a new filter of 100 MB is only a header, and an addition
// writes one page. src/storage/engine/README.md, "Filters and sketches", has the format.
//
//   load(from, to) ──▶ byte, u32, setByte … ──▶ save        nothing is written before `save`
import { bytesOf, textOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { notReady } from "../../../../database/kv/index";
import type { NotReady, Reader, Session, Steps } from "../../../../database/kv/index";
import { ValueEncoding, corruptRow, getU32String, u32String } from "../../../../storage/engine/index";
import { Pace } from "../pace";
import { copyRows } from "../pages";
import type { Version } from "../sorted-sets/sorted-set-builder";
import { elementsOf } from "../strings/string-values";
import type { StoredValue, ValuePlace } from "../types/stored-value";
import type { RestoredValue } from "../types/type-definition";

/** Part of the format. */
export const PAGE_BYTES = 512;
/** The serialized form of a value of this size still fits into an argument of RESTORE. */
export const MAX_SKETCH_BYTES = 500_000_000;

const FORMAT = 1;
const FACT_BYTES = 8;

/** The lowest and the highest value of a number. It is whole unless it is marked as real. */
export type Range = readonly [min: number, max: number, kind?: "real"];
export const ANY_COUNT: Range = [0, Number.MAX_SAFE_INTEGER];

export type Facts<Name extends string> = Record<Name, number> & {
  /** Further facts, whose number varies. */
  readonly more: number[];
};

export interface SketchKind<Name extends string> {
  readonly type: number;
  /** The reply of TYPE. */
  readonly name: string;
  /** The end of the name of its serialized form. */
  readonly letters: string;
  /** The facts, in the order in which they are stored. */
  readonly ranges: Readonly<Record<Name, Range>>;
  /** The size of the array. NaN if the facts contradict one another. */
  bytesOf(facts: Facts<Name>): number;
  /** Rows that follow the pages and are no pages. */
  textsOf?(facts: Facts<Name>): { readonly count: number; readonly maxBytes: number };
  /** The errors for a key that does not exist, and for one that does. */
  readonly errors: { readonly absent: string; readonly present: string };
}

export function isWithin(value: number, [min, max, kind]: Range): boolean {
  return value >= min && value <= max && (kind === "real" || Number.isInteger(value));
}

export function areValid<Name extends string>(kind: SketchKind<Name>, facts: Facts<Name>): boolean {
  const names = Object.keys(kind.ranges) as Name[];
  if (!names.every((name) => isWithin(facts[name], kind.ranges[name]))) return false;
  const { count = 0, maxBytes = 0 } = kind.textsOf?.(facts) ?? {};
  return kind.bytesOf(facts) + count * maxBytes <= MAX_SKETCH_BYTES;
}

function encodeSketchFacts<Name extends string>(
  { ranges }: SketchKind<Name>,
  facts: Facts<Name>,
): ByteString {
  const numbers = (Object.keys(ranges) as Name[]).map((name): number => facts[name]).concat(facts.more);
  const bytes = Buffer.allocUnsafe(1 + FACT_BYTES * numbers.length);
  bytes[0] = FORMAT;
  numbers.forEach((number, at) => bytes.writeDoubleBE(number, 1 + FACT_BYTES * at));
  return textOf(bytes, 0, bytes.length);
}

/** Undefined if the bytes have another format. Facts from outside must also pass `areValid`. */
export function decodeSketchFacts<Name extends string>(
  { ranges }: SketchKind<Name>,
  rest: ByteString,
): Facts<Name> | undefined {
  const bytes = bytesOf(rest);
  const names = Object.keys(ranges);
  if (bytes[0] !== FORMAT || bytes.length % FACT_BYTES !== 1 || bytes.length < FACT_BYTES * names.length)
    return undefined;
  const more: number[] = [];
  const facts: Record<string, unknown> = { more };
  for (let at = 0; 1 + FACT_BYTES * at < bytes.length; at++) {
    const number = bytes.readDoubleBE(1 + FACT_BYTES * at);
    if (at < names.length) facts[names[at]!] = number;
    else more.push(number);
  }
  return facts as Facts<Name>;
}

/** The parts of the header that depend on the value. */
export function headOfSketch<Name extends string>(kind: SketchKind<Name>, facts: Facts<Name>): RestoredValue {
  return {
    type: kind.type,
    encoding: ValueEncoding.elements,
    length: kind.bytesOf(facts),
    rest: encodeSketchFacts(kind, facts),
  };
}

export function pageOf(offset: number): number {
  return Math.floor(offset / PAGE_BYTES);
}

export function withoutLastZeros(page: Buffer): ByteString {
  let end = page.length;
  while (end > 0 && page[end - 1] === 0) end--;
  return textOf(page, 0, end);
}

export class PagedValue<Name extends string = string> {
  private readonly pages = new Map<number, Buffer>();
  private readonly changed = new Set<number>();
  private readonly changedRows = new Map<number, ByteString>();
  /** Begins the keys of the rows. Undefined if this is a new incarnation, which has none. */
  readonly prefix: ByteString | undefined;

  /** With `isNew`, the value replaces the one at its place. */
  constructor(
    private readonly reader: Reader,
    readonly kind: SketchKind<Name>,
    readonly place: ValuePlace,
    readonly facts: Facts<Name>,
    isNew = false,
  ) {
    const { database, key, header } = place;
    this.prefix = isNew || header === null ? undefined : elementsOf(database, key, header);
  }

  static of<Name extends string>(
    reader: Reader,
    kind: SketchKind<Name>,
    value: StoredValue,
  ): PagedValue<Name> {
    const facts = decodeSketchFacts(kind, value.header.rest);
    if (facts === undefined) throw corruptRow("the header of a filter or sketch");
    return new PagedValue(reader, kind, value, facts);
  }

  get bytes(): number {
    return this.kind.bytesOf(this.facts);
  }

  /** Makes the bytes [from, to) available. */
  load(from: number, to: number): Steps {
    const first = pageOf(from);
    return this.loadPages(Array.from({ length: Math.ceil(to / PAGE_BYTES) - first }, (_, at) => first + at));
  }

  /** Those that are on disk are read together. */
  *loadPages(numbers: readonly number[]): Steps {
    for (;;) {
      let isReady = true;
      for (const number of numbers) {
        if (this.pages.has(number)) continue;
        const row = this.row(number);
        if (row === notReady) isReady = false;
        else {
          const page = Buffer.allocUnsafe(PAGE_BYTES).fill(0, row.length);
          page.write(row, "latin1");
          this.pages.set(number, page);
        }
      }
      if (isReady) return;
      yield "load";
    }
  }

  /** Forgets the pages that have not changed, if they are more than `kept`. */
  release(kept = 0): void {
    // Changed pages stay. So this is done only when it frees as many as it has to pass over.
    if (this.pages.size <= kept + 2 * this.changed.size) return;
    for (const number of this.pages.keys()) if (!this.changed.has(number)) this.pages.delete(number);
  }

  private row(number: number): ByteString | NotReady {
    return this.prefix === undefined ? "" : (this.reader.get(this.prefix + u32String(number)) ?? "");
  }

  /** The loaded page that has this byte. No number lies in two pages. */
  pageAt(offset: number): Buffer {
    return this.pages.get(pageOf(offset))!;
  }

  changePageAt(offset: number): Buffer {
    this.changed.add(pageOf(offset));
    return this.pageAt(offset);
  }

  byte(offset: number): number {
    return this.pageAt(offset)[offset % PAGE_BYTES]!;
  }

  setByte(offset: number, value: number): void {
    this.changePageAt(offset)[offset % PAGE_BYTES] = value;
  }

  u32(offset: number): number {
    return this.pageAt(offset).readUInt32LE(offset % PAGE_BYTES);
  }

  setU32(offset: number, value: number): void {
    this.changePageAt(offset).writeUInt32LE(value, offset % PAGE_BYTES);
  }

  double(offset: number): number {
    return this.pageAt(offset).readDoubleLE(offset % PAGE_BYTES);
  }

  setDouble(offset: number, value: number): void {
    this.changePageAt(offset).writeDoubleLE(value, offset % PAGE_BYTES);
  }

  text(index: number): ByteString | NotReady {
    const number = Math.ceil(this.bytes / PAGE_BYTES) + index;
    return this.changedRows.get(number) ?? this.row(number);
  }

  setText(index: number, text: ByteString): void {
    this.changedRows.set(Math.ceil(this.bytes / PAGE_BYTES) + index, text);
  }

  /** Does the part of `save` that needs no session. Returns the number of the changed rows, and their bytes. */
  *encodeChanges(): Steps<readonly [rows: number, bytes: number]> {
    const pace = new Pace();
    let bytes = 0;
    for (const number of this.changed) {
      const row = withoutLastZeros(this.pages.get(number)!);
      this.changedRows.set(number, row);
      this.pages.delete(number);
      bytes += row.length;
      if (pace.isSpentByItem(PAGE_BYTES)) yield "pause";
    }
    this.changed.clear();
    return [this.changedRows.size, bytes];
  }

  /** Follows `encodeChanges`. Stages the whole value as a new incarnation. */
  *saveAsCopy(session: Session): Steps {
    const { changedRows, kind, place, facts } = this;
    const version = session.newVersion();
    const prefix = elementsOf(place.database, place.key, version);
    yield* copyRows(session, session, this.prefix!, prefix, undefined, (subKey) =>
      changedRows.has(getU32String(subKey, 0)),
    );
    const pace = new Pace();
    for (const [number, row] of changedRows) {
      if (row !== "") session.put(prefix + u32String(number), row);
      if (pace.isSpentByItem(row.length)) yield "stage";
    }
    yield* new PagedValue(session, kind, place, facts, true).save(session, version);
  }

  /** Writes the changes. The time to live stays. A new incarnation gets `version`, if the command has staged rows under that. */
  *save(session: Session, version?: Version): Steps {
    const { database, key, header } = this.place;
    const isNew = this.prefix === undefined;
    const { versionMs, versionCounter } = isNew ? (version ?? session.newVersion()) : header!;
    const prefix = elementsOf(database, key, { versionMs, versionCounter });
    if (isNew && version === undefined) session.beginElements(prefix);
    const pace = new Pace();
    for (const number of [...this.changed, ...this.changedRows.keys()]) {
      const row = this.changedRows.get(number) ?? withoutLastZeros(this.pages.get(number)!);
      if (row === "") session.delete(prefix + u32String(number));
      else session.put(prefix + u32String(number), row);
      if (pace.isSpentByItem(row.length)) yield isNew ? "stage" : "pause";
    }
    if (isNew && header !== null) session.abandonElements(database, key, header);
    const { type, encoding, length, rest } = headOfSketch(this.kind, this.facts);
    session.putHeader(database, key, {
      type,
      encoding,
      expiryMs: header?.expiryMs ?? 0,
      versionMs,
      versionCounter,
      length,
      rest,
    });
  }
}
