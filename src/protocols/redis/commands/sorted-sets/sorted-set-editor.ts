// Changes a sorted set within one evaluation. Its header and its tree are written by `save`.
//
// If a method returns `notReady`, a short command gives up and starts again. A long write calls the same method again with
// the same arguments, and it goes on where it stopped.
import type { ByteString } from "../../../../base/primitives/index";
import { notReady } from "../../../../database/kv/index";
import type { NotReady, Session, Steps } from "../../../../database/kv/index";
import {
  MEMBER_ROWS,
  PackedCursor,
  ValueEncoding,
  ValueType,
  fitsHeader,
  nameSubKey,
  namedValue,
  packString,
} from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { convertIfLongAndBusy } from "../collections/busy-values";
import type { RowConverter } from "../collections/busy-values";
import { LEAF_MAX_BYTES, LEAF_MAX_ELEMENTS, TreeEditor } from "../collections/counted-tree/tree-editor";
import type { PackedElements } from "../collections/counted-tree/tree-editor";
import {
  EMPTY_TREE,
  comparePart,
  encodeRoot,
  separatorBetween,
} from "../collections/counted-tree/tree-nodes";
import { NotificationClass, notify } from "../key-events";
import { opener } from "../lookup";
import { elementsOf } from "../strings/string-values";
import { PartedRows } from "./parted-rows";
import { SCORE_BYTES, memberOf, storedScore } from "./scores";
import { SortedSetBuilder, staged } from "./sorted-set-builder";
import type { Version } from "./sorted-set-builder";
import { SortedSetView, TREE_ROWS } from "./sorted-set-view";

export class SortedSetEditor extends SortedSetView<TreeEditor> {
  /** Undefined until a new set needs it. */
  private version: Version | undefined;
  /** A member whose old element has left the tree. Its new one has yet to follow. */
  private moving: ByteString | undefined;
  private readonly nodes: PartedRows;

  constructor(
    private readonly session: Session,
    readonly database: number,
    readonly key: ByteString,
    /** null if the key does not exist yet. */
    readonly header: ValueHeader | null,
  ) {
    const isLarge = header !== null && header.encoding === ValueEncoding.elements;
    const prefix = isLarge ? elementsOf(database, key, header) : "";
    const nodes = new PartedRows(session);
    const tree = isLarge ? treeOf(nodes, prefix, header.rest) : undefined;
    super(session, header, prefix, tree);
    this.nodes = nodes;
    this.version = header ?? undefined;
  }

  get exists(): boolean {
    return this.header !== null;
  }

  /** Adds a member, or changes its score. `old` is its present score, as `scoreOf` returns it. */
  put(member: ByteString, old: ByteString | null, score: number): void | NotReady {
    const element = storedScore(score) + member;
    if (this.tree === undefined) {
      if (this.putPacked(member, old, element)) return;
      this.convertToRows();
    }
    if (this.putInTree(member, old, element) === notReady) return notReady;
    if (old === null) this.length++;
    this.putScore(member, element);
  }

  private putInTree(member: ByteString, old: ByteString | null, element: ByteString): void | NotReady {
    const tree = this.tree!;
    if (old !== null && this.moving !== member) {
      const place = tree.find(old + member, false);
      if (place === notReady) {
        // The rows of both places are loaded together.
        tree.find(element, false);
        return notReady;
      }
      tree.remove(place);
      this.moving = member;
    }
    const place = tree.find(element, false);
    if (place === notReady) return notReady;
    tree.insert(place, element);
    this.moving = undefined;
  }

  private putScore(member: ByteString, element: ByteString): void {
    this.session.put(this.rowOf(member), namedValue(member, element.slice(0, SCORE_BYTES)));
  }

  /** Returns false if the set has to become a large one. */
  private putPacked(member: ByteString, old: ByteString | null, element: ByteString): boolean {
    const text = packString(element);
    const added = Number(old === null);
    if (!fitsHeader(this.length + added, this.packed.length + added * text.length)) return false;
    if (old !== null) this.removePacked(member);
    const { packed } = this;
    const cursor = new PackedCursor(packed);
    while (cursor.next() && comparePart(packed, cursor.start, cursor.end, element) < 0);
    this.packed = packed.slice(0, cursor.at) + text + packed.slice(cursor.at);
    if (old === null) this.length++;
    return true;
  }

  private removePacked(member: ByteString): void {
    const { packed, at, end } = this.packedMember(member)!;
    this.packed = packed.slice(0, at) + packed.slice(end);
  }

  /** Gives a packed set rows of its own. */
  convertToRows(): void {
    const { session } = this;
    this.version ??= session.newVersion();
    this.prefix = elementsOf(this.database, this.key, this.version);
    session.beginElements(this.prefix);
    const tree = treeOf(this.nodes, this.prefix, encodeRoot(EMPTY_TREE));
    this.tree = tree;
    let last = "";
    for (const leaf of leavesOf(this.packed)) {
      // The tree is new, so all its rows are in memory.
      tree.addLeaf("last", leaf, last === "" ? "" : separatorBetween(last, firstOf(leaf.packed)));
      for (const cursor = new PackedCursor(leaf.packed); cursor.next();) {
        last = cursor.text;
        this.putScore(memberOf(last), last);
      }
    }
    this.packed = "";
  }

