// Shared by commands on single keys: the check of the type, and the statistics and events of lookups.
import type { ByteString } from "../../../base/primitives/index";
import { loaded, notReady } from "../../../database/kv/index";
import type { NotReady, Session, Steps } from "../../../database/kv/index";
import type { ReplyWriter } from "../../../formats/resp/index";
import type { ValueHeader } from "../../../storage/engine/index";
import { ERR_WRONG_TYPE } from "../errors";
import type { DataContext, DataFunction } from "../table/data-context";
import { NotificationClass, notify } from "./key-events";
import { ITEMS_A_STEP, isPauseDue } from "./many-arguments";
import type { StoredValue, ValuePlace } from "./types/stored-value";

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

/** The key in argument `keyAt`, whatever its type. The lookup is not counted. */
export function placeOfKey({ args, connection, reader }: DataContext, keyAt = 1): ValuePlace | NotReady {
  const database = reader.database(connection.database);
  const key = args.string(keyAt);
  const header = reader.header(database, key);
  return header === notReady ? notReady : { database, key, header };
}

/**
 * Finds the value in argument `keyAt` for a command that reads it, and counts the lookup. null if the key does not exist. Returns
 * undefined after replying that it holds another type.
 */
export function lookUp(
  context: DataContext,
  type: number,
  keyAt = 1,
): StoredValue | null | undefined | NotReady {
  const { args, connection, reader } = context;
  const database = reader.database(connection.database);
  const key = args.string(keyAt);
  const header = reader.header(database, key);
  if (header === notReady) return notReady;
  countLookup(context, header !== null, keyAt);
  if (isWrongType(context, header, type)) return undefined;
  return header === null ? null : { database, key, header };
}

/** The same for argument 1, but replies by `absent` if the key does not exist. The command ends if the result is undefined. */
export function lookUpOr(
  context: DataContext,
  type: number,
  absent: (reply: ReplyWriter) => void,
): StoredValue | undefined | NotReady {
  const value = lookUp(context, type);
  if (value === null) absent(context.reply);
  return value ?? undefined;
}

/** Like `lookUp`, for a command that writes. This is not counted, and the header is null if the key does not exist. */
export function placeToChange(
  context: DataContext,
  type: number,
  keyAt = 1,
): ValuePlace | undefined | NotReady {
  const { args, connection, session } = context;
  const database = session.database(connection.database);
  const key = args.string(keyAt);
  const header = session.header(database, key);
  if (header === notReady) return notReady;
  return isWrongType(context, header, type) ? undefined : { database, key, header };
}

/** The values in the arguments [from, to). A missing key is undefined. Returns undefined after replying that one has none of the types. */
export function* lookUpAll(
  context: DataContext,
  types: readonly number[],
  from: number,
  to: number,
): Steps<(StoredValue | undefined)[] | undefined> {
  const { args, connection, reader } = context;
  const database = reader.database(connection.database);
  yield* loadHeaders(context, database, from, to);
  const values: (StoredValue | undefined)[] = [];
  for (let i = from; i < to; i++) {
    const key = args.string(i);
    const header = yield* loaded(() => reader.header(database, key));
    countLookup(context, header !== null, i);
    if (header !== null && !types.includes(header.type)) return void context.reply.error(ERR_WRONG_TYPE);
    values.push(header === null ? undefined : { database, key, header });
    if (isPauseDue(i)) yield* pauseForHeaders(context, database, i + 1, to);
  }
  return values;
}

/** STRLEN, LLEN, SCARD, ZCARD and XLEN: the length is in the header. */
export function lengthCommand(type: number): DataFunction {
  return (context): void | NotReady => {
    const { args, connection, reader, reply } = context;
    const header = reader.header(reader.database(connection.database), args.string(1));
    if (header === notReady) return notReady;
    countLookup(context, header !== null);
    if (!isWrongType(context, header, type)) reply.integer(header === null ? 0 : header.length);
  };
}

type EditorClass<Editor> = new (
  session: Session,
  database: number,
  key: ByteString,
  header: ValueHeader | null,
) => Editor;

/** Opens an editor for argument `keyAt`. Returns undefined after replying that the key holds another type. */
export function opener<Editor>(type: number, Editor: EditorClass<Editor>) {
  return (context: DataContext, keyAt = 1): Editor | undefined | NotReady => {
    const { args, connection, session } = context;
    const database = session.database(connection.database);
    const key = args.string(keyAt);
    const header = session.header(database, key);
    if (header === notReady) return notReady;
    return isWrongType(context, header, type) ? undefined : new Editor(session, database, key, header);
  };
}
