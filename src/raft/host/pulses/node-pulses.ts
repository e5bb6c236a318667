// All pulses of a node: to and from every other node. pulse.ts explains pulses.
import type { Clock } from "../../../base/primitives/index";
import type { NodeId, RandomSource } from "../../core/index";
import { IncomingPulses } from "./incoming-pulses";
import type { FollowingGroup } from "./incoming-pulses";
import { OutgoingPulses } from "./outgoing-pulses";
import type { LeadingGroup } from "./outgoing-pulses";
import type { Pulse, PulseAnswer, PulseSender } from "./pulse";

export interface NodePulsesOptions {
  readonly clock: Clock;
  readonly random: RandomSource;
  /** In ticks. */
  readonly timing: { readonly electionTicks: number; readonly heartbeatTicks: number };
  readonly sender: PulseSender;
  readonly groupOf: (id: number) => FollowingGroup | undefined;
}

export class NodePulses {
  private readonly outgoing = new Map<NodeId, OutgoingPulses>();
  private readonly incoming = new Map<NodeId, IncomingPulses>();
  private ticks = 0;

  constructor(private readonly options: NodePulsesOptions) {}

  /** Call this before the groups' own ticks. */
  tick(): void {
    const isDue = ++this.ticks % this.options.timing.heartbeatTicks === 0;
    for (const pulses of this.incoming.values()) pulses.tick();
    for (const pulses of this.outgoing.values()) pulses.tick(isDue);
  }

  // ── Without ticks ──────────────────────────────────────────────────────────────────────────────────────────────────

  get hasPeers(): boolean {
    return this.outgoing.size + this.incoming.size > 0;
  }

  /** Whether all pulses and answers come in time, so that no timeout needs ticks. */
  areSteady(nowMs: number): boolean {
    for (const pulses of this.incoming.values()) if (!pulses.areSteady(nowMs)) return false;
    for (const pulses of this.outgoing.values()) if (!pulses.areSteady(nowMs)) return false;
    return true;
  }

  send(): void {
    for (const pulses of this.outgoing.values()) pulses.sendIfWanted();
  }

  /** Call this just before the first tick. `untilMs` must not lie in the future, or a promise would end too soon. */
  countMissedTicks(untilMs: number, tickMs: number): void {
    const ticksSince = (ms: number): number => Math.max(0, Math.floor((untilMs - ms) / tickMs));
    for (const pulses of [...this.incoming.values(), ...this.outgoing.values()])
      pulses.countMissedTicks(ticksSince);
  }

  // ── Messages ───────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Any message has come from this node. */
  heard(from: NodeId): void {
    this.outgoing.get(from)?.heard();
  }

  reportBusy(node: NodeId): void {
    this.incoming.get(node)?.awaitNext();
  }

  received(from: NodeId, pulse: Pulse, sentMs: number): void {
    const { clock, timing, groupOf } = this.options;
    let pulses = this.incoming.get(from);
    if (pulses === undefined) {
      pulses = new IncomingPulses(from, clock, timing.electionTicks, groupOf);
      this.incoming.set(from, pulses);
    }
    pulses.received(pulse, sentMs);
  }

  answered(from: NodeId, answer: PulseAnswer): void {
    this.outgoing.get(from)?.answered(answer);
  }

  /** Answers the pulses of this turn, after the groups have done their work. */
  sendAnswers(): void {
    for (const [node, pulses] of this.incoming) {
      const answer = pulses.takeAnswer();
      if (answer !== undefined) this.options.sender.sendNow(node, { pulseAnswer: answer });
    }
  }

  // ── For groups that this node leads ────────────────────────────────────────────────────────────────────────────────

  /** The leadership has ended, or the group's members have changed. */
  remove(group: LeadingGroup): void {
    for (const pulses of this.outgoing.values()) pulses.remove(group);
  }

  /** When the last pulse was sent that this member has answered as a follower of the group's leader; 0 if there was none. */
  answeredMs(group: LeadingGroup, member: NodeId): number {
    return this.outgoing.get(member)?.answeredFor(group) ?? 0;
  }

  /** Returns true if pulses replace the group's heartbeats. The group is woken up when that ends. */
  replaceHeartbeats(group: LeadingGroup, members: readonly NodeId[]): boolean {
    const nodes = members.map((member) => this.to(member));
    if (!nodes.every((pulses) => pulses.isSilent || pulses.standFor(group))) return false;
    for (const pulses of nodes) if (pulses.isSilent) pulses.restWithout(group);
    return true;
  }

  to(member: NodeId): OutgoingPulses {
    const { sender, clock, random, timing } = this.options;
    let pulses = this.outgoing.get(member);
    if (pulses === undefined) {
      pulses = new OutgoingPulses(member, sender, clock, random, 2 * timing.electionTicks);
      this.outgoing.set(member, pulses);
    }
    return pulses;
  }
}
