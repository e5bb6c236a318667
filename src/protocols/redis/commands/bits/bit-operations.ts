// BITOP: bitwise operations over whole strings. The result is a new incarnation. It is computed in windows of 1 MiB,
// so only one window of one source is in memory at a time. The windows of a long result are staged.
//
// Shorter sources are extended with zeros. A chunk of the result that contains only zeros is not written.
import { BitOperation, kernels } from "../../../../storage/addon/index";
import type { ByteString } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { Reader, Session, Steps } from "../../../../database/kv/index";
import {
  CHUNK_BYTES,
  INLINE_STRING_MAX_BYTES,
  ValueEncoding,
  ValueType,
  changedHeader,
  chunkKey,
} from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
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

const SPARES = [new SpareBytes(WINDOW_BYTES), new SpareBytes(WINDOW_BYTES)] as const;

/** These set the first source against the union of the others. */
const OF_FIRST = ["DIFF", "DIFF1", "ANDOR"] as const;
const OPERATIONS = ["AND", "OR", "XOR", "NOT", "ONE", ...OF_FIRST] as const;
type Operation = (typeof OPERATIONS)[number];

export function* bitop(context: DataContext): Steps {
  const { args, reply, session } = context;
  const operation = OPERATIONS.find((word) => args.isWord(1, word));
  if (operation === undefined) return reply.error(ERR_SYNTAX);
  if (operation === "NOT" && args.count !== 4) return reply.error(ERR_BITOP_NOT);
  if (args.count === 4 && OF_FIRST.some((word) => word === operation))
    return reply.error(`ERR BITOP ${operation} must be called with at least two source keys.`);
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
    const header = yield* putResult(session, database, target, sources, operation, length);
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
  operation: Operation,
  length: number,
): Steps<ValueHeader> {
  const isInline = length <= INLINE_STRING_MAX_BYTES;
  const encoding = isInline ? ValueEncoding.inline : ValueEncoding.chunked;
  const header = nextHeader(session, null, ValueType.string, encoding, length, "");
  const result = WINDOW.take();
  const pace = new Pace();
  for (let from = 0; from < length; from += WINDOW_BYTES) {
    const window = result.subarray(0, Math.min(WINDOW_BYTES, length - from));
    yield* compute({ reader: session, window, from, pace }, sources, operation);
    if (isInline) break;
    const chunks = putChunks(session, elementsOf(database, target, header), window, from);
    if (pace.isSpent(chunks * CHUNK_BYTES) && from + window.length < length) yield "stage";
  }
  WINDOW.give(result);
  return isInline ? changedHeader(header, { rest: result.toString("latin1", 0, length) }) : header;
}

/** The part of the result that begins at byte `from`. */
interface Part {
  readonly reader: Reader;
  readonly window: Buffer;
  readonly from: number;
  readonly pace: Pace;
}

function* compute(part: Part, sources: readonly ValuePlace[], operation: Operation): Steps {
  if (operation === "AND" || operation === "OR" || operation === "XOR" || operation === "NOT")
    return yield* combineAll(part, sources, BitOperation[operation]);
  if (operation === "ONE") return yield* keepSingleBits(part, sources);
  const { window } = part;
  const spare = SPARES[0].take();
  const first = spare.subarray(0, window.length);
  yield* combineAll({ ...part, window: first }, sources.slice(0, 1), BitOperation.OR);
  yield* combineAll(part, sources.slice(1), BitOperation.OR);
  // ANDOR is the common bits. DIFF is the first source without them, and DIFF1 the union without them.
  if (operation === "DIFF1") merge(BitOperation.AND, window, first);
  else merge(BitOperation.AND, first, window);
  if (operation !== "ANDOR") merge(BitOperation.XOR, first, window);
  SPARES[0].give(spare);
}

function* combineAll(
  { reader, window, from, pace }: Part,
  sources: readonly ValuePlace[],
  operation: BitOperation,
): Steps {
  window.fill(operation === BitOperation.AND ? 0xff : 0);
  for (const [at, source] of sources.entries()) {
    const bytes = yield* combine(reader, source, operation, window, from);
    if (pace.isSpent(bytes) || isPauseDue(at)) yield "pause";
  }
}

/** The bits of exactly one source: the union of all, without the bits that a source shares with those before it. */
function* keepSingleBits(part: Part, sources: readonly ValuePlace[]): Steps {
  const { window, pace } = part;
  const spares = [SPARES[0].take(), SPARES[1].take()] as const;
  const [current, shared] = [spares[0].subarray(0, window.length), spares[1].subarray(0, window.length)];
  window.fill(0);
  shared.fill(0);
  for (const [at, source] of sources.entries()) {
    yield* combineAll({ ...part, window: current }, [source], BitOperation.OR);
    // Afterwards `window` is the union with this source, and `current` has the bits that both had.
    merge(BitOperation.XOR, current, window);
    merge(BitOperation.OR, window, current);
    merge(BitOperation.XOR, window, current);
    merge(BitOperation.OR, current, window);
    merge(BitOperation.OR, current, shared);
    if (pace.isSpent(window.length) || isPauseDue(at)) yield "pause";
  }
  merge(BitOperation.XOR, shared, window);
  SPARES.forEach((spare, at) => spare.give(spares[at]!));
}

function merge(operation: BitOperation, source: Buffer, target: Buffer): void {
  kernels().combineBits(operation, source, target, 0);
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
