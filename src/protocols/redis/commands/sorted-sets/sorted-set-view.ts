// Reads the elements of a sorted set, each as score ‖ member (scores.ts). A small set is packed in its header row. A larger
// one has two kinds of rows, so that an element is found by its member, by its score and by its rank:
//
//   01 ‖ hash of the member ‖ member        → its score (src/storage/engine/named-rows.ts)
//   02 ‖ node                                 a counted tree over all elements (parted-rows.ts)
//
// The header's `rest` is then the root of the tree.
import type { ByteString } from "../../../../base/primitives/index";
import { notReady } from "../../../../database/kv/index";
import type { NotReady, Reader, Steps } from "../../../../database/kv/index";
import {
  MEMBER_ROWS,
  PackedCursor,
  ValueEncoding,
  ValueType,
  contentOfName,
  fitsHeader,
  nameSubKey,
  unpackStrings,
} from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { CountedTree } from "../collections/counted-tree/counted-tree";
import { eachSlice, elementsIn } from "../collections/counted-tree/leaf-parts";
import type { LeafPart, PageVisitor } from "../collections/counted-tree/leaf-parts";
import { comparePart } from "../collections/counted-tree/tree-nodes";
import { lookUp } from "../lookup";
import { elementsOf } from "../strings/string-values";
import type { StoredValue } from "../types/stored-value";
import { PartedReader } from "./parted-rows";
import { SCORE_BYTES, memberOf } from "./scores";

export const TREE_ROWS = "\x02";
const FEW_LOOKUPS = 16;

export class SortedSetView<Tree extends CountedTree = CountedTree> {
  length: number;
  /** The elements of a small set, in their order. */
  protected packed: ByteString;
  /** The member whose row was named last. */
  private named: { readonly member: ByteString; readonly row: ByteString } | undefined;
  private lookups = 0;
  /** For many lookups in the packed result of a command, which gets rows before a member is added or removed. */
  private scores: ReadonlyMap<ByteString, ByteString> | undefined;

  constructor(
    protected readonly rows: Pick<Reader, "get">,
    header: ValueHeader | null,
    /** Begins the keys of all rows of a large set. */
    protected prefix: ByteString,
    /** Undefined if the set is packed. */
    protected tree: Tree | undefined,
  ) {
    this.length = header === null ? 0 : header.length;
    this.packed = header === null || tree !== undefined ? "" : header.rest;
  }

  /** The key of the row with the score of a member. A command often needs it twice. */
  protected rowOf(member: ByteString): ByteString {
    const { named } = this;
    if (named?.member !== member) {
      this.named = { member, row: this.prefix + MEMBER_ROWS + nameSubKey(member) };
      return this.named.row;
    }
    return named.row;
  }

  /** The score of a member as bytes; null if it is not in the set. */
  scoreOf(member: ByteString): ByteString | null | NotReady {
    if (this.tree !== undefined) {
      const value = this.rows.get(this.rowOf(member));
      return typeof value === "string" ? contentOfName(member, value) : value;
    }
    if (++this.lookups > FEW_LOOKUPS && !fitsHeader(this.length, this.packed.length)) {
      this.scores ??= new Map(
        unpackStrings(this.packed).map((element) => [memberOf(element), element.slice(0, SCORE_BYTES)]),
      );
      return this.scores.get(member) ?? null;
    }
    const cursor = this.packedMember(member);
    return cursor === undefined ? null : cursor.packed.slice(cursor.start, cursor.start + SCORE_BYTES);
  }

  /** The place of a member in a packed set. */
  protected packedMember(member: ByteString): PackedCursor | undefined {
    const cursor = new PackedCursor(this.packed);
    const bytes = SCORE_BYTES + member.length;
    while (cursor.next()) {
      if (cursor.end - cursor.start !== bytes) continue;
      if (cursor.endsWith(member)) return cursor;
    }
    return undefined;
  }

  /** The number of elements that sort before `bound`. */
  countBefore(bound: ByteString): number | NotReady {
    if (this.tree !== undefined) {
      const place = this.tree.find(bound);
      return place === notReady ? notReady : place.rank;
    }
    const cursor = new PackedCursor(this.packed);
    let count = 0;
    while (cursor.next() && comparePart(this.packed, cursor.start, cursor.end, bound) < 0) count++;
    return count;
  }

  /** The elements with the ranks [from, to). */
  slice(from: number, to: number): ByteString[] | NotReady {
    const parts = this.parts(from, to);
    return parts === notReady ? notReady : elementsIn(parts);
  }

  /** The same elements as `slice`, packed. Reading them this way creates no strings. */
  parts(from: number, to: number): readonly LeafPart[] | NotReady {
    if (this.tree === undefined) return [{ packed: this.packed, skipped: from, taken: to - from }];
    return this.tree.parts(from, to);
  }

  /** See `CountedTree.isLight`. */
  isLight(from: number, to: number, maxRows: number): boolean | NotReady {
    return this.tree?.isLight(from, to, maxRows) ?? true;
  }

  /** Visits the elements with the ranks [from, to), the last one first if `isReversed`. */
  eachPage(from: number, to: number, isReversed: boolean, visit: PageVisitor): Steps {
    return eachSlice(this, from, to, isReversed, visit);
  }
}

export function viewOf(reader: Reader, { database, key, header }: StoredValue): SortedSetView {
  const { encoding, rest } = header;
  if (encoding === ValueEncoding.packed) return new SortedSetView(reader, header, "", undefined);
  const prefix = elementsOf(database, key, header);
  const tree = new CountedTree(new PartedReader(reader), prefix + TREE_ROWS, rest);
  return new SortedSetView(reader, header, prefix, tree);
}

/**
 * The sorted set in argument `keyAt`; null if the key does not exist. Returns undefined after replying that it holds another
 * type.
 */
export function readSortedSet(context: DataContext, keyAt = 1): SortedSetView | null | undefined | NotReady {
  const set = lookUp(context, ValueType.sortedSet, keyAt);
  return set === notReady || !set ? set : viewOf(context.reader, set);
}
