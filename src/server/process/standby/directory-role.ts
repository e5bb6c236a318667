// Keeps the directories of standbys and of primaries apart.
import { readStandbyRole } from "../../../cluster/control/index";
import { badOption } from "../../../base/config/index";
import type { ServerConfig } from "../../../base/config/index";
import { StandbyState } from "../../../database/kv/index";
import type { Storage } from "../../../storage/engine/index";

/**
 * undefined if the node runs as a primary. Throws a BasaltError if the command does not fit the directory. A promoted one fits both, because a
 * supervisor starts it again with the command that it knows.
 */
export function standbyStateOf(
  storage: Storage,
  { dataDir }: ServerConfig,
  mayFollow: boolean,
): StandbyState | undefined {
  const phase = readStandbyRole(storage)?.phase;
  if (phase === undefined && mayFollow)
    throw badOption(
      `${dataDir} has the data of a primary. A standby needs an empty directory: choose one with --data-dir.`,
    );
  if (phase === undefined || phase === "promoted") return undefined;
  if (mayFollow) return new StandbyState();
  throw badOption(
    `${dataDir} has the data of a standby. Start it with \`basalt standby FROM\`. To make it a primary, then run: basalt standby promote`,
  );
}
