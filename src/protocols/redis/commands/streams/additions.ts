// XADD, and the ids of new entries.
import type { ByteString } from "../../../../base/primitives/index";
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import { packString } from "../../../../storage/engine/index";
import { ERR_STREAM_FULL, ERR_STREAM_ID, ERR_STREAM_ID_NOT_ABOVE, ERR_STREAM_ID_ZERO } from "../../errors";
import { wrongArity } from "../../dispatch-errors";
import type { DataContext } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { ITEMS_A_STEP, MAX_ARGUMENTS_AT_ONCE } from "../many-arguments";
import { storedStream } from "./groups/group-editor";
import { contentIdOf, idempotenceAt } from "./idempotence";
import type { Idempotence } from "./idempotence";
import { elementsOf } from "../strings/string-values";
import { ProducerEditor, openProducers } from "./producers";
import { openStream } from "./stream-editor";
import type { StreamEditor } from "./stream-editor";
import {
  HIGHEST_ID,
  LOWEST_ID,
  idAfter,
  idAt,
  idOf,
  isSameMillisecond,
  millisecondOf,
  nextInMillisecond,
} from "./stream-ids";
import type { StreamId } from "./stream-ids";
import { replyId } from "./stream-view";
import { Trimming } from "./trimming";

interface Addition {
  readonly trimming: Trimming;
  readonly mayCreate: boolean;
  readonly idempotence: Idempotence | undefined;
  /** The id that the client has chosen. Only its milliseconds count if `isWithoutNumber`. Undefined for "*". */
  readonly id: StreamId | undefined;
  readonly isWithoutNumber: boolean;
  /** The position of the first field. */
  readonly fieldsAt: number;
}

/** The arguments of XADD, or the error to reply with. */
function additionOf(args: Arguments): Addition | string {
  const trimming = new Trimming();
  let mayCreate = true;
  let idempotence: Idempotence | undefined;
  let idAt = 2;
  for (;;) {
    if (args.isWord(idAt, "*")) break;
    const next = trimming.read(args, idAt);
    if (typeof next === "string") return next;
    if (next > idAt) idAt = next;
    else if (args.isWord(idAt, "NOMKSTREAM")) {
      mayCreate = false;
      idAt++;
    } else {
      const option = idempotenceAt(args, idAt);
      if (option === undefined) break;
      if (idempotence !== undefined) return "ERR syntax error, IDMP/IDMPAUTO specified multiple times";
      if (typeof option === "string") return option;
      idempotence = option;
      idAt += option.givenId === undefined ? 2 : 3;
    }
    if (idAt >= args.count) return trimming.error(false) ?? wrongArity("xadd");
  }
  const text = args.string(idAt);
  const millisecond = text === "*" ? undefined : millisecondOf(text);
  const id = text === "*" ? undefined : (millisecond ?? idOf(text));
  if (text !== "*" && id === undefined) return ERR_STREAM_ID;
  if (id !== undefined && idempotence !== undefined)
    return "ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs";
  const fieldsAt = idAt + 1;
  const words = args.count - fieldsAt;
  const error = trimming.error(false);
  if (error !== undefined) return error;
  if (words < 2 || words % 2 === 1) return wrongArity("xadd");
  const isWithoutNumber = millisecond !== undefined;
  if (id === LOWEST_ID && !isWithoutNumber) return ERR_STREAM_ID_ZERO;
  return { trimming, mayCreate, idempotence, id, isWithoutNumber, fieldsAt };
}

type NewId = { readonly id: StreamId } | { readonly error: string };

/**
 * The id of a new entry. It is always above `lastId`, which is part of the data. So ids keep rising when another node leads,
 * even if its clock is behind.
 */
function newId({ id, isWithoutNumber }: Addition, lastId: StreamId, nowMs: number): NewId {
  if (lastId === HIGHEST_ID) return { error: ERR_STREAM_FULL };
  const wanted = id ?? idAt(nowMs);
  if (wanted > lastId) return { id: wanted };
  if (id === undefined) return { id: idAfter(lastId) };
  if (!isWithoutNumber || !isSameMillisecond(lastId, id)) return { error: ERR_STREAM_ID_NOT_ABOVE };
  const next = nextInMillisecond(lastId);
  return next === undefined ? { error: ERR_STREAM_ID_NOT_ABOVE } : { id: next };
}

