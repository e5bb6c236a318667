// An encoded request with gaps for the digits of keys and for values, and the size of its correct reply. Templates are
// built once. request-batch.ts copies them and fills the gaps.
//
// A key is `key:` and twelve decimal digits, as in redis-benchmark, so that both generators cause the same work. Keys
// of other types have other prefixes of the same length.
import { assert } from "../../../src/base/primitives/index";
import { encodeCommand } from "../../../src/formats/resp/index";

/** The key of a string, chosen by the key source. */
export const KEY = Symbol("key");
/** The key of a string whose slot is the same for all, chosen by the key source. */
export const KEY_IN_SLOT = Symbol("key in slot");
/** The key of a counter, chosen by the key source. */
export const COUNTER = Symbol("counter");
/** The key of a hash, chosen by the key source. */
export const HASH = Symbol("hash");
/** The key of a hash with 20 fields, chosen by the key source. */
export const HASH_OF_20 = Symbol("hash of 20");
/** The key of a hash with a few fields, chosen by the key source. */
export const SMALL_HASH = Symbol("small hash");
/** The key of a list, chosen by the key source. */
export const LIST = Symbol("list");
/** The key of a set, chosen by the key source. */
export const SET = Symbol("set");
/** The key of a sorted set, chosen by the key source. */
export const SORTED_SET = Symbol("sorted set");
/** The key of a sorted set with a few members, chosen by the key source. */
export const SMALL_SORTED_SET = Symbol("small sorted set");
/** The key of a visitor whose requests are counted, chosen by the key source. */
export const VISITOR = Symbol("visitor");
/** The key of a JSON document, chosen by the key source. */
export const DOCUMENT = Symbol("document");
/** The key of a JSON document with rows of its own, chosen by the key source. */
export const LARGE_DOCUMENT = Symbol("large document");
/** The key of a time series, chosen by the key source. */
export const SERIES = Symbol("time series");
/** A score of sixteen digits, chosen by the key source. */
export const SCORE = Symbol("score");
/** The name of an element that no earlier request has used, in this load or in another. */
export const NEW_ELEMENT = Symbol("new element");
/** A value of the load's size. */
export const VALUE = Symbol("value");

/** The texts for a gap: each is a prefix, and twelve digits follow. */
const PREFIXES = {
  [KEY]: "key:",
  [KEY_IN_SLOT]: "{s}:",
  [COUNTER]: "ctr:",
  [HASH]: "hsh:",
  [HASH_OF_20]: "h20:",
  [SMALL_HASH]: "hsm:",
  [LIST]: "lst:",
  [SET]: "set:",
  [SORTED_SET]: "zst:",
  [SMALL_SORTED_SET]: "zsm:",
  [VISITOR]: "vis:",
  [DOCUMENT]: "doc:",
  [LARGE_DOCUMENT]: "big:",
  [SERIES]: "tsr:",
  [SCORE]: "1000",
  [NEW_ELEMENT]: "new:",
} as const;

export type RequestPart = string | keyof typeof PREFIXES | typeof VALUE;

/**
 * The initial value of counters. Its replies keep the same number of digits for the next nine million million INCRs.
 */
export const COUNTER_START = "1000000000000";

/**
 * The correct reply. It fixes the size of the reply, so that a wrong reply cannot pass for a fast one. `values`: a
 * value for each key of the request. `counter`: an integer with the digits of a counter. `digit`: an integer of one
 * digit. A number: the size of the reply in bytes.
 */
export type ExpectedReply = "ok" | "value" | "values" | "counter" | "digit" | "any" | number;

export const KEY_DIGITS = 12;
const PREFIX_BYTES = 4;
/** The size of a key, a score and the name of a new element. */
export const KEY_BYTES = PREFIX_BYTES + KEY_DIGITS;

export interface RequestTemplate {
  readonly bytes: Buffer;
  /** Offsets of the digits of each key. */
  readonly keyDigitsAt: readonly number[];
  /** Offsets of the digits of each new element. */
  readonly newDigitsAt: readonly number[];
  /** Offsets of the values. */
  readonly valueAt: readonly number[];
  /** Size of a correct reply. Undefined if it varies. */
  readonly replyBytes: number | undefined;
}

export function requestTemplate(
  parts: readonly RequestPart[],
  reply: ExpectedReply,
  valueBytes: number,
): RequestTemplate {
  const bytes = encodeCommand(parts.map((part) => placeholder(part, valueBytes)));
  const keyDigitsAt: number[] = [];
  const newDigitsAt: number[] = [];
  const valueAt: number[] = [];
  let at = `*${parts.length}\r\n`.length;
  for (const part of parts) {
    const length = lengthOf(part, valueBytes);
    at += bulkHeadBytes(length);
    if (part === VALUE) valueAt.push(at);
    else if (part === NEW_ELEMENT) newDigitsAt.push(at + PREFIX_BYTES);
    else if (typeof part !== "string") keyDigitsAt.push(at + PREFIX_BYTES);
    at += length + 2;
  }
  assert(at === bytes.length, "a template's offsets follow its encoding");
  return {
    bytes,
    keyDigitsAt,
    newDigitsAt,
    valueAt,
    replyBytes: replyBytes(reply, keyDigitsAt.length, valueBytes),
  };
}

/** The key that `KEY` stands for when the key source chooses `number`. */
export function keyName(number: number): string {
  return PREFIXES[KEY] + String(number).padStart(KEY_DIGITS, "0");
}

function placeholder(part: RequestPart, valueBytes: number): string | Buffer {
  if (typeof part === "string") return part;
  return part === VALUE ? Buffer.alloc(valueBytes) : PREFIXES[part] + "0".repeat(KEY_DIGITS);
}

function lengthOf(part: RequestPart, valueBytes: number): number {
  if (typeof part === "string") return Buffer.byteLength(part, "latin1");
  return part === VALUE ? valueBytes : KEY_BYTES;
}

/** The size of an array of `count` bulk strings of the same length. */
export function arrayBytes(count: number, length: number): number {
  return `*${count}\r\n`.length + count * (bulkHeadBytes(length) + length + 2);
}

function bulkHeadBytes(length: number): number {
  return `$${length}\r\n`.length;
}

function replyBytes(reply: ExpectedReply, keys: number, valueBytes: number): number | undefined {
  if (typeof reply === "number") return reply;
  const bulk = bulkHeadBytes(valueBytes) + valueBytes + 2;
  switch (reply) {
    case "ok":
      return "+OK\r\n".length;
    case "value":
      return bulk;
    case "values":
      return arrayBytes(keys, valueBytes);
    case "counter":
      return `:${COUNTER_START}\r\n`.length;
    case "digit":
      return ":0\r\n".length;
    case "any":
      return undefined;
  }
}
