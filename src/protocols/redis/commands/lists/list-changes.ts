// Commands that change a list anywhere: LSET, LINSERT, LREM and LTRIM.
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import { ERR_INDEX, ERR_NOT_INTEGER, ERR_NO_SUCH_KEY, ERR_SYNTAX } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { integerWithin } from "../integer-arguments";
import { NotificationClass, notify } from "../key-events";
import { COPIED_A_TURN, LookupPace } from "../pace";
import { openList, saveShortened } from "./list-editor";
import type { ListEditor } from "./list-editor";
import { indexesOf, rangeWithin } from "./list-search";

/** LSET key index element */
export function lset(context: DataContext): void | NotReady {
  const { args, reply } = context;
  const list = openList(context);
  if (list === notReady) return notReady;
  if (list === undefined) return;
  if (!list.exists) return reply.error(ERR_NO_SUCH_KEY);
  const index = integerWithin(args, 2);
  if (index === undefined) return reply.error(ERR_NOT_INTEGER);
  const at = index < 0 ? index + list.length : index;
  if (at < 0 || at >= list.length) return reply.error(ERR_INDEX);
  if (list.replace(at, args.string(3)) === notReady) return notReady;
  list.save();
  notify(context, NotificationClass.list, "lset", list.key);
  reply.ok();
}

/** LINSERT key BEFORE | AFTER pivot element */
export function* linsert(context: DataContext): Steps {
  const { args, reply } = context;
  const isAfter = args.isWord(2, "AFTER");
  if (!isAfter && !args.isWord(2, "BEFORE")) return reply.error(ERR_SYNTAX);
  const list = yield* loaded(() => openList(context));
  if (list === undefined) return;
  if (!list.exists) return reply.integer(0);
  if (list.length > COPIED_A_TURN) yield "long";
  const [pivotAt] = yield* indexesOf(list, args.string(3), { limit: 1 });
  if (pivotAt === undefined) return reply.integer(-1);
  yield* loaded(() => list.insert(isAfter ? pivotAt + 1 : pivotAt, args.string(4)));
  list.save();
  notify(context, NotificationClass.list, "linsert", list.key);
  reply.integer(list.length);
}

/** LREM key count element: a negative count removes from the back, and 0 removes all. */
export function lrem(context: DataContext): void | NotReady | Steps {
  const { args, reply } = context;
  const count = integerWithin(args, 2);
  if (count === undefined) return reply.error(ERR_NOT_INTEGER);
  const list = openList(context);
  if (list === notReady) return notReady;
  if (list === undefined) return;
  if (!list.exists) return reply.integer(0);
  const isRemoved =
    Math.abs(count) === 1 ? list.removeFromShort(args.string(3), count > 0 ? "left" : "right") : undefined;
  if (isRemoved === undefined) return removeEqual(context, list, count);
  if (isRemoved) saveShortened(context, list, "lrem");
  reply.integer(Number(isRemoved));
}

function* removeEqual(context: DataContext, list: ListEditor, count: number): Steps {
  const { args, reply } = context;
  if (list.length > COPIED_A_TURN) yield "long";
  const limit = count === 0 ? Infinity : Math.abs(count);
  const isReversed = count < 0;
  const found = yield* indexesOf(list, args.string(3), { limit, isReversed });
  yield* list.removeEach(isReversed ? found : found.reverse(), new LookupPace(context.reader));
  if (found.length > 0) saveShortened(context, list, "lrem");
  reply.integer(found.length);
}

/** LTRIM key start stop */
export function* ltrim(context: DataContext): Steps {
  const { args, reply } = context;
  const first = integerWithin(args, 2);
  const last = integerWithin(args, 3);
  if (first === undefined || last === undefined) return reply.error(ERR_NOT_INTEGER);
  const list = yield* loaded(() => openList(context));
  if (list === undefined) return;
  if (list.exists) {
    const { from, to } = rangeWithin(list.length, first, last);
    yield* list.removeRange(to, list.length);
    yield* list.removeRange(0, from);
    saveShortened(context, list, "ltrim");
  }
  reply.ok();
}
