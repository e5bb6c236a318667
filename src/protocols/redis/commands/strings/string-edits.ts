// Changes some bytes of a string, so that a small change writes little.
//
// A short string is written again as a whole. A longer one moves to chunks (storage/engine/string-rows.ts), and a change is added to the patches of
// its chunk. When those have grown too long, they are *folded*: the chunk is written with all changes, and the patches are deleted.
//
// With changes of c bytes and a limit of p bytes, a change writes p/2 bytes of patches on average, and c/p of a chunk. The sum is least for
// p = √(2 × c × chunk). Example: the patch of a SETBIT has 4 bytes. A full chunk is folded at 724, and a bit costs as many.
import { notReady } from "../../../../database/kv/index";
import type { NotReady } from "../../../../database/kv/index";
import {
  CHUNK_BYTES,
  ValueEncoding,
  ValueType,
  changedHeader,
  chunkKey,
  copyPatched,
  patchBytes,
  patchesKey,
  putPatches,
  withKeyExpiry,
} from "../../../../storage/engine/index";
import type { ChunkRows, ValueHeader } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { nextHeader } from "../types/stored-value";
import type { StoredValue, ValuePlace } from "../types/stored-value";
import { NO_BYTES, chunkRowsOf, inlineBytes, patchesOf } from "./string-chunks";
import { elementsOf } from "./string-values";

/** A longer string leaves its header when a part of it changes. */
export const CHANGED_INLINE_MAX_BYTES = 4096;
/** Longer patches would not stay among the hot rows. */
const PATCHES_MAX_BYTES = 4096;

