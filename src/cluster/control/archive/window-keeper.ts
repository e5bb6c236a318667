// Keeps the archive's window, for one leadership of group 1. Each second, it asks all groups how far they are, and writes the result to the
// store, together with the findings of its upkeep. While the cluster is idle, it rests: it still asks the groups, but seldom the store.
import {
  WRITE_EVERY_MS,
  extendedSpans,
  latestOf,
  restOf,
  trimmedSpans,
  trustedAfter,
} from "../../../storage/archive-files/index";
import type { ArchiveWindow, Incident, ShardProgress } from "../../../storage/archive-files/index";
import { timeInEra } from "../../../base/primitives/index";
import type { HlcTime } from "../../../database/kv/index";
import { presentGroups } from "../../../database/routing/index";
import type { ShardCatalog } from "../catalog/shard-catalog";
import type { Needs } from "../cluster-scope";
import { eventually } from "../membership/membership-change";
import { Tenure } from "../moves/tenure";
import { ProblemWatch } from "./archive-problems";
import type { ArchiveCause, ArchiveProblem } from "./archive-problems";
import type { ArchiveRun } from "./archive-run";
import { Nap } from "./nap";
import type { ArchiverState } from "./shard-archiver";
import { newestBreaks, isIdle, timeText } from "./span-changes";
import { Upkeep } from "./upkeep";
import { WindowHold } from "./window-hold";
import type { WindowHoldOptions } from "./window-hold";

export interface KeeperRequest {
  readonly keeperId: string;
  /** As in `ShardArchiver`. */
  readonly lackingBaseMs: number | undefined;
  /** Somebody waits until the archive has this time. */
  readonly wantedMs: number | undefined;
}

/** The answer of a group's leader. */
export interface ShardReport extends ArchiverState {
  readonly clock: HlcTime;
}

export interface WindowKeeperOptions
  extends
    Needs<
      "self" | "group" | "evaluator" | "catalog" | "level" | "clock" | "scheduler" | "logger" | "storage"
    >,
    Pick<WindowHoldOptions, "switchState" | "bans" | "failed"> {
  /** undefined if no leader answers. */
  readonly reportOf: (group: number, request: KeeperRequest) => Promise<ShardReport | undefined>;
}

const ROUND_MS = 1000;
/** With a standby, an idle archive then needs fewer than 60,000 requests a day. */
const REST_MS = 9000;
const HURRIED_MS = 25;
const AFTER_TAKEOVER_MS = 10;
/** An incident that has healed degrades health for this long, so that monitoring sees it. */
const INCIDENT_MS = 30_000;
const MAX_INCIDENTS = 5;
const MAX_AHEAD_MS = 15_000;
const AHEAD = "The window ends in the future, because a clock is wrong or was. See: basalt nodes health";
const RIVAL =
  "The archive is ahead of this cluster. If its data was put back from an older copy, a new history begins in some seconds. " +
  "If this lasts, another copy of the cluster is running: stop the archive of one of them.";

export class WindowKeeper {
  readonly tenure: Tenure;
  readonly upkeep: Upkeep;
  private readonly hold: WindowHold;
  private readonly problemWatch: ProblemWatch;
  private reports: ReadonlyMap<number, ShardReport> = new Map();
  /** Why the window does not grow: one for each shard that holds it back. */
  private obstacles: readonly ArchiveProblem[] = [];
  private failure = "";
  /** Those that the window in the store does not have yet. */
  private newIncidents: readonly Incident[] = [];
  private readonly beganMs: number;
  /** The number of rounds that have begun, and that of the last one in which all groups have answered. */
  private readonly rounds = { begun: 0, complete: 0 };
  /** The monotonic time of the window's last write. */
  private writtenMs: number;
  /** The window has not grown since this keeper took it. */
  private isResuming = true;
  private wasTaken = false;
  private readonly nap: Nap;
  /** The times for which callers of `passesNow` wait. Each is undefined until all groups have told their clocks. */
  private readonly wanted = new Set<{ ms: number | undefined }>();
  private isRefreshDue = false;
  /** During a rest, the time up to which nothing has changed. */
  private unchangedMs = 0;

  constructor(
    private readonly options: WindowKeeperOptions,
    private readonly run: ArchiveRun,
  ) {
    const { evaluator, scheduler, clock, logger } = options;
    const lost = (text: string): void => this.noteIncident({ cause: "lost", text });
    this.tenure = new Tenure(evaluator, scheduler);
    this.upkeep = new Upkeep({ ...options, lost }, run, this.tenure);
    this.hold = new WindowHold({ ...options, taken: this.taken }, run, this.tenure);
    this.problemWatch = new ProblemWatch(logger);
    this.nap = new Nap(scheduler);
    this.beganMs = clock.wallMs();
    this.writtenMs = clock.monotonicMs();
    void this.tenure.settle(this.work());
  }

