// The end of commands such as SINTERSTORE, whose result replaces the value of a key.
import type { ValueHeader } from "../../../../storage/index";
import type { DataContext } from "../../table/data-context";
import type { ValuePlace } from "../types/stored-value";
import { NotificationClass, notify } from "../key-events";

/** Replaces a value by the result of a command, and replies with its length. An empty result deletes the key. */
export function storeResult(
  context: DataContext,
  { database, key, header }: ValuePlace,
  result: Omit<ValueHeader, "expiryMs">,
  eventClass: number,
  event: string,
): void {
  const { reply, session } = context;
  if (result.length > 0) {
    if (header !== null) session.abandonElements(database, key, header);
    session.putHeader(database, key, { ...result, expiryMs: 0 });
    notify(context, eventClass, event, key);
  } else if (header !== null) {
    session.removeHeader(database, key, header);
    notify(context, NotificationClass.generic, "del", key);
  }
  reply.integer(result.length);
}
