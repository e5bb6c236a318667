// A small change of a packed collection writes its whole header. If that happens again and again, its elements move to rows.
import { notReady } from "../../../../database/kv/index";
import type { Session } from "../../../../database/kv/index";
import { BUSY_PACKED_BYTES, ValueEncoding } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import type { StoredValue, ValuePlace } from "../types/stored-value";
import { convertToRows } from "./named-elements";

/** Gives the elements of a packed collection rows of their own, and puts its header. */
export type RowConverter = (session: Session, value: StoredValue) => void;

/** A value that only gets new times to live is mostly read, which is faster while it is packed. A change of a sorted set writes several rows. */
const LONG_PACKED_BYTES = 3 * BUSY_PACKED_BYTES;

/**
 * Call this after some fields of a hash have got new values, or some elements of a hash or set were removed. `header` is the one before.
 * Additions do not count: they end when the value is complete, or too large.
 */
export function convertIfBusy(context: DataContext, value: ValuePlace, elements: number): void {
  if (value.header !== null && elements * 4 < value.header.length)
    convertIfOften(context, value, BUSY_PACKED_BYTES, convertToRows);
}

/** The same after a new time to live, or any change of a sorted set. */
export function convertIfLongAndBusy(
  context: DataContext,
  value: ValuePlace,
  convert: RowConverter | undefined,
): void {
  if (convert !== undefined) convertIfOften(context, value, LONG_PACKED_BYTES, convert);
}

function convertIfOften(
  { server, session }: DataContext,
  { database, key, header }: ValuePlace,
  packedBytes: number,
  convert: RowConverter,
): void {
  if (header?.encoding !== ValueEncoding.packed || header.rest.length <= packedBytes) return;
  // Rows count several times as much under a size limit.
  if (server.settings.maxDataBytes !== 0 || !session.isOftenRewritten(key, header)) return;
  const changed = session.header(database, key);
  if (changed !== notReady && changed?.encoding === ValueEncoding.packed)
    convert(session, { database, key, header: changed });
}