  /** As it is in the store, without the moments that were just found lost. undefined while this keeper does not hold it. */
  get window(): ArchiveWindow | undefined {
    const { window } = this.hold;
    const { findings } = this.upkeep;
    // Moments that are back count only when the store's window has them again.
    const losses = [...(window?.losses ?? []), ...(findings.losses ?? [])];
    return window && { ...window, ...findings, losses };
  }

  /** The store has answered, also after `refresh`, or has failed. */
  get isInformed(): boolean {
    return (this.hold.window !== undefined && !this.isRefreshDue) || this.problems.length > 0;
  }

  get causes(): readonly ArchiveCause[] {
    return this.problemWatch.causes;
  }

  get problems(): readonly ArchiveProblem[] {
    const { failures, lackingBases } = this.upkeep;
    const of = (cause: ArchiveCause, ...texts: readonly string[]): ArchiveProblem[] =>
      texts.flatMap((text) => (text === "" ? [] : { cause, text }));
    const lacking = Array.from(
      lackingBases.keys(),
      (shard) => `Shard ${shard} needs a new base, because the store has lost files.`,
    );
    const aheadMs = timeInEra(this.hold.window?.spans.at(-1)?.toMs ?? 0) - this.options.clock.wallMs();
    const all = [
      ...of("store", this.run.hang || this.failure || failures.audit || failures.join),
      ...of("rival", this.hold.hasRival ? RIVAL : ""),
      ...of("clock", aheadMs > MAX_AHEAD_MS ? AHEAD : ""),
      ...this.incidents.filter(this.isRecent),
      ...of("lost", ...lacking),
      ...this.obstacles,
      ...of("deletion", failures.deletion),
      ...of("cold", this.upkeep.coldFiles),
    ];
    return all.filter(({ text }, at) => all.findIndex((each) => text.endsWith(each.text)) === at);
  }

  /** The earlier incidents, and the warnings about the store, as sentences. */
  get notes(): readonly string[] {
    const earlier = this.incidents.filter((incident) => !this.isRecent(incident));
    return [...earlier.map(({ atMs, text }) => `${timeText(atMs)}: ${text}`), ...this.run.warnings];
  }

  /** The age of the oldest change that may be missing. */
  get lagMs(): number {
    const { window } = this;
    const endMs = window && Math.max(latestOf(window)?.ms ?? 0, this.unchangedMs);
    const startedMs = timeInEra(this.run.setting.startedMs);
    const nowMs = this.options.clock.wallMs();
    const sinceMs = endMs === undefined ? this.beganMs : Math.max(endMs, startedMs > nowMs ? 0 : startedMs);
    return Math.max(0, Math.round(nowMs - sinceMs));
  }

  /** Call this often. It keeps `causes` current. */
  watch(): void {
    this.problemWatch.update(this.problems, this.lagMs, this.options.clock.monotonicMs());
    this.problemWatch.warn(this.run.warnings);
  }

  /** Begins the next round at once. */
  wake(): void {
    this.isRefreshDue = true;
    this.nap.wake();
  }

  /** Ends a rest, so that the window is as recent as that of a busy cluster. */
  refresh(): void {
    const ageMs = this.options.clock.monotonicMs() - this.writtenMs;
    if (restOf(this.hold.window) > 0 && ageMs >= WRITE_EVERY_MS && this.failure === "") this.wake();
  }

  /**
   * Resolves with true when the window includes this moment. By then, the clock of group 1 has passed those that all groups have now. So its
   * next entry comes after all of theirs in every restore.
   *
   * A slow store is waited for, up to `limitMs`. It gives up earlier if the store hangs, or if the window is held up for `heldUpMs` on end.
   */
  async passesNow(heldUpMs: number, limitMs = heldUpMs): Promise<boolean> {
    const { rounds, tenure, hold, upkeep, run } = this;
    const { clock } = this.options;
    const round = rounds.begun;
    const wanted: { ms: number | undefined } = { ms: undefined };
    const hasPassed = (): boolean =>
      rounds.complete > round &&
      (hold.window?.spans.at(-1)?.toMs ?? 0) >= (wanted.ms ?? Infinity) &&
      upkeep.lackingBases.size === 0;
    let movingMs = clock.monotonicMs();
    const isHopeless = (): boolean => {
      if (!this.isHeldUp) movingMs = clock.monotonicMs();
      return run.hang !== "" || clock.monotonicMs() - movingMs >= heldUpMs;
    };
    this.wanted.add(wanted);
    this.nap.wake();
    await eventually(tenure.scheduler, limitMs, () => tenure.isOver || hasPassed() || isHopeless());
    this.wanted.delete(wanted);
    return !tenure.isOver && hasPassed();
  }

