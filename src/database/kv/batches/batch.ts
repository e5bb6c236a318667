// One batch: the operations of the commands of one or several turns. They are encoded straight into the payload of the
// log entry that will carry them. The format is described in src/storage/engine/README.md.
//
// A batch is open while the evaluator appends to it. Then it is sealed, proposed, committed and applied. After sealing
// its buffer is never written again, because the Raft log, the log thread and the overlay's index read it until the
// entry is applied.
import {
  WordCopier,
  copyBytes,
  copyWords,
  putVarint,
  textOf,
  writeText,
} from "../../../base/primitives/index";
import type { ByteString, ViewedBytes } from "../../../base/primitives/index";
import {
  ELEMENT_KEY_PREFIX_BYTES,
  HEADER_KEY_PREFIX_BYTES,
  MetaField,
  OperationReader,
  OperationTag,
  PAYLOAD_HEADER_BYTES,
  PayloadFlag,
  Space,
  VALUE_HEADER_MAX_BYTES,
  ValueEncoding,
  ValueType,
  isPlainSpace,
  putHeaderKey,
  putHeaderKeyOfText,
  putPayloadHeader,
  putValueHeader,
  valueHeaderLength,
} from "../../../storage/engine/index";
import type { ValueHeader } from "../../../storage/engine/index";
import type { HybridClock } from "../hybrid-clock";
import type { Round } from "../rounds/round";
import type { HeaderRow } from "../rows/header-row";
import type { HeldChanges } from "./held-changes";
import type { ReleaseWaiter } from "./release";
import { latestOperations } from "./latest-operations";
import type { EncodedOperations } from "./latest-operations";
import { ChangedElements } from "../rows/changed-elements";

/** Learns what an evaluation has changed. */
export interface ChangeListener {
  /** `isHeader` is false if only an element has changed. `isWatched` is false if WATCH ignores the change. */
  keyChanged(database: number, userKey: ByteString, isHeader: boolean, isWatched: boolean): void;
  /** A plain row has changed. */
  rowChanged(key: ByteString): void;
  /** `map` is the row with the new map of databases. */
  databasesChanged(map: ByteString): void;
}

/** A change of a header's `rest`: the bytes [from, to) of its row are replaced by the bytes [start, end) of `source`. */
export interface Splice {
  /** The new `length` of the header. */
  readonly length: number;
  readonly from: number;
  readonly to: number;
  readonly source: Buffer;
  readonly start: number;
  readonly end: number;
}

/** Answered by `finish` instead of a sequence: the effects exceeded a limit and were taken back. */
export const effectsTooLarge = -1;

/** Answered by `finish` instead of a sequence: leadership was lost, and nothing was proposed. */
export const effectsNotProposed = -2;

const SPACES_OF_KEYS: readonly number[] = [
  Space.header,
  Space.element,
  Space.label,
  Space.tombstone,
  Space.receipt,
  Space.outbox,
];
const TAG_BYTES = 1;
/** Buffers double until they reach this size. Then they grow in steps of it. */
const GROWTH_MAX_BYTES = 256 * 1024 * 1024;
const VARINT_MAX_BYTES = 5;

export class Batch implements ViewedBytes {
  bytes: Buffer;
  view: DataView;
  length = PAYLOAD_HEADER_BYTES;
  operationCount = 0;
  /** The operations that WATCH ignores, in ranges [from, to). */
  private unwatched: { readonly from: number; readonly to: number }[] = [];
  /** The lower bounds of range deletions whose rows nothing can name any more. */
  garbage: Set<ByteString> | undefined = undefined;
  /** The batch must be proposed even without operations, because its clock value is the effect. */
  required = false;
  /** A client waits for the batch, or may do so. */
  isAwaited = false;
  /** The JavaScript thread may sync the batch itself (awaiting.ts). */
  maySyncInPlace = false;
  /** The batch changes rows other than those of Redis keys, receipts and outboxes. */
  changesOtherRows = false;
  /** Set if the batch takes effect only together with batches of other groups. */
  round: Round | undefined = undefined;
  /** The latest time at which an evaluation in this batch judged expiry. */
  judgedMs = 0;
  /** The group's clock when the batch was sealed. Its entry has a later value. */
  clockMs = 0;
  clockCounter = 0;
  /** The overlay has indexed the operations before this offset. */
  indexedLength = PAYLOAD_HEADER_BYTES;
  /** How many operations the overlay has indexed. */
  indexedCount = 0;
  /** Keys of indexed elements with long values, which stay in this buffer. The index forgets them on apply. */
  readonly longElements: ByteString[] = [];
  /** For scans of collections and of plain rows. */
  private changedElements: ChangedElements | undefined;
  /** Log index of the entry with which the batch is applied. Infinite until that is proposed. */
  index = Infinity;
  /** Monotonic time at which the batch was sealed. */
  sealedAtMs = 0;
  readonly waiters: ReleaseWaiter[] = [];
  /** Headers and nodes that commands change in memory. */
  held: HeldChanges | undefined = undefined;
  private readonly copier = new WordCopier();

