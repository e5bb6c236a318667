// HEXPIRE, HTTL and their variants, and HPERSIST. Each replies with a number for each field. A time in the past deletes the field.
import type { ByteString } from "../../../../base/primitives/index";
import { expiriesOf, loaded } from "../../../../database/kv/index";
import type { FieldEditor, Steps } from "../../../../database/kv/index";
import type { DataContext, DataFunction } from "../../table/data-context";
import { permitted } from "../keys/expiry-time";
import type { TimeUnit } from "../keys/expiry-time";
import { expireOptions, fieldTime, onlyFields } from "./field-arguments";
import type { FieldList } from "./field-arguments";
import {
  eachPartOfFields,
  editFields,
  headerOfHash,
  lookUpHash,
  tellChange,
  tellRemoval,
} from "./hash-access";

const Answer = { noField: -2, noTime: -1, notPermitted: 0, changed: 1, deleted: 2 } as const;

/** Replies with the answer of `edit` for each field, and publishes the events. */
function* answerEach(
  context: DataContext,
  fields: FieldList,
  event: string,
  edit: (editor: FieldEditor, name: ByteString) => number,
): Steps {
  const { reply } = context;
  const answers = new Set<number>();
  reply.array(fields.count);
  const exists = yield* editFields(context, fields, edit, (answer) => {
    answers.add(answer);
    reply.integer(answer);
  });
  if (answers.has(Answer.changed)) tellChange(context, event);
  if (answers.has(Answer.deleted)) tellRemoval(context, exists);
}

export function setsTime(unit: TimeUnit): DataFunction {
  return function* (context) {
    const { args, reply, session } = context;
    const header = yield* headerOfHash(context);
    if (header === undefined) return;
    const expiryMs = fieldTime(args, 2, unit, session.nowMs);
    if (typeof expiryMs === "string") return reply.error(expiryMs);
    const options = expireOptions(args);
    if (typeof options === "string") return reply.error(options);
    yield* answerEach(context, options.fields, "hexpire", (editor, name) => {
      const field = editor.get(name);
      if (field === undefined) return Answer.noField;
      if (!permitted(options.conditions, field.expiryMs, expiryMs)) return Answer.notPermitted;
      editor.set(name, { value: field.value, expiryMs });
      return expiryMs > session.nowMs ? Answer.changed : Answer.deleted;
    });
  };
}

export function* hpersist(context: DataContext): Steps {
  if ((yield* headerOfHash(context)) === undefined) return;
  const fields = onlyFields(context.args);
  if (typeof fields === "string") return context.reply.error(fields);
  yield* answerEach(context, fields, "hpersist", (editor, name) => {
    const field = editor.get(name);
    if (field === undefined) return Answer.noField;
    if (field.expiryMs === 0) return Answer.noTime;
    editor.set(name, { value: field.value, expiryMs: 0 });
    return Answer.changed;
  });
}

/** Seconds are rounded up, so a field that exists never has 0 seconds left. */
export function readsTime({ unitMs, isRelative }: TimeUnit): DataFunction {
  return function* (context) {
    const { args, reader, reply } = context;
    let isAbsent = false;
    const hash = yield* loaded(() =>
      lookUpHash(context, () => {
        isAbsent = true;
      }),
    );
    if (hash === undefined && !isAbsent) return;
    const fields = onlyFields(args);
    if (typeof fields === "string") return reply.error(fields);
    const baseMs = isRelative ? reader.nowMs : 0;
    reply.array(fields.count);
    yield* eachPartOfFields(
      context,
      fields,
      (names) => (hash === undefined ? names.map(() => null) : expiriesOf(hash, names)),
      (ms) => {
        if (ms === null) reply.integer(Answer.noField);
        else reply.integer(ms === 0 ? Answer.noTime : Math.ceil((ms - baseMs) / unitMs));
      },
    );
  };
}
