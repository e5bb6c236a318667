// Sends one snapshot to one member. A few chunks are on their way at a time. They are read from disk one after another,
// so they leave in order.
import { BasaltError } from "../../../base/primitives/index";
import type { Storage } from "../../../storage/engine/index";
import { encodeSnapshotDescription } from "../../../storage/engine/index";
import type { NodeId, Term } from "../../core/index";
import { encodeConfiguration } from "../configuration-record";
import type { GroupExport } from "./group-exports";
import type { SendBudget, SnapshotLimits } from "./snapshot-limits";
import { NO_BYTES } from "./snapshot-message";
import type { SnapshotMessage } from "./snapshot-message";

/** Ticks without a new position after which the member is asked where to continue: 2 s. */
const STUCK_TICKS = 40;
/** The same after the connection broke: 200 ms. */
const BROKEN_TICKS = 4;
/** Ticks without any answer after which the transfer ends: 30 s. The log need not be kept for a dead member. */
const SILENT_TICKS = 600;

const UNKNOWN = -1;

export interface TransferScope {
  readonly storage: Storage;
  readonly limits: SnapshotLimits;
  readonly budget: SendBudget;
  send(to: NodeId, message: SnapshotMessage): void;
  /** The files cannot be read, or are damaged. */
  failed(transfer: OutgoingTransfer, reason: string): void;
}

export class OutgoingTransfer {
  private round = 0;
  /** The first byte that the member lacks. UNKNOWN until it has answered the last offer. */
  private position = UNKNOWN;
  /** The next byte to send. */
  private next = 0;
  /** The member has had every byte. */
  private wasComplete = false;
  private isReading = false;
  private hasEnded = false;
  private stuckTicks = 0;
  private silentTicks = 0;

  constructor(
    readonly to: NodeId,
    readonly source: GroupExport,
    private readonly term: Term,
    readonly startedMs: number,
    private readonly scope: TransferScope,
  ) {
    source.users++;
  }

  get unsentBytes(): number {
    return this.source.layout.totalBytes - Math.max(this.position, 0);
  }

  offer(): void {
    this.round++;
    this.position = UNKNOWN;
    this.stuckTicks = 0;
    const { description, configuration } = this.source;
    this.send("offer", 0, encodeSnapshotDescription(description), encodeConfiguration(configuration));
  }

  /** Returns true if this is the answer to an offer, so that sending begins or continues now. */
  answered({ round, position }: SnapshotMessage): boolean {
    const { totalBytes } = this.source.layout;
    if (round !== this.round || position > totalBytes) return false;
    this.silentTicks = 0;
    const begins = this.position === UNKNOWN;
    // The damage may lie in this node's files. They would then be sent for ever, and keep the log from being compacted.
    if (begins && this.wasComplete && position < totalBytes) {
      this.scope.failed(this, "the node has rejected the files");
      return false;
    }
    this.wasComplete ||= position === totalBytes;
    if (begins) this.next = position;
    if (begins || position > this.position) {
      this.position = position;
      this.next = Math.max(this.next, position);
      this.stuckTicks = 0;
    }
    this.pump();
    return begins;
  }

  /** Returns false if the member is silent for so long that the transfer should end. */
  tick(): boolean {
    this.silentTicks++;
    this.stuckTicks++;
    if (this.silentTicks >= SILENT_TICKS) return false;
    if (this.stuckTicks >= STUCK_TICKS) this.offer();
    else this.pump();
    return true;
  }

  /** The last messages to the member were lost. */
  interrupted(): void {
    this.stuckTicks = Math.max(this.stuckTicks, STUCK_TICKS - BROKEN_TICKS);
  }

  /** Nothing is sent afterwards, except a last message that lets the member delete what it has received. */
  end(isCancelled: boolean): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.source.users--;
    if (isCancelled) this.send("cancel", 0, NO_BYTES);
  }

  private pump(): void {
    const { limits, budget, storage } = this.scope;
    const { description, layout } = this.source;
    if (this.hasEnded || this.isReading || this.position === UNKNOWN || budget.isSpent) return;
    if (this.next - this.position >= limits.chunkBytes * limits.chunksInFlight) return;
    const place = layout.placeOf(this.next);
    if (place === undefined) return;
    const { round, next } = this;
    const bytes = Math.min(place.left, limits.chunkBytes);
    budget.spend(bytes);
    this.isReading = true;
    storage.groupSnapshots.readChunk(description.id, place.file, place.offset, bytes, (result) => {
      this.isReading = false;
      if (this.hasEnded) return;
      if (result instanceof BasaltError) return this.scope.failed(this, result.message);
      if (result.length === 0) return this.scope.failed(this, "a file is too short");
      // The member may have answered another offer meanwhile, or skipped bytes that it already has.
      if (round === this.round && next === this.next) {
        this.next += result.length;
        this.send("chunk", next, result);
      }
      this.pump();
    });
  }

  private send(
    kind: SnapshotMessage["kind"],
    position: number,
    bytes: Uint8Array,
    configuration: Uint8Array = NO_BYTES,
  ): void {
    const { id, group } = this.source.description;
    const isOffer = kind === "offer";
    const round = isOffer ? this.round : 0;
    const term = isOffer ? this.term : 0;
    this.scope.send(this.to, { kind, group, id, round, term, position, configuration, bytes });
  }
}
