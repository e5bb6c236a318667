// A replica id names one copy of a Raft group for its whole life. Raft knows its members by these ids.
//
// A node that loses its copy of a group and later gets another one must not be the same member again: it has forgotten its votes. So
// the id has a *generation*, and the node can be calculated from it without any table:
//
//   generation 0     the id of the node itself. All members of a group that is on every node have such ids
//   generation g     2^53 + 2 · (g · 2^32 + node)
//
// A node may have any id below 2^53. The even numbers above that are free, and a JavaScript number holds them exactly.
const FIRST_ID = 2 ** 53;
const NODES = 2 ** 32;

/** Nodes with higher ids can only have replicas of generation 0. */
export const MAX_PLACED_NODE = NODES - 1;
export const MAX_GENERATION = 2 ** 18 - 1;
export const MAX_REPLICA_ID = replicaIdOf(MAX_PLACED_NODE, MAX_GENERATION);

/** The limit for a decoder of an id whose lowest byte is given. An odd number above 2^53 would be rounded to another id. */
export function maxReplicaId(lowestByte: number): number {
  return (lowestByte & 1) === 0 ? MAX_REPLICA_ID : Number.MAX_SAFE_INTEGER;
}

/** Whether the number belongs to replicas of later generations, so that no node may have it. */
export function isReservedForReplicas(id: number): boolean {
  return id >= FIRST_ID;
}

export function replicaIdOf(node: number, generation: number): number {
  return generation === 0 ? node : FIRST_ID + 2 * (generation * NODES + node);
}

export function nodeOfReplica(id: number): number {
  return isReservedForReplicas(id) ? (id / 2) % NODES : id;
}

export function generationOfReplica(id: number): number {
  return isReservedForReplicas(id) ? Math.floor((id - FIRST_ID) / 2 / NODES) : 0;
}
