// The options of CLIENT TRACKING. They are checked as in Redis, in the same order.
import type { ByteString } from "../../../base/primitives/index";
import type { Arguments } from "../../../formats/resp/index";
import {
  ERR_NOT_INTEGER,
  ERR_REDIRECTED_TWICE,
  ERR_REDIRECT_ABSENT,
  ERR_SYNTAX,
  ERR_TRACKING_BROADCAST,
  ERR_TRACKING_MODES,
  ERR_TRACKING_PREFIX,
  ERR_TRACKING_SWITCHES_BROADCAST,
  ERR_TRACKING_SWITCHES_OPTION,
  overlapsExistingPrefix,
  overlappingPrefixes,
} from "../errors";
import type { TrackedClient, TrackingMode } from "./tracked-client";

export interface TrackingOptions {
  readonly isOn: boolean;
  readonly mode: TrackingMode;
  readonly prefixes: readonly ByteString[];
}

/** Reads ON | OFF and the options behind it. Returns the error if they are wrong, or do not fit the client's present mode. */
export function trackingOptionsOf(
  args: Arguments,
  present: TrackedClient | undefined,
  isClient: (id: number) => boolean,
): TrackingOptions | string {
  const mode = { broadcasts: false, optsIn: false, optsOut: false, skipsOwn: false, redirect: 0 };
  const prefixes: ByteString[] = [];
  for (let i = 3; i < args.count; i++) {
    const isFollowed = i + 1 < args.count;
    if (args.isWord(i, "REDIRECT") && isFollowed) {
      if (mode.redirect !== 0) return ERR_REDIRECTED_TWICE;
      const id = args.safeInteger(++i) ?? args.bigInteger(i);
      if (id === undefined) return ERR_NOT_INTEGER;
      if (!isClient(Number(id))) return ERR_REDIRECT_ABSENT;
      mode.redirect = Number(id);
    } else if (args.isWord(i, "BCAST")) mode.broadcasts = true;
    else if (args.isWord(i, "OPTIN")) mode.optsIn = true;
    else if (args.isWord(i, "OPTOUT")) mode.optsOut = true;
    else if (args.isWord(i, "NOLOOP")) mode.skipsOwn = true;
    else if (args.isWord(i, "PREFIX") && isFollowed) prefixes.push(args.string(++i));
    else return ERR_SYNTAX;
  }
  const isOn = args.isWord(2, "ON");
  if (!isOn && !args.isWord(2, "OFF")) return ERR_SYNTAX;
  const error = isOn ? conflictIn(mode, prefixes, present) : undefined;
  return error ?? { isOn, mode, prefixes };
}

function conflictIn(
  { broadcasts, optsIn, optsOut }: TrackingMode,
  prefixes: readonly ByteString[],
  present: TrackedClient | undefined,
): string | undefined {
  if (prefixes.length > 0 && !broadcasts) return ERR_TRACKING_PREFIX;
  if (present !== undefined && present.mode.broadcasts !== broadcasts) return ERR_TRACKING_SWITCHES_BROADCAST;
  if (broadcasts && (optsIn || optsOut)) return ERR_TRACKING_BROADCAST;
  if (optsIn && optsOut) return ERR_TRACKING_MODES;
  const isSwitched = (optsIn && present?.mode.optsOut) || (optsOut && present?.mode.optsIn);
  if (isSwitched === true) return ERR_TRACKING_SWITCHES_OPTION;
  for (const prefix of prefixes) {
    const known = present?.prefixes.find((each) => each.startsWith(prefix) || prefix.startsWith(each));
    if (known !== undefined) return overlapsExistingPrefix(prefix, known);
  }
  return overlapIn(prefixes);
}

/** Finds two prefixes of which one begins with the other. After sorting, such a pair stands side by side. */
function overlapIn(prefixes: readonly ByteString[]): string | undefined {
  const sorted = [...prefixes].sort();
  const at = sorted.findIndex((prefix, i) => i > 0 && prefix.startsWith(sorted[i - 1]!));
  if (at < 0) return undefined;
  const [short, long] = [sorted[at - 1]!, sorted[at]!];
  const isShortFirst = prefixes.indexOf(short) <= prefixes.indexOf(long);
  return isShortFirst ? overlappingPrefixes(short, long) : overlappingPrefixes(long, short);
}
