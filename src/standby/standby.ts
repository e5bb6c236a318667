// A standby polls the window of its archive, and goes towards its newest moment step by step. A promotion ends that.
import { existingWindow, timesOf } from "../archive/index";
import type { ArchiveFiles, ArchiveWindow } from "../archive/index";
import { BasaltError, timeInEra } from "../base/index";
import type { Clock } from "../base/index";
import { eventually, readStandbyRole, refused, writeStandbyRole } from "../cluster/index";
import type {
  NodeLevel,
  PromoteStandbyRequest,
  StandbyCause,
  StandbyControl,
  StandbyRole,
  StandbyStatus,
} from "../cluster/index";
import type { Logger } from "../observability/index";
import type { Answer } from "../peers/index";
import { breakInStore, nextGoal } from "./goals";
import type { Break, Goal } from "./goals";
import { MergedLogs } from "./merged-logs";
import { StandbyGroups } from "./standby-groups";
import type { StandbyGroupsOptions } from "./standby-groups";

export interface StandbyOptions extends StandbyGroupsOptions {
  readonly files: ArchiveFiles;
  readonly delayMs: number;
  /** The node's time, which follows a jump of the machine's clock only after a minute. */
  readonly clock: Clock;
  readonly logger: Logger;
  readonly level: NodeLevel;
  readonly isDiskShort: () => boolean;
  /**
   * Builds a new directory beside the present one, up to the time `limitMs`. Resolves when it is complete, and rejects with a BasaltError if
   * it fails, or once `isWanted` returns false.
   */
  readonly rebuild: (window: ArchiveWindow, limitMs: number, isWanted: () => boolean) => Promise<void>;
  /** The node must start again: on the new directory, or as a primary. Then `finish` must run when its clients have left. */
  readonly restart: (finish?: () => Promise<void>) => void;
  /** The node cannot continue. */
  readonly failed: (error: Error) => void;
}

interface Problem {
  readonly cause: StandbyCause;
  readonly text: string;
}

const POLL_MS = 200;
const RETRY_MS = { store: 1000, rebuild: 10_000 } as const;
/** As for the archive itself, whose lag is a part of this one. */
const BEHIND_MS = 15_000;
/** A promotion waits this long for a store that does not answer. */
const SILENCE_MS = 2000;
/** The same if it must reach a certain time, which may not be in the archive yet. */
const AWAITED_MS = 15_000;
const HUNG_MS = 10_000;
const DISK: Problem = {
  cause: "disk",
  text: "The standby's disk is short of space, so it takes no changes.",
};
const TOO_SHORT = "The archive does not keep its moments for as long as --delay. Raise its --keep.";

export class Standby implements StandbyControl {
  private readonly groups: StandbyGroups;
  private readonly logs: MergedLogs;
  private readonly role: StandbyRole;
  private phase: "following" | "catchingUp" | "over" = "following";
  /** A promotion puts this time in the place of the delay. */
  private wishedMs: number | undefined;
  private problem: Problem | undefined;
  /** The numbers of the last round that has begun, and of the last one that has ended. */
  private readonly rounds = { begun: 0, ended: 0, failuresTotal: 0 };
  /** When the store has last answered, or a step has ended; monotonic. */
  private progressMs: number;
  private applying: Promise<void> = Promise.resolve();
  private wake: () => void = () => undefined;

  constructor(private readonly options: StandbyOptions) {
    this.groups = new StandbyGroups(options);
    this.logs = new MergedLogs(options.limits);
    this.role = readStandbyRole(options.storage)!;
    this.progressMs = options.clock.monotonicMs();
  }

  /** Resolves when clients may read. */
  async start(): Promise<void> {
    await this.groups.start();
    if (this.role.phase === "following") return void this.follow().catch(this.fail);
    this.phase = "over";
    this.takeOver(this.role.momentMs);
  }

  /** Resolves when no step is under way. */
  stop(): Promise<void> {
    this.phase = "over";
    this.wake();
    return this.applying;
  }

  whenBetweenSteps(): Promise<void> {
    return this.options.state.whenOpen();
  }

  get statistics(): StandbyControl["statistics"] {
    return { ...this.groups.statistics, failuresTotal: this.rounds.failuresTotal };
  }

