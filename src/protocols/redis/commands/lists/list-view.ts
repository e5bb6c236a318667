// The elements of a list. A short list is packed in its header row (storage/engine/packed-strings.ts). The middle of a longer one
// lies in a counted tree, so an element in the middle of a million is found as fast as one of ten thousand.
import { assert } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { notReady } from "../../../../database/kv/index";
import type { NotReady, Reader, Steps } from "../../../../database/kv/index";
import { PackedCursor, ValueEncoding } from "../../../../storage/engine/index";
import { CountedTree } from "../collections/counted-tree/counted-tree";
import { eachSlice, elementsIn } from "../collections/counted-tree/leaf-parts";
import type { LeafPart, PageVisitor } from "../collections/counted-tree/leaf-parts";
import { comparePart, decodeRoot } from "../collections/counted-tree/tree-nodes";
import { elementsOf } from "../strings/string-values";
import type { StoredValue } from "../types/stored-value";
import { EMPTY_RUN, decodeLongList, elementsBetween } from "./list-ends";
import type { Run, SequenceHeader } from "./list-ends";

/** The parts of a list, in the order of their elements. */
export interface ListParts<Tree> {
  /** All elements of a short list. */
  readonly front: Run;
  /** Opens the tree of a long list. Undefined if the list is short. */
  readonly openTree: (() => Tree) | undefined;
  /** The root of that tree. */
  readonly root: ByteString;
  readonly back: Run;
}

export class ListView<Tree extends CountedTree = CountedTree> {
  length: number;
  protected front: Run;
  protected back: Run;
  protected readonly root: ByteString;
  private readonly openTree: (() => Tree) | undefined;
  /** Undefined until an element is needed that is not in the header. */
  protected openedTree: Tree | undefined;

  constructor(length: number, { front, openTree, root, back }: ListParts<Tree>) {
    this.length = length;
    this.front = front;
    this.openTree = openTree;
    this.root = root;
    this.back = back;
  }

  protected get isLong(): boolean {
    return this.openTree !== undefined;
  }

  /** The number of nodes in the tree. */
  get nodeCount(): number {
    return this.isLong ? decodeRoot(this.root).nextNode : 0;
  }

  /** The elements in the tree have the indexes [from, to). */
  get treeRanks(): { readonly from: number; readonly to: number } {
    return { from: this.front.count, to: this.backAt };
  }

  /** Only for a long list. */
  protected get tree(): Tree {
    assert(this.openTree !== undefined, "a short list has no tree");
    this.openedTree ??= this.openTree();
    return this.openedTree;
  }

  /** The number of elements before the back end. */
  protected get backAt(): number {
    return this.length - this.back.count;
  }

  protected get treeLength(): number {
    return this.backAt - this.front.count;
  }

  /** The element with an index from 0 to `length - 1`. */
  at(index: number): ByteString | NotReady {
    const { front, back, backAt } = this;
    if (index < front.count) return elementsBetween(front, index, index + 1)[0]!;
    if (index >= backAt) return elementsBetween(back, index - backAt, index - backAt + 1)[0]!;
    const place = this.tree.at(index - front.count);
    return place === notReady ? notReady : place.element!;
  }

  /** The number of elements that are less than `key`. Only if they are in order, like the entries of a stream. */
  rankOf(key: ByteString): number | NotReady {
    const { front, back, backAt } = this;
    const inFront = countBelow(front, key);
    if (inFront < front.count || !this.isLong) return inFront;
    const inBack = countBelow(back, key);
    if (inBack > 0 || this.treeLength === 0) return backAt + inBack;
    const place = this.tree.find(key);
    return place === notReady ? notReady : front.count + place.rank;
  }

  /** The elements from index `from` up to, but not including, `to`. */
  slice(from: number, to: number): ByteString[] | NotReady {
    const parts = this.parts(from, to);
    return parts === notReady ? notReady : elementsIn(parts);
  }

  /** The same elements, packed. */
  parts(from: number, to: number): readonly LeafPart[] | NotReady {
    const { front, back, backAt } = this;
    let middle: readonly LeafPart[] | NotReady = [];
    if (this.isLong && to > front.count && from < backAt) {
      middle = this.tree.parts(Math.max(0, from - front.count), Math.min(to, backAt) - front.count);
      if (middle === notReady || (from >= front.count && to <= backAt)) return middle;
    }
    return partOf(front, from, to).concat(middle, partOf(back, from - backAt, to - backAt));
  }

  /** See `CountedTree.isLight`. */
  isLight(from: number, to: number, maxRows: number): boolean | NotReady {
    const { front, backAt } = this;
    return (
      !this.isLong ||
      this.tree.isLight(Math.max(0, from - front.count), Math.min(to, backAt) - front.count, maxRows)
    );
  }

  /**
   * Visits the elements from index `from` up to, but not including, `to`. The last one comes first if `isReversed`. Pauses
   * after `ELEMENTS_A_TURN` elements.
   */
  eachPage(from: number, to: number, isReversed: boolean, visit: PageVisitor): Steps {
    return eachSlice(this, from, to, isReversed, visit);
  }
}

function countBelow({ packed }: Run, key: ByteString): number {
  const cursor = new PackedCursor(packed);
  let count = 0;
  while (cursor.next() && comparePart(packed, cursor.start, cursor.end, key) < 0) count++;
  return count;
}

function partOf({ packed, count }: Run, from: number, to: number): LeafPart[] {
  const skipped = Math.max(0, from);
  const taken = Math.min(to, count) - skipped;
  return taken > 0 ? [{ packed, skipped, taken }] : [];
}

/** Reads the parts of a list from its header. `open` opens the tree with the given root. */
export function partsOf<Tree>(
  header: SequenceHeader | null,
  open: (root: ByteString) => Tree,
): ListParts<Tree> {
  if (header === null) return { front: EMPTY_RUN, openTree: undefined, root: "", back: EMPTY_RUN };
  const { length, encoding } = header;
  if (encoding !== ValueEncoding.elements) {
    return { front: { packed: header.rest, count: length }, openTree: undefined, root: "", back: EMPTY_RUN };
  }
  const { front, back, root } = header.decoded ?? decodeLongList(header.rest);
  return { front, openTree: () => open(root), root, back };
}

export function viewOf(reader: Reader, { database, key, header }: StoredValue): ListView {
  const open = (root: ByteString): CountedTree =>
    new CountedTree(reader, elementsOf(database, key, header), root);
  return new ListView(header.length, partsOf(header, open));
}
