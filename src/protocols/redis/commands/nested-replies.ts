// Writes a reply from a value of the same shape. For replies that are short and have many parts.
import type { ByteString } from "../../../base/primitives/index";
import type { ReplyWriter } from "../../../formats/resp/index";

/**
 * A string is a bulk string, and a number an integer. An object is a map, without its undefined properties. A function writes
 * the kinds that have no such form.
 */
export type NestedReply =
  | ByteString
  | number
  | bigint
  | null
  | readonly NestedReply[]
  | { readonly [name: string]: NestedReply | undefined }
  | ((reply: ReplyWriter) => void);

export function writeReply(reply: ReplyWriter, value: NestedReply): void {
  if (value === null) reply.null();
  else if (typeof value === "string") reply.bulk(value);
  else if (typeof value === "function") value(reply);
  else if (typeof value !== "object") reply.integer(value);
  else if (isList(value)) {
    reply.array(value.length);
    for (const item of value) writeReply(reply, item);
  } else {
    let count = 0;
    for (const name in value) if (value[name] !== undefined) count++;
    reply.map(count);
    writeFields(reply, value);
  }
}

/** The names and values of a map whose head is written. */
export function writeFields(
  reply: ReplyWriter,
  fields: { readonly [name: string]: NestedReply | undefined },
): void {
  for (const name in fields) {
    const field = fields[name];
    if (field === undefined) continue;
    reply.bulk(name);
    writeReply(reply, field);
  }
}

function isList(value: NestedReply): value is readonly NestedReply[] {
  return Array.isArray(value);
}

/** A set in RESP3. */
export function setOf(items: readonly NestedReply[]): NestedReply {
  return (reply) => {
    reply.set(items.length);
    for (const item of items) writeReply(reply, item);
  };
}

/** A set of simple strings. */
export function wordSet(words: readonly string[]): NestedReply {
  return setOf(words.map((word) => (reply) => reply.simple(word)));
}

/** A map whose names are not known in advance, or are no texts. */
export function mapOf(pairs: readonly (readonly [NestedReply, NestedReply])[]): NestedReply {
  return (reply) => {
    reply.map(pairs.length);
    for (const pair of pairs) for (const item of pair) writeReply(reply, item);
  };
}

export function double(value: number): NestedReply {
  return (reply) => reply.double(value);
}
