// BITOP: AND, OR, XOR and NOT over whole strings. The result is a new incarnation. It is computed in windows of 1 MiB,
// so only one window of one source is in memory at a time. The windows of a long result are staged.
//
// Shorter sources are extended with zeros. A chunk of the result that contains only zeros is not written.
import type { ByteString } from "../../../../base/index";
import { eachPage, loaded } from "../../../../kv/index";
import type { Session, Steps } from "../../../../kv/index";
import { INLINE_STRING_MAX_BYTES, ValueEncoding, ValueType, u32String } from "../../../../storage/index";
import { ERR_BITOP_NOT, ERR_SYNTAX, ERR_WRONG_TYPE } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { countQuietLookup, loadHeaders, notifyMiss, pauseForHeaders, tellsMisses } from "../lookup";
import { isPauseDue } from "../many-arguments";
import { Pace } from "../pace";
import { CHUNK_BYTES, chunkNumber, elementsOf } from "../strings/string-values";
import { nextHeader } from "../types/stored-value";
import type { ValuePlace } from "../types/stored-value";

/** Bytes of the result that are computed at a time. */
const WINDOW_BYTES = 16 * CHUNK_BYTES;

type Operation = "AND" | "OR" | "XOR" | "NOT";
const OPERATIONS: readonly Operation[] = ["AND", "OR", "XOR", "NOT"];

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
  if (length === 0) {
    const old = yield* loaded(() => session.header(database, target));
    if (old !== null) {
      session.removeHeader(database, target, old);
      notify(context, NotificationClass.generic, "del", target);
    }
    return reply.integer(0);
  }
  yield* putResult(session, database, target, sources, operation, length);
  notify(context, NotificationClass.string, "set", target);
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

function* putResult(
  session: Session,
  database: number,
  target: ByteString,
  sources: readonly ValuePlace[],
  operation: Operation,
  length: number,
): Steps {
  const isInline = length <= INLINE_STRING_MAX_BYTES;
  const encoding = isInline ? ValueEncoding.inline : ValueEncoding.chunked;
  const header = nextHeader(session, null, ValueType.string, encoding, length, "");
  const prefix = elementsOf(database, target, header);
  const result = new Words(Math.min(length, WINDOW_BYTES));
  const operand = new Words(result.bytes.length);
  const pace = new Pace();
  for (let from = 0; from < length; from += WINDOW_BYTES) {
    const to = Math.min(length, from + WINDOW_BYTES);
    for (let i = 0; i < sources.length; i++) {
      const source = sources[i]!;
      if (i > 0 && (source.header?.length ?? 0) <= from) {
        if (operation === "AND") result.clear();
        if (pace.isSpent(operation === "AND" ? to - from : 1)) yield "pause";
        continue;
      }
      yield* readWindow(session, source, i === 0 ? result : operand, from, to);
      if (operation === "NOT") result.invert();
      else if (i > 0) result.combine(operation, operand);
      if (pace.isSpent(to - from) || isPauseDue(i)) yield "pause";
    }
    if (isInline) break;
    const chunks = putChunks(session, prefix, result, from, to);
    if (pace.isSpent(chunks * CHUNK_BYTES) && to < length) yield "stage";
  }
  const rest = isInline ? result.bytes.toString("latin1", 0, length) : "";
  yield* loaded(() => session.beforePut(database, target));
  session.putHeader(database, target, { ...header, rest });
}

/** Fills `window` with the bytes [from, to) of a source. */
function* readWindow(
  session: Session,
  { database, key, header }: ValuePlace,
  window: Words,
  from: number,
  to: number,
): Steps {
  window.clear();
  if (header === null || from >= header.length) return;
  if (header.encoding === ValueEncoding.inline) {
    window.bytes.write(header.rest, "latin1");
    return;
  }
  const prefix = elementsOf(database, key, header);
  const upper = prefix + u32String(Math.ceil(to / CHUNK_BYTES));
  const lower = prefix + u32String(from / CHUNK_BYTES);
  yield* eachPage(session, lower, upper, { maxRows: 16, maxBytes: WINDOW_BYTES }, ({ keys, values }) => {
    keys.forEach((row, i) =>
      window.bytes.write(values[i]!, chunkNumber(row, key.length) * CHUNK_BYTES - from, "latin1"),
    );
  });
}

/** Puts the chunks of a window, except those that contain only zeros. Returns their number. */
function putChunks(session: Session, prefix: ByteString, window: Words, from: number, to: number): number {
  let count = 0;
  for (let at = from; at < to; at += CHUNK_BYTES) {
    const end = Math.min(to, at + CHUNK_BYTES);
    if (window.isZero(at - from, end - from)) continue;
    session.put(prefix + u32String(at / CHUNK_BYTES), window.bytes.toString("latin1", at - from, end - from));
    count++;
  }
  return count;
}

/** A buffer that is processed in words of 32 bits. */
class Words {
  readonly bytes: Buffer;
  private readonly words: Int32Array;

  constructor(length: number) {
    this.words = new Int32Array(Math.ceil(length / 4));
    this.bytes = Buffer.from(this.words.buffer);
  }

  clear(): void {
    this.words.fill(0);
  }

  invert(): void {
    const { words } = this;
    for (let i = 0; i < words.length; i++) words[i] = ~words[i]!;
  }

  combine(operation: Operation, { words: others }: Words): void {
    const { words } = this;
    if (operation === "AND") for (let i = 0; i < words.length; i++) words[i]! &= others[i]!;
    else if (operation === "OR") for (let i = 0; i < words.length; i++) words[i]! |= others[i]!;
    else for (let i = 0; i < words.length; i++) words[i]! ^= others[i]!;
  }

  /** Whether the bytes [from, to) are all zero. `from` must be a multiple of four. */
  isZero(from: number, to: number): boolean {
    const { words, bytes } = this;
    const lastWord = Math.floor(to / 4);
    for (let i = from / 4; i < lastWord; i++) if (words[i] !== 0) return false;
    for (let at = lastWord * 4; at < to; at++) if (bytes[at] !== 0) return false;
    return true;
  }
}
