// From the bytes of a request to JSON, and from a reply to its bytes.
import { JsonLimitError, JsonReader } from "../../../base/primitives/index";
import type { ByteString, JsonLimits } from "../../../base/primitives/index";
import { TOO_DEEP, invalid, malformed, utf8Bytes } from "../store/index";
import type { DynamoError } from "../store/index";
import { isJson } from "./shapes";
import type { Json } from "./shapes";

export const MAX_REQUEST_BYTES = 16 * 1024 * 1024;
/**
 * No valid request exceeds these. Each of an item's 32 levels takes two levels of JSON. An element of a list counts at least one of an
 * item's 409,600 bytes, and nearly every name counts three. In the request an attribute is two values, and takes at least nine bytes.
 */
const LIMITS: JsonLimits = { depth: 100, elements: 410_000, names: 140_000, values: 4_000_000 };
const BEYOND_LIMIT: Readonly<Record<keyof JsonLimits, string>> = {
  depth: TOO_DEEP,
  elements: `A list of the request has more than ${LIMITS.elements} elements.`,
  names: `A map of the request has more than ${LIMITS.names} names.`,
  values: `The request has more than ${LIMITS.values} JSON values.`,
};
/** Shorter requests are parsed quickly, however deep or wide they are. */
const IN_STEPS_FROM_BYTES = 16 * 1024;

/** Parses a short request. Returns the reader of a long one, for `nextStep`. Throws a DynamoError. */
export function parseBody(body: Buffer): Json | JsonReader {
  if (body.length >= IN_STEPS_FROM_BYTES) return new JsonReader(body, LIMITS);
  try {
    return requestOf(JSON.parse(body.toString()));
  } catch (error) {
    throw refusalOf(error);
  }
}

/** Returns the request after the last step. Throws a DynamoError. */
export function nextStep(reader: JsonReader): Json | undefined {
  try {
    return reader.step() ? requestOf(reader.value) : undefined;
  } catch (error) {
    throw refusalOf(error);
  }
}

function requestOf(value: unknown): Json {
  if (!isJson(value)) throw malformed("The request must be a JSON object.");
  return value;
}

function refusalOf(error: unknown): unknown {
  if (error instanceof JsonLimitError) return invalid(BEYOND_LIMIT[error.limit]);
  return error instanceof SyntaxError ? malformed(`The request is not valid JSON: ${error.message}`) : error;
}

/** JSON that is encoded already, such as a stored item. It may be a field of a reply, but not lie deeper. */
export class EncodedJson {
  constructor(readonly bytes: ByteString) {}
}

export function encodedObject(fields: readonly (readonly [name: string, value: EncodedJson])[]): EncodedJson {
  return new EncodedJson(
    `{${fields.map(([name, { bytes }]) => `${utf8Bytes(JSON.stringify(name))}:${bytes}`).join(",")}}`,
  );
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
