// Builds a counted tree from elements in their final order, and writes every node once. A command that stores a large
// result adds its elements and yields "stage" from time to time. The header, which names the root, comes last.
import type { ByteString } from "../../../../../base/primitives/index";
import { nodeKey, packString } from "../../../../../storage/engine/index";
import { childrenRow, countsRow } from "./counted-tree";
import type { TreeRows } from "./counted-tree";
import { LEAF_MAX_BYTES, LEAF_MAX_ELEMENTS, cutChildren } from "./tree-editor";
import { ROOT, encodeChildren, encodeCounts, encodeRoot, separatorBetween } from "./tree-nodes";
import type { Child } from "./tree-nodes";

export class TreeBuilder {
  /** The children of the unfinished node on each level. Level 0 is that above the leaves. */
  private readonly levels: Child[][] = [[]];
  private nextNode = ROOT + 1;
  private leaf = "";
  private count = 0;
  private separator = "";
  private last = "";
  /** The number of elements so far. */
  length = 0;

  constructor(
    private readonly session: TreeRows,
    private readonly prefix: ByteString,
    private readonly isOrdered: boolean,
  ) {}

  add(element: ByteString): void {
    const text = packString(element);
    if (
      this.count === LEAF_MAX_ELEMENTS ||
      (this.count > 0 && this.leaf.length + text.length > LEAF_MAX_BYTES)
    ) {
      this.finishLeaf();
      if (this.isOrdered) this.separator = separatorBetween(this.last, element);
    }
    this.leaf += text;
    this.count++;
    this.length++;
    this.last = element;
  }

  /** Writes the unfinished nodes, and returns the root for the header. */
  finish(): ByteString {
    if (this.count > 0) this.finishLeaf();
    const { levels } = this;
    for (let level = 0; level < levels.length - 1; level++) this.finishNode(level, levels[level]!);
    const top = levels[levels.length - 1]!;
    this.session.put(nodeKey(this.prefix, childrenRow(ROOT)), encodeChildren(top));
    return encodeRoot({ height: levels.length, nextNode: this.nextNode, counts: encodeCounts(top) });
  }

  private finishLeaf(): void {
    const node = this.nextNode++;
    this.session.put(nodeKey(this.prefix, childrenRow(node)), this.leaf);
    this.addChild(0, { node, count: this.count, separator: this.separator });
    this.leaf = "";
    this.count = 0;
  }

  private addChild(level: number, child: Child): void {
    this.levels[level] ??= [];
    const children = this.levels[level];
    children.push(child);
    const [full, rest] = cutChildren(children, "last");
    if (rest === undefined) return;
    this.levels[level] = [...rest];
    this.finishNode(level, full!);
  }

  private finishNode(level: number, children: readonly Child[]): void {
    const node = this.nextNode++;
    this.session.put(nodeKey(this.prefix, childrenRow(node)), encodeChildren(children));
    this.session.put(nodeKey(this.prefix, countsRow(node)), encodeCounts(children));
    const count = children.reduce((sum, child) => sum + child.count, 0);
    this.addChild(level + 1, { node, count, separator: children[0]!.separator });
  }
}
