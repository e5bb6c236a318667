// The coordinator's side of two-phase commit: it sends the prepares of an attempt, and finds out whether all groups have prepared.
//
//   every group says yes ──▶ committed ──▶ tell the groups. The home thereby also learns that the coordinator knows
//   a group says no ───────▶ refused
//   an answer is lost ─────▶ ask the home until it knows ──▶ committed, refused or unknown
import { SLOT_COUNT, rarely, reached } from "../../../base/primitives/index";
import type { Clock } from "../../../base/primitives/index";
import { FIRST_TIME, laterIfAny, laterTime } from "../../kv/index";
import type { Site } from "../../kv/index";
import type { RowRoutes } from "../../routing/index";
import { encodeEffects, locksAllKeys } from "../effects";
import type { Effect } from "../effects";
import type { Attempt, HlcTime, PrepareRequest, TransactionOutcome, TransactionRequest } from "../protocol";

/** dispatch/leader-changes.ts. Both call `resume` after the next change of a leader, and within a second at the latest. */
export interface LeaderEvents {
  next(resume: () => void, limitMs?: number): void;
  /** A leader that is known, and has refused, gets only a short pause. */
  beforeRetry(site: Site | undefined, resume: () => void): void;
}

export interface DecisionScope {
  readonly clock: Clock;
  readonly changes: LeaderEvents;
  readonly routes: RowRoutes;
  siteOf(group: number): Site | undefined;
  send(group: number, request: TransactionRequest, done: (outcome: TransactionOutcome) => void): void;
}

/** One of the methods is called, once. */
export interface DecisionListener {
  /** Every group has prepared. `index` is the commit index of the home. */
  committed(index: number): void;
  /** A group has certainly not prepared, and never will. */
  refused(outcome: TransactionOutcome, group: number): void;
  aborted(): void;
  unknown(): void;
}

/** One group's part of the attempt. */
export interface Part extends Pick<PrepareRequest, "clock" | "hasRead" | "isBlind" | "judgedMs"> {
  readonly effects: readonly Effect[];
}

/** A home that has not decided is asking the other groups. It does not tell the coordinator their answers. */
const UNDECIDED_PAUSE_MS = 100;
/** For all waits for leaders together. */
const TIMEOUT_MS = 10_000;
/** If a wait takes longer, this process was paused, and the groups may have had leaders all the time. */
const LONGEST_WAIT_MS = 1000;

export class Decision {
  private readonly participants: readonly number[];
  private readonly home: number;
  private phase: "preparing" | "askingHome" | "decided" = "preparing";
  private unanswered: number;
  /** The latest time in the answers. When all have come, it is the commit time. */
  private time: HlcTime | undefined;
  /** The latest clock in the answers. */
  private clock = FIRST_TIME;
  private index = 0;
  private locksAll = false;
  private waitedMs = 0;

  constructor(
    private readonly scope: DecisionScope,
    private readonly attempt: Attempt,
    groups: ReadonlySet<number>,
    private readonly listener: DecisionListener,
  ) {
    this.participants = [...groups].sort((one, other) => one - other);
    this.home = this.participants[0]!;
    this.unanswered = groups.size;
  }

  prepare(partOf: (group: number) => Part): void {
    const { attempt, participants, scope } = this;
    for (const group of participants) {
      const part = partOf(group);
      const effects = encodeEffects(part.effects);
      const locksAll = part.effects.some(locksAllKeys);
      this.locksAll ||= locksAll;
      const request = {
        kind: "prepare",
        attempt,
        participants,
        ...part,
        effects,
        isRemembered: true,
      } as const;
      scope.send(group, request, (outcome) => this.answered(group, locksAll, outcome));
    }
  }

  /** The attempt has ended. Answers do not matter any more. */
  abandon(): void {
    this.phase = "decided";
  }

