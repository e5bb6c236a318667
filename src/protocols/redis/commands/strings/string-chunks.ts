// Reads the bytes of a string, wherever they lie (storage/engine/string-rows.ts). Commands get *parts*: the wanted bytes of one chunk, with their
// patches and zeros. A part is usually a view of a cached row. It must not be changed, and is valid only until the next read or write.
//
// Long values are processed part by part, because V8 has no strings of 512 MiB.
import { bytesOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { HeaderRow, loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Page, Reader, Steps } from "../../../../database/kv/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import {
  CHUNK_BYTES,
  ValueEncoding,
  chunkKey,
  copyPatched,
  getU32String,
  patchesKey,
} from "../../../../storage/engine/index";
import type { ChunkRows, ValueHeader } from "../../../../storage/engine/index";
import { Pace } from "../pace";
import type { StoredValue, ValuePlace } from "../types/stored-value";
import { elementsOf } from "./string-values";

/** A command that needs more bytes than this of a string takes several turns. */
export const LONG_STRING_BYTES = 1024 * 1024;
/** The limits of one read of a long command. */
const CHUNK_PAGE = { maxRows: 64, maxBytes: 1024 * 1024 } as const;

export const NO_BYTES = Buffer.alloc(0);
const NO_ROWS: ChunkRows = { chunk: NO_BYTES, patches: NO_BYTES };
const ZEROS = Buffer.alloc(CHUNK_BYTES);
/** Holds the parts that no row has as they are. The system provides its pages at their first use. */
const assembled = Buffer.allocUnsafeSlow(LONG_STRING_BYTES);
const scanned = Buffer.allocUnsafeSlow(CHUNK_BYTES);

/** The bytes of an inline string. */
export function inlineBytes(header: ValueHeader): Buffer {
  return header instanceof HeaderRow
    ? header.bytes.subarray(header.restStart, header.restEnd)
    : bytesOf(header.rest);
}

/** The patches of a chunk. */
export function patchesOf(
  reader: Reader,
  { database, key, header }: ValuePlace,
  number: number,
): Buffer | NotReady {
  if (header?.encoding !== ValueEncoding.patched || number * CHUNK_BYTES >= header.length) return NO_BYTES;
  return reader.bytes(patchesKey(elementsOf(database, key, header), number)) ?? NO_BYTES;
}

/** The rows of a chunk, which may lie beyond the end of the string. An inline string counts as chunk 0. */
export function chunkRowsOf(reader: Reader, string: ValuePlace, number: number): ChunkRows | NotReady {
  const { database, key, header } = string;
  const length = header === null ? 0 : Math.min(CHUNK_BYTES, header.length - number * CHUNK_BYTES);
  if (header === null || length <= 0) return NO_ROWS;
  if (header.encoding === ValueEncoding.inline) return { chunk: inlineBytes(header), patches: NO_BYTES };
  const chunk = reader.bytes(chunkKey(elementsOf(database, key, header), number), length) ?? NO_BYTES;
  const patches = patchesOf(reader, string, number);
  return chunk === notReady || patches === notReady ? notReady : { chunk, patches };
}

/** The bytes [from, to) of a chunk. If they have to be assembled, that happens at `at`. */
export function partOf(rows: ChunkRows, from: number, to: number, at = 0): Buffer {
  const { chunk, patches } = rows;
  if (patches.length === 0) {
    if (to <= chunk.length) return to - from === chunk.length ? chunk : chunk.subarray(from, to);
    if (from >= chunk.length) return ZEROS.subarray(from, to);
  }
  copyPatched(rows, from, to, assembled, at);
  return assembled.subarray(at, at + to - from);
}

