// A standby polls the window of its archive, and goes towards its newest moment step by step. A promotion ends that.
import { timesOf } from "../../storage/archive-files/index";
import type { ArchiveWindow, TimeRange } from "../../storage/archive-files/index";
import { BasaltError, timeInEra } from "../../base/primitives/index";
import type { Clock } from "../../base/primitives/index";
import { Nap, eventually, readStandbyRole, refused, writeStandbyRole } from "../../cluster/control/index";
import type {
  NodeLevel,
  PrepareRequest,
  PromoteStandbyRequest,
  StandbyCause,
  StandbyControl,
  StandbyRole,
  StandbyStatus,
} from "../../cluster/control/index";
import type { Logger } from "../../base/observability/index";
import type { Answer } from "../../cluster/peers/index";
import { ArchiveWatch, POLL_MS } from "./archive-watch";
import type { Reading } from "./archive-watch";
import { NEW_HISTORY, breakInStore, nextGoal } from "./goals";
import type { Break, Goal } from "./goals";
import { MergedLogs } from "./merged-logs";
import { ARCHIVE_STOPPED, Promotion, SWITCH_TEXTS } from "./promotion";
import type { PromotionOptions } from "./promotion";
import { StandbyGroups } from "./standby-groups";
import type { StandbyGroupsOptions } from "./standby-groups";

export interface StandbyOptions extends StandbyGroupsOptions, PromotionOptions {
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

/** A goal, and the times of the changes that must wait. */
type Way = Goal & { readonly held: TimeRange };

/** The clock of a primary that is right may be ahead of the standby's by this much. */
const MAX_AHEAD_MS = 10_000;
const RETRY_MS = { store: 1000, rebuild: 10_000 } as const;
/** As for the archive itself, whose lag is a part of this one. */
const BEHIND_MS = 15_000;
/** A promotion waits this long for a time that is not in the archive yet. */
const AWAITED_MS = 15_000;
const BUSY = refused("ABORTED", "The standby is being promoted, or stops.");
const DISK: Problem = {
  cause: "disk",
  text: "The standby's disk is short of space, so it takes no changes.",
};
const TOO_SHORT = "The archive does not keep its moments for as long as --delay. Raise its --keep.";

export class Standby implements StandbyControl {
  private readonly groups: StandbyGroups;
  private readonly logs: MergedLogs;
  private readonly role: StandbyRole;
  private readonly watch: ArchiveWatch;
  private readonly promotion: Promotion;
  private readonly nap: Nap;
  private phase: "following" | "preparing" | "promoting" | "over" = "following";
  /** A promotion puts this time in the place of the delay. */
  private wishedMs: number | undefined;
  private problem: Problem | undefined;
  /** The numbers of the last round that has begun, and of the last one that has ended. */
  private readonly rounds = { begun: 0, ended: 0, failuresTotal: 0 };
  private applying: Promise<void> = Promise.resolve();

  constructor(private readonly options: StandbyOptions) {
    this.groups = new StandbyGroups(options);
    this.logs = new MergedLogs(options.limits);
    this.role = readStandbyRole(options.storage)!;
    this.watch = new ArchiveWatch(options.files, options.clock);
    this.nap = new Nap(options.scheduler);
    this.promotion = new Promotion(options, {
      cluster: this.role.cluster,
      watch: this.watch,
      momentMs: () => this.groups.momentMs,
      isOver: () => this.isOver,
      problem: () => this.obstacle?.text ?? "",
      catchUp: (limitMs, neededMs) => this.catchUp(limitMs, neededMs),
    });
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
    this.nap.wake();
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
    const { switchState } = this.promotion;
    const problem = this.problemWith(switchState);
    return {
      isStandby: true,
      source: files.target,
      cluster: this.role.cluster,
      momentMs,
      lagMs,
      delayMs,
      isBehind: lagMs - delayMs > BEHIND_MS + this.watch.restMs,
      cause: problem?.cause ?? "",
      problem: problem?.text ?? "",
      switchState: this.phase === "promoting" ? "promoting" : switchState,
    };
  }

