// Carries forwarded commands, their answers and releases to and from one node.
import { isEarly } from "../../../database/dispatch/index";
import type { ClientName, ForwardAnswer, ForwardedRequest } from "../../../database/dispatch/index";
import { encodeEvents, lengthOf } from "../../messages/index";
import type { CommandEvent, Frame } from "../../messages/index";
import type { Departures } from "./departures";
import type { LaneStatistics } from "./lane";
import type { LaneStream } from "./lane-stream";
import { RequestLane } from "./request-lane";

const MIB = 1024 * 1024;
/** Longest command, with its transaction. Replies have the same limit (redis/path/detached-client.ts). */
const MAX_REQUEST_BYTES = 128 * MIB;
/** Limits the unanswered requests to a node, and so the memory that they need there. */
const MAX_UNANSWERED_BYTES = 256 * MIB;
/** Limits the replies that wait for the network. */
const MAX_WAITING_REPLY_BYTES = 256 * MIB;
/** Limits the broadcasts that wait for the network. */
const MAX_WAITING_BROADCAST_BYTES = 32 * MIB;
/** The memory that a request or an answer needs besides its bytes, roughly. */
const EVENT_BYTES = 200;

type Done = (outcome: ForwardAnswer) => void;

export interface CommandListener {
  /** A client of another node has sent a command: call `StandIns.serve`. */
  readonly forwarded: (request: ForwardedRequest, done: Done) => void;
  /** A stand-in is no longer needed: call `StandIns.release`. */
  readonly released: (client: ClientName) => void;
  /** Another node has sent a message to all, or to this one. */
  readonly heard: (message: Buffer) => void;
}

export interface CommandLaneOptions extends CommandListener {
  readonly departures: Departures;
  /** For tests. */
  readonly maxUnansweredBytes?: number | undefined;
}

export class CommandLane extends RequestLane<CommandEvent, ForwardAnswer> {
  protected readonly unknown = { kind: "unknown" } as const;
  protected readonly encode = encodeEvents;
  waitingReplyBytes = 0;
  private waitingBroadcastBytes = 0;

  constructor(
    node: number,
    statistics: LaneStatistics,
    private readonly options: CommandLaneOptions,
  ) {
    super("commands", node, statistics, options.departures);
  }

  request(request: ForwardedRequest, done: Done): void {
    const bytes = request.prelude.length + request.command.length + EVENT_BYTES;
    const limit = this.options.maxUnansweredBytes ?? MAX_UNANSWERED_BYTES;
    if (!this.isConnected || bytes > MAX_REQUEST_BYTES || this.unansweredBytes + bytes > limit)
      this.refuse(done);
    else this.push({ kind: "request", id: this.expect(done, bytes), request });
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

  protected taken(event: CommandEvent): number {
    if (event.kind === "answer") this.waitingReplyBytes -= lengthOf(event);
    if (event.kind === "broadcast") this.waitingBroadcastBytes -= lengthOf(event) + EVENT_BYTES;
    return EVENT_BYTES + lengthOf(event);
  }

  received({ events }: Frame, stream: LaneStream): void {
    this.statistics.received += events.length;
    for (const event of events) {
      switch (event.kind) {
        case "request":
          this.options.forwarded(event.request, (outcome) => this.answer(event.id, outcome, stream));
          break;
        case "answer":
          this.answered(event.id, event.answer, isEarly(event.answer));
          break;
        case "released":
          this.options.released(event.client);
          break;
        case "broadcast":
          this.options.heard(event.message);
      }
    }
    this.frameEnded();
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

  protected override lost(): void {
    super.lost();
    this.waitingReplyBytes = 0;
    this.waitingBroadcastBytes = 0;
  }
}
