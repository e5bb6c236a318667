// The format of messages between the databases of a cluster. Numbers are big-endian.
//
//     published   format (u8) ‖ 1, or 2 to a shard channel (u8) ‖ length of the channel (u32) ‖ channel ‖ payload
//     pause       format (u8) ‖ 3 (u8) ‖ 0 for writes, 1 for all commands (u8) ‖ milliseconds (u64)
//     unpause     format (u8) ‖ 4 (u8)
//     users       format (u8) ‖ 5 (u8) ‖ packed strings: the versions before and now, then each changed user's name and its
//                 row. The row is empty if the user was deleted
//     monitored   format (u8) ‖ 6 (u8) ‖ a line of MONITOR
//     monitor     format (u8) ‖ 7 (u8): for the next three seconds, the sender wants to see all commands
//     scripts     format (u8) ‖ 8 (u8): SCRIPT FLUSH, so every server forgets the scripts that it remembers
//
//     script          format (u8) ‖ 9 (u8) ‖ the code of a script that EVAL has sent
//     confirm         format (u8) ‖ 10 (u8) ‖ sender (u64) ‖ round (u64): asks for the next message
//     confirmed       format (u8) ‖ 11 (u8) ‖ sender (u64) ‖ round (u64)
//     subscriptions   format (u8) ‖ 12 (u8) ‖ sender (u64) ‖ number of the message (u64) ‖
//                     a name of the whole table (u32) ‖ packed strings, each of them
//                     0 for a channel, 1 for a pattern, 2 for a shard channel (u8) ‖ subscribers (u32) ‖ name
//     resubscribe     format (u8) ‖ 13 (u8) ‖ sender (u64) ‖ 0 (u64): asks for all subscriptions
//     sharedSettings  format (u8) ‖ 14 (u8) ‖ committed settings, in the format of their row
//     ownSettings     format (u8) ‖ 15 (u8) ‖ packed strings: names and values that a client of the receiver sets for that node
//     catchUp         format (u8) ‖ 16 (u8) ‖ sender (u64) ‖ index (u64): confirm nothing before this entry of group 1 is applied
//
// Only with a size limit:
//
//     groupSizes      format (u8) ‖ 17 (u8) ‖ for groups that the sender leads: group (u32) ‖ bytes (u64) ‖ 1 if it can evict (u8)
//     groupRanks      format (u8) ‖ 18 (u8) ‖ for groups that the sender leads: group (u32) ‖ keys that may be evicted (u64) ‖
//                     number of points (u8) ‖ for each: rank (u64) ‖ keys (u64)
import { ByteReader, Layout, bytesOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { GroupRanks, GroupSize } from "../../kv/index";
import type { UserChanges } from "../../access/index";
import { SETTINGS } from "../settings/stored-settings";
import type { StoredSetting } from "../settings/stored-settings";

const FORMAT = 1;
const HEAD_BYTES = 2;
const SUBSCRIPTION_KINDS = ["channel", "pattern", "shard"] as const;

export type PauseKind = "write" | "all";
export type SubscriptionKind = (typeof SUBSCRIPTION_KINDS)[number];

export interface SubscriptionCount {
  readonly kind: SubscriptionKind;
  readonly name: ByteString;
  /** The number of subscribers. */
  readonly count: number;
}

export type BusMessage =
  | {
      readonly kind: "published";
      readonly to: "channel" | "shard";
      readonly channel: ByteString;
      readonly payload: Buffer | ByteString;
    }
  | { readonly kind: "pause"; readonly holds: PauseKind; readonly durationMs: number }
  | { readonly kind: "unpause" | "monitor" | "scripts" }
  | { readonly kind: "users"; readonly changes: UserChanges }
  | { readonly kind: "monitored"; readonly line: Buffer }
  | { readonly kind: "script"; readonly code: ByteString }
  | {
      readonly kind: "confirm" | "confirmed" | "catchUp" | "resubscribe";
      readonly node: number;
      readonly number: number;
    }
  | {
      readonly kind: "subscriptions";
      readonly node: number;
      readonly number: number;
      readonly table: number;
      readonly counts: readonly SubscriptionCount[];
    }
  | { readonly kind: "groupSizes"; readonly sizes: readonly GroupSize[] }
  | { readonly kind: "groupRanks"; readonly ranks: readonly GroupRanks[] }
  | { readonly kind: "sharedSettings"; readonly settings: readonly StoredSetting[] }
  | { readonly kind: "ownSettings"; readonly pairs: readonly (readonly [ByteString, ByteString])[] };

const { u8, u32, u64 } = Layout;
const PACKED = Layout.text(Layout.varint);
const PAIRS = Layout.of({ first: PACKED, second: PACKED })
  .as<readonly [ByteString, ByteString]>(
    ([first, second]) => ({ first, second }),
    ({ first, second }) => [first, second],
  )
  .list();
const USER_ROWS = PAIRS.as<UserChanges["rows"]>(
  (rows) => Array.from(rows, ([name, row = ""]) => [name, row]),
  (pairs) => new Map(pairs.map(([name, row]) => [name, row === "" ? undefined : row])),
);
const COUNT = Layout.of({ kind: u8.choice(SUBSCRIPTION_KINDS), count: u32, name: Layout.bytes() });
const PACKED_COUNT = PACKED.as(COUNT.encode, (bytes) => COUNT.decode(bytes));
const ROUND = { node: u64, number: u64 };

/** In the order of their numbers, from 1. The payload of a published message and the line of MONITOR follow, because they may be long. */
const FIELDS = {
  channel: Layout.of({ channel: Layout.text(u32) }),
  shard: Layout.of({ channel: Layout.text(u32) }),
  pause: Layout.of({ holds: u8.choice(["write", "all"]), durationMs: u64 }),
  unpause: Layout.of({}),
  users: Layout.of({ changes: Layout.of({ previous: PACKED, version: PACKED, rows: USER_ROWS }) }),
  monitored: Layout.of({}),
  monitor: Layout.of({}),
  scripts: Layout.of({}),
  script: Layout.of({ code: Layout.bytes() }),
  confirm: Layout.of(ROUND),
  confirmed: Layout.of(ROUND),
  subscriptions: Layout.of({ ...ROUND, table: u32, counts: PACKED_COUNT.list() }),
  resubscribe: Layout.of(ROUND),
  sharedSettings: Layout.of({ settings: SETTINGS }),
  ownSettings: Layout.of({ pairs: PAIRS }),
  catchUp: Layout.of(ROUND),
  groupSizes: Layout.of({ sizes: Layout.of({ group: u32, bytes: u64, canEvict: Layout.flag }).list() }),
  groupRanks: Layout.of({
    ranks: Layout.of({ group: u32, keys: u64, points: Layout.of({ rank: u64, keys: u64 }).list(u8) }).list(),
  }),
};
const KINDS = Object.keys(FIELDS) as (keyof typeof FIELDS)[];

export function encodeBusMessage(message: BusMessage): Buffer {
  const kind = message.kind === "published" ? message.to : message.kind;
  // The kind decides the fields.
  const start = bytesOf(
    String.fromCharCode(FORMAT, KINDS.indexOf(kind) + 1) + FIELDS[kind].encode(message as never),
  );
  const rest =
    message.kind === "published" ? message.payload : message.kind === "monitored" ? message.line : undefined;
  return rest === undefined ? start : Buffer.concat([start, typeof rest === "string" ? bytesOf(rest) : rest]);
}

/**
 * Returns undefined for a message of a later version, or one that is damaged. Messages may get lost, so every node also finds their contents
 * in another way.
 */
export function decodeBusMessage(bytes: Buffer): BusMessage | undefined {
  const kind = bytes[0] === FORMAT ? KINDS[(bytes[1] ?? 0) - 1] : undefined;
  if (kind === undefined) return undefined;
  const reader = new ByteReader(bytes, HEAD_BYTES);
  const fields = FIELDS[kind].read(reader);
  if (reader.failed) return undefined;
  if (kind === "monitored") return { kind, line: bytes.subarray(reader.at) };
  if (kind !== "channel" && kind !== "shard") return { kind, ...fields } as BusMessage;
  return { kind: "published", to: kind, ...fields, payload: bytes.subarray(reader.at) } as BusMessage;
}
