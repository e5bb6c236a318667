// Writes a sorted set from elements in their final order. It stays packed as long as it is small. The rows of a large one
// belong to an incarnation that no header names yet, so they can be staged.
import type { ByteString } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { Session, Steps } from "../../../../database/kv/index";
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
import { TreeBuilder } from "../collections/counted-tree/tree-builder";
import { NotificationClass } from "../key-events";
import { elementsOf } from "../strings/string-values";
import { resultLimit, storeResult } from "../collections/stored-result";
import { PartedRows } from "./parted-rows";
import { SCORE_BYTES, memberOf } from "./scores";
import { TREE_ROWS } from "./sorted-set-view";

export type Version = Pick<ValueHeader, "versionMs" | "versionCounter">;

export class SortedSetBuilder {
  length = 0;
  private packed = "";
  /** Undefined while the set is small. */
  private tree: TreeBuilder | undefined;

  constructor(
    private readonly session: Session,
    readonly prefix: ByteString,
    private readonly staysPacked = fitsHeader,
  ) {}

  /** Adds an element: score ‖ member. */
  add(element: ByteString): void {
    if (this.tree === undefined) {
      const text = packString(element);
      if (this.staysPacked(this.length + 1, this.packed.length + text.length)) {
        this.packed += text;
        this.length++;
        return;
      }
      this.tree = new TreeBuilder(new PartedRows(this.session), this.prefix + TREE_ROWS, true);
      const cursor = new PackedCursor(this.packed);
      while (cursor.next()) this.addRows(this.tree, cursor.text);
    }
    this.addRows(this.tree, element);
    this.length++;
  }

  private addRows(tree: TreeBuilder, element: ByteString): void {
    tree.add(element);
    const score = element.slice(0, SCORE_BYTES);
    const member = memberOf(element);
    this.session.put(this.prefix + MEMBER_ROWS + nameSubKey(member), namedValue(member, score));
  }

  /** Returns the parts of the header that say where the elements are. */
  finish(): Pick<ValueHeader, "encoding" | "rest"> {
    if (this.tree === undefined) return { encoding: ValueEncoding.packed, rest: this.packed };
    return { encoding: ValueEncoding.elements, rest: this.tree.finish() };
  }
}

/** Runs steps that write nothing but rows of new incarnations. */
export function* staged(steps: Steps): Steps {
  for (const request of steps) yield request === "pause" ? "stage" : request;
}

/**
 * Replaces the value of `key` by a sorted set, and replies with its length. `addAll` passes the elements to the builder. If
 * there are none, the key is deleted.
 */
export function* storeSortedSet(
  context: DataContext,
  key: ByteString,
  event: string,
  addAll: (builder: SortedSetBuilder) => Steps,
): Steps {
  const { connection, session } = context;
  const database = session.database(connection.database);
  const header = yield* loaded(() => session.header(database, key));
  const version = session.newVersion();
  const builder = new SortedSetBuilder(session, elementsOf(database, key, version), resultLimit(context));
  yield* staged(addAll(builder));
  const result = { type: ValueType.sortedSet, ...version, length: builder.length, ...builder.finish() };
  storeResult(context, { database, key, header }, result, NotificationClass.sortedSet, event);
}
