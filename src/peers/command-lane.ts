// Carries forwarded commands, their answers and releases to and from one node. Nothing is ever sent twice.
//
// A request ends in one of four ways:
//
//   an answer arrives                                  → that answer
//   the connection breaks after the request has left   → `unknown`: the command may have run
//   the connection breaks while the request waits      → `notSent`
//   no connection, or a limit is exceeded              → `notSent`
import { BusyMap, RingQueue } from "../base/index";
import type { ClientName, ForwardAnswer, ForwardedRequest } from "../dispatch/index";
import { encodeEvents, lengthOf } from "../proto/index";
import type { CommandEvent } from "../proto/index";
import { Departures } from "./departures";
import { Lane } from "./lane";
import type { LaneStatistics } from "./lane";
import type { LaneStream, PeerFrame } from "./lane-stream";
import { Unanswered } from "./unanswered";
import type { Timers } from "./wires";

const MIB = 1024 * 1024;
/** Longest command, with its transaction. Replies have the same limit (redis/forwarding/stand-in.ts). */
const MAX_REQUEST_BYTES = 128 * MIB;
/** Limits the unanswered requests to a node, and so the memory that they need there. */
const MAX_UNANSWERED_BYTES = 256 * MIB;
/** Limits the replies that wait for the network. */
const MAX_WAITING_REPLY_BYTES = 256 * MIB;
/** Limits the broadcasts that wait for the network. */
const MAX_WAITING_BROADCAST_BYTES = 32 * MIB;
/** A frame takes waiting events until it has this length. */
const FRAME_BYTES = MIB;
/** The memory that a request or an answer needs besides its bytes, roughly. */
const EVENT_BYTES = 200;

type Done = (outcome: ForwardAnswer) => void;

export interface CommandLaneOptions {
  readonly timers: Timers;
  readonly forwarded: (request: ForwardedRequest, done: Done) => void;
  readonly released: (client: ClientName) => void;
  readonly heard: (message: Buffer) => void;
  /** For tests. */
  readonly maxUnansweredBytes?: number | undefined;
}

export class CommandLane extends Lane {
  private readonly queue = new RingQueue<CommandEvent>();
  private readonly unanswered = new BusyMap<number, Unanswered<ForwardAnswer>>();
  private unansweredBytes = 0;
  private waitingReplyBytes = 0;
  private waitingBroadcastBytes = 0;
  private lastId = 0;
  private readonly departures: Departures;

  constructor(
    node: number,
    statistics: LaneStatistics,
    private readonly options: CommandLaneOptions,
  ) {
    super("commands", node, statistics);
    this.departures = new Departures(options.timers, () => this.stream?.pump());
  }

  get queueLength(): number {
    return this.queue.length;
  }

  request(request: ForwardedRequest, done: Done): void {
    const bytes = request.prelude.length + request.command.length + EVENT_BYTES;
    const limit = this.options.maxUnansweredBytes ?? MAX_UNANSWERED_BYTES;
    if (!this.isConnected || bytes > MAX_REQUEST_BYTES || this.unansweredBytes + bytes > limit) {
      this.statistics.dropped++;
      this.options.timers.afterTurn(() => done({ kind: "notSent" }));
      return;
    }
    const id = ++this.lastId;
    this.unanswered.set(id, new Unanswered(done, bytes));
    this.unansweredBytes += bytes;
    this.push({ kind: "request", id, request });
  }

  release(client: ClientName): void {
    if (this.isConnected) this.push({ kind: "released", client });
  }

  /** Returns false if the message is lost, because there is no connection or too many messages wait. */
  broadcast(message: Buffer): boolean {
    const bytes = message.length + EVENT_BYTES;
    if (!this.isConnected || this.waitingBroadcastBytes + bytes > MAX_WAITING_BROADCAST_BYTES) {
      this.statistics.dropped++;
      return false;
    }
    this.waitingBroadcastBytes += bytes;
    this.push({ kind: "broadcast", message });
    return true;
  }

  private push(event: CommandEvent): void {
    this.queue.push(event);
    if (event.kind === "request") this.departures.requested(this.unanswered.size);
    else this.departures.soon();
  }

  next(): Buffer | undefined {
    if (this.departures.isGathering) return undefined;
    const events: CommandEvent[] = [];
    for (let bytes = 0; bytes < FRAME_BYTES;) {
      const event = this.queue.shift();
      if (event === undefined) break;
      events.push(event);
      bytes += EVENT_BYTES + lengthOf(event);
      if (event.kind === "answer") this.waitingReplyBytes -= lengthOf(event);
      if (event.kind === "broadcast") this.waitingBroadcastBytes -= lengthOf(event) + EVENT_BYTES;
      if (event.kind === "request") this.leaves(event.id);
    }
    this.statistics.sent += events.length;
    return events.length === 0 ? undefined : encodeEvents(events);
  }

  private leaves(id: number): void {
    const request = this.unanswered.get(id);
    if (request !== undefined) request.hasLeft = true;
    this.departures.left(id);
  }

  received({ events }: PeerFrame, stream: LaneStream): void {
    this.statistics.received += events.length;
    for (const event of events) {
      switch (event.kind) {
        case "request":
          this.options.forwarded(event.request, (outcome) => this.answer(event.id, outcome, stream));
          break;
        case "answer":
          this.answered(event.id, event.answer);
          break;
        case "released":
          this.options.released(event.client);
          break;
        case "broadcast":
          this.options.heard(event.message);
      }
    }
    this.departures.received();
  }

  private answer(id: number, outcome: ForwardAnswer, stream: LaneStream): void {
    if (stream !== this.stream) {
      // The other node has already given up this request, and may have used its number again.
      this.statistics.dropped++;
      return;
    }
    let event: CommandEvent = { kind: "answer", id, answer: outcome };
    if (this.waitingReplyBytes + lengthOf(event) > MAX_WAITING_REPLY_BYTES) {
      this.statistics.dropped++;
      event = { kind: "answer", id, answer: { kind: "unknown" } };
    }
    this.waitingReplyBytes += lengthOf(event);
    this.push(event);
  }

  private answered(id: number, outcome: ForwardAnswer): void {
    const request = this.unanswered.get(id);
    this.departures.answered(id);
    if (request === undefined) return;
    this.unanswered.delete(id);
    this.unansweredBytes -= request.bytes;
    request.end(outcome);
  }

  protected lost(): void {
    this.departures.lost();
    this.statistics.dropped += this.queue.length;
    while (this.queue.shift() !== undefined);
    this.waitingReplyBytes = 0;
    this.waitingBroadcastBytes = 0;
    this.unansweredBytes = 0;
    for (const request of this.unanswered.values()) {
      this.options.timers.afterTurn(() => request.end({ kind: request.hasLeft ? "unknown" : "notSent" }));
    }
    this.unanswered.clear();
  }
}