  private get isHeldUp(): boolean {
    return (
      this.failure !== "" || this.hold.hasRival || this.obstacles.length + this.upkeep.lackingBases.size > 0
    );
  }

  private get wantedMs(): number | undefined {
    return this.wanted.size === 0 ? undefined : Math.max(...Array.from(this.wanted, ({ ms }) => ms ?? 0));
  }

  private get incidents(): readonly Incident[] {
    return [...(this.hold.window?.incidents ?? []), ...this.newIncidents].slice(-MAX_INCIDENTS);
  }

  private readonly isRecent = ({ atMs }: Incident): boolean =>
    Math.abs(this.options.clock.wallMs() - atMs) < INCIDENT_MS;

  private noteIncident({ cause, text }: Omit<Incident, "atMs">): void {
    const others = this.newIncidents.filter((each) => each.text !== text);
    if (others.length === this.newIncidents.length) {
      this.run.statistics.incidentsTotal++;
      this.options.logger.error({ cause, problem: text }, "the archive has had an incident");
    }
    this.newIncidents = [...others, { atMs: this.options.clock.wallMs(), cause, text }].slice(-MAX_INCIDENTS);
  }

  private readonly taken = (incident: Omit<Incident, "atMs"> | undefined): void => {
    if (incident !== undefined) this.noteIncident(incident);
    this.isResuming = true;
    this.wasTaken = true;
    this.upkeep.hurry();
  };

  private async work(): Promise<void> {
    for (;;) {
      this.wasTaken = false;
      await this.hurryShards();
      if (!(await this.staysAtRest())) {
        const { isRefreshDue } = this;
        this.failure = await this.run.problemOf(this.round());
        this.unchangedMs = 0;
        if (isRefreshDue) this.isRefreshDue = false;
      }
      const hasTaken = this.wasTaken && this.hold.window !== undefined && this.failure === "";
      await this.nap.take(hasTaken ? AFTER_TAKEOVER_MS : ROUND_MS);
      this.tenure.check();
    }
  }

  /** Gives the groups a moment to reach a time for which somebody waits. Then one write of the window is enough. */
  private async hurryShards(): Promise<void> {
    for (
      let leftMs = ROUND_MS;
      leftMs > 0 && this.wanted.size > 0 && this.hold.window !== undefined;
      leftMs -= HURRIED_MS
    ) {
      const progress = await this.gather();
      if (progress === undefined || [...progress.values()].every(({ toMs }) => toMs >= (this.wantedMs ?? 0)))
        return;
      await this.tenure.sleep(HURRIED_MS);
    }
  }

  /** Resolves with true if the store need not be asked in this round. */
  private async staysAtRest(): Promise<boolean> {
    const { hold, upkeep, options } = this;
    const { window } = hold;
    const isDue =
      window === undefined ||
      options.clock.monotonicMs() - this.writtenMs >= restOf(window) ||
      this.isRefreshDue ||
      this.failure !== "" ||
      this.wanted.size + this.newIncidents.length > 0 ||
      upkeep.hasNewsFor(window);
    const progress = isDue ? undefined : await this.gather();
    if (progress === undefined || !isIdle(window!, this.reports)) return false;
    this.unchangedMs = timeInEra(Math.min(...Array.from(progress.values(), ({ toMs }) => toMs)));
    return true;
  }

