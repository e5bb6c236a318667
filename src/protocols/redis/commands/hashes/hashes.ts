// Commands that read or write given fields of a hash. collections/named-elements.ts stores the fields.
//
// Their cost depends on the number of given fields, not on the size of the hash. Deleting the last field deletes the key.
import type { ByteString } from "../../../../base/primitives/index";
import { ELEMENT_MAX_BYTES, counted, loaded, notReady } from "../../../../database/kv/index";
import type { FieldEditor, LiveHash, NotReady, Steps } from "../../../../database/kv/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import { ValueType, hasFieldTimes } from "../../../../storage/engine/index";
import { ERR_TOO_LARGE, wrongArity } from "../../dispatch-errors";
import type { DataContext, DataFunction } from "../../table/data-context";
import { ELEMENTS_A_CHUNK, removeNamed, writeInChunks } from "../collections/chunked-write";
import { refusesNames } from "../collections/long-names";
import { MAX_LOADED_ROWS, contentOf, contentsOf } from "../collections/named-elements";
import { NotificationClass, notify } from "../key-events";
import { isWrongType, placeToChange } from "../lookup";
import { MAX_ARGUMENTS_AT_ONCE, wordsOf } from "../many-arguments";
import { STEP_BYTES } from "../pace";
import type { ValuePlace } from "../types/stored-value";
import { convertIfBusy } from "../collections/busy-values";
import { changeValue, editFields, lookUpHash, putValues, tellRemoval } from "./hash-access";
import { spliceField } from "./one-field";

type Done = (reply: ReplyWriter, added: number) => void;

/** Puts the pairs of field and value in the arguments. Then calls `done` with the number of new fields. */
function putFields(context: DataContext, command: string, done: Done): void | NotReady | Steps {
  const { args, connection, reply, session } = context;
  const spliced = spliceField(context, false);
  if (spliced !== undefined) return spliced === notReady ? notReady : done(reply, spliced);
  if (args.count % 2 !== 0) return reply.error(wrongArity(command));
  for (let i = 3; i < args.count; i += 2) {
    if (args.length(i) > ELEMENT_MAX_BYTES) return reply.error(ERR_TOO_LARGE);
  }
  const database = session.database(connection.database);
  const key = args.string(1);
  const header = session.header(database, key);
  if (header === notReady) return notReady;
  if (isWrongType(context, header, ValueType.hash) || refusesNames(context, 2, 2)) return;
  if (args.count - 2 > 2 * ELEMENTS_A_CHUNK) return putManyFields(context, database, key, done);
  const added = putRange(context, { database, key, header }, 2, args.count);
  if (added === notReady) return notReady;
  if (added === 0) convertIfBusy(context, { database, key, header }, args.count / 2 - 1);
  notify(context, NotificationClass.hash, "hset", key);
  done(context.reply, added);
}

function putManyFields(
  context: DataContext,
  database: number,
  key: ByteString,
  done: Done,
): void | NotReady | Steps {
  const put = (from: number, to: number): number | NotReady => {
    const header = context.session.header(database, key);
    return header === notReady ? notReady : putRange(context, { database, key, header }, from, to);
  };
  return writeInChunks(context, 2, put, (added) => {
    notify(context, NotificationClass.hash, "hset", key);
    done(context.reply, added);
  });
}

function putRange(
  { args, session }: DataContext,
  hash: ValuePlace,
  from: number,
  to: number,
): number | NotReady {
  const fields = [args.string(from)];
  const values = [args.string(from + 1)];
  for (let i = from + 2; i < to; i += 2) {
    fields.push(args.string(i));
    values.push(args.string(i + 1));
  }
  return putValues(session, hash, fields, values);
}

const replyWithAdded: Done = (reply, added) => reply.integer(added);
const replyWithOk: Done = (reply) => reply.ok();

export function hset(context: DataContext): void | NotReady | Steps {
  return putFields(context, "hset", replyWithAdded);
}

export function hmset(context: DataContext): void | NotReady | Steps {
  return putFields(context, "hmset", replyWithOk);
}

export function hsetnx(context: DataContext): void | NotReady {
  const { args, reply, session } = context;
  const spliced = spliceField(context, true);
  if (spliced !== undefined) return spliced === notReady ? notReady : reply.integer(spliced);
  const hash = placeToChange(context, ValueType.hash);
  if (hash === notReady) return notReady;
  if (hash === undefined || refusesNames(context, 2, 2)) return;
  const ifAbsent = (old: ByteString | null): ByteString | undefined =>
    old === null ? args.string(3) : undefined;
  const added = changeValue(session, hash, args.string(2), ifAbsent);
  if (added === notReady) return notReady;
  if (added === undefined) return reply.integer(0);
  notify(context, NotificationClass.hash, "hset", hash.key);
  reply.integer(1);
}

