// The frame of a value in the reply of DUMP and the argument of RESTORE:
//
//   type u8 ‖ value ‖ RDB version u16 ‖ CRC-64 of everything before it u64                  little-endian
//
// Example: the string "foo" is `00 03666f6f 0a00 …`.
import { CRC64_BYTES, Crc64 } from "./crc64";
import { WRITTEN_VERSION, typeIn } from "./format";

const VERSION_BYTES = 2;
export const PAYLOAD_END_BYTES = VERSION_BYTES + CRC64_BYTES;

export interface Payload {
  /** As in `RdbType`. */
  readonly type: number;
  readonly payload: Buffer;
}

/** `parts` are the byte of the type and the value. */
export function payloadOf(parts: readonly Buffer[], version: number): Payload {
  const sum = new Crc64();
  for (const part of parts) sum.add(part);
  const payload = Buffer.concat([...parts, payloadEnd(sum, version)]);
  return { type: payloadType(payload, 0, payload.length), payload };
}

/** The end of a payload. `sum` has seen all bytes before it. */
export function payloadEnd(sum: Crc64, version = WRITTEN_VERSION): Buffer {
  const bytes = Buffer.of(version & 0xff, version >> 8);
  return Buffer.concat([bytes, sum.add(bytes).digest()]);
}

/** The type of the payload in the bytes [start, end), as in `RdbType`. The payload must be longer than its end. */
export function payloadType(bytes: Buffer, start: number, end: number): number {
  return typeIn(bytes[start]!, bytes.readUInt16LE(end - PAYLOAD_END_BYTES));
}

/** Whether a payload ends with its checksum. `sum` has seen all bytes before that. */
export function hasChecksum(sum: Crc64, bytes: Buffer, end: number): boolean {
  return sum.digest().equals(bytes.subarray(end - CRC64_BYTES, end));
}
