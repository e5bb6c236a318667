// Checks the checksum at the end of a serialized value.
import type { Steps } from "../../../../kv/index";
import { CRC64_BYTES, Crc64, PAYLOAD_END_BYTES, hasChecksum } from "../../../../rdb/index";
import type { Arguments } from "../../../../resp/index";
import { STEP_BYTES } from "../pace";

/** Whether argument `at` ends with the right checksum. Every version is tried, because the types keep their encodings. */
export function* isIntact(args: Arguments, at: number): Steps<boolean> {
  const { buffer } = args;
  const [start, end] = [args.start(at), args.end(at)];
  if (end - start < PAYLOAD_END_BYTES) return false;
  const sum = new Crc64();
  const summed = end - CRC64_BYTES;
  for (let from = start; from < summed; from += STEP_BYTES) {
    if (from > start) yield "pause";
    sum.add(buffer, from, Math.min(summed, from + STEP_BYTES));
  }
  return hasChecksum(sum, buffer, end);
}