  /** Removes a member. `old` is its score, as `scoreOf` returns it. */
  remove(member: ByteString, old: ByteString): void | NotReady {
    if (this.tree === undefined && !fitsHeader(this.length, this.packed.length)) this.convertToRows();
    if (this.tree === undefined) {
      this.removePacked(member);
    } else {
      const place = this.tree.find(old + member, false);
      if (place === notReady) return notReady;
      this.tree.remove(place);
      this.session.delete(this.rowOf(member));
    }
    this.length--;
  }

  /** Removes the element with this rank, and returns it. */
  removeAt(rank: number): ByteString | NotReady {
    const { tree, packed } = this;
    if (tree === undefined) {
      const start = offsetOf(packed, rank);
      const cursor = new PackedCursor(start === 0 ? packed : packed.slice(start));
      cursor.next();
      this.packed = packed.slice(0, start) + packed.slice(start + cursor.end);
      this.length--;
      return cursor.text;
    }
    const place = tree.at(rank);
    if (place === notReady) return notReady;
    const element = place.element!;
    tree.remove(place);
    this.session.delete(this.rowOf(memberOf(element)));
    this.length--;
    return element;
  }

  /** Removes the elements with the ranks [from, to). Costs as much as the smaller part: what goes, or what stays. */
  *removeRange(from: number, to: number, rebuilds = false): Steps {
    const removed = to - from;
    const { length, tree, packed, session, prefix } = this;
    // If nothing is left, `save` deletes the key, and no element has to be read.
    if (removed < length) {
      if (tree === undefined) {
        const start = offsetOf(packed, from);
        this.packed = packed.slice(0, start) + packed.slice(start + offsetOf(packed.slice(start), removed));
      } else if (rebuilds || removed > length / 2) {
        yield* this.rebuildWithout(from, to);
      } else {
        yield* tree.eachPage(from, to, false, (elements) => {
          for (const element of elements) {
            session.delete(prefix + MEMBER_ROWS + nameSubKey(memberOf(element)));
          }
        });
        yield* tree.removeRange(from, to);
      }
    }
    this.length -= removed;
  }

  /** Copies the elements outside [from, to) to a new incarnation. The old rows are left to the sweeper. */
  private *rebuildWithout(from: number, to: number): Steps {
    const { session, database, key } = this;
    const version = session.newVersion();
    const builder = new SortedSetBuilder(session, elementsOf(database, key, version));
    const add = (elements: readonly ByteString[]): void => {
      for (const element of elements) builder.add(element);
    };
    yield* staged(this.eachPage(0, from, false, add));
    yield* staged(this.eachPage(to, this.length, false, add));
    const { encoding, rest } = builder.finish();
    this.version = version;
    this.prefix = builder.prefix;
    const isLarge = encoding === ValueEncoding.elements;
    this.tree = isLarge ? treeOf(this.nodes, this.prefix, rest) : undefined;
    this.packed = isLarge ? "" : rest;
  }

  /** Writes the changes, or deletes the key if no element is left. */
  save(): void {
    const { session, database, key, header, length } = this;
    if (length === 0) {
      if (header !== null) session.removeHeader(database, key, header);
      return;
    }
    if (this.tree === undefined && !fitsHeader(length, this.packed.length)) this.convertToRows();
    if (header !== null && this.version !== header) session.abandonElements(database, key, header);
    this.version ??= session.newVersion();
    const { tree, version } = this;
    session.putHeader(database, key, {
      type: ValueType.sortedSet,
      encoding: tree === undefined ? ValueEncoding.packed : ValueEncoding.elements,
      expiryMs: header?.expiryMs ?? 0,
      versionMs: version.versionMs,
      versionCounter: version.versionCounter,
      length,
      rest: tree === undefined ? this.packed : tree.flush(),
    });
  }
}

function treeOf(nodes: PartedRows, prefix: ByteString, root: ByteString): TreeEditor {
  return new TreeEditor(nodes, prefix + TREE_ROWS, root, true);
}

/** Cuts packed elements into full leaves. */
function leavesOf(packed: ByteString): PackedElements[] {
  const leaves: PackedElements[] = [];
  let [start, count] = [0, 0];
  for (const cursor = new PackedCursor(packed); cursor.next(); count++) {
    if (count === 0 || (count < LEAF_MAX_ELEMENTS && cursor.end - start <= LEAF_MAX_BYTES)) continue;
    leaves.push({ packed: packed.slice(start, cursor.at), count });
    [start, count] = [cursor.at, 0];
  }
  return count === 0 ? leaves : [...leaves, { packed: packed.slice(start), count }];
}

function firstOf(packed: ByteString): ByteString {
  const cursor = new PackedCursor(packed);
  cursor.next();
  return cursor.text;
}

/** Where the packed element with this rank begins. */
function offsetOf(packed: ByteString, rank: number): number {
  const cursor = new PackedCursor(packed);
  cursor.skip(rank);
  return cursor.end;
}

export const openSortedSet = opener(ValueType.sortedSet, SortedSetEditor);

export const convertSortedSet: RowConverter = (session, { database, key, header }) => {
  const set = new SortedSetEditor(session, database, key, header);
  set.convertToRows();
  set.save();
};

export function saveChanged(context: DataContext, set: SortedSetEditor): void {
  set.save();
  convertIfLongAndBusy(context, set, convertSortedSet);
}

/** Saves a sorted set from which elements were removed, and publishes the events. */
export function saveShortened(context: DataContext, set: SortedSetEditor, event: string): void {
  saveChanged(context, set);
  notify(context, NotificationClass.sortedSet, event, set.key);
  if (set.length === 0) notify(context, NotificationClass.generic, "del", set.key);
}
