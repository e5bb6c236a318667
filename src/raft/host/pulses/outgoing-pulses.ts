// The pulses from this node to one other node. They stand for the heartbeats of the groups that this node leads and the
// other one follows.
import type { Clock } from "../../../base/primitives/index";
import type { NodeId, RandomSource, Term } from "../../core/index";
import type { PulseAnswer, PulseSender } from "./pulse";

/** A group that this node leads. */
export interface LeadingGroup {
  readonly id: number;
  /** The group needs its own heartbeats again. */
  wake(): void;
  /** The other node says that it does not follow. */
  notFollowed(): void;
}

interface Listed {
  readonly group: LeadingGroup;
  readonly term: Term;
  /** Only pulses that were sent after this time stand for the group. */
  readonly sinceMs: number;
}

/** After this many ticks without an answer, the groups send their own heartbeats again. */
const TIMEOUT_TICKS = 5;
/** With slower answers, a lease could end between two pulses of an idle node. */
const MAX_ROUND_TRIP_MS = 150;

export class OutgoingPulses {
  private readonly listed = new Map<number, Listed>();
  /** Groups that rest although this node is silent. They wake up when it is heard again. */
  private readonly restingWithout = new Set<LeadingGroup>();
  private list = 0;
  private listMs = 0;
  private isChanged = false;
  /** The other node has the present list. */
  private isKnown = true;
  /** When the newest answered pulse was sent. */
  private answeredMs = 0;
  private roundTripMs = 0;
  /** When the first pulse after the last answer was sent. */
  private unansweredMs = Infinity;
  private ticksSinceAnswer = 0;
  private ticksSinceContact = 0;

  constructor(
    private readonly to: NodeId,
    private readonly sender: PulseSender,
    private readonly clock: Clock,
    private readonly random: RandomSource,
    /** A node counts as silent after this many ticks without any message from it. */
    private readonly silenceTicks: number,
  ) {}

  /** The other node has answered a heartbeat of the group in this term. */
  add(group: LeadingGroup, term: Term): void {
    if (this.listed.has(group.id)) return;
    this.listed.set(group.id, { group, term, sinceMs: this.clock.monotonicMs() });
    this.isChanged = true;
  }

  /** This node no longer leads the group in that term, or its members have changed. */
  remove(group: LeadingGroup): void {
    if (this.listed.delete(group.id)) this.isChanged = true;
    this.restingWithout.delete(group);
  }

  /** When the newest pulse was sent in answer to which the other node said that it follows the group's leader. 0: never. */
  answeredFor(group: LeadingGroup): number {
    const sinceMs = this.listed.get(group.id)?.sinceMs ?? Number.POSITIVE_INFINITY;
    return this.answeredMs > sinceMs ? this.answeredMs : 0;
  }

  /** Whether the pulses are as good as heartbeats of the group now. */
  standFor(group: LeadingGroup): boolean {
    return this.ticksSinceAnswer < TIMEOUT_TICKS && this.answeredFor(group) > 0;
  }

  get isSilent(): boolean {
    return this.ticksSinceContact >= this.silenceTicks;
  }

  /** The group rests, and wakes up when the silent node is heard again. */
  restWithout(group: LeadingGroup): void {
    this.restingWithout.add(group);
  }

  /** Any message has come from the other node. */
  heard(): void {
    this.ticksSinceContact = 0;
    if (this.restingWithout.size === 0) return;
    for (const group of this.restingWithout) group.wake();
    this.restingWithout.clear();
  }

  answered({ pulseMs, hasList, exceptions }: PulseAnswer): void {
    if (pulseMs >= this.listMs) this.isKnown = hasList;
    if (!hasList) return;
    for (const id of exceptions) {
      const listed = this.listed.get(id);
      if (listed === undefined || listed.sinceMs >= pulseMs) continue;
      this.remove(listed.group);
      listed.group.notFollowed();
    }
    this.answeredMs = Math.max(this.answeredMs, pulseMs);
    this.ticksSinceAnswer = 0;
    this.roundTripMs = this.clock.monotonicMs() - pulseMs;
    this.unansweredMs = Infinity;
  }

  areSteady(nowMs: number): boolean {
    if (this.restingWithout.size > 0) return false;
    if (this.listed.size === 0) return !this.mustTellEnd;
    return Math.max(this.roundTripMs, nowMs - this.unansweredMs) < MAX_ROUND_TRIP_MS;
  }

  countMissedTicks(ticksSince: (ms: number) => number): void {
    const missed = Math.min(ticksSince(this.unansweredMs), TIMEOUT_TICKS - 1);
    this.ticksSinceAnswer = Math.max(this.ticksSinceAnswer, missed);
  }

  sendIfWanted(): void {
    if (this.listed.size > 0 || this.mustTellEnd) this.send();
  }

  /** `isDue`: it is time for a pulse. */
  tick(isDue: boolean): void {
    this.ticksSinceContact++;
    if (++this.ticksSinceAnswer === TIMEOUT_TICKS) for (const { group } of this.listed.values()) group.wake();
    if (this.isSilent) {
      // When the node is back, it answers heartbeats before its groups are listed again.
      this.listed.clear();
      this.isChanged = true;
      if (isDue && this.restingWithout.size > 0) this.sender.probe(this.to);
    } else if (isDue) {
      this.sendIfWanted();
    }
  }

  /**
   * The list is empty, and the other node may not know. It is told a few times. Otherwise, it notices that no pulses
   * come.
   */
  private get mustTellEnd(): boolean {
    return (this.isChanged || !this.isKnown) && this.ticksSinceAnswer < TIMEOUT_TICKS;
  }

  private send(): void {
    if (this.isChanged) {
      this.isChanged = false;
      this.isKnown = false;
      this.list = 1 + this.random.below(2 ** 32);
      this.listMs = this.clock.monotonicMs();
    }
    const groups = this.isKnown
      ? undefined
      : Array.from(this.listed.values(), ({ group, term }) => ({ group: group.id, term }));
    if (this.unansweredMs === Infinity) this.unansweredMs = this.clock.monotonicMs();
    this.sender.sendNow(this.to, { pulse: { list: this.list, groups } });
  }
}
