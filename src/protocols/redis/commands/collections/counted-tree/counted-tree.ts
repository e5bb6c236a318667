// Reads a counted tree: a B+ tree over strings, in which every inner node knows how many elements lie below each child.
// So an element is found by its rank as fast as by its bytes. Large lists, sorted sets and streams are stored in such
// trees. Every node is a row of its own:
//
//                      root      counts 31, 32        children 4, 2       separators "", "m"
//                              ╱              ╲
//     leaf 4   "a" "b" … "lynx"                leaf 2   "m" "mole" … "zebra"          strings as in a packed collection
//
// There are two kinds. A tree with an order holds different strings in the order of their bytes. A list's tree holds any
// strings in any order, and has empty separators.
//
//   list         the element                           found by rank
//   sorted set   score as 8 ordered bytes ‖ member     found by rank, score or member
//   stream       id as 16 bytes ‖ fields               found by rank or id
//
// A read returns `notReady` if a row is not in memory, as the reads of a session do. A place is void after the next change.
import { assert } from "../../../../../base/primitives/index";
import type { ByteString } from "../../../../../base/primitives/index";
import { notReady } from "../../../../../database/kv/index";
import type { NotReady, Reader, RowWriter, Session, Steps } from "../../../../../database/kv/index";
import { PackedCursor, nodeKey } from "../../../../../storage/engine/index";
import { eachSlice, elementsIn } from "./leaf-parts";
import type { LeafPart, PageVisitor } from "./leaf-parts";
import { CountCursor, ROOT, childFor, childNode, childrenOf, comparePart, decodeRoot } from "./tree-nodes";
import type { TreeRoot } from "./tree-nodes";

/** The part of a reader through which a tree is read. Without `getNode`, its rows are found by their keys. */
export type TreeReader = Pick<Reader, "get"> & Partial<Pick<Reader, "getNode">>;
/** The same for a session. */
export type TreeRows = TreeReader &
  Pick<RowWriter, "put" | "delete"> &
  Partial<Pick<Session, "putNode" | "deleteGarbage">>;

/** An inner node on the way to an element, and the child that leads there. */
export interface Step {
  readonly node: number;
  readonly children: ByteString;
  readonly counts: ByteString;
  readonly child: number;
  /** The elements below the child. Their number lies in the bytes [countStart, countEnd) of `counts`. */
  readonly count: number;
  readonly countStart: number;
  readonly countEnd: number;
}

/** A place between two elements, or that of the element which follows it. */
export interface TreePosition {
  /** From the root down. Empty in an empty tree. */
  readonly steps: readonly Step[];
  /** The number of elements before this place. */
  readonly rank: number;
  readonly leaf: number;
  readonly packed: ByteString;
  /** The number of elements before this place in its leaf. */
  readonly index: number;
  /** The element with its length lies in the bytes [at, end) of the leaf. Both are equal if no element follows. */
  readonly at: number;
  readonly end: number;
  /** The element at this place; undefined behind the last one of the leaf. */
  readonly element: ByteString | undefined;
}

export interface Descent {
  readonly steps: readonly Step[];
  readonly leaf: number;
  /** The number of elements before the leaf. */
  readonly before: number;
}

export class CountedTree {
  protected readonly root: TreeRoot;

  /** `prefix` begins the keys of all rows of this tree. `root` comes from the header. */
  constructor(
    protected readonly rows: TreeReader,
    protected readonly prefix: ByteString,
    root: ByteString,
  ) {
    this.root = decodeRoot(root);
  }

  get length(): number {
    let length = 0;
    const cursor = new CountCursor(this.root.counts);
    while (cursor.next()) length += cursor.count;
    return length;
  }

  /** The place of the element with this rank. A rank of `length` gives the place behind the last element. */
  at(rank: number): TreePosition | NotReady {
    const descent = this.descend(rank, undefined);
    if (descent === notReady) return notReady;
    const packed = this.leafRow(descent);
    if (packed === notReady) return notReady;
    const cursor = new PackedCursor(packed);
    const index = rank - descent.before;
    cursor.skip(index);
    return placeOf(descent, cursor, index);
  }

  /**
   * The place of the first element that is not less than `key`. Only for a tree with an order. Without `withRank`, it is found
   * faster, but its rank may be wrong.
   */
  find(key: ByteString, withRank = true): TreePosition | NotReady {
    const descent = this.descend(0, key, withRank);
    if (descent === notReady) return notReady;
    const packed = this.leafRow(descent);
    if (packed === notReady) return notReady;
    const cursor = new PackedCursor(packed);
    let index = 0;
    while (cursor.next()) {
      if (comparePart(packed, cursor.start, cursor.end, key) >= 0) return placed(descent, cursor, index);
      index++;
    }
    return placed(descent, cursor, index);
  }

  /** The elements with the ranks [from, to). */
  slice(from: number, to: number): ByteString[] | NotReady {
    const parts = this.parts(from, to);
    return parts === notReady ? notReady : elementsIn(parts);
  }

