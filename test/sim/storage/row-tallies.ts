// The twin's tallies and expiry index. It keeps none, and reads the rows for each answer. So it shares no mistake with the addon,
// which the tests compare with it.
import { BasaltError, prefixEnd } from "../../../src/base/primitives/index";
import type { ByteString } from "../../../src/base/primitives/index";
import { earlierOf, firstExpiryOf } from "../../../src/storage/engine/field-times";
import { getU32String, u32String } from "../../../src/storage/engine/keys";
import { slotOfRow } from "../../../src/storage/engine/plain-rows";
import { Space } from "../../../src/storage/engine/row-kinds";
import { EXPIRING_PAGE_BYTES, LAST_EXPIRY_MS, itemExpiryOf } from "../../../src/storage/engine/tallies";
import type {
  Expiring,
  ExpiringPage,
  ExpiringRequest,
  RowCount,
  Tally,
} from "../../../src/storage/engine/tallies";
import type { CountRequest } from "../../../src/storage/engine/types";
import { decodeValueHeader } from "../../../src/storage/engine/value-header";
import type { RowImage } from "./ordered-map";

/** Of space ‖ id, and of an item's format ‖ size. */
const HEAD_BYTES = 5;
const SLOT_BYTES = 2;
const NEVER = { keys: 0, fields: 0 } as const;

interface RowFacts {
  readonly key: ByteString;
  readonly bytes: number;
  readonly ms: Tally["firstMs"];
}

function timesOf(space: number, value: ByteString): RowFacts["ms"] {
  if (space === Space.item) return { keys: itemExpiryOf(value), fields: 0 };
  if (space !== Space.header) return NEVER;
  try {
    const header = decodeValueHeader(value);
    const keys = Math.min(LAST_EXPIRY_MS, header.expiryMs);
    const firstMs = Math.min(LAST_EXPIRY_MS, firstExpiryOf(header));
    return { keys, fields: firstMs === keys ? 0 : firstMs };
  } catch (error) {
    // As in the addon, a damaged header is left to its readers.
    if (error instanceof BasaltError && error.code === "CORRUPT_ROW") return NEVER;
    throw error;
  }
}

function factsOf(image: RowImage, group: ByteString, space: number, id?: number): RowFacts[] {
  const lower = group + String.fromCharCode(space) + (id === undefined ? "" : u32String(id));
  const facts: RowFacts[] = [];
  image.walk(lower, prefixEnd(lower)!, false, (row, value) => {
    const key = row.slice(group.length);
    const itemBytes = value.length < HEAD_BYTES ? 0 : getU32String(value, 1);
    const bytes = space < Space.item ? key.length + value.length : itemBytes;
    if (key.length >= HEAD_BYTES) facts.push({ key, bytes, ms: timesOf(space, value) });
    return true;
  });
  return facts;
}

function countOf(facts: readonly RowFacts[], nowMs: number): RowCount {
  const count = { rows: 0, expiring: 0, bytes: 0 };
  for (const { ms, bytes } of facts) {
    if (ms.keys === 0 || ms.keys > nowMs) count.rows++;
    if (ms.keys > nowMs) count.expiring++;
    count.bytes += bytes;
  }
  return count;
}

export function talliesOf(image: RowImage, group: ByteString, space: number): Tally[] {
  const byId = new Map<number, RowFacts[]>();
  for (const row of factsOf(image, group, space)) {
    const id = getU32String(row.key, 1);
    if (!byId.has(id)) byId.set(id, []);
    byId.get(id)!.push(row);
  }
  return [...byId].map(([id, facts]) => {
    const keys = facts.reduce((first, { ms }) => earlierOf(first, ms.keys), 0);
    const fields = facts.reduce((first, { ms }) => earlierOf(first, ms.fields), 0);
    return { ...countOf(facts, 0), id, firstMs: { keys, fields } };
  });
}

export function countShownRows(image: RowImage, group: ByteString, request: CountRequest): RowCount {
  const { space, id, hiddenSlots = [], nowMs } = request;
  const isShown = ({ key }: RowFacts): boolean => {
    const slot = key.length < HEAD_BYTES + SLOT_BYTES ? -1 : slotOfRow(key)!;
    return hiddenSlots.findIndex((border) => border > slot) % 2 !== 1;
  };
  return countOf(factsOf(image, group, space, id).filter(isShown), nowMs);
}

export function expiringRows(image: RowImage, group: ByteString, request: ExpiringRequest): ExpiringPage {
  const { space = Space.header, database, kind, untilMs, after = { ms: 1, key: "" }, maxRows } = request;
  const all = factsOf(image, group, space, database)
    .map(({ key, ms }): Expiring => ({ ms: ms[kind], key }))
    .filter(({ ms, key }) => ms <= untilMs && (ms > after.ms || (ms === after.ms && key > after.key)))
    .sort((a, b) => a.ms - b.ms);
  let count = 0;
  for (let bytes = 0; count < Math.min(all.length, maxRows) && bytes < EXPIRING_PAGE_BYTES; count++)
    bytes += all[count]!.key.length;
  return { rows: all.slice(0, count), done: count === all.length };
}
