// Copies a leaf into bytes, so that a reply can take the parts of its elements without a string for each. Bytes are also searched faster.
import { writeText } from "../../../../base/primitives/index";
import type { ByteString, ViewedBytes } from "../../../../base/primitives/index";
import { corruptRow } from "../../../../storage/engine/index";
import type { LeafPart } from "./counted-tree/leaf-parts";

const LEAF_BYTES = 16 * 1024;
const LEAF_ELEMENTS = 256;
const bytes = Buffer.allocUnsafeSlow(LEAF_BYTES);

/** The last leaf that was copied, and the start and the end of each wanted element in it. Only used within one call. */
export const LEAF: ViewedBytes = { bytes, view: new DataView(bytes.buffer) };
export const BORDERS = new Int32Array(2 * LEAF_ELEMENTS);

/** Returns false if the leaf is too long. */
export function copyBytesOfLeaf(packed: ByteString): boolean {
  if (packed.length <= LEAF_BYTES) writeText(packed, bytes, 0);
  return packed.length <= LEAF_BYTES;
}

/** The same with the borders. */
export function copyLeaf({ packed, skipped, taken }: LeafPart, isReversed: boolean): boolean {
  if (taken > LEAF_ELEMENTS || !copyBytesOfLeaf(packed)) return false;
  for (let at = -skipped, end = 0; at < taken; at++) {
    let length = bytes[end++]!;
    // A leaf of this size has no longer length.
    if (length >= 0x80) length += (bytes[end++]! - 1) << 7;
    if (end + length > packed.length) throw corruptRow("a packed collection is cut short");
    if (at >= 0) {
      const place = 2 * (isReversed ? taken - 1 - at : at);
      BORDERS[place] = end;
      BORDERS[place + 1] = end + length;
    }
    end += length;
  }
  return true;
}
