// MSET, MSETNX and MSETEX set the strings at several keys. These become visible together.
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import { changedHeader, keyExpiryOf } from "../../../../storage/engine/index";
import { wrongArity } from "../../dispatch-errors";
import { ERR_PAIRS_TOO_FEW, ERR_PAIR_COUNT, ERR_SYNTAX } from "../../errors";
import { positionsAt } from "../../table/command-keys";
import type { DataContext } from "../../table/data-context";
import { Access, NO_KEYS } from "../../table/rows";
import type { Keys } from "../../table/rows";
import { tellsEvents } from "../key-events";
import { Pace } from "../pace";
import { putShortArgument, stageLongValues } from "./long-strings";
import { expiryOf, stringOptionsOf } from "./string-options";
import { KEYS_AT_ONCE, PAIR_BYTES, tellSet } from "./strings";

/** The arguments [from, to). Keys and values alternate. */
interface Pairs {
  readonly from: number;
  readonly to: number;
}

const MAX_PAIRS = 2 ** 31 - 1;
const PAIRS_A_TURN = 1024;

export function* mset(context: DataContext): Steps {
  const { args, reply } = context;
  if (args.count % 2 === 0) return reply.error(wrongArity("mset"));
  yield* putPairs(context, { from: 1, to: args.count }, 0);
  reply.ok();
}

export function* msetnx(context: DataContext): Steps {
  const { args, reply } = context;
  if (args.count % 2 === 0) return reply.error(wrongArity("msetnx"));
  const pairs = { from: 1, to: args.count };
  if (!(yield* areAll(context, pairs, false))) return reply.integer(0);
  yield* putPairs(context, pairs, 0);
  reply.integer(1);
}

/** MSETEX count key value [key value …] [NX | XX] [EX seconds | PX ms | EXAT time | PXAT time | KEEPTTL] */
export function* msetex(context: DataContext): Steps {
  const { args, reply } = context;
  const count = args.safeInteger(1) ?? 0;
  if (count < 1 || count > MAX_PAIRS) return reply.error(ERR_PAIR_COUNT);
  const pairs = { from: 2, to: 2 + 2 * count };
  if (pairs.to > args.count) return reply.error(ERR_PAIRS_TOO_FEW);
  const options = stringOptionsOf(args, pairs.to, "msetex");
  if (options === undefined) return reply.error(ERR_SYNTAX);
  const expiryMs = expiryOf(context, options, "msetex");
  if (typeof expiryMs === "string") return reply.error(expiryMs);
  const { onlyIfAbsent, onlyIfPresent, keepsExpiry } = options;
  if ((onlyIfAbsent || onlyIfPresent) && !(yield* areAll(context, pairs, onlyIfPresent)))
    return reply.integer(0);
  yield* putPairs(context, pairs, keepsExpiry ? "kept" : expiryMs);
  reply.integer(1);
}

/** Whether all keys are present, or all absent. */
function* areAll({ args, connection, session }: DataContext, pairs: Pairs, present: boolean): Steps<boolean> {
  const database = session.database(connection.database);
  const arePart = (from: number, to: number): boolean | NotReady => {
    let isReady = true;
    for (let i = from; i < to; i += 2) {
      const header = session.header(database, args.string(i));
      if (header === notReady) isReady = false;
      else if ((header !== null) !== present) return false;
    }
    return isReady || notReady;
  };
  for (let from = pairs.from; from < pairs.to; from += 2 * KEYS_AT_ONCE) {
    const to = Math.min(pairs.to, from + 2 * KEYS_AT_ONCE);
    if (!(yield* loaded(() => arePart(from, to)))) return false;
    if (to < pairs.to) yield "pause";
  }
  return true;
}

/** Long values are staged first. Then all keys are put, so that they become visible together. */
function* putPairs(context: DataContext, pairs: Pairs, expiry: number | "kept"): Steps {
  const { args, connection, session } = context;
  const database = session.database(connection.database);
  const longValues = yield* stageLongValues(session, database, args, pairs);
  const looks = expiry === "kept" || session.hasLocks || tellsEvents(context);
  const pace = new Pace();
  for (let i = pairs.from; i < pairs.to; i += 2) {
    if (looks && (i - pairs.from) % (2 * PAIRS_A_TURN) === 0) {
      const part = { from: i, to: Math.min(pairs.to, i + 2 * PAIRS_A_TURN) };
      yield* loaded(() => areReadyForPut(context, database, part, expiry === "kept") || notReady);
    }
    let expiryMs = expiry;
    if (expiryMs === "kept") {
      const old = yield* loaded(() => session.header(database, args.string(i)));
      expiryMs = old === null ? 0 : keyExpiryOf(old);
    }
    // For each key, events about the old value precede events about the new one.
    if (looks) yield* loaded(() => session.beforePut(database, args.string(i)));
    const header = longValues.get(i);
    if (header === undefined) putShortArgument(session, database, args, i, i + 1, expiryMs);
    else session.putHeader(database, args.string(i), changedHeader(header, { expiryMs }));
    tellSet(context, i, expiry !== "kept" && expiry !== 0);
    const isLast = i + 2 === pairs.to;
    if (pace.isSpent(header === undefined ? args.length(i + 1) + PAIR_BYTES : PAIR_BYTES) && !isLast)
      yield "pause";
  }
}

/** Asks for all headers, so that they are loaded together. */
function areReadyForPut(
  { args, session }: DataContext,
  database: number,
  { from, to }: Pairs,
  readsOld: boolean,
): boolean {
  let isReady = true;
  for (let i = from; i < to; i += 2) {
    const key = args.string(i);
    if (!session.isReadyForPut(database, key) || (readsOld && !session.isHeaderReady(database, key)))
      isReady = false;
  }
  return isReady;
}

const PAIR_PLACES = { countAt: 1, step: 2 } as const;

export const COUNTED_PAIRS: Keys = {
  ...NO_KEYS,
  findKeys: (args, nameAt) => positionsAt(PAIR_PLACES, args, nameAt),
  keySpecifications: [{ keys: PAIR_PLACES, access: Access.overwrite }],
};
