// Rows of group 1 whose value is format u8 (1) ‖ JSON in UTF-8.
import { BasaltError, bytesOf } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";

const FORMAT = "\x01";

/** The names and passwords of users are the bytes of their UTF-8. */
export function utf8Of(text: string): ByteString {
  return Buffer.from(text).toString("latin1");
}

export function textOfUtf8(bytes: ByteString): string {
  return bytesOf(bytes).toString();
}

export function encodeJsonRow(value: object): ByteString {
  return FORMAT + utf8Of(JSON.stringify(value));
}

/** Throws BasaltError CORRUPT_ROW. `subject` begins its sentence. */
export function decodeJsonRow(value: ByteString, subject: string): unknown {
  if (!value.startsWith(FORMAT)) throw new BasaltError("CORRUPT_ROW", `${subject} has an unknown format.`);
  return JSON.parse(textOfUtf8(value.slice(FORMAT.length)));
}
