// Checks the header of a value that comes from outside. The rows of its elements are not known here.
import {
  PackedCursor,
  ValueEncoding,
  ValueType,
  hasFieldTimes,
  withoutFieldTimes,
} from "../../../../storage/index";
import type { ValueHeader } from "../../../../storage/index";
import { decodeLongList } from "../lists/list-ends";
import type { Run } from "../lists/list-ends";
import { bodyOf, decodeFacts } from "../streams/stream-facts";
import { decodeRoot } from "./counted-tree/tree-nodes";

/** Whether commands and the sweeper can work with the header. Throws BasaltError CORRUPT_ROW if a part cannot be decoded. */
export function isValidHeader(header: ValueHeader): boolean {
  const { type, encoding, length, rest } = header;
  if (hasFieldTimes(header)) return type === ValueType.hash && isValidHeader(withoutFieldTimes(header));
  switch (type) {
    case ValueType.string:
      return encoding === ValueEncoding.inline ? rest.length === length : encoding === ValueEncoding.chunked;
    case ValueType.stream:
      decodeFacts(rest);
      return isValidCollection({ type, encoding, length, rest: bodyOf(rest) });
    case ValueType.hash:
    case ValueType.set:
    case ValueType.sortedSet:
    case ValueType.list:
      return length > 0 && isValidCollection(header);
    default:
      return false;
  }
}

function isValidCollection({
  type,
  encoding,
  length,
  rest,
}: Pick<ValueHeader, "type" | "encoding" | "length" | "rest">): boolean {
  if (encoding === ValueEncoding.packed)
    return isWhole({ packed: rest, count: type === ValueType.hash ? 2 * length : length });
  if (encoding !== ValueEncoding.elements) return false;
  if (type === ValueType.sortedSet) decodeRoot(rest);
  if (type !== ValueType.list && type !== ValueType.stream) return true;
  const { front, back, root } = decodeLongList(rest);
  decodeRoot(root);
  return isWhole(front) && isWhole(back);
}

function isWhole({ packed, count }: Run): boolean {
  let found = 0;
  for (const cursor = new PackedCursor(packed); cursor.next();) found++;
  return found === count;
}