  private async round(): Promise<void> {
    const { run, hold, upkeep } = this;
    const { clock, evaluator } = this.options;
    const round = ++this.rounds.begun;
    const files = await run.open();
    const stored = await hold.read(files);
    if (stored === undefined) return;
    const progress = await this.gather();
    const extended = progress === undefined ? stored : this.extended(stored, progress);

    const [monotonicMs, nowMs] = [clock.monotonicMs(), timeInEra(evaluator.hlc.read().ms)];
    const trustedBeforeMs = stored.trustedMs ?? timeInEra(stored.spans.at(-1)?.toMs ?? run.setting.startedMs);
    const trustedMs = trustedAfter(trustedBeforeMs, nowMs, monotonicMs - this.writtenMs);
    const horizonMs = Math.min(trustedMs, nowMs) - run.setting.keepMs;
    const hasNewSuccessor = this.options.switchState.successorAfter(stored.successor) !== stored.successor;
    if (extended !== stored || hasNewSuccessor || monotonicMs - this.writtenMs >= WRITE_EVERY_MS) {
      const written = this.newIncidents;
      const incidents = this.incidents.filter(({ atMs }) => atMs >= Math.min(horizonMs, nowMs - INCIDENT_MS));
      // A window that does not grow keeps its last moments.
      const spans = extended.spans === stored.spans ? stored.spans : trimmedSpans(extended.spans, horizonMs);
      const mayRest = progress !== undefined && this.wanted.size === 0 && isIdle(extended, this.reports);
      const window = { ...extended, ...upkeep.findings, spans, trustedMs, incidents };
      this.writtenMs = monotonicMs;
      if (!(await hold.write(files, window, mayRest ? REST_MS : undefined))) return;
      this.newIncidents = this.newIncidents.filter((each) => !written.includes(each));
      this.isResuming &&= extended.spans === stored.spans;
    }
    upkeep.auditIfDue({ files, window: hold.window!, horizonMs, shards: this.reports });
    if (progress !== undefined) this.rounds.complete = round;
  }

  private extended(window: ArchiveWindow, progress: ReadonlyMap<number, ShardProgress>): ArchiveWindow {
    const { evaluator, catalog } = this.options;
    const { startedMs } = this.run.setting;
    const removedShards = removedShardsOf(catalog);
    const [last, nowMs] = [window.spans.at(-1), evaluator.hlc.read().ms];
    const gone = Object.entries(last?.shards ?? {}).filter(
      ([shard, { removedMs }]) => removedMs === undefined && !progress.has(Number(shard)),
    );
    if (removedShards > (window.removedShards ?? removedShards) + gone.length)
      return { ...window, removedShards, notBeforeMs: nowMs };
    const spans = extendedSpans(window.spans, progress, {
      startedMs: Math.max(startedMs, window.notBeforeMs ?? 0),
      nowMs,
      mayGoBack: this.isResuming,
      restMs: restOf(window),
    });
    if (spans === window.spans) return window;
    if (last !== undefined && spans.length > window.spans.length && last.toMs >= startedMs)
      for (const incident of newestBreaks(spans, this.reports)) this.noteIncident(incident);
    return { ...window, spans, removedShards, notBeforeMs: undefined };
  }

  /** undefined unless every group has a moment that can be restored. */
  private async gather(): Promise<ReadonlyMap<number, ShardProgress> | undefined> {
    const { evaluator, catalog, reportOf } = this.options;
    const groups = presentGroups(catalog.routes.catalog);
    const keeperId = this.hold.id;
    const ask = (group: number): Promise<ShardReport | undefined> =>
      reportOf(group, {
        keeperId,
        wantedMs: this.wantedMs,
        lackingBaseMs: this.upkeep.lackingBases.get(group),
      });
    const waiting = [...this.wanted];
    const reports = await Promise.all(groups.map(ask));
    this.tenure.check();
    for (const report of reports) if (report !== undefined) evaluator.hlc.follow(report.clock);
    if (!reports.includes(undefined)) for (const each of waiting) each.ms ??= evaluator.hlc.read().ms;
    this.obstacles = reports.flatMap((report, at) => obstacleOf(groups[at]!, report, keeperId) ?? []);
    const current = groups.flatMap((group, at) =>
      reports[at]?.comparedFor === keeperId ? [[group, reports[at]] as const] : [],
    );
    this.reports = new Map(current);
    // The catalog must have every group that was added before the entries which group 1 has reported.
    const isWhole = catalog.isCurrent && presentGroups(catalog.routes.catalog).join() === groups.join();
    const known = current.flatMap(([group, { progress }]) => (progress ? [[group, progress] as const] : []));
    return isWhole && known.length === groups.length ? new Map(known) : undefined;
  }
}

export function removedShardsOf({ routes }: ShardCatalog): number {
  return routes.catalog.groups.filter(({ isRemoved }) => isRemoved).length;
}

function obstacleOf(
  shard: number,
  report: ShardReport | undefined,
  keeperId: string,
): ArchiveProblem | undefined {
  if (report === undefined) return { cause: "behind", text: `Shard ${shard} has no leader that answers.` };
  const { problem, progress, reason = "" } = report;
  if (problem !== "") return { cause: "store", text: `Shard ${shard}: ${problem}` };
  if (report.comparedFor !== keeperId)
    return { cause: "behind", text: `Shard ${shard} is comparing its log with the archive's.` };
  if (progress !== undefined) return undefined;
  const text = `Shard ${shard} is still writing its base. ${reason}`.trimEnd();
  return { cause: reason === "" ? "behind" : "history", text };
}
