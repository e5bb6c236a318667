// The count of HRANDFIELD, SRANDMEMBER and ZRANDMEMBER. Negative counts allow repetitions.
import { INT64_MIN } from "../../../../formats/resp/index";
import type { Arguments } from "../../../../formats/resp/index";
import { ERR_NOT_INTEGER, ERR_NOT_NEGATABLE, ERR_OUT_OF_RANGE, ERR_SYNTAX } from "../../errors";

/** A reply that never ends would keep a snapshot of the data for ever. */
const MAX_REPETITIONS = 2 ** 30;

/** Redis refuses more pairs than this, because a reply could not count them. */
const MAX_PAIRS = 2n ** 62n - 1n;

/** Argument 2, rounded beyond 2^53, or the error to reply with. */
export function randomCountOf(args: Arguments): number | string {
  const count = args.safeInteger(2) ?? args.bigInteger(2);
  if (count === undefined) return ERR_NOT_INTEGER;
  if (count === INT64_MIN) return ERR_NOT_NEGATABLE;
  return count < -MAX_REPETITIONS ? ERR_OUT_OF_RANGE : Number(count);
}

/** Checks the option after a valid count, which asks for the contents, too. */
export function pairsRefusal(args: Arguments, option: string): string | undefined {
  if (args.count <= 3) return undefined;
  if (args.count > 4 || !args.isWord(3, option)) return ERR_SYNTAX;
  const count = args.bigInteger(2)!;
  return count > MAX_PAIRS || count < -MAX_PAIRS ? ERR_OUT_OF_RANGE : undefined;
}
