// The rows of a stream's consumer groups. src/storage/engine/README.md, "Streams", has their format. A group's rows begin with its
// number, so a range deletion can remove them, and a new group of the same name never meets them.
import type { ByteString } from "../../../../../base/primitives/index";
import { notReady } from "../../../../../database/kv/index";
import type { NotReady, Reader } from "../../../../../database/kv/index";
import { getU32String, u16String, u32String } from "../../../../../storage/engine/index";
import { elementsOf } from "../../strings/string-values";
import type { StoredValue } from "../../types/stored-value";
import { ID_BYTES, bigU64String, getBigU64String } from "../stream-ids";
import type { StreamId } from "../stream-ids";

const GROUP = "\x02";
const OF_GROUP = "\x03";
const PENDING_TREE = "\x01";
const CONSUMER = "\x02";
const CONSUMER_NAME = "\x03";

const U32_RANGE = 2 ** 32;
/** Stands for an unknown number of entries. */
const UNKNOWN = 2n ** 64n - 1n;

export interface GroupState {
  readonly number: number;
  /** The last entry that was delivered to a consumer. */
  lastId: StreamId;
  /** How many entries of the stream had been added up to `lastId`. Undefined if that is not known. */
  entriesRead: bigint | undefined;
  /** The number of the next consumer. */
  nextConsumer: number;
  /** The root of the tree of pending entries. */
  pending: ByteString;
}

export interface Consumer {
  readonly number: number;
  /** When it last asked for entries. */
  readonly seenMs: number;
  /** When it last got one; 0 if it never did. */
  readonly activeMs: number;
}

/** The keys of the rows of one stream. */
export class GroupKeys {
  /** `prefix` begins the keys of all rows of the stream. */
  constructor(private readonly prefix: ByteString) {}

  static of({ database, key, header }: StoredValue): GroupKeys {
    return new GroupKeys(elementsOf(database, key, header));
  }

  /** The row of a group. With an empty name, this begins the rows of all groups. */
  group(name: ByteString): ByteString {
    return this.prefix + GROUP + name;
  }

  /** Begins all other rows of a group. */
  allOf(group: number): ByteString {
    return this.prefix + OF_GROUP + u32String(group);
  }

  pendingTree(group: number): ByteString {
    return this.allOf(group) + PENDING_TREE;
  }

  /** The row of a consumer. With an empty name, this begins the rows of all consumers. */
  consumer(group: number, name: ByteString): ByteString {
    return this.allOf(group) + CONSUMER + name;
  }

  consumerName(group: number, consumer: number): ByteString {
    return this.allOf(group) + CONSUMER_NAME + u32String(consumer);
  }
}

export function encodeGroup({ number, lastId, entriesRead, nextConsumer, pending }: GroupState): ByteString {
  return (
    u32String(number) + lastId + bigU64String(entriesRead ?? UNKNOWN) + u32String(nextConsumer) + pending
  );
}

export function decodeGroup(row: ByteString): GroupState {
  const readAt = 4 + ID_BYTES;
  const entriesRead = getBigU64String(row, readAt);
  return {
    number: getU32String(row, 0),
    lastId: row.slice(4, readAt),
    entriesRead: entriesRead === UNKNOWN ? undefined : entriesRead,
    nextConsumer: getU32String(row, readAt + 8),
    pending: row.slice(readAt + 12),
  };
}

/** Milliseconds in 6 bytes. */
export function timeString(ms: number): ByteString {
  return u16String(Math.floor(ms / U32_RANGE)) + u32String(ms % U32_RANGE);
}

export function getTime(text: ByteString, at: number): number {
  return ((text.charCodeAt(at) << 8) | text.charCodeAt(at + 1)) * U32_RANGE + getU32String(text, at + 2);
}

export function encodeConsumer({ number, seenMs, activeMs }: Consumer): ByteString {
  return u32String(number) + timeString(seenMs) + timeString(activeMs);
}

export function decodeConsumer(row: ByteString): Consumer {
  return { number: getU32String(row, 0), seenMs: getTime(row, 4), activeMs: getTime(row, 10) };
}

/** The group with this name; null if there is none. */
export function groupOf(
  reader: Pick<Reader, "get">,
  keys: GroupKeys,
  name: ByteString,
): GroupState | null | NotReady {
  const row = reader.get(keys.group(name));
  return row === null || row === notReady ? row : decodeGroup(row);
}
