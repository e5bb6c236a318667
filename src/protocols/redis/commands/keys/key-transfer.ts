// RENAME, RENAMENX, COPY and MOVE give a value another key or database, with its time to live. value-copy.ts copies the
// elements. An old value at the target is replaced in O(1), or forbids the transfer.
import type { ByteString } from "../../../../base/primitives/index";
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Session } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import {
  ERR_COPY_IN_CLUSTER,
  ERR_DATABASE,
  ERR_MOVE_IN_CLUSTER,
  ERR_NO_SUCH_KEY,
  ERR_SAME_OBJECT,
  ERR_SYNTAX,
} from "../../errors";
import type { DataContext, DataFunction } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { countLookup } from "../lookup";
import { int32Of, isDatabase } from "../integer-arguments";
import { definitionOf } from "../types/value-types";
import { copyElements } from "./value-copy";
import type { KeyPlace } from "./value-copy";

interface Transfer {
  readonly from: KeyPlace;
  readonly source: ValueHeader;
  readonly to: KeyPlace;
  /** The old value at the target. */
  readonly replaced: ValueHeader | null;
  /** Updates the statistics, publishes the events and writes the reply. */
  readonly answer: (context: DataContext) => void;
  /** True for COPY. */
  readonly keepsSource: boolean;
}

/** Returns an error to reply with, or undefined if it has replied itself and nothing has to be transferred. */
type Plan = (context: DataContext) => Transfer | string | undefined | NotReady;

function placeOf(session: Session, logical: number, key: ByteString): KeyPlace {
  return { database: session.database(logical), logical, key };
}

/** The headers of both keys. Both are requested before the command waits, so that they load together. */
function headersOf(
  { session }: DataContext,
  from: KeyPlace,
  to: KeyPlace,
): { source: ValueHeader | null; target: ValueHeader | null } | NotReady {
  const source = session.header(from.database, from.key);
  const target = session.header(to.database, to.key);
  return source === notReady || target === notReady ? notReady : { source, target };
}

function renamePlan(replaces: boolean): Plan {
  return (context) => {
    const { args, reply, session } = context;
    const from = placeOf(session, context.connection.database, args.string(1));
    const to = placeOf(session, from.logical, args.string(2));
    const headers = headersOf(context, from, to);
    if (headers === notReady) return notReady;
    const { source, target } = headers;
    const answer = (): void => {
      notify(context, NotificationClass.generic, "rename_from", from.key);
      notify(context, NotificationClass.generic, "rename_to", to.key);
      if (replaces) reply.ok();
      else reply.integer(1);
    };
    const same = (): void => (replaces ? reply.ok() : reply.integer(0));
    if (source === null) reply.error(ERR_NO_SUCH_KEY);
    else if (from.key === to.key) same();
    else if (target !== null && !replaces) reply.integer(0);
    else return { from, source, to, replaced: target, answer, keepsSource: false };
    return undefined;
  };
}

/** The database that an argument names; undefined if it names none. */
export function databaseIn(args: Arguments, at: number): number | undefined {
  const logical = args.safeInteger(at);
  return logical !== undefined && isDatabase(logical) ? logical : undefined;
}

/** The database in the last option DB of a COPY. */
export function copiedTo(args: Arguments): number | undefined {
  for (let at = args.count - 2; at >= 3; at--) if (args.isWord(at, "DB")) return databaseIn(args, at + 1);
  return undefined;
}

/** COPY source destination [DB database] [REPLACE] */
const copyPlan: Plan = (context) => {
  const { args, reply, server, session, connection } = context;
  let logical = connection.database;
  let replaces = false;

  for (let i = 3; i < args.count; i++) {
    if (args.isWord(i, "REPLACE")) {
      replaces = true;
    } else if (args.isWord(i, "DB") && i + 1 < args.count) {
      const wanted = int32Of(args, ++i);
      if (typeof wanted === "string") return wanted;
      if (!isDatabase(wanted)) return ERR_DATABASE;
      if (server.settings.clusterMode && wanted !== 0) return ERR_COPY_IN_CLUSTER;
      logical = wanted;
    } else {
      return ERR_SYNTAX;
    }
  }
  const from = placeOf(session, connection.database, args.string(1));
  const to = placeOf(session, logical, args.string(2));
  if (logical === connection.database && from.key === to.key) return ERR_SAME_OBJECT;
  const headers = headersOf(context, from, to);
  if (headers === notReady) return notReady;
  const { source, target } = headers;
  if (source === null || (target !== null && !replaces)) {
    countLookup(context, source !== null);
    reply.integer(0);
    return undefined;
  }
  const answer = (): void => {
    countLookup(context, true);
    notify(context, NotificationClass.generic, "copy_to", to.key, logical);
    reply.integer(1);
  };
  return { from, source, to, replaced: target, answer, keepsSource: true };
};

const movePlan: Plan = (context) => {
  const { args, reply, server, session, connection } = context;
  const logical = int32Of(args, 2);

  if (server.settings.clusterMode) return ERR_MOVE_IN_CLUSTER;
  if (typeof logical === "string") return logical;
  if (!isDatabase(logical)) return ERR_DATABASE;
  if (logical === connection.database) return ERR_SAME_OBJECT;
  const key = args.string(1);
  const from = placeOf(session, connection.database, key);
  const to = placeOf(session, logical, key);
  const headers = headersOf(context, from, to);
  if (headers === notReady) return notReady;
  const { source, target } = headers;
  if (source === null || target !== null) {
    reply.integer(0);
    return undefined;
  }
  const answer = (): void => {
    notify(context, NotificationClass.generic, "move_from", key);
    notify(context, NotificationClass.generic, "move_to", key, logical);
    reply.integer(1);
  };
  return { from, source, to, replaced: null, answer, keepsSource: false };
};

/** Puts the header of the copy, deletes the old values, and replies. */
function publish(context: DataContext, transfer: Transfer, copy: ValueHeader): void {
  const { session } = context;
  const { from, source, to, replaced, answer, keepsSource } = transfer;
  // Remove the old value first, so that the copy counts as a new key.
  if (replaced !== null) session.removeHeader(to.database, to.key, replaced);
  session.putHeader(to.database, to.key, copy);
  if (!keepsSource) session.removeHeader(from.database, from.key, source);
  answer(context);
}

function transferOf(plan: Plan): DataFunction {
  return function* (context) {
    const transfer = yield* loaded(() => plan(context));
    if (transfer === undefined) return;
    if (typeof transfer === "string") return context.reply.error(transfer);
    const { from, source, to } = transfer;
    const header = yield* copyElements(context, from, source, to);
    yield* loaded(() => context.session.beforePut(to.database, to.key));
    const isRename = !transfer.keepsSource && from.key !== to.key;
    const renaming = isRename
      ? definitionOf(source).beforeRename?.(context, { ...from, header: source }, to.key)
      : undefined;
    const error = renaming && (yield* renaming);
    if (error !== undefined) return context.reply.error(error);
    publish(context, transfer, header);
  };
}

export const rename = transferOf(renamePlan(true));
export const renamenx = transferOf(renamePlan(false));
export const copy = transferOf(copyPlan);
export const move = transferOf(movePlan);
