// How commands reach the fields of a hash. One without expiring fields goes the short way, through collections/named-elements.ts.
// kv/hash-fields/ handles the others.
import type { ByteString } from "../../../../base/primitives/index";
import { FieldEditor, counted, liveHashOf, loaded, notReady } from "../../../../database/kv/index";
import type { LiveHash, NotReady, Session, Steps } from "../../../../database/kv/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import { ValueType, hasFieldTimes } from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { contentOf, putElements } from "../collections/named-elements";
import { NotificationClass, notify } from "../key-events";
import { countLookup, isWrongType, placeToChange } from "../lookup";
import type { ValuePlace } from "../types/stored-value";
import type { FieldList } from "./field-arguments";

/** Commands on more fields than this take several turns. */
const FIELDS_A_PART = 250;

type Absent = (reply: ReplyWriter) => void;

/** Like `lookUpOr`. Read the fields through the reader of the result. */
export function lookUpHash(context: DataContext, absent: Absent): LiveHash | undefined | NotReady {
  const { args, connection, reader, reply } = context;
  const database = reader.database(connection.database);
  const key = args.string(1);
  const header = reader.header(database, key);
  if (header === notReady) return notReady;
  const hash = header === null ? undefined : liveHashOf(reader, { database, key, header });
  if (hash === notReady) return notReady;
  countLookup(context, header !== null);
  if (header === null) absent(reply);
  return isWrongType(context, header, ValueType.hash) ? undefined : hash;
}

/** The same for a command that needs the number of fields. */
export function* countedHash(context: DataContext, absent: Absent): Steps<LiveHash | undefined> {
  const hash = yield* loaded(() => lookUpHash(context, absent));
  return hash === undefined ? undefined : yield* counted(hash);
}

/** Puts fields, which lose their times. Returns the number of new ones. */
export function putValues(
  session: Session,
  hash: ValuePlace,
  names: readonly ByteString[],
  values: readonly ByteString[],
): number | NotReady {
  if (hash.header === null || !hasFieldTimes(hash.header))
    return putElements(session, ValueType.hash, hash, names, values);
  const editor = FieldEditor.open(session, hash, names);
  if (editor === notReady) return notReady;
  let added = 0;
  names.forEach((name, at) => {
    if (editor.get(name) === undefined) added++;
    editor.set(name, { value: values[at]!, expiryMs: 0 });
  });
  return editor.write() === notReady ? notReady : added;
}

/**
 * Replaces the value of a field by the result of `change`, and returns that. The field keeps its time. `change` gets null for a
 * missing field, and returns undefined to change nothing.
 */
export function changeValue(
  session: Session,
  hash: ValuePlace,
  name: ByteString,
  change: (old: ByteString | null) => ByteString | undefined,
): ByteString | undefined | NotReady {
  const { database, key, header } = hash;
  if (header === null || !hasFieldTimes(header)) {
    const old = header === null ? null : contentOf(session, { database, key, header }, name);
    const value = old === notReady ? notReady : change(old);
    if (value === notReady || value === undefined) return value;
    return putElements(session, ValueType.hash, hash, [name], [value]) === notReady ? notReady : value;
  }
  const editor = FieldEditor.open(session, hash, [name]);
  if (editor === notReady) return notReady;
  const old = editor.get(name);
  const value = change(old?.value ?? null);
  if (value === undefined) return undefined;
  editor.set(name, { value, expiryMs: old?.expiryMs ?? 0 });
  return editor.write() === notReady ? notReady : value;
}

/** The header of the key in argument 1, for a command that writes. Undefined after the reply that it has another type. */
export function* headerOfHash(context: DataContext): Steps<ValueHeader | null | undefined> {
  return (yield* loaded(() => placeToChange(context, ValueType.hash)))?.header;
}

/**
 * Calls `read` with the names of some fields and the position of the first, until all are done. It may be called again for the same
 * fields. `use` gets each result once.
 */
export function* eachPartOfFields<T>(
  { args }: DataContext,
  { first, count, width }: FieldList,
  read: (names: readonly ByteString[], at: number) => readonly T[] | NotReady,
  use: (result: T) => void,
): Steps {
  if (count > FIELDS_A_PART) yield "long";
  for (let done = 0; done < count; done += FIELDS_A_PART) {
    if (done > 0) yield "pause";
    const at = first + done * width;
    const length = Math.min(FIELDS_A_PART, count - done);
    const names = Array.from({ length }, (_, i) => args.string(at + i * width));
    for (const result of yield* loaded(() => read(names, at))) use(result);
  }
}

/**
 * Calls `edit` for each named field of the hash in argument 1, with the position of its name. It may be called again, so it must
 * change nothing but the editor. `use` gets each result once. Returns whether the key exists afterwards.
 */
export function* editFields<T>(
  context: DataContext,
  fields: FieldList,
  edit: (editor: FieldEditor, name: ByteString, at: number) => T,
  use: (result: T) => void,
): Steps<boolean> {
  const { args, connection, session } = context;
  const database = session.database(connection.database);
  const key = args.string(1);
  let exists = false;
  const editPart = (names: readonly ByteString[], at: number): readonly T[] | NotReady => {
    const header = session.header(database, key);
    const editor =
      header === notReady ? notReady : FieldEditor.open(session, { database, key, header }, names);
    if (editor === notReady) return notReady;
    const results = names.map((name, i) => edit(editor, name, at + i * fields.width));
    const written = editor.write();
    if (written === notReady) return notReady;
    exists = written;
    return results;
  };
  yield* eachPartOfFields(context, fields, editPart, use);
  return exists;
}

/** Publishes an event about the hash in argument 1. */
export function tellChange(context: DataContext, event: string): void {
  notify(context, NotificationClass.hash, event, context.args.string(1));
}

/** Publishes that a command has removed fields, and perhaps the key with the last of them. */
export function tellRemoval(context: DataContext, keyExists: boolean): void {
  tellChange(context, "hdel");
  if (!keyExists) notify(context, NotificationClass.generic, "del", context.args.string(1));
}
