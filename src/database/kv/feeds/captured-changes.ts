// The changes of one evaluation that feeds want. Its session reports every write here, so no command has to know of feeds.
//
// A command's writes of one key become one change. Example: ZADD on a large set puts three rows of its tree, and then its header.
//
// The end of a transaction over several groups has only effects, and no commands. Its changes are derived from these, and then replaced
// by the coordinator's notes. The derived ones remain if the command had a short form, or if the coordinator had not heard of a new feed.
import { textOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import {
  Space,
  VERSION_BYTES,
  ValueEncoding,
  ValueType,
  chunkKey,
  copyPatched,
  databaseOfKey,
  decodeValueHeader,
  elementPrefix,
  elementPrefixLength,
  hasElementRows,
  keyExpiryOf,
  owningVersion,
  packStrings,
  parseElementKey,
  patchesKey,
  userKeyOfHeader,
  versionBytes,
} from "../../../storage/engine/index";
import type { ValueHeader } from "../../../storage/engine/index";
import { LOGICAL_DATABASES } from "../databases";
import { NOTES } from "./changes";
import type { Change, KeyChange } from "./changes";
import { FEED_LIST_ROW, MARK_PREFIX } from "./feed-list";
import type { FeedList } from "./feed-list";

/** The estimate for the objects of a change. */
const CHANGE_BYTES = 128;
/** The event of a change whose command is unknown. */
export const UNKNOWN_EVENT = "change";

/** The protocol's words for values. */
export interface ValueTexts {
  typeName(type: number): string;
  /** undefined unless the header has the whole value, and its text has at most `maxBytes`. */
  textOf(header: ValueHeader, maxBytes: number): ByteString | undefined;
}

export interface CaptureScope {
  readonly list: FeedList;
  readonly texts: ValueTexts | undefined;
  /** The memory of one evaluation's changes. Beyond it, feeds get a gap. */
  readonly maxCapturedBytes: number;
  /** The logical database that has a physical id, or -1. */
  logical(physical: number): number;
  /** The latest value of a string's row, or "" if there is none. */
  elementOf(key: ByteString): ByteString;
}

/** The transaction whose end is being evaluated. */
export interface EndingTransaction {
  readonly name: ByteString;
  readonly groups: readonly number[];
}

export class CapturedChanges {
  changes: Change[] = [];
  /** The new row of the list of feeds, or null if it is deleted. */
  newList: ByteString | null | undefined;
  transaction: EndingTransaction | undefined;
  /** The physical id of database 0 before the first flush or swap. */
  firstDatabase: number | undefined;
  /** The present command. */
  event = UNKNOWN_EVENT;
  private cause: string | undefined;
  private bytes = 0;
  /** The present command's changes begin here. */
  private commandAt = 0;
  /** The position of the last change of each key, once the present command has changed two. */
  private positions: Map<ByteString, number> | undefined;
  /** The derived changes that come from elements. The header of their key replaces them. */
  private ofElements: Set<Change> | undefined;
  /** The incarnation whose element was written last. */
  private lastPrefix: ByteString | undefined;

  /** `headerOf` finds the latest header of a key, expired or not. */
  constructor(
    private readonly scope: CaptureScope,
    private readonly headerOf: (physical: number, key: ByteString) => ValueHeader | null,
  ) {}

  get isEmpty(): boolean {
    return this.changes.length === 0 && this.newList === undefined;
  }

  clear(): void {
    if (this.changes.length > 0) this.changes = [];
    this.newList = undefined;
    this.transaction = undefined;
    this.firstDatabase = undefined;
    this.cause = undefined;
    this.ofElements = undefined;
    this.bytes = 0;
    this.beginCommand(UNKNOWN_EVENT);
  }

  beginCommand(event: string): void {
    this.event = event;
    this.commandAt = this.changes.length;
    this.positions = undefined;
    this.lastPrefix = undefined;
  }

  /** `cause` replaces the event while the command deletes expired data that it has met. */
  because(cause: string | undefined): void {
    this.cause = cause;
    this.lastPrefix = undefined;
  }

  /** A position for `rollback`. The changes before it are not altered any more. */
  mark(): number {
    this.beginCommand(this.event);
    return this.changes.length;
  }

  rollback(mark: number): void {
    for (const change of this.changes.splice(mark)) this.bytes -= bytesOf(change);
    this.mark();
  }

  // ── Writes ────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** null deletes the key. */
  header(physical: number, key: ByteString, header: ValueHeader | null): void {
    if (this.scope.list.matches(key)) this.add(physical, key, header, this.cause ?? this.event);
  }

  /** A write that does not bring its header. */
  touched(physical: number, key: ByteString): void {
    if (this.scope.list.matches(key)) this.add(physical, key, this.headerOf(physical, key), this.event);
  }

  /** SET's way, which creates no string for most keys that do not match. */
  string(
    physical: number,
    source: Buffer,
    keyStart: number,
    keyEnd: number,
    valueSource: Buffer,
    valueStart: number,
    valueEnd: number,
    expiryMs: number,
  ): void {
    const { list } = this.scope;
    if (!list.mayMatch(source, keyStart, keyEnd)) return;
    const key = textOf(source, keyStart, keyEnd);
    if (!list.matches(key)) return;
    const isWanted = list.valueBytes > 0 && valueEnd - valueStart <= list.valueBytes;
    const value = isWanted ? textOf(valueSource, valueStart, valueEnd) : undefined;
    const database = this.scope.logical(physical);
    this.join({ kind: "key", database, key, event: this.event, type: "string", expiryMs, value });
  }

  /** A put or, with null, a deletion of a row by its whole key. */
  row(key: ByteString, value: ByteString | Uint8Array | null): void {
    const space = key.charCodeAt(0);
    if (space === Space.element) this.element(key);
    else if (typeof value === "object" && value !== null) return;
    else if (space === Space.header) this.headerRow(key, value);
    else if (key === FEED_LIST_ROW) this.newList = value;
    else if (value === null && key.startsWith(MARK_PREFIX)) {
      const textAt = MARK_PREFIX.length + VERSION_BYTES;
      this.barrier(["event", "mark", "text", key.slice(textAt)], key.slice(MARK_PREFIX.length, textAt));
    }
  }

  /** Call this and `swapped` before the map of databases changes. `first` is the physical id of database 0. */
  flushed(databases: readonly number[], first: number): void {
    this.firstDatabase ??= first;
    if (databases.length === LOGICAL_DATABASES) this.barrier(["event", "flushall"]);
    else for (const database of databases) this.barrier(["db", String(database), "event", "flushdb"]);
  }

  swapped(one: number, other: number, first: number): void {
    this.firstDatabase ??= first;
    this.barrier(["db", String(one), "other", String(other), "event", "swapdb"]);
  }

  /** Takes the notes of a transaction, which are its last effect. */
  noted(encoded: ByteString): void {
    const { version, changes } = NOTES.decode(encoded);
    if (version === this.scope.list.version) this.changes = [...changes];
  }

  // ──────────────────────────────────────────────────────────────────────────────────────────────────────────────────

  private headerRow(row: ByteString, value: ByteString | null): void {
    const key = userKeyOfHeader(row);
    if (!this.scope.list.matches(key)) return;
    const header = value === null ? null : decodeValueHeader(value);
    this.add(databaseOfKey(row), key, header, this.event);
  }

  /** Staged rows and garbage belong to incarnations that no header names. They are no change. */
  private element(row: ByteString): void {
    if (this.lastPrefix !== undefined && row.startsWith(this.lastPrefix)) return;
    const parts = parseElementKey(row);
    if (parts === undefined) return;
    this.lastPrefix = row.slice(0, elementPrefixLength(row));
    const { db, userKey, version } = parts;
    if (!this.scope.list.matches(userKey)) return;
    const header = this.headerOf(db, userKey);
    if (header === null || !hasElementRows(header)) return;
    if (versionBytes(header.versionMs, header.versionCounter) !== owningVersion(version)) return;
    // The next row of a string changes its value again.
    const hasValue = header.type === ValueType.string && header.length <= this.scope.list.valueBytes;
    if (hasValue) this.lastPrefix = undefined;
    if (this.transaction === undefined) return this.add(db, userKey, header, this.cause ?? this.event);
    const at = this.positionOf(userKey, this.scope.logical(db));
    if (at !== undefined) return hasValue ? this.renew(at, this.textOf(db, userKey, header)) : undefined;
    this.add(db, userKey, header, UNKNOWN_EVENT);
    this.ofElements ??= new Set();
    this.ofElements.add(this.changes.at(-1)!);
  }

  private add(physical: number, key: ByteString, header: ValueHeader | null, event: string): void {
    const { list, texts } = this.scope;
    const database = this.scope.logical(physical);
    if (database < 0) return;
    if (header === null)
      return this.join({ kind: "key", database, key, event, type: "none", expiryMs: 0, value: undefined });
    const type = texts?.typeName(header.type) ?? "unknown";
    const value = list.valueBytes > 0 ? this.textOf(physical, key, header) : undefined;
    this.join({ kind: "key", database, key, event, type, expiryMs: keyExpiryOf(header), value });
  }

  /** Replaces the value of a change. */
  private renew(at: number, value: ByteString | undefined): void {
    const earlier = this.changes[at] as KeyChange;
    const change = { ...earlier, value };
    if (this.ofElements?.delete(earlier) === true) this.ofElements.add(change);
    this.bytes += bytesOf(change) - bytesOf(earlier);
    this.changes[at] = change;
  }

  private textOf(physical: number, key: ByteString, header: ValueHeader): ByteString | undefined {
    const { scope } = this;
    const { type, encoding, length, versionMs, versionCounter } = header;
    if (type !== ValueType.string || encoding === ValueEncoding.inline)
      return scope.texts?.textOf(header, scope.list.valueBytes);
    // No feed takes more than one chunk.
    if (length > scope.list.valueBytes) return undefined;
    const prefix = elementPrefix(physical, key, versionBytes(versionMs, versionCounter));
    const rowAt = (row: ByteString): Buffer => Buffer.from(scope.elementOf(row), "latin1");
    const rows = { chunk: rowAt(chunkKey(prefix, 0)), patches: rowAt(patchesKey(prefix, 0)) };
    const bytes = Buffer.allocUnsafe(length);
    copyPatched(rows, 0, length, bytes, 0);
    return bytes.toString("latin1");
  }

  private join(change: KeyChange): void {
    const { changes } = this;
    if (this.bytes > this.scope.maxCapturedBytes) {
      if (changes.at(-1)?.kind !== "gap") changes.push({ kind: "gap" });
      return;
    }
    const at = changes.length === this.commandAt ? undefined : this.positionOf(change.key, change.database);
    const earlier = at === undefined ? undefined : (changes[at] as KeyChange);
    this.bytes += bytesOf(change);
    if (earlier !== undefined && this.isReplaced(earlier, change)) {
      this.bytes -= bytesOf(earlier);
      changes[at!] = change;
    } else {
      this.positions?.set(change.key, changes.length);
      changes.push(change);
    }
  }

  /** The blind writes of several clients share a transaction. So there, each header is a change. */
  private isReplaced(earlier: KeyChange, change: KeyChange): boolean {
    return this.transaction === undefined
      ? earlier.event === change.event
      : this.ofElements?.has(earlier) === true;
  }

  /** Where the present command has last changed a key. */
  private positionOf(key: ByteString, database: number): number | undefined {
    const { changes, commandAt } = this;
    let at: number | undefined = changes.length - 1;
    if (at > commandAt) {
      this.positions ??= positionsOf(changes, commandAt);
      at = this.positions.get(key);
    }
    const found = at === undefined || at < commandAt ? undefined : changes[at];
    return found?.kind === "key" && found.key === key && found.database === database ? at : undefined;
  }

  private barrier(fields: readonly ByteString[], feed = ""): void {
    this.changes.push({ kind: "barrier", feed, fields: packStrings(fields) });
    this.mark();
  }
}

function positionsOf(changes: readonly Change[], from: number): Map<ByteString, number> {
  const positions = new Map<ByteString, number>();
  for (let at = from; at < changes.length; at++) {
    const change = changes[at]!;
    if (change.kind === "key") positions.set(change.key, at);
  }
  return positions;
}

function bytesOf(change: Change): number {
  return change.kind === "key" ? CHANGE_BYTES + change.key.length + (change.value?.length ?? 0) : 0;
}
