// Redis commands in JSON: from a query and its params to words, and from a reply to rows.
//
//   "HSET $1 name $2", ["user:1", "Ada"]   and   "HSET", ["user:1", "name", "Ada"]   →   HSET user:1 name Ada
//
// The query is split as redis-cli splits a line. A param is one word, and is never parsed. A "$1" in quotes is plain text.
import { bytesOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { Arguments, ReplyError, TypedReply, splitInline } from "../../../formats/resp/index";
import type { Reply } from "../../../formats/resp/index";
import { badRequest, tooLarge } from "../server/index";
import type { Words } from "./backend";
import { bytesOfBase64, bytesOfText, isBinary, jsonOfBytes, textOfNumber } from "./bytes";
import type { Encoding } from "./bytes";
import type { Query } from "./calls";

/** `SELECT 1` and `EXISTS key` are Redis's. */
const PARTIQL = /^\s*(?:(?:insert|update|delete)\b|select\b(?!\s*(?:\$?\d+\s*)?$)|exists\s*\(\s*select\b)/i;
/** Printable ASCII without quotes. Such a query needs no more than a split at its spaces. */
const SIMPLE = /^[ !#-&(-~]*$/;
const PLACEHOLDER = /^\$\d+$/;
/** A short query could name one large param thousands of times. */
const MAX_GROWTH = 8;
const MAX_WORDS = 1_000_000;
const SMALL_BYTES = 4096;
const NONE: ReadonlySet<number> = new Set();

export function isStatement(query: string): boolean {
  return PARTIQL.test(query);
}

/** `place` is the path of the query's object in the body, for errors. Throws a 400. */
export function wordsOf({ query, params = [] }: Query, encoding: Encoding, place = ""): Words {
  if (query.length > MAX_WORDS && hasTooManySpaces(query))
    throw tooLarge(`\`${place}query\` has more than ${MAX_WORDS} spaces. Send long texts as params.`);
  const [words, quoted] = SIMPLE.test(query) ? [query.split(" ").filter(Boolean), NONE] : split(query, place);
  if (words.length === 0) throw badRequest(`\`${place}query\` has no command.`);
  const values = params.map((param, at) => wordOfParam(param, encoding, `${place}params.${at}`));
  const isNamed: boolean[] = [];
  const given = values.reduce((sum, { length }) => sum + length, query.length);
  let bytes = 0;
  for (let at = 0; at < words.length; at++) {
    const word = words[at]!;
    if (!word.startsWith("$") || !PLACEHOLDER.test(word) || quoted.has(at)) continue;
    const index = Number(word.slice(1)) - 1;
    const value = values[index];
    if (value === undefined)
      throw badRequest(
        `\`${place}query\` names ${word.slice(0, 20)}, but there is no such param. In quotes, it is plain text.`,
      );
    bytes += value.length;
    if (bytes > MAX_GROWTH * given + SMALL_BYTES)
      throw tooLarge(`\`${place}query\` repeats its params too often.`);
    words[at] = value;
    isNamed[index] = true;
  }
  for (let at = 0; at < values.length; at++) if (isNamed[at] !== true) words.push(values[at]!);
  return words;
}

function hasTooManySpaces(query: string): boolean {
  let spaces = 0;
  for (let at = 0; at < query.length; at++) if (query.charCodeAt(at) <= 0x20) spaces++;
  return spaces > MAX_WORDS;
}

function split(query: string, place: string): [ByteString[], ReadonlySet<number>] {
  const line = bytesOf(bytesOfText(query, "utf8", `${place}query`));
  const [args, quoted] = [new Arguments(), new Set<number>()];
  if (!splitInline(line, 0, line.length, args, quoted))
    throw badRequest(`\`${place}query\` has unbalanced quotes. Send such text as a param.`);
  return [Array.from({ length: args.count }, (_, at) => args.string(at)), quoted];
}

function wordOfParam(param: unknown, encoding: Encoding, place: string): ByteString {
  if (typeof param === "string") return bytesOfText(param, encoding, place);
  if (typeof param === "number") return textOfNumber(param, place, "Send it as a string.");
  if (isBinary(param)) return bytesOfBase64(param.base64, place);
  throw badRequest(`\`${place}\` of a Redis command must be a string, a number or { "base64": … }.`);
}

export function rowsOf(reply: Reply, encoding: Encoding): readonly unknown[] {
  if (reply === null) return [];
  return Array.isArray(reply) ? reply.map((each) => valueOf(each, encoding)) : [valueOf(reply, encoding)];
}

function valueOf(reply: Reply, encoding: Encoding): unknown {
  if (typeof reply === "string") return jsonOfBytes(reply, encoding);
  // A status, such as OK, is no data.
  if (reply instanceof TypedReply) return valueOf(reply.value, "utf8");
  if (typeof reply === "bigint") return String(reply);
  if (Array.isArray(reply)) return reply.map((each) => valueOf(each, encoding));
  return reply instanceof ReplyError ? { error: jsonOfBytes(reply.message, "utf8") } : reply;
}
