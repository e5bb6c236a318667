// READONLY, READWRITE and ASKING: what a connection accepts from a node that does not lead.
import type { CommandContext, CommandSpec } from "../../table/context";

/**
 * READONLY: from now on, a node that does not lead answers this client's reads from the data that it has applied. The
 * answers may be old, and even older than an earlier answer if the client changes nodes. Writes and transactions still
 * run on the leader.
 */
function readonly({ connection, reply }: CommandContext): void {
  connection.acceptsStaleReads = true;
  reply.ok();
}

function readwrite({ connection, reply }: CommandContext): void {
  connection.acceptsStaleReads = false;
  reply.ok();
}

/** ASKING: permits the next command to use a slot that is being moved. No slot ever is. */
function asking({ reply }: CommandContext): void {
  reply.ok();
}

const OF_CONNECTION = {
  arity: 1,
  flags: ["loading", "stale", "fast"],
  keys: [0, 0, 0],
  categories: ["fast", "connection"],
  since: "3.0.0",
  group: "cluster",
} as const;

export const READ_MODE_COMMANDS: readonly CommandSpec[] = [
  { name: "readonly", ...OF_CONNECTION, function: { kind: "local", run: readonly } },
  { name: "readwrite", ...OF_CONNECTION, function: { kind: "local", run: readwrite } },
  { name: "asking", ...OF_CONNECTION, flags: ["fast"], function: { kind: "local", run: asking } },
];
