// Keys and values as text. Bytes and characters that would be invisible, or would reorder a line, are shown as escapes.
import type { Binary } from "../../../client/index";

const MOST_CHARACTERS = 20_000;
const HIDDEN = /(?![\n\t])[\p{Cc}\p{Bidi_Control}]/gu;
/** Visible characters are never escaped, so `\x41` means these four characters. */
export const ESCAPED_BYTE = /\\x([0189a-f][\da-f]|7f)/gi;
/** These commands end their lines with a carriage return. In a value, that character stays visible. */
const REPORTS = /^\s*(cluster\s+)?info\b/i;

export function isBinary(value: unknown): value is Binary {
  return (
    typeof (value as Partial<Binary> | null)?.base64 === "string" && Object.keys(value as object).length === 1
  );
}

export function shown(value: unknown, most = MOST_CHARACTERS): string {
  const text = isBinary(value)
    ? atob(value.base64)
    : typeof value === "string"
      ? value
      : (JSON.stringify(value) ?? "");
  const escaped = text.slice(0, most).replace(isBinary(value) ? /[^ -~]/g : HIDDEN, escapeOf);
  return text.length > most ? `${escaped}…` : escaped;
}

function escapeOf(character: string): string {
  const code = character.charCodeAt(0);
  return code > 0xff
    ? `\\u${code.toString(16).padStart(4, "0")}`
    : `\\x${code.toString(16).padStart(2, "0")}`;
}

/** The opposite of `shown` for escaped bytes, so that a name can be searched as it is displayed. */
export function unescaped(text: string): string | Binary {
  if (!text.match(ESCAPED_BYTE)) return text;
  const byteOf = (_: string, hex: string): string => String.fromCharCode(parseInt(hex, 16));
  return { base64: btoa(atob(base64Of(text)).replace(ESCAPED_BYTE, byteOf)) };
}

/** The beginning of a long text may end inside a character. That alone does not make it binary. */
export function withoutCutCharacter(value: unknown): unknown {
  if (!isBinary(value)) return value;
  const bytes = Uint8Array.from(atob(value.base64), (character) => character.charCodeAt(0));
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes, { stream: true });
  } catch {
    return value;
  }
}

/** The rows of a reply, numbered as redis-cli does. */
export function replyText(rows: readonly unknown[], mostRows: number, query = ""): string {
  if (rows.length === 0) return "(nothing)";
  if (REPORTS.test(query) && typeof rows[0] === "string") return shown(rows[0].replaceAll("\r\n", "\n"));
  if (rows.length === 1 && !Array.isArray(rows[0])) return shown(rows[0]);
  const lines = linesOf(rows.slice(0, mostRows));
  const isCut = rows.length > mostRows || lines.length > mostRows;
  return [...lines.slice(0, mostRows), ...(isCut ? ["… the rest is not shown"] : [])].join("\n");
}

function linesOf(value: unknown): string[] {
  if (!Array.isArray(value)) return [value === null ? "(nil)" : shown(value, 2000)];
  if (value.length === 0) return ["(empty)"];
  const width = `${value.length}) `.length;
  return value.flatMap((each, at) =>
    linesOf(each).map((line, row) => (row === 0 ? `${at + 1}) ` : "").padStart(width) + line),
  );
}

/** Whether a text field can hold the value, and give it back unchanged. */
export function isEditable(value: unknown): value is string {
  return typeof value === "string" && shown(value, Infinity) === value;
}

export function isNamed(name: unknown, text: string): boolean {
  return base64Of(name as string | Binary) === base64Of(unescaped(text));
}

export function base64Of(value: string | Binary): string {
  if (isBinary(value)) return value.base64;
  return btoa(Array.from(new TextEncoder().encode(value), (byte) => String.fromCharCode(byte)).join(""));
}
