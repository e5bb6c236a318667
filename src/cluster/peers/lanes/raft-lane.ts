// Carries Raft batches to and from one node, in one of the two Raft lanes. Raft repeats lost messages. So a batch that
// cannot be sent now is dropped, and the host learns that the node is unreachable.
//
// Parts of snapshots wait in a queue of their own. They leave only when no log entries are waiting.
import { RingQueue } from "../../../base/primitives/index";
import { encodeRaftBatch } from "../../messages/index";
import type { Frame } from "../../messages/index";
import type { GroupMessage, PeerBatch } from "../../../raft/host/index";
import { Lane } from "./lane";
import type { LaneStatistics } from "./lane";
import { RAFT_FRAME_BYTES } from "../transport/peer-service";

const MIB = 1024 * 1024;
/** Raft itself keeps at most 8 MiB per group in flight to a node. */
const MAX_QUEUED_BYTES = { urgent: 4 * MIB, bulk: 64 * MIB } as const;
/** The host has at most 2 MiB per group in flight to a node. */
const MAX_QUEUED_SNAPSHOT_BYTES = 16 * MIB;

export interface RaftLaneOptions {
  readonly nodeId: number;
  readonly received: (batch: PeerBatch) => void;
  /** Batches were lost. May be called often, and from within `send`. */
  readonly lost: () => void;
  /** For tests. */
  readonly maxQueuedBytes?: number | undefined;
}

export class RaftLane extends Lane {
  private readonly queue = new RingQueue<Buffer>();
  private queuedBytes = 0;
  private readonly snapshots = new RingQueue<Buffer>();
  private snapshotBytes = 0;
  private readonly maxQueuedBytes: number;

  constructor(
    override readonly name: PeerBatch["lane"],
    node: number,
    statistics: LaneStatistics,
    private readonly options: RaftLaneOptions,
  ) {
    super(name, node, statistics);
    this.maxQueuedBytes = options.maxQueuedBytes ?? MAX_QUEUED_BYTES[name];
  }

  get queueLength(): number {
    return this.queue.length + this.snapshots.length;
  }

  send(batch: PeerBatch): void {
    const { stream } = this;
    const isFull =
      batch.snapshot === undefined
        ? this.queuedBytes >= this.maxQueuedBytes
        : this.snapshotBytes >= MAX_QUEUED_SNAPSHOT_BYTES;
    if (stream === undefined || isFull) {
      this.statistics.dropped++;
      this.options.lost();
      return;
    }
    if (batch.snapshot !== undefined) {
      const frame = encodeRaftBatch(batch);
      this.snapshots.push(frame);
      this.snapshotBytes += frame.length;
      return stream.pump();
    }
    for (const messages of split(batch.messages)) {
      const frame = encodeRaftBatch(
        batch,
        messages,
        this.queue.length === 0 ? stream.allocateNext : undefined,
      );
      this.queue.push(frame);
      this.queuedBytes += frame.length;
    }
    stream.pump();
    // The followers sync while this node sends its replies.
    if (batch.messages.some(({ message }) => message.entries.length > 0)) stream.hurry();
  }

  next(): Buffer | undefined {
    let frame = this.queue.shift();
    if (frame !== undefined) {
      this.queuedBytes -= frame.length;
    } else {
      frame = this.snapshots.shift();
      if (frame === undefined) return undefined;
      this.snapshotBytes -= frame.length;
    }
    this.statistics.sent++;
    return frame;
  }

  received({ sentMs, echoMs, wallMs, timeMs, messages, snapshot, pulse, pulseAnswer }: Frame): void {
    this.statistics.received++;
    const { name: lane, node: from, options } = this;
    const to = options.nodeId;
    options.received({
      from,
      to,
      lane,
      sentMs,
      echoMs,
      wallMs,
      timeMs,
      messages,
      snapshot,
      pulse,
      pulseAnswer,
    });
  }

  protected lost(): void {
    this.statistics.dropped += this.queue.length + this.snapshots.length;
    while (this.queue.shift() !== undefined);
    while (this.snapshots.shift() !== undefined);
    this.queuedBytes = 0;
    this.snapshotBytes = 0;
    this.options.lost();
  }
}

/** Splits the messages of a batch into frames of about RAFT_FRAME_BYTES. Usually there is one. */
function split(messages: readonly GroupMessage[]): (readonly GroupMessage[])[] {
  const frames: GroupMessage[][] = [];
  let frame: GroupMessage[] = [];
  let bytes = 0;
  for (const each of messages) {
    if (bytes >= RAFT_FRAME_BYTES) {
      frames.push(frame);
      frame = [];
      bytes = 0;
    }
    frame.push(each);
    for (const { data } of each.message.entries) bytes += data?.length ?? 0;
  }
  frames.push(frame);
  return frames;
}
