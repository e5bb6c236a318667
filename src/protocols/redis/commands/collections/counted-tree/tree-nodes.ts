// The rows of a counted tree as bytes. src/storage/engine/README.md, "Counted trees", has the format.
//
// An inner node has two rows, because its counts change with every insertion and its children rarely do:
//
//   children   count u16 ‖ count × (node u32 ‖ end u32) ‖ separators        `end`: where the child's separator ends
//   counts     one varint for each child: the number of elements below it
//
// Example: node 0 has the children 4 and 2. All elements from "m" on are below node 2:
//
//   0002  00000004 00000000  00000002 00000001  6d        counts 1f 20
import { getU32, putU16, putU32, textOf, writeText } from "../../../../../base/primitives/index";
import type { ByteString } from "../../../../../base/primitives/index";
import { corruptRow, getU32String, u16String, u32String } from "../../../../../storage/engine/index";

/** The number of the root, which never changes. */
export const ROOT = 0;
const TREE_FORMAT = 1;
const ROOT_HEAD_BYTES = 6;
const CHILDREN_HEAD_BYTES = 2;
const CHILD_BYTES = 8;
/** What a child counts in the size of its node, besides its separator. */
export const CHILD_COST_BYTES = 10;

/** A child of an inner node. */
export interface Child {
  readonly node: number;
  /** The number of elements below it. */
  readonly count: number;
  /** In a tree with an order: no element below this child is less, and all elements before it are. Else empty. */
  readonly separator: ByteString;
}

/** The part of a tree that lies in the header of its collection. */
export interface TreeRoot {
  /** The number of levels above the leaves. */
  height: number;
  nextNode: number;
  /** The counts of the root's children. */
  counts: ByteString;
}

export const EMPTY_TREE: Readonly<TreeRoot> = { height: 1, nextNode: 1, counts: "" };

export function encodeRoot({ height, nextNode, counts }: TreeRoot): ByteString {
  return String.fromCharCode(TREE_FORMAT, height) + u32String(nextNode) + counts;
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeRoot(rest: ByteString): TreeRoot {
  if (rest.length < ROOT_HEAD_BYTES || rest.charCodeAt(0) !== TREE_FORMAT)
    throw corruptRow("the root of a counted tree");
  return {
    height: rest.charCodeAt(1),
    nextNode: getU32String(rest, 2),
    counts: rest.slice(ROOT_HEAD_BYTES),
  };
}

export function encodeCount(count: number): ByteString {
  if (count < 0x80) return String.fromCharCode(count);
  let text = "";
  let rest = count;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) text += String.fromCharCode((rest % 0x80) | 0x80);
  return text + String.fromCharCode(rest);
}

/** Reads counts one after another. */
export class CountCursor {
  /** The present count lies in the bytes [start, end). */
  start = 0;
  end = 0;
  count = 0;

  constructor(private readonly counts: ByteString) {}

  /** Moves to the next count. Returns false behind the last one. */
  next(): boolean {
    const { counts } = this;
    let at = this.end;
    this.start = at;
    if (at === counts.length) return false;
    let byte = counts.charCodeAt(at++);
    let count = byte & 0x7f;
    for (let scale = 0x80; byte >= 0x80; scale *= 0x80) {
      byte = counts.charCodeAt(at++);
      count += (byte & 0x7f) * scale;
    }
    this.end = at;
    this.count = count;
    return true;
  }
}

/** The first child's separator is left out: it only matters to the node above. */
export function encodeChildren(children: readonly Child[]): ByteString {
  let head = u16String(children.length);
  let separators = "";
  children.forEach(({ node, separator }, at) => {
    if (at > 0) separators += separator;
    head += u32String(node) + u32String(separators.length);
  });
  return head + separators;
}

export function encodeCounts(children: readonly Child[]): ByteString {
  let counts = "";
  for (const { count } of children) counts += encodeCount(count);
  return counts;
}

export function decodeChildren(row: ByteString, counts: ByteString): Child[] {
  const children: Child[] = [];
  const cursor = new CountCursor(counts);
  for (let at = 0; cursor.next(); at++) {
    const separator = row.slice(separatorStart(row, at), separatorEnd(row, at));
    children.push({ node: childNode(row, at), count: cursor.count, separator });
  }
  return children;
}

/** The two rows of an inner node. */
export interface NodeRows {
  readonly children: ByteString;
  readonly counts: ByteString;
}

/** Longer rows are decoded and encoded as a whole. */
const SCRATCH_BYTES = 16 * 1024;
const SCRATCH = Buffer.allocUnsafeSlow(SCRATCH_BYTES);

/**
 * Replaces the children from `from` up to, but not including, `to` by at least one other. The first new child takes the separator
 * of the first old one. Hardly anything is decoded, because this runs whenever a leaf is cut. Undefined if the node is too long.
 */
