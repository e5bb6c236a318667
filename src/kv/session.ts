// The session is the interface through which a command reads and writes data.
//
// Evaluation is synchronous. If a read cannot be answered from memory, it returns `notReady`. A plain function must
// then return `notReady` at once, and a generator yields "load". After the load the command runs again from its start,
// or, in a long write, goes on.
//
// A session has one of two views:
// - *latest* shows everything that was evaluated. The reply waits for the highest batch on which it depends.
// - *committed* shows only committed effects, and cannot write. The reply waits for nothing.
//
// Headers of Redis keys are addressed by database and user key, all other rows by their logical key.
import { assert, keyHash, keyHashOfString, textOf } from "../base/index";
import type { ByteString } from "../base/index";
import {
  MAX_KEY_BYTES,
  MetaField,
  Space,
  ValueType,
  collectionTombstoneKey,
  companionOf,
  databaseTombstoneKey,
  elementPrefix,
  hasElementRows,
  hasFieldTimes,
  isPlainRow,
  keyExpiryOf,
  mayBeRowKey,
  metaKey,
  nodeKey,
  rowBound,
  stringRowKeys,
  tombstoneValue,
  versionBytes,
} from "../storage/index";
import type { ValueHeader } from "../storage/index";
import type { Splice } from "./batches/batch";
import { PLAIN_PHYSICAL } from "./databases";
import { usageHash } from "./eviction/key-usage";
import type { ValueTexts } from "./feeds/captured-changes";
import { FEED_LIST_ROW } from "./feeds/feed-list";
import { FIELDS_EXPIRED_BY_COMMAND, deleteExpiredFields } from "./hash-fields/expired-fields";
import type { StoredHash } from "./hash-fields/stored-fields";
import { authorRow } from "./key-events/key-changes";
import type { HeaderRow } from "./rows/header-row";
import type { EffectScope } from "./session-effects";
import { SessionHeld } from "./session-held";
import { notReady } from "./steps";
import type { NotReady } from "./steps";
import { NODE_MAX_BYTES } from "./values/node-table";

/** The largest value of one element. It must fit into a Raft entry. */
export const ELEMENT_MAX_BYTES = 16 * 1024 * 1024;

/** A plain row has room for a value of that size, and for the fields around it. */
const PLAIN_ROW_MAX_BYTES = ELEMENT_MAX_BYTES + 1024;

const DELETED_STRING_MAX_BYTES = 1024 * 1024;

/** Among more unapplied operations, as after a huge HEXPIRE, the search for expired fields would stop the node. They stay for later. */
const MAX_OPERATIONS_TO_SEARCH = 50_000;

/** Receives events about keys that commands do not report themselves. Databases are logical. */
export interface KeyEvents {
  /** Whether `created` is wanted. */
  readonly wantsCreated: boolean;
  /**
   * Whether a write must read the old header first, so that missing and expired keys can be reported. Then no write is
   * blind.
   */
  readonly wantsPrevious: boolean;
  /** For the entries of feeds. */
  readonly texts?: ValueTexts;
  created(session: Session, database: number, userKey: ByteString): void;
  /** An evaluation found an expired key and deleted it. */
  expired(session: Session, database: number, userKey: ByteString): void;
  evicted(session: Session, database: number, userKey: ByteString): void;
  /** An evaluation deleted expired fields of a hash. If they were all its fields, the key is gone. */
  fieldsExpired(session: Session, database: number, userKey: ByteString, wereAll: boolean): void;
}

/** The members of a session that only make sense within one group. */
type OfOneGroup =
  | "captured"
  | "deferred"
  | "defersHeaders"
  | "defersElements"
  | "append"
  | "beforeBulkChange"
  | "beforeRowChange"
  | "begin"
  | "beginAsGuest"
  | "dropEffects"
  | "expiredKeys"
  | "hasMissed"
  | "missing"
  | "missingScans"
  | "observedSequence"
  | "passesReadLocks"
  | "readFrom"
  | "scanNamed"
  | "staged"
  | "stampMs"
  | "tellAnnouncements"
  | "tellChanges";

/** The session of a command on Redis keys. It may span several groups (rounds/spanning-session.ts). */
export type Session = Omit<GroupSession, OfOneGroup>;

