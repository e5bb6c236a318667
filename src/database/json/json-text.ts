// Values are handled as their canonical text, which README.md defines. These functions read and make such texts without checking them.
import type { ByteString } from "../../base/primitives/index";
import { corruptRow } from "../../storage/engine/index";

/** The canonical text of a value in UTF-8, or a `JsonSource`'s reference to it, which begins with the same byte. */
export type Json = ByteString;

export type JsonKind = "object" | "array" | "string" | "integer" | "number" | "boolean" | "null";

const QUOTE = 0x22;
const COMMA = 0x2c;
const BACKSLASH = 0x5c;
const OPENING_BRACE = 0x7b;
const CLOSING_BRACE = 0x7d;
/** A bracket differs from its brace only in this bit. */
const BRACE_BIT = 0x20;

const KINDS: Readonly<Record<string, JsonKind>> = {
  "{": "object",
  "[": "array",
  '"': "string",
  t: "boolean",
  f: "boolean",
  n: "null",
};

export function kindOfJson(value: Json): JsonKind {
  return KINDS[value[0]!] ?? (/[.e]/.test(value) ? "number" : "integer");
}

export function isContainer(value: Json): boolean {
  return (value.charCodeAt(0) | BRACE_BIT) === OPENING_BRACE;
}

export function isNumber(value: Json): boolean {
  return KINDS[value[0]!] === undefined;
}

/** Where the value that begins at `at` ends. If that is beyond `limit`, the result is some place beyond it. */
export function endOfValue(text: ByteString, at: number, limit = text.length): number {
  const first = text.charCodeAt(at);
  if (first === QUOTE) return endOfString(text, at, limit);
  if ((first | BRACE_BIT) !== OPENING_BRACE) {
    while (++at < text.length) {
      const byte = text.charCodeAt(at);
      if (byte === COMMA || (byte | BRACE_BIT) === CLOSING_BRACE) break;
    }
    return at;
  }
  for (let depth = 0; at <= limit;) {
    const byte = text.charCodeAt(at);
    at = byte === QUOTE ? endOfString(text, at, limit) : at + 1;
    if ((byte | BRACE_BIT) === OPENING_BRACE) depth++;
    else if ((byte | BRACE_BIT) === CLOSING_BRACE && --depth === 0) break;
  }
  return at;
}

function endOfString(text: ByteString, at: number, limit: number): number {
  const quote = text.indexOf('"', at + 1);
  if (quote < 0) throw corruptRow("a JSON string has no end");
  if (text.charCodeAt(quote - 1) !== BACKSLASH) return quote + 1;
  // A search for each of many escaped quotes would be slower.
  for (at++; at <= limit; at++) {
    const byte = text.charCodeAt(at);
    if (byte === QUOTE) break;
    if (byte === BACKSLASH) at++;
  }
  return at + 1;
}

/** The JSON string with these bytes. JavaScript escapes exactly the characters that canonical texts do. */
export function quoted(bytes: ByteString): Json {
  return JSON.stringify(bytes);
}

/** The bytes of a JSON string, in UTF-8. */
export function unquoted(text: ByteString): ByteString {
  return text.includes("\\") ? (JSON.parse(text) as ByteString) : text.slice(1, -1);
}

/** An integer is a bigint, so that all its 64 bits are kept. */
export function numberOfJson(text: ByteString): number | bigint {
  return kindOfJson(text) === "integer" ? BigInt(text) : Number(text);
}

/** Signed and unsigned integers of 64 bits. */
export function isJsonInteger(value: bigint): boolean {
  return value >= -(2n ** 63n) && value < 2n ** 64n;
}

/** The shortest text of a finite double. It has a point or an exponent, so it never looks like an integer. */
export function doubleText(value: number): Json {
  const size = Math.abs(value);
  if (size >= 1e16 || (size < 1e-5 && size > 0)) return value.toExponential().replace("+", "");
  if (Object.is(value, -0)) return "-0.0";
  return Number.isInteger(value) ? `${value}.0` : String(value);
}
