// The editor of a tree with an order that gets thousands of changes in a row, as a held sorted set does.
//
// Searching and counting in the rows of inner nodes took a quarter of a ZADD (perf-reports/scripts.md). So this editor keeps them decoded. A change
// that neither cuts nor joins a leaf then only adds to numbers. These are encoded when the rest of the editor needs them.
import type { ByteString } from "../../../../../base/index";
import { notReady } from "../../../../../kv/index";
import type { NotReady, RowWriter } from "../../../../../kv/index";
import { PackedCursor, packString } from "../../../../../storage/index";
import { childrenRow, countsRow } from "./counted-tree";
import type { Descent, LeafPart } from "./counted-tree";
import { DecodedNode, headOf } from "./decoded-node";
import {
  LEAF_MAX_BYTES,
  LEAF_MAX_ELEMENTS,
  NODE_MAX_BYTES,
  NODE_MAX_CHILDREN,
  SMALL_LEAF_BYTES,
  SMALL_LEAF_ELEMENTS,
  TreeEditor,
} from "./tree-editor";
import { ROOT, childrenOf, comparePart } from "./tree-nodes";

/** Decoding a node costs as much as several changes, so an editor first has to prove that it is busy. */
const DECODED_FROM_CHANGES = 200;
/** They take about 1 MiB, and lead to half a million elements. */
const MAX_DECODED_NODES = 256;

/** Otherwise nodes that are gone, or no longer used, would keep their places for ever. */
const RENEWED_AFTER_CHANGES = 100_000;

/** The way from the root to the place of an element. */
interface Way {
  readonly steps: readonly { readonly node: DecodedNode; readonly child: number }[];
  readonly leaf: number;
  /** The elements in the leaf. */
  readonly count: number;
  /** At the first element that is not less. */
  readonly cursor: PackedCursor;
}

export class BusyTreeEditor extends TreeEditor {
  private decoded: Map<number, DecodedNode> | undefined;
  private tries = 0;
  /** Rises before each change by other methods, which may replace the rows of decoded nodes. */
  private descents = 0;

  /** Inserts an element, in the place of `old` if that is given. Returns false, and changes nothing, if that needs `remove` and `insert`. */
  putQuickly(element: ByteString, old: ByteString | undefined): boolean | NotReady {
    if (++this.tries < DECODED_FROM_CHANGES || this.root.counts === "") return false;
    const text = packString(element);
    const to = this.wayTo(element);
    if (to === notReady) return notReady;
    if (to === undefined || to.count >= LEAF_MAX_ELEMENTS) return false;
    const { packed, at } = to.cursor;
    if (packed.length + text.length > LEAF_MAX_BYTES) return false;
    const isRemoved = old === undefined || this.removeQuickly(old, to.leaf);
    if (isRemoved !== true) return isRemoved;
    this.putLeafAt(to, packed.slice(0, at) + text + packed.slice(at), 1);
    return true;
  }

  private removeQuickly(element: ByteString, otherLeaf: number): boolean | NotReady {
    const from = this.wayTo(element);
    if (from === notReady) return notReady;
    if (from === undefined || from.leaf === otherLeaf) return false;
    const { packed, at, end } = from.cursor;
    if (from.count <= SMALL_LEAF_ELEMENTS && packed.length - (end - at) < SMALL_LEAF_BYTES) return false;
    this.putLeafAt(from, packed.slice(0, at) + packed.slice(end), -1);
    return true;
  }

  private putLeafAt({ steps, leaf }: Way, row: ByteString, added: number): void {
    this.changes.set(childrenRow(leaf), row);
    for (const { node, child } of steps) {
      node.counts[child]! += added;
      node.isChanged = true;
    }
  }

  /** Undefined if a node on the way is not decoded. */
  private wayTo(element: ByteString): Way | undefined | NotReady {
    const head = headOf(element, 0, element.length);
    const steps: { readonly node: DecodedNode; readonly child: number }[] = [];
    let below = ROOT;
    let count = 0;
    for (let level = this.root.height; level > 0; level--) {
      const node = this.decodedNode(below);
      if (node === notReady || node === undefined) return node;
      const child = node.childFor(element, head);
      steps.push({ node, child });
      below = node.nodes[child]!;
      count = node.counts[child]!;
    }
    const packed = this.row(childrenRow(below));
    if (packed === notReady) return notReady;
    const cursor = new PackedCursor(packed);
    while (cursor.next() && comparePart(packed, cursor.start, cursor.end, element) < 0);
    return { steps, leaf: below, count, cursor };
  }

  private decodedNode(number: number): DecodedNode | undefined | NotReady {
    this.decoded ??= new Map();
    let node = this.decoded.get(number);
    // Other methods encode a changed node before they replace its rows.
    if (node !== undefined && (node.isChanged || node.checkedAt === this.descents)) return node;
    if (node === undefined && this.decoded.size >= MAX_DECODED_NODES) return undefined;
    const children = this.row(childrenRow(number), true);
    const counts = number === ROOT ? this.root.counts : this.row(countsRow(number), true);
    if (children === notReady || counts === notReady) return notReady;
    if (children.length > NODE_MAX_BYTES || childrenOf(children) > NODE_MAX_CHILDREN) return undefined;
    if (node?.children !== children) {
      node = new DecodedNode(children);
      this.decoded.set(number, node);
    }
    node.decodeCounts(counts);
    node.checkedAt = this.descents;
    return node;
  }

  private encode(number: number): void {
    const node = this.decoded?.get(number);
    if (node?.isChanged !== true) return;
    if (number === ROOT) this.root.counts = node.encodeCounts();
    else this.changes.set(countsRow(number), node.encodeCounts());
  }

  // ── All other methods reach the counts through these ──────────────────────────────────────────────────────────────

  protected override row(number: number, isInner = false): ByteString | NotReady {
    if (number % 2 === 1) this.encode((number - 1) / 2);
    return super.row(number, isInner);
  }

  protected override descend(
    rank: number,
    element: ByteString | undefined,
    withRank = true,
  ): Descent | NotReady {
    this.descents++;
    this.encode(ROOT);
    return super.descend(rank, element, withRank);
  }

  override get length(): number {
    this.encode(ROOT);
    return super.length;
  }

  override parts(from: number, to: number): readonly LeafPart[] | NotReady {
    this.encode(ROOT);
    return super.parts(from, to);
  }

  override isLight(from: number, to: number, maxRows: number): boolean | NotReady {
    this.encode(ROOT);
    return super.isLight(from, to, maxRows);
  }

  override flush(to?: Pick<RowWriter, "put" | "delete">): ByteString {
    if (this.decoded !== undefined) for (const number of this.decoded.keys()) this.encode(number);
    if (this.tries > RENEWED_AFTER_CHANGES) [this.decoded, this.tries] = [undefined, 0];
    return super.flush(to);
  }
}