  /** `room` is the first buffer, or its size. */
  constructor(
    /** Position in the evaluator's order of batches. It identifies the batch before there is a log index. */
    readonly sequence: number,
    room: Buffer | number,
  ) {
    this.bytes = typeof room === "number" ? Buffer.allocUnsafeSlow(room) : room;
    this.view = new DataView(this.bytes.buffer, this.bytes.byteOffset);
  }

  /** Gives up the unused end of the buffer, after sealing. */
  takeRoom(): Buffer {
    const { bytes, length } = this;
    this.bytes = bytes.subarray(0, length);
    return bytes.subarray(length);
  }

  get isEmpty(): boolean {
    if (this.held !== undefined && this.held.changedCount > 0) return false;
    return this.operationCount === 0 && !this.required && this.round === undefined;
  }

  /** Ends the holding, between two evaluations. */
  writeHeld(): void {
    this.held?.writeAll();
    this.held = undefined;
  }

  put(key: ByteString, value: ByteString): void {
    this.reserve(key.length + value.length + TAG_BYTES + 2 * VARINT_MAX_BYTES);
    let at = this.putKeyed(OperationTag.put, key);
    at = putVarint(this.bytes, at, value.length);
    writeText(value, this.bytes, at);
    this.length = at + value.length;
    this.operationCount++;
  }

  putBytes(key: ByteString, value: Uint8Array): void {
    this.reserve(key.length + value.length + OPERATION_OVERHEAD_MAX_BYTES);
    const at = putVarint(this.bytes, this.putKeyed(OperationTag.put, key), value.length);
    this.bytes.set(value, at);
    this.length = at + value.length;
    this.operationCount++;
  }

  delete(key: ByteString): void {
    this.reserve(key.length + TAG_BYTES + VARINT_MAX_BYTES);
    this.length = this.putKeyed(OperationTag.delete, key);
    this.operationCount++;
  }

  deleteHeader(database: number, userKey: ByteString): void {
    const keyBytes = HEADER_KEY_PREFIX_BYTES + userKey.length;
    this.reserve(keyBytes + TAG_BYTES + VARINT_MAX_BYTES);
    const { bytes, length } = this;
    bytes[length] = OperationTag.delete;
    this.length = putHeaderKeyOfText(bytes, putVarint(bytes, length + 1, keyBytes), database, userKey);
    this.operationCount++;
  }

  /** Deletes the keys in [lower, upper). Both bounds lie in the same key space. */
  deleteRange(lower: ByteString, upper: ByteString): void {
    this.reserve(lower.length + upper.length + TAG_BYTES + 2 * VARINT_MAX_BYTES);
    let at = this.putKeyed(OperationTag.deleteRange, lower);
    at = putVarint(this.bytes, at, upper.length);
    writeText(upper, this.bytes, at);
    this.length = at + upper.length;
    this.operationCount++;
  }

  append(operations: Buffer, count: number): void {
    this.reserve(operations.length);
    this.length += operations.copy(this.bytes, this.length);
    this.operationCount += count;
  }

  /** Puts a header row. Key and value are encoded directly into the buffer. */
  putHeader(database: number, userKey: ByteString, header: ValueHeader): void {
    const { rest } = header;
    const keyBytes = HEADER_KEY_PREFIX_BYTES + userKey.length;
    const valueBytes = valueHeaderLength(header.expiryMs, header.length) + rest.length;
    this.reserve(keyBytes + valueBytes + TAG_BYTES + 2 * VARINT_MAX_BYTES);
    const { bytes } = this;
    let at = this.length;
    bytes[at] = OperationTag.put;
    at = putVarint(bytes, at + 1, keyBytes);
    at = putHeaderKeyOfText(bytes, at, database, userKey);
    at = putVarint(bytes, at, valueBytes);
    at = putValueHeader(
      bytes,
      at,
      header.type,
      header.encoding,
      header.expiryMs,
      header.versionMs,
      header.versionCounter,
      header.length,
    );
    writeText(rest, bytes, at);
    this.length = at + rest.length;
    this.operationCount++;
  }

