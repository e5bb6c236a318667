// Starts, stops and describes continuous backup, on the leader of group 1.
import { timesOf } from "../../../storage/archive-files/index";
import type { ArchivePlace } from "../../../storage/archive-files/index";
import { BasaltError } from "../../../base/primitives/index";
import type { Answer } from "../../peers/index";
import { Message, emptyValue, field, repeated } from "../administration/message";
import type { ValueOf } from "../administration/message";
import { refused } from "../administration/refusals";
import { eventually } from "../membership/membership-change";
import { SETTING_ROW } from "./archive-rows";
import type { ArchiveSetting } from "./archive-rows";
import type { Archiving, ArchivingOptions } from "./archiving";
import { claimPlace } from "./first-claim";
import { removedShardsOf } from "./window-keeper";

export const SETTING = {
  target: field(1, "string", "The folder, or s3://BUCKET/PREFIX. Empty while continuous backup is off."),
  endpoint: field(2, "string", "Empty for AWS, and for a folder.").inJson({ name: "s3_endpoint" }),
  keyFile: field(3, "string", "The path of the key on the nodes. Empty if the files are not encrypted."),
  keepMs: field(4, "uint64").inJson({ name: "keep_seconds", as: "seconds" }),
  maxWaitingBytes: field(5, "uint64", "Of each shard's log, while the store is behind.").inJson({
    isOmitted: true,
  }),
};

/** Milliseconds since 1970. Both ends are included. */
const WINDOW = new Message("Window", {
  fromMs: field(1, "uint64").inJson({ name: "from", as: "time" }),
  toMs: field(2, "uint64").inJson({ name: "to", as: "time" }),
});

export const STATUS = new Message("Status", {
  ...SETTING,
  isOn: field(6, "bool").inJson({ name: "enabled" }),
  windows: repeated(
    7,
    WINDOW,
    "The moments that can be restored, oldest first. Between two windows is a gap.",
  ),
  lagMs: field(8, "uint64", "The age of the oldest change that the archive may lack."),
  isBehind: field(9, "bool", "The lag is so long that health is degraded.").inJson({ name: "behind" }),
  problems: repeated(10, "string", "Why the archive fails, or why the window waits."),
  isFailing: field(11, "bool", "Health is degraded for another cause than the lag.").inJson({
    name: "failing",
  }),
  notes: repeated(12, "string", "Earlier incidents that have taken moments out of the window."),
}).titled("Archive");

export type ArchiveStatus = ValueOf<typeof STATUS.fields>;

const WAIT_MS = 5000;
/** `start` gives up when the store has been silent for this long, and `stop` when the window has been held up. */
const STORE_WAIT_MS = { start: 22_000, stop: 10_000 } as const;
/** An operator's command waits this long for a store that is slow. */
export const SLOW_STORE_MS = 600_000;
const MIN_KEEP_MS = 1000;
const MAX_KEEP_MS = 3650 * 24 * 3_600_000;
const MAX_TEXT_LENGTH = 1024;
const UNMARKED =
  "The archive does not know yet that it is stopped, so its standbys take this cluster for lost: promote none of them. The cluster keeps trying to tell it.";
