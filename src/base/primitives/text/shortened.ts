// Shortens a client's text for a log in memory. A name or a key can have hundreds of MB, and the log outlives its client.
import { byteString, bytesOf } from "../bytes/bytes";
import type { ByteString } from "../bytes/bytes";

const MAX_BYTES = 4096;

export function shortened(text: ByteString): ByteString {
  if (text.length <= MAX_BYTES) return text;
  // A mere slice would keep the whole text alive.
  const start = byteString(bytesOf(text.slice(0, MAX_BYTES)), 0, MAX_BYTES);
  return `${start}... (${text.length - MAX_BYTES} more bytes)`;
}
