// Writes the headers of user keys. Keyspace events, feeds and the counts of uses learn of each change here.
import { keyHash, keyHashOfString, textOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import {
  MAX_KEY_BYTES,
  ValueType,
  collectionTombstoneKey,
  companionOf,
  elementPrefix,
  hasElementRows,
  hasFieldTimes,
  stringRowKeys,
  tombstoneValue,
  versionBytes,
} from "../../../storage/engine/index";
import type { ValueHeader } from "../../../storage/engine/index";
import type { Splice } from "../batches/batch";
import type { HeaderRow } from "../rows/header-row";
import type { HybridClock } from "../hybrid-clock";
import type { Effects } from "./effects";
import type { KeyLifecycle } from "./key-lifecycle";
import type { KeyUses } from "./key-uses";
import type { UseScope } from "./key-uses";

/** The parts of the evaluator that these writes use. */
interface HeaderWriteScope extends UseScope {
  readonly hlc: HybridClock;
  readonly events: { readonly wantsCreated: boolean } | undefined;
}

const DELETED_STRING_MAX_BYTES = 1024 * 1024;

export class HeaderWrites {
  private readonly hlc: HybridClock;

  constructor(
    private readonly scope: HeaderWriteScope,
    private readonly effects: Effects,
    private readonly uses: KeyUses,
    private readonly lifecycle: Pick<KeyLifecycle<never>, "tellCreated">,
  ) {
    this.hlc = scope.hlc;
  }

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
    const { hlc } = this;
    const { batch } = this.effects;
    if (keyEnd - keyStart > MAX_KEY_BYTES) return this.effects.refuseAsTooLarge();
    if (this.scope.events?.wantsCreated === true) {
      this.lifecycle.tellCreated(database, source.toString("latin1", keyStart, keyEnd));
    }
    // The new version tells the time of this use.
    if (this.scope.usage.counting !== undefined)
      this.uses.note(database, keyHash(source, keyStart, keyEnd), true);
    if (this.effects.held !== undefined)
      this.effects.releaseHeader(database, textOf(source, keyStart, keyEnd));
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
    this.effects.captured?.string(
      database,
      source,
      keyStart,
      keyEnd,
      valueSource,
      valueStart,
      valueEnd,
      expiryMs,
    );
    this.effects.wrote();
  }

  put(database: number, userKey: ByteString, header: ValueHeader): void {
    if (userKey.length > MAX_KEY_BYTES) return this.effects.refuseAsTooLarge();
    if (this.scope.events?.wantsCreated === true) this.lifecycle.tellCreated(database, userKey);
    if (this.scope.usage.counting !== undefined) this.uses.note(database, keyHashOfString(userKey), true);
    this.effects.writeHeader(database, userKey, header);
    this.effects.wrote();
  }

  putSpliced(row: HeaderRow, splice: Splice): void {
    this.effects.batch.putSpliced(row, splice);
    this.effects.captured?.touched(row.database, row.userKey);
    this.effects.wrote();
  }

  remove(database: number, userKey: ByteString, header: ValueHeader): void {
    this.effects.writeHeader(database, userKey, null);
    this.abandonElements(database, userKey, header);
    this.uses.forget(database, userKey);
    this.effects.wrote();
  }

  abandonElements(database: number, userKey: ByteString, header: ValueHeader): void {
    if (!hasElementRows(header)) return;
    const version = versionBytes(header.versionMs, header.versionCounter);
    const prefix = elementPrefix(database, userKey, version);
    if (header.type === ValueType.string && header.length <= DELETED_STRING_MAX_BYTES) {
      for (const key of stringRowKeys(prefix, header)) this.effects.batch.delete(key);
      return this.effects.wrote();
    }
    this.hlc.advance();
    const tombstone = tombstoneValue(this.hlc.ms, this.hlc.counter);
    this.effects.batch.put(collectionTombstoneKey(prefix), tombstone);
    if (hasFieldTimes(header)) this.effects.batch.put(collectionTombstoneKey(companionOf(prefix)), tombstone);
    this.effects.wrote();
  }
}
