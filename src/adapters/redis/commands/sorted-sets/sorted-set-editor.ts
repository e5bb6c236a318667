// Changes a sorted set within one evaluation. Its header and its tree are written by `save`.
//
// If a method returns `notReady`, a short command gives up and starts again. A long write calls the same method again with
// the same arguments, and it goes on where it stopped.
import type { ByteString } from "../../../../base/index";
import { notReady } from "../../../../kv/index";
import type { HeldValue, NotReady, RowWriter, Session, Steps } from "../../../../kv/index";
import {
  MEMBER_ROWS,
  PACKED_MAX_BYTES,
  PACKED_MAX_ELEMENTS,
  PackedCursor,
  ValueEncoding,
  ValueType,
  changedHeader,
  nameSubKey,
  namedValue,
  packString,
} from "../../../../storage/index";
import type { ValueHeader } from "../../../../storage/index";
import type { DataContext } from "../../table/data-context";
import { BusyTreeEditor } from "../collections/counted-tree/busy-tree-editor";
import { EMPTY_TREE, comparePart, encodeRoot } from "../collections/counted-tree/tree-nodes";
import { NotificationClass, notify } from "../key-events";
import { opener } from "../lookup";
import { elementsOf } from "../strings/string-values";
import { PartedRows } from "./parted-rows";
import { SCORE_BYTES, memberOf, storedScore } from "./scores";
import { SortedSetBuilder, staged } from "./sorted-set-builder";
import type { Version } from "./sorted-set-builder";
import { SortedSetView, TREE_ROWS } from "./sorted-set-view";

export class SortedSetEditor extends SortedSetView<BusyTreeEditor> implements HeldValue {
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
    private header: ValueHeader | null,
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
      this.spread();
    }
    const isPut =
      this.moving !== member && this.tree!.putQuickly(element, old === null ? undefined : old + member);
    if (isPut === notReady || (!isPut && this.putInTree(member, old, element) === notReady)) return notReady;
    if (old === null) this.length++;
    this.putScore(member, element);
  }

  private putInTree(member: ByteString, old: ByteString | null, element: ByteString): void | NotReady {
    const tree = this.tree!;
    if (old !== null && this.moving !== member) {
      const place = tree.find(old + member, false);
      // The new place is searched for only to have its rows in memory, so that the change cannot stop half way.
      if (place === notReady || tree.find(element, false) === notReady) return notReady;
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
    if (old === null && this.length === PACKED_MAX_ELEMENTS) return false;
    if (old === null && this.packed.length + text.length > PACKED_MAX_BYTES) return false;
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
  private spread(): void {
    const { session, packed } = this;
    this.version ??= session.newVersion();
    this.prefix = elementsOf(this.database, this.key, this.version);
    session.beginElements(this.prefix);
    const tree = treeOf(this.nodes, this.prefix, encodeRoot(EMPTY_TREE));
    this.tree = tree;
    const cursor = new PackedCursor(packed);
    while (cursor.next()) {
      const { text } = cursor;
      // The tree is new, so all its rows are in memory.
      const place = tree.at(tree.length);
      if (place !== notReady) tree.insert(place, text);
      this.putScore(memberOf(text), text);
    }
    this.packed = "";
  }

  /** Removes a member. `old` is its score, as `scoreOf` returns it. */
  remove(member: ByteString, old: ByteString): void | NotReady {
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

  /** Removes the element with the lowest or the highest score, and returns it. The set must not be empty. */
  pop(isHighest: boolean): ByteString | NotReady {
    const { tree, packed } = this;
    const rank = isHighest ? this.length - 1 : 0;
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

  get expiryMs(): number {
    return this.header === null ? 0 : this.header.expiryMs;
  }

  /** Writes the changes, or deletes the key if no element is left. A large set may be held instead. */
  save(): void {
    const { session, database, key, header, length, tree } = this;
    if (length === 0) {
      if (header !== null) session.removeHeader(database, key, header);
      return;
    }
    if (tree !== undefined && header !== null && this.version === header && session.hold(this)) {
      // The header's row may go when this turn has ended.
      this.header = changedHeader(header, { encoding: ValueEncoding.elements, rest: "" });
      this.version = this.header;
      return;
    }
    if (header !== null && this.version !== header) session.abandonElements(database, key, header);
    this.version ??= session.newVersion();
    this.writeRows(session);
  }

  writeRows(rows: RowWriter): void {
    const { database, key, length, tree } = this;
    const { versionMs, versionCounter } = this.version!;
    this.nodes.writer = rows;
    rows.putHeader(database, key, {
      type: ValueType.sortedSet,
      encoding: tree === undefined ? ValueEncoding.packed : ValueEncoding.elements,
      expiryMs: this.expiryMs,
      versionMs,
      versionCounter,
      length,
      rest: tree === undefined ? this.packed : tree.flush(),
    });
  }
}

function treeOf(nodes: PartedRows, prefix: ByteString, root: ByteString): BusyTreeEditor {
  return new BusyTreeEditor(nodes, prefix + TREE_ROWS, root, true);
}

/** Where the packed element with this rank begins. */
function offsetOf(packed: ByteString, rank: number): number {
  const cursor = new PackedCursor(packed);
  while (rank-- > 0) cursor.next();
  return cursor.end;
}

export const openSortedSet = opener(ValueType.sortedSet, SortedSetEditor);

/** Saves a sorted set from which elements were removed, and publishes the events. */
export function saveShortened(context: DataContext, set: SortedSetEditor, event: string): void {
  set.save();
  notify(context, NotificationClass.sortedSet, event, set.key);
  if (set.length === 0) notify(context, NotificationClass.generic, "del", set.key);
}
