// Encodes a command as clients send it: a RESP array of bulk strings. Example: `GET x` is
// `*2\r\n$3\r\nGET\r\n$1\r\nx\r\n`.
import type { ByteString } from "../../base/primitives/index";
import type { Arguments } from "./arguments";
import { ASTERISK, CARRIAGE_RETURN, DIGIT_0, DOLLAR, LINE_FEED } from "./ascii";

const JOINED_BYTES = 64 * 1024;

/** Returns the bytes of one command. Texts are ByteStrings. */
export function encodeCommand(parts: readonly (ByteString | Buffer | number)[]): Buffer {
  const pieces: Buffer[] = [];
  // Each Buffer is costly, so neighbouring texts share one.
  let text = `*${parts.length}\r\n`;
  for (const part of parts) {
    if (typeof part === "object") {
      pieces.push(Buffer.from(`${text}$${part.length}\r\n`, "latin1"), part);
      text = "\r\n";
      continue;
    }
    const word = String(part);
    text += `$${word.length}\r\n`;
    // Together, long words could exceed the longest text.
    if (text.length + word.length < JOINED_BYTES) text += `${word}\r\n`;
    else {
      pieces.push(Buffer.from(text, "latin1"), Buffer.from(word, "latin1"));
      text = "\r\n";
    }
  }
  const end = Buffer.from(text, "latin1");
  return pieces.length === 0 ? end : Buffer.concat([...pieces, end]);
}

/** The number of bytes that `writeArguments` writes. */
export function roomFor(args: Arguments): number {
  let bytes = headBytes(args.count);
  for (let i = 0; i < args.count; i++) bytes += headBytes(args.length(i)) + args.length(i) + 2;
  return bytes;
}

/** Encodes a parsed command into `target` at `at`, where there must be room, and returns the offset behind it. */
export function writeArguments(args: Arguments, target: Buffer, at: number): number {
  let end = writeHead(ASTERISK, args.count, target, at);
  for (let i = 0; i < args.count; i++) {
    end = args.copy(i, target, writeHead(DOLLAR, args.length(i), target, end));
    target[end++] = CARRIAGE_RETURN;
    target[end++] = LINE_FEED;
  }
  return end;
}

/** A type byte, the digits and the line break. */
function headBytes(value: number): number {
  let bytes = 4;
  for (let limit = 10; value >= limit; limit *= 10) bytes++;
  return bytes;
}

function writeHead(type: number, value: number, target: Buffer, at: number): number {
  const end = at + headBytes(value) - 2;
  target[at] = type;
  for (let digit = end - 1, rest = value; digit > at; digit--) {
    const tenth = Math.trunc(rest / 10);
    target[digit] = DIGIT_0 + rest - tenth * 10;
    rest = tenth;
  }
  target[end] = CARRIAGE_RETURN;
  target[end + 1] = LINE_FEED;
  return end + 2;
}
