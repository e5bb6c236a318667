// The JSON of an item, as the bytes of its UTF-8. They equal those of `JSON.stringify`, which is slower for a typical item: most strings need
// no escapes, and a regular expression finds that out faster. The bytes are gathered in a buffer, because joining strings leaves much garbage.
import { textOf, writeText } from "../../../../base/index";
import type { ByteString } from "../../../../base/index";
import { utf8Bytes } from "./attribute-values";
import type { AttributeValue, Item } from "./attribute-values";

/** Printable ASCII without the quote and the backslash. */
const PLAIN = /^[ !#-[\]-~]*$/;

const scratch = Buffer.allocUnsafeSlow(64 * 1024);
/** Beyond the end of `scratch` if the item does not fit. */
let length = 0;

function add(bytes: ByteString): void {
  if (length + bytes.length <= scratch.length) writeText(bytes, scratch, length);
  length += bytes.length;
}

function addBetween(before: ByteString, bytes: ByteString, after: ByteString): void {
  add(before);
  add(bytes);
  add(after);
}

function addString(text: string): void {
  if (PLAIN.test(text)) addBetween('"', text, '"');
  else add(utf8Bytes(JSON.stringify(text)));
}

function addList<Member>(members: readonly Member[], addMember: (member: Member) => void): void {
  add("[");
  for (let at = 0; at < members.length && length <= scratch.length; at++) {
    if (at > 0) add(",");
    addMember(members[at]!);
  }
  add("]");
}

/** Canonical numbers and binaries need no escapes. */
function addValue(value: AttributeValue): void {
  if (value.S !== undefined) {
    add('{"S":');
    addString(value.S);
  } else if (value.N !== undefined) addBetween('{"N":"', value.N, '"');
  else if (value.M !== undefined) {
    add('{"M":');
    addItem(value.M);
  } else if (value.BOOL !== undefined) add(value.BOOL ? '{"BOOL":true' : '{"BOOL":false');
  else if (value.L !== undefined) {
    add('{"L":');
    addList(value.L, addValue);
  } else if (value.B !== undefined) addBetween('{"B":"', value.B, '"');
  else if (value.SS !== undefined) {
    add('{"SS":');
    addList(value.SS, addString);
  } else return add(JSON.stringify(value));
  add("}");
}

function addItem(item: Item): void {
  const names = Object.keys(item);
  add("{");
  for (let at = 0; at < names.length && length <= scratch.length; at++) {
    if (at > 0) add(",");
    addString(names[at]!);
    add(":");
    addValue(item[names[at]!]!);
  }
  add("}");
}

/** `prefix`, followed by the JSON. */
export function itemJson(prefix: ByteString, item: Item): ByteString {
  length = 0;
  add(prefix);
  addItem(item);
  return length <= scratch.length ? textOf(scratch, 0, length) : prefix + utf8Bytes(JSON.stringify(item));
}
