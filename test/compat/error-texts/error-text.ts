// One error that a server can answer: the request that provokes it, and its exact text. The lists beside this file
// contain every error of every command, by family. error-texts.test.ts sends them to Basalt and to redis-server.
import type { ByteString } from "../../../src/base/primitives/index";

export interface ErrorText {
  /**
   * A line of words. Words in double quotes are JSON strings, and ADMIN is the id of another client. Long requests are
   * given as words, and malformed ones as bytes.
   */
  readonly request: string | readonly ByteString[] | { readonly bytes: ByteString };
  readonly text: string;
  /** Lines that the connection sends before the request. */
  readonly before?: readonly string[];
  /** A parameter of CONFIG, with its value while the connection is opened and the request is made. */
  readonly setting?: readonly [name: string, value: string];
  /**
   * The id in differences.json that explains why redis-server answers something else. `redisText` is its error, if it
   * gives one.
   */
  readonly difference?: string;
  readonly redisText?: string;
}

/** Texts that occur in several lists. */
export const WRONG_TYPE = "WRONGTYPE Operation against a key holding the wrong kind of value";
export const SYNTAX = "ERR syntax error";
export const NOT_INTEGER = "ERR value is not an integer or out of range";
export const TIMEOUT_NOT_INTEGER = "ERR timeout is not an integer or out of range";

export function invalidExpireTime(command: string): string {
  return `ERR invalid expire time in '${command}' command`;
}

export function wrongWords(command: string): string {
  return `ERR wrong number of arguments for '${command}' command`;
}

/** Several requests with the same error. */
export function each(text: string, ...requests: readonly string[]): ErrorText[] {
  return requests.map((request) => ({ request, text }));
}

/**
 * Fills database 0: s, n, max and f are strings, h is a hash, l a list, t a set, z a sorted set, x a stream, p a sparse HyperLogLog, and dense
 * a dense one.
 */
export const POPULATION: readonly string[] = [
  "FLUSHALL",
  "SET s text",
  "SET n 10",
  "SET max 9223372036854775807",
  "SET f 1.5",
  "HSET h f v g w",
  "SADD t a b",
  "ZADD z 1 a 2 b",
  "RPUSH l a b",
  "XADD x 5-0 f v",
  "XGROUP CREATE x g 0",
  "XADD highest 7-18446744073709551615 f v",
  "XADD full 18446744073709551615-18446744073709551615 f v",
  "PFADD p a b c",
  "PFADD dense a",
  "PFDEBUG TODENSE dense",
  // A sketch that ends before the last register.
  String.raw`SET corrupt "HYLL\u0001\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0080\u0000"`,
];

export function wordsOf(line: string): ByteString[] {
  const words = line.match(/"(?:[^"\\]|\\.)*"|\S+/g) ?? [];
  return words.map((word) => (word.startsWith('"') ? String(JSON.parse(word)) : word));
}
