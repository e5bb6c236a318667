// Decides whether a standby may become the primary. It may when the window names its ticket as the successor:
//
//   planned switch   the primary writes that, after it has handed over (cluster/control/archive/README.md)
//   lost primary     the standby writes that, if the window has stopped changing. The write is conditional, so only one standby succeeds
//
// Without the store, nothing can be known or recorded, and a stopped archive says nothing about its primary. Then only force promotes.
import { writeWindow } from "../../storage/archive-files/index";
import type { ArchiveFiles, ArchiveWindow } from "../../storage/archive-files/index";
import { BasaltError, timeInEra } from "../../base/primitives/index";
import type { Clock, Scheduler, SeededRandom } from "../../base/primitives/index";
import { eventually, refused } from "../../cluster/control/index";
import type { PrepareRequest, PromoteStandbyRequest } from "../../cluster/control/index";
import { ALL_READ_ONLY } from "../../database/kv/index";
import type { ReadOnlyGroups } from "../../database/kv/index";
import type { Answer } from "../../cluster/peers/index";
import type { Storage } from "../../storage/engine/index";
import { POLL_MS } from "./archive-watch";
import type { ArchiveWatch, Reading } from "./archive-watch";
import { readClaims, readTicket, writeClaims, writeTicket } from "./standby-rows";
import type { Ticket } from "./standby-rows";

export interface PromotionOptions {
  readonly files: ArchiveFiles;
  readonly storage: Storage;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly random: SeededRandom;
  readonly readOnly: ReadOnlyGroups;
}

/** The standby, as its promotion needs it. */
export interface Follower {
  readonly cluster: string;
  readonly watch: ArchiveWatch;
  /** With its era. */
  readonly momentMs: () => number;
  readonly isOver: () => boolean;
  /** Why it cannot follow. Empty if it can. */
  readonly problem: () => string;
  /** Resolves with false if the archive is known to have more up to `limitMs`, which the store or the disk keeps from the standby. */
  readonly catchUp: (limitMs: number, neededMs: number) => Promise<boolean>;
}

export type SwitchState = "none" | "stopped" | "joined" | "left";
type Refusal = Extract<Answer<never>, { refusal: unknown }>;

/** Even a store that has been gone for long gets this time to answer. */
const LAST_CHANCE_MS = 2000;
/** A primary whose writes are stopped goes on writing the window. */
const CLAIM_TRIES = 20;
const KEPT_CLAIMS = 100;
const STILL = "The node is still a standby.";
const FORCE = "To promote it although there may then be two primaries, add --force.";
export const ARCHIVE_STOPPED =
  "The primary has stopped this archive, and may run on without it. The standby gets no later changes. If the archive has moved, start the standby in an empty directory, with the new place.";
export const SWITCH_TEXTS: Readonly<Record<SwitchState, string>> = {
  none: "",
  stopped: "The primary has stopped its writes for a switch, so another standby may be the primary by now.",
  joined:
    "A switch to this standby has not ended. To finish it, run `basalt standby promote --primary` again. To cancel it, run `basalt standby cancel-switch` on the primary. The standby learns of that only through its archive.",
  left: "After a switch or a promotion, another standby is the primary. This one gets no more changes. Start it in an empty directory, with the new primary's archive.",
};
const UNKNOWN = "The standby cannot find out whether the primary runs.";
const UNRECORDED =
  "The primary is silent, but the standby cannot record its promotion, which keeps the old primary and other standbys from taking writes. That needs the right to write to the archive.";
const ALIVE = refused(
  "FAILED_PRECONDITION",
  `The primary is running: it still writes its archive. ${STILL} Stop the primary, or switch over with --primary. ${FORCE}`,
);

function needsForce(reason: string): Refusal {
  return refused("FAILED_PRECONDITION", `${reason} ${STILL} ${FORCE}`);
}

export class Promotion {
  private own: Ticket | undefined;
  /** The tickets of the latest claims. Their writes may arrive when `own` is a newer ticket, also after a restart. */
  private claims: readonly string[];

  constructor(
    private readonly options: PromotionOptions,
    private readonly follower: Follower,
  ) {
    this.own = readTicket(options.storage);
    this.claims = readClaims(options.storage);
  }

