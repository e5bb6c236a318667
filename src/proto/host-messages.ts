// The messages of the Raft host as protobuf: pulses, and the transfer of snapshots.
import type { Pulse, PulseAnswer, SnapshotMessage } from "../raft/host/index";
import type { Field } from "./message-format";
import {
  MessageFormat,
  binary,
  converted,
  decimal,
  flag,
  integer,
  nested,
  openChoice,
  repeated,
} from "./message-format";

type LedGroups = NonNullable<Pulse["groups"]>;

const LED_GROUP = new MessageFormat<LedGroups[number]>({ group: integer(1), term: integer(2) });
/** An empty list differs from none. */
const PULSE = new MessageFormat<{ list: number; hasGroups: boolean; groups: LedGroups }>({
  list: integer(1),
  hasGroups: flag(2),
  groups: repeated(nested(3, LED_GROUP)),
});

export function pulseField(number: number): Field<Pulse> {
  return converted(
    nested(number, PULSE),
    ({ list, groups }: Pulse) => ({ list, hasGroups: groups !== undefined, groups: groups ?? [] }),
    ({ list, hasGroups, groups }) => ({ list, groups: hasGroups ? groups : undefined }),
  );
}

export const PULSE_ANSWER = new MessageFormat<PulseAnswer>({
  pulseMs: decimal(1),
  hasList: flag(2),
  exceptions: repeated(integer(3)),
});

/** The kind is undefined if this version does not know it. */
export const SNAPSHOT_PART = new MessageFormat<
  Omit<SnapshotMessage, "kind"> & { kind: SnapshotMessage["kind"] | undefined }
>({
  kind: openChoice(1, ["offer", "position", "chunk", "cancel"]),
  group: integer(2),
  id: integer(3),
  round: integer(4),
  term: integer(5),
  position: integer(6),
  configuration: binary(7),
  bytes: binary(8),
});