  /** Puts a header row again with a change. Creates no string. */
  putSpliced(row: HeaderRow, { length, from, to, source, start, end }: Splice): void {
    const { segment, keyStart, keyEnd, restStart, restEnd, expiryMs } = row;
    const keyBytes = HEADER_KEY_PREFIX_BYTES + keyEnd - keyStart;
    const restBytes = restEnd - restStart - (to - from) + (end - start);
    const valueBytes = valueHeaderLength(expiryMs, length) + restBytes;
    this.reserve(keyBytes + valueBytes + OPERATION_OVERHEAD_MAX_BYTES);
    const { bytes } = this;
    bytes[this.length] = OperationTag.put;
    let at = putVarint(bytes, this.length + 1, keyBytes);
    at = putHeaderKey(bytes, at, row.database, segment.bytes, keyStart, keyEnd);
    at = putVarint(bytes, at, valueBytes);
    at = putValueHeader(
      bytes,
      at,
      row.type,
      row.encoding,
      expiryMs,
      row.versionMs,
      row.versionCounter,
      length,
    );
    this.length = at + restBytes;
    if (from > restStart) copyWords(segment, restStart, from - restStart, this, at);
    copyBytes(source, start, end - start, bytes, at + from - restStart);
    if (to < restEnd) copyWords(segment, to, restEnd - to, this, this.length - (restEnd - to));
    this.operationCount++;
  }

  /**
   * Puts an inline string without knowing the old value, as SET does. Key and value are each copied once, from the
   * buffers that hold the command's arguments.
   */
  putInlineString(
    db: number,
    source: Buffer,
    keyStart: number,
    keyEnd: number,
    valueSource: Buffer,
    valueStart: number,
    valueEnd: number,
    expiryMs: number,
    versionMs: number,
    versionCounter: number,
  ): void {
    const keyBytes = HEADER_KEY_PREFIX_BYTES + keyEnd - keyStart;
    const length = valueEnd - valueStart;
    this.reserve(keyBytes + length + VALUE_HEADER_MAX_BYTES + TAG_BYTES + 2 * VARINT_MAX_BYTES);
    const target = this.bytes;
    let at = this.length;
    target[at] = OperationTag.put;
    at = putVarint(target, at + 1, keyBytes);
    at = putHeaderKey(target, at, db, source, keyStart, keyEnd);
    at = putVarint(target, at, valueHeaderLength(expiryMs, length) + length);
    at = putValueHeader(
      target,
      at,
      ValueType.string,
      ValueEncoding.inline,
      expiryMs,
      versionMs,
      versionCounter,
      length,
    );
    this.copier.copy(valueSource, valueStart, length, this, at);
    this.length = at + length;
    this.operationCount++;
  }

  /**
   * Reports the keys that the operations after the mark change, in the order of the operations. A key can be reported
   * more than once. Range deletions are left out: no reader can see the rows that they delete.
   */
  tellChanges(markLength: number, markCount: number, listener: ChangeListener): void {
    const { bytes: buffer } = this;
    const reader = new OperationReader(buffer, markLength, this.length, this.operationCount - markCount);
    for (let operation = markCount; reader.next(); operation++) {
      const { tag, keyStart, keyEnd } = reader;
      if (tag === OperationTag.deleteRange) continue;
      const space = buffer[keyStart]!;
      const isWatched = !this.unwatched.some(({ from, to }) => from <= operation && operation < to);
      if (space === Space.header) {
        const userKey = textOf(buffer, keyStart + HEADER_KEY_PREFIX_BYTES, keyEnd);
        listener.keyChanged(buffer.readUInt32BE(keyStart + 1), userKey, true, isWatched);
      } else if (space === Space.element) {
        const length = buffer.readUInt32BE(keyStart + HEADER_KEY_PREFIX_BYTES);
        const start = keyStart + ELEMENT_KEY_PREFIX_BYTES;
        const userKey = textOf(buffer, start, start + length);
        listener.keyChanged(buffer.readUInt32BE(keyStart + 1), userKey, false, isWatched);
      } else if (isPlainSpace(space)) {
        listener.rowChanged(textOf(buffer, keyStart, keyEnd));
      } else if (space === Space.meta && buffer[keyStart + 1] === MetaField.databases) {
        listener.databasesChanged(buffer.toString("latin1", reader.valueStart, reader.valueEnd));
      }
    }
  }

