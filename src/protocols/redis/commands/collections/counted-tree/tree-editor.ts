// Changes a counted tree. The editor keeps the new rows and writes each of them once, at `flush`. So a command that adds
// a hundred elements to one leaf logs that leaf once:
//
//   tree = new TreeEditor(session, prefix, header.rest, true)
//   place = tree.find(element)             may answer `notReady`, before anything has changed
//   tree.insert(place, element)            always succeeds
//   rest = tree.flush()                    puts the changed rows, and returns the new root for the header
//
// Three rules keep the tree fast, whatever the order of the changes:
//
// - A full leaf or node is cut in the middle, but at the ends of the tree only the new element moves to a new leaf. So
//   a queue or a stream has full leaves. In a sorted set, one neighbour moves with it. Otherwise an element that comes
//   and goes would create and remove a leaf each time.
// - A leaf that has become small joins a neighbour, if that is in memory. At the ends of the tree it stays alone,
//   because a queue will soon empty or fill it.
// - An inner node goes when it is empty. The root takes over the children of an only child.
import type { ByteString } from "../../../../../base/primitives/index";
import { loaded, notReady } from "../../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../../database/kv/index";
import { PackedCursor, packString } from "../../../../../storage/engine/index";
import { CountedTree, childrenRow, countsRow, writeNode } from "./counted-tree";
import type { TreePosition, Step, TreeRows } from "./counted-tree";
import { deleteDropped } from "./dropped-rows";
import {
  CHILD_COST_BYTES,
  CountCursor,
  ROOT,
  childAt,
  childNode,
  childrenOf,
  decodeChildren,
  encodeChildren,
  encodeCount,
  encodeCounts,
  encodeRoot,
  separatorBetween,
  sizeOfChildren,
  withReplacedChildren,
  withoutChildren,
} from "./tree-nodes";
import type { Child, NodeRows } from "./tree-nodes";

// These limits may change at any time, because a reader accepts nodes of any size. A change writes a whole leaf, so
// small leaves make writes cheap.
export const LEAF_MAX_ELEMENTS = 64;
export const LEAF_MAX_BYTES = 512;
/**
 * A leaf below half of this share joins a neighbour, if both together stay within it. In a tree with an order, new elements will fill the gaps.
 * The middle of a list only shrinks, and is searched as a whole.
 */
const JOINED_SHARE = { ordered: 1 / 2, unordered: 1 } as const;
export const NODE_MAX_CHILDREN = 128;
/** Longer rows would not stay in memory. */
const NODE_MAX_BYTES = 4000;
/** About a millisecond of work. */
const LEAVES_A_TURN = 500;

export interface PackedElements {
  readonly packed: ByteString;
  readonly count: number;
}

/** Where a node is cut: only the first or the last part leaves it, or it is cut in the middle. */
type Cut = "first" | "last" | "middle";

export class TreeEditor extends CountedTree {
  private readonly session: TreeRows;
  private readonly isOrdered: boolean;
  /** New rows by their numbers. null for a deleted one. */
  private changes = new Map<number, ByteString | null>();

  constructor(
    session: TreeRows,
    prefix: ByteString,
    root: ByteString,
    isOrdered: boolean,
    private readonly maxChildren = NODE_MAX_CHILDREN,
  ) {
    super(session, prefix, root);
    this.session = session;
    this.isOrdered = isOrdered;
  }

  /** Puts the changed rows, and returns the root for the header. The editor may be used again. */
  flush(): ByteString {
    const { changes, session, prefix } = this;
    if (changes.size > 0) this.changes = new Map();
    for (const [number, row] of changes) writeNode(session, prefix, number, row);
    return encodeRoot(this.root);
  }

  /** Inserts an element before the place. In a tree with an order, `find(element)` has returned the place. */
  insert(place: TreePosition, element: ByteString): void {
    this.insertPacked(place, packString(element), 1);
  }

