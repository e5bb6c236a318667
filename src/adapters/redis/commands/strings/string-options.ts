// Parses the options of SET, MSETEX and GETEX: conditions, GET, and the time to live.
import type { Arguments } from "../../../../resp/index";
import type { DataContext } from "../../table/data-context";
import { expiryTime } from "../keys/expiry-time";

export interface StringOptions {
  onlyIfAbsent: boolean;
  onlyIfPresent: boolean;
  /** The position of the value that the key must have (IFEQ); 0 if there is none. */
  expectedAt: number;
  wantsOld: boolean;
  keepsExpiry: boolean;
  persists: boolean;
  /** The position of the argument with the time; 0 if there is none. */
  timeAt: number;
  timeUnit: "EX" | "PX" | "EXAT" | "PXAT";
}

const TIME_UNITS = ["EX", "PX", "EXAT", "PXAT"] as const;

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
    expectedAt: 0,
    wantsOld: false,
    keepsExpiry: false,
    persists: false,
    timeAt: 0,
    timeUnit: "EX",
  };
  for (let i = from; i < args.count; i++) {
    const hasTime = options.timeAt > 0;
    const compares = options.expectedAt > 0;
    if (isSet && args.isWord(i, "NX") && !options.onlyIfPresent && !compares) {
      options.onlyIfAbsent = true;
    } else if (isSet && args.isWord(i, "XX") && !options.onlyIfAbsent && !compares) {
      options.onlyIfPresent = true;
    } else if (command === "set" && args.isWord(i, "IFEQ") && i + 1 < args.count) {
      if (options.onlyIfAbsent || options.onlyIfPresent) return undefined;
      options.expectedAt = ++i;
    } else if (command === "set" && args.isWord(i, "GET")) {
      options.wantsOld = true;
    } else if (isSet && args.isWord(i, "KEEPTTL") && !hasTime) {
      options.keepsExpiry = true;
    } else if (!isSet && args.isWord(i, "PERSIST") && !hasTime) {
      options.persists = true;
    } else {
      const unit = TIME_UNITS.find((word) => args.isWord(i, word));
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
  const unitMs = timeUnit.startsWith("EX") ? 1000 : 1;
  const baseMs = timeUnit.endsWith("AT") ? 0 : session.nowMs;
  return expiryTime(args, timeAt, unitMs, baseMs, command, true);
}
