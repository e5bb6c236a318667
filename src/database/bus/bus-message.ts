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
// From level 2 on:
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
//
// From level 3 on:
//
//     catchUp         format (u8) ‖ 16 (u8) ‖ sender (u64) ‖ index (u64): confirm nothing before this entry of group 1 is applied
//
// Only with a size limit, which needs level 5 or the option. Earlier releases ignore it:
//
//     groupSizes      format (u8) ‖ 17 (u8) ‖ for groups that the sender leads: group (u32) ‖ bytes (u64) ‖ 1 if it can evict (u8)
import { BasaltError, ByteReader, bytesOf } from "../../base/index";
import type { ByteString } from "../../base/index";
import type { GroupSize } from "../../kv/index";
import { getU32String, packStrings, timeBytes, u32String, unpackStrings } from "../../storage/index";
import type { UserChanges } from "../../access/index";
import { decodeSettings, encodeSettings } from "../settings/stored-settings";
import type { StoredSetting } from "../settings/stored-settings";

const FORMAT = 1;
const HEAD_BYTES = 2;
const COUNT_HEAD_BYTES = 5;
const GROUP_SIZE_BYTES = 13;
const SUBSCRIPTION_KINDS = ["channel", "pattern", "shard"] as const;

enum Kind {
  channel = 1,
  shard,
  pause,
  unpause,
  users,
  monitored,
  monitor,
  scripts,
  script,
  confirm,
  confirmed,
  subscriptions,
  resubscribe,
  sharedSettings,
  ownSettings,
  catchUp,
  groupSizes,
}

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
  | { readonly kind: "sharedSettings"; readonly settings: readonly StoredSetting[] }
  | { readonly kind: "ownSettings"; readonly pairs: readonly (readonly [ByteString, ByteString])[] };

export function encodeBusMessage(message: BusMessage): Buffer {
  const { kind } = message;
  const head = String.fromCharCode(FORMAT, Kind[kind === "published" ? message.to : kind]);
  const start = bytesOf(head + fieldsOf(message));
  const rest = kind === "published" ? message.payload : kind === "monitored" ? message.line : undefined;
  return rest === undefined ? start : Buffer.concat([start, typeof rest === "string" ? bytesOf(rest) : rest]);
}

/** Without the payload of a published message and the line of MONITOR, which may be long. */
function fieldsOf(message: BusMessage): ByteString {
  switch (message.kind) {
    case "published":
      return u32String(message.channel.length) + message.channel;
    case "pause":
      return flag(message.holds === "all") + timeBytes(message.durationMs);
    case "users": {
      const { previous, version, rows } = message.changes;
      return packStrings([previous, version, ...[...rows].flatMap(([name, row]) => [name, row ?? ""])]);
    }
    case "script":
      return message.code;
    case "subscriptions": {
      const counts = message.counts.map(
        ({ kind, count, name }) =>
          String.fromCharCode(SUBSCRIPTION_KINDS.indexOf(kind)) + u32String(count) + name,
      );
      return (
        timeBytes(message.node) + timeBytes(message.number) + u32String(message.table) + packStrings(counts)
      );
    }
    case "sharedSettings":
      return encodeSettings(message.settings);
    case "ownSettings":
      return packStrings(message.pairs.flat());
    case "groupSizes":
      return message.sizes
        .map((size) => u32String(size.group) + timeBytes(size.bytes) + flag(size.canEvict))
        .join("");
    default:
      return "node" in message ? timeBytes(message.node) + timeBytes(message.number) : "";
  }
}

function flag(isSet: boolean): ByteString {
  return isSet ? "\x01" : "\0";
}

/** Returns undefined for a message of a later version, or one that is damaged. */
export function decodeBusMessage(bytes: Buffer): BusMessage | undefined {
  if (bytes.length < HEAD_BYTES || bytes[0] !== FORMAT) return undefined;
  const reader = new ByteReader(bytes, HEAD_BYTES);
  try {
    const message = decodeFields(bytes, reader);
    return reader.failed ? undefined : message;
  } catch (error) {
    // Messages may get lost, so every node also finds their contents in another way.
    if (error instanceof BasaltError) return undefined;
    throw error;
  }
}

/** Throws a BasaltError if packed strings are damaged. */
function decodeFields(bytes: Buffer, reader: ByteReader): BusMessage | undefined {
  const kind = Kind[bytes[1]!] as keyof typeof Kind | undefined;
  const rest = (): ByteString => bytes.toString("latin1", reader.at);
  switch (kind) {
    case "channel":
    case "shard": {
      const channel = bytes.toString("latin1", reader.skip(reader.u32()), reader.at);
      return { kind: "published", to: kind, channel, payload: bytes.subarray(reader.at) };
    }
    case "pause":
      return { kind, holds: reader.u8() === 1 ? "all" : "write", durationMs: reader.u64() };
    case "users": {
      const [versions, ...users] = pairsOf(unpackStrings(rest()));
      const rows = new Map(users.map(([name, row]) => [name, row === "" ? undefined : row]));
      return versions && { kind, changes: { previous: versions[0], version: versions[1], rows } };
    }
    case "monitored":
      return { kind, line: bytes.subarray(HEAD_BYTES) };
    case "script":
      return { kind, code: rest() };
    case "confirm":
    case "confirmed":
    case "catchUp":
    case "resubscribe":
      return { kind, node: reader.u64(), number: reader.u64() };
    case "subscriptions": {
      const head = { node: reader.u64(), number: reader.u64(), table: reader.u32() };
      const counts = unpackStrings(rest()).map(subscriptionCountOf);
      return counts.every((count) => count !== undefined) ? { kind, ...head, counts } : undefined;
    }
    case "sharedSettings":
      return { kind, settings: decodeSettings(rest()) };
    case "ownSettings":
      return { kind, pairs: pairsOf(unpackStrings(rest())) };
    case "groupSizes": {
      const size = (): GroupSize => ({
        group: reader.u32(),
        bytes: reader.u64(),
        canEvict: reader.u8() === 1,
      });
      return { kind, sizes: Array.from({ length: Math.ceil(reader.remaining / GROUP_SIZE_BYTES) }, size) };
    }
    default:
      return kind && { kind };
  }
}

function subscriptionCountOf(text: ByteString): SubscriptionCount | undefined {
  const kind = SUBSCRIPTION_KINDS[text.charCodeAt(0)];
  if (kind === undefined || text.length < COUNT_HEAD_BYTES) return undefined;
  return { kind, count: getU32String(text, 1), name: text.slice(COUNT_HEAD_BYTES) };
}

function pairsOf(strings: readonly ByteString[]): [ByteString, ByteString][] {
  return Array.from({ length: strings.length >> 1 }, (_, at) => [strings[2 * at]!, strings[2 * at + 1]!]);
}
