// DIGEST, DELEX, and the conditions that DELEX shares with SET. They compare a string with a value, or its digest with a digest.
import { Xxh3 } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { Reader, Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import { ValueType } from "../../../../storage/engine/index";
import { wrongArity } from "../../dispatch-errors";
import type { DataContext } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { lookUpOr, placeOfKey } from "../lookup";
import type { StoredValue } from "../types/stored-value";
import { eachPart } from "./string-chunks";

const DIGEST_DIGITS = 16;

const COMPARISONS = [
  { word: "IFEQ", byDigest: false, wantsEqual: true },
  { word: "IFNE", byDigest: false, wantsEqual: false },
  { word: "IFDEQ", byDigest: true, wantsEqual: true },
  { word: "IFDNE", byDigest: true, wantsEqual: false },
] as const;

export type Comparison = (typeof COMPARISONS)[number];

export function comparisonAt(args: Arguments, at: number): Comparison | undefined {
  return COMPARISONS.find(({ word }) => args.isWord(at, word));
}

/** Whether a string meets the condition, whose operand is argument `at`. Otherwise the error to reply with. */
export function* meets(
  context: DataContext,
  string: StoredValue,
  { byDigest, wantsEqual }: Comparison,
  at: number,
): Steps<boolean | string> {
  const { args, session } = context;
  if (!byDigest) return (yield* isEqual(context, string, at)) === wantsEqual;
  if (args.length(at) !== DIGEST_DIGITS) return "ERR must be exactly 16 hexadecimal characters";
  return ((yield* digestOf(session, string)) === args.string(at).toLowerCase()) === wantsEqual;
}

function* isEqual({ args, session }: DataContext, string: StoredValue, at: number): Steps<boolean> {
  let isSame = string.header.length === args.length(at);
  if (!isSame) return false;
  yield* eachPart(session, string, 0, args.length(at), (part, start) => {
    const from = args.start(at) + start;
    isSame = part.compare(args.buffer, from, from + part.length) === 0;
    return isSame;
  });
  return isSame;
}

function* digestOf(reader: Reader, string: StoredValue): Steps<string> {
  const hash = new Xxh3(string.header.length);
  yield* eachPart(reader, string, 0, string.header.length, (part) => hash.add(part));
  return hash.finish();
}

export function* digest(context: DataContext): Steps {
  const string = yield* loaded(() => lookUpOr(context, ValueType.string, (to) => to.null()));
  if (string !== undefined) context.reply.bulk(yield* digestOf(context.reader, string));
}

/** DELEX key [IFEQ value | IFNE value | IFDEQ digest | IFDNE digest] */
export function* delex(context: DataContext): Steps {
  const { args, reply, session } = context;
  if (args.count !== 2 && args.count !== 4) return reply.error(wrongArity("delex"));
  const { database, key, header } = yield* loaded(() => placeOfKey(context));
  if (header === null) return reply.integer(0);
  if (args.count === 4) {
    if (header.type !== ValueType.string)
      return reply.error("ERR Key should be of string type if conditions are specified");
    const comparison = comparisonAt(args, 2);
    if (comparison === undefined)
      return reply.error("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
    const isMet = yield* meets(context, { database, key, header }, comparison, 3);
    if (isMet !== true) return isMet === false ? reply.integer(0) : reply.error(isMet);
  }
  session.removeHeader(database, key, header);
  notify(context, NotificationClass.generic, "del", key);
  reply.integer(1);
}
