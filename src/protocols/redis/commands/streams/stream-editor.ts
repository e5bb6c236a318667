// Changes the entries of a stream within one evaluation. Nothing is written before `save`, so a command may give up with
// `notReady` at any time before that. A stream without entries still exists.
import type { ByteString } from "../../../../base/primitives/index";
import { notReady } from "../../../../database/kv/index";
import type { NotReady, Session } from "../../../../database/kv/index";
import { PackedCursor, ValueType } from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import { TreeBuilder } from "../collections/counted-tree/tree-builder";
import { TreeEditor } from "../collections/counted-tree/tree-editor";
import type { ListEnd } from "../lists/list-end";
import { EMPTY_RUN } from "../lists/list-ends";
import { partsOf } from "../lists/list-view";
import { SequenceEditor } from "../lists/sequence-editor";
import { opener } from "../lookup";
import { elementsLater, elementsOf } from "../strings/string-values";
import {
  FACTS_BYTES,
  NEW_STREAM,
  decodeFacts,
  encodeFacts,
  factsWithEntries,
  lastIdOf,
} from "./stream-facts";
import type { StreamFacts } from "./stream-facts";
import type { StreamId } from "./stream-ids";
import { ENTRY_TREE, entryPartsOf, idOfEntry } from "./stream-view";
import type { StreamHeader } from "./stream-view";

/** Most entries are added at the end, where each new leaf writes its parent again. So inner nodes are small. */
const NODE_MAX_CHILDREN = 32;
/** The last entries lie in the header until they fill a leaf. So each leaf is written once. */
const LEAF_BYTES = 900;

export class StreamEditor extends SequenceEditor {
  protected override readonly endMaxBytes = LEAF_BYTES;
  /** The facts without the last `appended` entries, of which the newest has `appendedId`. */
  private earlierFacts: ByteString;
  private appended = 0;
  private firstBytes: number | undefined;
  private appendedId: StreamId | undefined;

  constructor(
    private readonly session: Session,
    /** The physical id. */
    readonly database: number,
    readonly key: ByteString,
    /** null if the key does not exist yet. */
    private readonly header: StreamHeader | null,
  ) {
    const prefix = elementsLater(database, key, header);
    const open = (root: ByteString): TreeEditor =>
      new TreeEditor(session, prefix() + ENTRY_TREE, root, true, NODE_MAX_CHILDREN);
    super(header?.length ?? 0, header === null ? partsOf(null, open) : entryPartsOf(header, open));
    this.earlierFacts = header === null ? encodeFacts(NEW_STREAM) : (header.facts ?? header.rest);
    this.firstBytes = header?.firstEntryBytes;
  }

  get exists(): boolean {
    return this.header !== null;
  }

  get facts(): StreamFacts {
    return decodeFacts(this.encodedFacts);
  }

  get lastId(): StreamId {
    return this.appendedId ?? lastIdOf(this.earlierFacts);
  }

  private get encodedFacts(): ByteString {
    const { earlierFacts, appended, appendedId } = this;
    return appendedId === undefined ? earlierFacts : factsWithEntries(earlierFacts, appended, appendedId);
  }

  /** The size of the oldest entry. Ask before any entry is removed. The stream must have one. */
  firstEntryBytes(): number | NotReady {
    if (this.firstBytes !== undefined) return this.firstBytes;
    const entry = this.at(0);
    if (entry === notReady) return notReady;
    this.firstBytes = entry.length;
    return entry.length;
  }

  /** Changes some of the facts. */
  note(changes: Partial<StreamFacts>): void {
    this.earlierFacts = encodeFacts({ ...this.facts, ...changes });
    this.appended = 0;
    this.appendedId = undefined;
  }

  /** Adds an entry. Its id is above that of all others. */
  append(id: StreamId, fields: ByteString): void | NotReady {
    if (this.push("right", id + fields) === notReady) return notReady;
    this.appended++;
    this.appendedId = id;
  }

  protected override moveToTree(end: ListEnd): void | NotReady {
    const { packed, count } = this.back;
    if (end === "left" || count === 0) return super.moveToTree(end);
    const first = new PackedCursor(packed);
    first.next();
    if (this.tree.addLeaf("last", this.back, idOfEntry(first.text)) === notReady) return notReady;
    this.back = EMPTY_RUN;
  }

  /** Removes the entry with this id. Returns false if there is none. */
  remove(id: StreamId): boolean | NotReady {
    const rank = this.rankOf(id);
    if (rank === notReady) return notReady;
    if (rank === this.length) return false;
    const entry = this.at(rank);
    if (entry === notReady) return notReady;
    if (!entry.startsWith(id)) return false;
    if (this.removeAt(rank) === notReady) return notReady;
    if (id > this.facts.highestDeletedId) this.note({ highestDeletedId: id });
    return true;
  }

  /**
   * Writes the changes, and returns the new header. Open the stream again to change it further. With `withRows`, even a small
   * stream gets rows of its own, as consumer groups need.
   */
  save(withRows = false): ValueHeader {
    const { session, database, key, header, length } = this;
    const { versionMs, versionCounter } = header ?? session.newVersion();

    const build = (): TreeBuilder =>
      new TreeBuilder(session, elementsOf(database, key, { versionMs, versionCounter }) + ENTRY_TREE, true);
    const { encoding, rest, decoded } = this.whereAfter(build, withRows);
    const facts = this.encodedFacts.slice(0, FACTS_BYTES);
    const hasAllEntries = header !== null && length === header.length + this.appended;
    const saved = {
      type: ValueType.stream,
      encoding,
      expiryMs: header?.expiryMs ?? 0,
      versionMs,
      versionCounter,
      length,
      rest: facts + rest,
      decoded,
      facts,
      firstEntryBytes: hasAllEntries ? this.firstBytes : undefined,
    };
    session.putHeader(database, key, saved);
    return saved;
  }
}

export const openStream = opener(ValueType.stream, StreamEditor);
