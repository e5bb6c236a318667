// Copies a leaf into bytes, so that a reply can take the parts of its elements without a string for each.
import { writeText } from "../../../../base/index";
import type { ViewedBytes } from "../../../../base/index";
import { PackedCursor } from "../../../../storage/index";
import type { LeafPart } from "./counted-tree/leaf-parts";

const LEAF_BYTES = 16 * 1024;
const LEAF_ELEMENTS = 256;
const bytes = Buffer.allocUnsafeSlow(LEAF_BYTES);

/** The last leaf that was copied, and the start and the end of each wanted element in it. Only used within one call. */
export const LEAF: ViewedBytes = { bytes, view: new DataView(bytes.buffer) };
export const BORDERS = new Int32Array(2 * LEAF_ELEMENTS);

/** Returns false if the leaf is too long. */
export function copyLeaf({ packed, skipped, taken }: LeafPart, isReversed: boolean): boolean {
  if (packed.length > LEAF_BYTES || taken > LEAF_ELEMENTS) return false;
  writeText(packed, bytes, 0);
  const cursor = new PackedCursor(packed);
  cursor.skip(skipped);
  for (let at = 0; at < taken && cursor.next(); at++) {
    const place = 2 * (isReversed ? taken - 1 - at : at);
    BORDERS[place] = cursor.start;
    BORDERS[place + 1] = cursor.end;
  }
  return true;
}
