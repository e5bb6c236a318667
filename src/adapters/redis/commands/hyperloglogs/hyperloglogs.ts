// PFADD, PFCOUNT, PFMERGE, PFDEBUG and PFSELFTEST. A HyperLogLog ("sketch") is a string (sketch.ts). PFCOUNT of one key
// stores its result in the key. So this reading command may have to write, and then runs again in the latest view.
import type { ByteString } from "../../../../base/index";
import { loaded, notReady } from "../../../../kv/index";
import type { Reader, Session, Steps } from "../../../../kv/index";
import { INLINE_STRING_MAX_BYTES, ValueEncoding, ValueType, changedHeader } from "../../../../storage/index";
import type { ValueHeader } from "../../../../storage/index";
import {
  ERR_CORRUPT_SKETCH,
  ERR_NOT_SKETCH,
  ERR_SKETCH_ABSENT,
  ERR_SKETCH_NOT_SPARSE,
  ERR_WRONG_TYPE,
  unknownPfdebug,
} from "../../errors";
import type { DataCommand, DataContext } from "../../table/data-context";
import { Access, Flags, evaluated, inGroup, key, keyAnd, keyRange, local } from "../../table/rows";
import { NotificationClass, notify } from "../key-events";
import { areHeadersReady, countLookup, countQuietLookup, notifyMiss, tellsMisses } from "../lookup";
import { eachWholeChunk } from "../strings/string-chunks";
import { CHUNK_BYTES, putString, putText } from "../strings/string-values";
import { REGISTERS, REGISTER_BITS, placeOf } from "./element-hash";
import { estimateOf } from "./estimate";
import { selfTest } from "./self-test";
import { Sketch, histogramOf, isSketch } from "./sketch";
import { Raised, runTexts } from "./sparse-encoding";

/** Elements and sketches that are processed between two pauses. */
const ELEMENTS_AT_ONCE = 1000;
const SKETCHES_AT_ONCE = 32;

/** A longer string that begins like a sketch is reported as corrupt without reading the rest. */
const LONG_SKETCH_MAX_BYTES = 1024 * 1024;

/** A key that may hold a sketch. */
interface Found {
  readonly header: ValueHeader | null;
  /** Undefined if the key is absent. */
  readonly sketch: Sketch | undefined;
}

/** The sketch at a key, or the error to reply with. */
function* findSketch(reader: Reader, database: number, key: ByteString): Steps<Found | string> {
  const header = yield* loaded(() => reader.header(database, key));
  if (header === null) return { header, sketch: undefined };
  if (header.type !== ValueType.string) return ERR_WRONG_TYPE;
  let text = header.rest;
  if (header.encoding === ValueEncoding.chunked) {
    // Runs of more than 64 KiB never cover the registers exactly, but Redis notices that only when it reads them. Of a string
    // far too long, the first chunk is enough.
    const length = header.length > LONG_SKETCH_MAX_BYTES ? CHUNK_BYTES : header.length;
    yield* eachWholeChunk(reader, { database, key, header: changedHeader(header, { length }) }, (bytes) => {
      text += bytes;
    });
  }
  if (!isSketch(text, header.length)) return ERR_NOT_SKETCH;
  return text.length === header.length ? { header, sketch: Sketch.of(text) } : ERR_CORRUPT_SKETCH;
}

function putSketch(
  session: Session,
  database: number,
  key: ByteString,
  header: ValueHeader | null,
  sketch: Sketch,
): void {
  const rest = sketch.text();
  const expiryMs = header === null ? 0 : header.expiryMs;
  const wasChunked = header !== null && header.encoding === ValueEncoding.chunked;
  if (wasChunked || rest.length > INLINE_STRING_MAX_BYTES) {
    // Put a new incarnation, because a string in chunks cannot become inline within one incarnation.
    const source = Buffer.from(key + rest, "latin1");
    putString(session, database, source, 0, key.length, key.length, source.length, expiryMs);
    if (header !== null) session.abandonElements(database, key, header);
    return;
  }
  putText(session, database, key, header, rest);
}

