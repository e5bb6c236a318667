// Parses the options of SET, MSETEX and GETEX: conditions, GET, and the time to live.
import type { Arguments } from "../../../../formats/resp/index";
import type { DataContext } from "../../table/data-context";
import { TIME_UNITS, expiryTime } from "../keys/expiry-time";
import type { TimeUnit } from "../keys/expiry-time";
import { comparisonAt } from "./comparisons";
import type { Comparison } from "./comparisons";

export interface StringOptions {
  onlyIfAbsent: boolean;
  onlyIfPresent: boolean;
  comparison: Comparison | undefined;
  /** The position of its value or digest; 0 if there is none. */
  expectedAt: number;
  wantsOld: boolean;
  keepsExpiry: boolean;
  persists: boolean;
  /** The position of the argument with the time; 0 if there is none. */
  timeAt: number;
  timeUnit: TimeUnit;
}

const UNITS = Object.entries(TIME_UNITS);

/**
 * Parses the options from argument `from` on. Returns undefined for a syntax error. An option may be repeated, and the
 * last time counts.
 */
export function stringOptionsOf(
  args: Arguments,
  from: number,
  command: "set" | "msetex" | "getex",
): StringOptions | undefined {
  const isSet = command !== "getex";
  const options: StringOptions = {
    onlyIfAbsent: false,
    onlyIfPresent: false,
    comparison: undefined,
    expectedAt: 0,
    wantsOld: false,
    keepsExpiry: false,
    persists: false,
    timeAt: 0,
    timeUnit: TIME_UNITS.EX,
  };
  for (let i = from; i < args.count; i++) {
    const hasTime = options.timeAt > 0;
    const compares = options.expectedAt > 0;
    if (isSet && args.isWord(i, "NX") && !options.onlyIfPresent && !compares) {
      options.onlyIfAbsent = true;
    } else if (isSet && args.isWord(i, "XX") && !options.onlyIfAbsent && !compares) {
      options.onlyIfPresent = true;
    } else if (
      command === "set" &&
      i + 1 < args.count &&
      args.length(i) > 3 &&
      comparisonAt(args, i) !== undefined
    ) {
      const comparison = comparisonAt(args, i);
      if (options.onlyIfAbsent || options.onlyIfPresent || (compares && options.comparison !== comparison))
        return undefined;
      options.comparison = comparison;
      options.expectedAt = ++i;
    } else if (command === "set" && args.isWord(i, "GET")) {
      options.wantsOld = true;
    } else if (isSet && args.isWord(i, "KEEPTTL") && !hasTime) {
      options.keepsExpiry = true;
    } else if (!isSet && args.isWord(i, "PERSIST") && !hasTime) {
      options.persists = true;
    } else {
      const unit = UNITS.find(([word]) => args.isWord(i, word))?.[1];
      if (unit === undefined || i + 1 === args.count || options.keepsExpiry || options.persists)
        return undefined;
      if (hasTime && options.timeUnit !== unit) return undefined;
      options.timeUnit = unit;
      options.timeAt = ++i;
    }
  }
  return options;
}

/** The time at which the key will expire, 0 if the options name none, or the error to reply with. */
export function expiryOf(
  { args, session }: DataContext,
  { timeAt, timeUnit }: StringOptions,
  command: string,
): number | string {
  if (timeAt === 0) return 0;
  return expiryTime(args, timeAt, timeUnit.unitMs, timeUnit.isRelative ? session.nowMs : 0, command, true);
}