  /** The elements and plain rows that the batch changes. */
  get changed(): ChangedElements {
    this.changedElements ??= new ChangedElements(this);
    return this.changedElements;
  }

  /** Drops the operations after the mark, which is a length and a count taken earlier. */
  truncate(length: number, operationCount: number): void {
    this.length = length;
    this.operationCount = operationCount;
    this.changedElements?.truncate(length, operationCount);
    if (this.unwatched.length > 0)
      this.unwatched = this.unwatched.filter(({ from }) => from < operationCount);
  }

  /** Runs `write`. WATCH ignores its changes. */
  withoutWatches(write: () => void): void {
    const from = this.operationCount;
    write();
    if (this.operationCount > from) this.unwatched.push({ from, to: this.operationCount });
  }

  /**
   * Returns the entry payloads of the batch, each with a clock value of its own. Nothing may be appended afterwards.
   *
   * A batch of at most `maxEntryBytes` has one payload, which is usually a view of the buffer. A longer batch is cut between
   * operations, and each fragment is a copy. An operation that exceeds the limit alone becomes a fragment alone.
   */
  seal(term: number, routeEpoch: number, hlc: HybridClock, maxEntryBytes: number): Buffer[] {
    const operations = latestOperations(this);
    const { bytes, length } = operations;
    const withHead = (payload: Buffer, flags: number, operationCount: number, fragment: number): Buffer => {
      hlc.advance();
      const { ms: hlcMs, counter: hlcCounter } = hlc;
      putPayloadHeader(payload, 0, { flags, term, routeEpoch, hlcMs, hlcCounter, operationCount, fragment });
      return payload;
    };
    if (length <= maxEntryBytes)
      return [withHead(bytes.subarray(0, length), 0, operations.operationCount, 0)];
    return cutsOf(operations, maxEntryBytes).map(({ start, end, operationCount }, fragment, cuts) => {
      const payload = Buffer.allocUnsafeSlow(PAYLOAD_HEADER_BYTES + end - start);
      const last = fragment === cuts.length - 1 ? PayloadFlag.lastFragment : 0;
      bytes.copy(payload, PAYLOAD_HEADER_BYTES, start, end);
      return withHead(payload, PayloadFlag.fragment | last, operationCount, fragment);
    });
  }

  private putKeyed(tag: number, key: ByteString): number {
    const space = key.charCodeAt(0);
    if (!SPACES_OF_KEYS.includes(space)) this.changesOtherRows = true;
    let at = this.length;
    this.bytes[at] = tag;
    at = putVarint(this.bytes, at + 1, key.length);
    writeText(key, this.bytes, at);
    return at + key.length;
  }

  private reserve(bytes: number): void {
    const needed = this.length + bytes;
    if (needed <= this.bytes.length) return;
    const { length } = this.bytes;
    const grown = Buffer.allocUnsafeSlow(Math.max(needed, length + Math.min(length, GROWTH_MAX_BYTES)));
    this.bytes.copy(grown, 0, 0, this.length);
    this.bytes = grown;
    this.view = new DataView(grown.buffer);
  }
}

/** The most that an operation's encoding adds to the bytes of its key and value. */
export const OPERATION_OVERHEAD_MAX_BYTES = TAG_BYTES + 2 * VARINT_MAX_BYTES;

/** Finds where the fragments begin and end in the buffer. */
function cutsOf(
  operations: EncodedOperations,
  maxEntryBytes: number,
): { start: number; end: number; operationCount: number }[] {
  const { bytes, length, operationCount: total } = operations;
  const reader = new OperationReader(bytes, PAYLOAD_HEADER_BYTES, length, total);
  const cuts: { start: number; end: number; operationCount: number }[] = [];
  let start = PAYLOAD_HEADER_BYTES;
  let end = start;
  let operationCount = 0;
  while (reader.next()) {
    if (operationCount > 0 && reader.at - start + PAYLOAD_HEADER_BYTES > maxEntryBytes) {
      cuts.push({ start, end, operationCount });
      start = end;
      operationCount = 0;
    }
    end = reader.at;
    operationCount++;
  }
  cuts.push({ start, end, operationCount });
  return cuts;
}
