// Reads from an image of the rows: pages of a scan, samples of headers, and the search for garbage. The
// addon returns exactly the same answers.
//
// The search for garbage visits the spaces of a group in this order: tombstones (0x40), headers (0x10), elements
// (0x11). `next` is the first key that was not examined. To save time, the search examines only the first element of
// each incarnation. Of the headers of a database, and of the elements of a deleted one, it examines only the first.
import { assert, prefixEnd } from "../../../src/base/primitives/index";
import type { ByteString } from "../../../src/base/primitives/index";
import {
  ELEMENT_KEY_PREFIX_BYTES,
  HEADER_KEY_PREFIX_BYTES,
  TombstoneKind,
  VERSION_BYTES,
  databaseOfKey,
  databaseRange,
  getU32String,
  headerKeyOfElement,
  parseElementKey,
  slotPrefix,
} from "../../../src/storage/engine/keys";
import { Space } from "../../../src/storage/engine/row-kinds";
import { checkRange } from "../../../src/storage/engine/row-limits";
import type {
  Garbage,
  GarbageRequest,
  ScanPage,
  ScanRequest,
  SlotSample,
  SlotSampleRequest,
} from "../../../src/storage/engine/types";
import { decodeValueHeader, versionBytes } from "../../../src/storage/engine/value-header";
import type { RowImage } from "./ordered-map";
import { owningVersion } from "../../../src/storage/engine/field-times";

/** Length of the group (u32) that precedes each logical key. */
export const GROUP_PREFIX_BYTES = 4;
const HASH_BYTES = 4;

export function scanRows(image: RowImage, prefix: ByteString, request: ScanRequest): ScanPage {
  const { lower, upper, maxRows, maxBytes, reverse = false, valuePrefixBytes } = request;
  checkRange(lower, upper);
  assert(maxRows >= 1, "a scan asks for at least one row");
  const keys: ByteString[] = [];
  const values: ByteString[] = [];
  let bytes = 0;
  let done = true;
  image.walk(prefix + lower, prefix + upper, reverse, (row, value) => {
    if (keys.length === maxRows || (keys.length > 0 && bytes >= maxBytes)) {
      done = false;
      return false;
    }
    const key = row.slice(GROUP_PREFIX_BYTES);
    const part = valuePrefixBytes === undefined ? value : value.slice(0, valuePrefixBytes);
    keys.push(key);
    values.push(part);
    bytes += key.length + part.length;
    return true;
  });
  return { keys, values, done };
}

export function sampleHeaders(
  image: RowImage,
  prefix: ByteString,
  { database, fromSlot, toSlot, maxRows }: SlotSampleRequest,
): SlotSample[] {
  const samples: SlotSample[] = [];
  const bound = (slot: number): ByteString => prefix + slotPrefix(database, slot);
  const hashAt = bound(0).length;
  image.walk(bound(fromSlot), bound(toSlot), false, (row) => {
    if (row.length < hashAt + HASH_BYTES) return true;
    const slot = (row.charCodeAt(hashAt - 2) << 8) | row.charCodeAt(hashAt - 1);
    const last = samples.at(-1);
    const rows = last?.slot === slot ? last.rows : 0;
    if (rows === maxRows) return true;
    if (rows > 0) samples.pop();
    samples.push({ slot, rows: rows + 1, lastHash: getU32String(row, hashAt) });
    return true;
  });
  return samples;
}

const spacesOfAPass: readonly number[] = [Space.tombstone, Space.header, Space.element];

/** Collects one answer to `findGarbage`. */
class GarbageSearch {
  readonly orphans: ByteString[] = [];
  readonly databases: number[] = [];

  constructor(
    private readonly image: RowImage,
    private readonly prefix: ByteString,
    private readonly request: GarbageRequest,
  ) {}

  run(): Garbage {
    const { from, maxRows } = this.request;
    assert(maxRows >= 1, "a search for garbage examines at least one row");
    let position = from ?? String.fromCharCode(Space.tombstone);
    let phase = spacesOfAPass.indexOf(position.charCodeAt(0));
    assert(phase >= 0, "a search for garbage continues where the previous answer ended");
    let rowsExamined = 0;
    let next: ByteString | undefined;
    while (phase < spacesOfAPass.length) {
      const space = spacesOfAPass[phase]!;
      const row = this.image.first(this.prefix + position, this.prefix + String.fromCharCode(space + 1));
      if (!row) {
        phase++;
        if (phase < spacesOfAPass.length) position = String.fromCharCode(spacesOfAPass[phase]!);
        continue;
      }
      const key = row.key.slice(GROUP_PREFIX_BYTES);
      if (rowsExamined === maxRows) {
        next = key;
        break;
      }
      rowsExamined++;
      position = this.examine(space, key);
    }
    const { orphans, databases } = this;
    return { orphans, databases, next, rowsExamined };
  }

  /** Records the garbage that this row shows, and returns the key at which the search continues. */
  private examine(space: number, key: ByteString): ByteString {
    if (space === Space.tombstone) {
      this.examineTombstone(key);
      return key + "\0";
    }
    if (key.length < HEADER_KEY_PREFIX_BYTES) return key + "\0";
    const db = databaseOfKey(key);
    if (this.isDatabaseGone(db) || space === Space.header) return databaseRange(space, db).upper;
    if (!parseElementKey(key)) return key + "\0";
    const userKeyBytes = getU32String(key, HEADER_KEY_PREFIX_BYTES);
    const elements = key.slice(0, ELEMENT_KEY_PREFIX_BYTES + userKeyBytes + VERSION_BYTES);
    if (this.isOrphan(elements)) this.orphans.push(elements);
    return prefixEnd(elements)!;
  }

  /**
   * Reports the garbage that a tombstone names, even if none of its rows are left: the evaluator deletes the
   * tombstone, too.
   */
  private examineTombstone(key: ByteString): void {
    const kind = key.charCodeAt(1);
    const rest = key.slice(2);
    if (kind === TombstoneKind.collection) {
      const elements = String.fromCharCode(Space.element) + rest;
      if (parseElementKey(elements)?.subKey === "" && this.isOrphan(elements)) this.orphans.push(elements);
    } else if (kind === TombstoneKind.database && rest.length >= 4) {
      this.isDatabaseGone(databaseOfKey("\0" + rest));
    }
  }

  private isDatabaseGone(db: number): boolean {
    if (this.request.databases.includes(db)) return false;
    if (!this.databases.includes(db)) this.databases.push(db);
    return true;
  }

  private isOrphan(elements: ByteString): boolean {
    const value = this.image.get(this.prefix + headerKeyOfElement(elements));
    if (value === undefined) return true;
    const { versionMs, versionCounter } = decodeValueHeader(value);
    return versionBytes(versionMs, versionCounter) !== owningVersion(elements.slice(-VERSION_BYTES));
  }
}

export function searchGarbage(image: RowImage, prefix: ByteString, request: GarbageRequest): Garbage {
  return new GarbageSearch(image, prefix, request).run();
}
