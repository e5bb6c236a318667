// The commands that describe values without changing them.
import {
  areEqual,
  eachMember,
  isContainer,
  isNumber,
  kindOfJson,
  numberOfJson,
  selectMatches,
  unquoted,
} from "../../../../database/json/index";
import type { Json, Match, Member } from "../../../../database/json/index";
import type { Steps } from "../../../../database/kv/index";
import { INT64_MAX } from "../../../../formats/resp/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import type { DataContext } from "../../table/data-context";
import { eachInSteps } from "../many-arguments";
import { writeReply } from "../nested-replies";
import { checkArity } from "../refusals";
import {
  announceRead,
  documentToRead,
  integerAt,
  jsonAt,
  noSuchKey,
  noSuchPath,
  pathAt,
  unfitPath,
} from "./document-command";
import { textBytesOf } from "./references";
import type { StoredDocument } from "./stored-document";

/** A command's answer for each match. */
interface Inspection {
  /** The first byte of the values to which it applies, and their name in an error. Absent for all values. */
  readonly kind?: readonly [opening: string, name: string];
  /** A legacy path without a match gives null, not an error. */
  readonly mayMiss?: boolean;
  /** The reply is about as long as the values. */
  readonly readsValues?: boolean;
  readonly write: (reply: ReplyWriter, document: StoredDocument, value: Json) => Steps;
}

const [STRING, ARRAY, OBJECT] = [
  ['"', "string"],
  ["[", "array"],
  ["{", "object"],
] as const;

/** A legacy path shows only its first match. A key that does not exist is an error for a JSONPath to values of one kind. */
function* inspect(
  context: DataContext,
  { kind, mayMiss, readsValues, write }: Inspection,
  isWrapped = false,
): Steps {
  const { args, reply } = context;
  const path = pathAt(args, 2);
  const document = yield* documentToRead(context);
  if (document === undefined) return;
  if (document === null && kind !== undefined && !path.isLegacy) throw noSuchKey();
  const applies = ({ value }: Match): boolean => kind === undefined || value[0] === kind[0];
  const all = document === null ? [] : yield* selectMatches(document, document.root, path);
  const matches = path.isLegacy ? all.slice(0, 1) : all;
  if (document !== null && path.isLegacy && (matches.length === 0 ? !mayMiss : !applies(matches[0]!)))
    throw unfitPath(path, matches, kind?.[1] ?? "");
  if (readsValues) yield* announceRead(matches.filter(applies));
  if (isWrapped) reply.array(1);
  if (document === null || (path.isLegacy && matches.length === 0)) return reply.null();
  document.work.lift();
  if (!path.isLegacy) reply.array(matches.length);
  for (const match of matches) {
    if (applies(match)) yield* write(reply, document, match.value);
    else reply.null();
    if (document.work.isSpent()) yield "pause";
  }
}

function inspecting(inspection: Inspection): (context: DataContext) => Steps {
  return (context) => {
    checkArity(context.args, 3);
    return inspect(context, inspection);
  };
}

function* writeLength(reply: ReplyWriter, document: StoredDocument, value: Json): Steps {
  reply.integer(
    isContainer(value) ? (yield* document.open(value)).length : unquoted(yield* document.text(value)).length,
  );
}

export const stringLength = inspecting({ kind: STRING, readsValues: true, write: writeLength });
export const arrayLength = inspecting({ kind: ARRAY, write: writeLength });
export const objectLength = inspecting({ kind: OBJECT, mayMiss: true, write: writeLength });

export const objectNames = inspecting({
  kind: OBJECT,
  mayMiss: true,
  readsValues: true,
  *write(reply, document, value) {
    const object = yield* document.open(value);
    reply.array(object.length);
    yield* eachMember(object, document.work, ({ name }) => reply.bulk(unquoted(name)));
  },
});

/** JSON.TYPE key [path]. In RESP3, a further array surrounds the reply. */
export function typeOfValues(context: DataContext): Steps {
  checkArity(context.args, 3);
  return inspect(context, { mayMiss: true, write: writeKind }, context.reply.protocol === 3);
}

function* writeKind(reply: ReplyWriter, _: StoredDocument, value: Json): Steps {
  reply.bulk(kindOfJson(value));
}

/** JSON.RESP key [path]: a container is an array that begins with "[" or "{". */
export const valuesAsReplies = inspecting({ readsValues: true, write: writeAsReply });

function* writeAsReply(reply: ReplyWriter, document: StoredDocument, value: Json): Steps {
  if (value === "null") return reply.null();
  if (isNumber(value)) return replyWithNumber(reply, value);
  if (value[0] === '"') return reply.bulk(unquoted(yield* document.text(value)));
  if (!isContainer(value)) return reply.simple(value);
  const container = yield* document.open(value);
  reply.array(1 + container.length * (container.isObject ? 2 : 1));
  reply.simple(value[0]!);
  yield* eachMember(container, document.work, (member) => {
    if (container.isObject) reply.bulk(unquoted(member.name));
    return writeAsReply(reply, document, member.value);
  });
}

/** An integer beyond the signed ones of RESP is sent as a double. */
export function replyWithNumber(reply: ReplyWriter, text: Json): void {
  const number = numberOfJson(text);
  if (typeof number === "bigint" && number <= INT64_MAX) reply.integer(number);
  else reply.double(Number(number));
}

/** JSON.ARRINDEX key path value [start [stop]]. `stop` is exclusive, and 0 means the end. */
export function* indexInArray(context: DataContext): Steps {
  const { args, reply } = context;
  checkArity(args, 6);
  const [path, { text }] = [pathAt(args, 2), yield* jsonAt(args, 3)];
  const [start, stop] = [integerAt(args, 4), integerAt(args, 5)];
  const document = yield* documentToRead(context);
  if (document === undefined) return;
  if (document === null) throw noSuchKey();
  const matches = yield* selectMatches(document, document.root, path);
  if (path.isLegacy && matches[0]?.value[0] !== "[") throw unfitPath(path, matches, "array");
  const indexes: (number | null)[] = [];
  for (const { value } of path.isLegacy ? matches.slice(0, 1) : matches) {
    const at = indexes.push(value[0] === "[" ? -1 : null) - 1;
    if (value[0] !== "[") continue;
    const array = yield* document.open(value);
    const within = (index: number): number =>
      index < 0 ? Math.max(0, array.length + index) : Math.min(index, array.length);
    const search = function* (member: Member): Steps<boolean> {
      if (yield* areEqual(document, member.value, text, true)) indexes[at] = member.index;
      return indexes[at] === -1;
    };
    yield* eachMember(array, document.work, search, within(start), within(stop || array.length));
  }
  if (!path.isLegacy) reply.array(indexes.length);
  yield* eachInSteps(indexes, (index) => writeReply(reply, index));
}

/** JSON.DEBUG MEMORY key [path]: the lengths of the values' texts. */
export function* sizeOfValues(context: DataContext): Steps {
  const { args, reply } = context;
  checkArity(args, 4);
  const path = pathAt(args, 3);
  const document = yield* documentToRead(context, 2);
  if (document === undefined) return;
  const matches = document === null ? [] : yield* selectMatches(document, document.root, path);
  if (path.isLegacy) {
    if (document !== null && matches.length === 0) throw noSuchPath(path);
    return reply.integer(textBytesOf(matches[0]?.value ?? ""));
  }
  reply.array(matches.length);
  yield* eachInSteps(matches, ({ value }) => reply.integer(textBytesOf(value)));
}
