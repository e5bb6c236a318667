// The end of commands such as SINTERSTORE, whose result replaces the value of a key.
import { fitsHeader, fitsResult } from "../../../../storage/index";
import type { ValueHeader } from "../../../../storage/index";
import type { DataContext } from "../../table/data-context";
import type { ValuePlace } from "../types/stored-value";
import { NotificationClass, notify } from "../key-events";

/** Says whether a result stays packed. Under a size limit, its first change must not make it several times as large. */
export function resultLimit({ server }: DataContext): typeof fitsResult {
  return server.settings.maxDataBytes === 0 ? fitsResult : fitsHeader;
}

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
