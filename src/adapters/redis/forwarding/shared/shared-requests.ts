// Sends the commands of many clients to a leader in one request. Alone, each would need a ticket, a message and a stand-in, which cost several times
// as much as the command itself (perf-reports/replication.md).
//
//   client A   SET a 1 ─┐                                  ┌─ +OK
//   client B   INCR b  ─┼─▶ one request, one ticket ──▶ ───┼─ declined: b is locked. B forwards it as usual
//   client C   DEL c   ─┘                                  └─ :1
//
// The commands are independent, because each client has only one under way. Writes share a request for each group, and its answer waits for their
// commit. Reads share one for each node. They need no ticket, and wait for no write.
import { BusySet, copyBytes } from "../../../../base/index";
import type { Clock, Scheduler } from "../../../../base/index";
import { plainRequest } from "../../../../dispatch/index";
import type { ForwardOutcome, Forwarder } from "../../../../dispatch/index";
import type { Site } from "../../../../kv/index";
import { CommandParser, ParseStatus, ReplyWriter } from "../../../../resp/index";
import type { Arguments, OutputBlockPool } from "../../../../resp/index";
import { FORMAT, MAX_COMMANDS, RECORD_HEAD_BYTES, SHARED_SERVICE, recordEnd } from "./messages";

/** A request of this size takes no further command. */
const ENOUGH_BYTES = 256 * 1024;
const NO_ANSWER = Buffer.alloc(0);
const NOT_RUN: ForwardOutcome = { kind: "notRun", reason: "noLeader" };

export interface SharingSurroundings {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly pool: OutputBlockPool;
}

/** A client with a command in a shared request. One of its methods is called, once. */
export interface Sharer {
  readonly database: number;
  readonly protocol: 2 | 3;
  replied(answer: Buffer, start: number, end: number, elapsedUs: number): void;
  notRun(command: Buffer, elapsedUs: number): void;
  /** The outcome is unknown. */
  lost(elapsedUs: number): void;
}

class SharedRequest {
  readonly sharers: Sharer[] = [];
  /** Where each command begins in `bytes`. */
  private readonly starts: number[] = [];
  bytes = Buffer.allocUnsafe(1024);
  length = 1;

  constructor(
    readonly node: number,
    /** Only for writes. */
    readonly site: Site | undefined,
    readonly database: number,
    readonly protocol: 2 | 3,
    readonly startedMs: number,
  ) {
    this.bytes[0] = FORMAT;
  }

  get isFull(): boolean {
    return this.sharers.length === MAX_COMMANDS || this.length >= ENOUGH_BYTES;
  }

  add(source: Buffer, start: number, end: number): void {
    const { bytes, length } = this;
    this.starts.push(length);
    this.length += end - start;
    if (this.length > bytes.length)
      bytes.copy((this.bytes = Buffer.allocUnsafe(3 * this.length)), 0, 0, length);
    copyBytes(source, start, end - start, this.bytes, length);
  }

  commandAt(position: number): Buffer {
    return this.bytes.subarray(this.starts[position], this.starts[position + 1] ?? this.length);
  }
}

export class SharedRequests {
  /** The requests of this turn. */
  private open: SharedRequest[] = [];
  private readonly unansweredReads = new BusySet<SharedRequest>();
  /** All quiet connections use these two, for one command or reply at a time. */
  private parser = new CommandParser();
  readonly writer: ReplyWriter;

  constructor(
    readonly nodes: Forwarder,
    private readonly surroundings: SharingSurroundings,
  ) {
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

  /** Returns the request to which the sharer must add its command. It leaves at the end of the turn. A write must name its group. */
  join(sharer: Sharer, node: number, written: Site | undefined, nowMs: number): Pick<SharedRequest, "add"> {
    const shared = this.requestFor(node, written, sharer, nowMs);
    shared.sharers.push(sharer);
    return shared;
  }

  /** A group has a new leader. The old one may never answer. The forwarder finds out what became of writes. */
  giveUpReads(): void {
    for (const shared of [...this.unansweredReads]) this.endReads(shared, NOT_RUN);
  }

  private requestFor(
    node: number,
    site: Site | undefined,
    { database, protocol }: Sharer,
    nowMs: number,
  ): SharedRequest {
    for (const each of this.open) {
      if (each.node !== node || each.site !== site || each.isFull) continue;
      if (each.database === database && each.protocol === protocol) return each;
    }
    const shared = new SharedRequest(node, site, database, protocol, nowMs);
    if (this.open.push(shared) === 1) this.surroundings.scheduler.atTurnEnd("evaluate", this.sendOpen);
    return shared;
  }

  private readonly sendOpen = (): void => {
    const { open } = this;
    this.open = [];
    for (const shared of open) this.send(shared);
  };

  private send(shared: SharedRequest): void {
    const { nodes } = this;
    const { bytes, database, length, node, protocol, sharers, site } = shared;
    const plain = plainRequest(nodes.clientOf(0), bytes.subarray(0, length), SHARED_SERVICE);
    const request = { ...plain, database, protocol, count: sharers.length };
    if (site === undefined) {
      this.unansweredReads.add(shared);
      nodes.ask(node, request, (outcome) => this.endReads(shared, outcome));
    } else if (site.leader === node) {
      nodes.send(node, site, request, (outcome) => this.end(shared, outcome));
    } else {
      this.end(shared, NOT_RUN);
    }
  }

  private endReads(shared: SharedRequest, outcome: ForwardOutcome): void {
    if (this.unansweredReads.delete(shared)) this.end(shared, outcome.kind === "done" ? outcome : NOT_RUN);
  }

  private end(shared: SharedRequest, outcome: ForwardOutcome): void {
    const { sharers, startedMs } = shared;
    const elapsedUs = (this.surroundings.clock.monotonicMs() - startedMs) * 1000;
    const answer = outcome.kind === "done" ? outcome.value.reply : NO_ANSWER;
    // The statistics count the requests of clients.
    if (outcome.kind !== "notRun")
      this.nodes.statistics[outcome.kind === "done" ? "answered" : "unknown"] += sharers.length - 1;
    for (let position = 0, start = 0; position < sharers.length; position++) {
      const end = recordEnd(answer, start, position);
      const sharer = sharers[position]!;
      if (end > start) sharer.replied(answer, start + RECORD_HEAD_BYTES, end, elapsedUs);
      else if (outcome.kind === "unknown") sharer.lost(elapsedUs);
      else sharer.notRun(shared.commandAt(position), elapsedUs);
      start = end;
    }
  }
}
