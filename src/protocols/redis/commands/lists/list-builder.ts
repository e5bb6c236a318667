// Writes a new list from its elements in order. A short list goes into its header row. The nodes of a longer one belong to
// an incarnation that no header names yet, so they can be staged.
import type { ByteString } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { Session, Steps } from "../../../../database/kv/index";
import {
  PACKED_MAX_BYTES,
  PACKED_MAX_ELEMENTS,
  PackedCursor,
  ValueEncoding,
  ValueType,
  packString,
} from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { TreeBuilder } from "../collections/counted-tree/tree-builder";
import { NotificationClass } from "../key-events";
import { elementsOf } from "../strings/string-values";
import { storeResult } from "../collections/stored-result";

export class ListBuilder {
  length = 0;
  private packed = "";
  /** Undefined while the list is short. */
  private tree: TreeBuilder | undefined;

  constructor(
    private readonly session: Session,
    private readonly prefix: ByteString,
    /** The elements come in the order of their bytes, like the entries of a stream. */
    private readonly isOrdered = false,
  ) {}

  add(element: ByteString): void {
    this.length++;
    if (this.tree === undefined) {
      const text = packString(element);
      const isShort =
        this.length <= PACKED_MAX_ELEMENTS && this.packed.length + text.length <= PACKED_MAX_BYTES;
      if (isShort) {
        this.packed += text;
        return;
      }
    }
    this.openTree().add(element);
  }

  private openTree(): TreeBuilder {
    if (this.tree !== undefined) return this.tree;
    this.tree = new TreeBuilder(this.session, this.prefix, this.isOrdered);
    const cursor = new PackedCursor(this.packed);
    while (cursor.next()) this.tree.add(cursor.text);
    return this.tree;
  }

  /** Returns the parts of the header that say where the elements are. With `withRows`, even a short list gets rows. */
  finish(withRows = false): Pick<ValueHeader, "encoding" | "rest"> {
    if (this.tree === undefined && !withRows) return { encoding: ValueEncoding.packed, rest: this.packed };
    return { encoding: ValueEncoding.elements, rest: this.openTree().finish() };
  }
}

/**
 * Replaces the value of `key` by a list, and replies with its length. `addAll` passes the elements to the builder, and may
 * yield "stage". If there are none, the key is deleted.
 */
export function* storeList(
  context: DataContext,
  key: ByteString,
  event: string,
  addAll: (builder: ListBuilder) => Steps,
): Steps {
  const { connection, session } = context;
  const database = session.database(connection.database);
  const version = session.newVersion();
  const builder = new ListBuilder(session, elementsOf(database, key, version));
  yield* addAll(builder);
  const result = { type: ValueType.list, ...version, length: builder.length, ...builder.finish() };
  const header = yield* loaded(() => session.header(database, key));
  storeResult(context, { database, key, header }, result, NotificationClass.list, event);
}
