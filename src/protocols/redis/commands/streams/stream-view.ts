// Reads the entries of a stream. An entry is one string: its id, then its fields and values as packed strings. So entries
// sort by their ids. They are stored like the elements of a list (lists/list-ends.ts), in a tree with an order.
import type { ByteString } from "../../../../base/primitives/index";
import { notReady } from "../../../../database/kv/index";
import type { NotReady, Reader } from "../../../../database/kv/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import { PackedCursor, ValueType, getU32String } from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { CountedTree } from "../collections/counted-tree/counted-tree";
import type { SequenceHeader } from "../lists/list-ends";
import { ListView, partsOf } from "../lists/list-view";
import type { ListParts } from "../lists/list-view";
import { lookUp } from "../lookup";
import { elementsOf } from "../strings/string-values";
import type { StoredValue } from "../types/stored-value";
import { bodyOf, decodeFacts } from "./stream-facts";
import type { StreamFacts } from "./stream-facts";
import { ID_BYTES, idText } from "./stream-ids";
import type { StreamId } from "./stream-ids";

/** Begins the sub-keys of the tree's rows. Those of the consumer groups begin with other bytes. */
export const ENTRY_TREE = "\x01";

/** An editor also leaves these in the header that it has made. */
export interface StreamHeader extends ValueHeader, SequenceHeader {
  readonly facts?: ByteString;
  readonly firstEntryBytes?: number | undefined;
}

/** The parts of a stream that lists have, too. `open` opens the tree with the given root. */
export function entryPartsOf<Tree>(
  header: SequenceHeader,
  open: (root: ByteString) => Tree,
): ListParts<Tree> {
  const { length, encoding, decoded } = header;
  return partsOf({ length, encoding, rest: decoded === undefined ? bodyOf(header.rest) : "", decoded }, open);
}

export class StreamView extends ListView {
  readonly facts: StreamFacts;

  constructor(reader: Reader, { database, key, header }: StoredValue & { readonly header: StreamHeader }) {
    const prefix = elementsOf(database, key, header) + ENTRY_TREE;
    super(
      header.length,
      entryPartsOf(header, (root) => new CountedTree(reader, prefix, root)),
    );
    // The `rest` of a header that an editor has left is in pieces, which a read would join.
    this.facts = decodeFacts(header.facts ?? header.rest);
  }
}

/** The entry with this id; undefined if there is none. */
export function entryOf(entries: ListView, id: StreamId): ByteString | undefined | NotReady {
  const rank = entries.rankOf(id);
  if (rank === notReady) return notReady;
  if (rank === entries.length) return undefined;
  const entry = entries.at(rank);
  return entry === notReady || entry.startsWith(id) ? entry : undefined;
}

/**
 * The stream in argument `keyAt`; null if the key does not exist. Returns undefined after replying that it holds another type.
 */
export function readStream(context: DataContext, keyAt = 1): StreamView | null | undefined | NotReady {
  const stream = lookUp(context, ValueType.stream, keyAt);
  return stream === notReady || !stream ? stream : new StreamView(context.reader, stream);
}

export function idOfEntry(entry: ByteString): StreamId {
  return entry.slice(0, ID_BYTES);
}

/** Replies with an id, or with that of an entry. */
export function replyId(reply: ReplyWriter, id: StreamId): void {
  const ms = getU32String(id, 0) * 2 ** 32 + getU32String(id, 4);
  const number = getU32String(id, 8) * 2 ** 32 + getU32String(id, 12);
  if (Math.max(ms, number) <= Number.MAX_SAFE_INTEGER) reply.bulkOfTwo(ms, number);
  else reply.bulk(idText(id));
}

/** Replies with the id and an array of the fields and values. The caller writes any further `items`. */
export function replyEntry(reply: ReplyWriter, entry: ByteString, items = 2): void {
  const fields = new PackedCursor(entry, ID_BYTES);
  let count = 0;
  while (fields.next()) count++;
  reply.array(items);
  replyId(reply, entry);
  reply.array(count);
  reply.packedBulks(entry, ID_BYTES, entry.length, count);
}
