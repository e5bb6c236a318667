// Decodes long lists and counted trees as src/storage/engine/README.md describes them. Every count that the rows repeat is checked.
import { assert } from "../../../src/base/primitives/index";
import type { ByteString } from "../../../src/base/primitives/index";
import { PackedCursor, getU32String, u32String, unpackStrings } from "../../../src/storage/engine/index";

/** The rows of one collection, or of a part of it, by their sub-keys. */
export type Rows = ReadonlyMap<ByteString, ByteString>;

const LIST_HEAD_BYTES = 3;
const ROOT_HEAD_BYTES = 6;

/** The first and the last elements lie in the header, and the others in a tree. */
export function longList(rows: Rows, rest: ByteString): ByteString[] {
  assert(rest.charCodeAt(0) === 2, "a long list has format 2");
  const ends = new PackedCursor(rest.slice(LIST_HEAD_BYTES));
  const [front, back] = [1, 2].map((at) => {
    assert(ends.next(), "a long list has two ends");
    const elements = unpackStrings(ends.text);
    assert(elements.length === rest.charCodeAt(at), "the header knows how many elements each end has");
    return elements;
  }) as [ByteString[], ByteString[]];
  return [...front, ...treeElements(rows, ends.packed.slice(ends.end)), ...back];
}

/** All elements of a counted tree, in order. */
export function treeElements(rows: Rows, root: ByteString): ByteString[] {
  assert(root.charCodeAt(0) === 1, "the root of a tree has format 1");
  // A tree gets its first row with its first element.
  if (root.length === ROOT_HEAD_BYTES && rows.size === 0) return [];
  const left = new Map(rows);
  const take = (subKey: ByteString): ByteString => {
    const row = left.get(subKey);
    assert(row !== undefined, `a tree has the row ${Buffer.from(subKey, "latin1").toString("hex")}`);
    left.delete(subKey);
    return row;
  };
  const below = (node: number, level: number): ByteString[] => {
    const row = take(u32String(node));
    if (level === 0) return unpackStrings(row);
    const counts = varintsOf(node === 0 ? root.slice(6) : take(`${u32String(node)}\0`));
    const children = (row.charCodeAt(0) << 8) | row.charCodeAt(1);
    assert(counts.length === children, "each child has a count");
    return counts.flatMap((count, at) => {
      const elements = below(getU32String(row, 2 + 8 * at), level - 1);
      assert(elements.length === count, "a node knows how many elements are below its children");
      return elements;
    });
  };
  const elements = below(0, root.charCodeAt(1));
  assert(left.size === 0, "every row of a tree belongs to a node");
  return elements;
}

function varintsOf(bytes: ByteString): number[] {
  const numbers = bytes.match(/[\x80-\xff]*[^\x80-\xff]/g) ?? [];
  return numbers.map((each) =>
    Buffer.from(each, "latin1").reduceRight((sum, byte) => sum * 128 + (byte & 127), 0),
  );
}
