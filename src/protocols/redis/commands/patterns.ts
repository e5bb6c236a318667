// The patterns that clients give to commands. Within these limits, a match costs a few steps for each byte of its text.
import { Glob } from "../../../base/primitives/index";
import type { Steps } from "../../../database/kv/index";
import type { Arguments } from "../../../formats/resp/index";
import { MAX_KEY_BYTES } from "../../../storage/engine/index";
import { ERR_CHANNEL_TOO_LONG, ERR_PATTERN_TOO_COMPLEX } from "../errors";
import { atOnceIfFew } from "./many-arguments";
import { Pace } from "./pace";

const MAX_WILD_PART = 256;
/** Parsing a byte of a pattern, and matching it with some names, costs as much as copying this many. */
const PARSING_COST = 256;

/** The pattern in an argument, or the error to reply with. */
export function patternOf(args: Arguments, at: number, ignoresCase = false): Glob | string {
  if (args.length(at) > MAX_KEY_BYTES) return ERR_CHANNEL_TOO_LONG;
  const glob = new Glob(args.string(at), ignoresCase);
  return glob.longestWildPart > MAX_WILD_PART ? ERR_PATTERN_TOO_COMPLEX : glob;
}

/** Visits the positions of the arguments from `first` on, with pauses. Returns the first error of `visit`. */
export function* eachPattern(
  args: Arguments,
  first: number,
  visit: (at: number) => string | undefined,
): Steps<string | undefined> {
  const pace = new Pace();
  for (let at = first; at < args.count; at++) {
    const error = visit(at);
    if (error !== undefined) return error;
    if (pace.isSpentByItem(PARSING_COST * args.length(at))) yield "pause";
  }
  return undefined;
}

/** For steps that wait for nothing. They would suspend the connection, so they are run at once unless the patterns are many. */
export function atOnceIfFewPatterns(args: Arguments, steps: Steps): void | Steps {
  return atOnceIfFew(args.end(args.count - 1) - args.start(0) > MAX_KEY_BYTES ? Infinity : 0, steps);
}