/** XADD key [NOMKSTREAM] [KEEPREF | DELREF | ACKED] [IDMPAUTO producer | IDMP producer id] [MAXLEN | MINID [= | ~] threshold [LIMIT count]] * | id field value [field value …] */
export function xadd(context: DataContext): void | NotReady | Steps {
  const { args, reply } = context;
  const addition = additionOf(args);
  if (typeof addition === "string") return reply.error(addition);
  if (args.count > MAX_ARGUMENTS_AT_ONCE) return addWide(context, addition);
  let fields = "";
  for (let at = addition.fieldsAt; at < args.count; at++) fields += packString(args.string(at));
  return addition.idempotence === undefined
    ? add(context, addition, fields)
    : addOnce(context, addition, addition.idempotence, fields);
}

function* addWide(context: DataContext, addition: Addition): Steps {
  const { args } = context;
  yield "long";
  const parts: ByteString[] = [];
  for (let from = addition.fieldsAt; from < args.count; from += ITEMS_A_STEP) {
    const length = Math.min(ITEMS_A_STEP, args.count - from);
    parts.push(Array.from({ length }, (_, at) => packString(args.string(from + at))).join(""));
    yield "pause";
  }
  if (addition.idempotence !== undefined)
    return yield* addOnce(context, addition, addition.idempotence, parts.join(""));
  const trimming = yield* loaded(() => add(context, addition, parts.join("")));
  if (trimming !== undefined) yield* trimming;
}

/** Adds the entry unless its producer has added it before. The entry and the producer's id are in the same commit. */
function* addOnce(
  context: DataContext,
  addition: Addition,
  idempotence: Idempotence,
  fields: ByteString,
): Steps {
  const { args, reply, session } = context;
  const { producer } = idempotence;
  const givenId = idempotence.givenId ?? (yield* contentIdOf(args, addition.fieldsAt));
  const stored = yield* loaded(() => storedStream(context, 1));
  if (stored === undefined) return;
  if (stored === null && !addition.mayCreate) return reply.null();
  let producers = stored && (yield* openProducers(session, stored));
  const earlier = producers === null ? undefined : yield* producers.entryOf(producer, givenId);
  if (producers !== null && earlier !== undefined) {
    producers.facts = { ...producers.facts, duplicates: producers.facts.duplicates + 1n };
    session.withoutWatches(() => producers!.save());
    return replyId(reply, earlier);
  }
  const stream = (yield* loaded(() => openStream(context)))!;
  const added = newId(addition, stream.lastId, session.nowMs);
  if ("error" in added) return reply.error(added.error);
  yield* loaded(() => stream.append(added.id, fields));
  const removed = yield* addition.trimming.run(context, stream);
  stream.note({ isExtended: true });
  const header = stream.save(true);
  producers ??= new ProducerEditor(session, elementsOf(stream.database, stream.key, header), null);
  yield* producers.add({ producer, givenId, id: added.id });
  producers.facts = { ...producers.facts, added: producers.facts.added + 1n };
  producers.save();
  tellOfEntry(context, stream, added.id, removed);
}

/** `fields` has the packed fields and values. */
function add(context: DataContext, addition: Addition, fields: ByteString): void | NotReady | Steps {
  const { reply, session } = context;
  const stream = openStream(context);
  if (stream === notReady) return notReady;
  if (stream === undefined) return;
  if (!stream.exists && !addition.mayCreate) return reply.null();
  const added = newId(addition, stream.lastId, session.nowMs);
  if ("error" in added) return reply.error(added.error);
  if (stream.append(added.id, fields) === notReady) return notReady;
  const { trimming } = addition;
  if (trimming.isWanted && trimming.mayRemove(context, stream))
    return trimmed(context, stream, trimming, added.id);
  stream.save();
  notify(context, NotificationClass.stream, "xadd", stream.key);
  replyId(reply, added.id);
}

function* trimmed(context: DataContext, stream: StreamEditor, trimming: Trimming, id: StreamId): Steps {
  const removed = yield* trimming.run(context, stream);
  stream.save();
  tellOfEntry(context, stream, id, removed);
}

function tellOfEntry(context: DataContext, stream: StreamEditor, id: StreamId, removed: number): void {
  notify(context, NotificationClass.stream, "xadd", stream.key);
  if (removed > 0) notify(context, NotificationClass.stream, "xtrim", stream.key);
  replyId(context.reply, id);
}
