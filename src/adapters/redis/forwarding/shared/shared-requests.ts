// Sends the commands of many clients to a leader in one request. Alone, each would need a ticket, a message and a stand-in, which cost several times
// as much as the command itself (perf-reports/replication.md).
//
//   client A   SET a 1 ─┐                                  ┌─ +OK
//   client B   INCR b  ─┼─▶ one request, one ticket ──▶ ───┼─ declined: b is locked. B forwards it as usual
//   client C   DEL c   ─┘                                  └─ :1
//
// The commands are independent, because each client has only one under way. Writes share a request for each group, and its answer waits for their
// commit. Reads share one for each node. They need no ticket, and wait for no write.
import { BusySet } from "../../../../base/index";
import type { Scheduler } from "../../../../base/index";
import { plainRequest } from "../../../../dispatch/index";
import type { ForwardOutcome, Forwarder } from "../../../../dispatch/index";
import type { Site } from "../../../../kv/index";
import { roomFor, writeArguments } from "../../../../resp/index";
import type { Arguments } from "../../../../resp/index";
import { FORMAT, MAX_COMMANDS, RECORD_HEAD_BYTES, SHARED_SERVICE, recordEnd } from "./messages";

/** A request of this size takes no further command. */
const ENOUGH_BYTES = 256 * 1024;
const NO_ANSWER = Buffer.alloc(0);
const NOT_RUN: ForwardOutcome = { kind: "notRun", reason: "noLeader" };

export interface SharingClient {
  readonly args: Arguments;
  readonly database: number;
  readonly protocol: 2 | 3;
}

/** A command in a shared request. One of its methods is called, once. */
export interface Sharer {
  replied(answer: Buffer, start: number, end: number): void;
  /** With `notRun`, the command may be sent again. */
  failed(outcome: "notRun" | "unknown"): void;
}

class SharedRequest {
  readonly sharers: Sharer[] = [];
  bytes = Buffer.allocUnsafe(1024);
  length = 1;

  constructor(
    readonly node: number,
    /** Only for writes. */
    readonly site: Site | undefined,
    readonly database: number,
    readonly protocol: 2 | 3,
  ) {
    this.bytes[0] = FORMAT;
  }

  get isFull(): boolean {
    return this.sharers.length === MAX_COMMANDS || this.length >= ENOUGH_BYTES;
  }

  add(args: Arguments, sharer: Sharer): void {
    const { bytes, length } = this;
    const needed = length + roomFor(args);
    if (needed > bytes.length) bytes.copy((this.bytes = Buffer.allocUnsafe(3 * needed)), 0, 0, length);
    this.length = writeArguments(args, this.bytes, length);
    this.sharers.push(sharer);
  }
}

export class SharedRequests {
  /** The requests of this turn. */
  private open: SharedRequest[] = [];
  private readonly unansweredReads = new BusySet<SharedRequest>();

  constructor(
    private readonly nodes: Forwarder,
    private readonly scheduler: Scheduler,
  ) {}

  /** Sends the client's present command to `node` at the end of the turn. A write must name its group. */
  add(node: number, written: Site | undefined, client: SharingClient, sharer: Sharer): void {
    this.requestFor(node, written, client).add(client.args, sharer);
  }

  /** A group has a new leader. The old one may never answer. The forwarder finds out what became of writes. */
  giveUpReads(): void {
    for (const shared of [...this.unansweredReads]) this.endReads(shared, NOT_RUN);
  }

  private requestFor(
    node: number,
    site: Site | undefined,
    { database, protocol }: SharingClient,
  ): SharedRequest {
    for (const each of this.open) {
      if (each.node !== node || each.site !== site || each.isFull) continue;
      if (each.database === database && each.protocol === protocol) return each;
    }
    const shared = new SharedRequest(node, site, database, protocol);
    if (this.open.push(shared) === 1) this.scheduler.atTurnEnd("evaluate", this.sendOpen);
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

  private end({ sharers }: SharedRequest, outcome: ForwardOutcome): void {
    const answer = outcome.kind === "done" ? outcome.value.reply : NO_ANSWER;
    // The statistics count the requests of clients.
    if (outcome.kind !== "notRun")
      this.nodes.statistics[outcome.kind === "done" ? "answered" : "unknown"] += sharers.length - 1;
    for (let position = 0, start = 0; position < sharers.length; position++) {
      const end = recordEnd(answer, start, position);
      if (end > start) sharers[position]!.replied(answer, start + RECORD_HEAD_BYTES, end);
      else sharers[position]!.failed(outcome.kind === "unknown" ? "unknown" : "notRun");
      start = end;
    }
  }
}
