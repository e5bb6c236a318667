// Collects the committed operations on the rows of moving keys, in the order of the log, until they are sent.
import { RingQueue } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { CommittedEntry } from "../../../database/kv/index";
import type { KeySet } from "../../../database/routing/index";
import {
  OperationReader,
  OperationTag,
  PAYLOAD_HEADER_BYTES,
  hasDatabase,
  kindOfSpace,
  readPayloadHeader,
} from "../../../storage/engine/index";
import { rowInDatabase } from "../../../database/transactions/index";
import { encodeOperation } from "./chunk";
import { isScattered, logicalDatabaseOf, nextRange } from "./key-rows";

/** Beyond this, the target is too slow or gone. The feed gives up, and the copy begins again. */
const MAX_BACKLOG_BYTES = 96 * 1024 * 1024;
const NORMAL_ENTRY = 0;

interface Changes {
  readonly index: number;
  readonly operations: readonly ByteString[];
  readonly bytes: number;
}

export class ChangeFeed {
  /** Changes are missing. */
  isBroken = false;
  backlogBytes = 0;
  /** The last entry whose changes were taken. */
  takenIndex = 0;
  private readonly backlog = new RingQueue<Changes>();

  /** `databases` has the physical ids. The feed is worthless once they change. */
  constructor(
    private readonly keys: KeySet,
    readonly databases: readonly number[],
  ) {}

  readonly add = (entries: readonly CommittedEntry[]): void => {
    for (const { index, type, data } of entries) {
      if (this.isBroken || type !== NORMAL_ENTRY || data === null || data.length === 0) continue;
      const operations = this.operationsIn(Buffer.from(data.buffer, data.byteOffset, data.length));
      if (operations.length === 0) continue;
      const bytes = operations.reduce((sum, { length }) => sum + length, 0);
      this.backlog.push({ index, operations, bytes });
      this.backlogBytes += bytes;
      this.isBroken = this.isBroken || this.backlogBytes > MAX_BACKLOG_BYTES;
    }
    if (this.isBroken) this.backlog.clear();
  };

  /** The changes of the oldest entry, unless it comes after `lastIndex`. */
  take(lastIndex: number): readonly ByteString[] | undefined {
    const changes = this.backlog.peek();
    if (changes === undefined || changes.index > lastIndex) return undefined;
    this.backlog.shift();
    this.backlogBytes -= changes.bytes;
    this.takenIndex = changes.index;
    return changes.operations;
  }

  private operationsIn(payload: Buffer): ByteString[] {
    const operations: ByteString[] = [];
    const { operationCount } = readPayloadHeader(payload);
    const reader = new OperationReader(payload, PAYLOAD_HEADER_BYTES, payload.length, operationCount);
    const second = (): ByteString => payload.toString("latin1", reader.valueStart, reader.valueEnd);
    while (reader.next()) {
      const { tag, keyStart, keyEnd } = reader;
      const space = payload[keyStart]!;
      // Tombstones are only hints for the sweeper.
      if (kindOfSpace(space).stays) continue;
      // Most operations are on Redis keys that stay. They need no string.
      const isRedisRow = hasDatabase(space) && !isScattered(space);
      const isRange = tag === OperationTag.deleteRange;
      if (isRedisRow && !isRange && !this.keys.hasSlot(payload.readUInt16BE(keyStart + 5))) continue;
      const key = payload.toString("latin1", keyStart, keyEnd);
      const logical = logicalDatabaseOf(key, this.databases);
      if (logical === -1) continue;
      const named = (row: ByteString): ByteString =>
        logical === undefined ? row : rowInDatabase(row, logical);
      if (isRange)
        for (const [lower, upper] of this.clipped(key, second()))
          operations.push(encodeOperation(tag, named(lower), named(upper)));
      else if (this.keys.hasRow(key) === true) operations.push(encodeOperation(tag, named(key), second()));
    }
    return operations;
  }

  /** The parts of a range that belong to the keys. */
  private *clipped(lower: ByteString, upper: ByteString): Generator<readonly [ByteString, ByteString]> {
    for (let from = lower; from < upper;) {
      const range = nextRange(this.keys, from);
      if (range === undefined || range.lower >= upper) return;
      // The deletion would also hit the target's own rows.
      if (isScattered(from.charCodeAt(0))) {
        this.isBroken = true;
        return;
      }
      yield [from > range.lower ? from : range.lower, upper < range.upper ? upper : range.upper];
      from = range.upper;
    }
  }
}
