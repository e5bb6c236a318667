// The header rows in memory, by database and user key. record-table.ts has the structure.
import { assert, copyBytes, copyWords, getU32, keyHash } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import {
  ABSENT_LENGTH,
  HEADER_KEY_PREFIX_BYTES,
  NOT_IN_MEMORY_LENGTH,
  putHeaderKey,
} from "../../../storage/engine/index";
import type { RowKeys, ReadTier, Storage } from "../../../storage/engine/index";
import { KEY_TEXT, UNIT_BITS, UNIT_MASK } from "./generation";
import { RECORD_HEAD_BYTES } from "./header-row";
import type { HeaderRow } from "./header-row";
import { RecordTable } from "./record-table";
import type { RowBudget } from "./record-table";

/** The part of the storage that answers `read`. */
export type RowReader = Pick<Storage, "getBehind">;

export class HeaderTable extends RecordTable {
  constructor(budget: RowBudget) {
    super(budget, true);
  }

  /**
   * Reads the row of a user key from storage, which writes it directly into its record. Only for keys without a row in
   * the view. undefined: the row is not in memory.
   */
  read(
    storage: RowReader,
    group: number,
    tier: ReadTier,
    database: number,
    source: Buffer,
    start: number,
    end: number,
  ): HeaderRow | undefined {
    const hash = keyHash(source, start, end) | 0;
    const generation = this.generationFor(hash, database, source, start, end);
    const keyBytes = end - start;
    // The length of the value is not known yet. It may take the rest of the segment.
    for (let room = keyBytes; ;) {
      const reference = generation.reserve(RECORD_HEAD_BYTES + room);
      const segment = generation.segments[reference >>> UNIT_BITS]!;
      const keyAt = (reference & UNIT_MASK) * 8 + RECORD_HEAD_BYTES - HEADER_KEY_PREFIX_BYTES;
      const valueAt = putHeaderKey(segment.bytes, keyAt, database, source, start, end);
      const valueBytes = storage.getBehind(group, segment.bytes, keyAt, valueAt, tier);
      if (valueBytes !== NOT_IN_MEMORY_LENGTH && valueAt + valueBytes <= segment.bytes.length)
        return this.add(generation, reference, hash, database, keyBytes, valueBytes);
      generation.cut(reference, 0);
      if (valueBytes === NOT_IN_MEMORY_LENGTH) return undefined;
      room = keyBytes + valueBytes;
    }
  }

  /** Whether any version of the key is in memory. Unlike `find`, this does not count as a use. */
  has(keys: RowKeys, index: number): boolean {
    const { bytes } = keys;
    const at = keys.start(index);
    const database = getU32(bytes, at + 1);
    const hash = getU32(bytes, at + 7) | 0;
    const start = at + HEADER_KEY_PREFIX_BYTES;
    const end = keys.end(index);
    return (
      this.young.find(hash, database, bytes, start, end) >= 0 ||
      this.old.find(hash, database, bytes, start, end) >= 0 ||
      this.recent.find(hash, database, bytes, start, end) >= 0
    );
  }

  /** Adds a loaded row, unless its key has one. The arguments after `keys` are those of a `ValueReceiver`. */
  keepLoaded(keys: RowKeys, index: number, values: Buffer, valueStart: number, valueEnd: number): void {
    if (this.has(keys, index)) return;
    const { bytes } = keys;
    const at = keys.start(index);
    const database = getU32(bytes, at + 1);
    const hash = getU32(bytes, at + 7) | 0;
    const start = at + HEADER_KEY_PREFIX_BYTES;
    const keyBytes = keys.end(index) - start;
    const valueBytes = valueEnd - valueStart;
    const generation = this.generationFor(hash, database, bytes, start, start + keyBytes);
    const reference = generation.reserve(RECORD_HEAD_BYTES + keyBytes + valueBytes);
    const segment = generation.segments[reference >>> UNIT_BITS]!;
    const keyAt = (reference & UNIT_MASK) * 8 + RECORD_HEAD_BYTES;
    copyWords(keys, start, keyBytes, segment, keyAt);
    copyBytes(values, valueStart, valueBytes, segment.bytes, keyAt + keyBytes);
    this.add(generation, reference, hash, database, keyBytes, valueStart < 0 ? ABSENT_LENGTH : valueBytes);
  }

  readText(
    storage: RowReader,
    group: number,
    tier: ReadTier,
    database: number,
    userKey: ByteString,
  ): HeaderRow | undefined {
    const end = this.write(userKey);
    assert(end >= 0, "storage has no key beyond the limit");
    return this.read(storage, group, tier, database, KEY_TEXT, 0, end);
  }
}
