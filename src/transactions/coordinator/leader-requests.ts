// Passes the requests of a coordinator on, and gives up on a node that has been replaced as the leader of their group.
//
// A machine that disappears does not close its connections, and pings need up to ten seconds to find that out. Its groups elect new
// leaders much sooner. Every request may end as `unanswered` at any time, so giving up early is safe.
import type { Placement } from "../../kv/index";
import type { TransactionOutcome, TransactionRequest, TransactionTransport } from "../protocol";

export interface LeaderRequestsOptions {
  readonly node: number;
  readonly placement: Pick<Placement, "all">;
  readonly transport: TransactionTransport;
  /** dispatch/leader-changes.ts */
  readonly changes: { whenDeposed(isDeposed: () => boolean, giveUp: () => void): () => void };
  /** false while `unanswered` would turn into an error for the client. */
  mayGiveUp(): boolean;
}

export class LeaderRequests implements TransactionTransport {
  constructor(private readonly options: LeaderRequestsOptions) {}

  /** 0 if this node knows no leader of the group. */
  leaderOf(group: number): number {
    return this.options.placement.all.find((site) => site.group === group)?.leader ?? 0;
  }

  request(
    node: number,
    group: number,
    request: TransactionRequest,
    done: (outcome: TransactionOutcome) => void,
  ): void {
    const { options } = this;
    const { transport } = options;
    if (node === options.node || !options.mayGiveUp()) return transport.request(node, group, request, done);
    let hasEnded = false;
    const end = (outcome: TransactionOutcome): void => {
      if (hasEnded) return;
      hasEnded = true;
      unwatch();
      done(outcome);
    };
    const isReplaced = (): boolean => {
      const leader = this.leaderOf(group);
      return leader !== 0 && leader !== node;
    };
    const unwatch = options.changes.whenDeposed(isReplaced, () => end({ kind: "unanswered" }));
    transport.request(node, group, request, end);
  }
}
