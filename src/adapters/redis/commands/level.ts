// Refuses commands that would write rows which older nodes of the cluster cannot read.
import type { CommandContext } from "../table/context";

/**
 * Call this before a command has any effect, and only if it really needs rows of `level` (one of `Level`): a node that is alone
 * raises its level here, and cannot return to an older release afterwards. Replies with an error and returns true if the cluster
 * has not reached the level. `feature` begins a sentence, such as "A member of more than 64 KiB".
 */
export function refuseBelowLevel({ reply, server }: CommandContext, level: number, feature: string): boolean {
  if (server.level.use(level)) return false;
  reply.error(belowLevel(level, feature));
  return true;
}

/** The same error, for callers that reply by themselves. */
export function belowLevel(level: number, feature: string): string {
  return `ERR ${feature} needs cluster level ${level}. Upgrade all nodes, then run 'basalt upgrade finish'`;
}
