// Turns the bytes of a file into text, however an editor has saved it, and explains why a text is not TOML.
import { isUtf8 } from "node:buffer";

export interface FileText {
  readonly text: string;
  /** The first line with bytes that are not UTF-8. Their meaning is a guess. */
  readonly guessedLine?: number;
}

/** One character in UTF-8, or else one byte that is not ASCII. */
const NOT_ASCII = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[\x80-\xff]/g;
const DATA_DIRECTORY = /^\s*["']?data-dir\b/;

/** Reads UTF-8 and UTF-16, with or without a byte order mark. Other bytes count as Latin-1. */
export function decodeText(bytes: Buffer): FileText {
  const wide = utf16In(bytes);
  if (wide !== undefined || isUtf8(bytes)) return { text: tidied(wide ?? bytes.toString("utf8")) };
  const lines = bytes.toString("latin1").split("\n");
  const guessedLine = 1 + lines.findIndex((line) => !isUtf8(Buffer.from(line, "latin1")));
  return { text: tidied(lines.map(guessed).join("\n")), guessedLine };
}

/** Recognizes UTF-16 by the first bytes of a file: a byte order mark, or an ASCII character. */
export function wideEncodingOf(start: Buffer): "utf-16le" | "utf-16be" | undefined {
  if (start.length < 2) return undefined;
  const mark = start.readUInt16BE();
  if (mark === 0xfffe || start[1] === 0) return "utf-16le";
  return mark === 0xfeff || start[0] === 0 ? "utf-16be" : undefined;
}

/** The text of a file in UTF-8, without a byte order mark. A file in an unknown encoding keeps its bytes: they may be a password. */
export function utf8Of(bytes: Buffer): Buffer {
  const { text, guessedLine } = decodeText(bytes);
  return guessedLine === undefined ? Buffer.from(text) : bytes;
}

function utf16In(bytes: Buffer): string | undefined {
  const encoding = bytes.length % 2 === 0 ? wideEncodingOf(bytes) : undefined;
  if (encoding === undefined) return undefined;
  return (encoding === "utf-16le" ? bytes : Buffer.from(bytes).swap16()).toString("utf16le");
}

function guessed(line: string): string {
  // Data may exist under the name that has U+FFFD for each such byte. A guess would start the node with an empty directory.
  if (DATA_DIRECTORY.test(line)) return Buffer.from(line, "latin1").toString("utf8");
  return line.replace(NOT_ASCII, (character) => {
    const bytes = Buffer.from(character, "latin1");
    return isUtf8(bytes) ? bytes.toString("utf8") : character;
  });
}

function tidied(text: string): string {
  return text.replace(/^\uFEFF/, "").replace(/\r(?!\n)/g, "\n");
}

/** Usual mistakes, as they look in the line at which the parser stops. The first match counts. */
const MISTAKES: readonly (readonly [RegExp, string])[] = [
  [/\0/, "It has zero bytes. Save it as UTF-8."],
  [/^[^"'#]*[\u2018-\u201e]/, 'The line has typographic quotes. Use straight ones: name = "text".'],
  [/^[^"'#]*\u00a0/, "The line has a non-breaking space. Replace it with an ordinary one."],
  [/^\s*```/, "The line is a fence of Markdown. Remove it."],
  [/^\s*(;|\/\/)/, "Comments begin with #."],
  [/^\s*(\{|---|[\w-]+:(\s|$))/, 'It looks like JSON or YAML. Write each option as name = "value".'],
  [
    /^\s*(export\s+)?BASALT_\w+=/,
    'It looks like a list of variables. Write BASALT_DATA_DIR=x as data-dir = "x".',
  ],
  [
    /^\s*[\w-]+[ \t]+[^=\s]/,
    'It looks like a redis.conf, which `basalt config from-redis FILE` converts. Otherwise write each option as name = "value".',
  ],
  [/=\s*"[^"]*\\/, "A backslash has a special meaning in double quotes. Use single ones: name = 'text'."],
  [/=\s*(?!(\d+|true|false)\s*(#|$))[^\s"'[{]/, 'Text and sizes need quotes: name = "text".'],
];

/** A sentence about the mistake in a line, if it is a usual one. It never repeats the line, which may have a password. */
export function mistakeIn(line: string): string | undefined {
  return MISTAKES.find(([form]) => form.test(line))?.[1];
}
