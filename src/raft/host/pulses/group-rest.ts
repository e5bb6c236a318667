// Decides when a group rests. A resting group needs no ticks and sends no heartbeats, so it costs nothing.
//
//   leads alone   always rests: there is nobody to talk to
//   leads others  rests when all members know everything, and pulses stand for its heartbeats. Any work wakes it up
//   follows       rests while pulses stand for the heartbeats of its leader, whatever else happens
import { nodeOfReplica } from "../../../base/primitives/index";
import type { ConfState, NodeId, RawNode, Term } from "../../core/index";
import type { Candidacy } from "../leadership/candidacy";
import type { GroupSurroundings } from "../group-interfaces";
import { otherMembers } from "../member-nodes";
import type { FollowingGroup, IncomingPulses } from "./incoming-pulses";
import type { LeadingGroup } from "./outgoing-pulses";

export interface RestScope {
  readonly id: number;
  readonly surroundings: GroupSurroundings;
  readonly node: RawNode;
  readonly candidacy: Candidacy;
  readonly configuration: ConfState;
  /** Schedules the group's work and its next tick. */
  wake(): void;
  tick(): void;
}

export class GroupRest implements LeadingGroup, FollowingGroup {
  readonly id: number;
  /** While this node follows: the pulses that stand for the leader's heartbeats, and its term. */
  private pulses: IncomingPulses | undefined;
  private pulsesTerm: Term = 0;
  /** The first of their ticks after the leader's last heartbeat. */
  private tickAfterHeartbeat = 0;
  /** While this node leads: when each member's newest answered heartbeat was sent. */
  private readonly answeredMs = new Map<NodeId, number>();
  /** The last entry, and the first tick at which it was committed and all members had it. undefined if one still lacks something. */
  private lastIndex = 0;
  private completeMs: number | undefined;

  constructor(private readonly scope: RestScope) {
    this.id = scope.id;
  }

  wake(): void {
    this.scope.wake();
  }

  // ── Following ──────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Pulses stand for the heartbeats of the leader. */
  get isFollowing(): boolean {
    return this.pulses !== undefined;
  }

  /** When the last such pulse came. */
  get heardMs(): number | undefined {
    return this.pulses?.heardMs;
  }

  follows(leader: NodeId, term: Term): boolean {
    const { node } = this.scope;
    return nodeOfReplica(node.leader) === leader && node.term === term;
  }

  rest(pulses: IncomingPulses, term: Term): void {
    if (this.pulses !== pulses) {
      this.pulses?.left(this);
      this.tickAfterHeartbeat = 0;
    }
    this.pulses = pulses;
    this.pulsesTerm = term;
    this.scope.candidacy.promise.isHeld = true;
  }

  /** A busy group sends heartbeats, too. They extend the leader's lease, so the promise must count from the last one. */
  heardHeartbeat(): void {
    if (this.pulses !== undefined) this.tickAfterHeartbeat = this.pulses.ticks + 1;
  }

  resume(ticksSincePulse: number): void {
    const { pulses, scope } = this;
    if (pulses === undefined) return;
    this.pulses = undefined;
    scope.candidacy.heardLastPulse(pulses.heardMs);
    scope.node.heardLeader();
    const ticks = Math.min(ticksSincePulse, pulses.ticks - this.tickAfterHeartbeat);
    for (let tick = 0; tick < ticks; tick++) scope.tick();
    scope.wake();
  }

  /** The group leaves this node. */
  close(): void {
    this.pulses?.left(this);
  }

  /** Call this after all work. It may have changed the term or the leader. */
  checkLeader(): void {
    const { pulses } = this;
    if (pulses !== undefined && !this.follows(pulses.leader, this.pulsesTerm)) pulses.left(this);
  }

  // ── Leading ────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** The member has answered a heartbeat of the present term. */
  heartbeatAnswered(member: NodeId, sentMs: number): void {
    const { surroundings, node } = this.scope;
    if (sentMs > (this.answeredMs.get(member) ?? 0)) this.answeredMs.set(member, sentMs);
    surroundings.pulses.to(nodeOfReplica(member)).add(this, node.term);
  }

  notFollowed(): void {
    // The group does not rest before the member has answered a heartbeat again.
    this.completeMs = undefined;
    this.scope.wake();
  }

  /** The leadership has ended, or the members have changed. */
  end(): void {
    this.answeredMs.clear();
    this.scope.surroundings.pulses.remove(this);
  }

  /** Called at every tick while this node leads. Returns true if the group may rest from now on. */
  begin(): boolean {
    const { node, configuration, surroundings } = this.scope;
    const { pulses, clock } = surroundings;
    const members = otherMembers(configuration, node.id);
    // Without ticks, the core would never learn that a silent member has ceased to answer.
    const answering = members.filter(
      (member) => !pulses.to(nodeOfReplica(member)).isSilent || node.isAnswering(member),
    );
    const { lastIndex } = node;
    const isComplete =
      lastIndex === this.lastIndex &&
      node.committed === lastIndex &&
      answering.every((member) => node.hasCaughtUp(member));
    if (!isComplete) {
      this.lastIndex = lastIndex;
      this.completeMs = undefined;
      return false;
    }
    this.completeMs ??= clock.monotonicMs();
    const completeMs = this.completeMs;
    // A heartbeat that was sent since then has told the member that everything is committed.
    const isInformed = (member: NodeId): boolean => (this.answeredMs.get(member) ?? 0) > completeMs;
    return answering.every(isInformed) && pulses.replaceHeartbeats(this, members.map(nodeOfReplica));
  }
}
