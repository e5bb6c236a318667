// Commands that read or write given fields of a hash. collections/named-elements.ts stores the fields.
//
// Their cost depends on the number of given fields, not on the size of the hash. Deleting the last field deletes the key.
import type { ByteString } from "../../../../base/index";
import { ELEMENT_MAX_BYTES, notReady } from "../../../../kv/index";
import type { NotReady, Steps } from "../../../../kv/index";
import { ValueType } from "../../../../storage/index";
import { ERR_TOO_LARGE, wrongArity } from "../../dispatch-errors";
import type { CommandContext, CommandSpec } from "../../table/context";
import { removeNamed, writeInChunks } from "../collections/chunked-write";
import { headerToChange } from "../collections/held-length";
import { refusesNames } from "../collections/long-names";
import { contentOf, contentsOf, putElements } from "../collections/named-elements";
import { NotificationClass, notify } from "../key-events";
import { isWrongType, lookUpCollection } from "../lookup";
import { eachPart } from "../many-arguments";

/** Puts the pairs of field and value in the arguments. Then calls `done` with the number of new fields. */
function putFields(
  context: CommandContext,
  command: string,
  done: (added: number) => void,
): void | NotReady | Steps {
  const { args, connection, reply, session } = context;
  if (args.count % 2 !== 0) return reply.error(wrongArity(command));
  for (let i = 3; i < args.count; i += 2) {
    if (args.length(i) > ELEMENT_MAX_BYTES) return reply.error(ERR_TOO_LARGE);
  }
  const database = session.database(connection.database);
  const key = args.string(1);
  const header = headerToChange(session, database, key);
  if (header === notReady) return notReady;
  if (isWrongType(context, header, ValueType.hash) || refusesNames(context, 2, 2)) return;
  const put = (from: number, to: number): number | NotReady => {
    const present = from === 2 ? header : context.session.header(database, key);
    if (present === notReady) return notReady;
    const fields: ByteString[] = [];
    const values: ByteString[] = [];
    for (let i = from; i < to; i += 2) {
      fields.push(args.string(i));
      values.push(args.string(i + 1));
    }
    const hash = { database, key, header: present };
    return putElements(context.session, ValueType.hash, hash, fields, values);
  };
  return writeInChunks(context, 2, put, (added) => {
    notify(context, NotificationClass.hash, "hset", key);
    done(added);
  });
}

function hset(context: CommandContext): void | NotReady | Steps {
  return putFields(context, "hset", (added) => context.reply.integer(added));
}

function hmset(context: CommandContext): void | NotReady | Steps {
  return putFields(context, "hmset", () => context.reply.ok());
}

function hsetnx(context: CommandContext): void | NotReady {
  const { args, connection, reply, session } = context;
  const database = session.database(connection.database);
  const key = args.string(1);
  const header = session.header(database, key);
  if (header === notReady) return notReady;
  if (isWrongType(context, header, ValueType.hash) || refusesNames(context, 2, 2)) return;
  const field = args.string(2);
  const old = header === null ? null : contentOf(session, { database, key, header }, field);
  if (old === notReady) return notReady;
  if (old !== null) return reply.integer(0);
  const added = putElements(session, ValueType.hash, { database, key, header }, [field], [args.string(3)]);
  if (added === notReady) return notReady;
  notify(context, NotificationClass.hash, "hset", key);
  reply.integer(1);
}

function hget(context: CommandContext): void | NotReady {
  const { args, reader, reply } = context;
  const hash = lookUpCollection(context, ValueType.hash, (to) => to.null());
  if (hash === notReady) return notReady;
  if (hash === undefined) return;
  const value = contentOf(reader, hash, args.string(2));
  if (value === notReady) return notReady;
  if (value === null) reply.null();
  else reply.bulk(value);
}

function hmget(context: CommandContext): void | NotReady | Steps {
  const { args, reader, reply } = context;
  const hash = lookUpCollection(context, ValueType.hash, (to) => {
    to.array(args.count - 2);
    for (let i = 2; i < args.count; i++) to.null();
  });
  if (hash === notReady) return notReady;
  if (hash === undefined) return;
  return eachPart(context, 2, (from, to): void | NotReady => {
    const fields = Array.from({ length: to - from }, (_, i) => args.string(from + i));
    const values = contentsOf(reader, hash, fields);
    if (values === notReady) return notReady;
    if (from === 2) reply.array(args.count - 2);
    for (const value of values) {
      if (value === null) reply.null();
      else reply.bulk(value);
    }
  });
}

