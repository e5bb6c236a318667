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
import { BasaltError, ByteReader, bytesOf, putU32, putU64 } from "../../base/index";
import type { ByteString } from "../../base/index";
import type { GroupSize } from "../../kv/index";
import { getU32String, packStrings, u32String, unpackStrings } from "../../storage/index";
import type { UserChanges } from "../../access/index";
import { decodeSettings } from "../settings/stored-settings";
import type { StoredSetting } from "../settings/stored-settings";

const FORMAT = 1;
const PUBLISHED_HEAD_BYTES = 6;
const PAUSE_BYTES = 11;
const NUMBERED_BYTES = 18;
const COUNT_HEAD_BYTES = 5;
const GROUP_SIZE_BYTES = 13;
const SUBSCRIPTION_KINDS = ["channel", "pattern", "shard"] as const;

enum Kind {
  toChannel = 1,
  toShard = 2,
  pause = 3,
  unpause = 4,
  users = 5,
  monitored = 6,
  monitor = 7,
  scripts = 8,
  script = 9,
  confirm = 10,
  confirmed = 11,
  subscriptions = 12,
  resubscribe = 13,
  sharedSettings = 14,
  ownSettings = 15,
  catchUp = 16,
  groupSizes = 17,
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
      readonly payload: Buffer;
    }
  | { readonly kind: "pause"; readonly holds: PauseKind; readonly durationMs: number }
  | { readonly kind: "unpause" }
  | { readonly kind: "users"; readonly changes: UserChanges }
  | { readonly kind: "monitored"; readonly line: Buffer }
  | { readonly kind: "monitor" }
  | { readonly kind: "scripts" }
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

export function encodePublished(
  to: "channel" | "shard",
  channel: ByteString,
  payload: Buffer | ByteString,
): Buffer {
  const head = Buffer.alloc(PUBLISHED_HEAD_BYTES);
  head[0] = FORMAT;
  head[1] = to === "channel" ? Kind.toChannel : Kind.toShard;
  putU32(head, 2, channel.length);
  return Buffer.concat([head, bytesOf(channel), typeof payload === "string" ? bytesOf(payload) : payload]);
}

export function encodePause(holds: PauseKind, durationMs: number): Buffer {
  const message = Buffer.alloc(PAUSE_BYTES);
  message[0] = FORMAT;
  message[1] = Kind.pause;
  message[2] = holds === "all" ? 1 : 0;
  putU64(message, 3, durationMs);
  return message;
}

export function encodeUnpause(): Buffer {
  return Buffer.from([FORMAT, Kind.unpause]);
}

export function encodeMonitored(line: Buffer): Buffer {
  return Buffer.concat([Buffer.from([FORMAT, Kind.monitored]), line]);
}

export function encodeMonitorRequest(): Buffer {
  return Buffer.from([FORMAT, Kind.monitor]);
}

export function encodeScriptFlush(): Buffer {
  return Buffer.from([FORMAT, Kind.scripts]);
}

export function encodeUserChanges({ previous, version, rows }: UserChanges): Buffer {
  const users = [...rows].flatMap(([name, row]) => [name, row ?? ""]);
  return withText(Kind.users, packStrings([previous, version, ...users]));
}

export function encodeScript(code: ByteString): Buffer {
  return withText(Kind.script, code);
}

export function encodeRound(kind: "confirm" | "confirmed" | "catchUp", node: number, round: number): Buffer {
  return numbered(Kind[kind], node, round);
}

export function encodeSubscriptions(
  node: number,
  number: number,
  table: number,
  counts: readonly SubscriptionCount[],
): Buffer {
  const strings = counts.map(({ kind, count, name }) => {
    return String.fromCharCode(SUBSCRIPTION_KINDS.indexOf(kind)) + u32String(count) + name;
  });
  return Buffer.concat([
    numbered(Kind.subscriptions, node, number),
    bytesOf(u32String(table) + packStrings(strings)),
  ]);
}

export function encodeSubscriptionsRequest(node: number): Buffer {
  return numbered(Kind.resubscribe, node, 0);
}

export function encodeSharedSettings(row: ByteString): Buffer {
  return withText(Kind.sharedSettings, row);
}

export function encodeOwnSettings(pairs: readonly (readonly [ByteString, ByteString])[]): Buffer {
  return withText(Kind.ownSettings, packStrings(pairs.flat()));
}

export function encodeGroupSizes(sizes: readonly GroupSize[]): Buffer {
  const records = sizes.map(({ group, bytes, canEvict }) => {
    const record = Buffer.alloc(GROUP_SIZE_BYTES);
    putU32(record, 0, group);
    putU64(record, 4, bytes);
    record[12] = Number(canEvict);
    return record;
  });
  return Buffer.concat([Buffer.from([FORMAT, Kind.groupSizes]), ...records]);
}

