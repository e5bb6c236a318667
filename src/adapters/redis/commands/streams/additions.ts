// XADD, and the ids of new entries.
import type { ByteString } from "../../../../base/index";
import { loaded, notReady } from "../../../../kv/index";
import type { NotReady, Steps } from "../../../../kv/index";
import type { Arguments } from "../../../../resp/index";
import { packString } from "../../../../storage/index";
import { ERR_STREAM_FULL, ERR_STREAM_ID, ERR_STREAM_ID_NOT_ABOVE, ERR_STREAM_ID_ZERO } from "../../errors";
import { wrongArity } from "../../dispatch-errors";
import type { DataContext } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { ITEMS_A_STEP, MAX_ARGUMENTS_AT_ONCE } from "../many-arguments";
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
  let idAt = 2;
  for (;;) {
    if (args.isWord(idAt, "*")) break;
    const next = trimming.read(args, idAt);
    if (typeof next === "string") return next;
    if (next === idAt && !args.isWord(idAt, "NOMKSTREAM")) break;
    if (next === idAt) mayCreate = false;
    idAt = next === idAt ? idAt + 1 : next;
    if (idAt >= args.count) return trimming.error(false) ?? wrongArity("xadd");
  }
  const text = args.string(idAt);
  const millisecond = text === "*" ? undefined : millisecondOf(text);
  const id = text === "*" ? undefined : (millisecond ?? idOf(text));
  if (text !== "*" && id === undefined) return ERR_STREAM_ID;
  const fieldsAt = idAt + 1;
  const words = args.count - fieldsAt;
  const error = trimming.error(false);
  if (error !== undefined) return error;
  if (words < 2 || words % 2 === 1) return wrongArity("xadd");
  const isWithoutNumber = millisecond !== undefined;
  if (id === LOWEST_ID && !isWithoutNumber) return ERR_STREAM_ID_ZERO;
  return { trimming, mayCreate, id, isWithoutNumber, fieldsAt };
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

/** XADD key [NOMKSTREAM] [KEEPREF | DELREF | ACKED] [MAXLEN | MINID [= | ~] threshold [LIMIT count]] * | id field value [field value …] */
export function xadd(context: DataContext): void | NotReady | Steps {
  const { args, reply } = context;
  const addition = additionOf(args);
  if (typeof addition === "string") return reply.error(addition);
  if (args.count > MAX_ARGUMENTS_AT_ONCE) return addWide(context, addition);
  let fields = "";
  for (let at = addition.fieldsAt; at < args.count; at++) fields += packString(args.string(at));
  return add(context, addition, fields);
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
  const trimming = yield* loaded(() => add(context, addition, parts.join("")));
  if (trimming !== undefined) yield* trimming;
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
  notify(context, NotificationClass.stream, "xadd", stream.key);
  if (removed > 0) notify(context, NotificationClass.stream, "xtrim", stream.key);
  replyId(context.reply, id);
}
