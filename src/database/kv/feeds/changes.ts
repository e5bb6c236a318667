// The changes that feeds report, and their way from the coordinator of a transaction to its groups.
import { Layout, StoredFormat, slotOfString } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { Space, VERSION_BYTES } from "../../../storage/engine/index";

export interface KeyChange {
  readonly kind: "key";
  /** Logical. */
  readonly database: number;
  readonly key: ByteString;
  readonly event: string;
  /** As TYPE names it. */
  readonly type: string;
  /** 0: never. */
  readonly expiryMs: number;
  readonly value: ByteString | undefined;
}

/** A flush, a swap or a mark. All groups log it, and it becomes one entry. */
export interface Barrier {
  readonly kind: "barrier";
  /** The id of the only feed that it concerns, or "" for all. */
  readonly feed: ByteString;
  /** The fields and values of its entry, as packed strings. */
  readonly fields: ByteString;
}

/** `gap`: an evaluation has made more changes than it can keep in memory. */
export type Change = KeyChange | Barrier | { readonly kind: "gap" };

/** The key of the effect that has a transaction's notes. No such row is ever stored. */
export const NOTES_ROW = String.fromCharCode(Space.outbox, 4);

/** The changes that a coordinator has seen, with the names of their commands. They count only where the list of feeds has this version. */
export interface Notes {
  readonly version: ByteString;
  readonly changes: readonly Change[];
}

const TEXT = Layout.text(Layout.varint);
const KEY_CHANGE = Layout.of({
  database: Layout.u8,
  key: TEXT,
  event: TEXT,
  type: TEXT,
  expiryMs: Layout.u64,
  hasValue: Layout.flag,
  value: TEXT,
});
const BARRIER = Layout.of({ feed: TEXT, fields: TEXT });

const CHANGE = new Layout<Change>(
  (change) => {
    if (change.kind === "gap") return "\x03";
    if (change.kind === "barrier") return `\x02${BARRIER.encode(change)}`;
    const { value } = change;
    return `\x01${KEY_CHANGE.encode({ ...change, hasValue: value !== undefined, value: value ?? "" })}`;
  },
  (reader) => {
    const tag = reader.u8();
    if (tag === 2) return { kind: "barrier", ...BARRIER.read(reader) };
    if (tag !== 1) {
      reader.failed ||= tag !== 3;
      return { kind: "gap" };
    }
    const { database, key, event, type, expiryMs, hasValue, value } = KEY_CHANGE.read(reader);
    return { kind: "key", database, key, event, type, expiryMs, value: hasValue ? value : undefined };
  },
);

export const NOTES = new StoredFormat<Notes>(
  Layout.of({ version: Layout.bytes(VERSION_BYTES), changes: CHANGE.list() }).format(1),
  "The notes of a transaction",
  "CORRUPT_EFFECTS",
);

/** Whether the notes have a barrier, and the part of them that concerns a group. */
export function divideNotes(
  encoded: ByteString,
  groupOfSlot: (slot: number) => number,
): { readonly hasBarrier: boolean; partOf(group: number): ByteString } {
  const { version, changes } = NOTES.decode(encoded);
  const owners = changes.map((change) =>
    change.kind === "key" ? groupOfSlot(slotOfString(change.key)) : undefined,
  );
  return {
    hasBarrier: changes.some(({ kind }) => kind === "barrier"),
    partOf: (group) =>
      NOTES.encode({ version, changes: changes.filter((_, at) => (owners[at] ?? group) === group) }),
  };
}