/** The parts of the bytes [from, to), which are at most LONG_STRING_BYTES. Their rows stay among the hot ones. */
export function partsOf(reader: Reader, string: ValuePlace, from: number, to: number): Buffer[] | NotReady {
  const parts: Buffer[] = [];
  let isReady = true;
  for (let at = from; at < to;) {
    const start = at - (at % CHUNK_BYTES);
    const end = Math.min(to, start + CHUNK_BYTES);
    const rows = chunkRowsOf(reader, string, start / CHUNK_BYTES);
    if (rows === notReady) isReady = false;
    else parts.push(partOf(rows, at - start, end - start, at - from));
    at = end;
  }
  return isReady ? parts : notReady;
}

/** The same as one part. */
export function bytesIn(reader: Reader, string: ValuePlace, from: number, to: number): Buffer | NotReady {
  const parts = partsOf(reader, string, from, to);
  if (parts === notReady) return notReady;
  return parts.length === 1 ? parts[0]! : Buffer.concat(parts);
}

/** Receives the part that begins at byte `start` of the string. Returning false ends the walk. */
export type PartVisitor = (part: Buffer, start: number) => boolean | void;

/** Visits the parts of the bytes [from, to) in order. Up to `hotBytes` come from the hot rows, and more from a scan. */
export function* eachPart(
  reader: Reader,
  string: StoredValue,
  from: number,
  to: number,
  visit: PartVisitor,
  hotBytes = LONG_STRING_BYTES,
): Steps {
  if (to - from > hotBytes) return yield* eachScannedPart(reader, string, from, to, visit);
  for (let at = from; at < to;) {
    const end = Math.min(to, at + LONG_STRING_BYTES);
    for (const part of yield* loaded(() => partsOf(reader, string, at, end))) {
      if (visit(part, at) === false) return;
      at += part.length;
    }
    if (at < to) yield "pause";
  }
}

/** The same without the hot rows. */
export function* eachScannedPart(
  reader: Reader,
  { database, key, header }: StoredValue,
  from: number,
  to: number,
  visit: PartVisitor,
): Steps {
  yield "long";
  const prefix = elementsOf(database, key, header);
  const upper = chunkKey(prefix, Math.ceil(to / CHUNK_BYTES));
  const pace = new Pace();
  let page: Page = { keys: [], values: [], next: chunkKey(prefix, Math.floor(from / CHUNK_BYTES)) };
  let row = 0;
  for (let at = from; at < to;) {
    const number = Math.floor(at / CHUNK_BYTES);
    const texts = { chunk: "", patches: "" };
    for (;;) {
      const { keys, values, next } = page;
      if (row === keys.length && next !== undefined) {
        page = yield* loaded(() => reader.scan(next, upper, CHUNK_PAGE));
        row = 0;
      } else if (row < keys.length && getU32String(keys[row]!, prefix.length) === number) {
        texts[keys[row]!.length === upper.length ? "chunk" : "patches"] = values[row++]!;
      } else break;
    }
    const chunk = scanned.subarray(0, scanned.write(texts.chunk, "latin1"));
    const start = number * CHUNK_BYTES;
    const end = Math.min(to, start + CHUNK_BYTES);
    if (visit(partOf({ chunk, patches: bytesOf(texts.patches) }, at - start, end - start), at) === false)
      return;
    at = end;
    if (pace.isSpent(CHUNK_BYTES)) yield "pause";
  }
}

/** Visits all parts of a string as texts. */
export function eachText(reader: Reader, string: StoredValue, visit: (text: ByteString) => void): Steps {
  return eachPart(reader, string, 0, string.header.length, (part) => void visit(part.toString("latin1")));
}

/** Replies with the bytes [from, to) of a string. */
export function* replyWithString(
  reader: Reader,
  reply: ReplyWriter,
  string: StoredValue,
  from: number,
  to: number,
): Steps {
  if (from === to) return reply.bulk("");
  yield* eachPart(reader, string, from, to, (part, start) => {
    if (start === from) reply.raw(`$${to - from}\r\n`);
    reply.bytesFrom(part, 0, part.length);
  });
  reply.raw("\r\n");
}
