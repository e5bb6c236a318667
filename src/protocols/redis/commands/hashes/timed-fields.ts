// HGETEX, HSETEX and HGETDEL: they read or write fields, and decide in the same step how long these live.
import type { ByteString } from "../../../../base/primitives/index";
import { ELEMENT_MAX_BYTES } from "../../../../database/kv/index";
import type { FieldEditor, Steps } from "../../../../database/kv/index";
import { ERR_TOO_LARGE } from "../../dispatch-errors";
import type { DataContext } from "../../table/data-context";
import { nameRefusal } from "../collections/long-names";
import { onlyFields, timedOptions } from "./field-arguments";
import type { FieldList } from "./field-arguments";
import { editFields, headerOfHash, tellChange, tellRemoval } from "./hash-access";

/** The time with which HGETDEL removes its fields. */
const LONG_AGO_MS = 1;

/** Replies with the values of the fields, and gives these a new time. 0 removes their times, and undefined keeps them. */
function* getAndExpire(context: DataContext, fields: FieldList, expiryMs: number | undefined): Steps {
  const { reply, session } = context;
  let hasChanged = false;
  const edit = (editor: FieldEditor, name: ByteString): ByteString | undefined => {
    const field = editor.get(name);
    if (field === undefined || expiryMs === undefined || (expiryMs === 0 && field.expiryMs === 0))
      return field?.value;
    editor.set(name, { value: field.value, expiryMs });
    hasChanged = true;
    return field.value;
  };
  reply.array(fields.count);
  const exists = yield* editFields(context, fields, edit, (value) =>
    value === undefined ? reply.null() : reply.bulk(value),
  );
  if (!hasChanged || expiryMs === undefined) return;
  if (expiryMs === 0) tellChange(context, "hpersist");
  else if (expiryMs > session.nowMs) tellChange(context, "hexpire");
  else tellRemoval(context, exists);
}

export function* hgetex(context: DataContext): Steps {
  const { args, reply, session } = context;
  const header = yield* headerOfHash(context);
  if (header === undefined) return;
  const options = timedOptions(args, "hgetex", session.nowMs);
  if (typeof options === "string") return reply.error(options);
  yield* getAndExpire(context, options.fields, options.expiryMs);
}

export function* hgetdel(context: DataContext): Steps {
  if ((yield* headerOfHash(context)) === undefined) return;
  const fields = onlyFields(context.args);
  if (typeof fields === "string") return context.reply.error(fields);
  yield* getAndExpire(context, fields, LONG_AGO_MS);
}

/** The error for a field or a value that is too long; undefined if all may be stored. */
function sizeRefusal({ args }: DataContext, { first, count }: FieldList): string | undefined {
  let longest = 0;
  for (let at = first; at < first + 2 * count; at += 2) {
    if (args.length(at + 1) > ELEMENT_MAX_BYTES) return ERR_TOO_LARGE;
    longest = Math.max(longest, args.length(at));
  }
  return nameRefusal(longest);
}

function* areAll(context: DataContext, fields: FieldList, present: boolean): Steps<boolean> {
  let all = true;
  const exists = (editor: FieldEditor, name: ByteString): boolean => editor.get(name) !== undefined;
  yield* editFields(context, fields, exists, (each) => {
    all &&= each === present;
  });
  return all;
}

export function* hsetex(context: DataContext): Steps {
  const { args, reply, session } = context;
  const options = timedOptions(args, "hsetex", session.nowMs);
  if (typeof options === "string") return reply.error(options);
  const { fields, expiryMs, fieldsMustExist, keyMustExist } = options;
  const header = yield* headerOfHash(context);
  if (header === undefined) return;
  const refusal = sizeRefusal(context, fields);
  if (refusal !== undefined) return reply.error(refusal);
  if (keyMustExist === (header === null)) return reply.integer(0);
  if (fieldsMustExist !== undefined && !(yield* areAll(context, fields, fieldsMustExist)))
    return reply.integer(0);
  const put = (editor: FieldEditor, name: ByteString, at: number): void =>
    editor.set(name, { value: args.string(at + 1), expiryMs: expiryMs ?? editor.get(name)?.expiryMs ?? 0 });
  const exists = yield* editFields(context, fields, put, () => undefined);
  tellChange(context, "hset");
  if (expiryMs !== undefined && expiryMs > session.nowMs) tellChange(context, "hexpire");
  else if (expiryMs !== undefined && expiryMs !== 0) tellRemoval(context, exists);
  reply.integer(1);
}