  get isArchiveStopped(): boolean {
    const { window } = this.follower.watch;
    return window?.cluster === this.follower.cluster && window.keeper?.hasStopped === true;
  }

  get switchState(): SwitchState {
    const { window } = this.follower.watch;
    const isOwn = window?.cluster === this.follower.cluster;
    if (isOwn && window.successor !== undefined && !this.isChosenBy(window)) return "left";
    const stoppedMs = this.own?.stoppedMs ?? 0;
    if (stoppedMs > this.momentMs || (stoppedMs > 0 && this.areWritesStopped)) return "joined";
    return this.areWritesStopped ? "stopped" : "none";
  }

  isChosenBy({ successor }: ArchiveWindow): boolean {
    return successor !== undefined && (successor === this.own?.ticket || this.claims.includes(successor));
  }

  /** Each attempt gets a new ticket, so an earlier copy of this directory does not have it. */
  async prepare({
    attempt,
    momentMs,
  }: PrepareRequest): Promise<Answer<{ ticket: string; momentMs: number }>> {
    const before = this.own;
    // The window may name the present ticket.
    if (this.follower.watch.window === undefined)
      return refused("ABORTED", "The standby has not read its archive yet.");
    if (attempt !== 0 && attempt < (before?.attempt ?? 0))
      return refused("ABORTED", "A later switch has begun.");
    if (this.switchState === "left") return refused("ABORTED", SWITCH_TEXTS.left);
    if (this.isArchiveStopped) return refused("FAILED_PRECONDITION", `${ARCHIVE_STOPPED} ${STILL}`);
    const kept = attempt !== 0 && attempt === before?.attempt ? before.ticket : undefined;
    const ticket = this.store({ attempt, stoppedMs: momentMs }, kept);
    const refusal = await this.reach(Infinity, momentMs);
    // Nobody has the ticket, so this standby is no part of the switch. Its archive may never tell it the outcome.
    if (refusal !== undefined && !this.follower.isOver()) this.store({ attempt, stoppedMs: 0 }, ticket);
    return refusal ?? { value: { ticket, momentMs: this.momentMs } };
  }

  /** Resolves with undefined if the standby may take over. */
  async decide({
    staysPut,
    untilMs,
    atLeastMs,
    isForced,
  }: PromoteStandbyRequest): Promise<Refusal | undefined> {
    const reach = async (): Promise<Refusal | undefined> =>
      staysPut
        ? this.unlessAt(Math.max(untilMs, atLeastMs))
        : this.reach(untilMs || Infinity, Math.max(untilMs, atLeastMs));
    // A switch of level 6 names the end of the primary's writes.
    if (isForced || atLeastMs !== 0) {
      const refusal = await reach();
      if (refusal !== undefined || isForced) return refusal;
      if (this.areWritesStopped) return this.claimFromStopped();
    }
    // This comes first, because a delayed standby cannot take back what it has applied.
    const silent = await this.awaitSilence();
    if ("refusal" in silent) return silent;
    // The last changes may begin a switch, or cancel one.
    const refusal = (await reach()) ?? this.unlessFree();
    if (refusal !== undefined) return refusal;
    const claimed = await this.claim(silent);
    return claimed === "changed" ? (this.unlessFree() ?? ALIVE) : claimed;
  }

  private get momentMs(): number {
    return timeInEra(this.follower.momentMs());
  }

  private get areWritesStopped(): boolean {
    return this.options.readOnly.has(ALL_READ_ONLY);
  }

  private store(attempt: Omit<Ticket, "ticket">, kept?: string): string {
    const { random, storage } = this.options;
    const part = (): string => random.next32().toString(16).padStart(8, "0");
    this.own = { ...attempt, ticket: kept ?? part() + part() };
    writeTicket(storage, this.own);
    return this.own.ticket;
  }

  private async reach(limitMs: number, neededMs: number): Promise<Refusal | undefined> {
    const { catchUp, problem } = this.follower;
    const hasAll = await catchUp(limitMs, neededMs);
    if (hasAll || neededMs !== 0) return this.unlessAt(neededMs);
    const advice = "Try again. To promote it without these changes, add: --at current";
    return refused("FAILED_PRECONDITION", `The archive has later changes. ${problem()} ${STILL} ${advice}`);
  }

