// Rows and messages that consist of numbers: format u8 ‖ varints.
import { ByteReader, byteString, bytesOf, putVarint, varintLength } from "../base/index";
import type { ByteString } from "../base/index";

export function packNumbers(format: number, numbers: readonly number[]): ByteString {
  const bytes = Buffer.alloc(numbers.reduce((sum, number) => sum + varintLength(number), 1));
  bytes[0] = format;
  numbers.reduce((at, number) => putVarint(bytes, at, number), 1);
  return byteString(bytes, 0, bytes.length);
}

/** Returns undefined if the text has another format, or ends within a number. */
export function unpackNumbers(format: number, text: ByteString): number[] | undefined {
  const reader = new ByteReader(bytesOf(text));
  if (reader.u8() !== format) return undefined;
  const numbers: number[] = [];
  while (reader.remaining > 0 && !reader.failed) numbers.push(reader.varint());
  return reader.failed ? undefined : numbers;
}
