// Commands that read or write given members of a set. collections/named-elements.ts stores the members.
//
// Their cost depends on the number of given members, not on the size of the set. Removing the last member deletes the key.
import type { ByteString } from "../../../../base/primitives/index";
import { notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import { ValueType } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { removeNamed, writeInChunks } from "../collections/chunked-write";
import { refusesNames } from "../collections/long-names";
import { contentOf, contentsOf, putElements, removePresent } from "../collections/named-elements";
import { NotificationClass, notify } from "../key-events";
import { isWrongType, lookUpOr } from "../lookup";
import { eachPart, wordsOf } from "../many-arguments";
import type { ValuePlace } from "../types/stored-value";

/** Adds members to a set, and returns the number of new ones. `header` is null for a new set. */
function addMembers(
  { connection, server, session }: DataContext,
  { database, key, header }: ValuePlace,
  members: readonly ByteString[],
): number | NotReady {
  const length = header === null ? 0 : header.length;
  const added = putElements(session, ValueType.set, { database, key, header }, members);
  if (added !== notReady && added > 0 && header !== null && !server.randomPools.isEmpty) {
    const pooled = { database, key, header };
    if (added === members.length)
      server.randomPools.added(pooled, members, length + added, connection.random);
    else server.randomPools.drop(pooled);
  }
  return added;
}

export function sadd(context: DataContext): void | NotReady | Steps {
  const { args, connection, reply, session } = context;
  const database = session.database(connection.database);
  const key = args.string(1);
  const header = session.header(database, key);
  if (header === notReady) return notReady;
  if (isWrongType(context, header, ValueType.set) || refusesNames(context, 2, 1)) return;
  const add = (from: number, to: number): number | NotReady => {
    const present = from === 2 ? header : context.session.header(database, key);
    if (present === notReady) return notReady;
    return addMembers(context, { database, key, header: present }, wordsOf(args, from, to));
  };
  return writeInChunks(context, 1, add, (added) => {
    if (added > 0) notify(context, NotificationClass.set, "sadd", key);
    reply.integer(added);
  });
}

export function srem(context: DataContext): void | NotReady | Steps {
  return removeNamed(context, ValueType.set, NotificationClass.set, "srem");
}

/** SMOVE source destination member */
export function smove(context: DataContext): void | NotReady {
  const { args, connection, reply, session } = context;
  const database = session.database(connection.database);
  const [from, to, member] = [args.string(1), args.string(2), args.string(3)];
  const source = session.header(database, from);
  const target = session.header(database, to);
  if (source === notReady || target === notReady) return notReady;
  if (source === null) return reply.integer(0);
  if (isWrongType(context, source, ValueType.set) || isWrongType(context, target, ValueType.set)) return;
  const set = { database, key: from, header: source };
  const content = contentOf(session, set, member);
  if (content === notReady) return notReady;
  if (content === null || from === to) return reply.integer(content === null ? 0 : 1);

  const isLast = source.length === 1;
  const added = addMembers(context, { database, key: to, header: target }, [member]);
  if (added === notReady) return notReady;
  removePresent(session, set, new Set([member]));
  notify(context, NotificationClass.set, "srem", from);
  if (isLast) notify(context, NotificationClass.generic, "del", from);
  if (added > 0) notify(context, NotificationClass.set, "sadd", to);
  reply.integer(1);
}

export function sismember(context: DataContext): void | NotReady {
  const { args, reader, reply } = context;
  const set = lookUpOr(context, ValueType.set, (to) => to.integer(0));
  if (set === notReady) return notReady;
  if (set === undefined) return;
  const content = contentOf(reader, set, args.string(2));
  if (content === notReady) return notReady;
  reply.integer(content === null ? 0 : 1);
}

export function smismember(context: DataContext): void | NotReady | Steps {
  const { args, reader, reply } = context;
  const set = lookUpOr(context, ValueType.set, (to) => {
    to.array(args.count - 2);
    for (let i = 2; i < args.count; i++) to.integer(0);
  });
  if (set === notReady) return notReady;
  if (set === undefined) return;
  return eachPart(context, 2, (from, to): void | NotReady => {
    const contents = contentsOf(reader, set, wordsOf(args, from, to));
    if (contents === notReady) return notReady;
    if (from === 2) reply.array(args.count - 2);
    for (const content of contents) reply.integer(content === null ? 0 : 1);
  });
}
