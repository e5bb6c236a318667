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
import { TICK_MS } from "../ticker";
import type { Newcomer } from "./newcomer";
import { VotePromise } from "./promise";

/** If no other node was elected for this many election timeouts, perhaps none can be. For example, only this one has the whole log. */
const TIMEOUTS_BEFORE_UNFIT_LEADER = 6;
/** After its whole turn, it waits longer while its disk stays slow. So another unfit node gets a turn, too. */
const TIMEOUTS_AFTER_VAIN_LEAD = 9;
/** Its slow disk or wrong clock is disregarded for this many. */
const TIMEOUTS_OF_UNFIT_LEADER = 20;
/** If it leads but serves nobody, as with stuck files of data, that time passes faster. By then the others have its log. */
const IDLE_LEADER_PACE = 5;
/** During the wait, a late tick counts as up to this many. Otherwise a busy node would never get its turn before one with a stuck disk. */
const MAX_TICK_WEIGHT = 2;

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
  private tickedMs = 0;
  private servedTicks = 0;
  private skippedTicks = 0;
  private disregardedTicks = 0;
  private hasLedInVain = false;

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

  /** Called before the core's tick. Returns true if this node should not lead because of its wall clock. `serves`: it evaluates commands. */
  tick(serves: boolean): boolean {
    this.promise.tick();
    const { time, clocks, slowDisks } = this.surroundings;
    if (this.newcomer?.isAdmittedAt(this.applyWork.appliedIndex) === true) this.admit();
    this.countLeaderless(serves);
    const mayStandBack = !this.isLastResort;
    this.isSlow = slowDisks.isSlow(this.node.id);
    if (!this.isSlow) this.hasLedInVain = false;
    this.standsBack = mayStandBack && slowDisks.shouldNotLead(this.node.id, this.configuration);
    // A known time does not follow a wrong clock, so such a leader is better than none.
    const isOff = !time.isKnown || (mayStandBack && clocks.isOff(this.configuration));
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

  private countLeaderless(serves: boolean): void {
    const { node } = this;
    const { clock, slowDisks, time, timing } = this.surroundings;
    const nowMs = clock.monotonicMs();
    const weight = Math.min(Math.max(1, (nowMs - this.tickedMs) / TICK_MS), MAX_TICK_WEIGHT);
    this.tickedMs = nowMs;
    const isUnfit = this.standsBack || (this.clockIsOff && time.isKnown);
    // A clock whose error is near the limit sometimes passes as right. If the node is elected then, and resigns soon, its wait goes on.
    this.servedTicks = serves && !isUnfit ? this.servedTicks + 1 : 0;
    if (this.servedTicks > timing.electionTicks || this.promise.isHeld || this.isLastResort)
      this.leaderlessTicks = 0;
    else if (isUnfit && !node.isLeader) this.leaderlessTicks += weight;
    const timeouts = this.hasLedInVain ? TIMEOUTS_AFTER_VAIN_LEAD : TIMEOUTS_BEFORE_UNFIT_LEADER;
    if (this.leaderlessTicks > timeouts * timing.electionTicks)
      this.disregardedTicks = TIMEOUTS_OF_UNFIT_LEADER * timing.electionTicks;
    else if (this.disregardedTicks > 0) {
      // With slow syncs, a new leader needs long for its first entry.
      this.hasLedInVain = node.isLeader && slowDisks.electionStretch === 1;
      const isIdle = this.hasLedInVain && !serves;
      this.disregardedTicks = Math.max(0, this.disregardedTicks - (isIdle ? IDLE_LEADER_PACE : 1));
    }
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

  /** No other node was elected, so this one may lead for some ticks although it is unfit. */
  get isLastResort(): boolean {
    return this.disregardedTicks > 0;
  }

  /** A leader that rests gets no ticks. It would stay the last resort, or go on with an old wait when it is unfit again. */
  get letsLeaderRest(): boolean {
    return !this.isLastResort && this.leaderlessTicks === 0;
  }

  /** Only ticks would notice that this node may campaign again, or should not lead any more. */
  get needsTicks(): boolean {
    return this.isHeldBack || this.isSlow || this.isLastResort;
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
