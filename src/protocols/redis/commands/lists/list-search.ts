// Finds elements by their index or their bytes.
import type { ByteString } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import { PackedCursor } from "../../../../storage/engine/index";
import { LEAF, copyBytesOfLeaf } from "../collections/copied-leaf";
import { eachParts } from "../collections/counted-tree/leaf-parts";
import type { LeafPart } from "../collections/counted-tree/leaf-parts";
import type { ListView } from "./list-view";

/** The elements from index `from` up to, but not including, `to`. */
export interface IndexRange {
  readonly from: number;
  readonly to: number;
}

/** Converts the first and the last index of a range, as LRANGE takes them, for a list of `length` elements. */
export function rangeWithin(length: number, first: number, last: number): IndexRange {
  const from = Math.max(0, first < 0 ? first + length : first);
  const to = Math.min(length, (last < 0 ? last + length : last) + 1);
  return from < to ? { from, to } : { from: 0, to: 0 };
}

export interface Search {
  /** How many indexes are wanted. */
  readonly limit: number;
  /** Searches from the last element to the first. */
  readonly isReversed?: boolean;
  /** How many matches are passed over first. */
  readonly skipped?: number;
  /** How many elements are compared. */
  readonly maxCompared?: number;
}

/** The indexes of elements that equal `element`, in the order of the search. */
export function* indexesOf(list: ListView, element: ByteString, search: Search): Steps<number[]> {
  const { length } = list;
  const { limit, isReversed = false, maxCompared = length } = search;
  let { skipped = 0 } = search;
  const found: number[] = [];
  const from = isReversed ? Math.max(0, length - maxCompared) : 0;
  const to = isReversed ? length : Math.min(length, maxCompared);
  yield* eachParts(list, from, to, isReversed, (parts, first) => {
    let index = isReversed ? parts.reduce((end, { taken }) => end + taken, first) : first;
    for (const part of isReversed ? parts.toReversed() : parts) {
      const indexes = findIn(part, element, isReversed ? index - part.taken : index);
      index += isReversed ? -part.taken : part.taken;
      if (indexes === undefined) continue;
      for (const at of isReversed ? indexes.reverse() : indexes) {
        if (skipped-- <= 0 && found.push(at) >= limit) return false;
      }
    }
    return true;
  });
  return found;
}

/** The indexes of the elements that equal `element`, if there are any. The first one of the part has the index `first`. */
function findIn(
  { packed, skipped, taken }: LeafPart,
  element: ByteString,
  first: number,
): number[] | undefined {
  let indexes: number[] | undefined;
  const { length } = element;
  const last = element.charCodeAt(length - 1);
  const cursor = new PackedCursor(packed);
  cursor.skip(skipped);
  const isCopied = copyBytesOfLeaf(packed);
  const { bytes } = LEAF;
  // Most elements are passed by their length and their last byte, without the cursor.
  for (let at = 0, { end } = cursor; at < taken; at++) {
    const size = isCopied ? bytes[end]! : 0x80;
    if (size < 0x80 && (size !== length || (size > 0 && bytes[end + size] !== last))) {
      end += 1 + size;
      continue;
    }
    cursor.end = end;
    if (cursor.next() && cursor.is(element)) {
      indexes ??= [];
      indexes.push(first + at);
    }
    ({ end } = cursor);
  }
  return indexes;
}
