// Operations on the clocks of groups. `OrderedKeys.timestamp` combines them.
import { Layout } from "../../../../base/primitives/index";
import type { ByteString, LaidOut } from "../../../../base/primitives/index";
import type { Operation, Rows } from "../../../../database/dispatch/index";
import type { Steps } from "../../../../database/kv/index";
import { FIRST_GROUP, KeySet } from "../../../../database/routing/index";
import { VERSION_BYTES, packStrings, unpackStrings, versionBytes } from "../../../../storage/engine/index";
import { encodeLastTimestamp, lastTimestampKey } from "../row-formats";
import { ZERO_TIME, clockValueOf } from "../timestamps";
import type { Timestamp } from "../timestamps";
import { codecOf, integer, text } from "./payloads";

/** `close` is the time to close first, or `ZERO_TIME`. */
const CLOCK_INPUT = Layout.of({ group: integer, close: text });

/** A time, followed by the group's ordered keys as packed borders, if it has ever taken part in a move. */
export type Reading = ByteString;

/** It stands before the borders, of which there may be none. */
const HAS_MOVED = "\x01";

function readingOf(time: Timestamp, { ownedKeys }: Rows): Reading {
  return ownedKeys === undefined ? time : time + HAS_MOVED + packStrings(ownedKeys.ordered);
}

export function timeOf(reading: Reading): Timestamp {
  return reading.slice(0, VERSION_BYTES);
}

/** undefined if the group owns what the catalog says. */
export function keysOf(reading: Reading): KeySet | undefined {
  if (reading.length === VERSION_BYTES) return undefined;
  return KeySet.from({ slots: [], ordered: unpackStrings(reading.slice(VERSION_BYTES + HAS_MOVED.length)) });
}

/** A time that is not below any write that the group has acknowledged. */
export const CLOCK: Operation<LaidOut<typeof CLOCK_INPUT>, Reading> = {
  name: "ordered.clock",
  kind: "read",
  codec: codecOf(CLOCK_INPUT, text),
  targets: ({ group }) => [{ group }],
  *run(rows, { close }): Steps<Reading> {
    if (close !== ZERO_TIME) yield* rows.closeTime(clockValueOf(close));
    return readingOf(versionBytes(rows.clock.ms, rows.clock.counter), rows);
  },
};

/** A time above the given one that no other call gets. It names a client's transaction, so only group 1 issues it. */
export const NEW_TIMESTAMP: Operation<Timestamp, Reading> = {
  name: "ordered.newTimestamp",
  // It adds no data. A client needs it to delete keys in a transaction when a disk is full.
  kind: "remove",
  codec: codecOf(text, text),
  targets: () => [{ group: FIRST_GROUP }],
  *run(rows, above): Steps<Reading> {
    if (above !== ZERO_TIME) yield* rows.closeTime(clockValueOf(above));
    const { versionMs, versionCounter } = rows.newVersion();
    const time = versionBytes(versionMs, versionCounter);
    // The answer waits for this row's batch, and later leaders continue above the clock of that batch.
    rows.put(lastTimestampKey(FIRST_GROUP), encodeLastTimestamp(time));
    return readingOf(time, rows);
  },
};
