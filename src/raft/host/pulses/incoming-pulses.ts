// The pulses from one other node to this one. They stand for the heartbeats of the groups that the other node leads and
// this one follows.
import { IDLE_PULSE_MS } from "../../../base/primitives/index";
import type { Clock } from "../../../base/primitives/index";
import type { NodeId, Term } from "../../core/index";
import { mayAwaitBusyLeader } from "../leadership/busy-signs";
import type { LedGroup, Pulse, PulseAnswer } from "./pulse";

/** A replica on this node. */
export interface FollowingGroup {
  readonly id: number;
  follows(leader: NodeId, term: Term): boolean;
  /** From now on, pulses stand for the heartbeats of the group's leader in this term. */
  rest(pulses: IncomingPulses, term: Term): void;
  /** They no longer do. The last pulse came `ticks` ago. */
  resume(ticks: number): void;
}

/** The next check may come one idle interval later, which must be before the election timeout can end. */
const OVERDUE_MS = IDLE_PULSE_MS + 50;

export class IncomingPulses {
  private list = 0;
  /** The groups on the list in which this node follows the other one, and all others. */
  private readonly followed = new Set<FollowingGroup>();
  private readonly exceptions = new Set<number>();
  private ticksSincePulse = 0;
  /** All ticks so far. Resting groups have none of their own. */
  ticks = 0;
  /** The last pulse with the present list. */
  heardMs = 0;
  /** The last sign that the other node is busy. */
  private excusedMs = 0;
  /** A pulse to answer at the end of this turn. */
  private unanswered: { readonly list: number; readonly pulseMs: number } | undefined;

  constructor(
    readonly leader: NodeId,
    private readonly clock: Clock,
    private readonly electionTicks: number,
    private readonly groupOf: (id: number) => FollowingGroup | undefined,
  ) {}

  received({ list, groups }: Pulse, pulseMs: number): void {
    if (groups !== undefined) this.adopt(list, groups);
    this.unanswered = { list, pulseMs };
    if (list !== this.list) return;
    this.ticksSincePulse = 0;
    this.heardMs = this.clock.monotonicMs();
  }

  /** The other node is busy. Its next pulse may take a whole election timeout from now. */
  awaitNext(): void {
    const nowMs = this.clock.monotonicMs();
    if (!mayAwaitBusyLeader(this.heardMs, nowMs)) return;
    this.ticksSincePulse = 0;
    this.excusedMs = nowMs;
  }

  areSteady(nowMs: number): boolean {
    return this.list === 0 || nowMs - this.heardMs < OVERDUE_MS;
  }

  countMissedTicks(ticksSince: (ms: number) => number): void {
    this.ticksSincePulse = ticksSince(Math.max(this.heardMs, this.excusedMs));
  }

  /**
   * Call this when the groups have done the work of the turn. The answer must not claim that this node follows in a group
   * that it has just left.
   */
  takeAnswer(): PulseAnswer | undefined {
    const { unanswered } = this;
    if (unanswered === undefined) return undefined;
    this.unanswered = undefined;
    const { list, pulseMs } = unanswered;
    return { pulseMs, hasList: list === this.list, exceptions: [...this.exceptions] };
  }

  private adopt(list: number, groups: readonly LedGroup[]): void {
    const before = new Set(this.followed);
    this.list = list;
    this.followed.clear();
    this.exceptions.clear();
    for (const { group: id, term } of groups) {
      const group = this.groupOf(id);
      if (group?.follows(this.leader, term) !== true) {
        this.exceptions.add(id);
        continue;
      }
      before.delete(group);
      this.followed.add(group);
      group.rest(this, term);
    }
    for (const group of before) group.resume(0);
  }

  /** The group no longer follows the other node in the term on the list. */
  left(group: FollowingGroup): void {
    if (!this.followed.delete(group)) return;
    this.exceptions.add(group.id);
    group.resume(0);
  }

  /** After an election timeout without a pulse, the groups may elect other leaders. */
  tick(): void {
    this.ticks++;
    if (this.list === 0 || ++this.ticksSincePulse < this.electionTicks) return;
    const groups = [...this.followed];
    this.list = 0;
    this.followed.clear();
    this.exceptions.clear();
    // The groups count the present tick themselves.
    for (const group of groups) group.resume(this.electionTicks - 1);
  }
}
