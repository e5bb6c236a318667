// Parses `FIELDS count field …` and the options around it. Redis words the errors differently for each family of commands.
import { INT64_MAX } from "../../../../formats/resp/index";
import type { Arguments } from "../../../../formats/resp/index";
import {
  ERR_FIELDS_EMPTY,
  ERR_FIELDS_MISPLACED,
  ERR_FIELDS_MISSING,
  ERR_FIELDS_TOO_FEW,
  ERR_FIELDS_TWICE,
  ERR_FIELD_CONDITIONS,
  ERR_FIELD_COUNT_INVALID,
  ERR_FIELD_COUNT_MISMATCH,
  ERR_FIELD_COUNT_NOT_POSITIVE,
  ERR_FIELD_COUNT_ZERO,
  ERR_FIELD_TIME_MISSING,
  ERR_FIELD_TIME_NEGATIVE,
  ERR_FXX_FNX,
  ERR_SYNTAX,
  onlyOneExpiry,
  unknownArgument,
} from "../../errors";
import type { Conditions, TimeUnit } from "../keys/expiry-time";
import { TIME_UNITS, expiryTime } from "../keys/expiry-time";

/** The fields among the arguments. Each takes `width` arguments, of which the first is its name. */
export interface FieldList {
  readonly first: number;
  readonly count: number;
  readonly width: number;
}

const CONDITIONS = ["NX", "XX", "GT", "LT"] as const;
const MAX_INT32 = 2n ** 31n - 1n;

/** The time in argument `at`, in milliseconds since the epoch, or the error to reply with. Never 0, which means "no time". */
export function fieldTime(args: Arguments, at: number, unit: TimeUnit, nowMs: number): number | string {
  if ((args.bigInteger(at) ?? 0n) < 0n) return ERR_FIELD_TIME_NEGATIVE;
  const command = args.string(0).toLowerCase();
  const time = expiryTime(args, at, unit.unitMs, unit.isRelative ? nowMs : 0, command, false);
  return time === 0 ? 1 : time;
}

/** For commands without options: the fields are all the arguments after the key. */
export function onlyFields(args: Arguments): FieldList | string {
  if (!args.isWord(2, "FIELDS")) return ERR_FIELDS_MISPLACED;
  const count = args.bigInteger(3) ?? 0n;
  if (count < 1n) return ERR_FIELD_COUNT_NOT_POSITIVE;
  return count === BigInt(args.count - 4)
    ? { first: 4, count: Number(count), width: 1 }
    : ERR_FIELD_COUNT_MISMATCH;
}

/** The fields after the word FIELDS at `at`. `badCount` is the error for a count that is not from 1 to `max`. */
function fieldsAfter(
  args: Arguments,
  at: number,
  width: number,
  max: bigint,
  badCount: string,
): FieldList | string {
  if (at + 1 === args.count) return ERR_FIELDS_TOO_FEW;
  const count = args.bigInteger(at + 1) ?? 0n;
  if (count < 1n || count > max) return badCount;
  const first = at + 2;
  return first + Number(count) * width > args.count
    ? ERR_FIELDS_TOO_FEW
    : { first, count: Number(count), width };
}

function lastArgumentOf({ first, count, width }: FieldList): number {
  return first + count * width - 1;
}

/** The arguments of HEXPIRE and its variants, after the time. */
export function expireOptions(args: Arguments): { fields: FieldList; conditions: Conditions } | string {
  let fields: FieldList | undefined;
  const words = new Set<string>();
  for (let i = 3; i < args.count; i++) {
    const condition = CONDITIONS.find((word) => args.isWord(i, word));
    if (condition !== undefined) {
      words.add(condition);
      continue;
    }
    if (!args.isWord(i, "FIELDS")) return unknownArgument(args.string(i));
    if (fields !== undefined) return ERR_FIELDS_TWICE;
    if (i + 2 >= args.count) return ERR_FIELDS_EMPTY;
    const found = fieldsAfter(args, i, 1, INT64_MAX, ERR_FIELD_COUNT_ZERO);
    if (typeof found === "string") return found;
    fields = found;
    i = lastArgumentOf(found);
  }
  if (fields === undefined) return ERR_FIELDS_MISSING;
  if (words.size > 1) return ERR_FIELD_CONDITIONS;
  const conditions = {
    onlyWithout: words.has("NX"),
    onlyWith: words.has("XX"),
    onlyLater: words.has("GT"),
    onlyEarlier: words.has("LT"),
  };
  return { fields, conditions };
}

export interface TimedOptions {
  readonly fields: FieldList;
  /** The new time of the fields. 0 removes their times, and undefined keeps them. */
  readonly expiryMs: number | undefined;
  /** Whether all fields must exist, or none. Undefined if it does not matter. */
  readonly fieldsMustExist: boolean | undefined;
  readonly keyMustExist: boolean | undefined;
}

/** The arguments of HGETEX or HSETEX. NX and XX, which concern the key, come from Valkey. */
export function timedOptions(
  args: Arguments,
  command: "hgetex" | "hsetex",
  nowMs: number,
): TimedOptions | string {
  const sets = command === "hsetex";
  const alternative = sets ? "KEEPTTL" : "PERSIST";
  let fields: FieldList | undefined;
  let time: number | "alternative" | undefined;
  let fieldsMustExist: boolean | undefined;
  let keyMustExist: boolean | undefined;
  for (let i = 2; i < args.count; i++) {
    const unit = Object.entries(TIME_UNITS).find(([word]) => args.isWord(i, word))?.[1];
    if (args.isWord(i, "FIELDS")) {
      if (fields !== undefined) return ERR_FIELDS_TWICE;
      const found = fieldsAfter(args, i, sets ? 2 : 1, MAX_INT32, ERR_FIELD_COUNT_INVALID);
      if (typeof found === "string") return found;
      fields = found;
      i = lastArgumentOf(found);
    } else if (unit !== undefined || args.isWord(i, alternative)) {
      if (time !== undefined) return onlyOneExpiry(alternative);
      if (unit !== undefined && ++i === args.count) return ERR_FIELD_TIME_MISSING;
      const found = unit === undefined ? undefined : fieldTime(args, i, unit, nowMs);
      if (typeof found === "string") return found;
      time = found ?? "alternative";
    } else if (sets && (args.isWord(i, "FXX") || args.isWord(i, "FNX"))) {
      if (fieldsMustExist !== undefined) return ERR_FXX_FNX;
      fieldsMustExist = args.isWord(i, "FXX");
    } else if (sets && (args.isWord(i, "XX") || args.isWord(i, "NX"))) {
      if (keyMustExist === args.isWord(i, "NX")) return ERR_SYNTAX;
      keyMustExist = args.isWord(i, "XX");
    } else return unknownArgument(args.string(i));
  }
  if (fields === undefined) return ERR_FIELDS_MISSING;
  // HSETEX removes the times unless it has KEEPTTL. HGETEX keeps them unless it has PERSIST.
  const keeps = sets === (time === "alternative");
  const expiryMs = typeof time === "number" ? time : keeps ? undefined : 0;
  return { fields, expiryMs, fieldsMustExist, keyMustExist };
}
