// Reads and writes the window for one leadership of group 1, so that only one keeper writes it at a time.
//
// Each write names its keeper, and succeeds only if the window is unchanged. A new keeper takes the window at once from one that lies in its own
// past. Any other may belong to a copy of the cluster that is running, so its window must first be quiet. If the window is lost, the keeper
// writes it again: from memory, from its copy, or else empty.
import { readWindow, restOf, writeWindow } from "../../../storage/archive-files/index";
import type {
  ArchiveFiles,
  ArchiveWindow,
  Incident,
  StoredWindow,
} from "../../../storage/archive-files/index";
import { BasaltError, timeInEra } from "../../../base/primitives/index";
import type { Needs } from "../cluster-scope";
import type { Tenure } from "../moves/tenure";
import { banOf, isSameDirectory } from "../recovery/bans";
import type { Bans } from "../recovery/bans";
import type { ArchiveRun } from "./archive-run";
import type { SwitchState } from "./switch-state";

export interface WindowHoldOptions extends Needs<"self" | "group" | "level" | "clock" | "storage"> {
  readonly bans: Pick<Bans, "all">;
  /** Ends the node. */
  readonly failed: (error: BasaltError) => void;
  readonly switchState: Pick<SwitchState, "hear" | "successorAfter">;
  /** The window was taken over or written again, so its files need a check. */
  readonly taken: (incident: Omit<Incident, "atMs"> | undefined) => void;
}

const QUIET_MS = 8000;
const PUT_BACK =
  "The archive was ahead of this cluster. Its data was put back from an older copy, or another copy of it has used the archive.";

export class WindowHold {
  /** As it is in the store. undefined until this keeper holds it. */
  window: ArchiveWindow | undefined;
  /** Another keeper writes the window. */
  hasRival = false;
  id = "";
  private version: string | undefined;
  private rival = { state: "", sinceMs: 0 };
  private takeovers = 0;
  private readonly past: { readonly term: number; readonly index: number };

  constructor(
    private readonly options: WindowHoldOptions,
    private readonly run: ArchiveRun,
    private readonly tenure: Tenure,
  ) {
    this.past = { term: tenure.evaluator.leadershipTerm, index: options.group.log.lastIndex() };
  }

  /** Resolves with the window if this keeper holds it. `write` can follow. */
  async read(files: ArchiveFiles): Promise<ArchiveWindow | undefined> {
    const stored = await readWindow(files);
    if (stored.window !== undefined) this.run.checkCluster(stored.window);
    const window = stored.problem === undefined ? stored.window! : await this.recovered(files, stored);
    this.tenure.check();
    if (this.isBannedBy(window)) return undefined;
    this.version = stored.version;
    await this.options.switchState.hear(window.successor, this.tenure);
    const { keeper } = window;
    const isOwn = keeper?.id === this.id;
    const isStranger =
      !isOwn && keeper !== undefined && (keeper.term > this.past.term || keeper.index > this.past.index);
    this.hasRival = isStranger && !this.isQuiet(JSON.stringify(keeper), restOf(window));
    this.window = isOwn ? window : undefined;
    if (this.hasRival || (isOwn && stored.problem === undefined)) return this.window;

    const { self } = this.options;
    this.id = `${self}-${this.past.term}-${this.tenure.evaluator.hlc.read().ms}-${++this.takeovers}`;
    const incident: Omit<Incident, "atMs"> | undefined = isStranger
      ? { cause: "history", text: PUT_BACK }
      : stored.problem && { cause: "lost", text: `${stored.problem.message} It is written again.` };
    this.options.taken(incident);
    await this.write(files, window);
    // The next read learns the version, also if the answer to the write was lost.
    return undefined;
  }

  /** Resolves with false if another keeper has written the window since `read`. */
  async write(files: ArchiveFiles, changed: ArchiveWindow, restMs?: number): Promise<boolean> {
    const { level, group, switchState } = this.options;
    const keeper = { id: this.id, term: this.past.term, index: group.status.appliedIndex, restMs };
    const successor = switchState.successorAfter(changed.successor);
    const known = changed.bans ?? [];
    const fresh = this.options.bans.all.filter((ban) => !known.some((each) => isSameDirectory(each, ban)));
    const bans = fresh.length === 0 ? changed.bans : [...known, ...fresh];
    const window = { ...changed, level: Math.max(changed.level, level.current), keeper, successor, bans };
    const isWritten = await writeWindow(files, window, this.version);
    this.tenure.check();
    if (isWritten) this.window = window;
    return isWritten;
  }

  /** A lost majority may return and reach no survivor. It would then take the archive, and the standbys, whenever the survivors pause. */
  private isBannedBy({ bans = [] }: ArchiveWindow): boolean {
    const { self, storage, failed } = this.options;
    const isBanned = bans.some((ban) =>
      isSameDirectory(ban, { node: self, incarnation: storage.incarnation }),
    );
    if (isBanned) failed(new BasaltError("NODE_REMOVED", banOf(self)));
    return isBanned;
  }

  private isQuiet(state: string, restMs: number): boolean {
    const nowMs = this.options.clock.monotonicMs();
    if (state !== this.rival.state) this.rival = { state, sinceMs: nowMs };
    return nowMs - this.rival.sinceMs >= QUIET_MS + restMs;
  }

  /** Rejects if the place may be another one than it was. */
  private async recovered(files: ArchiveFiles, stored: StoredWindow): Promise<ArchiveWindow> {
    const { cluster, startedMs } = this.run.setting;
    const { code, message } = stored.problem!;
    const isOwnPlace =
      stored.window !== undefined ||
      (stored.version === undefined
        ? await files.wasEmptiedSince(timeInEra(startedMs))
        : this.window !== undefined && code === "ARCHIVE_DAMAGED");
    const empty = { cluster, level: this.options.level.current, spans: [], removedShards: 0 };
    if (isOwnPlace) return this.window ?? stored.window ?? empty;
    if (code === "ARCHIVE_KEY") throw stored.problem!;
    throw new BasaltError(
      code,
      stored.version === undefined
        ? `${files.target} has no archive. Mount its folder. If the files are gone for good, run \`basalt archive start\` again.`
        : `${message} Delete it, and the cluster writes it again.`,
    );
  }
}
