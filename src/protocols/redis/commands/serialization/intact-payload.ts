// Checks and unpacks a serialized value, in steps.
import type { Steps } from "../../../../database/kv/index";
import {
  CRC64_BYTES,
  Crc64,
  LzfDecoder,
  PAYLOAD_END_BYTES,
  damaged,
  hasChecksum,
} from "../../../../formats/rdb/index";
import type { ByteRange } from "../../../../formats/rdb/index";
import type { Arguments } from "../../../../formats/resp/index";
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

/** The bytes of a string that may be compressed. Throws the errors of rdb/. */
export function* unpacked(blob: ByteRange | LzfDecoder): Steps<ByteRange> {
  if (!(blob instanceof LzfDecoder)) return blob;
  while (!blob.isComplete) {
    if (!blob.decode(STEP_BYTES)) throw damaged("a compressed string cannot be decompressed");
    if (!blob.isComplete) yield "pause";
  }
  return { bytes: blob.target, start: 0, end: blob.target.length };
}
