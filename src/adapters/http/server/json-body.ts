// Reads a request's body as JSON, whatever its Content-Type says, so that a plain `curl -d` works.
import { isUtf8 } from "node:buffer";
import { errorText } from "../../../base/index";
import { badRequest } from "./http-error";

/** DynamoDB's 32 levels need two levels of JSON each. */
export const MAX_DEPTH = 80;

const [QUOTE, BACKSLASH, OPENING_BRACE, CLOSING_BRACE] = [0x22, 0x5c, 0x7b, 0x7d];
/** A bracket differs from its brace only in this bit. */
const BRACE_BIT = 0x20;

/** undefined for an empty body. Throws a 400. */
export function parseBody(bytes: Buffer): unknown {
  if (bytes.length === 0) return undefined;
  const text = bytes.toString();
  if (text.includes("\ufffd") && !isUtf8(bytes)) throw badRequest("The body is not UTF-8.");
  if (bytes.length > 2 * MAX_DEPTH && isTooDeep(bytes))
    throw badRequest(`The body is nested more than ${MAX_DEPTH} levels deep.`);
  try {
    return JSON.parse(text);
  } catch (error) {
    // V8 quotes the body, which may hold a password.
    const [place = ""] = / at position \d+/.exec(errorText(error)) ?? [];
    throw badRequest(`The body is not valid JSON${place}.`);
  }
}

function isTooDeep(bytes: Buffer): boolean {
  let depth = 0;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at]!;
    if (byte === QUOTE) {
      for (at++; at < bytes.length && bytes[at] !== QUOTE; at++) if (bytes[at] === BACKSLASH) at++;
    } else if ((byte | BRACE_BIT) === CLOSING_BRACE) depth--;
    else if ((byte | BRACE_BIT) === OPENING_BRACE && ++depth > MAX_DEPTH) return true;
  }
  return false;
}
