// Parses a time to live in Redis's 64-bit arithmetic. A header stores milliseconds since the epoch below 2^53, which is
// the year 287,396. Later times are reduced to that.
import { INT64_MAX, INT64_MIN } from "../../../../formats/resp/index";
import type { Arguments } from "../../../../formats/resp/index";
import type { ByteString } from "../../../../base/primitives/index";
import { ERR_NOT_INTEGER, invalidExpireTime } from "../../errors";

/** Numbers up to this one need no bigints. */
const EASY_MAX = 4_000_000_000_000;

/**
 * The time that an argument names, in milliseconds since the epoch, or the error to reply with. The argument counts
 * units of `unitMs` (1 or 1000) from `baseMs`, which is 0 for absolute times.
 */
export function expiryTime(
  args: Arguments,
  index: number,
  unitMs: number,
  baseMs: number,
  command: ByteString,
  mustBePositive: boolean,
): number | string {
  const easy = args.safeInteger(index);
  if (easy !== undefined && easy <= EASY_MAX && easy >= -EASY_MAX) {
    return mustBePositive && easy <= 0 ? invalidExpireTime(command) : easy * unitMs + baseMs;
  }
  let time = args.bigInteger(index);
  if (time === undefined) return ERR_NOT_INTEGER;
  if (mustBePositive && time <= 0n) return invalidExpireTime(command);
  time *= BigInt(unitMs);
  if (time > INT64_MAX || time < INT64_MIN) return invalidExpireTime(command);
  time += BigInt(baseMs);
  if (time > INT64_MAX) return invalidExpireTime(command);
  const clamped = Number(time);
  if (clamped > Number.MAX_SAFE_INTEGER) return Number.MAX_SAFE_INTEGER;
  return Math.max(clamped, Number.MIN_SAFE_INTEGER);
}

/** How a command counts a time. */
export interface TimeUnit {
  readonly unitMs: number;
  readonly isRelative: boolean;
}

export const TIME_UNITS = {
  EX: { unitMs: 1000, isRelative: true },
  PX: { unitMs: 1, isRelative: true },
  EXAT: { unitMs: 1000, isRelative: false },
  PXAT: { unitMs: 1, isRelative: false },
} as const;

export interface Conditions {
  onlyWithout: boolean;
  onlyWith: boolean;
  onlyLater: boolean;
  onlyEarlier: boolean;
}

/** Whether the options allow the change. The key or field now expires at `presentMs`; 0 means never. */
export function permitted(conditions: Conditions, presentMs: number, newMs: number): boolean {
  if (conditions.onlyWithout && presentMs !== 0) return false;
  if (conditions.onlyWith && presentMs === 0) return false;
  if (conditions.onlyLater && (presentMs === 0 || newMs <= presentMs)) return false;
  if (conditions.onlyEarlier && presentMs !== 0 && newMs >= presentMs) return false;
  return true;
}
