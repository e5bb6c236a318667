// The nodes of counted trees as strings, found by their numbers. A hot row takes a key, its hash and a new string for each read, which is
// twenty times as slow. One command on a large list or sorted set reads up to some hundred nodes.
//
// A node here is the newest one that a batch has, and says which batch that is. A view that does not show that batch asks the hot rows.
// Nodes come from the hot rows of sealed batches, so nothing here can be taken back. A write forgets its node. Keeping the new one would be
// slower: it outlives V8's young generation, and is soon replaced again.
import type { ByteString } from "../../../base/primitives/index";
import { nodeKey, nodeOfKey } from "../../../storage/engine/index";
import type { HeaderRow } from "../rows/header-row";
import { AgingMap } from "./aging-map";

/** A longer node is neither kept nor held. */
export const NODE_MAX_BYTES = 4096;
/** The estimates for the objects of a tree, and of a node. */
const TREE_BYTES = 320;
const NODE_BYTES = 128;

export interface CachedNode {
  readonly value: ByteString;
  /** No later batch has changed the node. */
  readonly sequence: number;
}

/** The part of the overlay from which nodes come. */
interface HotRows {
  readonly open: { readonly sequence: number };
  readonly cache: { readonly forgottenSequence: number };
  element(key: ByteString, committed: boolean): HeaderRow | undefined;
  valueOf(row: HeaderRow): ByteString | null;
}

interface Tree {
  readonly nodes: Map<number, CachedNode>;
  bytes: number;
}

/** Trees are found by the prefix of their rows. */
export class NodeTable extends AgingMap<ByteString, Tree> {
  /** The tree that was used last. It is young. */
  private lastPrefix: ByteString = "";
  private last: Tree | undefined;

  /** The newest version of a node, if it is here or among the hot rows. Undefined if it has changed in the open batch. */
  find(overlay: HotRows, prefix: ByteString, number: number): CachedNode | undefined {
    const cached = this.treeOf(prefix)?.nodes.get(number);
    if (cached !== undefined || this.isFull) return cached;
    const row = overlay.element(nodeKey(prefix, number), false);
    if (row === undefined || row.sequence === overlay.open.sequence) return undefined;
    const value = overlay.valueOf(row);
    if (value === null) return undefined;
    // A row from storage may be as new as the last one that was forgotten.
    const node = { value, sequence: row.sequence || overlay.cache.forgottenSequence };
    this.replace(prefix, number, node);
    return node;
  }

  /** Without a new node, this forgets the old one. */
  replace(prefix: ByteString, number: number, node: CachedNode | undefined): void {
    const isKept = node !== undefined && node.value.length <= NODE_MAX_BYTES && !this.isFull;
    let tree = this.treeOf(prefix);
    // Nodes that are no longer used stay as long as their tree is.
    if (tree === undefined || tree.bytes * 4 > this.maxBytes) {
      if (tree === undefined && !isKept) return;
      tree = { nodes: new Map(), bytes: TREE_BYTES + prefix.length };
      this.set(prefix, tree);
      this.last = tree;
    }
    const grown = (isKept ? sizeOf(node) : 0) - sizeOf(tree.nodes.get(number));
    if (isKept) tree.nodes.set(number, node);
    else tree.nodes.delete(number);
    tree.bytes += grown;
    this.grown(grown);
  }

  /** An element is written by its key. It may be a node. */
  forget(key: ByteString): void {
    if (this.heldBytes === 0) return;
    for (const { prefix, number } of nodeOfKey(key)) this.replace(prefix, number, undefined);
  }

  override rotate(): void {
    super.rotate();
    this.lastPrefix = "";
    this.last = undefined;
  }

  private treeOf(prefix: ByteString): Tree | undefined {
    if (prefix !== this.lastPrefix) this.last = this.use(prefix);
    // An equal string is replaced, too, because the same one is compared faster.
    this.lastPrefix = prefix;
    return this.last;
  }
}

function sizeOf(node: CachedNode | undefined): number {
  return node === undefined ? 0 : NODE_BYTES + node.value.length;
}
