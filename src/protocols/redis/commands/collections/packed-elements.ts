// Finds and changes the elements of a packed hash or set. Its strings are name, value, name, value … for a hash, and the
// members alone for a set. Elements keep the order in which they were added.
import type { ByteString } from "../../../../base/primitives/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import { PackedCursor, ValueEncoding, ValueType, packString } from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import type { LeafPart } from "./counted-tree/leaf-parts";

/** The elements by name. The content of a set's member is empty. */
export type Elements = Map<ByteString, ByteString>;

export interface PackedChange {
  readonly packed: ByteString;
  /** How many elements were added or removed. */
  readonly count: number;
}

/** Up to this many names are compared with each element. For more, a `Map` is faster. */
const FEW_NAMES = 16;
const COPIED_BYTES = 1024;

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

/** Writes every `step`th of `count` packed strings to the reply, from that with the index `first` on. Creates no strings. */
export function replyWithPacked(
  reply: ReplyWriter,
  packed: ByteString,
  count: number,
  first = 0,
  step: 1 | 2 = 1,
): void {
  if (count === 0) return;
  const cursor = new PackedCursor(packed);
  cursor.skip(first);
  reply.packedBulks(packed, cursor.end, packed.length, count - first, 0, step);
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

/** The contents of several elements, with null for each absent one. */
export function contentsIn(
  type: number,
  packed: ByteString,
  names: readonly ByteString[],
): (ByteString | null)[] {
  const contents: (ByteString | null)[] = [];
  const elements = names.length > FEW_NAMES ? unpackElements(type, packed) : undefined;
  for (const name of names)
    contents.push(elements === undefined ? contentIn(type, packed, name) : (elements.get(name) ?? null));
  return contents;
}

/** Puts elements. `contents` has one for each name of a hash. */
export function packedWith(
  type: number,
  packed: ByteString,
  names: readonly ByteString[],
  contents: readonly ByteString[],
): PackedChange {
  if (names.length <= FEW_NAMES && areDistinct(names)) return packedWithFew(type, packed, names, contents);
  const elements = unpackElements(type, packed);
  const before = elements.size;
  names.forEach((name, at) => elements.set(name, contents[at] ?? ""));
  return { packed: packElements(type, elements), count: elements.size - before };
}

function areDistinct(names: readonly ByteString[]): boolean {
  for (let at = 1; at < names.length; at++)
    for (let other = 0; other < at; other++) if (names[other] === names[at]) return false;
  return true;
}

/** The usual case. It passes once over the elements, and creates no strings for those that stay. */
function packedWithFew(
  type: number,
  packed: ByteString,
  names: readonly ByteString[],
  contents: readonly ByteString[],
): PackedChange {
  const cursor = new PackedCursor(packed);
  let [result, keptTo] = ["", 0];
  // A bit for each name that was not found yet.
  let missing = 2 ** names.length - 1;
  while (missing !== 0 && cursor.next()) {
    let at = 0;
    while (at < names.length && !cursor.is(names[at]!)) at++;
    if (hasContents(type)) cursor.next();
    if (at === names.length) continue;
    missing &= ~(1 << at);
    if (!hasContents(type)) continue;
    result += packed.slice(keptTo, cursor.at) + packString(contents[at]!);
    keptTo = cursor.end;
  }
  result += packed.slice(keptTo);
  let count = 0;
  for (let at = 0; missing !== 0; at++, missing >>= 1) {
    if ((missing & 1) === 0) continue;
    result += hasContents(type) ? packString(names[at]!) + packString(contents[at]!) : packString(names[at]!);
    count++;
  }
  return { packed: result, count };
}

/** The packed elements without those that are named. */
export function packedWithout(type: number, packed: ByteString, names: ReadonlySet<ByteString>): ByteString {
  const cursor = new PackedCursor(packed);
  // Comparing with a few names is faster than hashing each element.
  const few = names.size <= FEW_NAMES ? [...names] : undefined;
  const isPresent = (name: ByteString): boolean => cursor.is(name);
  let kept = "";
  let keptTo = 0;
  for (let left = names.size; left > 0 && cursor.next();) {
    const { at } = cursor;
    const isRemoved = few?.some(isPresent) ?? names.has(cursor.text);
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
  cursor.skip(skipped);
  const start = cursor.end;
  // Finding the end of a short leaf takes longer than copying it.
  if (packed.length - start > COPIED_BYTES) cursor.skip(taken);
  reply.packedBulks(packed, start, cursor.end > start ? cursor.end : packed.length, taken, dropped);
}
