// An inner node of a tree with an order, decoded for many searches and changes in a row (busy-tree-editor.ts).
import { putVarint, textOf } from "../../../../../base/index";
import type { ByteString } from "../../../../../base/index";
import { CountCursor, childNode, childrenOf, comparePart, separatorEnd, separatorStart } from "./tree-nodes";
import { NODE_MAX_CHILDREN } from "./tree-editor";

/** A double holds this many bytes exactly. */
const HEAD_BYTES = 6;
const COUNT_MAX_BYTES = 8;
const SCRATCH = Buffer.allocUnsafeSlow(NODE_MAX_CHILDREN * COUNT_MAX_BYTES);

/** The first bytes of [start, end) as a number, padded with zeros. Texts with different heads sort like their heads. */
export function headOf(text: ByteString, start: number, end: number): number {
  let head = 0;
  for (let at = start; at < start + HEAD_BYTES; at++)
    head = head * 256 + (at < end ? text.charCodeAt(at) : 0);
  return head;
}

export class DecodedNode {
  readonly nodes: number[] = [];
  readonly counts: number[] = [];
  private readonly heads: number[] = [];
  /** `counts` has changed since it was decoded or encoded. */
  isChanged = false;
  /** The editor's count of other changes when it last compared this node with its rows. */
  checkedAt = -1;
  private countsRow: ByteString = "";

  /** The node has at most NODE_MAX_CHILDREN children. */
  constructor(readonly children: ByteString) {
    for (let child = 0; child < childrenOf(children); child++) {
      this.nodes.push(childNode(children, child));
      this.heads.push(headOf(children, separatorStart(children, child), separatorEnd(children, child)));
    }
  }

  decodeCounts(row: ByteString): void {
    if (row === this.countsRow) return;
    this.countsRow = row;
    const cursor = new CountCursor(row);
    for (let child = 0; cursor.next(); child++) this.counts[child] = cursor.count;
  }

  encodeCounts(): ByteString {
    let end = 0;
    for (const count of this.counts) end = putVarint(SCRATCH, end, count);
    this.isChanged = false;
    this.countsRow = textOf(SCRATCH, 0, end);
    return this.countsRow;
  }

  /** The same as `childFor`. `head` is that of the element. */
  childFor(element: ByteString, head: number): number {
    const { heads, children } = this;
    let low = 0;
    let high = heads.length;
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      const order =
        heads[middle]! - head ||
        comparePart(children, separatorStart(children, middle), separatorEnd(children, middle), element);
      if (order <= 0) low = middle;
      else high = middle;
    }
    return low;
  }
}
