// Forwards commands between servers in one process. Each message
// arrives at the end of a turn. When a server is detached, its unanswered requests end as `unknown`.
import type { Scheduler } from "../../../../src/base/primitives/index";
import { isEarly } from "../../../../src/database/dispatch/index";
import type {
  ForwardAnswer,
  ForwardedRequest,
  ForwardingTransport,
  Receiver,
} from "../../../../src/database/dispatch/index";
import type { StandIns } from "../../../../src/protocols/redis/path/stand-ins/stand-ins";

interface Attached {
  readonly receiver: Receiver;
  readonly standIns: StandIns;
  readonly unanswered: Set<(outcome: ForwardAnswer) => void>;
}

export interface Intercepted {
  /** The node that is asked. */
  readonly node: number;
  readonly request: ForwardedRequest;
  /** Undefined on the way to the leader. */
  readonly answer: ForwardAnswer | undefined;
  readonly pass: () => void;
  readonly lose: () => void;
}

export class InProcessForwarding implements ForwardingTransport {
  private readonly scheduler: Scheduler;
  private readonly nodes = new Map<number, Attached>();

  /** A test may lose a request or its answer, or keep either one back. `pass` lets it go on, and `lose` breaks the connection. */
  intercept: ((message: Intercepted) => void) | undefined;

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler;
  }

  attach(node: number, { receiver, standIns }: Omit<Attached, "unanswered">): void {
    this.nodes.set(node, { receiver, standIns, unanswered: new Set() });
  }

  detach(node: number): void {
    const attached = this.nodes.get(node);
    this.nodes.delete(node);
    for (const done of attached?.unanswered ?? []) done({ kind: "unknown" });
  }

  request: ForwardingTransport["request"] = (node, request, done) => {
    const attached = this.nodes.get(node);
    if (attached === undefined) return this.scheduler.atTurnEnd("evaluate", () => done({ kind: "notSent" }));
    const { receiver, unanswered } = attached;
    const answer = (outcome: ForwardAnswer): void => {
      if (!unanswered.has(answer)) return;
      if (!isEarly(outcome)) unanswered.delete(answer);
      this.scheduler.atTurnEnd("evaluate", () => done(outcome));
    };
    unanswered.add(answer);
    const lose = (): void => answer({ kind: "unknown" });
    const carry = (given: ForwardAnswer | undefined, pass: () => void): void =>
      this.intercept === undefined ? pass() : this.intercept({ node, request, answer: given, pass, lose });
    this.scheduler.atTurnEnd("evaluate", () => {
      if (unanswered.has(answer))
        carry(undefined, () => receiver.serve(request, (given) => carry(given, () => answer(given))));
    });
  };

  release: ForwardingTransport["release"] = (node, client) => {
    this.scheduler.atTurnEnd("evaluate", () => this.nodes.get(node)?.standIns.release(client));
  };
}
