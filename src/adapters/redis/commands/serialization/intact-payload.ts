// Checks the version and the checksum at the end of a serialized value.
import type { Steps } from "../../../../kv/index";
import { CRC64_BYTES, Crc64, hasChecksum, hasKnownVersion } from "../../../../rdb/index";
import type { Arguments } from "../../../../resp/index";
import { STEP_BYTES } from "../pace";

/** Whether argument `at` ends with a version that can be read, and with the right checksum. */
export function* isIntact(args: Arguments, at: number): Steps<boolean> {
  const { buffer } = args;
  const [start, end] = [args.start(at), args.end(at)];
  if (!hasKnownVersion(buffer, start, end)) return false;
  const sum = new Crc64();
  const summed = end - CRC64_BYTES;
  for (let from = start; from < summed; from += STEP_BYTES) {
    if (from > start) yield "pause";
    sum.add(buffer, from, Math.min(summed, from + STEP_BYTES));
  }
  return hasChecksum(sum, buffer, end);
}
