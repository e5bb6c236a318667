// The count of HRANDFIELD and SRANDMEMBER. Negative counts allow repetitions.
import type { Arguments } from "../../../../resp/index";
import { ERR_NOT_NEGATABLE, ERR_NOT_INTEGER, ERR_OUT_OF_RANGE } from "../../errors";

const INT64_MIN = -(2n ** 63n);
/** A reply that never ends would keep a snapshot of the data for ever. */
const MAX_REPETITIONS = 2 ** 30;

/** Argument 2, rounded beyond 2^53, or the error to reply with. */
export function randomCountOf(args: Arguments): number | string {
  const count = args.safeInteger(2) ?? args.bigInteger(2);
  if (count === undefined) return ERR_NOT_INTEGER;
  if (count === INT64_MIN) return ERR_NOT_NEGATABLE;
  return count < -MAX_REPETITIONS ? ERR_OUT_OF_RANGE : Number(count);
}