  private answered(group: number, locksAll: boolean, outcome: TransactionOutcome): void {
    if (this.phase === "decided") return;
    if (outcome.kind === "done" && rarely("a coordinator misses an answer"))
      return this.answered(group, locksAll, { kind: "unanswered" });
    if (outcome.kind === "done") {
      this.time = laterIfAny(this.time, outcome.time);
      this.clock = laterTime(this.clock, outcome.clock);
      if (group === this.home) this.index = outcome.index ?? 0;
      if (--this.unanswered === 0) this.committed();
    } else if (outcome.kind !== "unanswered" && !(locksAll && this.mayBeRemoved(group))) {
      this.phase = "decided";
      this.listener.refused(outcome, group);
    } else if (this.phase === "preparing") {
      this.phase = "askingHome";
      this.askHome();
    }
  }

  /** The home commits a transaction over all keys without a group that is removed. So the "no" of a group without slots is not definite. */
  private mayBeRemoved(group: number): boolean {
    if (group === this.home) return false;
    for (let slot = 0; slot < SLOT_COUNT; slot++)
      if (this.scope.routes.siteOf(slot).group === group) return false;
    return true;
  }

  /** A group may have prepared or not. The home finds out. */
  private askHome(): void {
    const { attempt, scope } = this;
    scope.send(this.home, { kind: "outcome", attempt, isRemembered: true }, (answer) => {
      if (this.phase === "decided") return;
      if (answer.kind === "outcome" && answer.outcome === "committed") {
        reached("a coordinator learns of a commit by asking the home");
        this.time = answer.time;
        this.clock = answer.clock ?? this.clock;
        this.index = answer.index ?? 0;
        return this.committed();
      }
      const outcome = answer.kind === "outcome" ? answer.outcome : undefined;
      const areLed = this.participants.every((group) => (scope.siteOf(group)?.leader ?? 0) !== 0);
      // While all groups have leaders, the decision will come. A long write may delay it.
      if (outcome === "undecided" && areLed) this.waitedMs = 0;
      if (outcome === "aborted" || outcome === "unknown" || this.waitedMs >= TIMEOUT_MS) {
        this.phase = "decided";
        return outcome === "aborted" ? this.listener.aborted() : this.listener.unknown();
      }
      const again = this.afterWait(() => this.askHome());
      if (outcome === "undecided") scope.changes.next(again, areLed ? UNDECIDED_PAUSE_MS : undefined);
      else scope.changes.beforeRetry(scope.siteOf(this.home), again);
    });
  }

  private committed(): void {
    reached("a coordinator knows of a commit");
    this.phase = "decided";
    this.listener.committed(this.index);
    this.waitedMs = 0;
    const { attempt, scope, time, clock, participants } = this;
    const endsEarly = participants.length > 1 && !this.locksAll;
    const skipsHome = endsEarly && rarely("only the other groups hear of a commit");
    if (!skipsHome) this.tellHome();
    if (!endsEarly || (!skipsHome && rarely("only the home hears of a commit"))) return;
    // Their locks end a commit sooner. If this is lost, the home tells them.
    for (const group of participants.slice(1))
      scope.send(group, { kind: "commit", attempt, time, clock }, () => undefined);
  }

  /** If no message arrives, the home asks the others. But then it has to remember the outcome for a minute. */
  private tellHome(): void {
    const { attempt, scope, time, clock } = this;
    scope.send(this.home, { kind: "commit", attempt, time, clock }, ({ kind }) => {
      if (kind === "done" || this.waitedMs >= TIMEOUT_MS) return;
      scope.changes.beforeRetry(
        scope.siteOf(this.home),
        this.afterWait(() => this.tellHome()),
      );
    });
  }

  /** Adds the time from now until the result is called to `waitedMs`. */
  private afterWait(next: () => void): () => void {
    const { clock } = this.scope;
    const sinceMs = clock.monotonicMs();
    return () => {
      this.waitedMs += Math.min(clock.monotonicMs() - sinceMs, LONGEST_WAIT_MS);
      next();
    };
  }
}
