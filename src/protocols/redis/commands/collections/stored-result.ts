// The end of commands such as SINTERSTORE, whose result replaces the value of a key.
import { fitsHeader, fitsResult } from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { staging } from "../../table/rows";
import type { BuiltValue, DataContext, DataEvaluation } from "../../table/data-context";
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
  if (context.keepResult !== undefined)
    return context.keepResult({ header: result, event: { eventClass, name: event } });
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

/** A command that ends with `storeResult` for the key in its first argument. Over several groups, a large result is built ahead. */
export function storingResult(run: (context: DataContext) => Steps): DataEvaluation {
  function* build(context: DataContext): Steps<BuiltValue | undefined> {
    const kept: BuiltValue[] = [];
    yield* run({ ...context, keepResult: (built) => void kept.push(built) });
    return kept[0];
  }
  function* overGroups(context: DataContext): Steps {
    const { args, connection, session } = context;
    connection.wantedValue = { logical: connection.database, keyAt: 1, build };
    const [database, key] = [session.database(connection.database), args.string(1)];
    const header = connection.stagedValue && (yield* loaded(() => session.header(database, key)));
    const built = connection.stagedValue?.take(session);
    if (header === undefined || built?.event === undefined) return yield* run(context);
    storeResult(context, { database, key, header }, built.header, built.event.eventClass, built.event.name);
  }
  return staging((context) => {
    const { spansGroups, transaction } = context.connection;
    return spansGroups && !transaction.isRunning ? overGroups(context) : run(context);
  });
}
