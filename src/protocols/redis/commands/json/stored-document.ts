// Reads and changes one document within one command. Changed rows stay here until `putRows` and `putHeader`, so a command that fails
// before these has changed nothing.
import { assert } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import {
  Work,
  checkDocumentBytes,
  eachMember,
  endOfValue,
  isContainer,
  openText,
} from "../../../../database/json/index";
import type { Container, Json, JsonSource } from "../../../../database/json/index";
import { loaded } from "../../../../database/kv/index";
import type { NotReady, Reader, Session, Steps } from "../../../../database/kv/index";
import { hasElementRows } from "../../../../storage/engine/index";
import type { TreeRows } from "../collections/counted-tree/counted-tree";
import { TreeBuilder } from "../collections/counted-tree/tree-builder";
import { eachInSteps } from "../many-arguments";
import { Pace } from "../pace";
import { copyRows } from "../pages";
import { PART_BYTES, PartedRows } from "../sorted-sets/parted-rows";
import { sorted } from "../sorted-sets/result-order";
import type { Version } from "../sorted-sets/sorted-set-builder";
import { elementsOf } from "../strings/string-values";
import type { StoredValue, ValuePlace } from "../types/stored-value";
import type { RestoredValue } from "../types/type-definition";
import {
  PACKED_DOCUMENT_BYTES,
  PART_TEXT_BYTES,
  decodeHead,
  encodeHead,
  idOfValue,
  isReference,
  numberString,
  referenceTo,
  textBytesOf,
} from "./references";
import { StoredContainer, hashOfName, memberElement, nameElement } from "./stored-container";
import type { ValueStore } from "./stored-container";

/** The memory of a `StoredDocument`, and of each changed row, besides their texts. */
const [DOCUMENT_BYTES, CHANGE_BYTES] = [400, 100];

/** The whole canonical text of a document. src/database/json/README.md shows how to evaluate a path on it. */
export function documentText(reader: Pick<Reader, "get">, value: StoredValue): Steps<ByteString> {
  const document = new StoredDocument(reader, value);
  return document.text(document.root);
}

export class StoredDocument implements JsonSource, ValueStore {
  /** Empty while the key does not exist. */
  root: Json = "";
  private nextId = 1;
  /** Begins the keys of the rows that `root` may name. Undefined if there are none yet. */
  private prefix: ByteString | undefined;
  /** The incarnation that `putRows` has begun. */
  private version: Version | undefined;
  /** The one that `copyUnchanged` has begun. */
  private copyVersion: Version | undefined;
  /** By their keys without the prefix. null for a deleted row. */
  private readonly changes = new Map<ByteString, ByteString | null>();
  private changedBytes = 0;
  private partedRows: PartedRows | undefined;

  constructor(
    private readonly reader: Pick<Reader, "get">,
    readonly place: ValuePlace,
    readonly work = new Work(),
  ) {
    const { database, key, header } = place;
    if (header === null) return;
    ({ root: this.root, nextId: this.nextId } = decodeHead(header));
    if (hasElementRows(header)) this.prefix = elementsOf(database, key, header);
  }

  get rows(): TreeRows {
    const { changes } = this;
    const get = (key: ByteString): ByteString | null | NotReady =>
      changes.has(key) || this.prefix === undefined
        ? (changes.get(key) ?? null)
        : this.reader.get(this.prefix + key);
    this.partedRows ??= new PartedRows({
      get,
      put: (key, row) => this.change(key, row),
      delete: (key) => this.change(key, null),
    });
    return this.partedRows;
  }

  private change(key: ByteString, row: ByteString | null): void {
    this.changedBytes += (row?.length ?? 0) - (this.changes.get(key)?.length ?? 0);
    this.changes.set(key, row);
  }

  /** The memory that the document takes until it is written. */
  get heldBytes(): number {
    return DOCUMENT_BYTES + this.root.length + this.changedBytes + CHANGE_BYTES * this.changes.size;
  }

  // ── Reading ───────────────────────────────────────────────────────────────────────────────────────────────────────

  *open(container: Json): Steps<Container> {
    return isReference(container)
      ? new StoredContainer(this, container)
      : yield* openText(container, this.work);
  }

  bytesOf(value: Json): number {
    return textBytesOf(value);
  }

  *text(value: Json): Steps<ByteString> {
    if (!isReference(value)) return value;
    const pieces: ByteString[] = [];
    yield* this.eachPiece(value, (piece) => void pieces.push(piece));
    return pieces.join("");
  }

  /** Visits the text of a value in pieces of at most about 16 KiB, unless a string is longer. None ends inside a string. */
  *eachPiece(value: Json, visit: (piece: ByteString) => Steps | void): Steps {
    if (!isReference(value)) return yield* visit(value) ?? [];
    if (!isContainer(value)) return yield* visit(yield* this.stringRow(value)) ?? [];
    const container = new StoredContainer(this, value);
    let piece = value[0]!;
    const flush = (inner: Json): Steps => {
      const before = piece;
      piece = "";
      return this.inTurn([before, inner], visit);
    };
    yield* eachMember(container, this.work, ({ index, name, value: inner }) => {
      piece += (index > 0 ? "," : "") + (container.isObject ? `${name}:` : "");
      if (isReference(inner) || piece.length > PACKED_DOCUMENT_BYTES) return flush(inner);
      piece += inner;
      return true;
    });
    yield* flush(container.isObject ? "}" : "]");
  }