export class GroupSession extends SessionHeld<EffectScope & { readonly events: KeyEvents | undefined }> {
  /** Puts a string as a new incarnation, straight from the bytes of the arguments, without reading the key. */
  putInlineString(
    database: number,
    source: Buffer,
    keyStart: number,
    keyEnd: number,
    valueSource: Buffer,
    valueStart: number,
    valueEnd: number,
    expiryMs: number,
  ): void {
    const { hlc, batch } = this;
    if (keyEnd - keyStart > MAX_KEY_BYTES) return this.refuseAsTooLarge();
    if (this.scope.events?.wantsCreated === true) {
      this.tellCreated(database, source.toString("latin1", keyStart, keyEnd));
    }
    // The new version tells the time of this use.
    if (this.scope.usage.counting !== undefined) this.use(database, keyHash(source, keyStart, keyEnd), true);
    if (this.held !== undefined) this.releaseHeader(database, textOf(source, keyStart, keyEnd));
    hlc.advance();
    batch.putInlineString(
      database,
      source,
      keyStart,
      keyEnd,
      valueSource,
      valueStart,
      valueEnd,
      expiryMs,
      hlc.ms,
      hlc.counter,
    );
    this.captured?.string(database, source, keyStart, keyEnd, valueSource, valueStart, valueEnd, expiryMs);
    this.wrote();
  }

  /**
   * Puts a header row. A new incarnation takes its version from `newVersion`. Otherwise keep the version that was read.
   */
  putHeader(database: number, userKey: ByteString, header: ValueHeader): void {
    if (userKey.length > MAX_KEY_BYTES) return this.refuseAsTooLarge();
    if (this.scope.events?.wantsCreated === true) this.tellCreated(database, userKey);
    if (this.scope.usage.counting !== undefined) this.use(database, keyHashOfString(userKey), true);
    this.writeHeader(database, userKey, header);
    this.wrote();
  }

  /** Changes the header that `headerOf` has just returned. Ask `maySplice` before that call. */
  putSpliced(row: HeaderRow, splice: Splice): void {
    this.batch.putSpliced(row, splice);
    this.captured?.touched(row.database, row.userKey);
    this.wrote();
  }

  /** A small change is about to write a long header again. Returns true if that has happened often, so that its elements should move to rows. */
  isOftenRewritten(userKey: ByteString, { versionMs, versionCounter }: ValueHeader): boolean {
    // Feeds report the value of a collection only while it is packed.
    if (this.captured !== undefined) return false;
    const version = Math.imul(versionMs + versionCounter, 0x9e37_79b1);
    return this.scope.memory.rewrites.isOften(keyHashOfString(userKey) ^ version);
  }

  /** Gives a key that was just put the idle time or the counter that it had elsewhere. */
  setUsage(database: number, userKey: ByteString, idleSeconds?: number, frequency?: number): void {
    this.scope.usage.set(usageHash(database, keyHashOfString(userKey)), this.nowMs, idleSeconds, frequency);
  }

  /**
   * Call this before a put of a key that was not read: the key may be locked. If a client wants events about old values, this
   * reads the header. No pause may lie between this call and the put.
   */
  beforePut(database: number, userKey: ByteString): void | NotReady {
    if (this.locks.count !== 0 && this.meetsLock(database, userKey)) return notReady;
    if (this.scope.events?.wantsPrevious === true && this.header(database, userKey) === notReady)
      return notReady;
  }

  /** Call this before a put or a deletion of a plain row: the row may be locked, also for reading. */
  beforeRowChange(key: ByteString): void | NotReady {
    if (this.locks.count !== 0 && this.awaits(this.locks.on(PLAIN_PHYSICAL, key, false, true)))
      return notReady;
  }

  /** Whether transactions have locked keys. If not, and if nobody wants events, `beforePut` may be left out. */
  get hasLocks(): boolean {
    return this.locks.count !== 0;
  }

  /** Whether `beforePut` would succeed now. Has no effect. */
  isReadyForPut(database: number, userKey: ByteString): boolean {
    if (this.locks.count !== 0 && this.meetsLock(database, userKey)) return false;
    return this.scope.events?.wantsPrevious !== true || this.isHeaderReady(database, userKey);
  }

  /** A version above all earlier ones, as two fields of a header. */
  newVersion(): { versionMs: number; versionCounter: number } {
    this.hlc.advance();
    return { versionMs: this.hlc.ms, versionCounter: this.hlc.counter };
  }

  /**
   * Deletes a key whose header was read. This is O(1): a tombstone tells the sweeper to reclaim the elements of a
   * collection.
   */
  removeHeader(database: number, userKey: ByteString, header: ValueHeader): void {
    this.writeHeader(database, userKey, null);
    this.abandonElements(database, userKey, header);
    this.scope.usage.forget(usageHash(database, keyHashOfString(userKey)));
    this.wrote();
  }

