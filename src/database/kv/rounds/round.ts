// Batches of several groups that take effect together or not at all. README.md has the protocol.
//
//   open ──seal──▶ sealed ──no member has an earlier round──▶ proposed ──all parts are committed──▶ committed
//     └──────────────┴───────── a member loses its leadership ───┴──▶ broken
import type { Scheduler } from "../../../base/primitives/index";
import type { Doubt } from "../batches/doubt";
import type { Verdict } from "../batches/release";
import type { HybridClock } from "../hybrid-clock";
import type { PartName } from "./round-rows";

/** A batch, as its round sees it. */
export interface RoundBatch {
  readonly sequence: number;
  round: Round | undefined;
  isAwaited: boolean;
}

/** A group, as a round sees it. */
export interface RoundMember {
  readonly hlc: HybridClock;
  /** The open batch should not be sealed yet. The member asks again when it may. */
  holdsBack(): boolean;
  /** Ends the open batch, and begins the next one. */
  close(): void;
  /** All earlier batches are proposed, and all earlier rounds are committed. */
  mayPropose(batch: RoundBatch): boolean;
  nameOf(batch: RoundBatch): PartName;
  /** Proposes the part of the batch that may be proposed. */
  proposePart(partners: readonly PartName[]): void;
  roundCommitted(): void;
  /** Evaluates nothing more, and breaks its other rounds. Adds itself and all their members to `broken`. */
  roundBroken(broken: Set<RoundMember>): void;
  /** Gives up its batches, and gets itself elected again. */
  renewTerm(): void;
  readonly doubt: Doubt | undefined;
}

interface Share {
  readonly member: RoundMember;
  readonly batch: RoundBatch;
}

export class Round {
  phase: "open" | "sealed" | "proposed" | "committed" | "broken" = "open";
  private readonly shares: Share[] = [];
  private loggedParts = 0;

  constructor(private readonly scheduler: Scheduler) {}

  /** Adds an open batch, and all that are in one round with it. */
  add(member: RoundMember, batch: RoundBatch): void {
    for (const share of batch.round?.shares ?? [{ member, batch }]) {
      share.batch.round = this;
      share.batch.isAwaited = true;
      this.shares.push(share);
    }
  }

  /** Whether the round should stay open for further commands. */
  get holdsBack(): boolean {
    return this.shares.some(({ member }) => member.holdsBack());
  }

  seal(): void {
    this.phase = "sealed";
    for (const { member } of this.shares) member.close();
    this.proposeIfReady();
  }

  proposeIfReady(): void {
    const { shares } = this;
    if (!shares.every(({ member, batch }) => member.mayPropose(batch))) return;
    this.phase = "proposed";
    this.equalizeClocks();
    const names = shares.map(({ member, batch }) => member.nameOf(batch));
    for (const [at, { member }] of shares.entries()) {
      member.proposePart(names.toSpliced(at, 1));
      if (this.isBroken) return;
    }
  }

  private get isBroken(): boolean {
    return this.phase === "broken";
  }

  /** One member's part is committed in its group. */
  partLogged(): void {
    if (++this.loggedParts < this.shares.length || this.isBroken) return;
    this.phase = "committed";
    // Each end must have a later time than all parts. Otherwise a restore to a moment could have an end, and lack a part.
    this.equalizeClocks();
    for (const { member } of this.shares) member.roundCommitted();
  }

  private equalizeClocks(): void {
    const { hlc: first } = this.shares[0]!.member;
    for (const { member } of this.shares) first.observe(member.hlc.ms, member.hlc.counter);
    for (const { member } of this.shares) member.hlc.observe(first.ms, first.counter);
  }

  /** A member cannot go on. Adds all groups whose batches rest on this round to `broken`. */
  break(broken: Set<RoundMember>): void {
    if (this.phase === "committed" || this.isBroken) return;
    this.phase = "broken";
    for (const { member } of this.shares) member.roundBroken(broken);
  }

  /** The outcome of a broken round. This node has copies of all its groups, so it sees which parts their next leaders commit. */
  whenDecided(done: (verdict: Verdict) => void): void {
    const verdicts: Verdict[] = [];
    const heard = (verdict: Verdict): void => {
      if (verdicts.push(verdict) < this.shares.length) return;
      done(verdicts.includes("notRun") ? "notRun" : verdicts.includes("unknown") ? "unknown" : "done");
    };
    // The members give up their batches one after the other, within this turn.
    this.scheduler.atTurnEnd("evaluate", () => {
      for (const { member, batch } of this.shares) member.doubt!.whenLogged(batch.sequence, heard);
    });
  }
}
