// Whether this node may campaign in a group, and vote. Four things can forbid it:
//
// - the promise to the present leader, on which that leader's lease rests (`promise.ts`);
// - a wall clock that is wrong, or a time that is not known yet after a start. The leader decides when keys expire (`../time/`);
// - a disk that is much slower than the others (`slow-disks.ts`);
// - a log that does not reach this node's admission yet (`newcomer.ts`).
import { nodeOfReplica } from "../../../base/primitives/index";
import type { ConfState, Message, RawNode } from "../../core/index";
import { NO_NODE, StateType } from "../../core/index";
import type { ApplyWork } from "../log/apply-work";
import type { GroupSurroundings } from "../group-interfaces";
import type { Newcomer } from "./newcomer";
import { VotePromise } from "./promise";

/** If no other node was elected for this many election timeouts, perhaps none can be. For example, only the slow one has the whole log. */
const TIMEOUTS_BEFORE_SLOW_LEADER = 6;
/** Its disk is then disregarded for this many. */
const TIMEOUTS_OF_SLOW_LEADER = 20;
/** If it leads but serves nobody, as with stuck files of data, that time passes faster. By then the others have its log. */
const IDLE_LEADER_PACE = 5;

export class Candidacy {
  readonly promise: VotePromise;
  /** When the leader's last heartbeat came; monotonic. undefined if there was none since this node has started. */
  heartbeatMs: number | undefined;
  private clockIsOff = false;
  /** This node's disk is slow. */
  private isSlow = false;
  /** It should leave the leadership to another node for that reason. */
  standsBack = false;
  private leaderlessTicks = 0;
  private skippedTicks = 0;
  private disregardedTicks = 0;

  constructor(
    private readonly surroundings: GroupSurroundings,
    private readonly node: RawNode,
    private readonly applyWork: ApplyWork,
    public newcomer: Newcomer | undefined,
  ) {
    this.promise = new VotePromise(surroundings.timing.electionTicks);
  }

  private get configuration(): ConfState {
    return this.applyWork.configuration.state;
  }

  /** `campaigns`: this node is the only voter, so it need not wait for an election timeout. */
  start(campaigns: boolean): void {
    const { isKnown } = this.surroundings.time;
    if (campaigns && isKnown) {
      this.node.campaign();
      // The core refuses to campaign while a committed membership change is not applied.
      if (this.node.state !== StateType.follower) this.promise.waive();
    }
    this.update(!isKnown);
  }

  /** Called before the core's tick. Returns true if this node's wall clock is wrong. `serves`: it evaluates commands. */
  tick(serves: boolean): boolean {
    this.promise.tick();
    const { time, clocks } = this.surroundings;
    const isOff = !time.isKnown || clocks.isOff(this.configuration);
    if (this.newcomer?.isAdmittedAt(this.applyWork.appliedIndex) === true) this.admit();
    this.judgeDisk(serves);
    this.update(isOff);
    return isOff;
  }

  /** Sees each message before the core does. Returns false if it must be dropped. */
  screen(message: Message): boolean {
    return !this.promise.forbids(message) && this.newcomer?.screen(message, this.node) !== false;
  }

  /** The replica's configuration is its own, and not that of an earlier member with its id. */
  admit(): void {
    if (this.newcomer === undefined) return;
    this.newcomer.record.arrived();
    this.newcomer = undefined;
    this.surroundings.reconfigured();
  }

  private judgeDisk(serves: boolean): void {
    const { node } = this;
    const { slowDisks, timing } = this.surroundings;
    this.isSlow = slowDisks.isSlow(node.id);
    const isLeaderless = this.standsBack && !node.isLeader && !this.promise.isHeld;
    this.leaderlessTicks = isLeaderless ? this.leaderlessTicks + 1 : 0;
    if (this.leaderlessTicks > TIMEOUTS_BEFORE_SLOW_LEADER * timing.electionTicks)
      this.disregardedTicks = TIMEOUTS_OF_SLOW_LEADER * timing.electionTicks;
    else if (this.disregardedTicks > 0) {
      // With slow syncs, a new leader needs long for its first entry.
      const isIdle = node.isLeader && !serves && slowDisks.electionStretch === 1;
      this.disregardedTicks = Math.max(0, this.disregardedTicks - (isIdle ? IDLE_LEADER_PACE : 1));
    }
    this.standsBack = this.disregardedTicks === 0 && slowDisks.shouldNotLead(node.id, this.configuration);
  }

  /** The core's tick, in which a follower may begin an election. */
  tickCore(): void {
    const { node } = this;
    const { leader, state } = node;
    if (leader === NO_NODE && ++this.skippedTicks < this.surroundings.slowDisks.electionStretch) return;
    this.skippedTicks = 0;
    node.tick();
    if (state !== StateType.follower || leader === NO_NODE) return;
    const { silentLeaders } = this.surroundings;
    if (node.state === StateType.follower) silentLeaders.join(nodeOfReplica(leader), node);
    else silentLeaders.add(nodeOfReplica(leader));
  }

  private update(clockIsOff: boolean): void {
    this.clockIsOff = clockIsOff;
    this.node.allowCampaigns(!this.isHeldBack);
  }

  private get isHeldBack(): boolean {
    return this.promise.isRestarting || this.clockIsOff || this.standsBack || this.newcomer !== undefined;
  }

  /** Only ticks would notice that this node may campaign again, or should not lead any more. */
  get needsTicks(): boolean {
    return this.isHeldBack || this.isSlow;
  }

  /** The leader's heartbeat was accepted. */
  heardLeader(): void {
    this.promise.renew();
    this.leaderlessTicks = 0;
    this.heartbeatMs = this.surroundings.clock.monotonicMs();
  }

  /** Pulses no longer stand for the heartbeats of the leader. The last one came at `heardMs`. */
  heardLastPulse(heardMs: number): void {
    this.promise.release();
    this.heartbeatMs = heardMs;
  }

  /**
   * Without a leader there are no heartbeats to measure clocks with, so this node asks for measurements. Otherwise it
   * would not notice that its clock has been corrected.
   */
  probeClocks(): void {
    if (this.node.leader !== NO_NODE) return;
    const { voters, votersOutgoing } = this.configuration;
    for (const id of [...voters, ...votersOutgoing]) {
      if (id !== this.node.id) this.surroundings.probeClock(nodeOfReplica(id));
    }
  }
}
