// A standby takes a silent window for a lost primary. So after `archive stop`, the leader of group 1 marks the window, and tries until the store
// has taken the mark. If a standby has been promoted meanwhile, the cluster learns that here.
import { existingWindow, writeWindow } from "../../../storage/archive-files/index";
import type { OpenArchive } from "../../../storage/archive-files/index";
import { BasaltError } from "../../../base/primitives/index";
import type { Needs } from "../cluster-scope";
import { eventually } from "../membership/membership-change";
import { Tenure } from "../moves/tenure";
import { SETTING_ROW, UNMARKED_ROW } from "./archive-rows";
import type { ArchiveSetting } from "./archive-rows";
import type { SwitchState } from "./switch-state";

export interface StoppedArchiveOptions extends Needs<"evaluator" | "scheduler" | "storage" | "logger"> {
  readonly clusterId: () => string;
  readonly openArchive: OpenArchive;
}

const RETRY_MS = 10_000;
/** For a window that no keeper has taken yet. */
const NO_KEEPER = { id: "none", term: 0, index: 0 };

export class StoppedArchive {
  /** Why the last try has failed. Empty if none has. */
  problem = "";
  private work: { readonly startedMs: number; readonly tenure: Tenure } | undefined;
  private directStop: Tenure | undefined;

  constructor(
    private readonly options: StoppedArchiveOptions,
    private readonly switchState: SwitchState,
  ) {}

  /** The setting of the archive that lacks its mark. */
  get unmarked(): ArchiveSetting | undefined {
    const { storage } = this.options;
    const setting = UNMARKED_ROW.read(storage);
    // A stop writes this row before it deletes the setting.
    return setting?.startedMs === SETTING_ROW.read(storage)?.startedMs ? undefined : setting;
  }

  /** A keeper would remove the mark that `markAndStop` writes. */
  get forbidsKeeper(): boolean {
    return this.directStop?.isOver === false;
  }

  /**
   * Stops an archive while an earlier one occupies the row. Nothing would remember this one, so its mark comes first.
   * End the keeper before the call. Resolves with undefined if the leadership is lost.
   */
  markAndStop(setting: ArchiveSetting, limitMs: number): Promise<"stopped" | "unmarked" | undefined> {
    const { evaluator, scheduler } = this.options;
    const tenure = new Tenure(evaluator, scheduler);
    this.directStop = tenure;
    let state = "marking" as "marking" | "marked" | "failed";
    const mark = async (): Promise<void> => {
      try {
        while (state === "marking") if (await this.mark(setting, tenure)) state = "marked";
      } catch (error) {
        if (!(error instanceof BasaltError)) throw error;
        state = "failed";
      }
    };
    const stop = async (): Promise<"stopped" | "unmarked"> => {
      await eventually(scheduler, limitMs, () => state !== "marking" || tenure.isOver);
      tenure.check();
      if (state !== "marked") return "unmarked";
      await tenure.evaluate((session) => session.delete(SETTING_ROW.key));
      return tenure.viewing(() => Promise.resolve("stopped"));
    };
    void tenure.settle(mark());
    return tenure.settle(stop()).finally(() => tenure.end());
  }

  poll(): void {
    const { evaluator, scheduler, clusterId } = this.options;
    const setting = evaluator.available && clusterId() !== "" ? this.unmarked : undefined;
    if (setting?.startedMs === this.work?.startedMs && this.work?.tenure.isOver !== true) return;
    this.end();
    if (setting === undefined) return;
    const tenure = new Tenure(evaluator, scheduler);
    this.work = { startedMs: setting.startedMs, tenure };
    void tenure.settle(this.finish(setting, tenure));
  }

  end(): void {
    this.work?.tenure.end();
    [this.work, this.problem] = [undefined, ""];
  }

  private async finish(setting: ArchiveSetting, tenure: Tenure): Promise<void> {
    const { clusterId, storage, logger } = this.options;
    const { target, endpoint, cluster } = setting;
    const isInUse = (current = SETTING_ROW.read(storage)): boolean =>
      current?.target === target && current.endpoint === endpoint;
    // The row may have come with a checkpoint of another cluster.
    while (cluster === clusterId() && !isInUse()) {
      try {
        if (await this.mark(setting, tenure)) break;
      } catch (error) {
        if (!(error instanceof BasaltError)) throw error;
        tenure.check();
        if (this.problem === "")
          logger.warn({ target, problem: error.message }, "the archive does not know yet that it is stopped");
        this.problem = error.message;
        await tenure.sleep(RETRY_MS);
      }
    }
    await tenure.evaluate((session) => {
      const row = session.get(UNMARKED_ROW.key);
      if (row === UNMARKED_ROW.encode(setting)) session.delete(UNMARKED_ROW.key);
      return row;
    });
  }

  /** Resolves with false if the window has changed meanwhile. */
  private async mark(setting: ArchiveSetting, tenure: Tenure): Promise<boolean> {
    const files = await this.options.openArchive(setting);
    try {
      const { window, version } = await existingWindow(files);
      tenure.check();
      if (window.cluster !== setting.cluster) return true;
      await this.switchState.hear(window.successor, tenure);
      const keeper = { ...(window.keeper ?? NO_KEEPER), hasStopped: true };
      const successor = this.switchState.successorAfter(window.successor);
      return await writeWindow(files, { ...window, keeper, successor }, version);
    } finally {
      files.close();
    }
  }
}
