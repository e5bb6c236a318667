// The values of replies on the client side. An error reply is a value, too; the caller decides whether to throw it.
// `TypedReply` keeps the type byte, for tests that must distinguish "+OK" from "$2 OK".
import type { ByteString } from "../../base/primitives/index";

/** An error reply. Its `code` is the first word of the message, such as `WRONGTYPE`. A message like "CMS: …" has none, and counts as `ERR`. */
export class ReplyError {
  constructor(readonly message: ByteString) {}

  get code(): ByteString {
    const space = this.message.indexOf(" ");
    const word = space < 0 ? this.message : this.message.slice(0, space);
    return word.endsWith(":") ? "ERR" : word;
  }
}

/** Out-of-band data of RESP3. */
export class PushReply {
  constructor(readonly items: readonly Reply[]) {}
}

/** A reply with its type byte. Maps are flat arrays [key, value, key, value, …] in the order of arrival. */
export class TypedReply {
  constructor(
    readonly type: string,
    readonly value: Reply,
  ) {}
}

export type Reply =
  | ByteString
  | Buffer
  | number
  | bigint
  | boolean
  | null
  | ReplyError
  | PushReply
  | TypedReply
  | Reply[]
  | Map<Reply, Reply>
  | Set<Reply>;
