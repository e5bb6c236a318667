// PFADD, PFCOUNT, PFMERGE, PFDEBUG and PFSELFTEST. A HyperLogLog ("sketch") is a string (sketch.ts). PFCOUNT of one key
// stores its result in the key. So this reading command may have to write, and then runs again in the latest view.
import { kernels } from "../../../../storage/addon/index";
import type { ByteString } from "../../../../base/primitives/index";
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Reader, Steps } from "../../../../database/kv/index";
import { INLINE_STRING_MAX_BYTES, ValueEncoding, ValueType } from "../../../../storage/engine/index";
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
import { NotificationClass, notify, tellsEvents } from "../key-events";
import { areHeadersReady, countLookup } from "../lookup";
import { LONG_STRING_BYTES, bytesIn } from "../strings/string-chunks";
import { editString } from "../strings/string-edits";
import { putString, putText } from "../strings/string-values";
import type { ValuePlace } from "../types/stored-value";
import { REGISTERS, REGISTER_BITS, placeOf } from "./element-hash";
import { estimateOf } from "./estimate";
import { selfTest } from "./self-test";
import { REGISTER_ROOM, Sketch, histogramOf, isSketch } from "./sketch";
import { Raised, SKETCH_HEADER_BYTES, runTexts } from "./sparse-encoding";

/** Elements and sketches that are processed between two pauses. */
const ELEMENTS_AT_ONCE = 1000;
const SKETCHES_AT_ONCE = 32;

/** A key that may hold a sketch. */
interface Found extends ValuePlace {
  /** Undefined if the key is absent. Its bytes are valid until the next read or pause. */
  readonly sketch: Sketch | undefined;
}

/** The sketch at a key, or the error to reply with. */
function findSketch(reader: Reader, database: number, key: ByteString): Found | string | NotReady {
  const header = reader.header(database, key);
  if (header === notReady) return notReady;
  if (header === null) return { database, key, header, sketch: undefined };
  if (header.type !== ValueType.string) return ERR_WRONG_TYPE;
  // Runs of more than 64 KiB never cover the registers exactly, but Redis notices that only when it reads them. Of a string
  // far too long, the beginning is enough.
  const { length } = header;
  const bytes = bytesIn(
    reader,
    { database, key, header },
    0,
    length > LONG_STRING_BYTES ? SKETCH_HEADER_BYTES : length,
  );
  if (bytes === notReady) return notReady;
  if (!isSketch(bytes, length)) return ERR_NOT_SKETCH;
  return bytes.length === length ? { database, key, header, sketch: new Sketch(bytes) } : ERR_CORRUPT_SKETCH;
}

/** A dense sketch writes only its changed bytes. */
function putSketch(context: DataContext, place: ValuePlace, sketch: Sketch): void | NotReady {
  const { session } = context;
  const { database, key, header } = place;
  if (session.beforePut(database, key) === notReady) return notReady;
  const keepsRows = header?.length === sketch.length && header.encoding !== ValueEncoding.inline;
  if (sketch.edits !== undefined || keepsRows) {
    const edits = sketch.edits ?? [{ offset: 0, bytes: sketch.bytes.subarray(0, sketch.length) }];
    return editString(context, place, edits) === notReady ? notReady : undefined;
  }
  if (sketch.length <= INLINE_STRING_MAX_BYTES) return putText(session, database, key, header, sketch.text());
  const source = Buffer.from(key + sketch.text(), "latin1");
  putString(session, database, source, 0, key.length, key.length, source.length, header?.expiryMs ?? 0);
  if (header !== null) session.abandonElements(database, key, header);
}

// ── PFADD ───────────────────────────────────────────────────────────────────────────────────────────────────────────

function* pfadd(context: DataContext): Steps {
  const { args, reply, session } = context;
  const database = session.database(context.connection.database);
  const key = args.string(1);
  const found = yield* loaded(() => findSketch(session, database, key));
  if (typeof found === "string") return reply.error(found);
  const sketch = found.sketch ?? Sketch.empty();
  let changed = found.sketch === undefined;
  const { hllSparseMaxBytes } = context.server.settings;
  for (let i = 2; i < args.count; i++) {
    const place = placeOf(args.buffer, args.start(i), args.end(i));
    const raised = sketch.raise(place & (REGISTERS - 1), place >> REGISTER_BITS, hllSparseMaxBytes);
    if (raised === Raised.corrupt) return reply.error(ERR_CORRUPT_SKETCH);
    if (raised === Raised.yes) changed = true;
    if (i % ELEMENTS_AT_ONCE !== 0) continue;
    sketch.own();
    yield "pause";
  }
  if (changed) {
    sketch.makeStale();
    yield* loaded(() => putSketch(context, found, sketch));
    notify(context, NotificationClass.string, "pfadd", key);
  }
  sketch.release();
  reply.integer(changed ? 1 : 0);
}

// ── PFCOUNT ─────────────────────────────────────────────────────────────────────────────────────────────────────────

function pfcount(context: DataContext): void | NotReady | Steps {
  return context.args.count === 2 ? countOne(context) : countUnion(context);
}

