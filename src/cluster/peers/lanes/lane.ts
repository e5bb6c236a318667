// A lane to one other node. It outlives the streams that serve it, one at a time.
import type { Frame, LaneName } from "../../messages/index";
import { LaneStream } from "./lane-stream";
import type { StreamUser } from "./lane-stream";
import type { LaneCall } from "../transport/wires";

/** Plain counters. A Raft batch, a request, an answer and a release each count as one item. */
export class LaneStatistics {
  /** Handed to the network. */
  sent = 0;
  received = 0;
  /** Certainly not sent: there was no connection, or the queue was full. */
  dropped = 0;
  /** Streams that were opened, also after an earlier one had broken. */
  connections = 0;
}

export abstract class Lane implements StreamUser {
  protected stream: LaneStream | undefined;
  /** The highest level that the other node's release can run, by its last hello. */
  highestLevel = 0;
  /** The checks in a row that have found no sign of life. */
  silentChecks = 0;

  constructor(
    readonly name: LaneName,
    readonly node: number,
    readonly statistics: LaneStatistics,
  ) {}

  get isConnected(): boolean {
    return this.stream !== undefined;
  }

  /** Items that wait for the network. */
  abstract get queueLength(): number;

  /** Uses a new stream. An earlier one is ended: the other node would not have opened a second one if it still had it. */
  connect(call: LaneCall, highestLevel: number): void {
    this.disconnect("The node has connected again.");
    this.statistics.connections++;
    call.greeted?.();
    this.stream = new LaneStream(call, this);
    this.highestLevel = highestLevel;
    this.silentChecks = 0;
  }

  /** Gives a sign of life, and looks for one. */
  check(): void {
    this.silentChecks = this.stream?.check() === true ? 0 : this.silentChecks + 1;
  }

  sendPadding(): void {
    this.stream?.sendPadding();
  }

  disconnect(reason: string): void {
    this.stream?.end(reason);
  }

  ended(stream: LaneStream): void {
    if (stream !== this.stream) return;
    this.stream = undefined;
    this.lost();
  }

  abstract next(): Buffer | undefined;
  abstract received(frame: Frame, stream: LaneStream): void;
  /** The stream has ended. Nothing that was queued may be sent on the next one. */
  protected abstract lost(): void;
}
