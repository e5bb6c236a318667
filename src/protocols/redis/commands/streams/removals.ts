// Commands that remove entries or set a stream's facts: XDEL, XTRIM and XSETID.
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import {
  ERR_NOT_INTEGER,
  ERR_NO_SUCH_KEY,
  ERR_STREAM_ADDED_BELOW_LENGTH,
  ERR_STREAM_ADDED_NEGATIVE,
  ERR_STREAM_ID,
  ERR_STREAM_SETID_BELOW_DELETED,
  ERR_STREAM_SETID_BELOW_TOP,
  ERR_SYNTAX,
} from "../../errors";
import type { DataContext } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { isPauseDue } from "../many-arguments";
import { ELEMENTS_A_TURN, LookupPace } from "../pace";
import { openStream } from "./stream-editor";
import type { StreamEditor } from "./stream-editor";
import type { StreamFacts } from "./stream-facts";
import { LOWEST_ID, idOf } from "./stream-ids";
import type { StreamId } from "./stream-ids";
import { idOfEntry } from "./stream-view";
import { Trimming } from "./trimming";

/** The ids in the arguments from `at` on, up to the first word that is none. */
export function* leadingIds(args: Arguments, at: number): Steps<StreamId[]> {
  const ids: StreamId[] = [];
  for (; at < args.count; at++) {
    const id = idOf(args.string(at));
    if (id === undefined) break;
    ids.push(id);
    if (isPauseDue(at)) yield "pause";
  }
  return ids;
}

/** XDEL key id [id …] */
export function* xdel(context: DataContext): Steps {
  const { args, reply } = context;
  const stream = yield* loaded(() => openStream(context));
  if (stream === undefined) return;
  if (!stream.exists) return reply.integer(0);
  const ids = yield* leadingIds(args, 2);
  if (2 + ids.length < args.count) return reply.error(ERR_STREAM_ID);
  if (ids.length > ELEMENTS_A_TURN) yield "long";
  let removed = 0;
  const pace = new LookupPace(context.reader);
  for (const id of ids) {
    if (yield* loaded(() => stream.remove(id))) removed++;
    if (pace.isSpent()) yield "pause";
  }
  if (removed > 0) {
    stream.save();
    notify(context, NotificationClass.stream, "xdel", stream.key);
  }
  reply.integer(removed);
}

/** XTRIM key MAXLEN | MINID [= | ~] threshold [LIMIT count] [KEEPREF | DELREF | ACKED] */
export function xtrim(context: DataContext): void | NotReady | Steps {
  const { args, reply } = context;
  const trimming = new Trimming();
  for (let at = 2; at < args.count;) {
    const next = trimming.read(args, at);
    if (next === at) return reply.error(ERR_SYNTAX);
    if (typeof next === "string") return reply.error(next);
    at = next;
  }
  const error = trimming.error(true);
  if (error !== undefined) return reply.error(error);
  const stream = openStream(context);
  if (stream === notReady) return notReady;
  if (stream === undefined) return;
  if (!stream.exists || !trimming.mayRemove(context, stream)) return reply.integer(0);
  return trim(context, stream, trimming);
}

function* trim(context: DataContext, stream: StreamEditor, trimming: Trimming): Steps {
  const removed = yield* trimming.run(context, stream);
  if (removed > 0) {
    stream.save();
    notify(context, NotificationClass.stream, "xtrim", stream.key);
  }
  context.reply.integer(removed);
}

/** The facts that XSETID sets, or the error to reply with. */
function givenFacts(args: Arguments): Partial<StreamFacts> | string {
  const lastId = idOf(args.string(2));
  if (lastId === undefined) return ERR_STREAM_ID;
  let facts: Partial<StreamFacts> = { lastId };
  for (let at = 3; at < args.count; at += 2) {
    if (at + 1 === args.count) return ERR_SYNTAX;
    if (args.isWord(at, "ENTRIESADDED")) {
      const entriesAdded = args.bigInteger(at + 1);
      if (entriesAdded === undefined) return ERR_NOT_INTEGER;
      if (entriesAdded < 0n) return ERR_STREAM_ADDED_NEGATIVE;
      facts = { ...facts, entriesAdded };
    } else if (args.isWord(at, "MAXDELETEDID")) {
      const highestDeletedId = idOf(args.string(at + 1));
      if (highestDeletedId === undefined) return ERR_STREAM_ID;
      if (highestDeletedId > lastId) return ERR_STREAM_SETID_BELOW_DELETED;
      // As in Redis, 0-0 changes nothing.
      if (highestDeletedId !== LOWEST_ID) facts = { ...facts, highestDeletedId };
    } else {
      return ERR_SYNTAX;
    }
  }
  return facts;
}

/** XSETID key last-id [ENTRIESADDED count] [MAXDELETEDID id] */
export function* xsetid(context: DataContext): Steps {
  const { args, reply } = context;
  const facts = givenFacts(args);
  if (typeof facts === "string") return reply.error(facts);
  const stream = yield* loaded(() => openStream(context));
  if (stream === undefined) return;
  if (!stream.exists) return reply.error(ERR_NO_SUCH_KEY);
  const { length } = stream;
  if (length > 0) {
    const top = idOfEntry(yield* loaded(() => stream.at(length - 1)));
    if (facts.lastId! < top) return reply.error(ERR_STREAM_SETID_BELOW_TOP);
    const { entriesAdded } = facts;
    if (entriesAdded !== undefined && entriesAdded < length)
      return reply.error(ERR_STREAM_ADDED_BELOW_LENGTH);
  }
  stream.note(facts);
  context.session.withoutWatches(() => void stream.save());
  notify(context, NotificationClass.stream, "xsetid", stream.key);
  reply.ok();
}
