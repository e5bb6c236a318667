// HEXPIRE, HTTL and their variants, and HPERSIST. Each replies with a number for each field. A time in the past deletes the field.
import { Level } from "../../../../base/index";
import type { ByteString } from "../../../../base/index";
import { expiriesOf, loaded } from "../../../../kv/index";
import type { FieldEditor, Steps } from "../../../../kv/index";
import type { CommandContext, CommandFunction, CommandSpec } from "../../table/context";
import { permitted } from "../keys/expiry";
import { belowLevel } from "../level";
import { TIME_UNITS, expireOptions, fieldTime, onlyFields } from "./field-arguments";
import type { FieldList, TimeUnit } from "./field-arguments";
import {
  eachPartOfFields,
  editFields,
  headerOfHash,
  lookUpHash,
  tellChange,
  tellRemoval,
} from "./hash-access";

const Answer = { noField: -2, noTime: -1, notPermitted: 0, changed: 1, deleted: 2 } as const;

/** The error if the cluster cannot store the times of fields yet. Call it only if one will be stored (level.ts). */
export function fieldTimeRefusal({ server }: CommandContext): string | undefined {
  return server.level.use(Level.fieldExpiry)
    ? undefined
    : belowLevel(Level.fieldExpiry, "A field that expires");
}

/** Returns true after replying that this time cannot be stored. One that has passed is not stored. */
export function refusesFieldTime(context: CommandContext, expiryMs: number): boolean {
  const error = expiryMs > context.session.nowMs ? fieldTimeRefusal(context) : undefined;
  if (error !== undefined) context.reply.error(error);
  return error !== undefined;
}

/** Replies with the answer of `edit` for each field, and publishes the events. */
function* answerEach(
  context: CommandContext,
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

function setsTime(unit: TimeUnit): CommandFunction {
  function* run(context: CommandContext): Steps {
    const { args, reply, session } = context;
    const header = yield* headerOfHash(context);
    if (header === undefined) return;
    const expiryMs = fieldTime(args, 2, unit, session.nowMs);
    if (typeof expiryMs === "string") return reply.error(expiryMs);
    const options = expireOptions(args);
    if (typeof options === "string") return reply.error(options);
    if (header !== null && refusesFieldTime(context, expiryMs)) return;
    yield* answerEach(context, options.fields, "hexpire", (editor, name) => {
      const field = editor.get(name);
      if (field === undefined) return Answer.noField;
      if (!permitted(options.conditions, field.expiryMs, expiryMs)) return Answer.notPermitted;
      editor.set(name, { value: field.value, expiryMs });
      return expiryMs > session.nowMs ? Answer.changed : Answer.deleted;
    });
  }
  return { kind: "evaluated", run };
}

function* hpersist(context: CommandContext): Steps {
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
function readsTime({ unitMs, isRelative }: TimeUnit): CommandFunction {
  function* run(context: CommandContext): Steps {
    const { args, reader, reply } = context;
    let isAbsent = false;
    const hash = yield* loaded(() => lookUpHash(context, () => (isAbsent = true)));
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
  }
  return { kind: "evaluated", run };
}

const SETS_TIME = {
  arity: -6,
  flags: ["write", "fast"],
  keys: [1, 1, 1],
  keyAccess: ["RW", "update"],
  categories: ["write", "hash", "fast"],
  since: "7.4.0",
  group: "hash",
} as const;

const READS_TIME = {
  arity: -5,
  flags: ["readonly", "fast"],
  keys: [1, 1, 1],
  keyAccess: ["RO", "access"],
  categories: ["read", "hash", "fast"],
  since: "7.4.0",
  group: "hash",
} as const;

const READS_TIME_LEFT = { ...READS_TIME, tips: ["nondeterministic_output"] } as const;

export const FIELD_EXPIRY_COMMANDS: readonly CommandSpec[] = [
  { name: "hexpire", ...SETS_TIME, function: setsTime(TIME_UNITS.EX) },
  { name: "hpexpire", ...SETS_TIME, function: setsTime(TIME_UNITS.PX) },
  { name: "hexpireat", ...SETS_TIME, function: setsTime(TIME_UNITS.EXAT) },
  { name: "hpexpireat", ...SETS_TIME, function: setsTime(TIME_UNITS.PXAT) },
  { name: "hpersist", ...SETS_TIME, arity: -5, function: { kind: "evaluated", run: hpersist } },
  { name: "httl", ...READS_TIME_LEFT, function: readsTime(TIME_UNITS.EX) },
  { name: "hpttl", ...READS_TIME_LEFT, function: readsTime(TIME_UNITS.PX) },
  { name: "hexpiretime", ...READS_TIME, function: readsTime(TIME_UNITS.EXAT) },
  { name: "hpexpiretime", ...READS_TIME, function: readsTime(TIME_UNITS.PXAT) },
];