  /** Leaves the elements of a replaced header to the sweeper, by a tombstone. The few rows of a string are cheaper to delete at once. */
  abandonElements(database: number, userKey: ByteString, header: ValueHeader): void {
    if (!hasElementRows(header)) return;
    const version = versionBytes(header.versionMs, header.versionCounter);
    const prefix = elementPrefix(database, userKey, version);
    if (header.type === ValueType.string && header.length <= DELETED_STRING_MAX_BYTES) {
      for (const key of stringRowKeys(prefix, header)) this.batch.delete(key);
      return this.wrote();
    }
    this.hlc.advance();
    const tombstone = tombstoneValue(this.hlc.ms, this.hlc.counter);
    this.batch.put(collectionTombstoneKey(prefix), tombstone);
    if (hasFieldTimes(header)) this.batch.put(collectionTombstoneKey(companionOf(prefix)), tombstone);
    this.wrote();
  }

  expireFields(hash: StoredHash, maxFields = FIELDS_EXPIRED_BY_COMMAND): ValueHeader | NotReady {
    const { database, key } = hash;
    if (!this.mayDeleteExpired(database, key)) return notReady;
    const isCostly = hasElementRows(hash.header) && this.overlay.operationCount > MAX_OPERATIONS_TO_SEARCH;
    this.captured?.because("hexpired");
    const header = isCostly ? hash.header : deleteExpiredFields(this, hash, maxFields);
    this.captured?.because(undefined);
    if (header === notReady) return notReady;
    this.fixTime();
    const logical = this.scope.databases.logical(database);
    if (header.length < hash.header.length && logical >= 0)
      this.scope.events?.fieldsExpired(this, logical, key, false);
    return header;
  }

  /**
   * Puts any other row. If the value or the key exceeds its limit, the whole evaluation ends as too large.
   */
  put(key: ByteString, value: ByteString | Uint8Array): void {
    const maxBytes = isPlainRow(key) ? PLAIN_ROW_MAX_BYTES : ELEMENT_MAX_BYTES;
    if (value.length > maxBytes || !mayBeRowKey(key)) return this.refuseAsTooLarge();
    this.beforeRow(key);
    if (typeof value === "string") this.batch.put(key, value);
    else this.batch.putBytes(key, value);
    this.captureRow(key, value);
    this.wrote();
  }

  /** Puts a row of a counted tree, or deletes it with null. The evaluation must also write another row of the same key. */
  putNode(prefix: ByteString, number: number, value: ByteString | null): void {
    const held = this.holding === "nothing" ? undefined : this.beginHolding();
    if (held !== undefined && !held.isFull && (value === null || value.length <= NODE_MAX_BYTES)) {
      held.changeNode(prefix, number, value);
      return this.wrote();
    }
    held?.changeNode(prefix, number, undefined);
    this.overlay.cache.nodes.replace(prefix, number, undefined);
    if (value === null) this.delete(nodeKey(prefix, number));
    else this.put(nodeKey(prefix, number), value);
  }

  /**
   * A collection that had no row besides its header is about to get some. All of them begin with `prefix`. Call this in a
   * command that looks for single elements later, because that may save reading.
   */
  beginElements(prefix: ByteString): void {
    this.overlay.cache.whole.add(prefix);
  }

  delete(key: ByteString): void {
    this.beforeRow(key);
    if (mayBeRowKey(key)) this.batch.delete(key);
    this.captureRow(key, null);
    this.wrote();
  }

  /**
   * Adds `count` operations that are encoded as in a log entry. With `isUnread`, their rows stay out of the cache. Then none of them may be
   * cached already, or be read before this batch is applied, and the evaluation must not be taken back.
   */
  append(operations: Buffer, count: number, isUnread = false): void {
    const { batch } = this;
    this.releaseAll();
    this.overlay.cache.nodes.clear();
    if (isUnread) this.overlay.indexAll();
    batch.append(operations, count);
    if (isUnread) [batch.indexedLength, batch.indexedCount] = [batch.length, batch.operationCount];
    this.wrote();
  }

  /** Deletes the rows in [lower, upper). The range lies in one space. */
  deleteRange(lower: ByteString, upper: ByteString): void {
    this.beforeRange(lower, upper);
    if (this.batch.garbage?.has(lower) !== true && lower.charCodeAt(0) === Space.element)
      this.overlay.cache.nodes.clear();
    this.batch.deleteRange(rowBound(lower), rowBound(upper));
    this.wrote();
  }

  /**
   * The same for rows that will never be read or written again: those of an incarnation, a consumer group or a physical database that nothing
   * names. Their copies may stay in memory, which saves a search among the hot rows.
   */
  deleteGarbage(lower: ByteString, upper: ByteString): void {
    this.batch.garbage ??= new Set();
    this.batch.garbage.add(lower);
    this.deleteRange(lower, upper);
  }

