// Sends requests of all protocols to other nodes, and finds out what became of them.
//
// A request for a group gets a *ticket*. If its answer does not come, the forwarder sends an *inquiry* with that ticket to whichever node leads
// the group by then. That node makes sure that the request can no longer run, and answers from its receipts (receipts/receipts.ts):
//
//   request ── answer ─────────────────────────────────────────────▶ done or notRun
//      └─ the connection breaks, or a new term has a leader
//            └─▶ inquiry ── the replies of the commands that ran ──▶ done, or notRun if there are none
//                   └─ no leader for 10 s ─────────────────────────▶ unknown
//
// So the forwarder never sends a request twice. Its caller repeats what has not run, as a new request, wherever the keys are by then.
import type { Span } from "../../base/primitives/index";
import type { Site } from "../kv/index";
import type { PeerCalls } from "./calls/peer-calls";
import { isEarly, plainRequest } from "./forwarding";
import type { ClientName, ForwardAnswer, ForwardedRequest, Ticket } from "./forwarding";
import type { LeaderChanges } from "./leader-changes";
import type { LeaderWaits } from "./leader-waits";
import { failureOf } from "./outcome";
import type { Outcome } from "./outcome";
import { Pending, PendingList } from "./pending";

/** The replies to the first commands of a request. The others have certainly not run. */
export type Replies = Pick<Extract<ForwardAnswer, { kind: "answered" }>, "reply" | "replies" | "database">;
/** `declined`: the commands need a stand-in. */
export type ForwardOutcome = Outcome<Replies, "noLeader" | "declined" | "stateLost" | "severalGroups">;

export interface ForwarderOptions {
  /** Requests use the same links, and name the same process. */
  readonly calls: PeerCalls;
  readonly leaderWaits: LeaderWaits;
}

/** While this many bytes are not answered, a connection sends nothing more before all of its requests are answered. */
const MAX_UNANSWERED_BYTES = 64 * 1024 * 1024;
/** Inquiries end after this time, even if leaders come and go. The receipts are kept for a minute. */
const INQUIRY_TIMEOUT_MS = 30_000;
const NO_EARLY_ANSWER: ForwardOutcome = { kind: "notRun", reason: "noLeader" };

export class Forwarder {
  /** Requests by their last answer. `recovered` counts those that an inquiry has resolved. */
  readonly statistics = { answered: 0, notSent: 0, stateLost: 0, severalGroups: 0, unknown: 0, recovered: 0 };
  readonly nodeId: number;
  readonly calls: PeerCalls;
  readonly changes: LeaderChanges;
  /** By group, oldest first. */
  private readonly pending = new Map<number, PendingList>();
  private lastId = 0;
  private unansweredBytes = 0;

  constructor(private readonly options: ForwarderOptions) {
    this.nodeId = options.leaderWaits.options.nodeId;
    this.changes = options.leaderWaits.changes;
    this.calls = options.calls;
    this.changes.watch(() => this.inquireOfNewLeaders());
  }

  /** True if this node's clients wait for answers to very many bytes. */
  get isBusy(): boolean {
    return this.unansweredBytes >= MAX_UNANSWERED_BYTES;
  }

  /** Whether a request to this group has no outcome yet. Only such a request can lead to an inquiry. */
  awaits(group: number): boolean {
    return (this.pending.get(group)?.size ?? 0) > 0;
  }

  /** The leader of a group, if it is another node; otherwise undefined. */
  targetOf(leader: number): number | undefined {
    return leader === 0 || leader === this.nodeId ? undefined : leader;
  }

  clientOf(connection: number): ClientName {
    return { node: this.nodeId, process: this.calls.self.process, connection };
  }

  /**
   * Sends a request that must run at most once to `node`, which leads `site`. It gets its ticket here. `oldest` is the ticket of the first
   * unanswered request in the same pipeline.
   */
  send(
    node: number,
    site: Site,
    request: ForwardedRequest,
    done: (outcome: ForwardOutcome) => void,
    oldest?: Ticket,
    span?: Span,
  ): void {
    if (span !== undefined)
      done = traced(
        span.child("forward", { "basalt.shard": site.group, "basalt.leader": node }),
        request,
        done,
      );
    const pending = this.expect(site, request.client, (answer) => done(outcomeOf(answer)), oldest);
    request.ticket = pending.ticket;
    // A pipeline keeps its term, which may be over already.
    if (site.term > pending.askedTerm) this.changes.changed();
    this.transmit(node, request, (answer) => {
      if (answer.kind !== "unknown") this.resolve(pending, answer);
      else if (pending.inquiries === 0) this.inquire(pending);
    });
  }

