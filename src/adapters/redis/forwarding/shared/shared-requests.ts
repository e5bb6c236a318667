// Sends the commands of all clients for one node in one request for each turn. Alone, each client would need a ticket, a message and a stand-in,
// which cost several times as much as a command (perf-reports/replication.md).
//
//   client A   GET a          ─┐                                           ┌─ $1 5          in an early answer
//   client B   SET b 1, GET c ─┼─▶ one request, a ticket for each group ─▶ ┼─ +OK, $-1      when b is committed
//   client C   INCR d         ─┘                                           └─ declined: d is locked. C turns to a stand-in
//
// A client's part is a *run*: one command, a pipeline, or MULTI to EXEC. Runs are independent, because each client has only one under way. So the
// leader keeps nothing about a client. Runs that only read need no ticket, and their answer waits for no write.
import { BusySet, Level, TurnBatch } from "../../../../base/index";
import type { Clock, Scheduler } from "../../../../base/index";
import { plainRequest } from "../../../../dispatch/index";
import type { ForwardOutcome, Forwarder } from "../../../../dispatch/index";
import type { Site } from "../../../../kv/index";
import { CommandParser, ParseStatus, ReplyWriter } from "../../../../resp/index";
import type { Arguments, OutputBlockPool } from "../../../../resp/index";
import { FORMAT, SHARED_SERVICE, UNIFORM_FORMAT, runEnd } from "./messages";
import { SharedRequest } from "./shared-request";
import type { Sharer } from "./shared-request";

const NO_ANSWER = Buffer.alloc(0);
const NOT_RUN: ForwardOutcome = { kind: "notRun", reason: "noLeader" };
/** The site of the runs that only read. */
const READS = [undefined] as const;

export interface SharingSurroundings {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly pool: OutputBlockPool;
}

export class SharedRequests {
  /** The requests of this turn. */
  private readonly open: TurnBatch<SharedRequest>;
  private readonly unansweredReads = new BusySet<SharedRequest>();
  /** All quiet connections use these two, for one command or reply at a time. */
  private parser = new CommandParser();
  readonly writer: ReplyWriter;

  constructor(
    readonly nodes: Forwarder,
    private readonly surroundings: SharingSurroundings,
  ) {
    this.open = new TurnBatch(surroundings.scheduler, "evaluate", (all) => {
      for (const shared of all) this.send(shared);
    });
    this.writer = new ReplyWriter(surroundings.pool);
  }

  /** The words of a chunk that is exactly one command. They are valid until the next call. */
  onlyCommandIn(bytes: Buffer, start: number, end: number): Arguments | undefined {
    const { parser } = this;
    // This lets go of the last chunk.
    parser.next();
    parser.push(bytes, start, end);
    if (parser.next() === ParseStatus.command && parser.pendingBytes === 0) return parser.args;
    this.parser = new CommandParser();
    return undefined;
  }

  /** The request to which the sharer must add its run. It leaves at the end of the turn. A run that may write must name its group. */
  requestFor(node: number, written: Site | undefined, sharer: Sharer, nowMs: number): SharedRequest {
    for (const each of this.open.items) if (each.node === node && each.takes(sharer, written)) return each;
    const format = this.nodes.level >= Level.sharedByGroups ? FORMAT : UNIFORM_FORMAT;
    const shared = new SharedRequest(node, format, nowMs);
    this.open.add(shared);
    return shared;
  }

  /** A group has a new leader. The old one may never answer. The forwarder finds out what became of writes. */
  giveUpReads(): void {
    for (const shared of [...this.unansweredReads]) this.endReads(shared, NOT_RUN);
  }

  private send(shared: SharedRequest): void {
    const { nodes } = this;
    const { node, sharers, sites } = shared;
    const { database, protocol } = sharers[0]!;
    const plain = plainRequest(nodes.clientOf(0), shared.encode(), SHARED_SERVICE);
    const request = { ...plain, database, protocol, count: sharers.length };
    const endReads = (outcome: ForwardOutcome): void => this.endReads(shared, outcome);
    if (shared.hasReads) this.unansweredReads.add(shared);
    if (sites.every(({ leader }) => leader === node)) {
      nodes.sendToGroups(
        node,
        sites,
        request,
        (outcome, ended) => this.end(shared, outcome, ended),
        endReads,
      );
    } else {
      endReads(NOT_RUN);
      this.end(shared, NOT_RUN, sites);
    }
  }

  private endReads(shared: SharedRequest, outcome: ForwardOutcome): void {
    if (this.unansweredReads.delete(shared))
      this.end(shared, outcome.kind === "done" ? outcome : NOT_RUN, READS);
  }

  /** The outcome concerns only the runs for `sites`. */
  private end(shared: SharedRequest, outcome: ForwardOutcome, sites: readonly (Site | undefined)[]): void {
    const { sharers, startedMs } = shared;
    const elapsedUs = (this.surroundings.clock.monotonicMs() - startedMs) * 1000;
    const answer = outcome.kind === "done" ? outcome.value.reply : NO_ANSWER;
    let ended = 0;
    for (let position = 0, end = 0; position < sharers.length; position++) {
      const start = end;
      end = runEnd(answer, start, position);
      if (!sites.includes(shared.siteOf(position))) continue;
      ended++;
      const sharer = sharers[position]!;
      if (end > start) sharer.replied(answer, start, end, elapsedUs);
      else if (outcome.kind === "unknown") sharer.lost(elapsedUs);
      else sharer.notRun(shared.commandsAt(position), elapsedUs, outcome.kind === "done");
    }
    // The statistics count the requests of clients. The forwarder has counted one.
    if (outcome.kind !== "notRun")
      this.nodes.statistics[outcome.kind === "done" ? "answered" : "unknown"] += ended - 1;
  }
}