// ── PFADD ───────────────────────────────────────────────────────────────────────────────────────────────────────────

function* pfadd(context: DataContext): Steps {
  const { args, reply, session } = context;
  const database = session.database(context.connection.database);
  const key = args.string(1);
  const found = yield* findSketch(session, database, key);
  if (typeof found === "string") return reply.error(found);
  const { header } = found;
  const sketch = found.sketch ?? Sketch.empty();
  let changed = found.sketch === undefined;
  const { hllSparseMaxBytes } = context.server.settings;
  for (let i = 2; i < args.count; i++) {
    const place = placeOf(args.buffer, args.start(i), args.end(i));
    const raised = sketch.raise(place & (REGISTERS - 1), place >> REGISTER_BITS, hllSparseMaxBytes);
    if (raised === Raised.corrupt) return reply.error(ERR_CORRUPT_SKETCH);
    if (raised === Raised.yes) changed = true;
    if (i % ELEMENTS_AT_ONCE === 0) yield "pause";
  }
  if (changed) {
    sketch.makeStale();
    yield* loaded(() => session.beforePut(database, key));
    putSketch(session, database, key, header, sketch);
    notify(context, NotificationClass.string, "pfadd", key);
  }
  reply.integer(changed ? 1 : 0);
}

// ── PFCOUNT ─────────────────────────────────────────────────────────────────────────────────────────────────────────

function* pfcount(context: DataContext): Steps {
  if (context.args.count === 2) return yield* countOne(context);
  const union = yield* unionOf(context);
  if (typeof union === "string") return context.reply.error(union);
  context.reply.integer(estimateOf(histogramOf(union.registers)));
}

/**
 * Stores the estimate in the sketch, as Redis does. So this reading command may have to write. Long and stale reads store
 * nothing.
 */
function* countOne(context: DataContext): Steps {
  const { args, connection, reader, reply, session } = context;
  const database = reader.database(connection.database);
  const key = args.string(1);
  const found = yield* findSketch(reader, database, key);
  if (typeof found === "string") return reply.error(found);
  const { header, sketch } = found;
  countLookup(context, sketch !== undefined);
  if (sketch === undefined) return reply.integer(0);
  const known = sketch.cardinality;
  if (known !== undefined) return reply.integer(known);
  const isStored = reader === session;
  if (isStored && !session.mayWrite) yield* loaded(() => session.inLatestView());
  const histogram = sketch.histogram();
  if (histogram === undefined) return reply.error(ERR_CORRUPT_SKETCH);
  const cardinality = estimateOf(histogram);
  if (isStored) {
    sketch.keepCardinality(cardinality);
    putSketch(session, database, key, header, sketch);
  }
  reply.integer(cardinality);
}

/**
 * Merges the sketches at the command's keys: each register has the highest value of all. Or returns the error to reply
 * with.
 */
function* unionOf(
  context: DataContext,
): Steps<{ readonly registers: Uint8Array; readonly hasDense: boolean } | string> {
  const { args, reader } = context;
  const database = reader.database(context.connection.database);
  const registers = new Uint8Array(REGISTERS);
  let hasDense = false;
  for (let from = 1; from < args.count; from += SKETCHES_AT_ONCE) {
    const to = Math.min(args.count, from + SKETCHES_AT_ONCE);
    const sketches = yield* loadedSketches(context, database, from, to);
    for (const found of sketches) {
      if (typeof found === "string") return found;
      const { sketch } = found;
      countQuietLookup(context, sketch !== undefined);
      if (sketch === undefined) continue;
      if (sketch.isDense) hasDense = true;
      if (!sketch.mergeInto(registers)) return ERR_CORRUPT_SKETCH;
    }
    if (to < args.count) yield "pause";
  }
  return { registers, hasDense };
}

