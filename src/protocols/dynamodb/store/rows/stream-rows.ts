// The rows of streams. ../README.md has the formats.
//
// A record's key is the prefix of its shard, followed by its *position*. Positions sort by commit time, and are the sequence numbers.
import { bytesOf, keyHashOfString } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { HlcTime } from "../../../../database/kv/index";
import {
  COMMIT_TIME,
  Space,
  VERSION_BYTES,
  slotOfRow,
  u16String,
  u32String,
  versionBytes,
} from "../../../../storage/engine/index";
import { utf8Bytes, utf8Text } from "../values/attribute-values";
import type { Item } from "../values/attribute-values";
import { FORMAT, checkFormat } from "./table-rows";

export const STREAM_SHARDS = 4;
export const RETENTION_MS = 24 * 3_600_000;
/** Records are deleted this much later than they may be. So a reader that has begun within the retention loses none. */
export const TRIM_DELAY_MS = 3_600_000;
export const POSITION_BYTES = 16;

/** `EXPIRE` is a removal by the time to live. A record stores the index of its event. */
const EVENTS = ["INSERT", "MODIFY", "REMOVE", "EXPIRE"] as const;

export interface StreamRecord {
  readonly event: (typeof EVENTS)[number];
  /** Of the keys and images, by DynamoDB's rules. */
  readonly size: number;
  readonly keys: Item;
  readonly before?: Item | undefined;
  readonly after?: Item | undefined;
}

export function shardPrefix(streamId: number, shard: number): ByteString {
  return String.fromCharCode(Space.streamRecord) + u32String(streamId) + String.fromCharCode(shard);
}

/**
 * The key under which a record is put. It is stored with the commit time. `ordinal` tells the records of one operation apart. Two
 * operations can have the same commit time, but not on the same item, so the hash of the item's row tells theirs apart.
 */
export function recordRow(streamId: number, itemRow: ByteString, ordinal: number): ByteString {
  const slot = slotOfRow(itemRow)!;
  const position = COMMIT_TIME + u16String(ordinal) + u32String(keyHashOfString(itemRow)) + u16String(slot);
  return shardPrefix(streamId, slot % STREAM_SHARDS) + position;
}

/** Sorts before all records of this millisecond. */
export function positionAt(ms: number): ByteString {
  return versionBytes(Math.max(0, Math.floor(ms)), 0);
}

/** Sorts after all records of this time, and before all later ones. */
export function positionAfter({ ms, counter }: HlcTime): ByteString {
  return versionBytes(ms, counter).padEnd(POSITION_BYTES + 1, "\xff");
}

export function timeOfPosition(position: ByteString): HlcTime {
  const bytes = bytesOf(position.slice(0, VERSION_BYTES));
  return { ms: bytes.readUIntBE(0, 6), counter: bytes.readUInt16BE(6) };
}

export function encodeRecord({ event, size, keys, before, after }: StreamRecord): ByteString {
  const json = JSON.stringify({ size, keys, before, after });
  return FORMAT + String.fromCharCode(EVENTS.indexOf(event)) + utf8Bytes(json);
}

export function decodeRecord(value: ByteString): StreamRecord {
  checkFormat(value);
  const fields = JSON.parse(utf8Text(value.slice(2))) as Omit<StreamRecord, "event">;
  return { event: EVENTS[value.charCodeAt(1)]!, ...fields };
}
