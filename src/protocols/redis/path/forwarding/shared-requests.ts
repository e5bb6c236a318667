// Sends the runs of all clients for one node in one request for each turn. Alone, each client would need a ticket, a message and a stand-in,
// which cost several times as much as a command (perf-reports/replication.md).
//
//   client A   GET a          ─┐                                           ┌─ $1 5          in an early answer
//   client B   SET b 1, GET c ─┼─▶ one request, a ticket for each group ─▶ ┼─ +OK, $-1      when b is committed
//   client C   INCR d         ─┘                                           └─ declined: d is locked. C turns to a stand-in
//
// These runs are independent, because each client has only one under way. So the leader keeps nothing about a client. Runs that only read need no
// ticket, and their answer waits for no write.
import { BusySet, TurnBatch } from "../../../../base/primitives/index";
import { plainRequest } from "../../../../database/dispatch/index";
import type { ForwardOutcome, Forwarder } from "../../../../database/dispatch/index";
import type { Site } from "../../../../database/kv/index";
import type { Run } from "./run";
import { FORMAT, MAX_RUNS, Message, NO_TICKET, SHARED_SERVICE, runEnd } from "./shared-messages";

/** A request of this size takes no further run. */
const ENOUGH_BYTES = 256 * 1024;
const NO_ANSWER = Buffer.alloc(0);
const NOT_RUN: ForwardOutcome = { kind: "notRun", reason: "noLeader" };
/** The site of the runs that only read. */
const READS = [undefined] as const;

/** One request, while its runs are collected and until they are answered. */
class SharedRequest {
  readonly runs: Run[] = [];
  /** For each run: the number of its ticket, from 1 on. */
  readonly tickets: number[] = [];
  /** The groups that are written, in the order of their tickets. */
  readonly sites: Site[] = [];
  readonly message = new Message();

  constructor(readonly node: number) {
    this.message.extend(1);
    this.message.bytes[0] = FORMAT;
  }
}

export class SharedRequests {
  /** The requests of this turn. */
  private readonly open: TurnBatch<SharedRequest>;
  private readonly unansweredReads = new BusySet<SharedRequest>();

  constructor(private readonly nodes: Forwarder) {
    this.open = new TurnBatch(nodes.changes.scheduler, "evaluate", (all) => {
      for (const shared of all) this.send(shared);
    });
  }

  /** The run leaves at the end of the turn. If it may write, it must name its group. */
  add(run: Run, written: Site | undefined, prelude: Buffer): void {
    const { message, runs, sites, tickets } = this.requestFor(run.node);
    const { command } = run;
    runs.push(run);
    tickets.push(written === undefined ? NO_TICKET : sites.indexOf(written) + 1 || sites.push(written));
    if (prelude.length > 0) message.append(prelude, 0, prelude.length);
    message.append(command, 0, command.length);
  }

  private requestFor(node: number): SharedRequest {
    // The number of a ticket is one byte, too.
    for (const each of this.open.items)
      if (each.node === node && each.runs.length < MAX_RUNS - 1 && each.message.length < ENOUGH_BYTES)
        return each;
    const shared = new SharedRequest(node);
    this.open.add(shared);
    return shared;
  }

  /** A group has a new leader. The old one may never answer. The forwarder finds out what became of writes. */
  giveUpReads(): void {
    for (const shared of [...this.unansweredReads]) this.endReads(shared, NOT_RUN);
  }

  private send(shared: SharedRequest): void {
    const { nodes } = this;
    const { message, node, runs, sites, tickets } = shared;
    for (let position = 0; position < runs.length; position++) {
      const { count, database, protocol, queued } = runs[position]!;
      message.appendContext(
        tickets[position]!,
        database,
        protocol,
        count + (queued === undefined ? 0 : queued.length + 1),
      );
    }
    const request = {
      ...plainRequest(nodes.clientOf(0), message.filled, SHARED_SERVICE),
      count: runs.length,
    };
    const endReads = (outcome: ForwardOutcome): void => this.endReads(shared, outcome);
    if (tickets.includes(NO_TICKET)) this.unansweredReads.add(shared);
    if (sites.every(({ leader }) => leader === node))
      return nodes.sendToGroups(
        node,
        sites,
        request,
        (outcome, ended) => this.end(shared, outcome, ended),
        endReads,
      );
    endReads(NOT_RUN);
    this.end(shared, NOT_RUN, sites);
  }

  private endReads(shared: SharedRequest, outcome: ForwardOutcome): void {
    if (this.unansweredReads.delete(shared))
      this.end(shared, outcome.kind === "done" ? outcome : NOT_RUN, READS);
  }

  /** The outcome concerns only the runs for `ended`. */
  private end(
    { runs, sites, tickets }: SharedRequest,
    outcome: ForwardOutcome,
    ended: readonly (Site | undefined)[],
  ): void {
    const answer = outcome.kind === "done" ? outcome.value.reply : NO_ANSWER;
    const withoutReply = ({ done: "declined", notRun: "noLeader", unknown: "unknown" } as const)[
      outcome.kind
    ];
    let count = 0;
    for (let position = 0, end = 0; position < runs.length; position++) {
      const start = end;
      const ticket = tickets[position]!;
      end = runEnd(answer, start, position);
      if (!ended.includes(ticket === NO_TICKET ? undefined : sites[ticket - 1])) continue;
      count++;
      runs[position]!.endWith(end > start ? "done" : withoutReply, answer, start, end);
    }
    // The statistics count the requests of clients. The forwarder has counted one.
    if (outcome.kind !== "notRun")
      this.nodes.statistics[outcome.kind === "done" ? "answered" : "unknown"] += count - 1;
  }
}
