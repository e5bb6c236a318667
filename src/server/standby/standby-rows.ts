// The rows that the groups of a standby have besides those of the primary. README.md has their formats.
import { Layout, StoredFormat } from "../../base/primitives/index";
import type { LaidOut } from "../../base/primitives/index";
import { GroupRow } from "../../cluster/control/index";
import { MetaField, metaKey } from "../../storage/engine/index";
import type { Storage } from "../../storage/engine/index";

const TIMES = {
  momentMs: Layout.u48,
  /** No later step brings a row with a commit time in this millisecond, or before it. */
  closedMs: Layout.u48,
};
const TIMES_LAYOUT = Layout.of(TIMES);
export type StepTimes = LaidOut<typeof TIMES_LAYOUT>;

const POSITION_LAYOUT = Layout.of({
  history: Layout.u48,
  /** The last entry of the primary's log that the group has, and its time. */
  index: Layout.u64,
  ms: Layout.u48,
  /** Of the step that wrote this row. The standby has the latest of all groups. */
  ...TIMES,
});
export type Position = LaidOut<typeof POSITION_LAYOUT>;
export const POSITION = new GroupRow(
  metaKey(MetaField.standby),
  POSITION_LAYOUT.format(1),
  "The position of a standby",
);

const IDLE_NAME = "standby-idle";
/** Of the last step that has changed no row. */
export const IDLE_TIMES = new StoredFormat(
  TIMES_LAYOUT.format(1),
  "The moment of a standby",
  "CORRUPT_METADATA",
);

export function readIdleTimes(storage: Pick<Storage, "readMetadata">): StepTimes {
  const stored = storage.readMetadata(IDLE_NAME);
  return stored === undefined ? { momentMs: 0, closedMs: 0 } : IDLE_TIMES.decode(stored);
}

export function writeIdleTimes(storage: Pick<Storage, "writeMetadata">, times: StepTimes): void {
  storage.writeMetadata(IDLE_NAME, IDLE_TIMES.encode(times));
}

/** The last transaction that has changed the map of databases ahead of its end, and the row of that map before. Empty if there was none. */
export const EARLIER_DATABASES = new GroupRow(
  `${POSITION.key}\x01`,
  Layout.of({ transaction: Layout.text(Layout.u8), row: Layout.text(Layout.u16) }).format(1),
  "The earlier databases of a standby",
);

const TICKET_NAME = "standby-ticket";
const TICKET_LAYOUT = Layout.of({
  /** Of the planned switch for which the ticket was made, and the time at which its writes had ended. Both are 0 without one. */
  attempt: Layout.u48,
  stoppedMs: Layout.u48,
  ticket: Layout.text(Layout.u8),
});
export type Ticket = LaidOut<typeof TICKET_LAYOUT>;
/** A window that names this ticket as its successor makes the standby a primary. */
export const TICKET = new StoredFormat(
  TICKET_LAYOUT.format(1),
  "The ticket of a standby",
  "CORRUPT_METADATA",
);

export function readTicket(storage: Pick<Storage, "readMetadata">): Ticket | undefined {
  const stored = storage.readMetadata(TICKET_NAME);
  return stored === undefined ? undefined : TICKET.decode(stored);
}

export function writeTicket(storage: Pick<Storage, "writeMetadata">, ticket: Ticket): void {
  storage.writeMetadata(TICKET_NAME, TICKET.encode(ticket));
}

const CLAIMS_NAME = "standby-claims";
/** The tickets that this standby has tried to write into the window. */
export const CLAIMS = new StoredFormat(
  Layout.text(Layout.u8).list().format(1),
  "The list of a standby's claims",
  "CORRUPT_METADATA",
);

export function readClaims(storage: Pick<Storage, "readMetadata">): readonly string[] {
  const stored = storage.readMetadata(CLAIMS_NAME);
  return stored === undefined ? [] : CLAIMS.decode(stored);
}

export function writeClaims(storage: Pick<Storage, "writeMetadata">, tickets: readonly string[]): void {
  storage.writeMetadata(CLAIMS_NAME, CLAIMS.encode(tickets));
}
