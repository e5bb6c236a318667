// The header `x-amz-crc32`: the CRC-32 of a reply's body, as in gzip. SDKs check it, and some of them need it.
import { crc32 } from "node:zlib";
import type { ByteString } from "../../../base/primitives/index";

const POLYNOMIAL = 0xedb88320;
const TABLE = Int32Array.from({ length: 256 }, (_, crc) => {
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? POLYNOMIAL : 0);
  return crc;
});

/** A shorter body is summed before it could be copied to a Buffer. */
const NATIVE_FROM_BYTES = 128;

export function checksumOf(body: ByteString): number {
  if (body.length >= NATIVE_FROM_BYTES) return crc32(Buffer.from(body, "latin1"));
  let crc = -1;
  for (let at = 0; at < body.length; at++) crc = (crc >>> 8) ^ TABLE[(crc ^ body.charCodeAt(at)) & 0xff]!;
  return ~crc >>> 0;
}
