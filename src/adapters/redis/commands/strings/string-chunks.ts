// Walks through the bytes of a string. Every command that reads a long string uses this one loop.
import type { ByteString } from "../../../../base/index";
import { loaded, notReady } from "../../../../kv/index";
import type { NotReady, Page, Reader, Session, Steps } from "../../../../kv/index";
import type { ReplyWriter } from "../../../../resp/index";
import { ValueEncoding, u32String } from "../../../../storage/index";
import { Pace } from "../pace";
import type { StoredValue } from "../types/stored-value";
import { CHUNK_BYTES, CHUNK_PAGE, ZEROS, chunkNumber, elementsOf } from "./string-values";

/** A command that needs more bytes than this of a string takes several turns. */
export const LONG_STRING_BYTES = 1024 * 1024;

/** Up to this many chunks are read as single rows, which stay in the hot rows. */
const FEW_CHUNKS = LONG_STRING_BYTES / CHUNK_BYTES;

/**
 * Receives the chunk that begins at byte `start`. It may be short: zeros follow up to the next chunk. Returning false
 * ends the walk.
 */
export type ChunkVisitor = (start: number, bytes: ByteString) => boolean | void;

/** Visits every chunk that holds some of the bytes [from, to), in order, also those that were never written. */
export function* eachChunk(
  reader: Reader,
  { database, key, header }: StoredValue,
  from: number,
  to: number,
  visit: ChunkVisitor,
): Steps {
  if (from >= to) return;
  if (header.encoding === ValueEncoding.inline) {
    visit(0, header.rest);
    return;
  }
  const prefix = elementsOf(database, key, header);
  const end = Math.ceil(to / CHUNK_BYTES);
  let next = Math.floor(from / CHUNK_BYTES);
  if (end - next <= FEW_CHUNKS + 1) {
    const chunks = yield* loaded(() => readChunks(reader, prefix, next, end));
    for (const chunk of chunks) if (visit(next++ * CHUNK_BYTES, chunk) === false) return;
    return;
  }

  yield "long";
  const pace = new Pace();
  const upper = prefix + u32String(end);
  let lower: ByteString | undefined = prefix + u32String(next);
  while (lower !== undefined) {
    const bound: ByteString = lower;
    const page: Page = yield* loaded(() => reader.scan(bound, upper, CHUNK_PAGE));
    for (let row = 0; row < page.keys.length; row++) {
      const number = chunkNumber(page.keys[row]!, key.length);
      while (next <= number) {
        const bytes = next === number ? page.values[row]! : "";
        if (visit(next++ * CHUNK_BYTES, bytes) === false) return;
        if (pace.isSpent(CHUNK_BYTES)) yield "pause";
      }
    }
    lower = page.next;
  }
  while (next < end) {
    if (visit(next++ * CHUNK_BYTES, "") === false) return;
    if (pace.isSpent(CHUNK_BYTES)) yield "pause";
  }
}

/** Visits all chunks of a string. Bytes that were never written are filled in. */
export function eachWholeChunk(
  reader: Reader,
  string: StoredValue,
  visit: (bytes: ByteString, start: number) => boolean | void,
): Steps {
  const { length } = string.header;
  return eachChunk(reader, string, 0, length, (start, bytes) => {
    const end = Math.min(CHUNK_BYTES, length - start);
    return visit(bytes.slice(0, end) + ZEROS.slice(bytes.length, end), start);
  });
}

function readChunks(reader: Reader, prefix: ByteString, from: number, to: number): ByteString[] | NotReady {
  const chunks: ByteString[] = [];
  let isReady = true;
  for (let number = from; number < to; number++) {
    const chunk = reader.get(prefix + u32String(number));
    if (chunk === notReady) isReady = false;
    else chunks.push(chunk ?? "");
  }
  return isReady ? chunks : notReady;
}

/** The bytes of a string of a few chunks, valid until the evaluation ends. undefined unless all chunks are in memory and full. */
export function hotChunks(session: Session, { database, key, header }: StoredValue): Buffer[] | undefined {
  const { length } = header;
  if (length > LONG_STRING_BYTES) return undefined;
  const prefix = elementsOf(database, key, header);
  const chunks: Buffer[] = [];
  for (let start = 0; start < length; start += CHUNK_BYTES) {
    const bytes = Math.min(CHUNK_BYTES, length - start);
    const chunk = session.elementBytes(prefix + u32String(start / CHUNK_BYTES), bytes);
    if (chunk?.length !== bytes) return undefined;
    chunks.push(chunk);
  }
  return chunks;
}

/** Replies with the bytes [from, to) of a string. */
export function* replyWithString(
  reader: Reader,
  reply: ReplyWriter,
  string: StoredValue,
  from: number,
  to: number,
): Steps {
  const { header } = string;
  if (header.encoding === ValueEncoding.inline) {
    return reply.bulk(to - from === header.length ? header.rest : header.rest.slice(from, to));
  }
  let isBegun = false;
  const begin = (): void => {
    if (!isBegun) reply.raw(`$${to - from}\r\n`);
    isBegun = true;
  };
  yield* eachChunk(reader, string, from, to, (start, bytes) => {
    begin();
    const first = Math.max(from, start) - start;
    const end = Math.min(to, start + CHUNK_BYTES) - start;
    reply.raw(bytes.slice(first, end));
    reply.raw(ZEROS.slice(Math.max(first, bytes.length), end));
  });
  begin();
  reply.raw("\r\n");
}
