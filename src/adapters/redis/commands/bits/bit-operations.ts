// BITOP: AND, OR, XOR and NOT over whole strings. The result is a new incarnation. It is computed in windows of 1 MiB,
// so only one window of one source is in memory at a time. The windows of a long result are staged.
//
// Shorter sources are extended with zeros. A chunk of the result that contains only zeros is not written.
import { BitOperation, kernels } from "../../../../addon/index";
import type { ByteString } from "../../../../base/index";
import { loaded } from "../../../../kv/index";
import type { Reader, Session, Steps } from "../../../../kv/index";
import {
  CHUNK_BYTES,
  INLINE_STRING_MAX_BYTES,
  ValueEncoding,
  ValueType,
  changedHeader,
  chunkKey,
} from "../../../../storage/index";
import type { ValueHeader } from "../../../../storage/index";
import { ERR_BITOP_NOT, ERR_SYNTAX, ERR_WRONG_TYPE } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { countQuietLookup, loadHeaders, notifyMiss, pauseForHeaders, tellsMisses } from "../lookup";
import { isPauseDue } from "../many-arguments";
import { Pace } from "../pace";
import { SpareBytes } from "../spare-bytes";
import { eachPart, eachScannedPart } from "../strings/string-chunks";
import { elementsOf } from "../strings/string-values";
import { nextHeader } from "../types/stored-value";
import type { ValuePlace } from "../types/stored-value";

/** Bytes of the result that are computed at a time. */
const WINDOW_BYTES = 16 * CHUNK_BYTES;

const WINDOW = new SpareBytes(WINDOW_BYTES);

const OPERATIONS = ["AND", "OR", "XOR", "NOT"] as const;

export function* bitop(context: DataContext): Steps {
  const { args, reply, session } = context;
  const operation = OPERATIONS.find((word) => args.isWord(1, word));
  if (operation === undefined) return reply.error(ERR_SYNTAX);
  if (operation === "NOT" && args.count !== 4) return reply.error(ERR_BITOP_NOT);
  const database = session.database(context.connection.database);
  const sources = yield* readSources(context, database);
  for (const { header } of sources) countQuietLookup(context, header !== null);
  if (sources.some(({ header }) => header !== null && header.type !== ValueType.string)) {
    return reply.error(ERR_WRONG_TYPE);
  }
  const length = sources.reduce((longest, { header }) => Math.max(longest, header?.length ?? 0), 0);
  const target = args.string(2);
  const old = yield* loaded(() => session.header(database, target));
  if (length > 0) {
    const header = yield* putResult(session, database, target, sources, BitOperation[operation], length);
    yield* loaded(() => session.beforePut(database, target));
    session.putHeader(database, target, header);
    if (old !== null) session.abandonElements(database, target, old);
    notify(context, NotificationClass.string, "set", target);
  } else if (old !== null) {
    session.removeHeader(database, target, old);
    notify(context, NotificationClass.generic, "del", target);
  }
  reply.integer(length);
}

/** Reads the headers of the sources, up to the first that is not a string. Publishes events of missing keys. */
function* readSources(context: DataContext, database: number): Steps<readonly ValuePlace[]> {
  const { args, session } = context;
  yield* loadHeaders(context, database, 3, args.count);
  const sources: ValuePlace[] = [];
  for (let i = 3; i < args.count; i++) {
    const key = args.string(i);
    const header = yield* loaded(() => session.header(database, key));
    sources.push({ database, key, header });
    if (isPauseDue(i)) yield* pauseForHeaders(context, database, i + 1, args.count);
    if (header === null) {
      if (tellsMisses(context)) notifyMiss(context, key);
    } else if (header.type !== ValueType.string) break;
  }
  return sources;
}

/** Puts the chunks of the result, and returns the header that will name them. */
function* putResult(
  session: Session,
  database: number,
  target: ByteString,
  sources: readonly ValuePlace[],
  operation: BitOperation,
  length: number,
): Steps<ValueHeader> {
  const isInline = length <= INLINE_STRING_MAX_BYTES;
  const encoding = isInline ? ValueEncoding.inline : ValueEncoding.chunked;
  const header = nextHeader(session, null, ValueType.string, encoding, length, "");
  const result = WINDOW.take();
  const pace = new Pace();
  for (let from = 0; from < length; from += WINDOW_BYTES) {
    const window = result.subarray(0, Math.min(WINDOW_BYTES, length - from));
    window.fill(operation === BitOperation.AND ? 0xff : 0);
    for (const [at, source] of sources.entries()) {
      const bytes = yield* combine(session, source, operation, window, from);
      if (pace.isSpent(bytes) || isPauseDue(at)) yield "pause";
    }
    if (isInline) break;
    const chunks = putChunks(session, elementsOf(database, target, header), window, from);
    if (pace.isSpent(chunks * CHUNK_BYTES) && from + window.length < length) yield "stage";
  }
  WINDOW.give(result);
  return isInline ? changedHeader(header, { rest: result.toString("latin1", 0, length) }) : header;
}

/** Combines a source into the window that begins at byte `from`. Returns the number of bytes that it has touched. */
function* combine(
  reader: Reader,
  { database, key, header }: ValuePlace,
  operation: BitOperation,
  window: Buffer,
  from: number,
): Steps<number> {
  const length = Math.max(0, Math.min(window.length, (header?.length ?? 0) - from));
  if (header !== null && length > 0) {
    const each = header.length > WINDOW_BYTES ? eachScannedPart : eachPart;
    yield* each(reader, { database, key, header }, from, from + length, (part, start) =>
      kernels().combineBits(operation, part, window, start - from),
    );
  }
  if (operation !== BitOperation.AND) return length;
  window.fill(0, length);
  return window.length;
}

/** Puts the chunks of a window, except those that contain only zeros. Returns their number. */
function putChunks(session: Session, prefix: ByteString, window: Buffer, from: number): number {
  let count = 0;
  for (let at = 0; at < window.length; at += CHUNK_BYTES) {
    const end = Math.min(window.length, at + CHUNK_BYTES);
    if (kernels().findOtherByte(window, at, end, 0) === end) continue;
    session.put(chunkKey(prefix, (from + at) / CHUNK_BYTES), window.subarray(at, end));
    count++;
  }
  return count;
}
