// JSON.SET, JSON.MSET, JSON.MERGE, JSON.DEL and JSON.CLEAR replace or delete values of any kind.
import type { ByteString } from "../../../../base/primitives/index";
import {
  JsonError,
  MAX_DEPTH,
  Work,
  checkHeldBytes,
  deleted,
  editMatches,
  immediately,
  isContainer,
  isNumber,
  merged,
  parseShortJson,
  selectMatches,
  tooDeep,
} from "../../../../database/json/index";
import type { Edit, Edited, Json, JsonPath, Match, ParsedJson } from "../../../../database/json/index";
import { notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import { ValueEncoding, ValueType, hasElementRows } from "../../../../storage/engine/index";
import { wrongArity } from "../../dispatch-errors";
import { ERR_SYNTAX, unsupportedCommand } from "../../errors";
import { useSteps } from "../../table/command";
import type { UseSteps } from "../../table/command";
import type { DataContext } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { wordsOf } from "../many-arguments";
import { beforeWriting } from "../prepared-write";
import { checkArity } from "../refusals";
import { PAIR_BYTES } from "../strings/strings";
import { nextHeader } from "../types/stored-value";
import { documentToChange, jsonAt, noSuchKey, noSuchPath, pathAt, save } from "./document-command";
import { PACKED_DOCUMENT_BYTES, textBytesOf } from "./references";
import type { StoredDocument } from "./stored-document";

/** JSON.SET of a whole document that has one row, and replaces no rows. */
export function setShortDocument(context: DataContext): void | NotReady | UseSteps {
  const { args, connection, reply, session } = context;
  if (args.count > 4 || !isRootAt(args, 2) || args.length(3) > PACKED_DOCUMENT_BYTES) return useSteps;
  const database = session.database(connection.database);
  const key = args.string(1);
  const old = session.header(database, key);
  if (old === notReady) return notReady;
  if (old !== null && (old.type !== ValueType.json || hasElementRows(old))) return useSteps;
  let text: Json;
  try {
    ({ text } = parseShortJson(args.buffer, args.start(3), args.end(3)));
  } catch (error) {
    if (error instanceof JsonError) return useSteps;
    throw error;
  }
  session.putHeader(
    database,
    key,
    nextHeader(session, old, ValueType.json, ValueEncoding.packed, text.length, text),
  );
  notify(context, NotificationClass.module, "json.set", key);
  reply.ok();
}

export function isRootAt(args: Arguments, at: number): boolean {
  return args.is(at, "$") || args.is(at, ".");
}

/** JSON.SET key path value [NX | XX] */
export function* setValue(context: DataContext): Steps {
  const { args, reply } = context;
  if (args.count > 4 && wordsOf(args, 4, Math.min(args.count, 6)).some((word) => /^fpha$/i.test(word)))
    return reply.error(unsupportedCommand("JSON.SET FPHA", "Basalt keeps every number with all its digits"));
  const condition =
    args.count === 5 ? (["NX", "XX"] as const).find((word) => args.isWord(4, word)) : undefined;
  if (args.count > 4 && condition === undefined) return reply.error(ERR_SYNTAX);
  const [path, value] = [pathAt(args, 2), yield* jsonAt(args, 3)];
  const document = yield* documentToChange(context);
  if (document === undefined) return;
  if (!(yield* assign(document, path, value, condition))) return reply.null();
  yield* save(context, [document], "json.set");
  reply.ok();
}

/** JSON.MSET key path value [key path value …]: sets all values, or none. */
export function* setValues(context: DataContext): Steps {
  const { args, reply } = context;
  if (args.count % 3 !== 1) return reply.error(wrongArity("json.mset"));
  const documents = new Map<ByteString, StoredDocument>();
  const work = new Work();
  let heldBytes = 0;
  for (let at = 1; at < args.count; at += 3) {
    const [path, value] = [pathAt(args, at + 1), yield* jsonAt(args, at + 2)];
    const document = documents.get(args.string(at)) ?? (yield* documentToChange(context, at, work));
    if (document === undefined) return;
    if (documents.has(document.place.key)) heldBytes -= document.heldBytes;
    documents.set(document.place.key, document);
    if (!(yield* assign(document, path, value))) throw noSuchPath(path);
    heldBytes += document.heldBytes;
    checkHeldBytes(heldBytes, "changes");
    if (work.isSpent(PAIR_BYTES + 32 * args.length(at + 1) + args.length(at + 2))) yield "pause";
  }
  yield* save(context, [...documents.values()], "json.mset");
  reply.ok();
}

/** JSON.MERGE key path patch. As in Redis, a patch that meets no value is stored as it is, with its nulls. */
export function* mergeValue(context: DataContext): Steps {
  const { args, reply } = context;
  const [path, patch] = [pathAt(args, 2), yield* jsonAt(args, 3)];
  const document = yield* documentToChange(context);
  if (document === undefined) return;
  if (!(yield* assign(document, path, patch, undefined, (old) => merged(document, old, patch.text))))
    return reply.null();
  yield* save(context, [document], "json.merge");
  reply.ok();
}

/**
 * Replaces all matches by `value`, or by what `make` returns for them. If there are none and the path ends with a name, adds that
 * member to the objects which the rest of the path matches. Returns false if nothing was set.
 */
function* assign(
  document: StoredDocument,
  path: JsonPath,
  value: ParsedJson,
  condition?: "NX" | "XX",
  make?: (old: Json) => Steps<Json>,
): Steps<boolean> {
  const valueFor = (depth: number, old?: Json): Steps<Json> => {
    if (depth + value.depth > MAX_DEPTH) throw tooDeep();
    return make === undefined || old === undefined ? immediately(value.text) : make(old);
  };
  const last = path.segments.at(-1);
  if (document.root === "") {
    if (condition === "XX") return false;
    if (last !== undefined) throw new JsonError("new objects must be created at the root");
    yield* document.setRoot(yield* valueFor(0));
    return true;
  }
  const matches = yield* selectMatches(document, document.root, path);
  if (condition === (matches.length > 0 ? "NX" : "XX")) return false;
  if (matches.length > 0)
    return (yield* applyEdit(document, matches, (old, depth) => replacement(valueFor(depth, old)))) > 0;
  const [selector, other] = last!.selectors;
  if (last!.isDeep || other !== undefined) return false;
  const parents = yield* selectMatches(document, document.root, {
    ...path,
    segments: path.segments.slice(0, -1),
  });
  if (selector?.kind === "index" && parents.some(({ value: parent }) => parent[0] === "["))
    throw new JsonError("array index out of range");
  if (selector?.kind !== "name") return false;
  const objects = parents.filter(({ value: parent }) => parent[0] === "{");
  const add: Edit<true> = (object, depth) =>
    replacement(withMember(document, object, selector.name, valueFor(depth + 1)));
  return (yield* applyEdit(document, objects, add, false)) > 0;
}

function* replacement(value: Steps<Json>): Steps<Edited<true>> {
  return { value: yield* value, result: true };
}

function* withMember(document: StoredDocument, old: Json, name: Json, value: Steps<Json>): Steps<Json> {
  const object = yield* document.open(old);
  yield* object.add(name, yield* value);
  return object.close();
}

/** Returns the number of changed values. The edit must not delete the root. */
function* applyEdit(
  document: StoredDocument,
  matches: readonly Match[],
  edit: Edit<true>,
  replacesInner = true,
): Steps<number> {
  const { root, changes } = yield* editMatches(document, document.root, matches, edit, replacesInner);
  if (typeof root === "string") yield* document.setRoot(root);
  return changes;
}

const deletion: Edit<true> = function* () {
  return { value: deleted, result: true };
};

/** JSON.DEL key [path], also called JSON.FORGET. Deleting the root deletes the key. */
export function* deleteValues(context: DataContext): Steps {
  const { args, reply } = context;
  checkArity(args, 3);
  const path = pathAt(args, 2);
  const document = yield* documentToChange(context);
  if (document === undefined) return;
  const { database, key, header } = document.place;
  if (header === null) return reply.integer(0);
  if (path.segments.length === 0) {
    yield* beforeWriting(context);
    context.session.removeHeader(database, key, header);
    notify(context, NotificationClass.module, "json.del", key);
    return reply.integer(1);
  }
  const count = yield* applyEdit(document, yield* selectMatches(document, document.root, path), deletion);
  if (count > 0) yield* save(context, [document], "json.del");
  reply.integer(count);
}

const clear: Edit<true> = function* (old) {
  if (isNumber(old)) return Number(old) === 0 ? undefined : { value: "0", result: true };
  return isContainer(old) && textBytesOf(old) > 2
    ? { value: old[0] === "{" ? "{}" : "[]", result: true }
    : undefined;
};

/** JSON.CLEAR key [path]: empties arrays and objects, and sets numbers to 0. */
export function* clearValues(context: DataContext): Steps {
  const { args, reply } = context;
  checkArity(args, 3);
  const path = pathAt(args, 2);
  const document = yield* documentToChange(context);
  if (document === undefined) return;
  if (document.root === "") throw noSuchKey();
  const count = yield* applyEdit(document, yield* selectMatches(document, document.root, path), clear);
  if (count > 0) yield* save(context, [document], "json.clear");
  reply.integer(count);
}