  /**
   * In a transaction over several groups: returns false unless it has locked all keys. It then locks them, and runs the command again.
   * In one group this is always true, because nothing comes between the reads and the writes of an evaluation.
   */
  claimAllKeys(): boolean {
    return this.scope.options.claimAllKeys?.() ?? true;
  }

  /** Call this before a change of rows that no transaction can have locked one by one, because the group does not own their keys. */
  beforeBulkChange(): void | NotReady {
    if (this.awaits(this.locks.wholeFor(false, true))) return notReady;
  }

  /** Call this before a change of the map of databases. No pause may lie in between. */
  beforeDatabaseChange(): void | NotReady {
    if (this.awaits(this.locks.present[0])) return notReady;
  }

  /**
   * Empties logical databases in O(1), by giving them new physical ids. Returns false, and does nothing, if no unused
   * ids are left.
   */
  flushDatabases(logical: readonly number[]): boolean {
    if (!this.scope.databases.canReplace(logical.length)) return false;
    this.releaseAll();
    this.captured?.flushed(logical, this.database(0));
    const { replaced, row } = this.scope.databases.replace(logical, this.batch.sequence);
    this.batch.put(metaKey(MetaField.databases), row);
    this.hlc.advance();
    for (const id of replaced) {
      this.batch.put(databaseTombstoneKey(id), tombstoneValue(this.hlc.ms, this.hlc.counter));
    }
    this.wrote();
    return true;
  }

  /** Exchanges the contents of two logical databases. */
  swapDatabases(first: number, second: number): void {
    this.releaseAll();
    this.captured?.swapped(first, second, this.database(0));
    const row = this.scope.databases.swap(first, second, this.batch.sequence);
    this.batch.put(metaKey(MetaField.databases), row);
    this.wrote();
  }

  /**
   * Call this if the reply omits an expired key. It logs `nowMs`, so that no later leader judges expiry at an earlier
   * time.
   */
  fixTime(): void {
    assert(!this.committed, "only a latest view can fix the time");
    this.hlc.observe(this.stampMs, 0);
    this.batch.required = true;
    this.wrote();
  }

  /**
   * Marks the effects of this evaluation as those of a client. Call it at the end of the command. A long write marks only
   * its last batch.
   */
  sign(author: ByteString): void {
    const operations = this.batch.operationCount - this.markCount;
    if (this.committed || operations === 0) return;
    this.batch.put(...authorRow(author, operations));
    this.wrote();
  }

  // ──────────────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** The first feed begins with the row that defines it. */
  private captureRow(key: ByteString, value: ByteString | Uint8Array | null): void {
    if (this.captured !== undefined) this.captured.row(key, value);
    else if (key === FEED_LIST_ROW) this.beginCapture().row(key, value);
  }

  private refuseAsTooLarge(): void {
    this.hasTooLargeValue = true;
    this.wrote();
  }

  /** Reports a new key, if the command has read the header and found none. */
  private tellCreated(database: number, userKey: ByteString): void {
    const row = this.overlay.header(database, userKey, false);
    const logical = this.scope.databases.logical(database);
    if (row?.type === 0 && logical >= 0) this.scope.events?.created(this, logical, userKey);
  }

  private wrote(): void {
    assert(!this.committed, "a committed view does not write");
    this.observedSequence = this.batch.sequence;
  }

  /** If not, the evaluation must end with `notReady`. */
  private mayDeleteExpired(database: number, userKey: ByteString): boolean {
    if (this.committed) {
      this.latestNeeded = true;
      return false;
    }
    // A transaction that has locked the key for reading has seen it alive.
    return this.locks.count === 0 || !this.awaits(this.locks.on(database, userKey, false, true));
  }

  protected meetExpired(database: number, userKey: ByteString, row: ValueHeader): null | NotReady {
    if (!this.mayDeleteExpired(database, userKey)) return notReady;
    const isByFields = keyExpiryOf(row) !== row.expiryMs;
    this.captured?.because(isByFields ? "hexpired" : "expired");
    this.removeHeader(database, userKey, row);
    this.captured?.because(undefined);
    if (!isByFields) this.expiredKeys++;
    const { events, databases } = this.scope;
    if (events !== undefined) {
      const logical = databases.logical(database);
      if (logical >= 0 && isByFields) events.fieldsExpired(this, logical, userKey, true);
      else if (logical >= 0) events.expired(this, logical, userKey);
    }
    return null;
  }
}