/**
 * Stores the estimate in the sketch, as Redis does. So this reading command may have to write. Long and stale reads store
 * nothing.
 */
function countOne(context: DataContext): void | NotReady {
  const { args, connection, reader, reply, session } = context;
  const found = findSketch(reader, reader.database(connection.database), args.string(1));
  if (found === notReady) return notReady;
  if (typeof found === "string") return reply.error(found);
  const { sketch } = found;
  let cardinality = sketch === undefined ? 0 : sketch.cardinality;
  if (sketch !== undefined && cardinality === undefined) {
    const isStored = reader === session;
    if (isStored && !session.mayWrite) return session.inLatestView();
    const registers = REGISTER_ROOM.take().fill(0);
    if (sketch.mergeInto(registers)) cardinality = estimateOf(histogramOf(registers));
    REGISTER_ROOM.give(registers);
    if (isStored && cardinality !== undefined) {
      sketch.keepCardinality(cardinality);
      if (putSketch(context, found, sketch) === notReady) return notReady;
      sketch.release();
    }
  }
  countLookup(context, sketch !== undefined);
  if (cardinality === undefined) reply.error(ERR_CORRUPT_SKETCH);
  else reply.integer(cardinality);
}

function* countUnion(context: DataContext): Steps {
  const union = yield* unionOf(context);
  if (typeof union === "string") return context.reply.error(union);
  context.reply.integer(estimateOf(histogramOf(union.registers)));
  REGISTER_ROOM.give(union.registers);
}

interface Union {
  /** Each register has the highest value of all sketches. */
  readonly registers: Buffer;
  hasDense: boolean;
  /** The arguments before this one are merged. */
  next: number;
}

/** Merges the sketches at the command's keys, or returns the error to reply with. */
function* unionOf(context: DataContext): Steps<Union | string> {
  const { args } = context;
  const union = { registers: REGISTER_ROOM.take().fill(0), hasDense: false, next: 1 };
  while (union.next < args.count) {
    const to = Math.min(args.count, union.next + SKETCHES_AT_ONCE);
    const error = yield* loaded(() => merge(context, union, to));
    if (error !== undefined) return error;
    if (to < args.count) yield "pause";
  }
  return union;
}

/** Merges the sketches up to the argument `to`, or up to the first error. */
function merge(context: DataContext, union: Union, to: number): string | undefined | NotReady {
  const { args, connection, reader } = context;
  const database = reader.database(connection.database);
  for (; union.next < to; union.next++) {
    const found = findSketch(reader, database, args.string(union.next));
    if (typeof found === "string") return found;
    if (found === notReady) {
      // The rows of the others load at the same time. Reading their headers could publish events too early.
      if (areHeadersReady(context, database, union.next, to) && !tellsEvents(context))
        for (let at = union.next + 1; at < to; at++) findSketch(reader, database, args.string(at));
      return notReady;
    }
    const { sketch } = found;
    countLookup(context, sketch !== undefined, union.next);
    if (sketch?.isDense === true) union.hasDense = true;
    if (sketch?.mergeInto(union.registers) === false) return ERR_CORRUPT_SKETCH;
  }
  return undefined;
}

// ── PFMERGE ─────────────────────────────────────────────────────────────────────────────────────────────────────────

function* pfmerge(context: DataContext): Steps {
  const { args, reply, session } = context;
  const union = yield* unionOf(context);
  if (typeof union === "string") return reply.error(union);
  const database = session.database(context.connection.database);
  const key = args.string(1);
  const target = yield* loaded(() => findSketch(session, database, key));
  if (typeof target === "string") return reply.error(target);
  const sketch = target.sketch ?? Sketch.empty();
  const { registers } = union;
  if (union.hasDense) sketch.setDense(registers);
  else {
    const { hllSparseMaxBytes } = context.server.settings;
    const next = (from: number): number => kernels().findOtherByte(registers, from, REGISTERS, 0);
    for (let at = next(0); at < REGISTERS; at = next(at + 1))
      sketch.raise(at, registers[at]!, hllSparseMaxBytes);
  }
  REGISTER_ROOM.give(registers);
  sketch.own();
  sketch.makeStale();
  yield* loaded(() => putSketch(context, target, sketch));
  sketch.release();
  // Redis publishes "pfadd" for PFMERGE, too.
  notify(context, NotificationClass.string, "pfadd", key);
  reply.ok();
}

// ── PFDEBUG and PFSELFTEST ──────────────────────────────────────────────────────────────────────────────────────────

function* pfdebug(context: DataContext): Steps {
  const { args, reply, session } = context;
  const database = session.database(context.connection.database);
  const key = args.string(2);
  const found = yield* loaded(() => findSketch(session, database, key));
  if (typeof found === "string") return reply.error(found);
  const { sketch } = found;
  if (sketch === undefined) return reply.error(ERR_SKETCH_ABSENT);
  const wasDense = sketch.isDense;
  if (args.isWord(1, "GETREG") || args.isWord(1, "TODENSE")) {
    if (!sketch.toDense()) return reply.error(ERR_CORRUPT_SKETCH);
    if (!wasDense) yield* loaded(() => putSketch(context, found, sketch));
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
