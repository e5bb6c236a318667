// The part of the sequential specification that concerns JSON documents, filters and sketches. It applies their models to keys.
import { REFUSED, runOnDocument } from "./json-model";
import type { ModelReply } from "./json-model";
import { NIL, WRONG_TYPE, array, integer } from "./replies";
import { SKETCH_TYPES, runOnSketch } from "./sketch-model";
import type { Draft, NamedElements } from "./state";

export const DOCUMENT = "ReJSON-RL";
const TYPES: Readonly<Record<string, NamedElements["type"]>> = { JSON: DOCUMENT, ...SKETCH_TYPES };
const ERROR = "-ERR";

/** A document is one element without a name. */
export function documentValue(text: string, expiryMs: number): NamedElements {
  return { type: DOCUMENT, fields: new Map([["", text]]), expiryMs };
}

function textOfReply(reply: ModelReply, isInner = false): string {
  if (typeof reply === "object" && reply !== null) return array(reply.map((item) => textOfReply(item, true)));
  if (reply === REFUSED) return ERROR;
  return typeof reply === "number" && !isInner ? integer(reply) : String(reply ?? NIL);
}

/** Undefined for the commands of other types. */
export function runOnDocuments(draft: Draft, words: readonly string[]): string | undefined {
  const [name, key, ...rest] = words as [string, string, ...string[]];
  const type = TYPES[name.split(".")[0]!];
  if (type === undefined) return undefined;
  if (name === "JSON.MSET") return setDocuments(draft, words);
  if (name === "JSON.MGET")
    return array(
      words
        .slice(1, -1)
        .map((each) => runOnDocuments(draft, ["JSON.GET", each, words.at(-1)!])!.replace(WRONG_TYPE, NIL)),
    );
  const value = draft.get(key);
  if (value !== undefined && value.type !== type) return WRONG_TYPE;
  const old = value;
  const expiryMs = old?.expiryMs ?? 0;
  if (type === DOCUMENT) {
    const { reply, text } = runOnDocument(old?.fields.get(""), words);
    if (text === undefined && old !== undefined) draft.remove(key);
    else if (text !== old?.fields.get("")) draft.set(key, documentValue(text!, expiryMs));
    return textOfReply(reply);
  }
  if (name === "CMS.MERGE" && old !== undefined) {
    const source = draft.get(rest[1]!);
    if (source?.type !== SKETCH_TYPES.CMS) return source === undefined ? ERROR : WRONG_TYPE;
    draft.set(key, { type, fields: source.fields, expiryMs });
    return "OK";
  }
  const { reply, counts } = runOnSketch(old?.fields, words);
  if (counts !== old?.fields) draft.set(key, { type, fields: counts!, expiryMs });
  return textOfReply(reply);
}

/** JSON.MSET of whole documents. */
function setDocuments(draft: Draft, words: readonly string[]): string {
  const keys = words.filter((_, at) => at % 3 === 1);
  if (keys.some((key) => (draft.get(key)?.type ?? DOCUMENT) !== DOCUMENT)) return WRONG_TYPE;
  keys.forEach((key, at) => draft.set(key, documentValue(words[3 * at + 3]!, draft.get(key)?.expiryMs ?? 0)));
  return "OK";
}