function hexists(context: CommandContext): void | NotReady {
  const { args, reader, reply } = context;
  const hash = lookUpCollection(context, ValueType.hash, (to) => to.integer(0));
  if (hash === notReady) return notReady;
  if (hash === undefined) return;
  const value = contentOf(reader, hash, args.string(2));
  if (value === notReady) return notReady;
  reply.integer(value === null ? 0 : 1);
}

function hstrlen(context: CommandContext): void | NotReady {
  const { args, reader, reply } = context;
  const hash = lookUpCollection(context, ValueType.hash, (to) => to.integer(0));
  if (hash === notReady) return notReady;
  if (hash === undefined) return;
  const value = contentOf(reader, hash, args.string(2));
  if (value === notReady) return notReady;
  reply.integer(value === null ? 0 : value.length);
}

function hlen(context: CommandContext): void | NotReady {
  const hash = lookUpCollection(context, ValueType.hash, (to) => to.integer(0));
  if (hash === notReady) return notReady;
  if (hash !== undefined) context.reply.integer(hash.header.length);
}

function hdel(context: CommandContext): void | NotReady | Steps {
  return removeNamed(context, ValueType.hash, NotificationClass.hash, "hdel");
}

export const HASH_COMMANDS: readonly CommandSpec[] = [
  {
    name: "hset",
    arity: -4,
    flags: ["write", "denyoom", "fast"],
    keys: [1, 1, 1],
    keyAccess: ["RW", "update"],
    categories: ["write", "hash", "fast"],
    since: "2.0.0",
    group: "hash",
    function: { kind: "evaluated", mayChangeHeld: () => true, run: hset },
  },
  {
    name: "hmset",
    arity: -4,
    flags: ["write", "denyoom", "fast"],
    keys: [1, 1, 1],
    keyAccess: ["RW", "update"],
    categories: ["write", "hash", "fast"],
    since: "2.0.0",
    group: "hash",
    function: { kind: "evaluated", run: hmset },
  },
  {
    name: "hsetnx",
    arity: 4,
    flags: ["write", "denyoom", "fast"],
    keys: [1, 1, 1],
    keyAccess: ["RW", "insert"],
    categories: ["write", "hash", "fast"],
    since: "2.0.0",
    group: "hash",
    function: { kind: "evaluated", run: hsetnx },
  },
  {
    name: "hget",
    arity: 3,
    flags: ["readonly", "fast"],
    keys: [1, 1, 1],
    keyAccess: ["RO", "access"],
    categories: ["read", "hash", "fast"],
    since: "2.0.0",
    group: "hash",
    function: { kind: "evaluated", run: hget },
  },
  {
    name: "hmget",
    arity: -3,
    flags: ["readonly", "fast"],
    keys: [1, 1, 1],
    keyAccess: ["RO", "access"],
    categories: ["read", "hash", "fast"],
    since: "2.0.0",
    group: "hash",
    function: { kind: "evaluated", run: hmget },
  },
  {
    name: "hexists",
    arity: 3,
    flags: ["readonly", "fast"],
    keys: [1, 1, 1],
    keyAccess: ["RO"],
    categories: ["read", "hash", "fast"],
    since: "2.0.0",
    group: "hash",
    function: { kind: "evaluated", run: hexists },
  },
  {
    name: "hstrlen",
    arity: 3,
    flags: ["readonly", "fast"],
    keys: [1, 1, 1],
    keyAccess: ["RO"],
    categories: ["read", "hash", "fast"],
    since: "3.2.0",
    group: "hash",
    function: { kind: "evaluated", run: hstrlen },
  },
  {
    name: "hlen",
    arity: 2,
    flags: ["readonly", "fast"],
    keys: [1, 1, 1],
    keyAccess: ["RO"],
    categories: ["read", "hash", "fast"],
    since: "2.0.0",
    group: "hash",
    function: { kind: "evaluated", run: hlen },
  },
  {
    name: "hdel",
    arity: -3,
    flags: ["write", "fast"],
    keys: [1, 1, 1],
    keyAccess: ["RW", "delete"],
    categories: ["write", "hash", "fast"],
    since: "2.0.0",
    group: "hash",
    function: { kind: "evaluated", run: hdel },
  },
];
