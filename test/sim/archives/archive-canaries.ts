// Bugs that the simulator of archives must find. Each replaces one method for the length of a run.
import { ShardArchiver } from "../../../src/cluster/control/archive/shard-archiver";
import { Upkeep } from "../../../src/cluster/control/archive/upkeep";
import { replacing } from "../canary";
import type { MethodCanary } from "../canary";

function neverCompare(this: ShardArchiver, keeperId: string): Promise<void> {
  this["comparedFor"] = keeperId;
  return Promise.resolve();
}

export const ARCHIVE_CANARIES: readonly MethodCanary[] = [
  replacing(
    "a leader does not compare its log with the store's",
    ShardArchiver.prototype,
    "compare",
    neverCompare,
  ),
  replacing(
    "the keeper ignores the files that the store has lost",
    Upkeep.prototype,
    "publish",
    (): void => undefined,
  ),
];
