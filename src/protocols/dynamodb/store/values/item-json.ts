// The JSON of an item, as the bytes of its UTF-8. They equal those of `JSON.stringify`, which is slower for a typical item: most strings need
// no escapes, and a regular expression finds that out faster. The bytes are gathered in a buffer, because joining strings leaves much garbage.
import { textOf, writeText } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { utf8Bytes } from "./attribute-values";
import type { AttributeValue, Item } from "./attribute-values";

/** Printable ASCII without the quote and the backslash. */
const PLAIN = /^[ !#-[\]-~]*$/;

const scratch = Buffer.allocUnsafeSlow(64 * 1024);

class JsonWriter {
  /** Beyond the end of `scratch` if the item does not fit. */
  length = 0;

  add(bytes: ByteString): void {
    if (this.length + bytes.length <= scratch.length) writeText(bytes, scratch, this.length);
    this.length += bytes.length;
  }

  private addBetween(before: ByteString, bytes: ByteString, after: ByteString): void {
    this.add(before);
    this.add(bytes);
    this.add(after);
  }

  private addString(text: string): void {
    if (PLAIN.test(text)) this.addBetween('"', text, '"');
    else this.add(utf8Bytes(JSON.stringify(text)));
  }

  private addList<Member>(members: readonly Member[], addMember: (member: Member) => void): void {
    this.add("[");
    for (let at = 0; at < members.length && this.length <= scratch.length; at++) {
      if (at > 0) this.add(",");
      addMember(members[at]!);
    }
    this.add("]");
  }

  /** Canonical numbers and binaries need no escapes. */
  private addValue(value: AttributeValue): void {
    if (value.S !== undefined) {
      this.add('{"S":');
      this.addString(value.S);
    } else if (value.N !== undefined) this.addBetween('{"N":"', value.N, '"');
    else if (value.M !== undefined) {
      this.add('{"M":');
      this.addItem(value.M);
    } else if (value.BOOL !== undefined) this.add(value.BOOL ? '{"BOOL":true' : '{"BOOL":false');
    else if (value.L !== undefined) {
      this.add('{"L":');
      this.addList(value.L, (each) => this.addValue(each));
    } else if (value.B !== undefined) this.addBetween('{"B":"', value.B, '"');
    else if (value.SS !== undefined) {
      this.add('{"SS":');
      this.addList(value.SS, (each) => this.addString(each));
    } else return this.add(JSON.stringify(value));
    this.add("}");
  }

  addItem(item: Item): void {
    const names = Object.keys(item);
    this.add("{");
    for (let at = 0; at < names.length && this.length <= scratch.length; at++) {
      if (at > 0) this.add(",");
      this.addString(names[at]!);
      this.add(":");
      this.addValue(item[names[at]!]!);
    }
    this.add("}");
  }
}

/** `prefix`, followed by the JSON. */
export function itemJson(prefix: ByteString, item: Item): ByteString {
  const written = new JsonWriter();
  written.add(prefix);
  written.addItem(item);
  return written.length <= scratch.length
    ? textOf(scratch, 0, written.length)
    : prefix + utf8Bytes(JSON.stringify(item));
}
