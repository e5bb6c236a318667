// Changes the elements of a list, or the entries of a stream, within one evaluation. Nothing is written before `whereAfter`, so
// a command may give up with `notReady` at any time before that.
import type { ByteString } from "../../../../base/primitives/index";
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import {
  PACKED_MAX_ELEMENTS,
  PackedCursor,
  ValueEncoding,
  packString,
} from "../../../../storage/engine/index";
import type { TreePosition } from "../collections/counted-tree/counted-tree";
import type { TreeBuilder } from "../collections/counted-tree/tree-builder";
import type { TreeEditor } from "../collections/counted-tree/tree-editor";
import type { LookupPace } from "../pace";
import type { ListEnd } from "./list-end";
import { EMPTY_RUN, END_MAX_BYTES, END_MAX_ELEMENTS, encodeLongList, withReplaced } from "./list-ends";
import type { Run, SequenceHeader } from "./list-ends";
import { ListView } from "./list-view";

const OTHER_END: Readonly<Record<ListEnd, ListEnd>> = { left: "right", right: "left" };

/** A short list is written as a whole by each change, so its limit is lower than that of other packed collections. */
const SHORT_LIST_BYTES = 1024;
/** Removals of so few elements at an end are made one by one. */
const FEW_ELEMENTS = 16;

export class SequenceEditor extends ListView<TreeEditor> {
  /** An end with more bytes moves to the tree. */
  protected readonly endMaxBytes: number = END_MAX_BYTES;

  push(end: ListEnd, element: ByteString): void | NotReady {
    const text = packString(element);
    if (!this.isLong) {
      this.front = extended(this.front, end, text);
    } else {
      const run = this.runAt(end);
      const isFull = run.count >= END_MAX_ELEMENTS || run.packed.length + text.length > this.endMaxBytes;
      if (isFull && this.moveToTree(end) === notReady) return notReady;
      if (text.length <= this.endMaxBytes) {
        this.setRun(end, extended(this.runAt(end), end, text));
      } else {
        const place = this.endOfTree(end);
        if (place === notReady) return notReady;
        this.tree.insert(place, element);
      }
    }
    this.length++;
  }

  /** Removes the first or the last element. */
  pop(end: ListEnd): ByteString | NotReady {
    if (this.isLong && this.runAt(end).count === 0 && this.treeLength > 0) {
      const taken = this.tree.take(end === "left" ? "first" : "last", END_MAX_BYTES, END_MAX_ELEMENTS);
      if (taken === notReady) return notReady;
      this.setRun(end, taken);
    }
    // All elements of a list may lie at its other end.
    const from = !this.isLong ? "left" : this.runAt(end).count > 0 ? end : OTHER_END[end];
    const { packed, count } = this.runAt(from);
    const cursor = new PackedCursor(packed);
    for (let left = end === "left" ? 1 : count; left > 0; left--) cursor.next();
    const rest = end === "left" ? packed.slice(cursor.end) : packed.slice(0, cursor.at);
    this.setRun(from, { packed: rest, count: count - 1 });
    this.length--;
    return cursor.text;
  }

  /** Inserts an element before the one with this index. */
  insert(index: number, element: ByteString): void | NotReady {
    const added = { packed: packString(element), count: 1 };
    if (!this.isLong) {
      this.front = withReplaced(this.front, index, index, added);
    } else {
      const place = this.placeInTree(index);
      if (place === notReady) return notReady;
      this.tree.insert(place, element);
    }
    this.length++;
  }

  replace(index: number, element: ByteString): void | NotReady {
    if (!this.isLong) {
      this.front = withReplaced(this.front, index, index + 1, { packed: packString(element), count: 1 });
      return;
    }
    const place = this.placeInTree(index);
    if (place === notReady) return notReady;
    this.tree.replace(place, element);
  }

  /** Removes the elements from index `from` up to, but not including, `to`. */
  *removeRange(from: number, to: number): Steps {
    if (from === to) return;
    if (!this.isLong) {
      this.front = withReplaced(this.front, from, to, EMPTY_RUN);
    } else if (to - from <= FEW_ELEMENTS && (from === 0 || to === this.length)) {
      const end = from === 0 ? "left" : "right";
      for (let left = to - from; left > 0; left--) yield* loaded(() => this.pop(end));
      return;
    } else {
      yield* loaded(() => this.moveAllToTree());
      yield* this.tree.removeRange(from, to);
    }
    this.length -= to - from;
  }

