// Sends the commands of many clients to a leader in one request. Alone, each would need a ticket, a message and a stand-in, which cost several times
// as much as the command itself (perf-reports/replication.md).
//
//   client A   SET a 1 ─┐                                           ┌─ +OK
//   client B   INCR b  ─┼─▶ one request, a ticket for each group ─▶ ┼─ declined: b is locked. B forwards it as usual
//   client C   DEL c   ─┘                                           └─ :1
//
// The commands are independent, because each client has only one under way. The writes of a turn share one request for each node, and its answer
// waits for their commits. The reads share another one in the same frame. They need no ticket, and their answer waits for no write.
import { BusySet, Level, copyBytes } from "../../../../base/index";
import type { Clock, Scheduler } from "../../../../base/index";
import { plainRequest } from "../../../../dispatch/index";
import type { ForwardOutcome, Forwarder } from "../../../../dispatch/index";
import type { Site } from "../../../../kv/index";
import { CommandParser, ParseStatus, ReplyWriter } from "../../../../resp/index";
import type { Arguments, OutputBlockPool } from "../../../../resp/index";
import {
  CONTEXT_BYTES,
  FORMAT,
  MAX_COMMANDS,
  RECORD_HEAD_BYTES,
  SHARED_SERVICE,
  UNIFORM_FORMAT,
  recordEnd,
} from "./messages";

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
  /** The groups that are written, in the order of their tickets. */
  readonly sites: Site[] = [];
  /** For each write: the position of its group in `sites`. */
  private readonly siteAt: number[] = [];
  /** Where each command begins in `bytes`. */
  private readonly starts: number[] = [];
  private bytes = Buffer.allocUnsafe(1024);
  private length = 1;

  constructor(
    readonly node: number,
    private readonly format: number,
    readonly startedMs: number,
  ) {
    this.bytes[0] = format;
  }

  /** Whether a further command fits. */
  takes({ database, protocol }: Sharer, written: Site | undefined): boolean {
    const { sharers, sites } = this;
    if (sharers.length === MAX_COMMANDS || this.length >= ENOUGH_BYTES) return false;
    if (this.format === FORMAT) return (written === undefined) === (sites.length === 0);
    return written === sites[0] && database === sharers[0]!.database && protocol === sharers[0]!.protocol;
  }

  join(sharer: Sharer, written: Site | undefined): void {
    this.sharers.push(sharer);
    if (written === undefined) return;
    const at = this.sites.indexOf(written);
    this.siteAt.push(at < 0 ? this.sites.push(written) - 1 : at);
  }

  add(source: Buffer, start: number, end: number): void {
    const { bytes, length } = this;
    this.starts.push(length);
    this.length += end - start;
    const needed = this.length + CONTEXT_BYTES * this.starts.length;
    if (needed > bytes.length) {
      this.bytes = Buffer.allocUnsafe(3 * needed);
      bytes.copy(this.bytes, 0, 0, length);
    }
    copyBytes(source, start, end - start, this.bytes, length);
  }

  encode(): Buffer {
    const { bytes, sharers, siteAt } = this;
    let end = this.length;
    for (let at = 0; this.format === FORMAT && at < sharers.length; at++) {
      bytes[end++] = siteAt[at] ?? 0;
      bytes[end++] = sharers[at]!.database;
      bytes[end++] = sharers[at]!.protocol;
    }
    return bytes.subarray(0, end);
  }

  siteOf(position: number): Site {
    return this.sites[this.siteAt[position]!]!;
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
    shared.join(sharer, written);
    return shared;
  }

  /** A group has a new leader. The old one may never answer. The forwarder finds out what became of writes. */
  giveUpReads(): void {
    for (const shared of [...this.unansweredReads]) this.endReads(shared, NOT_RUN);
  }

  private requestFor(node: number, written: Site | undefined, sharer: Sharer, nowMs: number): SharedRequest {
    for (const each of this.open) if (each.node === node && each.takes(sharer, written)) return each;
    const format = this.nodes.level >= Level.sharedByGroups ? FORMAT : UNIFORM_FORMAT;
    const shared = new SharedRequest(node, format, nowMs);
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
    const { node, sharers, sites } = shared;
    const { database, protocol } = sharers[0]!;
    const plain = plainRequest(nodes.clientOf(0), shared.encode(), SHARED_SERVICE);
    const request = { ...plain, database, protocol, count: sharers.length };
    if (sites.length === 0) {
      this.unansweredReads.add(shared);
      nodes.ask(node, request, (outcome) => this.endReads(shared, outcome));
    } else if (sites.every(({ leader }) => leader === node)) {
      nodes.sendToGroups(node, sites, request, (outcome, ended) => this.end(shared, outcome, ended));
    } else {
      this.end(shared, NOT_RUN);
    }
  }

  private endReads(shared: SharedRequest, outcome: ForwardOutcome): void {
    if (this.unansweredReads.delete(shared)) this.end(shared, outcome.kind === "done" ? outcome : NOT_RUN);
  }

  /** The outcome concerns only the commands for `sites`. */
  private end(shared: SharedRequest, outcome: ForwardOutcome, sites: readonly Site[] = shared.sites): void {
    const { sharers, startedMs } = shared;
    const elapsedUs = (this.surroundings.clock.monotonicMs() - startedMs) * 1000;
    const answer = outcome.kind === "done" ? outcome.value.reply : NO_ANSWER;
    let ended = 0;
    for (let position = 0, end = 0; position < sharers.length; position++) {
      const start = end;
      end = recordEnd(answer, start, position);
      if (sites !== shared.sites && !sites.includes(shared.siteOf(position))) continue;
      ended++;
      const sharer = sharers[position]!;
      if (end > start) sharer.replied(answer, start + RECORD_HEAD_BYTES, end, elapsedUs);
      else if (outcome.kind === "unknown") sharer.lost(elapsedUs);
      else sharer.notRun(shared.commandAt(position), elapsedUs);
    }
    // The statistics count the requests of clients.
    if (outcome.kind !== "notRun")
      this.nodes.statistics[outcome.kind === "done" ? "answered" : "unknown"] += ended - 1;
  }
}
