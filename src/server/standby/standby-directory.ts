// Builds the first state of a standby: a restore that notes where each group's log goes on.
import type { ArchiveFiles, ArchiveWindow } from "../../storage/archive-files/index";
import { restoreDirectory, writeStandbyRole } from "../../cluster/control/index";
import type { Storage } from "../../storage/engine/index";
import { firstGoal } from "./goals";
import { OPEN_BATCH_MS } from "./standby-groups";
import { POSITION } from "./standby-rows";

export interface StandbyBuild {
  readonly files: ArchiveFiles;
  readonly window: ArchiveWindow;
  /** Of a new directory. */
  readonly storage: Storage;
  /** The latest time that the standby may show. */
  readonly limitMs: number;
  /** Hears of each piece that is read. It may throw to end the build. */
  readonly read: (bytes: number) => void;
}

/** Resolves with the moment. The window must have one. Rejects with a BasaltError if the store fails. */
export async function buildStandby({ limitMs, ...build }: StandbyBuild): Promise<number> {
  const { storage, window } = build;
  const { span, ms } = firstGoal(window, limitMs);
  await restoreDirectory({
    ...build,
    span,
    moment: { ms, counter: 0xffff },
    isScratch: false,
    standbyRow: (group, point) => [
      POSITION.key,
      POSITION.encode({
        history: span.shards[group]!.history ?? 0,
        ...point,
        momentMs: ms,
        closedMs: ms - OPEN_BATCH_MS,
      }),
    ],
  });
  writeStandbyRole(storage, { phase: "following", momentMs: 0, cluster: window.cluster });
  return ms;
}