function decodeGroupSizes(records: Buffer): BusMessage | undefined {
  const reader = new ByteReader(records);
  const sizes = Array.from({ length: Math.ceil(records.length / GROUP_SIZE_BYTES) }, () => ({
    group: reader.u32(),
    bytes: reader.u64(),
    canEvict: reader.u8() === 1,
  }));
  return reader.failed ? undefined : { kind: "groupSizes", sizes };
}

function withText(kind: Kind, text: ByteString): Buffer {
  return Buffer.concat([Buffer.from([FORMAT, kind]), bytesOf(text)]);
}

function numbered(kind: Kind, node: number, number: number): Buffer {
  const message = Buffer.alloc(NUMBERED_BYTES);
  message[0] = FORMAT;
  message[1] = kind;
  putU64(message, 2, node);
  putU64(message, 10, number);
  return message;
}

function decodeNumbered(kind: Kind, message: Buffer): BusMessage | undefined {
  const reader = new ByteReader(message.subarray(2));
  const head = { node: reader.u64(), number: reader.u64() };
  if (reader.failed) return undefined;
  if (kind === Kind.confirm) return { kind: "confirm", ...head };
  if (kind === Kind.confirmed) return { kind: "confirmed", ...head };
  if (kind === Kind.catchUp) return { kind: "catchUp", ...head };
  if (kind === Kind.resubscribe) return { kind: "resubscribe", ...head };
  const table = reader.u32();
  if (reader.failed) return undefined;
  const counts: SubscriptionCount[] = [];
  for (const text of unpackStrings(message.toString("latin1", NUMBERED_BYTES + 4))) {
    const its = SUBSCRIPTION_KINDS[text.charCodeAt(0)];
    if (its === undefined || text.length < COUNT_HEAD_BYTES) return undefined;
    counts.push({ kind: its, count: getU32String(text, 1), name: text.slice(COUNT_HEAD_BYTES) });
  }
  return { kind: "subscriptions", ...head, table, counts };
}

function decodeOwnSettings(strings: readonly ByteString[]): BusMessage {
  const pairs: [ByteString, ByteString][] = [];
  for (let i = 0; i + 1 < strings.length; i += 2) pairs.push([strings[i]!, strings[i + 1]!]);
  return { kind: "ownSettings", pairs };
}

function decodeUserChanges(strings: readonly ByteString[]): BusMessage | undefined {
  const [previous, version, ...users] = strings;
  if (previous === undefined || version === undefined) return undefined;
  const rows = new Map<ByteString, ByteString | undefined>();
  for (let i = 0; i + 1 < users.length; i += 2)
    rows.set(users[i]!, users[i + 1] === "" ? undefined : users[i + 1]);
  return { kind: "users", changes: { previous, version, rows } };
}

/** Returns undefined for a message of a later version, or one that is damaged. */
export function decodeBusMessage(message: Buffer): BusMessage | undefined {
  if (message.length < 2 || message[0] !== FORMAT) return undefined;
  try {
    return decodeKind(message[1] as Kind, message);
  } catch (error) {
    // Messages may get lost, so every node also finds their contents in another way.
    if (error instanceof BasaltError) return undefined;
    throw error;
  }
}

/** Throws a BasaltError if packed strings are damaged. */
function decodeKind(kind: Kind, message: Buffer): BusMessage | undefined {
  const text = (): ByteString => message.toString("latin1", 2);
  if ((kind >= Kind.confirm && kind <= Kind.resubscribe) || kind === Kind.catchUp)
    return decodeNumbered(kind, message);
  if (kind === Kind.script) return { kind: "script", code: text() };
  if (kind === Kind.sharedSettings) return { kind: "sharedSettings", settings: decodeSettings(text()) };
  if (kind === Kind.ownSettings) return decodeOwnSettings(unpackStrings(text()));
  if (kind === Kind.groupSizes) return decodeGroupSizes(message.subarray(2));
  if (kind === Kind.unpause) return { kind: "unpause" };
  if (kind === Kind.monitored) return { kind: "monitored", line: message.subarray(2) };
  if (kind === Kind.monitor) return { kind: "monitor" };
  if (kind === Kind.scripts) return { kind: "scripts" };
  if (kind === Kind.users) return decodeUserChanges(unpackStrings(text()));
  if (kind === Kind.pause) {
    if (message.length < PAUSE_BYTES) return undefined;
    const durationMs = new ByteReader(message.subarray(3)).u64();
    return { kind: "pause", holds: message[2] === 1 ? "all" : "write", durationMs };
  }
  if ((kind !== Kind.toChannel && kind !== Kind.toShard) || message.length < PUBLISHED_HEAD_BYTES) {
    return undefined;
  }
  const channelEnd = PUBLISHED_HEAD_BYTES + message.readUInt32BE(2);
  if (channelEnd > message.length) return undefined;
  return {
    kind: "published",
    to: kind === Kind.toShard ? "shard" : "channel",
    channel: message.toString("latin1", PUBLISHED_HEAD_BYTES, channelEnd),
    payload: message.subarray(channelEnd),
  };
}
