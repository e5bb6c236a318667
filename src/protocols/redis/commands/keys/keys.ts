// DEL, UNLINK, EXISTS, TOUCH and TYPE. Deleting is O(1) for every type: only the header is deleted, and the sweeper
// reclaims the elements.
import { notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import type { DataContext, DataFunction } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { areHeadersReady, countLookup, notifyMiss, tellsMisses } from "../lookup";
import { eachPart } from "../many-arguments";
import { typeName } from "../types/value-types";

export function del(context: DataContext): void | NotReady | Steps {
  const { args, reply, session } = context;
  const database = session.database(context.connection.database);
  let deleted = 0;
  const deletePart = (from: number, to: number): void | NotReady => {
    if (to - from > 1 && !areHeadersReady(context, database, from, to)) return notReady;
    for (let i = from; i < to; i++) {
      const key = args.string(i);
      const header = session.header(database, key);
      if (header === notReady) return notReady;
      if (header === null) continue;
      session.removeHeader(database, key, header);
      notify(context, NotificationClass.generic, "del", key);
      deleted++;
    }
  };
  return eachPart(context, 1, deletePart, () => reply.integer(deleted));
}

/** For commands that only inspect a key. As in Redis, that is no use of it. */
export function withoutUse(run: DataFunction): DataFunction {
  return (context) => {
    const { session } = context;
    session.uses.areCounted = false;
    const outcome = run(context);
    session.uses.areCounted = true;
    return outcome;
  };
}

/** EXISTS and TOUCH. */
export function exists(context: DataContext): void | NotReady | Steps {
  const { args, reader, reply } = context;
  const database = reader.database(context.connection.database);
  let found = 0;
  const countPart = (from: number, to: number): void | NotReady => {
    if (to - from > 1 && !areHeadersReady(context, database, from, to)) return notReady;
    let here = 0;
    for (let i = from; i < to; i++) {
      const header = reader.header(database, args.string(i));
      if (header === notReady) return notReady;
      if (header !== null) here++;
      else if (tellsMisses(context)) notifyMiss(context, args.string(i));
    }
    found += here;
  };
  return eachPart(context, 1, countPart, () => {
    const { statistics } = context.server;
    statistics.keyspaceHitsTotal += found;
    statistics.keyspaceMissesTotal += args.count - 1 - found;
    reply.integer(found);
  });
}

export function type(context: DataContext): void | NotReady {
  const { args, reader, reply } = context;
  const header = reader.header(reader.database(context.connection.database), args.string(1));
  if (header === notReady) return notReady;
  countLookup(context, header !== null);
  reply.simple(header === null ? "none" : typeName(header.type));
}
