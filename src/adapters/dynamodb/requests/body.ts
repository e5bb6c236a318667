// From the bytes of a request to JSON, and from a reply to its bytes.
import type { ByteString } from "../../../base/index";
import { TOO_DEEP, invalid, malformed, utf8Bytes } from "../store/index";
import type { DynamoError } from "../store/index";
import { isJson } from "./shapes";
import type { Json } from "./shapes";

export const MAX_REQUEST_BYTES = 16 * 1024 * 1024;
/** Each of an item's 32 levels takes two levels of JSON. */
const MAX_JSON_DEPTH = 100;
/** Shorter requests are parsed quickly, however deep they are. */
const SCANNED_FROM_BYTES = 16 * 1024;

/** Throws a DynamoError. */
export function parseBody(body: Buffer): Json {
  if (body.length >= SCANNED_FROM_BYTES && isTooDeep(body)) throw invalid(TOO_DEEP);
  let request: unknown;
  try {
    request = JSON.parse(body.toString());
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw malformed(`The request is not valid JSON: ${error.message}`);
  }
  if (!isJson(request)) throw malformed("The request must be a JSON object.");
  return request;
}

const [QUOTE, BACKSLASH, OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] = Buffer.from('"\\[]{}');

function isTooDeep(body: Buffer): boolean {
  let depth = 0;
  for (let at = 0; at < body.length; at++) {
    const byte = body[at];
    if (byte === QUOTE) {
      for (at++; at < body.length && body[at] !== QUOTE; at++) if (body[at] === BACKSLASH) at++;
    } else if (byte === CLOSE_LIST || byte === CLOSE_OBJECT) depth--;
    else if ((byte === OPEN_LIST || byte === OPEN_OBJECT) && ++depth > MAX_JSON_DEPTH) return true;
  }
  return false;
}

/** JSON that is encoded already, such as a stored item. It may be a field of a reply, but not lie deeper. */
export class EncodedJson {
  constructor(readonly bytes: ByteString) {}
}

/** Fields that are undefined are left out. */
export function encodeReply(reply: Json): ByteString {
  let fields = "";
  for (const name of Object.keys(reply)) {
    const value = reply[name];
    if (value === undefined) continue;
    const bytes = value instanceof EncodedJson ? value.bytes : utf8Bytes(JSON.stringify(value));
    fields += `${fields === "" ? "" : ","}"${name}":${bytes}`;
  }
  return `{${fields}}`;
}

const NAMESPACES: ReadonlyMap<string, string> = new Map([
  ["ValidationException", "com.amazon.coral.validate"],
  ["SerializationException", "com.amazon.coral.service"],
  ["UnknownOperationException", "com.amazon.coral.service"],
  ["AccessDeniedException", "com.amazon.coral.service"],
  ["IncompleteSignatureException", "com.amazon.coral.service"],
  ["InvalidSignatureException", "com.amazon.coral.service"],
  ["MissingAuthenticationTokenException", "com.amazon.coral.service"],
  ["UnrecognizedClientException", "com.amazon.coral.service"],
]);
/** SDKs with strict types look for `Message` in these errors. */
const CAPITALIZED = ["TransactionCanceledException", "IdempotentParameterMismatchException"];

export function encodeError({ type, message, fields }: DynamoError): ByteString {
  const namespace = NAMESPACES.get(type) ?? "com.amazonaws.dynamodb.v20120810";
  const field = CAPITALIZED.includes(type) ? "Message" : "message";
  return encodeReply({ __type: `${namespace}#${type}`, [field]: message, ...fields });
}