export function hget(context: DataContext): void | NotReady {
  const { args, reply } = context;
  const hash = lookUpHash(context, (to) => to.null());
  if (hash === notReady) return notReady;
  if (hash === undefined) return;
  const value = contentOf(hash.reader, hash, args.string(2));
  if (value === notReady) return notReady;
  if (value === null) reply.null();
  else reply.bulk(value);
}

export function hmget(context: DataContext): void | NotReady | Steps {
  const { args, reply } = context;
  const hash = lookUpHash(context, (to) => {
    to.array(args.count - 2);
    for (let i = 2; i < args.count; i++) to.null();
  });
  if (hash === notReady) return notReady;
  if (hash === undefined) return;
  if (args.count - 2 > MAX_ARGUMENTS_AT_ONCE) return valuesInParts(context, hash);
  const values = someValues(context, hash, 2, args.count);
  if (values === notReady) return notReady;
  if (values.length < args.count - 2) return valuesInParts(context, hash);
  reply.array(values.length);
  replyValues(context, values);
}

/** The first part is short, because the values may be long. */
const FIRST_PART_FIELDS = 8;

function* valuesInParts(context: DataContext, hash: LiveHash): Steps {
  const { args, reply } = context;
  yield "long";
  reply.array(args.count - 2);
  for (let from = 2, size = FIRST_PART_FIELDS; from < args.count;) {
    const to = Math.min(args.count, from + size);
    const values: Values = yield* loaded(() => someValues(context, hash, from, to));
    replyValues(context, values);
    from += values.length;
    size = Math.min(MAX_LOADED_ROWS, 2 * values.length);
    yield "pause";
  }
}

type Values = readonly (ByteString | null)[];

/** The values of the fields in the arguments [from, to). If they are large, only the first ones. */
function someValues({ args }: DataContext, hash: LiveHash, from: number, to: number): Values | NotReady {
  const fields = wordsOf(args, from, to);
  return contentsOf(hash.reader, hash, fields, STEP_BYTES);
}

function replyValues({ reply }: DataContext, values: Values): void {
  for (const value of values) {
    if (value === null) reply.null();
    else reply.bulk(value);
  }
}

/** HEXISTS and HSTRLEN: a number that describes a field, or 0 if there is none. */
export function measureField(measure: (value: ByteString) => number): DataFunction {
  return (context): void | NotReady => {
    const hash = lookUpHash(context, (to) => to.integer(0));
    if (hash === notReady || hash === undefined) return hash;
    const value = contentOf(hash.reader, hash, context.args.string(2));
    if (value === notReady) return notReady;
    context.reply.integer(value === null ? 0 : measure(value));
  };
}

export function hlen(context: DataContext): void | NotReady | Steps {
  const hash = lookUpHash(context, (to) => to.integer(0));
  if (hash === notReady) return notReady;
  if (hash === undefined) return;
  if (hash.isFiltered) return replyWithCount(context, hash);
  context.reply.integer(hash.header.length);
}

function* replyWithCount({ reply }: DataContext, hash: LiveHash): Steps {
  reply.integer((yield* counted(hash)).header.length);
}

export function hdel(context: DataContext): void | NotReady | Steps {
  const { args, connection, session } = context;
  const header = session.header(session.database(connection.database), args.string(1));
  if (header === notReady) return notReady;
  if (header !== null && hasFieldTimes(header)) return deleteFields(context);
  return removeNamed(context, ValueType.hash, NotificationClass.hash, "hdel");
}

/** HDEL for a hash whose fields have times. */
function* deleteFields(context: DataContext): Steps {
  const fields = { first: 2, count: context.args.count - 2, width: 1 };
  let removed = 0;
  const remove = (editor: FieldEditor, name: ByteString): boolean => {
    const exists = editor.get(name) !== undefined;
    editor.remove(name);
    return exists;
  };
  const exists = yield* editFields(context, fields, remove, (wasRemoved) => {
    removed += Number(wasRemoved);
  });
  if (removed > 0) tellRemoval(context, exists);
  context.reply.integer(removed);
}
