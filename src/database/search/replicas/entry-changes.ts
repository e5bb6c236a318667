// Finds what a log entry changes, as far as an index has to know.

import { SLOT_COUNT, textOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { CommittedEntry } from "../../kv/index";
import {
  ELEMENT_KEY_PREFIX_BYTES,
  HEADER_KEY_PREFIX_BYTES,
  OperationReader,
  OperationTag,
  PAYLOAD_HEADER_BYTES,
  Space,
  databaseOfKey,
  readPayloadHeader,
  slotOfHeaderKey,
  slotPrefix,
} from "../../../storage/engine/index";
import type { SlotRange } from "../store/index-reader";

/** The keys of these slots in a physical database have moved to another group. */
export interface EmptiedSlots {
  readonly database: number;
  readonly slots: SlotRange;
}

export interface EntryChanges {
  readonly index: number;
  /** Of any database. A key may occur more than once. */
  readonly keys: readonly ByteString[];
  readonly emptied: readonly EmptiedSlots[];
  /** It deletes a range of keys that are no whole slots. */
  readonly isOpaque: boolean;
}

export function changesOf({ index, type, data }: CommittedEntry): EntryChanges {
  const changes = { index, keys: [] as ByteString[], emptied: [] as EmptiedSlots[], isOpaque: false };
  if (type !== 0 || data === null || data.length === 0) return changes;
  const payload = Buffer.from(data.buffer, data.byteOffset, data.length);
  const reader = new OperationReader(
    payload,
    PAYLOAD_HEADER_BYTES,
    payload.length,
    readPayloadHeader(payload).operationCount,
  );
  while (reader.next()) {
    const { tag, keyStart, keyEnd } = reader;
    const space = payload[keyStart];
    if (tag === OperationTag.deleteRange) {
      // A range of elements is garbage, or its header changes, too.
      if (space !== Space.header) continue;
      const emptied = slotsBetween(
        textOf(payload, keyStart, keyEnd),
        textOf(payload, reader.valueStart, reader.valueEnd),
      );
      if (emptied === undefined) changes.isOpaque = true;
      else changes.emptied.push(emptied);
    } else if (space === Space.header || space === Space.element) {
      const start = keyStart + (space === Space.header ? HEADER_KEY_PREFIX_BYTES : ELEMENT_KEY_PREFIX_BYTES);
      const end =
        space === Space.header ? keyEnd : start + payload.readUInt32BE(keyStart + HEADER_KEY_PREFIX_BYTES);
      const key = textOf(payload, start, end);
      if (key !== changes.keys.at(-1)) changes.keys.push(key);
    }
  }
  return changes;
}

function slotsBetween(lower: ByteString, upper: ByteString): EmptiedSlots | undefined {
  const database = databaseOfKey(lower);
  const slotAt = (bound: ByteString): number | undefined => {
    if (bound === slotPrefix(database, slotOfHeaderKey(bound))) return slotOfHeaderKey(bound);
    const step = [0, 1].find((each) => `${bound}\0\0` === slotPrefix(database + each, 0));
    return step && step * SLOT_COUNT;
  };
  const [from, to] = [slotAt(lower), slotAt(upper)];
  return from === undefined || to === undefined ? undefined : { database, slots: [from, to] };
}