  /** Inserts packed elements before the place. They must fit into a leaf. In a tree with an order, the place is one of its ends. */
  insertPacked(place: TreePosition, text: ByteString, added: number): void {
    const { steps, leaf, packed, at, index } = place;
    const step = steps[steps.length - 1];
    if (step === undefined) {
      const node = this.newNode();
      this.changes.set(childrenRow(node), text);
      this.putRoot([{ node, count: added, separator: "" }], 1);
      return;
    }
    const count = step.count + added;
    const row = packed.slice(0, at) + text + packed.slice(at);
    if (count <= LEAF_MAX_ELEMENTS && row.length <= LEAF_MAX_BYTES) {
      this.changes.set(childrenRow(leaf), row);
      this.addToCounts(steps, added);
      return;
    }
    const cut =
      index === step.count && steps.every(isLastChild)
        ? "last"
        : index === 0 && steps.every(({ child }) => child === 0)
          ? "first"
          : "middle";
    const isAccompanied = this.isOrdered && added === 1 && cut !== "middle";
    const [start, end] = (isAccompanied && twoAtEnd(row, cut)) || [at, at + text.length];
    this.putLeaf(place, row, start, end, cut, added);
  }

  /**
   * Adds a leaf at an end of the tree. No other leaf is read or written. In a tree with an order, this must be the last leaf: all elements
   * before it are less than `separator`, and its own are not.
   */
  addLeaf(end: "first" | "last", { packed, count }: PackedElements, separator = ""): void | NotReady {
    const descent = this.descend(end === "first" ? 0 : Infinity, undefined);
    if (descent === notReady) return notReady;
    const { steps, leaf } = descent;
    const node = this.newNode();
    this.changes.set(childrenRow(node), packed);
    const step = steps.at(-1);
    if (step === undefined) {
      this.putRoot([{ node, count, separator: "" }], 1);
      return;
    }
    const neighbour = { node: leaf, count: step.count, separator: "" };
    const added = { node, count, separator };
    const both = end === "first" ? [added, neighbour] : [neighbour, added];
    this.replaceChildren(steps, steps.length - 1, step.child, 1, both, count, end);
  }

  /** Replaces the element at the place. In a tree with an order, the new element must belong to the same place. */
  replace(place: TreePosition, element: ByteString): void {
    const { packed, at, end } = place;
    const text = packString(element);
    const row = packed.slice(0, at) + text + packed.slice(end);
    if (row.length <= LEAF_MAX_BYTES) this.changes.set(childrenRow(place.leaf), row);
    else this.putLeaf(place, row, at, at + text.length, "middle", 0);
  }

  /** Removes the element at the place. */
  remove(place: TreePosition): void {
    const { steps, packed, at, end } = place;
    this.shrinkLeaf(steps, place.leaf, packed.slice(0, at) + packed.slice(end), 1);
  }

  /**
   * Removes elements from an end of a tree that is not empty, and returns them packed. There is at least one, and the limits
   * apply to all others.
   */
  take(end: "first" | "last", maxBytes: number, maxElements: number): PackedElements | NotReady {
    const descent = this.descend(end === "first" ? 0 : Infinity, undefined);
    if (descent === notReady) return notReady;
    const { steps, leaf } = descent;
    const packed = this.row(childrenRow(leaf));
    if (packed === notReady) return notReady;
    const { count } = steps[steps.length - 1]!;
    const cursor = new PackedCursor(packed);
    // The leaf is cut behind its first `before` elements.
    let [cut, before] = [0, 0];
    const isBefore = (): boolean =>
      end === "first"
        ? before === 0 || (before < maxElements && cursor.end <= maxBytes)
        : before < count - 1 && (count - before > maxElements || packed.length - cursor.at > maxBytes);
    for (; cursor.next() && isBefore(); before++) cut = cursor.end;
    const [first, last] = [packed.slice(0, cut), packed.slice(cut)];
    const taken = end === "first" ? before : count - before;
    this.shrinkLeaf(steps, leaf, end === "first" ? last : first, taken);
    return { packed: end === "first" ? first : last, count: taken };
  }

