// The facts of a stream besides its entries. These facts begin the `rest` of its header (src/storage/engine/README.md, "Streams"). Behind
// them lie the packed entries of a small stream, or the root of a large one's tree.
import type { ByteString } from "../../../../base/primitives/index";
import { corruptRow, getU32String, u32String } from "../../../../storage/engine/index";
import { ID_BYTES, LOWEST_ID, bigU64String, getBigU64String } from "./stream-ids";
import type { StreamId } from "./stream-ids";

const FORMAT = "\x01";
const EXTENDED_FORMAT = "\x02";
const HIGHEST_DELETED_AT = 1 + ID_BYTES;
const ADDED_AT = HIGHEST_DELETED_AT + ID_BYTES;
const NEXT_GROUP_AT = ADDED_AT + 8;
export const FACTS_BYTES = NEXT_GROUP_AT + 4;

export interface StreamFacts {
  /** No later entry has this id or a lower one. */
  readonly lastId: StreamId;
  /** The highest id that XDEL has removed. */
  readonly highestDeletedId: StreamId;
  /** How many entries the stream has ever had. */
  readonly entriesAdded: bigint;
  /** The number of the next consumer group. */
  readonly nextGroup: number;
  /** The stream may have producers or released entries. It has rows of its own. */
  readonly isExtended?: boolean;
}

export const NEW_STREAM: StreamFacts = {
  lastId: LOWEST_ID,
  highestDeletedId: LOWEST_ID,
  entriesAdded: 0n,
  nextGroup: 0,
};

export function encodeFacts(facts: StreamFacts): ByteString {
  const { lastId, highestDeletedId, entriesAdded, nextGroup, isExtended } = facts;
  return (
    (isExtended === true ? EXTENDED_FORMAT : FORMAT) +
    lastId +
    highestDeletedId +
    bigU64String(entriesAdded) +
    u32String(nextGroup)
  );
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeFacts(rest: ByteString): StreamFacts {
  const isExtended = isExtendedStream(rest);
  if (rest.length < FACTS_BYTES || !(isExtended || rest.startsWith(FORMAT)))
    throw corruptRow("the header of a stream");
  return {
    lastId: rest.slice(1, HIGHEST_DELETED_AT),
    highestDeletedId: rest.slice(HIGHEST_DELETED_AT, ADDED_AT),
    entriesAdded: getBigU64String(rest, ADDED_AT),
    nextGroup: getU32String(rest, NEXT_GROUP_AT),
    isExtended,
  };
}

/** The part of `rest` behind the facts. */
export function bodyOf(rest: ByteString): ByteString {
  return rest.slice(FACTS_BYTES);
}

/** The encoded facts after `count` more entries. The other facts are not decoded. */
export function factsWithEntries(facts: ByteString, count: number, lastId: StreamId): ByteString {
  const low = getU32String(facts, ADDED_AT + 4) + count;
  const added =
    u32String(getU32String(facts, ADDED_AT) + Math.floor(low / 2 ** 32)) + u32String(low % 2 ** 32);
  return (
    facts[0]! +
    lastId +
    facts.slice(HIGHEST_DELETED_AT, ADDED_AT) +
    added +
    facts.slice(NEXT_GROUP_AT, FACTS_BYTES)
  );
}

export function lastIdOf(facts: ByteString): StreamId {
  return facts.slice(1, HIGHEST_DELETED_AT);
}

export function nextGroupOf(facts: ByteString): number {
  return getU32String(facts, NEXT_GROUP_AT);
}

export function isExtendedStream(facts: ByteString): boolean {
  return facts.startsWith(EXTENDED_FORMAT);
}
