// The JSON of an item, as the bytes of its UTF-8. They equal those of `JSON.stringify`, which takes twice as long for a typical item:
// most strings need no escapes, and a regular expression finds that out faster.
import type { ByteString } from "../../../../base/index";
import { utf8Bytes } from "./attribute-values";
import type { AttributeValue, Item } from "./attribute-values";

/** Printable ASCII without the quote and the backslash. */
const PLAIN = /^[ !#-[\]-~]*$/;

function stringJson(text: string): ByteString {
  return PLAIN.test(text) ? `"${text}"` : utf8Bytes(JSON.stringify(text));
}

function listJson<Member>(members: readonly Member[], jsonOf: (member: Member) => ByteString): ByteString {
  let json = "";
  for (const member of members) json += json === "" ? jsonOf(member) : `,${jsonOf(member)}`;
  return `[${json}]`;
}

/** Canonical numbers and binaries need no escapes. */
function valueJson(value: AttributeValue): ByteString {
  if (value.S !== undefined) return `{"S":${stringJson(value.S)}}`;
  if (value.N !== undefined) return `{"N":"${value.N}"}`;
  if (value.M !== undefined) return `{"M":${itemJson(value.M)}}`;
  if (value.BOOL !== undefined) return value.BOOL ? '{"BOOL":true}' : '{"BOOL":false}';
  if (value.L !== undefined) return `{"L":${listJson(value.L, valueJson)}}`;
  if (value.B !== undefined) return `{"B":"${value.B}"}`;
  if (value.SS !== undefined) return `{"SS":${listJson(value.SS, stringJson)}}`;
  return JSON.stringify(value);
}

export function itemJson(item: Item): ByteString {
  let json = "";
  for (const name of Object.keys(item))
    json += `${json === "" ? "" : ","}${stringJson(name)}:${valueJson(item[name]!)}`;
  return `{${json}}`;
}
