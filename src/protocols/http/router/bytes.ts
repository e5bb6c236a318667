// Bytes in JSON. They are text if they are UTF-8, and otherwise `{ "base64": … }`. So nothing is replaced, and a reply never fails
// after its command has taken effect. With the encoding base64, all of them are plain base64.
import { isUtf8 } from "node:buffer";
import type { ByteString } from "../../../base/primitives/index";
import { badRequest } from "../server/index";

export type Encoding = "utf8" | "base64" | undefined;
export interface Binary {
  readonly base64: string;
}

const NOT_ASCII = /[\x80-\uffff]/;
/** In Unicode mode, this matches only halves without their partner. */
const LONE_SURROGATE = /\p{Surrogate}/u;

/** `place` names the text in an error. Throws a 400. */
export function bytesOfText(text: string, encoding: Encoding, place: string): ByteString {
  if (encoding === "base64") return bytesOfBase64(text, place);
  if (!NOT_ASCII.test(text)) return text;
  if (LONE_SURROGATE.test(text))
    throw badRequest(
      `\`${place}\` has half of a surrogate pair, which UTF-8 cannot hold. Send binary data as base64.`,
    );
  return Buffer.from(text).toString("latin1");
}

/** Throws a 400. */
export function bytesOfBase64(text: string, place: string): ByteString {
  const bytes = Buffer.from(text, "base64");
  // Node's decoder skips what it does not understand.
  if (bytes.toString("base64") !== text) throw badRequest(`\`${place}\` is not base64 with padding.`);
  return bytes.toString("latin1");
}

/** Throws a 400. */
export function bytesOfJson(json: string | Binary, place: string): ByteString {
  return typeof json === "string" ? bytesOfText(json, "utf8", place) : bytesOfBase64(json.base64, place);
}

export function isBinary(value: unknown): value is Binary {
  if (typeof value !== "object" || value === null || !("base64" in value)) return false;
  return typeof value.base64 === "string" && Object.keys(value).length === 1;
}

export function jsonOfBytes(given: ByteString, encoding: Encoding): string | Binary {
  if (encoding !== "base64" && !NOT_ASCII.test(given)) return given;
  const bytes = Buffer.from(given, "latin1");
  if (encoding === "base64") return bytes.toString("base64");
  const text = bytes.toString();
  return text.includes("\ufffd") && !isUtf8(bytes) ? { base64: bytes.toString("base64") } : text;
}

/** JSON.parse has rounded a larger integer already. Throws a 400. */
export function textOfNumber(value: number, place: string, advice: string): string {
  if (Math.abs(value) <= Number.MAX_SAFE_INTEGER) return String(value);
  throw badRequest(`\`${place}\` is too large for a JSON number to be exact. ${advice}`);
}
