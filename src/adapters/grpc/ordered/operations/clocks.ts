// Operations on the clocks of groups. `OrderedKeys.timestamp` combines them.
import type { Operation } from "../../../../dispatch/index";
import type { Steps } from "../../../../kv/index";
import { FIRST_GROUP } from "../../../../routing/index";
import { versionBytes } from "../../../../storage/index";
import { encodeLastTimestamp, lastTimestampKey } from "../row-formats";
import { ZERO_TIME, clockValueOf } from "../timestamps";
import type { Timestamp } from "../timestamps";
import { codecOf, integer, record, text } from "./payloads";

export interface ClockInput {
  readonly group: number;
  /** The time to close first, or `ZERO_TIME`. */
  readonly close: Timestamp;
}

/** A time that is not below any write that the group has acknowledged. */
export const CLOCK: Operation<ClockInput, Timestamp> = {
  name: "ordered.clock",
  kind: "read",
  codec: codecOf(record<ClockInput>({ group: integer, close: text }), text),
  targets: ({ group }) => [{ group }],
  *run(rows, { close }): Steps<Timestamp> {
    if (close !== ZERO_TIME) yield* rows.closeTime(clockValueOf(close));
    return versionBytes(rows.clock.ms, rows.clock.counter);
  },
};

/** A time above the given one that no other call gets. It names a client's transaction, so only group 1 issues it. */
export const NEW_TIMESTAMP: Operation<Timestamp, Timestamp> = {
  name: "ordered.newTimestamp",
  // It adds no data. A client needs it to delete keys in a transaction when a disk is full.
  kind: "remove",
  codec: codecOf(text, text),
  targets: () => [{ group: FIRST_GROUP }],
  *run(rows, above): Steps<Timestamp> {
    if (above !== ZERO_TIME) yield* rows.closeTime(clockValueOf(above));
    const { versionMs, versionCounter } = rows.newVersion();
    const time = versionBytes(versionMs, versionCounter);
    // The answer waits for this row's batch, and later leaders continue above the clock of that batch.
    rows.put(lastTimestampKey(FIRST_GROUP), encodeLastTimestamp(time));
    return time;
  },
};
