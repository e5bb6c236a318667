// Shared by commands on single keys: the check of the type, and the statistics and events of lookups.
import type { ByteString } from "../../../base/index";
import { loaded, notReady } from "../../../kv/index";
import type { NotReady, Steps } from "../../../kv/index";
import type { ReplyWriter } from "../../../resp/index";
import type { ValueHeader } from "../../../storage/index";
import { ERR_WRONG_TYPE } from "../errors";
import type { DataContext } from "../table/data-context";
import { NotificationClass, notify } from "./key-events";
import { ITEMS_A_STEP } from "./many-arguments";
import type { StoredValue } from "./types/stored-value";

/** Counts a read of the key in argument `keyAt` as a hit or a miss, and publishes the event of a miss. */
export function countLookup(context: DataContext, found: boolean, keyAt = 1): void {
  countQuietLookup(context, found);
  if (!found && tellsMisses(context)) notifyMiss(context, context.args.string(keyAt));
}

/** Counts a hit or a miss for which Redis publishes no event. */
export function countQuietLookup({ server }: DataContext, found: boolean): void {
  if (found) server.statistics.keyspaceHitsTotal++;
  else server.statistics.keyspaceMissesTotal++;
}

/**
 * Whether the headers of the keys in arguments [from, to) are in memory. Asking for all of them first loads the missing
 * ones together, and keeps the events of expired keys in order.
 */
export function areHeadersReady(
  { args, reader }: DataContext,
  database: number,
  from: number,
  to: number,
): boolean {
  let isReady = true;
  for (let i = from; i < to; i++) if (!reader.isHeaderReady(database, args.string(i))) isReady = false;
  return isReady;
}

/** Loads the first of those headers: as many as a loop reads until `isPauseDue`. */
export function loadHeaders(
  context: DataContext,
  database: number,
  from: number,
  to: number,
): Steps<unknown> {
  return loaded(
    () => areHeadersReady(context, database, from, Math.min(to, from + ITEMS_A_STEP)) || notReady,
  );
}

/** The pause of that loop, before it goes on at `from`. Headers that were loaded earlier might have left the memory again. */
export function* pauseForHeaders(context: DataContext, database: number, from: number, to: number): Steps {
  yield "pause";
  yield* loadHeaders(context, database, from, to);
}

/** Whether clients have subscribed to events of missing keys. */
export function tellsMisses({ server }: DataContext): boolean {
  return (server.settings.keyspaceEvents & NotificationClass.keyMiss) !== 0;
}

export function notifyMiss(context: DataContext, key: ByteString): void {
  notify(context, NotificationClass.keyMiss, "keymiss", key);
}

/** Whether the key holds a value of another type. If so, replies with the error. */
export function isWrongType(context: DataContext, header: ValueHeader | null, type: number): boolean {
  if (header === null || header.type === type) return false;
  context.reply.error(ERR_WRONG_TYPE);
  return true;
}

/**
 * Finds the collection in argument 1 for a command that only reads. If there is none, replies by `absent`, and if the
 * value has another type, with the error. Then the result is undefined, and the command ends.
 */
export function lookUpCollection(
  context: DataContext,
  type: number,
  absent: (reply: ReplyWriter) => void,
): StoredValue | undefined | NotReady {
  const { args, connection, reader, reply } = context;
  const database = reader.database(connection.database);
  const key = args.string(1);
  const header = reader.header(database, key);
  if (header === notReady) return notReady;
  countLookup(context, header !== null);
  if (header === null) {
    absent(reply);
    return undefined;
  }
  return isWrongType(context, header, type) ? undefined : { database, key, header };
}
