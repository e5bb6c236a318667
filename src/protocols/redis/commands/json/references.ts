// The format of a large document. src/storage/engine/README.md, "JSON documents", describes it.
//
// A value with a long text is *stored*: it has rows of its own, and a short reference takes its place. Example:
//
//   header     {→1                         a reference to the object with the id 1
//   rows 1     "name":"Ada"   "posts":[→2  its members, in a counted tree
//   rows 2     {"id":1,…}  {"id":2,…} …    each of these is short, so it is one text
import type { ByteString } from "../../../../base/primitives/index";
import type { Json } from "../../../../database/json/index";
import {
  ValueEncoding,
  ValueType,
  corruptRow,
  getU32String,
  u16String,
  u32String,
} from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";

/** A document with a longer text gets rows. This limit and the next may change: a reader accepts texts of any size. */
export const PACKED_DOCUMENT_BYTES = 16 * 1024;
/** A longer value inside a large document is stored. Longer rows would not stay in memory. */
export const PART_TEXT_BYTES = 3800;

const FORMAT = "\x01";
/** Ids, and the numbers that keep the members of an object in order, have 48 bits. */
export const NUMBER_BYTES = 6;
const REFERENCE_BYTES = 2 + NUMBER_BYTES + 4;

export function numberString(value: number): ByteString {
  return u16String(Math.floor(value / 2 ** 32)) + u32String(value % 2 ** 32);
}

export function getNumber(text: ByteString, at: number): number {
  return (getU32String(text, at) >>> 16) * 2 ** 32 + getU32String(text, at + 2);
}

/** `opening` is the first byte of the value's text. `root` is that of its counted tree; a string has none. */
export function referenceTo(opening: string, id: ByteString, bytes: number, root = ""): Json {
  return `${opening}\0${id}${u32String(bytes)}${root}`;
}

/** A canonical text has no zero byte. */
export function isReference(value: Json): boolean {
  return value.charCodeAt(1) === 0;
}

/** Begins the keys of a stored value's rows. Empty for a text. */
export function idOfValue(value: Json): ByteString {
  return isReference(value) ? value.slice(2, 2 + NUMBER_BYTES) : "";
}

export function treeRootOf(reference: Json): ByteString {
  return reference.slice(REFERENCE_BYTES);
}

export function textBytesOf(value: Json): number {
  return isReference(value) ? getU32String(value, 2 + NUMBER_BYTES) : value.length;
}

export interface DocumentHead {
  readonly root: Json;
  readonly nextId: number;
}

export function encodeHead({
  root,
  nextId,
}: DocumentHead): Pick<ValueHeader, "type" | "encoding" | "length" | "rest"> {
  const { json: type } = ValueType;
  if (!isReference(root)) return { type, encoding: ValueEncoding.packed, length: root.length, rest: root };
  return {
    type,
    encoding: ValueEncoding.elements,
    length: textBytesOf(root),
    rest: FORMAT + numberString(nextId) + root,
  };
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeHead({ encoding, rest }: ValueHeader): DocumentHead {
  if (encoding === ValueEncoding.packed) return { root: rest, nextId: 1 };
  const root = rest.slice(1 + NUMBER_BYTES);
  if (!rest.startsWith(FORMAT) || !isReference(root) || root.length < REFERENCE_BYTES)
    throw corruptRow("the header of a JSON document");
  return { root, nextId: getNumber(rest, 1) };
}