/** `bytes` are to stand at `offset`. They are not empty. */
export interface Edit {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** The edits of one chunk, whose offsets count from its start. */
interface ChunkChange {
  readonly number: number;
  readonly edits: Edit[];
  isFolded: boolean;
  /** The old bytes that are needed. */
  old: ChunkRows;
}

const NO_ROWS: ChunkRows = { chunk: NO_BYTES, patches: NO_BYTES };
/** Room for the row that is being written. */
const row = Buffer.allocUnsafeSlow(CHUNK_BYTES);

/** Feeds may report the value of a string with one chunk, and cannot wait for its rows. So every change of it reads them first. */
function readForFeeds({ session }: DataContext, string: ValuePlace): void | NotReady {
  const { header } = string;
  if (header?.type !== ValueType.string || header.encoding === ValueEncoding.inline) return;
  if (header.length <= CHUNK_BYTES && chunkRowsOf(session, string, 0) === notReady) return notReady;
}

/**
 * Applies edits in their order, and returns the header. The string then has at least `minLength` bytes, and gaps become zeros. The time to live
 * and the incarnation stay. All reads precede all writes.
 */
export function editString(
  context: DataContext,
  string: ValuePlace,
  edits: readonly Edit[],
  minLength = 0,
): ValueHeader | NotReady {
  const { session } = context;
  const { database, key, header } = string;
  let length = Math.max(minLength, header === null ? 0 : header.length);
  for (const { offset, bytes } of edits) length = Math.max(length, offset + bytes.length);
  const wasInline = header === null || header.encoding === ValueEncoding.inline;
  if (wasInline && length <= CHANGED_INLINE_MAX_BYTES) {
    fold({ chunk: header === null ? NO_BYTES : inlineBytes(header), patches: NO_BYTES }, edits, length);
    const text = row.toString("latin1", 0, length);
    const next = nextHeader(session, header, ValueType.string, ValueEncoding.inline, length, text);
    session.putHeader(database, key, next);
    return next;
  }

  const changes = changesOf(edits, wasInline && header !== null && header.length > 0);
  let isReady = readForFeeds(context, string) !== notReady;
  let isPatched = header?.encoding === ValueEncoding.patched;
  for (const change of changes) {
    if (prepare(context, string, change, length) === notReady) isReady = false;
    if (!change.isFolded) isPatched = true;
  }
  if (!isReady) return notReady;

  const encoding = isPatched ? ValueEncoding.patched : ValueEncoding.chunked;
  const next = nextHeader(session, header, ValueType.string, encoding, length, "");
  const prefix = elementsOf(database, key, next);
  for (const { number, edits: own, isFolded, old } of changes) {
    if (isFolded) {
      let end =
        old.patches.length > 0 ? Math.min(CHUNK_BYTES, length - number * CHUNK_BYTES) : old.chunk.length;
      for (const { offset, bytes } of own) end = Math.max(end, offset + bytes.length);
      fold(old, own, end);
      session.put(chunkKey(prefix, number), row.subarray(0, end));
      if (header?.encoding === ValueEncoding.patched && number * CHUNK_BYTES < header.length)
        session.delete(patchesKey(prefix, number));
    } else {
      row.set(old.patches);
      let end = old.patches.length;
      for (const { offset, bytes } of own) end = putPatches(row, end, offset, bytes);
      session.put(patchesKey(prefix, number), row.subarray(0, end));
    }
  }
  if (header?.encoding !== encoding || header.length !== length) session.putHeader(database, key, next);
  return next;
}

/** Cuts edits at the borders of chunks. The bytes of a string that leaves its header become chunk 0. */
function changesOf(edits: readonly Edit[], leavesHeader: boolean): ChunkChange[] {
  const changes: ChunkChange[] = leavesHeader ? [{ number: 0, edits: [], isFolded: true, old: NO_ROWS }] : [];
  for (const { offset, bytes } of edits) {
    for (let from = 0; from < bytes.length;) {
      const number = Math.floor((offset + from) / CHUNK_BYTES);
      const to = Math.min(bytes.length, (number + 1) * CHUNK_BYTES - offset);
      const part = to - from === bytes.length ? bytes : bytes.subarray(from, to);
      const edit = { offset: (offset + from) % CHUNK_BYTES, bytes: part };
      const change = changes.find((each) => each.number === number);
      if (change === undefined) changes.push({ number, edits: [edit], isFolded: false, old: NO_ROWS });
      else change.edits.push(edit);
      from = to;
    }
  }
  return changes;
}

/** Decides between a patch and a fold, and reads what that needs. `length` is that of the changed string. */
function prepare(
  { session }: DataContext,
  string: ValuePlace,
  change: ChunkChange,
  length: number,
): void | NotReady {
  const { number, edits } = change;
  const start = number * CHUNK_BYTES;
  let added = 0;
  for (const { bytes } of edits) added += patchBytes(bytes.length);
  const chunkBytes = Math.min(CHUNK_BYTES, length - start);
  const room = Math.min(PATCHES_MAX_BYTES, Math.sqrt(2 * added * chunkBytes), chunkBytes) - added;
  if (!change.isFolded && room >= 0) {
    const patches = patchesOf(session, string, number);
    if (patches === notReady) return notReady;
    change.old = { chunk: NO_BYTES, patches };
    if (patches.length <= room) return;
  }
  change.isFolded = true;
  const oldBytes = Math.min(CHUNK_BYTES, (string.header?.length ?? 0) - start);
  const isReplaced = edits[0]?.offset === 0 && edits[0].bytes.length >= oldBytes;
  const old = isReplaced ? NO_ROWS : chunkRowsOf(session, string, number);
  if (old === notReady) return notReady;
  change.old = old;
}

/** Leaves the first `length` bytes of the changed chunk in `row`. */
function fold(old: ChunkRows, edits: readonly Edit[], length: number): void {
  copyPatched(old, 0, length, row, 0);
  for (const { offset, bytes } of edits) row.set(bytes, offset);
}

/**
 * Changes the time to live of a key of any type. A long string leaves its header when its time changes again, because then that is likely to go
 * on. A key's first time is usually its only one.
 */
export function putExpiry(context: DataContext, value: StoredValue, expiryMs: number): void | NotReady {
  const { session } = context;
  const { database, key, header } = value;
  if (readForFeeds(context, value) === notReady) return notReady;
  const isInline = header.type === ValueType.string && header.encoding === ValueEncoding.inline;
  const isRenewed = isInline && header.expiryMs !== 0 && header.length > CHANGED_INLINE_MAX_BYTES;
  if (!isRenewed) return session.putHeader(database, key, withKeyExpiry(header, expiryMs));
  const next = changedHeader(header, { encoding: ValueEncoding.chunked, expiryMs, rest: "" });
  session.put(chunkKey(elementsOf(database, key, header), 0), inlineBytes(header));
  session.putHeader(database, key, next);
}