  private unlessAt(neededMs: number): Refusal | undefined {
    if (this.momentMs >= neededMs) return undefined;
    const reason = this.follower.problem() || "The archive does not reach that time.";
    return refused("FAILED_PRECONDITION", `${reason} ${STILL}`);
  }

  private unlessFree(): Refusal | undefined {
    const { switchState } = this;
    if (this.isArchiveStopped && switchState !== "left") return needsForce(ARCHIVE_STOPPED);
    return switchState === "none"
      ? undefined
      : refused("ABORTED", `${SWITCH_TEXTS[switchState]} ${STILL} ${FORCE}`);
  }

  /** Resolves with the last window of a primary that has fallen silent. */
  private async awaitSilence(): Promise<Reading | Refusal> {
    const { watch, cluster, isOver } = this.follower;
    const { scheduler, clock } = this.options;
    const beganMs = clock.monotonicMs();
    for (let first: string | undefined; !isOver(); await eventually(scheduler, POLL_MS, isOver)) {
      const reading = await this.ask(watch.read());
      if (reading instanceof BasaltError) {
        const isFinal = reading.code === "ARCHIVE_LEVEL" || reading.code === "ARCHIVE_KEY";
        if (isFinal || (watch.isGone && clock.monotonicMs() - beganMs >= LAST_CHANCE_MS))
          return this.unlessFree() ?? needsForce(`${UNKNOWN} ${reading.message}`);
        continue;
      }
      if (reading.window.cluster !== cluster)
        return needsForce(`${UNKNOWN} Its place has the archive of another cluster.`);
      first ??= reading.text;
      if (reading.text !== first || this.isArchiveStopped || this.switchState === "left")
        return this.unlessFree() ?? ALIVE;
      if (reading.isOverdue) return reading;
    }
    return refused("ABORTED", "The standby has stopped.");
  }

  private async claimFromStopped(): Promise<Refusal | undefined> {
    for (let tries = 0; tries < CLAIM_TRIES; tries++) {
      const reading = await this.ask(this.follower.watch.read());
      if (reading instanceof BasaltError)
        return refused("FAILED_PRECONDITION", `${reading.message} ${STILL}`);
      if (this.switchState === "left") return this.unlessFree()!;
      const outcome = await this.claim(reading);
      if (outcome !== "changed") return outcome;
    }
    return refused("ABORTED", `The window keeps changing. ${STILL} Try again.`);
  }

  /** Resolves with undefined if the window names this standby, and with "changed" if somebody else has written it since this reading. */
  private async claim({ window, version, text }: Reading): Promise<Refusal | "changed" | undefined> {
    // An earlier claim has arrived.
    if (this.isChosenBy(window)) return undefined;
    const successor = this.store({ attempt: 0, stoppedMs: this.own?.stoppedMs ?? 0 });
    this.claims = [...this.claims, successor].slice(-KEPT_CLAIMS);
    writeClaims(this.options.storage, this.claims);
    // A store that ignores conditions still shows most changes here.
    const before = await this.ask(this.follower.watch.read());
    if (!(before instanceof BasaltError) && before.text !== text) return "changed";
    const isWritten = await this.ask(writeWindow(this.options.files, { ...window, successor }, version));
    if (isWritten === true) return undefined;
    // The answer may have been lost.
    const after = await this.ask(this.follower.watch.read());
    if (!(after instanceof BasaltError) && this.isChosenBy(after.window)) return undefined;
    if (isWritten === false) return "changed";
    const doubt =
      after instanceof BasaltError
        ? " If the write has arrived after all, the standby promotes itself when it reads that."
        : "";
    return needsForce(`${UNRECORDED} ${isWritten.message}${doubt}`);
  }

  /** Waits for as long as the store sends anything. */
  private async ask<T>(request: Promise<T>): Promise<T | BasaltError> {
    const { watch, isOver } = this.follower;
    let isSettled = false;
    const outcome = request
      .catch((error: unknown) => {
        if (!(error instanceof BasaltError)) throw error;
        return error;
      })
      .finally(() => {
        isSettled = true;
      });
    while (!(await eventually(this.options.scheduler, LAST_CHANCE_MS, () => isSettled)))
      if (watch.hang !== "" || isOver())
        return new BasaltError("ARCHIVE_STORE", watch.hang || "The standby has stopped.");
    return outcome;
  }
}
