// Changes that do not name their keys: those of whole databases, and the encoded rows of a move, a restore or a standby. They need the whole group.
import { MetaField, databaseTombstoneKey, metaKey, tombstoneValue } from "../../../storage/engine/index";
import type { Databases } from "../databases";
import type { HybridClock } from "../hybrid-clock";
import type { KeyLocks } from "../locks/key-locks";
import type { Reader } from "../reader";
import type { Overlay } from "../rows/overlay";
import { notReady } from "../steps";
import type { NotReady } from "../steps";
import type { Effects } from "./effects";
import type { SessionView } from "./view";

/** The parts of the evaluator that bulk changes use. */
export interface BulkScope {
  readonly overlay: Overlay;
  readonly locks: KeyLocks;
  readonly hlc: HybridClock;
  readonly databases: Databases;
}

export class BulkChanges {
  constructor(
    private readonly scope: BulkScope,
    private readonly reader: Pick<Reader, "database">,
    private readonly view: SessionView,
    private readonly effects: Effects,
  ) {}

  /** Call this before a change of rows that no transaction can have locked one by one, because the group does not own their keys. */
  beforeChange(): void | NotReady {
    if (this.view.awaits(this.scope.locks.wholeFor(false, true))) return notReady;
  }

  /** Call this before a change of the map of databases. No pause may lie in between. */
  beforeDatabaseChange(): void | NotReady {
    if (this.view.awaits(this.scope.locks.present[0])) return notReady;
  }

  /**
   * Empties logical databases in O(1), by giving them new physical ids. Returns false, and does nothing, if no unused
   * ids are left.
   */
  flushDatabases(logical: readonly number[]): boolean {
    if (!this.scope.databases.canReplace(logical.length)) return false;
    this.effects.releaseAll();
    this.effects.captured?.flushed(logical, this.reader.database(0));
    const { replaced, row } = this.scope.databases.replace(logical, this.effects.batch.sequence);
    this.effects.batch.put(metaKey(MetaField.databases), row);
    this.scope.hlc.advance();
    for (const id of replaced) {
      this.effects.batch.put(
        databaseTombstoneKey(id),
        tombstoneValue(this.scope.hlc.ms, this.scope.hlc.counter),
      );
    }
    this.effects.wrote();
    return true;
  }

  /** Exchanges the contents of two logical databases. */
  swapDatabases(first: number, second: number): void {
    this.effects.releaseAll();
    this.effects.captured?.swapped(first, second, this.reader.database(0));
    const row = this.scope.databases.swap(first, second, this.effects.batch.sequence);
    this.effects.batch.put(metaKey(MetaField.databases), row);
    this.effects.wrote();
  }

  /**
   * Adds `count` operations that are encoded as in a log entry. With `isUnread`, their rows stay out of the cache. Then none of them may be
   * cached already, or be read before this batch is applied, and the evaluation must not be taken back.
   */
  append(operations: Buffer, count: number, isUnread = false): void {
    const { batch } = this.effects;
    this.effects.releaseAll();
    this.scope.overlay.cache.nodes.clear();
    if (isUnread) this.scope.overlay.indexAll();
    batch.append(operations, count);
    if (isUnread) [batch.indexedLength, batch.indexedCount] = [batch.length, batch.operationCount];
    this.effects.wrote();
  }
}