  /**
   * Removes the elements with the ranks [from, to). Leaves without a remaining element are not read. Pauses after about
   * a millisecond, so a command that removes more than 10,000 elements yields "long" first. Rows are only written at the end, so such a command
   * can let others write until then.
   */
  *removeRange(from: number, to: number): Steps {
    const dropped: number[] = [];
    let leaves = 0;
    for (let left = to - from; left > 0;) {
      const removed = yield* loaded(() => this.removeSome(from, from + left));
      left -= removed.elements;
      leaves += removed.leaves;
      if (left > 0 && leaves >= LEAVES_A_TURN) {
        leaves = 0;
        this.moveDeletionsTo(dropped);
        yield "pause";
      }
    }
    if (dropped.length === 0) return;
    this.moveDeletionsTo(dropped);
    yield* deleteDropped(this.session, this.prefix, dropped);
  }

  private moveDeletionsTo(dropped: number[]): void {
    const { changes } = this;
    this.changes = new Map();
    for (const [number, row] of changes) {
      if (row === null) dropped.push(number);
      else this.changes.set(number, row);
    }
  }

  /** Removes some of the elements: those in one leaf, or neighbouring leaves as a whole. */
  private removeSome(from: number, to: number): { elements: number; leaves: number } | NotReady {
    const descent = this.descend(from, undefined);
    if (descent === notReady) return notReady;
    const { steps, leaf, before } = descent;
    const step = steps[steps.length - 1]!;
    if (from > before || step.count > to - from) {
      const packed = this.row(childrenRow(leaf));
      if (packed === notReady) return notReady;
      const removed = Math.min(before + step.count, to) - from;
      const cursor = new PackedCursor(packed);
      for (let passed = before; passed < from; passed++) cursor.next();
      const start = cursor.end;
      for (let passed = 0; passed < removed; passed++) cursor.next();
      this.shrinkLeaf(steps, leaf, packed.slice(0, start) + packed.slice(cursor.end), removed);
      return { elements: removed, leaves: 1 };
    }
    const cursor = new CountCursor(step.counts);
    for (let child = 0; child < step.child; child++) cursor.next();
    let elements = 0;
    let leaves = 0;
    while (cursor.next() && elements + cursor.count <= to - from) {
      elements += cursor.count;
      this.changes.set(childrenRow(childNode(step.children, step.child + leaves++)), null);
    }
    this.replaceChildren(steps, steps.length - 1, step.child, leaves, [], -elements, "middle");
    return { elements, leaves };
  }

  // ── Leaves ────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Writes a leaf that has become smaller. Removes it if it is empty, or joins it with a neighbour if it is small. */
  private shrinkLeaf(steps: readonly Step[], leaf: number, row: ByteString, removed: number): void {
    const level = steps.length - 1;
    const step = steps[level]!;
    const count = step.count - removed;
    if (count === 0) {
      this.changes.set(childrenRow(leaf), null);
      return this.replaceChildren(steps, level, step.child, 1, [], -removed, "middle");
    }
    const isSmall = this.fitsJoined(2 * count + 1, 2 * row.length + 1);
    const mayJoin = isSmall && !steps.every(({ child }) => child === 0) && !steps.every(isLastChild);
    if (mayJoin && this.joinLeaves(steps, leaf, row, count, removed)) return;
    this.changes.set(childrenRow(leaf), row);
    this.addToCounts(steps, -removed);
  }

  private fitsJoined(elements: number, bytes: number): boolean {
    const share = this.isOrdered ? JOINED_SHARE.ordered : JOINED_SHARE.unordered;
    return elements <= share * LEAF_MAX_ELEMENTS && bytes <= share * LEAF_MAX_BYTES;
  }

  /** Joins a leaf with the next one, or else with the one before, under the same parent. False if that cannot be. */
  private joinLeaves(
    steps: readonly Step[],
    leaf: number,
    row: ByteString,
    count: number,
    removed: number,
  ): boolean {
    const level = steps.length - 1;
    const { child, children, counts } = steps[level]!;
    if (childrenOf(children) === 1) return false;
    const isBefore = child + 1 < childrenOf(children);
    const other = childAt({ children, counts }, isBefore ? child + 1 : child - 1);
    if (!this.fitsJoined(other.count + count, 0)) return false;
    const otherRow = this.row(childrenRow(other.node));
    if (otherRow === notReady || !this.fitsJoined(0, otherRow.length + row.length)) return false;
    this.changes.set(childrenRow(leaf), isBefore ? row + otherRow : otherRow + row);
    this.changes.set(childrenRow(other.node), null);
    const joined = { node: leaf, count: count + other.count, separator: "" };
    const first = isBefore ? child : child - 1;
    this.replaceChildren(steps, level, first, 2, [joined], -removed, "middle");
    return true;
  }

