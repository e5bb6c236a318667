// GETDEL and GETEX: reads that also delete a string, or change its time to live.
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { ValueType } from "../../../../storage/engine/index";
import { ERR_SYNTAX } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { lookUpOr } from "../lookup";
import { putExpiry } from "./string-edits";
import { expiryOf, stringOptionsOf } from "./string-options";
import { get, replyWithOld } from "./strings";

export function* getdel(context: DataContext): Steps {
  const { reply, session } = context;
  const string = yield* loaded(() => lookUpOr(context, ValueType.string, (to) => to.null()));
  if (string === undefined) return;
  const { database, key, header } = string;
  yield* replyWithOld(session, reply, string);
  session.removeHeader(database, key, header);
  notify(context, NotificationClass.generic, "del", key);
}

export function* getex(context: DataContext): Steps {
  const { args, reply, session } = context;
  // Without options it changes nothing.
  if (args.count === 2) return yield* get(context);
  const options = stringOptionsOf(args, 2, "getex");
  if (options === undefined) return reply.error(ERR_SYNTAX);
  const string = yield* loaded(() => lookUpOr(context, ValueType.string, (to) => to.null()));
  if (string === undefined) return;
  const { database, key, header } = string;
  const expiryMs = expiryOf(context, options, "getex");
  if (typeof expiryMs === "string") return reply.error(expiryMs);
  yield* replyWithOld(session, reply, string);
  const hasTime = options.timeAt > 0;
  if (hasTime && expiryMs <= session.nowMs) {
    session.removeHeader(database, key, header);
    notify(context, NotificationClass.generic, "del", key);
  } else if (hasTime || expiryMs !== header.expiryMs) {
    yield* loaded(() => putExpiry(context, string, expiryMs));
    notify(context, NotificationClass.generic, hasTime ? "expire" : "persist", key);
  }
}