  async promote(request: PromoteStandbyRequest): Promise<Answer<StandbyStatus>> {
    const { untilMs, staysPut } = request;
    if (this.phase !== "following") return BUSY;
    if (untilMs !== 0 && untilMs < timeInEra(this.groups.momentMs))
      return refused(
        "FAILED_PRECONDITION",
        "The standby is past that time, and cannot go back. To get that moment, use: basalt restore",
      );
    this.phase = "promoting";
    // It must not pass the wanted moment while the promotion asks the store.
    if (staysPut || untilMs !== 0) this.wishedMs = timeInEra(this.groups.momentMs);
    const refusal = await this.promotion.decide(request);
    if (this.isOver) return refused("ABORTED", "The standby has stopped.");
    const { window } = this.watch;
    // The primary may have handed over meanwhile.
    if (refusal !== undefined && !(window && this.promotion.isChosenBy(window))) return this.resume(refusal);
    const lack =
      staysPut || this.obstacle === undefined
        ? ""
        : `The archive may have later changes. ${this.obstacle.text}`;
    await this.stop();
    const { status } = this;
    this.takeOver(status.momentMs);
    return { value: { ...status, problem: lack } };
  }

  async prepareSwitch(request: PrepareRequest): ReturnType<StandbyControl["prepareSwitch"]> {
    if (this.phase !== "following") return BUSY;
    this.phase = "preparing";
    return this.resume(await this.promotion.prepare(request));
  }

  private get isOver(): boolean {
    return this.phase === "over";
  }

  /** What keeps the standby from following. */
  private get obstacle(): Problem | undefined {
    const { hang } = this.watch;
    return this.problem ?? (hang === "" ? undefined : { cause: "store", text: hang });
  }

  private problemWith(switchState: Promotion["switchState"]): Problem | undefined {
    const { obstacle } = this;
    if (switchState === "left") return { cause: "left", text: SWITCH_TEXTS.left };
    if (this.promotion.isArchiveStopped) return obstacle ?? { cause: "archive", text: ARCHIVE_STOPPED };
    if (switchState === "none") return obstacle;
    return {
      cause: obstacle?.cause ?? "switch",
      text: `${obstacle?.text ?? ""} ${SWITCH_TEXTS[switchState]}`.trim(),
    };
  }

  private resume<T>(answer: T): T {
    if (!this.isOver) this.phase = "following";
    this.wishedMs = undefined;
    this.nap.wake();
    return answer;
  }

  /** As in `Follower`. A round may take any time, as long as the store keeps sending. */
  private async catchUp(limitMs: number, neededMs: number): Promise<boolean> {
    const { clock, scheduler } = this.options;
    const { rounds, groups, watch } = this;
    const beganMs = clock.monotonicMs();
    const isHung = (): boolean => watch.hang !== "" && clock.monotonicMs() - beganMs >= POLL_MS;
    this.wishedMs = limitMs;
    this.nap.wake();
    for (let movedMs = beganMs; !this.isOver && !isHung();) {
      const [round, beforeMs] = [rounds.begun, groups.momentMs];
      while (rounds.ended <= round && !this.isOver && !isHung())
        await eventually(scheduler, POLL_MS, () => rounds.ended > round);
      if (groups.momentMs > beforeMs) movedMs = clock.monotonicMs();
      const hasWaited = timeInEra(groups.momentMs) >= neededMs || clock.monotonicMs() - movedMs >= AWAITED_MS;
      if (watch.isFailing ? watch.isGone : hasWaited || this.problem?.cause === "rebuild") break;
    }
    if (!watch.isGone && this.problem !== DISK) return true;
    const isOwn = watch.window?.cluster === this.role.cluster;
    const goal = isOwn ? nextGoal(watch.window!, groups, limitMs, this.futureMs) : undefined;
    return goal === undefined || "reason" in goal;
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
    const { rounds, watch, promotion } = this;
    while (!this.isOver) {
      const round = ++rounds.begun;
      const problem = await this.round().catch((error: unknown) => this.problemOf(error));
      if (this.isOver) break;
      this.note(problem);
      rounds.ended = round;
      const isAwaited = this.phase !== "following" || promotion.switchState === "joined";
      const usualMs =
        problem === undefined ? watch.pollMs : RETRY_MS[problem.cause === "rebuild" ? "rebuild" : "store"];
      await this.nap.take(isAwaited && problem?.cause !== "rebuild" ? POLL_MS : usualMs);
    }
    this.logs.follow([], this.groups.positions);
  }