  get status(): StandbyStatus {
    const { clock, delayMs, files } = this.options;
    const momentMs = timeInEra(this.groups.momentMs);
    const lagMs = Math.max(0, Math.round(clock.wallMs() - momentMs));
    const isHung = files.oldestWait !== undefined && clock.monotonicMs() - this.progressMs >= HUNG_MS;
    const hang: Problem = { cause: "store", text: `${files.oldestWait?.text}: the store does not answer.` };
    const problem = this.problem ?? (isHung ? hang : undefined);
    return {
      isStandby: true,
      source: files.target,
      cluster: this.role.cluster,
      momentMs,
      lagMs,
      delayMs,
      isBehind: lagMs - delayMs > BEHIND_MS,
      cause: problem?.cause ?? "",
      problem: problem?.text ?? "",
    };
  }

  async promote(request: PromoteStandbyRequest): Promise<Answer<StandbyStatus>> {
    const { untilMs, atLeastMs } = request;
    if (this.phase !== "following") return refused("ABORTED", "The standby is being promoted, or stops.");
    if (untilMs !== 0 && untilMs < timeInEra(this.groups.momentMs))
      return refused(
        "FAILED_PRECONDITION",
        "The standby is past that time, and cannot go back. To get that moment, use: basalt restore",
      );
    const neededMs = Math.max(untilMs, atLeastMs);
    const isCaughtUp = request.staysPut || (await this.catchUp(untilMs || Infinity, neededMs));
    if (this.isOver) return refused("ABORTED", "The standby has stopped.");
    const { problem } = this.status;
    if (timeInEra(this.groups.momentMs) < neededMs) {
      this.phase = "following";
      this.wishedMs = undefined;
      const reason = problem || "The archive does not reach that time.";
      return refused("FAILED_PRECONDITION", `${reason} The node is still a standby.`);
    }
    await this.stop();
    const { status } = this;
    this.takeOver(status.momentMs);
    const doubt = isCaughtUp ? problem : problem || "The store does not answer.";
    return { value: { ...status, problem: request.staysPut ? "" : doubt } };
  }

  private get isOver(): boolean {
    return this.phase === "over";
  }

  /** Resolves with false if the store has fallen silent. */
  private async catchUp(limitMs: number, neededMs: number): Promise<boolean> {
    const { clock, scheduler } = this.options;
    const { rounds, groups } = this;
    const [round, beganMs] = [rounds.begun, clock.monotonicMs()];
    this.phase = "catchingUp";
    this.wishedMs = limitMs;
    this.wake();
    let reached = { momentMs: groups.momentMs, atMs: beganMs };
    const isDone = (): boolean =>
      this.isOver || (rounds.ended > round && timeInEra(groups.momentMs) >= neededMs);
    while (!(await eventually(scheduler, POLL_MS, isDone))) {
      const nowMs = clock.monotonicMs();
      if (groups.momentMs > reached.momentMs) reached = { momentMs: groups.momentMs, atMs: nowMs };
      const isSilent = nowMs - Math.max(beganMs, this.progressMs) >= SILENCE_MS;
      if (timeInEra(groups.momentMs) >= neededMs ? isSilent : nowMs - reached.atMs >= AWAITED_MS)
        return false;
    }
    return true;
  }

  /** The record is the decision. After a crash, the next start finishes the promotion. */
  private takeOver(momentMs: number): void {
    const { storage, logger, restart } = this.options;
    writeStandbyRole(storage, { ...this.role, phase: "promoting", momentMs });
    const moment = new Date(momentMs).toISOString();
    logger.info({ moment }, "the standby is promoted, with the data up to this moment");
    restart(async () => {
      await this.groups.takeOver();
      writeStandbyRole(storage, { ...this.role, phase: "promoted", momentMs });
    });
  }

  private async follow(): Promise<void> {
    const { rounds } = this;
    while (!this.isOver) {
      const [round, wishedMs] = [++rounds.begun, this.wishedMs];
      const problem = await this.round().catch((error: unknown) => this.problemOf(error));
      if (this.isOver) break;
      this.note(problem);
      rounds.ended = round;
      const pauseMs =
        problem === undefined ? POLL_MS : RETRY_MS[problem.cause === "rebuild" ? "rebuild" : "store"];
      if (wishedMs === this.wishedMs) await this.sleep(pauseMs);
    }
    this.logs.follow([], this.groups.positions);
  }