  /**
   * Writes a leaf that is too large, as two or three. The new element is [at, end) of `row`. A long one gets a leaf of
   * its own, so that changes beside it do not write it again.
   */
  private putLeaf(
    place: TreePosition,
    row: ByteString,
    at: number,
    end: number,
    cut: Cut,
    added: number,
  ): void {
    const { steps, leaf } = place;
    const cuts =
      cut === "last" ? [at] : cut === "first" || end - at > LEAF_MAX_BYTES / 2 ? [at, end] : [middleOf(row)];
    const parts: { text: ByteString; count: number; separator: ByteString }[] = [];
    let start = 0;
    let last = "";
    for (const next of [...cuts, row.length]) {
      if (next === start) continue;
      const cursor = new PackedCursor(row.slice(start, next));
      let count = 0;
      let separator = "";
      while (cursor.next()) {
        if (count++ === 0 && this.isOrdered && start > 0) separator = separatorBetween(last, cursor.text);
      }
      if (this.isOrdered) last = cursor.packed.slice(cursor.start, cursor.end);
      parts.push({ text: cursor.packed, count, separator });
      start = next;
    }
    // The longest part keeps the number, because the row of that number may be as it was.
    const longest = parts.reduce((best, part) => (part.text.length > best.text.length ? part : best));
    const children = parts.map((part) => {
      const node = part === longest ? leaf : this.newNode();
      if (part !== longest || part.text !== place.packed) this.changes.set(childrenRow(node), part.text);
      return { node, count: part.count, separator: part.separator };
    });
    const level = steps.length - 1;
    this.replaceChildren(steps, level, steps[level]!.child, 1, children, added, cut);
  }

  // ── Inner nodes ───────────────────────────────────────────────────────────────────────────────────────────────────

  /**
   * Replaces children of the inner node at `level`. The first new child takes the separator of the first old one. The
   * tree grows by `delta` elements. If the node gets too large, it is cut as `cut` says.
   */
  private replaceChildren(
    steps: readonly Step[],
    level: number,
    from: number,
    removed: number,
    added: readonly Child[],
    delta: number,
    cut: Cut,
  ): void {
    const { node, children: row, counts } = steps[level]!;
    if (level !== 1 || !isOnlyChild(steps[0]!)) {
      const old = { children: row, counts };
      const to = from + removed;
      const rows =
        added.length > 0 ? withReplacedChildren(old, from, to, added) : withoutChildren(old, from, to);
      if (rows !== undefined && this.fits(rows.children)) return this.putRows(steps, level, rows, delta);
    }
    const children = decodeChildren(row, counts);
    const separator = children[from]!.separator;
    children.splice(from, removed, ...added.map((child, at) => (at === 0 ? { ...child, separator } : child)));
    if (level === 0) return this.replaceRoot(children, cut);
    const parent = steps[level - 1]!;
    if (children.length === 0) {
      this.changes.set(childrenRow(node), null).set(countsRow(node), null);
      return this.replaceChildren(steps, level - 1, parent.child, 1, [], delta, cut);
    }
    if (level === 1 && isOnlyChild(parent)) {
      this.changes.set(childrenRow(node), null).set(countsRow(node), null);
      this.root.height--;
      return this.replaceRoot(children, cut);
    }
    const parts = cutChildren(children, cut, this.maxChildren);
    if (parts.length === 1) {
      this.putNode(node, children);
      return this.addToCounts(steps.slice(0, level), delta);
    }
    const longest = parts[0]!.length >= parts[1]!.length ? 0 : 1;
    const nodes = parts.map((part, at) => this.putNode(at === longest ? node : this.newNode(), part));
    this.replaceChildren(steps, level - 1, parent.child, 1, nodes, delta, cut);
  }

