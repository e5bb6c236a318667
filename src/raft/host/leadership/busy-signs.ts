// For how long the signs of a busy node put off an election.
//
// A sign speaks for the whole node, which may have ceased to lead some group. If that node is busy again and again, the group's other
// members must not wait for it for ever. A node gives signs for five seconds in a row, and two such stops may lie between two heartbeats.
const MAX_SILENCE_MS = 11_000;

/** `heardMs` is the time of the leader's last heartbeat or pulse. */
export function mayAwaitBusyLeader(heardMs: number | undefined, nowMs: number): boolean {
  return heardMs !== undefined && nowMs - heardMs < MAX_SILENCE_MS;
}
