// Forwards commands between servers in one process, for tests and for several nodes in a process. Each message
// arrives at the end of a turn. When a server is detached, its unanswered requests end as `unknown`.
import type { Scheduler } from "../../../base/index";
import type { ForwardOutcome, ForwardingTransport } from "../../../dispatch/index";
import type { StandIns } from "./stand-ins";

interface Attached {
  readonly standIns: StandIns;
  readonly unanswered: Set<(outcome: ForwardOutcome) => void>;
}

export class InProcessForwarding implements ForwardingTransport {
  private readonly scheduler: Scheduler;
  private readonly nodes = new Map<number, Attached>();

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler;
  }

  attach(node: number, standIns: StandIns): void {
    this.nodes.set(node, { standIns, unanswered: new Set() });
  }

  detach(node: number): void {
    const attached = this.nodes.get(node);
    this.nodes.delete(node);
    for (const done of attached?.unanswered ?? []) done({ kind: "unknown" });
  }

  request: ForwardingTransport["request"] = (node, request, done) => {
    const attached = this.nodes.get(node);
    if (attached === undefined) return this.scheduler.atTurnEnd("evaluate", () => done({ kind: "notSent" }));
    const { standIns, unanswered } = attached;
    const answer = (outcome: ForwardOutcome): void => {
      if (!unanswered.delete(answer)) return;
      this.scheduler.atTurnEnd("evaluate", () => done(outcome));
    };
    unanswered.add(answer);
    this.scheduler.atTurnEnd("evaluate", () => {
      if (unanswered.has(answer)) standIns.run(request, answer);
    });
  };

  release: ForwardingTransport["release"] = (node, client) => {
    this.scheduler.atTurnEnd("evaluate", () => this.nodes.get(node)?.standIns.release(client));
  };
}
