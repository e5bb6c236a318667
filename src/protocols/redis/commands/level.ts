// Refuses commands that would write rows which older nodes of the cluster cannot read.
import type { DataContext } from "../table/data-context";

/**
 * The error if `server.level.use(level)` has returned false. Call that before a command has any effect, and only if it really needs rows
 * of the level: a node that is alone raises its level there, and cannot return to an older release afterwards. `feature` begins a
 * sentence, such as "A member of more than 64 KiB".
 */
export function belowLevel(level: number, feature: string): string {
  return `ERR ${feature} needs cluster level ${level}. Upgrade all nodes, then run 'basalt upgrade finish'`;
}

/** Uses the level, or returns the error. */
export function levelRefusal({ server }: DataContext, level: number, feature: string): string | undefined {
  return server.level.use(level) ? undefined : belowLevel(level, feature);
}