export function withReplacedChildren(
  { children: row, counts }: NodeRows,
  from: number,
  to: number,
  added: readonly Child[],
): NodeRows | undefined {
  const before = childrenOf(row);
  const after = before - (to - from) + added.length;
  let separators = "";
  for (let at = 1; at < added.length; at++) separators += added[at]!.separator;
  const separatorsAt = CHILDREN_HEAD_BYTES + before * CHILD_BYTES;
  const keptEnd = separatorEnd(row, from);
  const restStart = separatorEnd(row, to - 1);
  const bytes = row.length + (after - before) * CHILD_BYTES + separators.length - (restStart - keptEnd);
  if (bytes > SCRATCH_BYTES) return undefined;

  putU16(SCRATCH, 0, after);
  let at = CHILDREN_HEAD_BYTES + from * CHILD_BYTES;
  writeText(row.slice(CHILDREN_HEAD_BYTES, at), SCRATCH, CHILDREN_HEAD_BYTES);
  let end = keptEnd - separatorsAt;
  added.forEach(({ node, separator }, index) => {
    if (index > 0) end += separator.length;
    putU32(SCRATCH, at, node);
    putU32(SCRATCH, at + 4, end);
    at += CHILD_BYTES;
  });
  writeText(row.slice(CHILDREN_HEAD_BYTES + to * CHILD_BYTES, separatorsAt), SCRATCH, at);
  const moved = end - (restStart - separatorsAt);
  for (let child = to; child < before; child++, at += CHILD_BYTES) {
    putU32(SCRATCH, at + 4, getU32(SCRATCH, at + 4) + moved);
  }
  writeText(row.slice(separatorsAt, keptEnd) + separators + row.slice(restStart), SCRATCH, at);
  return { children: textOf(SCRATCH, 0, bytes), counts: withReplacedCounts(counts, from, to, added) };
}

/** Removes the children from `from` up to, but not including, `to`. Undefined if none remains, or if the node is too long. */
export function withoutChildren(rows: NodeRows, from: number, to: number): NodeRows | undefined {
  if (to - from === childrenOf(rows.children)) return undefined;
  // A neighbour replaces itself and the removed children.
  const neighbour = from === 0 ? to : from - 1;
  return withReplacedChildren(rows, Math.min(from, neighbour), Math.max(to, neighbour + 1), [
    childAt(rows, neighbour),
  ]);
}

/** A child without its separator. */
export function childAt({ children, counts }: NodeRows, child: number): Child {
  const cursor = new CountCursor(counts);
  for (let passed = 0; passed <= child; passed++) cursor.next();
  return { node: childNode(children, child), count: cursor.count, separator: "" };
}

function withReplacedCounts(
  counts: ByteString,
  from: number,
  to: number,
  added: readonly Child[],
): ByteString {
  const cursor = new CountCursor(counts);
  let child = 0;
  while (child < from && cursor.next()) child++;
  const start = cursor.end;
  while (child < to && cursor.next()) child++;
  return counts.slice(0, start) + encodeCounts(added) + counts.slice(cursor.end);
}

/** The number of children of a node, and the bytes that `cutChildren` counts for them. */
export function sizeOfChildren(row: ByteString): { readonly count: number; readonly bytes: number } {
  const count = childrenOf(row);
  return { count, bytes: row.length - CHILDREN_HEAD_BYTES + count * (CHILD_COST_BYTES - CHILD_BYTES) };
}

export function childNode(row: ByteString, child: number): number {
  return getU32String(row, CHILDREN_HEAD_BYTES + child * CHILD_BYTES);
}

export function childrenOf(row: ByteString): number {
  return (row.charCodeAt(0) << 8) | row.charCodeAt(1);
}

export function separatorEnd(row: ByteString, child: number): number {
  return CHILDREN_HEAD_BYTES + childrenOf(row) * CHILD_BYTES + bytesOfSeparators(row, child);
}

/** The length of the separators up to and including that of `child`. */
function bytesOfSeparators(row: ByteString, child: number): number {
  return getU32String(row, CHILDREN_HEAD_BYTES + child * CHILD_BYTES + 4);
}

/** The first separator is empty, so it starts where it ends. */
export function separatorStart(row: ByteString, child: number): number {
  return separatorEnd(row, Math.max(0, child - 1));
}

/** The child below which an element belongs: the last one whose separator is not greater. */
export function childFor(row: ByteString, element: ByteString): number {
  let low = 0;
  let high = childrenOf(row);
  const separatorsAt = CHILDREN_HEAD_BYTES + high * CHILD_BYTES;
  while (high - low > 1) {
    const middle = (low + high) >> 1;
    const start = separatorsAt + bytesOfSeparators(row, middle - 1);
    if (comparePart(row, start, separatorsAt + bytesOfSeparators(row, middle), element) <= 0) low = middle;
    else high = middle;
  }
  return low;
}

/** Beyond this length, the engine's comparison of strings is faster than a loop. */
const LONG_COMPARISON_BYTES = 1024;

/** Compares the bytes [start, end) of `source` with `text`. Creates no string if one of them is short. */
export function comparePart(source: ByteString, start: number, end: number, text: ByteString): number {
  const length = Math.min(end - start, text.length);
  if (length > LONG_COMPARISON_BYTES) {
    const part = source.slice(start, end);
    return part === text ? 0 : part < text ? -1 : 1;
  }
  for (let i = 0; i < length; i++) {
    const difference = source.charCodeAt(start + i) - text.charCodeAt(i);
    if (difference !== 0) return difference;
  }
  return end - start - text.length;
}

/** The shortest text that is greater than `lower` and not greater than `upper`, where `lower` < `upper`. */
export function separatorBetween(lower: ByteString, upper: ByteString): ByteString {
  let same = 0;
  while (same < lower.length && lower.charCodeAt(same) === upper.charCodeAt(same)) same++;
  return upper.slice(0, same + 1);
}
