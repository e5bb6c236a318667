// GETDEL and GETEX: reads that also delete a string, or change its time to live.
import { loaded } from "../../../../kv/index";
import type { Steps } from "../../../../kv/index";
import { ValueType, changedHeader } from "../../../../storage/index";
import { ERR_SYNTAX } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { countLookup, isWrongType } from "../lookup";
import { expiryOf, stringOptionsOf } from "./string-options";
import { get, replyWithOld } from "./strings";

export function* getdel(context: DataContext): Steps {
  const { args, connection, reply, session } = context;
  const database = session.database(connection.database);
  const key = args.string(1);
  const header = yield* loaded(() => session.header(database, key));
  countLookup(context, header !== null);
  if (header === null) return reply.null();
  if (isWrongType(context, header, ValueType.string)) return;
  yield* replyWithOld(session, reply, { database, key, header });
  session.removeHeader(database, key, header);
  notify(context, NotificationClass.generic, "del", key);
}

export function* getex(context: DataContext): Steps {
  const { args, connection, reply, session } = context;
  // Without options it changes nothing.
  if (args.count === 2) return yield* get(context);
  const options = stringOptionsOf(args, 2, "getex");
  if (options === undefined) return reply.error(ERR_SYNTAX);
  const database = session.database(connection.database);
  const key = args.string(1);
  const header = yield* loaded(() => session.header(database, key));
  countLookup(context, header !== null);
  if (header === null) return reply.null();
  if (isWrongType(context, header, ValueType.string)) return;
  const expiryMs = expiryOf(context, options, "getex");
  if (typeof expiryMs === "string") return reply.error(expiryMs);
  yield* replyWithOld(session, reply, { database, key, header });
  const hasTime = options.timeAt > 0;
  if (hasTime && expiryMs <= session.nowMs) {
    session.removeHeader(database, key, header);
    notify(context, NotificationClass.generic, "del", key);
  } else if (hasTime || expiryMs !== header.expiryMs) {
    session.putHeader(database, key, changedHeader(header, { expiryMs }));
    notify(context, NotificationClass.generic, hasTime ? "expire" : "persist", key);
  }
}
