// Defers the rows that later commands will probably read, together with those that the present evaluation has missed. A wrong guess
// costs only time: these functions judge no expiry, meet no lock, and change no row.
import { textOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { MAX_KEY_BYTES, memberRowKey } from "../../../storage/engine/index";
import type { RowKeys } from "../../../storage/engine/index";
import type { Overlay } from "./overlay";

/** The header of the user key [start, end) of `source`. Returns false if it is in memory, or cannot exist. */
export function deferHeader(
  { cache }: Overlay,
  deferred: RowKeys,
  database: number,
  source: Buffer,
  start: number,
  end: number,
): boolean {
  if (end - start > MAX_KEY_BYTES) return false;
  deferred.addHeader(database, source, start, end);
  const isMissing = !cache.headers.has(deferred, deferred.count - 1);
  if (isMissing) cache.misses.count();
  else deferred.removeLast();
  return isMissing;
}

/** The row of a field or member, if the header of its collection is in memory. */
export function deferMember(
  overlay: Overlay,
  deferred: RowKeys,
  database: number,
  source: Buffer,
  start: number,
  end: number,
  name: ByteString,
): void {
  const header = overlay.headerOf(database, source, start, end, false);
  const key = header && memberRowKey(header, database, textOf(source, start, end), name);
  if (key === undefined || overlay.element(key, false) !== undefined || overlay.cache.whole.covers(key))
    return;
  overlay.cache.misses.count();
  deferred.add(key);
}