  private problemOf(error: unknown): Problem {
    if (!(error instanceof BasaltError)) throw error;
    this.rounds.failuresTotal++;
    this.logs.follow([], this.groups.positions);
    if (error.code === "ARCHIVE_STORE") {
      this.watch.failed();
      return { cause: "store", text: error.message };
    }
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

  /** Goes as far as one reading of the window allows. */
  private async round(): Promise<Problem | undefined> {
    const before = this.promotion.switchState;
    const { wishedMs } = this;
    const reading = await this.watch.read();
    if (this.promotion.switchState === "left" && before !== "left")
      this.options.logger.error({ problem: SWITCH_TEXTS.left }, "the standby is left behind");
    const problem = await this.advanceBy(reading, wishedMs).catch((error: unknown) => {
      if ((error as BasaltError).code !== "ARCHIVE_STORE") this.watch.worked();
      throw error;
    });
    this.watch.worked();
    return problem;
  }

  /** Later times come from a wrong clock, so the standby does not wait for them. */
  private get futureMs(): number {
    return this.options.clock.wallMs() + MAX_AHEAD_MS;
  }

  private async advanceBy(
    { window, problem: lostWindow }: Reading,
    wishedMs: number | undefined,
  ): Promise<Problem | undefined> {
    const { clock, delayMs, files, level } = this.options;
    const isWanted = (): boolean => !this.isOver && wishedMs === this.wishedMs;
    if (!isWanted()) return undefined;
    if (window.cluster !== this.role.cluster)
      return {
        cause: "archive",
        text: `${files.target} has the archive of another cluster than this standby's.`,
      };
    level.raise(window.level);
    // A promotion that is under way has its own caller to answer.
    if (this.promotion.isChosenBy(window) && this.phase !== "promoting") {
      this.phase = "over";
      return void this.takeOver(timeInEra(this.groups.momentMs));
    }
    const limitMs = wishedMs ?? (delayMs === 0 ? Infinity : Math.floor(clock.wallMs()) - delayMs);
    // A goal in a new era says nothing about the times of the last changes before it.
    const held = { fromMs: limitMs + 1, toMs: this.futureMs };
    const next = (): Goal | Break | undefined => nextGoal(window, this.groups, limitMs, held.toMs);
    for (let goal = next(); goal !== undefined && isWanted();) {
      // The window's copy may be from before the standby's history.
      if ("reason" in goal && lostWindow !== undefined) break;
      if ("reason" in goal) return this.startAgain(goal.reason, window, limitMs, isWanted);
      if (this.options.isDiskShort()) return DISK;
      const end = await this.advanceOrBreak(window, { ...goal, held }, isWanted);
      goal = end === "held" ? undefined : (end ?? next());
    }
    if (lostWindow !== undefined) return { cause: "archive", text: lostWindow.message };
    const isOutrun =
      (timesOf(window)[0]?.fromMs ?? 0) > Math.max(limitMs, timeInEra(this.groups.momentMs) + 1);
    return isOutrun ? { cause: "archive", text: TOO_SHORT } : undefined;
  }

  private async advanceOrBreak(
    window: ArchiveWindow,
    goal: Way,
    isWanted: () => boolean,
  ): Promise<Break | "held" | undefined> {
    try {
      return await this.advance(window, goal, isWanted);
    } catch (error) {
      if (!(error instanceof BasaltError)) throw error;
      this.logs.follow([], this.groups.positions);
      // A primary that was put back cannot notice that if the store has lost all files.
      if (error.code === "ARCHIVE_FORKED") return { reason: NEW_HISTORY };
      if (error.code !== "ARCHIVE_MISSING") throw error;
      const found = await breakInStore(this.options.files, window, this.groups, goal);
      if (found === undefined) throw error;
      return found;
    }
  }

  private async advance(
    window: ArchiveWindow,
    { span, ms, held }: Way,
    isWanted: () => boolean,
  ): Promise<"held" | undefined> {
    const { groups, logs, options } = this;
    logs.extend();
    while (groups.momentMs < ms && !options.isDiskShort()) {
      logs.follow(groups.groups, groups.positions);
      const step = await logs.step({ files: options.files, window, span }, ms, held);
      if (!isWanted()) return void logs.follow([], groups.positions);
      this.applying = groups.apply(step, span).catch(this.fail);
      await this.applying;
      this.watch.worked();
      this.note(undefined);
      // The reads that have waited go first.
      await new Promise<void>((resume) => options.scheduler.after(0, resume));
      if (step.isHeld === true) return "held";
    }
    return undefined;
  }

  /** The old data stay until the new ones are complete. So the standby can be read and promoted meanwhile. */
  private async startAgain(
    reason: string,
    window: ArchiveWindow,
    limitMs: number,
    isWanted: () => boolean,
  ): Promise<Problem | undefined> {
    const { rebuild, restart } = this.options;
    if (this.wishedMs !== undefined) return { cause: "rebuild", text: reason };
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
