// The arguments that XREAD and XREADGROUP share:
//
//   [GROUP group consumer] [COUNT count] [BLOCK milliseconds] [CLAIM min-idle-time] [NOACK] STREAMS key [key …] id [id …]
import type { ByteString } from "../../../../base/primitives/index";
import type { Arguments } from "../../../../formats/resp/index";
import {
  ERR_GROUP_MISSING,
  ERR_NOT_INTEGER,
  ERR_SYNTAX,
  ERR_TIMEOUT_NEGATIVE,
  ERR_TIMEOUT_NOT_INTEGER,
  ERR_TIMEOUT_TOO_LONG,
  ERR_XREADGROUP_UNBALANCED,
  ERR_XREAD_UNBALANCED,
  onlyInReadGroup,
} from "../../errors";
import { Access, NO_KEYS } from "../../table/rows";
import type { Keys } from "../../table/rows";
import { integerWithin } from "../integer-arguments";
import { LONGEST_TIMEOUT_MS } from "../blocking";

export interface ReadOptions {
  /** Infinity without COUNT. */
  readonly count: number;
  /** Undefined without BLOCK. 0 means for ever. */
  readonly timeoutMs: number | undefined;
  /** Undefined without CLAIM. */
  readonly minIdleMs: number | undefined;
  readonly isAcknowledged: boolean;
  /** Only for XREADGROUP. */
  readonly group: ByteString;
  readonly consumer: ByteString;
  readonly keysAt: number;
  /** The id of a stream is this many words behind its key. */
  readonly streams: number;
}

/** The options of XREAD or XREADGROUP, or the error to reply with. */
export function readOptionsOf(args: Arguments, isGroupRead: boolean): ReadOptions | string {
  let count = Infinity;
  let timeoutMs: number | undefined;
  let minIdleMs: number | undefined;
  let isAcknowledged = false;
  let groupAt = 0;
  for (let at = 1; at < args.count; at++) {
    const left = args.count - 1 - at;
    if (args.isWord(at, "BLOCK") && left > 0) {
      timeoutMs = integerWithin(args, ++at);
      if (timeoutMs === undefined) return ERR_TIMEOUT_NOT_INTEGER;
      if (timeoutMs < 0) return ERR_TIMEOUT_NEGATIVE;
      if (timeoutMs > LONGEST_TIMEOUT_MS) return ERR_TIMEOUT_TOO_LONG;
    } else if (args.isWord(at, "COUNT") && left > 0) {
      const wanted = integerWithin(args, ++at);
      if (wanted === undefined) return ERR_NOT_INTEGER;
      count = wanted > 0 ? wanted : Infinity;
    } else if (args.isWord(at, "STREAMS") && left > 0) {
      if (left % 2 === 1) return isGroupRead ? ERR_XREADGROUP_UNBALANCED : ERR_XREAD_UNBALANCED;
      if (isGroupRead && groupAt === 0) return ERR_GROUP_MISSING;
      const group = groupAt === 0 ? "" : args.string(groupAt);
      const consumer = groupAt === 0 ? "" : args.string(groupAt + 1);
      return {
        count,
        timeoutMs,
        minIdleMs,
        isAcknowledged,
        group,
        consumer,
        keysAt: at + 1,
        streams: left / 2,
      };
    } else if (args.isWord(at, "GROUP") && left > 1) {
      if (!isGroupRead) return onlyInReadGroup("GROUP");
      groupAt = at + 1;
      at += 2;
    } else if (args.isWord(at, "NOACK")) {
      if (!isGroupRead) return onlyInReadGroup("NOACK");
      isAcknowledged = true;
    } else if (args.isWord(at, "CLAIM") && left > 0) {
      if (!isGroupRead) return onlyInReadGroup("CLAIM");
      minIdleMs = integerWithin(args, ++at);
      if (minIdleMs === undefined) return "ERR min-idle-time is not an integer or out of range";
      if (minIdleMs < 0) return "ERR min-idle-time must be a positive integer";
    } else {
      return ERR_SYNTAX;
    }
  }
  return ERR_SYNTAX;
}

/** Entries become idle without any write. So a waiting XREADGROUP with CLAIM polls, at a tenth of its idle time within these bounds. */
const CLAIM_POLL_MS = { least: 20, most: 1000 } as const;

export function claimPollMs(args: Arguments): number | undefined {
  const options = readOptionsOf(args, true);
  if (typeof options === "string" || options.minIdleMs === undefined) return undefined;
  return Math.min(CLAIM_POLL_MS.most, Math.max(CLAIM_POLL_MS.least, options.minIdleMs / 10));
}

/** Finds the keys of XREAD and XREADGROUP for clients, who may ask before they send the command. */
function readKeys(args: Arguments, nameAt: number): readonly number[] {
  for (let at = nameAt + 1; at + 1 < args.count; at++) {
    if (args.isWord(at, "STREAMS")) {
      const words = args.count - at - 1;
      return words % 2 === 1 ? [] : Array.from({ length: words / 2 }, (_, i) => at + 1 + i);
    }
    if (args.isWord(at, "GROUP")) at += 2;
    else if (args.isWord(at, "BLOCK") || args.isWord(at, "COUNT") || args.isWord(at, "CLAIM")) at++;
    else if (!args.isWord(at, "NOACK")) return [];
  }
  return [];
}

/** The word STREAMS is at `from` or later. */
export function streamKeys(from: number): Keys {
  const keys = { keyword: "STREAMS", from, isHalf: true };
  return { ...NO_KEYS, findKeys: readKeys, keySpecifications: [{ keys, access: Access.read }] };
}

export function hasBlock(args: Arguments, isGroupRead: boolean): boolean {
  const options = readOptionsOf(args, isGroupRead);
  return typeof options !== "string" && options.timeoutMs !== undefined;
}