/** Reads the sketches at the arguments [from, to), up to the first error. Publishes events of missing keys. */
function* loadedSketches(
  context: DataContext,
  database: number,
  from: number,
  to: number,
): Steps<(Found | string)[]> {
  const { args, reader } = context;
  yield* loaded(() => areHeadersReady(context, database, from, to) || notReady);
  const sketches: (Found | string)[] = [];
  for (let i = from; i < to; i++) {
    const key = args.string(i);
    const found = yield* findSketch(reader, database, key);
    sketches.push(found);
    if (typeof found === "string") break;
    if (found.header === null && tellsMisses(context)) notifyMiss(context, key);
  }
  return sketches;
}

// ── PFMERGE ─────────────────────────────────────────────────────────────────────────────────────────────────────────

function* pfmerge(context: DataContext): Steps {
  const { args, reply, session } = context;
  const union = yield* unionOf(context);
  if (typeof union === "string") return reply.error(union);
  const database = session.database(context.connection.database);
  const key = args.string(1);
  const target = yield* findSketch(session, database, key);
  if (typeof target === "string") return reply.error(target);
  const sketch = target.sketch ?? Sketch.empty();
  if (union.hasDense && !sketch.toDense()) return reply.error(ERR_CORRUPT_SKETCH);
  const { hllSparseMaxBytes } = context.server.settings;
  for (let register = 0; register < REGISTERS; register++) {
    const value = union.registers[register]!;
    if (value > 0) sketch.raise(register, value, hllSparseMaxBytes);
  }
  sketch.makeStale();
  putSketch(session, database, key, target.header, sketch);
  // Redis publishes "pfadd" for PFMERGE, too.
  notify(context, NotificationClass.string, "pfadd", key);
  reply.ok();
}

// ── PFDEBUG and PFSELFTEST ──────────────────────────────────────────────────────────────────────────────────────────

function* pfdebug(context: DataContext): Steps {
  const { args, reply, session } = context;
  const database = session.database(context.connection.database);
  const key = args.string(2);
  const found = yield* findSketch(session, database, key);
  if (typeof found === "string") return reply.error(found);
  const { header, sketch } = found;
  if (sketch === undefined) return reply.error(ERR_SKETCH_ABSENT);
  const wasDense = sketch.isDense;
  if (args.isWord(1, "GETREG") || args.isWord(1, "TODENSE")) {
    if (!sketch.toDense()) return reply.error(ERR_CORRUPT_SKETCH);
    if (!wasDense) putSketch(session, database, key, header, sketch);
    if (args.isWord(1, "TODENSE")) return reply.integer(wasDense ? 0 : 1);
    const registers = new Uint8Array(REGISTERS);
    sketch.mergeInto(registers);
    reply.array(REGISTERS);
    for (const value of registers) reply.integer(value);
    return;
  }
  if (args.isWord(1, "DECODE")) {
    if (wasDense) return reply.error(ERR_SKETCH_NOT_SPARSE);
    return reply.bulk(runTexts(sketch).join(" "));
  }
  if (args.isWord(1, "ENCODING")) return reply.simple(wasDense ? "dense" : "sparse");
  reply.error(unknownPfdebug(args.string(1)));
}

function* pfselftest({ reply }: DataContext): Steps {
  const error = yield* selfTest();
  if (error === undefined) reply.ok();
  else reply.error(error);
}

export const HYPERLOGLOG_COMMANDS: readonly DataCommand[] = inGroup("hyperloglog", [
  evaluated("pfadd", -2, Flags.fastAdd, key(Access.insert), pfadd),
  evaluated("pfcount", -2, Flags.read, keyRange(["RW", "access"]), pfcount, {
    keyNotes: "RW because it may change the internal representation of the key, and propagate to replicas",
  }),
  evaluated("pfmerge", -2, Flags.add, keyAnd(["RW", "access", "insert"], keyRange(Access.read, 2)), pfmerge),
  evaluated("pfdebug", 3, ["write", "denyoom", "admin"], key(["RW", "access"], 2), pfdebug),
  local("pfselftest", 1, ["admin"], pfselftest),
]);
