// Each core of a server is a node. The first has the server's own id, and the ids of the others follow from it:
//
//   core 1 of node 7              7
//   core 2 of node 7     1000007002
//
// So every node knows which others share a machine, before it has heard from them. The ids are below 2^30, where V8 is fastest.
const FIRST_ID = 1_000_000_000;
const IDS_PER_MACHINE = 1000;

export const MAX_CORES = 64;
/** A server with a higher id has only one core. */
export const MAX_NODE_WITH_CORES = 9999;

/** Cores are counted from 1. */
export function nodeOfCore(machine: number, core: number): number {
  return core === 1 ? machine : FIRST_ID + machine * IDS_PER_MACHINE + core;
}

/** The id of the first core of the node's server. */
export function machineOf(node: number): number {
  const machine = Math.floor((node - FIRST_ID) / IDS_PER_MACHINE);
  const core = node % IDS_PER_MACHINE;
  return machine >= 1 && machine <= MAX_NODE_WITH_CORES && core >= 2 && core <= MAX_CORES ? machine : node;
}

export function coreOf(node: number): number {
  return machineOf(node) === node ? 1 : node % IDS_PER_MACHINE;
}

export function machineCount(nodes: readonly number[]): number {
  return new Set(nodes.map(machineOf)).size;
}

/** Whether one of `others`, except the node itself, is on the node's machine. */
export function sharesMachine(node: number, others: readonly number[]): boolean {
  return others.some((other) => other !== node && machineOf(other) === machineOf(node));
}