  removeAt(index: number): void | NotReady {
    const { front, back, backAt } = this;
    if (index < front.count) {
      this.front = withReplaced(front, index, index + 1, EMPTY_RUN);
    } else if (index >= backAt) {
      this.back = withReplaced(back, index - backAt, index - backAt + 1, EMPTY_RUN);
    } else {
      const place = this.tree.at(index - front.count);
      if (place === notReady) return notReady;
      this.tree.remove(place);
    }
    this.length--;
  }

  /** Removes the first or the last element that equals `element`. Undefined if the list is long. */
  removeFromShort(element: ByteString, end: ListEnd): boolean | undefined {
    if (this.isLong) return undefined;
    const { packed, count } = this.front;
    const cursor = new PackedCursor(packed);
    let from = -1;
    let to = -1;
    while ((from < 0 || end === "right") && cursor.next()) {
      if (!cursor.is(element)) continue;
      from = cursor.at;
      to = cursor.end;
    }
    if (from < 0) return false;
    this.front = { packed: packed.slice(0, from) + packed.slice(to), count: count - 1 };
    this.length--;
    return true;
  }

  /** Removes the elements with these indexes, of which the highest comes first. */
  *removeEach(indexes: readonly number[], pace: LookupPace): Steps {
    for (const index of indexes) {
      yield* loaded(() => this.removeAt(index));
      if (pace.isSpent()) yield "pause";
    }
  }

  // ── The ends of a long list ───────────────────────────────────────────────────────────────────────────────────────

  protected runAt(end: ListEnd): Run {
    return end === "left" ? this.front : this.back;
  }

  protected setRun(end: ListEnd, run: Run): void {
    if (end === "left") this.front = run;
    else this.back = run;
  }

  protected moveToTree(end: ListEnd): void | NotReady {
    const run = this.runAt(end);
    if (run.count === 0) return;
    const place = this.endOfTree(end);
    if (place === notReady) return notReady;
    this.tree.insertPacked(place, run.packed, run.count);
    this.setRun(end, EMPTY_RUN);
  }

  private endOfTree(end: ListEnd): TreePosition | NotReady {
    return this.tree.at(end === "left" ? 0 : this.treeLength);
  }

  private moveAllToTree(): void | NotReady {
    return this.moveToTree("left") === notReady ? notReady : this.moveToTree("right");
  }

  /** The place of an element anywhere in a long list. All elements are in the tree afterwards. */
  private placeInTree(index: number): TreePosition | NotReady {
    return this.moveAllToTree() === notReady ? notReady : this.tree.at(index);
  }

  /**
   * Writes the rows of the tree, and returns the parts of the header that say where the elements are. `build` begins a tree for
   * a list that has become long.
   */
  protected whereAfter(build: () => TreeBuilder, mustBeLong = false): Omit<SequenceHeader, "length"> {
    const { length, front, back, openedTree } = this;
    const encoding = ValueEncoding.elements;
    if (this.isLong) {
      const decoded = { front, back, root: openedTree?.flush() ?? this.root };
      return { encoding, rest: encodeLongList(decoded), decoded };
    }
    if (!mustBeLong && length <= PACKED_MAX_ELEMENTS && front.packed.length <= SHORT_LIST_BYTES) {
      return { encoding: ValueEncoding.packed, rest: front.packed, decoded: undefined };
    }
    const builder = build();
    const cursor = new PackedCursor(front.packed);
    while (cursor.next()) builder.add(cursor.text);
    const decoded = { front: EMPTY_RUN, back: EMPTY_RUN, root: builder.finish() };
    return { encoding, rest: encodeLongList(decoded), decoded };
  }
}

/** Adds a packed element at one end of a run. */
function extended({ packed, count }: Run, end: ListEnd, text: ByteString): Run {
  return { packed: end === "left" ? text + packed : packed + text, count: count + 1 };
}