  private fits(row: ByteString): boolean {
    const { count, bytes } = sizeOfChildren(row);
    return count <= this.maxChildren && bytes <= NODE_MAX_BYTES;
  }

  /** Writes the rows of the inner node at `level`, below which are `delta` elements more. */
  private putRows(
    steps: readonly Step[],
    level: number,
    { children, counts }: NodeRows,
    delta: number,
  ): void {
    const { node } = steps[level]!;
    this.changes.set(childrenRow(node), children);
    if (level === 0) {
      this.root.counts = counts;
      return;
    }
    this.changes.set(countsRow(node), counts);
    this.addToCounts(steps.slice(0, level), delta);
  }

  private replaceRoot(children: readonly Child[], cut: Cut): void {
    const parts = cutChildren(children, cut, this.maxChildren);
    if (parts.length === 1) return this.putRoot(children, this.root.height);
    const nodes = parts.map((part) => this.putNode(this.newNode(), part));
    this.putRoot(nodes, this.root.height + 1);
  }

  private putRoot(children: readonly Child[], height: number): void {
    this.changes.set(childrenRow(ROOT), encodeChildren(children));
    this.root.height = height;
    this.root.counts = encodeCounts(children);
  }

  /** Writes an inner node, and returns it as a child of another. */
  private putNode(node: number, children: readonly Child[]): Child {
    this.changes.set(childrenRow(node), encodeChildren(children));
    this.changes.set(countsRow(node), encodeCounts(children));
    return {
      node,
      count: children.reduce((sum, { count }) => sum + count, 0),
      separator: children[0]!.separator,
    };
  }

  /** Adds to the counts on the way to a node or a leaf. */
  private addToCounts(steps: readonly Step[], delta: number): void {
    for (const { node, counts, count, countStart, countEnd } of steps) {
      const changed = counts.slice(0, countStart) + encodeCount(count + delta) + counts.slice(countEnd);
      if (node === ROOT) this.root.counts = changed;
      else this.changes.set(countsRow(node), changed);
    }
  }

  private newNode(): number {
    return this.root.nextNode++;
  }

  protected override row(number: number): ByteString | NotReady {
    return this.changes.get(number) ?? super.row(number);
  }
}

function isLastChild({ counts, countEnd }: Step): boolean {
  return countEnd === counts.length;
}

function isOnlyChild(step: Step): boolean {
  return step.child === 0 && isLastChild(step);
}

/** The bytes [start, end) of the two elements at an end of a leaf. Undefined if they are long. */
function twoAtEnd(row: ByteString, end: "first" | "last"): readonly [number, number] | undefined {
  const borders = [0];
  for (const cursor = new PackedCursor(row); cursor.next();) borders.push(cursor.end);
  const [from, to] = end === "first" ? [0, borders[2]!] : [borders.at(-3)!, row.length];
  return to - from <= LEAF_MAX_BYTES / 2 ? [from, to] : undefined;
}

/** The place between two strings at which a leaf is cut into halves. */
function middleOf(row: ByteString): number {
  const cursor = new PackedCursor(row);
  while (cursor.next()) if (cursor.end * 2 >= row.length) break;
  return cursor.end < row.length ? cursor.end : cursor.at;
}

/** Cuts the children of a node into two parts if they are too many or too long. */
export function cutChildren(
  children: readonly Child[],
  cut: Cut,
  maxChildren = NODE_MAX_CHILDREN,
): readonly (readonly Child[])[] {
  const bytes = children.reduce(
    (sum, { separator }) => sum + separator.length,
    CHILD_COST_BYTES * children.length,
  );
  const isTooLarge = children.length > maxChildren || bytes > NODE_MAX_BYTES;
  if (!isTooLarge || children.length < 4) return [children];
  // A node with one child would go as soon as this child is empty, and might be needed again right after.
  const few = Math.max(1, children.length >> 4);
  const at = cut === "last" ? children.length - few : cut === "first" ? few : children.length >> 1;
  return [children.slice(0, at), children.slice(at)];
}
