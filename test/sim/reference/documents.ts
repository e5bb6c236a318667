// The part of the sequential specification that concerns JSON documents, Bloom filters and count-min sketches. The workload has so few
// items that filters and sketches make no error. So a filter is a set, and a sketch is a table of counts.
import { REFUSED, runOnDocument } from "./json-model";
import type { ModelReply } from "./json-model";
import { NIL, WRONG_TYPE, array, integer } from "./replies";
import type { Draft, NamedElements } from "./state";

export const DOCUMENT = "ReJSON-RL";
export const FILTER = "MBbloom--";
export const COUNTS = "CMSk-TYPE";
const TYPES: Readonly<Record<string, NamedElements["type"]>> = { JSON: DOCUMENT, BF: FILTER, CMS: COUNTS };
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
  const fields = new Map(old?.fields);
  if (name === "BF.MEXISTS") return textOfReply(rest.map((item) => Number(fields.has(item))));
  if (type === COUNTS && (old === undefined) !== (name === "CMS.INITBYDIM")) return ERROR;
  if (name === "CMS.QUERY") return textOfReply(rest.map((item) => fields.get(item) ?? "0"));
  let reply = "OK";
  if (name === "BF.INSERT") {
    reply = textOfReply(
      rest.slice(rest.indexOf("ITEMS") + 1).map((item) => Number(fields.size < fields.set(item, "").size)),
    );
    if (fields.size === old?.fields.size) return reply;
  } else if (name === "CMS.INCRBY") {
    reply = array([add(fields, rest[0]!, rest[1]!)]);
  } else if (name === "CMS.MERGE") {
    const source = draft.get(rest[1]!);
    if (source?.type !== COUNTS) return source === undefined ? ERROR : WRONG_TYPE;
    fields.clear();
    for (const [item, count] of source.fields) add(fields, item, count);
  }
  draft.set(key, { type, fields, expiryMs });
  return reply;
}

function add(counts: Map<string, string>, item: string, amount: string): string {
  return counts.set(item, String(Number(counts.get(item) ?? 0) + Number(amount))).get(item)!;
}

/** JSON.MSET of whole documents. */
function setDocuments(draft: Draft, words: readonly string[]): string {
  const keys = words.filter((_, at) => at % 3 === 1);
  if (keys.some((key) => (draft.get(key)?.type ?? DOCUMENT) !== DOCUMENT)) return WRONG_TYPE;
  keys.forEach((key, at) => draft.set(key, documentValue(words[3 * at + 3]!, draft.get(key)?.expiryMs ?? 0)));
  return "OK";
}
