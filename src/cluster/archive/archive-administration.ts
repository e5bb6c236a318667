// Starts, stops and describes continuous backup, on the leader of group 1.
import { readWindow, timesOf, writeWindow } from "../../archive/index";
import type { ArchivePlace } from "../../archive/index";
import { BasaltError, Level } from "../../base/index";
import type { Answer } from "../../peers/index";
import { BELOW_LEVEL, refused } from "../administration/refusals";
import { eventually } from "../membership/membership-change";
import { SETTING_ROW } from "./archive-rows";
import type { ArchiveSetting } from "./archive-rows";
import type { Archiving, ArchivingOptions } from "./archiving";

export interface StartArchiveRequest extends ArchivePlace {
  readonly keepMs: number;
  readonly maxWaitingBytes: number;
}

/** archive.proto explains the fields. */
export interface ArchiveStatus extends StartArchiveRequest {
  readonly isOn: boolean;
  readonly windows: readonly { readonly fromMs: number; readonly toMs: number }[];
  readonly lagMs: number;
  readonly isBehind: boolean;
  readonly problems: readonly string[];
}

/** An election takes seconds, and should not turn health yellow. */
export const BEHIND_MS = 15_000;
const WAIT_MS = 5000;
const MIN_KEEP_MS = 1000;
const MAX_KEEP_MS = 3650 * 24 * 3_600_000;
const MAX_TEXT_LENGTH = 1024;
const OFF: ArchiveStatus = {
  isOn: false,
  ...{ target: "", endpoint: "", keyFile: "", keepMs: 0, maxWaitingBytes: 0 },
  ...{ windows: [], lagMs: 0, isBehind: false, problems: [] },
};
const NOT_CONFIRMED = refused(
  "UNKNOWN",
  "The leader could not confirm the change. See: basalt archive status",
);

export class ArchiveAdministration {
  private isChanging = false;

  constructor(
    private readonly options: ArchivingOptions,
    private readonly archiving: Archiving,
  ) {}

  async status(): Promise<Answer<ArchiveStatus>> {
    const { archiving } = this;
    const { evaluator, scheduler, notLeading } = this.options;
    // A new leader has to read the window first.
    const isKnown = (): boolean =>
      !evaluator.available ||
      archiving.setting === undefined ||
      archiving.keeper?.spans !== undefined ||
      archiving.keeper?.problems.at(0) !== undefined;
    await eventually(scheduler, WAIT_MS / 5, isKnown);
    const { setting, keeper } = archiving;
    if (!evaluator.available) return notLeading();
    if (setting === undefined) return { value: OFF };
    const { target, endpoint, keyFile, keepMs, maxWaitingBytes } = setting;
    const { spans, lagMs = 0, problems = [] } = keeper ?? {};
    const state = {
      windows: timesOf(spans ?? []),
      lagMs,
      isBehind: lagMs > BEHIND_MS,
      problems: spans === undefined && problems.length === 0 ? ["The store has not answered yet."] : problems,
    };
    return { value: { isOn: true, target, endpoint, keyFile, keepMs, maxWaitingBytes, ...state } };
  }

  /** For an archive that is on, it changes the limits. */
  start(request: StartArchiveRequest): Promise<Answer<ArchiveStatus>> {
    return this.change(async () => {
      const { evaluator, level, clusterId } = this.options;
      const { target, endpoint, keyFile, keepMs, maxWaitingBytes } = request;
      const current = this.archiving.setting;
      if (!level.use(Level.archive)) return BELOW_LEVEL;
      if (keepMs < MIN_KEEP_MS || keepMs > MAX_KEEP_MS || maxWaitingBytes === 0)
        return refused(
          "INVALID_ARGUMENT",
          "An archive keeps from a second to ten years, and lets some bytes wait.",
        );
      if ([target, endpoint, keyFile].some(({ length }) => length > MAX_TEXT_LENGTH))
        return refused("INVALID_ARGUMENT", `A path or address has at most ${MAX_TEXT_LENGTH} characters.`);
      if (
        current !== undefined &&
        [current.target, current.endpoint, current.keyFile].join("\0") !==
          [target, endpoint, keyFile].join("\0")
      ) {
        const advice = "To change its place or key, first run: basalt archive stop";
        return refused("ALREADY_EXISTS", `The cluster already archives to ${current.target}. ${advice}`);
      }
      const problem = await this.claim(request);
      if (problem !== undefined) return refused("FAILED_PRECONDITION", `${problem} Nothing was changed.`);
      const startedMs = current?.startedMs ?? evaluator.hlc.read().ms;
      return this.store({
        cluster: clusterId(),
        startedMs,
        keepMs,
        maxWaitingBytes,
        target,
        endpoint,
        keyFile,
      });
    });
  }

  /** It waits a moment for the last changes. The answer has the final window. */
  stop(): Promise<Answer<ArchiveStatus>> {
    return this.change(async () => {
      await this.hasAllSoFar();
      const last = await this.status();
      if ("refusal" in last || !last.value.isOn) return last;
      const stored = await this.store(undefined);
      return "refusal" in stored ? stored : { value: { ...last.value, isOn: false } };
    });
  }

  /** Resolves with true when a restore can reach this moment, or at once if the archive is off. */
  async hasAllSoFar(): Promise<boolean> {
    const { archiving } = this;
    archiving.poll();
    return archiving.setting === undefined || (await archiving.keeper?.passesNow(WAIT_MS)) === true;
  }

  private async change(make: () => Promise<Answer<ArchiveStatus>>): Promise<Answer<ArchiveStatus>> {
    if (!this.options.evaluator.available) return this.options.notLeading();
    if (this.isChanging) return refused("ABORTED", "Another change of the archive is under way.");
    this.isChanging = true;
    return make().finally(() => (this.isChanging = false));
  }

  /** Makes the place this cluster's. Returns a sentence if that fails. */
  private async claim(place: ArchivePlace): Promise<string | undefined> {
    const { openArchive, clusterId, level, self } = this.options;
    try {
      const files = await openArchive(place);
      try {
        const window = await readWindow(files);
        if (window === undefined)
          await writeWindow(files, { cluster: clusterId(), level: level.current, spans: [] });
        if ((window?.cluster ?? clusterId()) === clusterId()) return undefined;
        return `${place.target} has the archive of another cluster. Choose another folder or prefix.`;
      } finally {
        files.close();
      }
    } catch (error) {
      if (!(error instanceof BasaltError)) throw error;
      return `On node ${self}: ${error.message}`;
    }
  }

  private async store(setting: ArchiveSetting | undefined): Promise<Answer<ArchiveStatus>> {
    const { evaluator, scheduler, logger } = this.options;
    if (!(await SETTING_ROW.write(evaluator, setting))) return NOT_CONFIRMED;
    const encoded = (each: ArchiveSetting | undefined): string | undefined =>
      each && SETTING_ROW.encode(each);
    if (!(await eventually(scheduler, WAIT_MS, () => encoded(this.archiving.setting) === encoded(setting))))
      return NOT_CONFIRMED;
    logger.info(
      { target: setting?.target },
      setting === undefined ? "the archive is off" : "the archive is on",
    );
    this.archiving.poll();
    return this.status();
  }
}
