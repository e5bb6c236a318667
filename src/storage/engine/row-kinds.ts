// The table of all kinds of rows. Routing, transactions, moves, backups, counts and the removal of garbage read it, so a new kind
// is one line here. The first byte of a row's key is its *space*. README.md, "Key spaces", has the layouts.
import type { ByteString } from "../../base/primitives/index";

export interface RowKind {
  readonly space: number;
  /** The row belongs to the slot (u16) at this offset of its key. With `end`, the rows of all slots are mixed. */
  readonly slotAt?: number | "end";
  /** The row belongs to the ordered key after the space. If that is escaped, 00 ff stands for 00, and 00 01 ends it. */
  readonly orderedKey?: "plain" | "escaped";
  /** An id (u32) follows the space. Its rows are garbage when no database, or no table, index or stream, has that id. */
  readonly idOf?: "database" | "table";
  /** Moves and backups leave the row behind, although it has a slot. */
  readonly stays?: true;
  /** Each row is a key of the user, and the addon keeps a tally of them. */
  readonly isTallied?: true;
}

/** Nodes compare digests of moved rows in this order. So add a new kind after all others that move. */
const KINDS = {
  meta: { space: 0x00 },
  header: { space: 0x10, idOf: "database", slotAt: 5, isTallied: true },
  element: { space: 0x11, idOf: "database", slotAt: 5 },
  item: { space: 0x12, idOf: "table", slotAt: 5, isTallied: true },
  globalIndex: { space: 0x13, idOf: "table", slotAt: "end" },
  streamRecord: { space: 0x14, idOf: "table", slotAt: "end" },
  clientTransaction: { space: 0x23, slotAt: 1 },
  ordered: { space: 0x20, orderedKey: "plain" },
  intent: { space: 0x22, orderedKey: "plain" },
  orderedVersion: { space: 0x21, orderedKey: "escaped" },
  orderedValue: { space: 0x25, orderedKey: "escaped" },
  feedState: { space: 0x26, slotAt: 1 },
  label: { space: 0x34, idOf: "database", slotAt: "end" },
  groupRow: { space: 0x24 },
  transaction: { space: 0x30 },
  receipt: { space: 0x31 },
  round: { space: 0x32 },
  outbox: { space: 0x33 },
  tombstone: { space: 0x40, slotAt: 6, stays: true },
} as const satisfies Record<string, RowKind>;

const ALL_KINDS: readonly RowKind[] = Object.values(KINDS);
const BY_SPACE = Array.from({ length: 256 }, (_, space) => ALL_KINDS.find((kind) => kind.space === space));
const UNKNOWN: Omit<RowKind, "space"> = {};

export const Space = Object.fromEntries(Object.entries(KINDS).map(([name, { space }]) => [name, space])) as {
  readonly [Name in keyof typeof KINDS]: (typeof KINDS)[Name]["space"];
};

export function kindOfSpace(space: number): Omit<RowKind, "space"> {
  return BY_SPACE[space] ?? UNKNOWN;
}

export function spacesWhere(matches: (kind: RowKind) => boolean): readonly number[] {
  return ALL_KINDS.filter(matches).map(({ space }) => space);
}

/** The spaces whose rows move with their slot, and with their ordered key. */
export const SLOTTED_SPACES = spacesWhere(({ slotAt, stays }) => slotAt !== undefined && !stays);
export const ORDERED_SPACES = spacesWhere(({ orderedKey }) => orderedKey !== undefined);
export const DATABASE_SPACES = spacesWhere(({ idOf }) => idOf === "database");

export function hasDatabase(space: number): boolean {
  return kindOfSpace(space).idOf === "database";
}

export function spaceRange(space: number): { readonly lower: ByteString; readonly upper: ByteString } {
  return { lower: String.fromCharCode(space), upper: String.fromCharCode(space + 1) };
}

/** The rows of space 0x00. */
export const MetaField = {
  applied: 1,
  databases: 2,
  ownership: 3,
  hlcCeiling: 4,
  node: 5,
  logEnds: 6,
  catalog: 7,
  library: 8,
  user: 9,
  script: 10,
  author: 11,
  departure: 12,
  level: 13,
  settings: 14,
  table: 15,
  indexes: 16,
  feeds: 17,
  ownedKeys: 0x20,
  job: 0x21,
  replicationFactor: 0x28,
  replicaEpoch: 0x29,
  balancer: 0x30,
  failovers: 0x31,
  restore: 0x32,
  eras: 0x33,
  firstLevel: 0x34,
  archive: 0x38,
  archiveChain: 0x39,
  standby: 0x3a,
  plannedSwitch: 0x3b,
  shardFacts: 0x40,
  readOnlyGroups: 0x41,
} as const;

export function metaKey(field: number): ByteString {
  return String.fromCharCode(Space.meta, field);
}

/** One row for each table of the DynamoDB API. */
export const TABLE_DEFINITIONS: RowRange = {
  lower: `${metaKey(MetaField.table)}\x01`,
  upper: `${metaKey(MetaField.table)}\x02`,
};

/** The prefixes of the rows that belong to no key, but to the user. Backups include them. */
export const USER_ROWS = {
  /** Every group has a copy, so commands find them in the group of their keys. */
  inEveryGroup: [
    MetaField.library,
    MetaField.script,
    MetaField.table,
    MetaField.indexes,
    MetaField.feeds,
  ].map(metaKey),
  inFirstGroup: [MetaField.user, MetaField.settings].map(metaKey),
} as const;

/** Rows from `lower` up to, but without, `upper`. */
export interface RowRange {
  readonly lower: ByteString;
  readonly upper: ByteString;
}
