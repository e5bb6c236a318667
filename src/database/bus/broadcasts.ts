// Sends this server's messages to the other members when they are true: when the batch on which they depend is committed.
// Memory is limited. Messages beyond the limits reach only the clients of this node, and are counted.
import { Level } from "../../base/index";
import type { ClusterLevel } from "../../base/index";
import { awaitVerdict, isReleased } from "../../kv/index";
import type { AwaitedBatch } from "../../kv/index";
import { encodeBusMessage } from "./bus-message";
import type { BusMessage } from "./bus-message";
import type { ClusterBus } from "./cluster-bus";

const MAX_MESSAGE_BYTES = 16 * 1024 * 1024;
/** All messages that wait for a commit. */
const MAX_WAITING_BYTES = 64 * 1024 * 1024;

export class Broadcasts {
  readonly statistics = { sentTotal: 0, receivedTotal: 0, droppedTotal: 0 };
  private waitingBytes = 0;

  constructor(
    private readonly bus: ClusterBus | undefined,
    private readonly level: ClusterLevel,
  ) {}

  /** Whether there are other members to tell. */
  get areWanted(): boolean {
    return this.bus !== undefined;
  }

  get connectedNodes(): readonly number[] {
    return this.bus?.connectedNodes ?? [];
  }

  /** The connected members with which this node shares its state. There are none below that level. */
  get peers(): readonly number[] {
    return this.level.current >= Level.sharedState ? this.connectedNodes : [];
  }

  /** Sends a message to one member at once. Returns false if it is lost. */
  tell(node: number, message: BusMessage): boolean {
    return this.bus?.tell(node, encodeBusMessage(message)) === true;
  }

  /** Sends a message once the awaited batch is committed. If that batch is lost, the message is dropped. */
  send(message: BusMessage, awaited?: AwaitedBatch): void {
    if (this.bus === undefined) return;
    const bytes = encodeBusMessage(message);
    const { length } = bytes;
    if (length > MAX_MESSAGE_BYTES) this.statistics.droppedTotal++;
    else if (awaited === undefined || isReleased(awaited)) this.pass(bytes);
    else if (this.waitingBytes + length > MAX_WAITING_BYTES) this.statistics.droppedTotal++;
    else {
      this.waitingBytes += length;
      awaitVerdict(awaited, (verdict) => {
        this.waitingBytes -= length;
        if (verdict === "done") this.pass(bytes);
      });
    }
  }

  private pass(bytes: Buffer): void {
    this.statistics.sentTotal++;
    this.statistics.droppedTotal += this.bus!.broadcast(bytes);
  }
}
