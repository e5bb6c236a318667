// Commands that change a list anywhere: LSET, LINSERT, LREM and LTRIM.
import { loaded, notReady } from "../../../../kv/index";
import type { NotReady, Steps } from "../../../../kv/index";
import { ERR_INDEX, ERR_NO_SUCH_KEY, ERR_NOT_INTEGER, ERR_SYNTAX } from "../../errors";
import type { CommandContext, CommandSpec } from "../../table/context";
import { integerWithin } from "../integer-arguments";
import { NotificationClass, notify } from "../key-events";
import { LookupPace } from "../pace";
import { openList, saveShortened } from "./list-editor";
import { indexesOf, rangeWithin } from "./list-search";
import { ELEMENTS_A_TURN } from "./list-view";

/** LSET key index element */
function lset(context: CommandContext): void | NotReady {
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
function* linsert(context: CommandContext): Steps {
  const { args, reply } = context;
  const isAfter = args.isWord(2, "AFTER");
  if (!isAfter && !args.isWord(2, "BEFORE")) return reply.error(ERR_SYNTAX);
  const list = yield* loaded(() => openList(context));
  if (list === undefined) return;
  if (!list.exists) return reply.integer(0);
  if (list.length > ELEMENTS_A_TURN) yield "long";
  const [pivotAt] = yield* indexesOf(list, args.string(3), { limit: 1 });
  if (pivotAt === undefined) return reply.integer(-1);
  yield* loaded(() => list.insert(isAfter ? pivotAt + 1 : pivotAt, args.string(4)));
  list.save();
  notify(context, NotificationClass.list, "linsert", list.key);
  reply.integer(list.length);
}

/** LREM key count element: a negative count removes from the back, and 0 removes all. */
function* lrem(context: CommandContext): Steps {
  const { args, reply } = context;
  const count = args.bigInteger(2);
  if (count === undefined) return reply.error(ERR_NOT_INTEGER);
  const list = yield* loaded(() => openList(context));
  if (list === undefined) return;
  if (!list.exists) return reply.integer(0);
  if (list.length > ELEMENTS_A_TURN) yield "long";
  const limit = count === 0n ? Infinity : Math.abs(Number(count));
  const isReversed = count < 0n;
  const found = yield* indexesOf(list, args.string(3), { limit, isReversed });
  yield* list.removeEach(isReversed ? found : found.reverse(), new LookupPace(context.reader));
  if (found.length > 0) saveShortened(context, list, "lrem");
  reply.integer(found.length);
}

/** LTRIM key start stop */
function* ltrim(context: CommandContext): Steps {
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

const CHANGES = { keys: [1, 1, 1], categories: ["write", "list", "slow"], group: "list" } as const;

export const LIST_CHANGE_COMMANDS: readonly CommandSpec[] = [
  {
    name: "lset",
    arity: 4,
    ...CHANGES,
    flags: ["write", "denyoom"],
    keyAccess: ["RW", "update"],
    since: "1.0.0",
    function: { kind: "evaluated", run: lset },
  },
  {
    name: "linsert",
    arity: 5,
    ...CHANGES,
    flags: ["write", "denyoom"],
    keyAccess: ["RW", "insert"],
    since: "2.2.0",
    function: { kind: "evaluated", run: linsert },
  },
  {
    name: "lrem",
    arity: 4,
    ...CHANGES,
    flags: ["write"],
    keyAccess: ["RW", "delete"],
    since: "1.0.0",
    function: { kind: "evaluated", run: lrem },
  },
  {
    name: "ltrim",
    arity: 4,
    ...CHANGES,
    flags: ["write"],
    keyAccess: ["RW", "delete"],
    since: "1.0.0",
    function: { kind: "evaluated", run: ltrim },
  },
];