  private *inTurn(values: readonly Json[], visit: (piece: ByteString) => Steps | void): Steps {
    for (const value of values) yield* this.eachPiece(value, visit);
  }

  private *stringRow(reference: Json): Steps<ByteString> {
    const row = yield* loaded(() => this.rows.get(idOfValue(reference)));
    assert(row !== null, "a stored string has its row");
    if (this.work.isSpent(row.length)) yield "pause";
    return row;
  }

  // ── Changing ──────────────────────────────────────────────────────────────────────────────────────────────────────

  /** The root is a changed form of the old one, or a text that replaces it in O(1). Throws a JsonError if it is too large. */
  *setRoot(root: Json): Steps {
    checkDocumentBytes(textBytesOf(root));
    if (!isReference(root)) {
      this.prefix = undefined;
      this.partedRows = undefined;
      this.changes.clear();
      this.changedBytes = 0;
    }
    this.root = root.length > PACKED_DOCUMENT_BYTES ? yield* this.store(root) : root;
  }

  *store(value: Json): Steps<Json> {
    return value.length <= PART_TEXT_BYTES || isReference(value)
      ? value
      : (yield* this.split(value, 0)).reference;
  }

  /** Stores the long value that begins at `start`, in one pass over its text. */
  private *split(text: ByteString, start: number): Steps<{ readonly reference: Json; readonly end: number }> {
    const id = numberString(this.nextId++);
    const opening = text[start]!;
    if (opening === '"') {
      const end = endOfValue(text, start);
      this.rows.put(id, text.slice(start, end));
      if (this.work.isSpent(end - start)) yield "pause";
      return { reference: referenceTo(opening, id, end - start), end };
    }
    const isObject = opening === "{";
    const tree = new TreeBuilder(this.rows, id, isObject);
    const hashes: number[] = [];
    let at = start;
    do {
      const valueAt = isObject ? endOfValue(text, at + 1) + 1 : at + 1;
      let end = endOfValue(text, valueAt, valueAt + PART_TEXT_BYTES);
      let value = text.slice(valueAt, end);
      if (value.length > PART_TEXT_BYTES) ({ reference: value, end } = yield* this.split(text, valueAt));
      if (isObject) {
        const name = text.slice(at + 1, valueAt - 1);
        tree.add(memberElement(numberString(hashes.push(hashOfName(name))), name, value));
      } else tree.add(value);
      if (this.work.isSpent(value.length)) yield "pause";
      at = end;
    } while (text[at] === ",");
    const byHash = yield* sorted(
      hashes.map((_, index) => index),
      (one, other) => hashes[one]! - hashes[other]!,
    );
    yield* eachInSteps(byHash, (index) => tree.add(nameElement(hashes[index]!, numberString(index + 1))));
    return { reference: referenceTo(opening, id, at + 1 - start, tree.finish()), end: at + 1 };
  }

  *drop(value: Json): Steps {
    if (!isReference(value)) return;
    if (isContainer(value)) return yield* new StoredContainer(this, value).drop();
    // The further rows of a string are known only when it was read.
    if (textBytesOf(value) > PART_BYTES) yield* this.stringRow(value);
    this.rows.delete(idOfValue(value));
  }

  // ── Writing ───────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Whether no header names the rows yet. They may be staged then, before the command writes anything else. */
  get hasNewRows(): boolean {
    return this.prefix === undefined && isReference(this.root);
  }

  /** The number and the bytes of the rows that would change in place, and the bytes of the document. */
  get changeSizes(): readonly [rows: number, bytes: number, documentBytes: number] {
    const isInPlace = this.prefix !== undefined && isReference(this.root);
    return isInPlace ? [this.changes.size, this.changedBytes, textBytesOf(this.root)] : [0, 0, 0];
  }

  /** Stages the unchanged rows as a new incarnation. The changed ones are then new rows. */
  *copyUnchanged(session: Session): Steps {
    const { changes, place } = this;
    this.copyVersion = session.newVersion();
    const prefix = elementsOf(place.database, place.key, this.copyVersion);
    yield* copyRows(session, session, this.prefix!, prefix, undefined, (subKey) => changes.has(subKey));
    this.prefix = undefined;
  }

  /** RESTORE chooses the `prefix` itself. */
  *putRows(session: Session, prefix = this.prefix): Steps {
    if (!isReference(this.root)) return;
    const { database, key } = this.place;
    const step = this.hasNewRows ? "stage" : "pause";
    if (prefix === undefined) this.version = this.copyVersion ?? session.newVersion();
    prefix ??= elementsOf(database, key, this.version!);
    const pace = new Pace();
    for (const [subKey, row] of this.changes) {
      if (row === null) session.delete(prefix + subKey);
      else session.put(prefix + subKey, row);
      if (pace.isSpentByItem(row?.length ?? 0)) yield step;
    }
  }

  get head(): RestoredValue {
    return encodeHead({ root: this.root, nextId: this.nextId });
  }

  /** Follows `putRows`. The time to live stays. */
  putHeader(session: Session): void {
    const { database, key, header } = this.place;
    const isReplaced = header !== null && hasElementRows(header) && this.prefix === undefined;
    if (isReplaced) session.abandonElements(database, key, header);
    const { versionMs, versionCounter } =
      this.version ?? (isReplaced ? null : header) ?? session.newVersion();
    const { type, encoding, length, rest } = this.head;
    session.putHeader(database, key, {
      type,
      encoding,
      expiryMs: header?.expiryMs ?? 0,
      versionMs,
      versionCounter,
      length,
      rest,
    });
  }
}
