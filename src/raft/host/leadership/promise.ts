// The promise on which leaders' leases rest (`lease.ts` has an example).
//
// - A member that has accepted a leader's heartbeat votes for no other node for one election timeout.
// - A member that has restarted neither votes nor campaigns for one election timeout, because it has forgotten its
//   promises.
//
// Time is counted in the member's own ticks. A late tick only makes the promise longer. The core has a similar rule,
// but it forgets the leader as soon as it sees a higher term. This class does not.
import { MessageType, isTransferCampaign } from "../../core/index";
import type { Message } from "../../core/index";

export class VotePromise {
  private restartTicks: number;
  private heartbeatTicks = 0;
  /** Pulses renew the promise until `release`. They stand for the heartbeats of the leader. */
  isHeld = false;

  constructor(private readonly electionTicks: number) {
    this.restartTicks = electionTicks;
  }

  /** There can be no earlier promise, because this node is the group's only voter. */
  waive(): void {
    this.restartTicks = 0;
  }

  /** A leader's heartbeat was accepted. */
  renew(): void {
    this.heartbeatTicks = this.electionTicks;
  }

  /** The last pulse has renewed the promise once more. */
  release(): void {
    this.isHeld = false;
    this.renew();
  }

  tick(): void {
    if (this.restartTicks > 0) this.restartTicks--;
    if (this.heartbeatTicks > 0) this.heartbeatTicks--;
  }

  get isRestarting(): boolean {
    return this.restartTicks > 0;
  }

  /** True if handling this message would break the promise. The message is then dropped. */
  forbids(message: Message): boolean {
    switch (message.type) {
      case MessageType.vote:
      case MessageType.preVote:
        if (this.restartTicks > 0) return true;
        // The leader itself asked for this election, after it had surrendered its lease.
        return (this.isHeld || this.heartbeatTicks > 0) && !isTransferCampaign(message);
      case MessageType.timeoutNow:
        return this.restartTicks > 0;
      default:
        return false;
    }
  }
}