  private sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.options.scheduler.after(ms, resolve);
      this.wake = (): void => {
        cancel();
        resolve();
      };
    });
  }

  private problemOf(error: unknown): Problem {
    if (!(error instanceof BasaltError)) throw error;
    this.rounds.failuresTotal++;
    this.logs.follow([], this.groups.positions);
    if (error.code === "ARCHIVE_STORE") return { cause: "store", text: error.message };
    const isOfFile = error.code === "ARCHIVE_DAMAGED" || error.code === "ARCHIVE_MISSING";
    const advice = isOfFile ? " If this lasts, run `basalt archive verify` on the primary." : "";
    return { cause: "archive", text: error.message + advice };
  }

  private note(problem: Problem | undefined): void {
    const { logger } = this.options;
    if (problem !== undefined && problem.text !== this.problem?.text)
      logger.error({ cause: problem.cause, problem: problem.text }, "the standby cannot follow its archive");
    if (problem === undefined && this.problem !== undefined)
      logger.info("the standby follows its archive again");
    this.problem = problem;
  }

  private readonly fail = (error: Error): void => {
    this.phase = "over";
    this.options.failed(error);
  };

  private readonly heard = (): void => {
    this.progressMs = this.options.clock.monotonicMs();
  };

  /** Goes as far as one reading of the window allows. */
  private async round(): Promise<Problem | undefined> {
    const { clock, delayMs, files, level } = this.options;
    const { wishedMs } = this;
    const isWanted = (): boolean => !this.isOver && wishedMs === this.wishedMs;
    const { window, problem: lostWindow } = await existingWindow(files);
    this.heard();
    if (!isWanted()) return undefined;
    if (window.cluster !== this.role.cluster)
      return {
        cause: "archive",
        text: `${files.target} has the archive of another cluster than this standby's.`,
      };
    level.raise(window.level);
    const limitMs = wishedMs ?? (delayMs === 0 ? Infinity : Math.floor(clock.wallMs()) - delayMs);
    for (let goal = nextGoal(window, this.groups, limitMs); goal !== undefined && isWanted();) {
      // The window's copy may be from before the standby's history.
      if ("reason" in goal && lostWindow !== undefined) break;
      if ("reason" in goal) return this.startAgain(goal.reason, window, limitMs, isWanted);
      if (this.options.isDiskShort()) return DISK;
      goal = (await this.advanceOrBreak(window, goal, isWanted)) ?? nextGoal(window, this.groups, limitMs);
    }
    if (lostWindow !== undefined) return { cause: "archive", text: lostWindow.message };
    const isOutrun =
      (timesOf(window)[0]?.fromMs ?? 0) > Math.max(limitMs, timeInEra(this.groups.momentMs) + 1);
    return isOutrun ? { cause: "archive", text: TOO_SHORT } : undefined;
  }

  private async advanceOrBreak(
    window: ArchiveWindow,
    goal: Goal,
    isWanted: () => boolean,
  ): Promise<Break | undefined> {
    try {
      await this.advance(window, goal, isWanted);
      return undefined;
    } catch (error) {
      if (!(error instanceof BasaltError) || error.code !== "ARCHIVE_MISSING") throw error;
      this.logs.follow([], this.groups.positions);
      const found = await breakInStore(this.options.files, window, this.groups, goal);
      if (found === undefined) throw error;
      return found;
    }
  }

  private async advance(window: ArchiveWindow, { span, ms }: Goal, isWanted: () => boolean): Promise<void> {
    const { groups, logs, options } = this;
    logs.extend();
    while (groups.momentMs < ms && !options.isDiskShort()) {
      logs.follow(groups.groups, groups.positions);
      const step = await logs.step({ files: options.files, window, span }, ms, this.heard);
      if (!isWanted()) return logs.follow([], groups.positions);
      this.applying = groups.apply(step, span).catch(this.fail);
      await this.applying;
      this.heard();
      this.note(undefined);
      // The reads that have waited go first.
      await new Promise<void>((resume) => options.scheduler.after(0, resume));
    }
  }

  /** The old data stay until the new ones are complete. So the standby can be read and promoted meanwhile. */
  private async startAgain(
    reason: string,
    window: ArchiveWindow,
    limitMs: number,
    isWanted: () => boolean,
  ): Promise<Problem | undefined> {
    const { rebuild, restart } = this.options;
    if (this.phase === "catchingUp") return { cause: "rebuild", text: reason };
    this.logs.follow([], this.groups.positions);
    if (this.problem?.cause !== "rebuild")
      this.note({ cause: "rebuild", text: `${reason} The standby starts again from a base.` });
    try {
      await rebuild(window, limitMs, isWanted);
    } catch (error) {
      if (!(error instanceof BasaltError)) throw error;
      if (!isWanted()) return undefined;
      this.rounds.failuresTotal++;
      return {
        cause: "rebuild",
        text: `${reason} The standby cannot start again from a base: ${error.message}`,
      };
    }
    if (!isWanted()) return undefined;
    this.phase = "over";
    restart();
    return undefined;
  }
}
