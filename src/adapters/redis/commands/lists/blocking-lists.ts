// BLPOP, BRPOP, BLMPOP, BLMOVE and BRPOPLPUSH: like their namesakes without B, but they wait if there is no element.
import { loaded, notReady } from "../../../../kv/index";
import type { NotReady, Steps } from "../../../../kv/index";
import { ValueType } from "../../../../storage/index";
import { ERR_SYNTAX } from "../../errors";
import type { CommandContext, CommandFunction, CommandSpec } from "../../table/context";
import { awaitData, isPassedOver, timeoutOf } from "../blocking";
import { isPauseDue } from "../many-arguments";
import { openList, saveShortened } from "./list-editor";
import { POP_EVENT, listEndOf } from "./list-end";
import type { ListEnd } from "./list-end";
import { MOVES, moveElement, multiPopOf, nothingFound, popSeveral } from "./list-moves";

/** BLPOP key [key …] timeout */
function popFirst(end: ListEnd): CommandFunction {
  return {
    kind: "evaluated",
    *run(context): Steps {
      const { args, reply } = context;
      const keysEnd = args.count - 1;
      const timeoutMs = timeoutOf(args, keysEnd);
      if (typeof timeoutMs === "string") return reply.error(timeoutMs);
      for (let at = 1; at < keysEnd; at++) {
        if (isPassedOver(context, at)) continue;
        if (isPauseDue(at)) yield "pause";
        const list = yield* loaded(() => openList(context, at));
        if (list === undefined) return;
        if (!list.exists) continue;
        const element = yield* loaded(() => list.pop(end));
        reply.array(2);
        reply.bulk(list.key);
        reply.bulk(element);
        return saveShortened(context, list, POP_EVENT[end]);
      }
      awaitLists(context, 1, keysEnd, timeoutMs);
    },
  };
}

/** BLMPOP timeout numkeys key [key …] LEFT | RIGHT [COUNT count] */
function* blmpop(context: CommandContext): Steps {
  const { args, reply } = context;
  const pop = multiPopOf(args, 2);
  if (typeof pop === "string") return reply.error(pop);
  const timeoutMs = timeoutOf(args, 1);
  if (typeof timeoutMs === "string") return reply.error(timeoutMs);
  if ((yield* popSeveral(context, pop)) === nothingFound) {
    awaitLists(context, pop.firstKey, pop.keysEnd, timeoutMs);
  }
}

/** BLMOVE source destination LEFT | RIGHT LEFT | RIGHT timeout */
function blmove(context: CommandContext): void | NotReady {
  const { args, reply } = context;
  const from = listEndOf(args, 3);
  const to = listEndOf(args, 4);
  if (from === undefined || to === undefined) return reply.error(ERR_SYNTAX);
  return move(context, from, to, 5);
}

/** BRPOPLPUSH source destination timeout */
function brpoplpush(context: CommandContext): void | NotReady {
  return move(context, "right", "left", 3);
}

function move(context: CommandContext, from: ListEnd, to: ListEnd, timeoutAt: number): void | NotReady {
  const { args, reply } = context;
  const timeoutMs = timeoutOf(args, timeoutAt);
  if (typeof timeoutMs === "string") return reply.error(timeoutMs);
  const outcome = moveElement(context, from, to);
  if (outcome === notReady) return notReady;
  if (outcome !== nothingFound) return;
  if (!awaitData(context, { type: ValueType.list, keys: [args.string(1)], timeoutMs })) reply.null();
}

function awaitLists(context: CommandContext, from: number, to: number, timeoutMs: number): void {
  const keys = Array.from({ length: to - from }, (_, i) => context.args.string(from + i));
  if (!awaitData(context, { type: ValueType.list, keys, timeoutMs })) context.reply.nullArray();
}

const BLOCKS = { categories: ["write", "list", "slow", "blocking"], group: "list" } as const;
const POPS = {
  ...BLOCKS,
  arity: -3,
  flags: ["write", "noscript", "blocking"],
  keys: [1, -2, 1],
  keyAccess: ["RW", "access", "delete"],
  since: "2.0.0",
} as const;
const BLOCKING_MOVE = { ...MOVES, ...BLOCKS, flags: ["write", "denyoom", "noscript", "blocking"] } as const;

export const BLOCKING_LIST_COMMANDS: readonly CommandSpec[] = [
  { name: "blpop", ...POPS, function: popFirst("left") },
  { name: "brpop", ...POPS, function: popFirst("right") },
  {
    name: "blmpop",
    ...BLOCKS,
    arity: -5,
    flags: ["write", "blocking", "movablekeys"],
    keys: [0, 0, 0],
    keyCountAt: 2,
    keyAccess: ["RW", "access", "delete"],
    since: "7.0.0",
    function: { kind: "evaluated", run: blmpop },
  },
  {
    name: "blmove",
    ...BLOCKING_MOVE,
    arity: 6,
    since: "6.2.0",
    function: { kind: "evaluated", run: blmove },
  },
  {
    name: "brpoplpush",
    ...BLOCKING_MOVE,
    arity: 4,
    since: "2.2.0",
    function: { kind: "evaluated", run: brpoplpush },
  },
];