  /** The leaves with the ranks [from, to). Asks for all of them first, so that missing ones are loaded together. */
  parts(from: number, to: number): readonly LeafPart[] | NotReady {
    const leaves: LeafPart[] = [];
    const visit = (node: number, level: number, counts: ByteString, before: number): boolean => {
      const children = this.row(childrenRow(node));
      if (children === notReady) return false;
      let isReady = true;
      const cursor = new CountCursor(counts);
      let rank = before;
      for (let child = 0; rank < to && cursor.next(); child++) {
        const { count } = cursor;
        const start = rank;
        rank += count;
        if (rank <= from) continue;
        const below = childNode(children, child);
        if (level > 1) {
          const belowCounts = this.row(countsRow(below));
          if (belowCounts === notReady || !visit(below, level - 1, belowCounts, start)) isReady = false;
          continue;
        }
        const packed = this.row(childrenRow(below));
        if (packed === notReady) isReady = false;
        else {
          const skipped = Math.max(0, from - start);
          leaves.push({ packed, skipped, taken: Math.min(count, to - start) - skipped });
        }
      }
      return isReady;
    };
    if (this.root.counts === "") return leaves;
    return visit(ROOT, this.root.height, this.root.counts, 0) ? leaves : notReady;
  }

  /**
   * Whether the ranks [from, to) lie in at most `maxRows` rows that may be long. No leaf is read for this: a long element has a leaf of its
   * own, so the counts show where one can be. Inner nodes count, too, because of their separators.
   */
  isLight(from: number, to: number, maxRows: number): boolean | NotReady {
    if (to - from <= maxRows) return true;
    let [left, isReady] = [maxRows + this.root.height - 1, true];
    const visit = (node: number, level: number, counts: ByteString, before: number): void => {
      const children = level > 1 ? this.row(childrenRow(node)) : "";
      if (children === notReady) {
        isReady = false;
        return;
      }
      const cursor = new CountCursor(counts);
      for (let child = 0, rank = before; rank < to && left >= 0 && cursor.next(); child++) {
        rank += cursor.count;
        if (rank <= from) continue;
        if (level > 1 || cursor.count === 1) left--;
        if (level === 1) continue;
        const below = childNode(children, child);
        const belowCounts = this.row(countsRow(below));
        if (belowCounts === notReady) isReady = false;
        else visit(below, level - 1, belowCounts, rank - cursor.count);
      }
    };
    visit(ROOT, this.root.height, this.root.counts, 0);
    return isReady ? left >= 0 : notReady;
  }

  /** Visits the elements with the ranks [from, to). See `eachSlice`. */
  eachPage(from: number, to: number, isReversed: boolean, visit: PageVisitor): Steps {
    return eachSlice(this, from, to, isReversed, visit);
  }

  // ──────────────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** The way to a leaf: to that of an element, or else to that of a rank. */
  protected descend(rank: number, element: ByteString | undefined, withRank = true): Descent | NotReady {
    const steps: Step[] = [];
    let { counts } = this.root;
    let node = ROOT;
    let before = 0;
    if (counts === "") return { steps, leaf: ROOT, before };
    for (let level = this.root.height; level > 0; level--) {
      const children = this.row(childrenRow(node));
      if (children === notReady) return notReady;
      const wanted = element === undefined ? -1 : childFor(children, element);
      // This loop runs for many children, so it decodes their counts itself.
      let child = 0;
      let count: number;
      let countStart: number;
      let countEnd = 0;
      // Small counts have one byte each.
      if (!withRank && counts.length === childrenOf(children)) {
        child = wanted;
        countEnd = wanted;
      }
      for (; ; child++) {
        countStart = countEnd;
        let byte = counts.charCodeAt(countEnd++);
        count = byte & 0x7f;
        for (let scale = 0x80; byte >= 0x80; scale *= 0x80) {
          byte = counts.charCodeAt(countEnd++);
          count += (byte & 0x7f) * scale;
        }
        if (countEnd === counts.length) break;
        if (wanted < 0 ? rank < before + count : child === wanted) break;
        before += count;
      }
      steps.push({ node, children, counts, child, count, countStart, countEnd });
      node = childNode(children, child);
      if (level === 1) break;
      const next = this.row(countsRow(node));
      if (next === notReady) return notReady;
      counts = next;
    }
    return { steps, leaf: node, before };
  }

  private leafRow({ steps, leaf }: Descent): ByteString | NotReady {
    return steps.length === 0 ? "" : this.row(childrenRow(leaf));
  }

  /** A row of the tree. `number` comes from `childrenRow` or `countsRow`. */
  protected row(number: number): ByteString | NotReady {
    const row = readNode(this.rows, this.prefix, number);
    assert(row !== null, "every node of a counted tree has its rows");
    return row;
  }
}

export function readNode(rows: TreeReader, prefix: ByteString, number: number): ByteString | null | NotReady {
  return rows.getNode === undefined ? rows.get(nodeKey(prefix, number)) : rows.getNode(prefix, number);
}

/** null deletes the row. */
export function writeNode(rows: TreeRows, prefix: ByteString, number: number, row: ByteString | null): void {
  if (rows.putNode !== undefined) rows.putNode(prefix, number, row);
  else if (row === null) rows.delete(nodeKey(prefix, number));
  else rows.put(nodeKey(prefix, number), row);
}

/** Names the row of a leaf, or that with the children of an inner node. */
export function childrenRow(node: number): number {
  return node * 2;
}

/** Names the row with the counts of an inner node other than the root. */
export function countsRow(node: number): number {
  return node * 2 + 1;
}

function placeOf(descent: Descent, cursor: PackedCursor, index: number): TreePosition {
  cursor.next();
  return placed(descent, cursor, index);
}

function placed({ steps, leaf, before }: Descent, cursor: PackedCursor, index: number): TreePosition {
  const { packed, at, end } = cursor;
  const element = at === end ? undefined : cursor.text;
  return { steps, rank: before + index, leaf, packed, index, at, end, element };
}
