// Changes that no command reports itself: an evaluation deletes the expired keys and fields that it meets, and its puts may create keys.
import type { ByteString } from "../../../base/primitives/index";
import { hasElementRows, keyExpiryOf } from "../../../storage/engine/index";
import type { ValueHeader } from "../../../storage/engine/index";
import type { RowWriter } from "../batches/held-changes";
import type { Databases } from "../databases";
import type { ValueTexts } from "../feeds/captured-changes";
import { deleteExpiredFields } from "../hash-fields/expired-fields";
import type { StoredHash } from "../hash-fields/stored-fields";
import type { KeyLocks } from "../locks/key-locks";
import type { Reader } from "../reader";
import type { Overlay } from "../rows/overlay";
import { notReady } from "../steps";
import type { NotReady } from "../steps";
import type { Effects } from "./effects";
import type { SessionView } from "./view";

/** Among more unapplied operations, as after a huge HEXPIRE, the search for expired fields would stop the node. They stay for later. */
const MAX_OPERATIONS_TO_SEARCH = 50_000;

/** Receives events about keys that commands do not report themselves. Databases are logical. */
export interface LifecycleEvents<Session> {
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

/** The parts of the evaluator that this uses. */
export interface LifecycleScope<Session> {
  readonly overlay: Overlay;
  readonly locks: KeyLocks;
  readonly databases: Databases;
  readonly events: LifecycleEvents<Session> | undefined;
}

interface KeyWriter extends Reader, RowWriter {
  removeHeader(database: number, userKey: ByteString, header: ValueHeader): void;
}

export class KeyLifecycle<Session extends KeyWriter> {
  constructor(
    private readonly scope: LifecycleScope<Session>,
    private readonly session: Session,
    private readonly view: SessionView,
    private readonly effects: Effects,
  ) {}

  /** Reports a new key, if the command has read the header and found none. */
  tellCreated(database: number, userKey: ByteString): void {
    const row = this.scope.overlay.header(database, userKey, false);
    const logical = this.scope.databases.logical(database);
    if (row?.type === 0 && logical >= 0) this.scope.events?.created(this.session, logical, userKey);
  }

  /** Deletes the key, so that it is missing. */
  meetExpired(database: number, userKey: ByteString, row: ValueHeader): null | NotReady {
    if (!this.mayDeleteExpired(database, userKey)) return notReady;
    const isByFields = keyExpiryOf(row) !== row.expiryMs;
    this.effects.captured?.because(isByFields ? "hexpired" : "expired");
    this.session.removeHeader(database, userKey, row);
    this.effects.captured?.because(undefined);
    if (!isByFields) this.effects.expiredKeys++;
    const { events, databases } = this.scope;
    if (events !== undefined) {
      const logical = databases.logical(database);
      if (logical >= 0 && isByFields) events.fieldsExpired(this.session, logical, userKey, true);
      else if (logical >= 0) events.expired(this.session, logical, userKey);
    }
    return null;
  }

  /** Returns the header afterwards. */
  expireFields(hash: StoredHash, maxFields: number): ValueHeader | NotReady {
    const { database, key } = hash;
    if (!this.mayDeleteExpired(database, key)) return notReady;
    const isCostly =
      hasElementRows(hash.header) && this.scope.overlay.operationCount > MAX_OPERATIONS_TO_SEARCH;
    this.effects.captured?.because("hexpired");
    const header = isCostly ? hash.header : deleteExpiredFields(this.session, hash, maxFields);
    this.effects.captured?.because(undefined);
    if (header === notReady) return notReady;
    this.session.fixTime();
    const logical = this.scope.databases.logical(database);
    if (header.length < hash.header.length && logical >= 0)
      this.scope.events?.fieldsExpired(this.session, logical, key, false);
    return header;
  }

  /** If not, the evaluation must end with `notReady`. */
  private mayDeleteExpired(database: number, userKey: ByteString): boolean {
    if (this.view.committed) {
      this.view.latestNeeded = true;
      return false;
    }
    const { locks } = this.scope;
    // A transaction that has locked the key for reading has seen it alive.
    return locks.count === 0 || !this.view.awaits(locks.on(database, userKey, false, true));
  }
}
