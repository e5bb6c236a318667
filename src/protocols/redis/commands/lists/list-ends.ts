// The layout of a long list. The elements near its ends lie in the header row, and all others in a counted tree:
//
//   header   front "a" "b"   back "y" "z"   root of the tree            tree   "c" "d" … "x"
//
// So a queue writes one short row for most of its commands. When an end has grown too long, its elements move to the tree
// together. When it is empty, some come back. src/storage/engine/README.md, "Lists", has the format.
import type { ByteString } from "../../../../base/primitives/index";
import { PackedCursor, ValueEncoding, packString } from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import { isWhole } from "../collections/packed-elements";
import { decodeRoot } from "../collections/counted-tree/tree-nodes";

/** Packed elements that follow one another. */
export interface Run {
  readonly packed: ByteString;
  readonly count: number;
}

export interface LongList {
  readonly front: Run;
  readonly back: Run;
  /** The root of the tree. */
  readonly root: ByteString;
}

/**
 * The header of a list or a stream. An editor that has made it leaves `decoded` in it. While the header is held (kv/batches/held-changes.ts),
 * the next editor then need not read `rest`, which would make V8 copy all its pieces into one string.
 */
export interface SequenceHeader extends Pick<ValueHeader, "length" | "encoding" | "rest"> {
  readonly decoded?: LongList | undefined;
}

// These limits may change at any time, because a reader accepts longer ends, of up to 255 elements.
export const END_MAX_ELEMENTS = 32;
export const END_MAX_BYTES = 512;

export const EMPTY_RUN: Run = { packed: "", count: 0 };

const FORMAT = 2;
const HEAD_BYTES = 3;

/** Encodes the part of a long list that lies in its header. */
export function encodeLongList({ front, back, root }: LongList): ByteString {
  const head = String.fromCharCode(FORMAT, front.count, back.count);
  return head + packString(front.packed) + packString(back.packed) + root;
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeLongList(rest: ByteString): LongList {
  // The first lists had all elements in the tree, whose root has format 1.
  if (rest.charCodeAt(0) !== FORMAT) return { front: EMPTY_RUN, back: EMPTY_RUN, root: rest };
  const cursor = new PackedCursor(rest.slice(HEAD_BYTES));
  cursor.next();
  const front = { packed: cursor.text, count: rest.charCodeAt(1) };
  cursor.next();
  const back = { packed: cursor.text, count: rest.charCodeAt(2) };
  return { front, back, root: rest.slice(HEAD_BYTES + cursor.end) };
}

/** The elements from index `from` up to, but not including, `to`. Indexes outside the run are left out. */
export function elementsBetween({ packed, count }: Run, from: number, to: number): ByteString[] {
  const elements: ByteString[] = [];
  if (to <= 0 || from >= count) return elements;
  const cursor = new PackedCursor(packed);
  for (let index = 0; index < to && cursor.next(); index++) if (index >= from) elements.push(cursor.text);
  return elements;
}

/** Replaces the elements from index `from` up to, but not including, `to`. */
export function withReplaced({ packed, count }: Run, from: number, to: number, by: Run): Run {
  const cursor = new PackedCursor(packed);
  let index = 0;
  while (index < from && cursor.next()) index++;
  const start = cursor.end;
  while (index < to && cursor.next()) index++;
  return {
    packed: packed.slice(0, start) + by.packed + packed.slice(cursor.end),
    count: count - (to - from) + by.count,
  };
}

/** Checks the part of a header from outside that has the elements of a list or a stream. Throws BasaltError CORRUPT_ROW. */
export function isValidSequence({ encoding, length }: ValueHeader, rest: ByteString): boolean {
  if (encoding !== ValueEncoding.elements) return encoding === ValueEncoding.packed && isWhole(rest, length);
  const { front, back, root } = decodeLongList(rest);
  decodeRoot(root);
  return isWhole(front.packed, front.count) && isWhole(back.packed, back.count);
}
