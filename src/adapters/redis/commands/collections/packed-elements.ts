// Finds and changes the elements of a packed hash or set. Its strings are name, value, name, value … for a hash, and the
// members alone for a set. Elements keep the order in which they were added.
import type { ByteString } from "../../../../base/index";
import type { ReplyWriter } from "../../../../resp/index";
import { PackedCursor, ValueEncoding, ValueType, packString } from "../../../../storage/index";
import type { ValueHeader } from "../../../../storage/index";
import type { LeafPart } from "./counted-tree/counted-tree";

/** The elements by name. The content of a set's member is empty. */
export type Elements = Map<ByteString, ByteString>;

export interface PackedChange {
  readonly packed: ByteString;
  /** How many elements were added or removed. */
  readonly count: number;
}

function hasContents(type: number): boolean {
  return type === ValueType.hash;
}

export function unpackElements(type: number, packed: ByteString): Elements {
  const elements: Elements = new Map();
  const cursor = new PackedCursor(packed);
  while (cursor.next()) {
    const name = cursor.text;
    if (hasContents(type)) cursor.next();
    elements.set(name, hasContents(type) ? cursor.text : "");
  }
  return elements;
}

function packElements(type: number, elements: Elements): ByteString {
  let packed = "";
  for (const [name, content] of elements) {
    packed += hasContents(type) ? packString(name) + packString(content) : packString(name);
  }
  return packed;
}

/** Writes every `step`th packed string to the reply, from that with the index `first` on. Creates no strings. */
export function replyWithPacked(reply: ReplyWriter, packed: ByteString, first: number, step: number): void {
  const cursor = new PackedCursor(packed);
  if (step === 1) {
    let count = 0;
    while (cursor.next()) count++;
    return reply.packedBulks(packed, 0, packed.length, count);
  }
  for (let at = 0; cursor.next(); at++) {
    if (at % step === first) reply.bulkPart(packed, cursor.start, cursor.end);
  }
}

/** Moves behind the name of an element. Returns false if there is no such element. */
function findName(type: number, cursor: PackedCursor, name: ByteString): boolean {
  while (cursor.next()) {
    if (cursor.is(name)) return true;
    if (hasContents(type)) cursor.next();
  }
  return false;
}

/** The content of an element; null if there is no such element. */
export function contentIn(type: number, packed: ByteString, name: ByteString): ByteString | null {
  const cursor = new PackedCursor(packed);
  if (!findName(type, cursor, name)) return null;
  if (!hasContents(type)) return "";
  cursor.next();
  return cursor.text;
}

/** Puts elements. `contents` has one for each name of a hash. */
export function packedWith(
  type: number,
  packed: ByteString,
  names: readonly ByteString[],
  contents: readonly ByteString[],
): PackedChange {
  if (names.length === 1) return packedWithOne(type, packed, names[0]!, contents[0] ?? "");
  const elements = unpackElements(type, packed);
  const before = elements.size;
  names.forEach((name, at) => elements.set(name, contents[at] ?? ""));
  return { packed: packElements(type, elements), count: elements.size - before };
}

/** The usual case. It replaces the content in place, and creates no strings for the other elements. */
function packedWithOne(
  type: number,
  packed: ByteString,
  name: ByteString,
  content: ByteString,
): PackedChange {
  const cursor = new PackedCursor(packed);
  if (!findName(type, cursor, name)) {
    const added = hasContents(type) ? packString(name) + packString(content) : packString(name);
    return { packed: packed + added, count: 1 };
  }
  if (!hasContents(type)) return { packed, count: 0 };
  cursor.next();
  return { packed: packed.slice(0, cursor.at) + packString(content) + packed.slice(cursor.end), count: 0 };
}

/** The packed elements without those that are named. */
export function packedWithout(type: number, packed: ByteString, names: ReadonlySet<ByteString>): ByteString {
  const cursor = new PackedCursor(packed);
  let kept = "";
  let keptTo = 0;
  for (let left = names.size; left > 0 && cursor.next();) {
    const { at } = cursor;
    const isRemoved = names.has(cursor.text);
    if (hasContents(type)) cursor.next();
    if (!isRemoved) continue;
    kept += packed.slice(keptTo, at);
    keptTo = cursor.end;
    left--;
  }
  return kept + packed.slice(keptTo);
}

/** Whether packed strings from outside are as many as their header says. */
export function isWhole(packed: ByteString, count: number): boolean {
  let found = 0;
  for (const cursor = new PackedCursor(packed); cursor.next();) found++;
  return found === count;
}

/** Checks the header of a hash, a set or a sorted set, except for the root of a tree. An element has `width` packed strings. */
export function isValidCollection({ encoding, length, rest }: ValueHeader, width = 1): boolean {
  if (length === 0) return false;
  return encoding === ValueEncoding.packed
    ? isWhole(rest, width * length)
    : encoding === ValueEncoding.elements;
}

/** Writes a part of packed elements, without a string for each. The first `dropped` bytes of each element are left out. */
export function replyWithPart(reply: ReplyWriter, { packed, skipped, taken }: LeafPart, dropped = 0): void {
  const cursor = new PackedCursor(packed);
  for (let at = 0; at < skipped; at++) cursor.next();
  const start = cursor.end;
  for (let at = 0; at < taken; at++) cursor.next();
  reply.packedBulks(packed, start, cursor.end, taken, dropped);
}
