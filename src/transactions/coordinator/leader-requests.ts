// Passes the requests of a coordinator on, and gives up on a node that has been replaced as the leader of their group.
//
// A machine that disappears does not close its connections, and pings need up to ten seconds to find that out. Its groups elect new
// leaders much sooner. Every request may end as `unanswered` at any time, so giving up early is safe.
import type { Scheduler } from "../../base/index";
import type { Placement } from "../../kv/index";
import type { TransactionOutcome, TransactionRequest, TransactionTransport } from "../protocol";

export interface LeaderRequestsOptions {
  readonly node: number;
  readonly placement: Pick<Placement, "all">;
  readonly transport: TransactionTransport;
  readonly scheduler: Scheduler;
  /** false while `unanswered` would turn into an error for the client. */
  mayGiveUp(): boolean;
}

interface Pending {
  readonly node: number;
  readonly group: number;
  readonly done: (outcome: TransactionOutcome) => void;
  /** The last poll has found another leader. A node that has only handed over still answers, so it gets until the next poll. */
  isReplaced: boolean;
}

const POLL_MS = 100;

export class LeaderRequests implements TransactionTransport {
  private readonly pending = new Set<Pending>();
  private isPolling = false;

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
    const pending = { node, group, done, isReplaced: false };
    this.pending.add(pending);
    this.pollLater();
    transport.request(node, group, request, (outcome) => this.end(pending, outcome));
  }

  private end(pending: Pending, outcome: TransactionOutcome): void {
    if (this.pending.delete(pending)) pending.done(outcome);
  }

  private pollLater(): void {
    if (this.isPolling) return;
    this.isPolling = true;
    this.options.scheduler.after(POLL_MS, () => this.poll());
  }

  private poll(): void {
    this.isPolling = false;
    for (const pending of [...this.pending]) {
      const leader = this.leaderOf(pending.group);
      if (pending.isReplaced) this.end(pending, { kind: "unanswered" });
      else pending.isReplaced = leader !== 0 && leader !== pending.node;
    }
    if (this.pending.size > 0) this.pollLater();
  }
}