  /**
   * Sends independent commands for several groups that `node` leads, with a ticket for each group. `done` hears of each group once: of all
   * together if the answer comes, or of one after its inquiry. `early` hears of the commands without a ticket: their early answer, or that none will come.
   */
  sendToGroups(
    node: number,
    sites: readonly Site[],
    request: ForwardedRequest,
    done: (outcome: ForwardOutcome, sites: readonly Site[]) => void,
    early: (outcome: ForwardOutcome) => void,
  ): void {
    if (sites.length === 0) return this.sendWithoutTicket(node, request, early);
    const all = sites.map((site) =>
      this.expect(site, request.client, (answer) => done(outcomeOf(answer), [site])),
    );
    request.ticket = all[0]!.ticket;
    if (all.length > 1) request.furtherTickets = all.slice(1).map(({ ticket }) => ticket);
    this.transmit(node, request, (answer) => {
      if (isEarly(answer)) {
        this.statistics.answered++;
        return early(outcomeOf(answer));
      }
      early(NO_EARLY_ANSWER);
      if (answer.kind === "unknown") {
        for (const pending of all) if (pending.inquiries === 0) this.inquire(pending);
        return;
      }
      const open = all.filter(({ isResolved }) => !isResolved);
      if (open.length === 0) return;
      for (const pending of open) this.forget(pending);
      this.statistics[answer.kind]++;
      done(outcomeOf(answer), open.length === all.length ? sites : open.map(({ site }) => site));
    });
  }

  private sendWithoutTicket(
    node: number,
    request: ForwardedRequest,
    done: (outcome: ForwardOutcome) => void,
  ): void {
    this.transmit(node, request, (answer) => {
      this.statistics[answer.kind]++;
      done(outcomeOf(answer));
    });
  }

  private expect(site: Site, client: ClientName, done: Pending["done"], oldest?: Ticket): Pending {
    const { group } = site;
    let queue = this.pending.get(group);
    if (queue === undefined) {
      queue = new PendingList();
      this.pending.set(group, queue);
    }
    const id = ++this.lastId;
    const resolved = (queue.first?.ticket.id ?? id) - 1;
    const ticket = { group, term: oldest?.term ?? site.term, id, since: oldest?.id ?? id, resolved };
    const pending = new Pending(site, client, ticket, done);
    queue.push(pending);
    return pending;
  }

  /** The stand-in of a client is no longer needed. */
  release(node: number, client: ClientName): void {
    this.calls.links.release(node, client);
  }

  private transmit(node: number, request: ForwardedRequest, done: (answer: ForwardAnswer) => void): void {
    const bytes = request.prelude.length + request.command.length;
    this.unansweredBytes += bytes;
    this.calls.links.request(node, request, (answer) => {
      if (!isEarly(answer)) this.unansweredBytes -= bytes;
      done(answer);
    });
  }

  private inquire(pending: Pending): void {
    if (pending.isResolved) return;
    const { client, site, ticket } = pending;
    const { leaderWaits } = this.options;
    const { clock } = leaderWaits.options;
    pending.inquiredMs ??= clock.monotonicMs();
    const sinceMs = pending.inquiredMs;
    const inquiry = ++pending.inquiries;
    const failed = (): void => {
      if (pending.isResolved || inquiry !== pending.inquiries) return;
      const wait = clock.monotonicMs() - sinceMs < INQUIRY_TIMEOUT_MS ? leaderWaits.of(site) : undefined;
      if (wait === undefined) this.resolve(pending, { kind: "unknown" });
      else wait(() => (inquiry === pending.inquiries ? this.inquire(pending) : undefined));
    };
    if (site.leader === 0) return failed();
    pending.askedTerm = site.term;
    this.transmit(site.leader, { ...plainRequest(client), ticket, isInquiry: true }, (answer) => {
      if (answer.kind === "notSent" || answer.kind === "unknown") return failed();
      if (!pending.isResolved && answer.kind === "answered") this.statistics.recovered++;
      this.resolve(pending, answer.kind === "answered" ? answer : { kind: "unknown" });
    });
  }

  private resolve(pending: Pending, answer: ForwardAnswer): void {
    if (pending.isResolved) return;
    this.forget(pending);
    this.statistics[answer.kind]++;
    pending.done(answer);
  }

  private forget(pending: Pending): void {
    pending.isResolved = true;
    this.pending.get(pending.ticket.group)!.delete(pending);
  }

  /** A leader that is cut off or paused breaks no connection for seconds. */
  private inquireOfNewLeaders(): void {
    for (const [group, queue] of this.pending) {
      if (queue.size === 0) this.pending.delete(group);
      for (const pending of queue.toArray()) {
        if (pending.site.leader !== 0 && pending.site.term > pending.askedTerm) this.inquire(pending);
      }
    }
  }
}

function traced(span: Span, request: ForwardedRequest, done: (outcome: ForwardOutcome) => void): typeof done {
  request.traceparent = span.traceparent;
  return (outcome) => {
    span.end(failureOf(outcome));
    done(outcome);
  };
}

function outcomeOf(answer: ForwardAnswer): ForwardOutcome {
  switch (answer.kind) {
    case "answered":
      if (answer.replies === 0) return { kind: "notRun", reason: "noLeader" };
      return { kind: "done", value: answer, index: answer.index ?? 0 };
    case "notSent":
      return { kind: "notRun", reason: "noLeader" };
    case "unknown":
      return { kind: "unknown" };
    default:
      return { kind: "notRun", reason: answer.kind };
  }
}
