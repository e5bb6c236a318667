// Changes single bytes of a string. Each chunk is read once, changed in memory and put once. Reads see the changes.
// Bytes between the old end and a new one are zeros. The time to live and the incarnation stay.
//
//   open(from, to) ──▶ get, set … ──▶ flush
import type { ByteString } from "../../../../base/index";
import { notReady } from "../../../../kv/index";
import type { NotReady, Reader, Session } from "../../../../kv/index";
import { INLINE_STRING_MAX_BYTES, ValueEncoding, ValueType, u32String } from "../../../../storage/index";
import { nextHeader } from "../types/stored-value";
import type { ValuePlace } from "../types/stored-value";
import { CHUNK_BYTES, chunkOf, elementsOf } from "./string-values";

interface Chunk {
  bytes: Buffer;
  isChanged: boolean;
}

/** Appends zeros. The memory doubles, because BITFIELD may lengthen a chunk with each of its operations. */
function lengthened(bytes: Buffer, length: number): Buffer {
  if (bytes.buffer.byteLength >= length) return Buffer.from(bytes.buffer, 0, length);
  const longer = Buffer.from(new ArrayBuffer(Math.min(CHUNK_BYTES, 2 * length)), 0, length);
  bytes.copy(longer);
  return longer;
}

export class StringPatch {
  private readonly chunks = new Map<number, Chunk>();

  /** The key must hold a string, or be absent. */
  constructor(
    private readonly reader: Reader,
    private place: ValuePlace,
  ) {}

  /**
   * Reads the chunks of the bytes [from, to), so that these can be read and changed. They may lie beyond the end of the
   * string.
   */
  open(from: number, to: number): true | NotReady {
    let ready = true;
    for (let number = Math.floor(from / CHUNK_BYTES); number * CHUNK_BYTES < to; number++) {
      const needed = Math.min(CHUNK_BYTES, to - number * CHUNK_BYTES);
      let chunk = this.chunks.get(number);
      if (chunk === undefined) {
        const text = chunkOf(this.reader, this.place, number);
        if (text === notReady) {
          ready = false;
          continue;
        }
        chunk = { bytes: Buffer.alloc(Math.max(needed, text.length)), isChanged: false };
        chunk.bytes.write(text, "latin1");
        this.chunks.set(number, chunk);
      } else if (chunk.bytes.length < needed) {
        chunk.bytes = lengthened(chunk.bytes, needed);
      }
    }
    return ready || notReady;
  }

  /** Reads a byte that was opened. */
  get(at: number): number {
    return this.chunks.get(Math.floor(at / CHUNK_BYTES))!.bytes[at % CHUNK_BYTES]!;
  }

  set(at: number, byte: number): void {
    const chunk = this.chunks.get(Math.floor(at / CHUNK_BYTES))!;
    chunk.bytes[at % CHUNK_BYTES] = byte;
    chunk.isChanged = true;
  }

  /** Forgets all chunks. They have to be opened again. */
  close(): void {
    this.chunks.clear();
  }

  /** Puts the changed chunks and closes all chunks. The string then has at least `length` bytes. */
  flush(session: Session, length: number): void {
    const { database, key, header } = this.place;
    const oldLength = header === null ? 0 : header.length;
    const newLength = Math.max(oldLength, length);
    const isChanged = [...this.chunks.values()].some((chunk) => chunk.isChanged);
    if (!isChanged && newLength === oldLength) {
      this.chunks.clear();
      return;
    }
    const isChunked = newLength > INLINE_STRING_MAX_BYTES;
    const wasInline = header === null || header.encoding === ValueEncoding.inline;
    const encoding = isChunked ? ValueEncoding.chunked : ValueEncoding.inline;
    const rest = isChunked ? "" : this.inlineText(newLength);
    const next = nextHeader(session, header, ValueType.string, encoding, newLength, rest);
    if (wasInline || newLength !== oldLength) session.putHeader(database, key, next);
    if (isChunked) {
      const prefix = elementsOf(database, key, next);
      if (wasInline && header !== null && header.length > 0 && this.chunks.get(0)?.isChanged !== true) {
        session.put(prefix + u32String(0), header.rest);
      }
      for (const [number, { bytes, isChanged: isDirty }] of this.chunks) {
        if (isDirty) session.put(prefix + u32String(number), bytes.toString("latin1"));
      }
    }
    this.place = { database, key, header: next };
    this.chunks.clear();
  }

  private inlineText(length: number): ByteString {
    const chunk = this.chunks.get(0);
    const text = chunk === undefined ? (this.place.header?.rest ?? "") : chunk.bytes.toString("latin1");
    return text.length >= length ? text.slice(0, length) : text + "\0".repeat(length - text.length);
  }
}
