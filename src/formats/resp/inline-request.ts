// Splits an inline request such as `SET key 'a value'` into arguments, exactly as Redis's sdssplitargs does:
//
// - Double quotes may contain the escapes \xHH \n \r \t \b \a.
// - Single quotes may contain only the escape \'.
// - A closing quote must end the argument: `"a"b` is an error.
//
// A line without quotes is not copied. Its arguments are offsets into the original bytes.
import type { Arguments } from "./arguments";
import {
  BACKSLASH,
  CARRIAGE_RETURN,
  DOUBLE_QUOTE,
  FORM_FEED,
  LOWER_X,
  SINGLE_QUOTE,
  SPACE,
  TAB,
  VERTICAL_TAB,
} from "./ascii";

/** The letters that may follow a backslash, and the bytes that they stand for. */
const [ESCAPES, ESCAPED] = [Buffer.from("nrtba"), Buffer.from("\n\r\t\b\x07")];

/**
 * Splits the line [from, to) into `args`, which must be empty. Returns false if the quotes are unbalanced. `withQuotes` receives the
 * positions of the arguments that have quotes.
 */
export function splitInline(
  line: Buffer,
  from: number,
  to: number,
  args: Arguments,
  withQuotes?: Set<number>,
): boolean {
  for (let at = from; at < to; at++) {
    const byte = line[at]!;
    if (byte === DOUBLE_QUOTE || byte === SINGLE_QUOTE) return splitQuoted(line, from, to, args, withQuotes);
  }
  args.buffer = line;
  let at = from;
  for (;;) {
    while (at < to && isSpace(line[at]!)) at++;
    if (at === to) return true;
    const start = at;
    while (at < to && !endsArgument(line[at]!)) at++;
    args.add(start, at);
  }
}

/** Copies the arguments without quotes and escapes into a new buffer. They are never longer than the line. */
function splitQuoted(
  line: Buffer,
  from: number,
  to: number,
  args: Arguments,
  withQuotes?: Set<number>,
): boolean {
  const target = Buffer.allocUnsafeSlow(to - from);
  args.buffer = target;
  let written = 0;
  let at = from;
  for (;;) {
    while (at < to && isSpace(line[at]!)) at++;
    if (at === to) return true;
    const start = written;
    while (at < to && !endsArgument(line[at]!)) {
      const byte = line[at++]!;
      if (byte !== DOUBLE_QUOTE && byte !== SINGLE_QUOTE) {
        target[written++] = byte;
        continue;
      }
      // Read up to the closing quote, which must be followed by a space or the end of the line.
      let closed = false;
      while (at < to && !closed) {
        const quoted = line[at++]!;
        if (quoted === byte) {
          if (at < to && !isSpace(line[at]!)) return false;
          closed = true;
        } else if (quoted !== BACKSLASH || at === to) {
          target[written++] = quoted;
        } else if (byte === SINGLE_QUOTE) {
          target[written++] = line[at] === SINGLE_QUOTE ? line[at++]! : BACKSLASH;
        } else {
          const hexadecimal = line[at] === LOWER_X && at + 2 < to ? hexByte(line, at + 1) : -1;
          target[written++] =
            hexadecimal >= 0 ? hexadecimal : (ESCAPED[ESCAPES.indexOf(line[at]!)] ?? line[at]!);
          at += hexadecimal >= 0 ? 3 : 1;
        }
      }
      if (!closed) return false;
      withQuotes?.add(args.count);
      break;
    }
    args.add(start, written);
  }
}

/** C's isspace: the bytes that separate arguments. */
function isSpace(byte: number): boolean {
  return byte === SPACE || (byte >= TAB && byte <= CARRIAGE_RETURN);
}

/** Whether the byte ends an unquoted argument. Unlike `isSpace`, this excludes the vertical tab and the form feed. */
function endsArgument(byte: number): boolean {
  return isSpace(byte) && byte !== VERTICAL_TAB && byte !== FORM_FEED;
}

/** The byte that the two digits at `at` name; -1 if they are not hexadecimal. */
function hexByte(line: Buffer, at: number): number {
  const digits = line.toString("latin1", at, at + 2);
  return /^[0-9a-f]{2}$/i.test(digits) ? parseInt(digits, 16) : -1;
}
