// The messages that tell a client that its copies are outdated.
import { bytesOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { Outdated } from "./tracked-client";

/** On this channel, clients with RESP2 get the messages of another connection. */
const CHANNEL = "__redis__:invalidate";

function bulk(text: ByteString): ByteString {
  return `$${text.length}\r\n${text}\r\n`;
}

/** `reader` is the protocol of the client that has read the keys, `receiver` that of the connection that gets the message. */
export function invalidation(keys: Outdated, reader: 2 | 3, receiver: 2 | 3): Buffer {
  const nothing = reader === 3 ? "_\r\n" : "$-1\r\n";
  const payload = keys === null ? nothing : `*${keys.length}\r\n${keys.map(bulk).join("")}`;
  const head = receiver === 3 ? `>2\r\n${bulk("invalidate")}` : `*3\r\n${bulk("message")}${bulk(CHANNEL)}`;
  return Buffer.from(bytesOf(head + payload));
}

/** Tells a client with RESP3 that the connection for its messages has ended. */
export function brokenRedirection(connection: number): Buffer {
  return Buffer.from(`>2\r\n${bulk("tracking-redir-broken")}:${connection}\r\n`, "latin1");
}
