// Sends this server's messages to the other members when they are true: when the batch on which they depend is committed.
// The batches of a round are released one group after the other, so their messages are put back into their order.
// Memory is limited. Messages beyond the limits reach only the clients of this node, and are counted.
import type { Scheduler } from "../../../base/primitives/index";
import type { Notices } from "../../dispatch/index";
import { awaitVerdict, isReleased } from "../../kv/index";
import type { AwaitedBatch } from "../../kv/index";
import { encodeBusMessage } from "./bus-message";
import type { BusMessage } from "./bus-message";

const MAX_MESSAGE_BYTES = 16 * 1024 * 1024;
/** All messages that wait for a commit. */
const MAX_WAITING_BYTES = 64 * 1024 * 1024;

export class Broadcasts {
  readonly statistics = { sentTotal: 0, receivedTotal: 0, droppedTotal: 0 };
  private waitingBytes = 0;
  private lastNumber = 0;
  /** The numbers of the messages that wait for a commit, the oldest first. */
  private readonly waiting = new Set<number>();
  /** Messages that are true, while an older one may follow in the same turn. */
  private readonly early: { readonly number: number; readonly bytes: Buffer }[] = [];

  constructor(
    private readonly bus: Notices | undefined,
    private readonly scheduler: Scheduler,
  ) {}

  /** Whether there are other members to tell. */
  get areWanted(): boolean {
    return this.bus !== undefined;
  }

  /** The connected members. */
  get peers(): readonly number[] {
    return this.bus?.connectedNodes ?? [];
  }

  /** Sends a message to one member at once. Returns false if it is lost. */
  tell(node: number, message: BusMessage): boolean {
    this.passEarly();
    return this.bus?.tell(node, encodeBusMessage(message)) === true;
  }

  /** Sends a message once the awaited batch is committed. If that batch is lost, the message is dropped. */
  send(message: BusMessage, awaited?: AwaitedBatch): void {
    if (this.bus === undefined) return;
    const bytes = encodeBusMessage(message);
    const { length } = bytes;
    if (length > MAX_MESSAGE_BYTES) this.statistics.droppedTotal++;
    else if (awaited === undefined || isReleased(awaited)) this.passLast(bytes);
    else if (this.waitingBytes + length > MAX_WAITING_BYTES) this.statistics.droppedTotal++;
    else this.passWhenTrue(bytes, awaited);
  }

  private passWhenTrue(bytes: Buffer, awaited: AwaitedBatch): void {
    const { early, waiting } = this;
    const number = ++this.lastNumber;
    this.waitingBytes += bytes.length;
    waiting.add(number);
    awaitVerdict(awaited, (verdict) => {
      const isOldest = early.length === 0 && waiting.values().next().value === number;
      this.waitingBytes -= bytes.length;
      waiting.delete(number);
      if (verdict !== "done") return;
      if (isOldest) this.pass(bytes);
      else if (early.push({ number, bytes }) === 1)
        this.scheduler.atTurnEnd("evaluate", () => this.passEarly());
    });
  }

  private passEarly(): void {
    if (this.early.length === 0) return;
    for (const { bytes } of this.early.splice(0).sort((one, other) => one.number - other.number))
      this.pass(bytes);
  }

  private passLast(bytes: Buffer): void {
    this.passEarly();
    this.pass(bytes);
  }

  private pass(bytes: Buffer): void {
    this.statistics.sentTotal++;
    this.statistics.droppedTotal += this.bus!.broadcast(bytes);
  }
}
