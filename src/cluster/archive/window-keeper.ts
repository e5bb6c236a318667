// Keeps the archive's window, for one leadership of group 1. Each second, it asks all groups how far they are, and writes the result to the
// store. From time to time it deletes the files that have left the window.
import { extendedSpans, prune, trimmedSpans, writeWindow } from "../../archive/index";
import type { ArchiveFiles, ShardProgress, Span } from "../../archive/index";
import { timeInEra } from "../../base/index";
import type { Eras } from "../../base/index";
import type { HlcTime } from "../../kv/index";
import { presentGroups } from "../../routing/index";
import type { Needs } from "../cluster-scope";
import { eventually } from "../membership/membership-change";
import { Tenure } from "../moves/tenure";
import type { ArchiveRun } from "./archive-run";

/** The answer of a group's leader. */
export interface ShardReport {
  readonly progress: ShardProgress | undefined;
  readonly problem: string;
  readonly clock: HlcTime;
}

export interface WindowKeeperOptions extends Needs<
  "evaluator" | "catalog" | "level" | "clock" | "scheduler" | "logger"
> {
  readonly times: Eras;
  /** undefined if no leader answers. */
  readonly reportOf: (group: number) => Promise<ShardReport | undefined>;
}

const ROUND_MS = 1000;
const PRUNINGS_PER_WINDOW = 20;
const MAX_PRUNE_EVERY_MS = 10 * 60_000;

export class WindowKeeper {
  readonly tenure: Tenure;
  /** As they are in the store. undefined until it has answered. */
  spans: readonly Span[] | undefined;
  /** Why the window does not grow: one sentence for each shard that holds it back. */
  private obstacles: readonly string[] = [];
  private readonly failures = { window: "", pruning: "" };
  private readonly beganMs: number;
  /** The number of rounds that have begun, and that of the last one in which all groups have answered. */
  private readonly rounds = { begun: 0, complete: 0 };
  private pruneAtMs = 0;

  constructor(
    private readonly options: WindowKeeperOptions,
    private readonly run: ArchiveRun,
  ) {
    this.tenure = new Tenure(options.evaluator, options.scheduler);
    this.beganMs = options.clock.wallMs();
    void this.tenure.settle(this.work());
  }

  get problems(): readonly string[] {
    return [this.failures.window, ...this.obstacles, this.failures.pruning].filter((each) => each !== "");
  }

  /** The age of the oldest change that may be missing. */
  get lagMs(): number {
    const { spans } = this;
    const endMs = spans && timeInEra(Math.max(this.run.setting.startedMs, spans.at(-1)?.toMs ?? 0));
    return Math.max(0, Math.round(this.options.clock.wallMs() - (endMs ?? this.beganMs)));
  }

  /**
   * Resolves with true when the window includes this moment. By then, the clock of group 1 has passed those that all groups have now. So its
   * next entry comes after all of theirs in every restore.
   */
  async passesNow(timeoutMs: number): Promise<boolean> {
    const { rounds, tenure } = this;
    const [round, nowMs] = [rounds.begun, tenure.evaluator.hlc.read().ms];
    const hasPassed = (): boolean => rounds.complete > round && (this.spans?.at(-1)?.toMs ?? 0) >= nowMs;
    await eventually(tenure.scheduler, timeoutMs, () => tenure.isOver || hasPassed());
    return !tenure.isOver && hasPassed();
  }

  private async work(): Promise<void> {
    for (let logged = ""; ; await this.tenure.sleep(ROUND_MS)) {
      this.failures.window = await this.run.problemOf(this.round());
      const { window: problem } = this.failures;
      this.tenure.check();
      if (problem !== "" && logged === "") this.options.logger.warn({ problem }, "the archive's store fails");
      if (problem === "" && logged !== "") this.options.logger.info({}, "the archive's store works again");
      logged = problem;
    }
  }

  private async round(): Promise<void> {
    const { tenure, run } = this;
    const { evaluator, level, times, clock } = this.options;
    const round = ++this.rounds.begun;
    const { files, window } = await run.reach();
    tenure.check();
    this.spans = window.spans;
    const progress = await this.gather();
    if (progress === undefined) return;
    const extended = extendedSpans(window.spans, progress, {
      ...run.setting,
      nowMs: evaluator.hlc.read().ms,
    });
    if (extended !== window.spans) {
      const spans = trimmedSpans(extended, times.stampAt(Math.floor(clock.wallMs()) - run.setting.keepMs));
      await writeWindow(files, { ...window, level: level.current, spans });
      tenure.check();
      this.spans = spans;
      if (clock.monotonicMs() >= this.pruneAtMs) void tenure.settle(this.prune(files, spans));
    }
    this.rounds.complete = round;
  }

  /** undefined unless every group has a moment that can be restored. */
  private async gather(): Promise<ReadonlyMap<number, ShardProgress> | undefined> {
    const { evaluator, catalog, reportOf } = this.options;
    const groups = presentGroups(catalog.routes.catalog);
    const reports = await Promise.all(groups.map(reportOf));
    this.tenure.check();
    for (const report of reports) if (report !== undefined) evaluator.hlc.follow(report.clock);
    this.obstacles = reports.flatMap((report, at) => obstacleOf(groups[at]!, report) ?? []);
    // The catalog must have every group that was added before the entries which group 1 has reported.
    const isWhole = catalog.isCurrent && presentGroups(catalog.routes.catalog).join() === groups.join();
    const known = groups.flatMap((group, at) =>
      reports[at]?.progress ? [[group, reports[at].progress] as const] : [],
    );
    return isWhole && known.length === groups.length ? new Map(known) : undefined;
  }

  private async prune(files: ArchiveFiles, spans: readonly Span[]): Promise<void> {
    const { catalog, clock } = this.options;
    const { statistics, setting } = this.run;
    this.pruneAtMs = Infinity;
    const pruning = prune(files, spans, catalog.routes.catalog.groups).then(
      (count) => (statistics.prunedTotal += count),
    );
    this.failures.pruning = await this.run.problemOf(pruning);
    this.pruneAtMs = clock.monotonicMs() + Math.min(MAX_PRUNE_EVERY_MS, setting.keepMs / PRUNINGS_PER_WINDOW);
  }
}

function obstacleOf(shard: number, report: ShardReport | undefined): string | undefined {
  if (report === undefined) return `Shard ${shard} has no leader that answers.`;
  if (report.problem !== "") return `Shard ${shard}: ${report.problem}`;
  return report.progress === undefined ? `Shard ${shard} is still writing its base.` : undefined;
}
