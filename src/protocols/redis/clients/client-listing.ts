// The line that CLIENT LIST and CLIENT INFO show for a client, with Redis's field names.
//
// Where Basalt has no such figure, the field shows the closest one. `obl` counts reply bytes not yet handed to the
// socket, `omem` those that the kernel has not taken yet.
import type { Client } from "../path/client";
import { isUnixAddress } from "../sockets/socket-layer";
import { heldBytesOf } from "./held-bytes";

export type ClientType = "normal" | "master" | "replica" | "pubsub";

/** Approximate memory of a connection without its buffers. */
const CONNECTION_BYTES = 2048;

/** Undefined if there is no such type. */
export function clientTypeNamed(word: string): ClientType | undefined {
  switch (word.toLowerCase()) {
    case "normal":
      return "normal";
    case "slave":
    case "replica":
      return "replica";
    case "pubsub":
      return "pubsub";
    case "master":
      return "master";
    default:
      return undefined;
  }
}

export function typeOf(connection: Pick<Client, "isSubscribed">): ClientType {
  return connection.isSubscribed ? "pubsub" : "normal";
}

function flagsOf(connection: Client): string {
  const { transaction } = connection;
  const flags = [
    connection.isMonitor ? "O" : "",
    connection.tracking === undefined ? "" : "t",
    connection.tracking?.isRedirectBroken === true ? "R" : "",
    connection.tracking?.mode.broadcasts === true ? "B" : "",
    connection.isSubscribed ? "P" : "",
    transaction.isOpen ? "x" : "",
    connection.isBlocked ? "b" : "",
    transaction.watcher?.touched === true ? "d" : "",
    connection.isClosing ? "c" : "",
    isUnixAddress(connection.peer.remoteAddress) ? "U" : "",
    connection.acceptsStaleReads ? "r" : "",
    connection.noEvict ? "e" : "",
    connection.noTouch ? "T" : "",
  ].join("");
  return flags === "" ? "N" : flags;
}

function secondsSince(nowMs: number, thenMs: number): number {
  return Math.max(0, Math.floor((nowMs - thenMs) / 1000));
}

/** The client's line, without a line end. */
export function lineOf(connection: Client): string {
  const { server, peer, transaction, parser, replies, args } = connection;
  const { subscriptions } = server;
  const { clock } = server;
  let argumentBytes = 0;
  for (let i = 0; i < args.count; i++) argumentBytes += args.length(i);
  const writtenBytes = connection.reply.length;
  const socketBytes = peer.bufferedBytes;
  const queryBytes = parser.pendingBytes;
  const total = CONNECTION_BYTES + heldBytesOf(connection) + (connection.isBlocked ? 0 : argumentBytes);
  const fields: readonly (readonly [name: string, value: string | number])[] = [
    ["id", connection.id],
    ["addr", peer.remoteAddress],
    ["laddr", peer.localAddress],
    ["fd", peer.fileDescriptor],
    ["name", connection.name],
    ["age", secondsSince(clock.wallMs(), connection.createdAtMs)],
    ["idle", secondsSince(clock.monotonicMs(), connection.lastInteractionMs)],
    ["flags", flagsOf(connection)],
    ["db", connection.database],
    ["sub", subscriptions.countOf("channel", connection)],
    ["psub", subscriptions.countOf("pattern", connection)],
    ["ssub", subscriptions.countOf("shard", connection)],
    ["multi", transaction.isOpen ? transaction.queued.length : -1],
    ["watch", transaction.watcher?.keys.length ?? 0],
    ["qbuf", queryBytes],
    ["qbuf-free", 0],
    ["argv-mem", argumentBytes],
    ["multi-mem", transaction.queuedBytes],
    ["obl", writtenBytes],
    ["oll", socketBytes > 0 ? 1 : 0],
    ["omem", socketBytes],
    ["tot-mem", total],
    ["events", (connection.origin.isPaused === true ? "" : "r") + (replies.pendingBytes > 0 ? "w" : "")],
    ["cmd", connection.lastCommand ?? "NULL"],
    ["user", connection.user.name],
    ["redir", connection.tracking?.mode.redirect ?? -1],
    ["resp", connection.protocol],
    ["lib-name", connection.libraryName],
    ["lib-ver", connection.libraryVersion],
  ];
  return fields.map(([name, value]) => `${name}=${value}`).join(" ");
}
