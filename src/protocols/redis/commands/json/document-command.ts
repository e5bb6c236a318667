// The shared parts of the commands on documents: their arguments, their errors, and the two forms of their replies.
//
// With a JSONPath, the reply is an array with an element for each match, which is null if the command does not apply to that value.
// With a legacy path it is one such element, and an error if there is none.
import { JsonError, checkHeldBytes, kindOfJson, parseJson, parsePath } from "../../../../database/json/index";
import type { JsonPath, Match, ParsedJson, Work } from "../../../../database/json/index";
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import { ValueType } from "../../../../storage/engine/index";
import { shown } from "../../dispatch-errors";
import type { DataContext } from "../../table/data-context";
import { integerWithin } from "../integer-arguments";
import { NotificationClass, notify } from "../key-events";
import { isWrongType, lookUp, placeOfKey } from "../lookup";
import { isPauseDue } from "../many-arguments";
import { STEP_BYTES } from "../pace";
import { beforeWriting, isWorthCopying } from "../prepared-write";
import { textBytesOf } from "./references";
import { StoredDocument } from "./stored-document";

const ROOT_PATH = parsePath(".");

/** The path in an argument. Without that argument, it is the root in the legacy form. */
export function pathAt(args: Arguments, at: number): JsonPath {
  return at < args.count ? parsePath(args.string(at)) : ROOT_PATH;
}

export function jsonAt(args: Arguments, at: number): Steps<ParsedJson> {
  return parseJson(args.buffer, args.start(at), args.end(at));
}

export function integerAt(args: Arguments, at: number, absent = 0): number {
  const integer = at < args.count ? integerWithin(args, at) : absent;
  if (integer === undefined) throw new JsonError("value is not an integer or out of range");
  return integer;
}

export function noSuchKey(): JsonError {
  return new JsonError("could not perform this operation on a key that doesn't exist");
}

export function noSuchPath({ text }: JsonPath): JsonError {
  return new JsonError(`Path '${shown(text)}' does not exist`);
}

/** The error of a legacy path that has no match of the expected kind. */
export function unfitPath(path: JsonPath, [first]: readonly Match[], expected: string): JsonError {
  if (first === undefined) return noSuchPath(path);
  return new JsonError(
    `wrong type of path value - expected ${expected} but found ${kindOfJson(first.value)}`,
    "WRONGTYPE",
  );
}

/** The document in argument `keyAt`; null if the key does not exist. Returns undefined after replying that it holds another type. */
export function* documentToRead(context: DataContext, keyAt = 1): Steps<StoredDocument | null | undefined> {
  const value = yield* loaded(() => lookUp(context, ValueType.json, keyAt));
  return value && new StoredDocument(context.reader, value);
}

/** The same for a command that writes. The root is empty if the key does not exist. */
export function* documentToChange(
  context: DataContext,
  keyAt = 1,
  work?: Work,
): Steps<StoredDocument | undefined> {
  const place = yield* loaded(() => placeOfKey(context, keyAt));
  return isWrongType(context, place.header, ValueType.json)
    ? undefined
    : new StoredDocument(context.reader, place, work);
}

/** Call this before the texts of these matches are read. Returns their length. */
export function* announceRead(matches: readonly Match[], bytesBefore = 0): Steps<number> {
  const bytes = matches.reduce((sum, { value }) => sum + textBytesOf(value), bytesBefore);
  checkHeldBytes(bytes, "reply");
  if (bytes > STEP_BYTES / 4) yield "long";
  return bytes;
}

/** Writes changed documents together. */
export function* save(context: DataContext, documents: readonly StoredDocument[], event: string): Steps {
  const copied = documents.filter(({ changeSizes }) => isWorthCopying(context, ...changeSizes));
  yield* beforeWriting(context);
  const { session } = context;
  for (const document of copied) yield* document.copyUnchanged(session);
  for (const document of documents) if (document.hasNewRows) yield* document.putRows(session);
  for (const [at, document] of documents.entries()) {
    if (!document.hasNewRows) yield* document.putRows(session);
    document.putHeader(session);
    notify(context, NotificationClass.module, event, document.place.key);
    if (isPauseDue(at)) yield "pause";
  }
}
