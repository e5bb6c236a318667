// The approximate memory that one client makes its node keep, besides that of an idle connection.
import type { Client } from "../path/client";

/** A wait has its keys as bytes, as strings, and with their database. */
const WAIT_COPIES = 3;
/** A wait in several groups also keeps the transaction that has read its keys. */
const SPANNING_WAIT_COPIES = 5;
const WAITED_KEY_BYTES = 200;

export function heldBytesOf(client: Client): number {
  const { parser, replies, transaction } = client;
  let bytes = parser.pendingBytes + replies.pendingBytes + transaction.queuedBytes + transaction.watchedBytes;
  bytes +=
    client.pausedReadBytes + client.name.length + client.libraryName.length + client.libraryVersion.length;
  if (client.isSubscribed) bytes += client.server.subscriptions.bytesOf(client);
  if (client.tracking !== undefined) bytes += client.tracking.prefixesBytes;
  // Any other command ends by itself, and an eviction would not free it sooner.
  return client.isBlocked ? bytes + waitBytesOf(client) : bytes;
}

function waitBytesOf({ args, spansGroups }: Client): number {
  if (args.count === 0) return 0;
  const copies = spansGroups ? SPANNING_WAIT_COPIES : WAIT_COPIES;
  return copies * (args.end(args.count - 1) - args.start(0)) + WAITED_KEY_BYTES * args.count;
}

/** The part of that which is one command, or one reply with the few before it. Messages of other clients have no such bound. */
export function singleBytesOf(client: Client): number {
  const { isMonitor, isSubscribed, parser, pausedReadBytes, replies } = client;
  const commandBytes = client.isBlocked ? waitBytesOf(client) : parser.incompleteBytes;
  return Math.max(commandBytes, isSubscribed || isMonitor ? 0 : replies.pendingBytes + pausedReadBytes);
}
