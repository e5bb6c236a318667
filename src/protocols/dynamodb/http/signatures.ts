// AWS's Signature Version 4. The client derives a key from its secret and the scope (day, region, service), and signs with it:
//
//   canonical request = method, path, query, the signed headers, their names, SHA-256 of the body
//   signature         = HMAC(key, algorithm, time, scope, SHA-256 of the canonical request)
import { createHash, createHmac, timingSafeEqual } from "node:crypto";
import { DynamoError } from "../store/index";

export interface RequestHead {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
  /** By their names in lower case. */
  readonly headersDistinct: Readonly<Record<string, readonly string[] | undefined>>;
}

/** The signature in a request's headers. Only the body and the secret can prove it. */
export interface Signature {
  readonly keyId: string;
  /** day/region/service/aws4_request */
  readonly scope: string;
  readonly time: string;
  /** Without the hash of the body. */
  readonly canonicalHead: string;
  readonly digest: Buffer;
}

const ALGORITHM = "AWS4-HMAC-SHA256";
const CREDENTIAL =
  /[ ,]Credential=([^/, ]{1,128})\/((\d{8})\/[^/, ]{0,64}\/([^/, ]{1,64})\/aws4_request)(?:[ ,]|$)/;
const REGION = /\/([\w-]{1,64})\/dynamodb\/aws4_request/;
const SIGNED_HEADERS = /[ ,]SignedHeaders=([a-z0-9;_.-]+)(?:[ ,]|$)/;
const SIGNATURE = /[ ,]Signature=([0-9a-f]{64})(?:[ ,]|$)/;
const TIME = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/;
const MAX_SKEW_MS = 15 * 60_000;
/** Otherwise a recorded request could be sent to another cluster, or as another action. */
const ALWAYS_SIGNED = ["host", "x-amz-target"];

function incomplete(message: string): DynamoError {
  return new DynamoError("IncompleteSignatureException", message);
}

export function invalidSignature(message: string): DynamoError {
  return new DynamoError("InvalidSignatureException", message);
}

/** The region for which the client has signed, whether or not the signature is checked. */
export function regionOf(authorization: string | undefined): string | undefined {
  return authorization === undefined ? undefined : REGION.exec(authorization)?.[1];
}

/** Checks all that needs neither the body nor the secret. */
export function signatureOf(head: RequestHead, nowMs: number): Signature | DynamoError {
  // The client chooses the names, so one may be `constructor`.
  const header = (name: string): string =>
    Object.hasOwn(head.headersDistinct, name) ? (head.headersDistinct[name] ?? []).join(",") : "";
  const authorization = header("authorization");
  if (authorization === "")
    return new DynamoError("MissingAuthenticationTokenException", "Request is missing Authentication Token");
  const [, keyId, scope = "", day = "", service] = CREDENTIAL.exec(authorization) ?? [];
  const signedHeaders = SIGNED_HEADERS.exec(authorization)?.[1];
  const digest = SIGNATURE.exec(authorization)?.[1];
  if (!authorization.startsWith(`${ALGORITHM} `) || !keyId || !signedHeaders || !digest)
    return incomplete(
      `Authorization header requires ${ALGORITHM} with 'Credential', 'SignedHeaders' and 'Signature' parameters.`,
    );
  const names = signedHeaders.split(";");
  if (!names.every((name, at) => at === 0 || names[at - 1]! < name))
    return incomplete("'SignedHeaders' must be sorted, and name each header once.");
  const unsigned = ALWAYS_SIGNED.find((name) => !names.includes(name));
  if (unsigned !== undefined)
    return incomplete(`'${unsigned}' must be a 'SignedHeader' in the AWS Authorization.`);
  const time = header("x-amz-date") || timeText(Date.parse(header("date")));
  const timeMs = TIME.test(time) ? Date.parse(time.replace(TIME, "$1-$2-$3T$4:$5:$6Z")) : NaN;
  if (Number.isNaN(timeMs))
    return incomplete("Authorization header requires existence of either a 'X-Amz-Date' or a 'Date' header.");
  if (service !== "dynamodb")
    return invalidSignature("Credential should be scoped to correct service: 'dynamodb'.");
  if (!time.startsWith(day))
    return invalidSignature("Date in Credential scope does not match the date of the request.");
  // SDKs know these two messages. They correct their clock by the reply's date, and try again.
  if (timeMs < nowMs - MAX_SKEW_MS)
    return invalidSignature(
      `Signature expired: ${time} is now earlier than ${timeText(nowMs - MAX_SKEW_MS)} (${timeText(nowMs)} - 15 min.)`,
    );
  if (timeMs > nowMs + MAX_SKEW_MS)
    return invalidSignature(
      `Signature not yet current: ${time} is still later than ${timeText(nowMs + MAX_SKEW_MS)} (${timeText(nowMs)} + 15 min.)`,
    );
  const lines = names.map((name) => `${name}:${header(name).replace(/[ \t]+/g, " ")}\n`).join("");
  const canonicalHead = [head.method, canonicalUrl(head.url ?? "/"), lines, signedHeaders].join("\n");
  return { keyId, scope, time, canonicalHead, digest: Buffer.from(digest, "hex") };
}

/** Empty for an invalid time. */
function timeText(ms: number): string {
  return Number.isNaN(ms) ? "" : new Date(ms).toISOString().replace(/[-:]|\.\d+/g, "");
}

function escaped(text: string): string {
  return text.replace(
    /[^\w.~-]/g,
    (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, "0")}`,
  );
}

/** The path is escaped a second time. The parameters of the query are sorted. */
function canonicalUrl(url: string): string {
  if (url === "/") return "/\n";
  const [path = "", ...query] = url.split("?");
  const unescaped = (text: string): string =>
    text.replace(/%([0-9a-f]{2})/gi, (_, hex: string) => String.fromCharCode(parseInt(hex, 16)));
  const parameters = query
    .join("?")
    .split("&")
    .filter((parameter) => parameter !== "")
    .map((parameter) => {
      const [name = "", ...value] = parameter.split("=");
      return `${escaped(unescaped(name))}\0${escaped(unescaped(value.join("=")))}`;
    });
  return `${path.split(/\/+/).map(escaped).join("/")}\n${parameters.sort().join("&").replaceAll("\0", "=")}`;
}

function hmac(key: Buffer, text: string): Buffer {
  return createHmac("sha256", key).update(text).digest();
}

export function signingKeyOf(secret: string, scope: string): Buffer {
  return scope.split("/").reduce<Buffer>((key, part) => hmac(key, part), Buffer.from(`AWS4${secret}`));
}

export function isAuthentic(signature: Signature, signingKey: Buffer, body: Buffer): boolean {
  const { time, scope, canonicalHead, digest } = signature;
  // Node has decoded the headers as Latin-1.
  const canonical = Buffer.from(`${canonicalHead}\n${sha256Of(body)}`, "latin1");
  return timingSafeEqual(hmac(signingKey, [ALGORITHM, time, scope, sha256Of(canonical)].join("\n")), digest);
}

function sha256Of(bytes: Buffer): string {
  return createHash("sha256").update(bytes).digest("hex");
}