const ONLY_ONE_UNMARKED = refused(
  "FAILED_PRECONDITION",
  "An earlier archive does not know yet that it is stopped, and this cluster level can remember only one. The archive stays on. Repair the earlier store, or run: basalt upgrade finish",
);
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
    archiving.keeper?.refresh();
    // A new leader has to read the window first.
    const isKnown = (): boolean =>
      !evaluator.available || archiving.setting === undefined || archiving.keeper?.isInformed === true;
    await eventually(scheduler, WAIT_MS / 5, isKnown);
    const { setting, keeper } = archiving;
    if (!evaluator.available) return notLeading();
    if (setting === undefined) return { value: emptyValue(STATUS) };
    const { target, endpoint, keyFile, keepMs, maxWaitingBytes } = setting;
    keeper?.watch();
    const { window, lagMs = 0, problems = [], causes = [], notes = [] } = keeper ?? {};
    const texts = problems.map(({ text }) => text);
    const state = {
      windows: window === undefined ? [] : timesOf(window),
      lagMs,
      isBehind: causes.includes("behind"),
      isFailing: causes.some((cause) => cause !== "behind"),
      problems: window === undefined && texts.length === 0 ? ["The store has not answered yet."] : texts,
      notes,
    };
    return { value: { isOn: true, target, endpoint, keyFile, keepMs, maxWaitingBytes, ...state } };
  }

  /** For an archive that is on, it changes the limits. */
  start(request: ValueOf<typeof SETTING>): Promise<Answer<ArchiveStatus>> {
    return this.change(async () => {
      const { evaluator, clusterId } = this.options;
      const { target, endpoint, keyFile, keepMs, maxWaitingBytes } = request;
      const current = this.archiving.setting;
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
      const claim = await this.claim(request, current === undefined);
      if (typeof claim === "string") return refused("FAILED_PRECONDITION", `${claim} Nothing was changed.`);
      const startedMs = current?.startedMs ?? evaluator.hlc.read().ms;
      const setting = { cluster: clusterId(), startedMs, keepMs, maxWaitingBytes, target, endpoint, keyFile };
      const stored = await this.store(setting);
      return "refusal" in stored ? stored : { value: { ...stored.value, notes: claim } };
    });
  }

  /** It waits for the last changes. The answer has the final window, and is behind if that lacks some of them. */
  stop(): Promise<Answer<ArchiveStatus>> {
    return this.change(async () => {
      const isBehind = !(await this.hasAllSoFar(STORE_WAIT_MS.stop, SLOW_STORE_MS));
      const last = await this.status();
      if ("refusal" in last || !last.value.isOn) return last;
      const { setting, stopped } = this.archiving;
      if (setting === undefined) return NOT_CONFIRMED;
      const outcome = await stopped.remember(setting);
      if (outcome !== "remembered") return outcome === "lowLevel" ? ONLY_ONE_UNMARKED : NOT_CONFIRMED;
      const stored = await this.store(undefined);
      if ("refusal" in stored) return stored;
      const limitMs = isBehind ? WAIT_MS / 5 : STORE_WAIT_MS.start;
      await eventually(this.options.scheduler, limitMs, () => !stopped.isMarking(setting));
      const warnings = stopped.unmarked.map(({ startedMs, target }) =>
        startedMs === setting.startedMs ? UNMARKED : `${target}: ${UNMARKED}`,
      );
      return { value: { ...last.value, isOn: false, isBehind, notes: [...last.value.notes, ...warnings] } };
    });
  }

  /** These files, and no others, count as missing from now on. */
  async noteDamage({ files }: { readonly files: readonly string[] }): Promise<Answer<ArchiveStatus>> {
    this.archiving.keeper?.upkeep.noteDamage(files);
    return this.status();
  }

  /** Resolves with true when a restore can reach this moment, or at once if the archive is off. */
  async hasAllSoFar(heldUpMs = WAIT_MS, limitMs = heldUpMs): Promise<boolean> {
    const { archiving } = this;
    archiving.poll();
    return archiving.setting === undefined || (await archiving.keeper?.passesNow(heldUpMs, limitMs)) === true;
  }

  private async change(make: () => Promise<Answer<ArchiveStatus>>): Promise<Answer<ArchiveStatus>> {
    if (!this.options.evaluator.available) return this.options.notLeading();
    if (this.isChanging) return refused("ABORTED", "Another change of the archive is under way.");
    this.isChanging = true;
    return make().finally(() => {
      this.isChanging = false;
    });
  }

  /** Makes the place this cluster's. Returns a sentence if that fails, and otherwise the warnings about the store. */
  private async claim(place: ArchivePlace, isNewRun: boolean): Promise<string | readonly string[]> {
    const { openArchive, clusterId, level, self, scheduler, catalog } = this.options;
    const removedShards = isNewRun ? removedShardsOf(catalog) : 0;
    const empty = { cluster: clusterId(), level: level.current, spans: [], removedShards };
    try {
      const files = await openArchive(place);
      let cancel = (): void => undefined;
      const silence = new Promise<string>((resolve) => {
        files.onAnswer = (): void => {
          cancel();
          cancel = scheduler.after(STORE_WAIT_MS.start, () =>
            resolve(`${place.target} does not answer node ${self}.`),
          );
        };
        files.onAnswer();
      });
      return await Promise.race([claimPlace(files, empty), silence]).finally(() => {
        cancel();
        files.close();
      });
    } catch (error) {
      if (!(error instanceof BasaltError)) throw error;
      return error.code === "ARCHIVE_FOREIGN" ? error.message : `On node ${self}: ${error.message}`;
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
