// READONLY, READWRITE and ASKING: what a connection accepts from a node that does not lead.
import type { ClusterContext } from "./cluster-context";

/**
 * READONLY: from now on, a node that does not lead answers this client's reads from the data that it has applied. The
 * answers may be old, and even older than an earlier answer if the client changes nodes. Writes and transactions still
 * run on the leader.
 */
export function readonly({ connection, reply }: ClusterContext): void {
  connection.acceptsStaleReads = true;
  reply.ok();
}

export function readwrite({ connection, reply }: ClusterContext): void {
  connection.acceptsStaleReads = false;
  reply.ok();
}

/** ASKING: permits the next command to use a slot that is being moved. No slot ever is. */
export function asking({ reply }: ClusterContext): void {
  reply.ok();
}
