// Collects messages to other nodes during a turn. Each node gets one message batch per lane, with the messages of all
// groups.
import { nodeOfReplica } from "../../../base/primitives/index";
import type { Clock, Pacer, Scheduler } from "../../../base/primitives/index";
import type { Message, NodeId } from "../../core/index";
import { HeldAppends } from "./held-appends";
import type { NodeTime } from "../time/node-time";
import type { PeerClocks } from "../time/peer-clocks";
import { laneOf } from "./transport";
import type { GroupMessage, Lane, PeerBatch, PeerTransport } from "./transport";

interface Pending {
  readonly to: NodeId;
  readonly lane: Lane;
  readonly messages: GroupMessage[];
}

export class Outbox {
  private pending: Pending[] = [];
  /** Nodes whose clocks this node wants to measure, and nodes that want to measure this node's clock. */
  private readonly probed = new Set<NodeId>();
  private readonly answered = new Set<NodeId>();
  readonly appends: HeldAppends;

  constructor(
    private readonly nodeId: NodeId,
    private readonly transport: PeerTransport,
    private readonly clock: Clock,
    scheduler: Scheduler,
    private readonly clocks: PeerClocks,
    private readonly time: NodeTime,
    pacer: Pacer | undefined,
  ) {
    this.appends = new HeldAppends(scheduler, this, pacer);
  }

  collect(group: number, message: Message): void {
    const to = nodeOfReplica(message.to);
    const lane = laneOf(message);
    // There are at most two message batches per peer, which is too few for a map.
    for (const batch of this.pending) {
      if (batch.to === to && batch.lane === lane) {
        batch.messages.push({ group, message });
        return;
      }
    }
    this.pending.push({ to, lane, messages: [{ group, message }] });
  }

  /**
   * Requests a clock measurement from a node that exchanges no other messages with this one: a message batch without
   * messages and without an echo.
   */
  probe(to: NodeId): void {
    this.probed.add(to);
  }

  /** Answers such a request with an echo and no messages. */
  answerProbe(to: NodeId): void {
    this.answered.add(to);
  }

  /** Sends a pulse or its answer at once, because it says what this node leads at this moment. So does a part of a snapshot. */
  sendNow(to: NodeId, part: Pick<PeerBatch, "pulse" | "pulseAnswer" | "snapshot" | "timeMs">): void {
    const lane = part.snapshot === undefined ? "urgent" : "bulk";
    // With two spreads, V8 would give each batch a new shape.
    this.transport.send(Object.assign(this.batchOf(to, lane, this.clocks.latestFrom(to), []), part));
  }

  flush(): void {
    if (this.pending.length > 0) {
      const pending = this.pending;
      this.pending = [];
      for (const { to, lane, messages } of pending) this.send(to, lane, this.clocks.latestFrom(to), messages);
    }
    if (this.probed.size > 0) {
      for (const to of this.probed) this.send(to, "urgent", 0, []);
      this.probed.clear();
    }
    if (this.answered.size > 0) {
      const timeMs = this.time.isKnown ? this.time.wallMs() : undefined;
      for (const to of this.answered) this.sendNow(to, { timeMs });
      this.answered.clear();
    }
  }

  private send(to: NodeId, lane: Lane, echoMs: number, messages: readonly GroupMessage[]): void {
    this.transport.send(this.batchOf(to, lane, echoMs, messages));
  }

  private batchOf(to: NodeId, lane: Lane, echoMs: number, messages: readonly GroupMessage[]): PeerBatch {
    const sentMs = this.clock.monotonicMs();
    const wallMs = this.clock.wallMs();
    return { from: this.nodeId, to, lane, sentMs, echoMs, wallMs, messages };
  }
}
