// The snapshots that this node receives, one at a time.
//
// A complete snapshot is passed to the group's Raft core as if it had just arrived. The core may ignore it, because the
// log may have passed it during the transfer. The files replace the group's rows only if the core accepts it.
import { BasaltError, assert } from "../../../base/primitives/index";
import type { Clock } from "../../../base/primitives/index";
import { decodeSnapshotDescription } from "../../../storage/engine/index";
import type { HardStateRecord, Storage } from "../../../storage/engine/index";
import { Message, MessageType } from "../../core/index";
import type { NodeId, RawNode, Snapshot } from "../../core/index";
import { decodeConfiguration, encodeConfiguration } from "../configuration-record";
import type { StoredConfiguration } from "../configuration-record";
import { memberOn } from "../member-nodes";
import { IncomingTransfer } from "./incoming-transfer";
import type { IncomingScope, Offer } from "./incoming-transfer";
import { PendingCalls } from "./pending-calls";
import type { SnapshotEvent, SnapshotObserver } from "./snapshot-events";
import type { SnapshotMessage } from "./snapshot-message";

/** Ticks without a word from the leader after which this node may receive another group: 5 s. */
const SILENT_TICKS = 100;
/** Ticks after which the parts of an interrupted transfer are deleted: one minute. */
const KEPT_PARTS_TICKS = 1200;
/** After a start, every group may have parts. So they are not looked at in each tick. */
const POLL_PARTS_TICKS = 100;

const NOT_NEEDED = "the log has passed it, or another node leads by now";

/** A group of this node, as far as it can receive a snapshot. */
export interface ReceivingGroup {
  readonly node: Pick<RawNode, "id" | "term" | "needsSnapshot" | "awaitsSnapshot">;
  /** Passes the leader's snapshot to the core. */
  stepSnapshot(message: Message): void;
}

export interface IncomingSnapshotsOptions {
  readonly storage: Storage;
  readonly clock: Clock;
  readonly observer: SnapshotObserver;
  groupOf(id: number): ReceivingGroup | undefined;
  send(to: NodeId, message: SnapshotMessage): void;
}

export class IncomingSnapshots {
  private transfer: IncomingTransfer | undefined;
  /** Groups that may have parts of a snapshot on disk, and for how many ticks nobody has continued it. */
  private readonly parts = new Map<number, number>();
  private ticks = 0;
  private readonly scope: IncomingScope;

  constructor(private readonly options: IncomingSnapshotsOptions) {
    const { storage, observer } = options;
    this.scope = {
      storage,
      calls: new PendingCalls(),
      send: (to, message) => options.send(to, message),
      receiving: (transfer) => {
        if (transfer.missingBytes > 0) this.tell("receiving", transfer, transfer.missingBytes);
      },
      wrote: (bytes) => {
        observer.statistics.receivedBytesTotal += bytes;
      },
      complete: (transfer) => this.passToCore(transfer.offer),
      failed: (transfer, reason) => this.stop(transfer, reason),
    };
  }

  /** An earlier process may have received parts for this group. */
  opened(group: number): void {
    this.parts.set(group, 0);
  }

  /** The group leaves this node. Storage deletes what was received for it, but first ends a restore under way. */
  closed(group: number): void {
    this.parts.delete(group);
    const { transfer } = this;
    if (transfer?.group !== group || transfer.phase === "restoring") return;
    transfer.isOver = true;
    this.transfer = undefined;
  }

  get missingBytes(): number {
    return this.transfer?.missingBytes ?? 0;
  }

  receive(from: NodeId, message: SnapshotMessage): void {
    const { transfer } = this;
    const isCurrent =
      transfer !== undefined && transfer.id === message.id && transfer.group === message.group;
    if (message.kind === "offer") this.offered(from, message);
    else if (!isCurrent) return;
    else if (message.kind === "chunk") transfer.chunk(message);
    else if (message.kind === "cancel" && !transfer.isComplete)
      this.stop(transfer, "the leader has ended it");
  }

  private offered(from: NodeId, message: SnapshotMessage): void {
    const group = this.options.groupOf(message.group);
    const offer = offerOf(from, message);
    if (group === undefined || offer === undefined || offer.term < group.node.term) return;
    const { applied, id } = offer.description;
    let { transfer } = this;
    if (transfer?.isComplete === true) {
      // The core is deciding, or the snapshot is being restored.
      if (transfer.id === id) transfer.offered(offer, message.round);
      return;
    }
    // If the log already has the snapshot's last entry, the core needs no files to answer the leader.
    if (!group.node.needsSnapshot(applied.index, applied.term)) {
      if (transfer?.group === message.group) this.stop(transfer, NOT_NEEDED);
      return this.passToCore(offer);
    }
    if (transfer !== undefined && transfer.group !== message.group) {
      // The leader of this group asks again.
      if (transfer.silentTicks < SILENT_TICKS) return;
      this.forget(transfer);
      transfer = undefined;
    }
    if (transfer?.id !== id) {
      if (transfer !== undefined) this.stop(transfer, "another snapshot replaces it", false);
      const { clock } = this.options;
      transfer = new IncomingTransfer(offer, clock.monotonicMs(), this.scope);
      this.transfer = transfer;
      this.parts.delete(message.group);
    }
    transfer.offered(offer, message.round);
  }

  private passToCore({ from, term, description, configuration }: Offer): void {
    const group = this.options.groupOf(description.group);
    if (group === undefined) return;
    const message = new Message(MessageType.snap, group.node.id);
    const { index, term: lastTerm } = description.applied;
    message.from = memberOn(configuration.state, from);
    message.term = term;
    message.snapshot = { index, term: lastTerm, confState: configuration.state, data: null };
    group.stepSnapshot(message);
  }

  /** Called after the work of each turn. Deletes a snapshot that the core has ignored. */
  settle(): void {
    const { transfer } = this;
    if (transfer?.phase !== "complete") return;
    if (this.options.groupOf(transfer.group)?.node.awaitsSnapshot !== true) this.stop(transfer, NOT_NEEDED);
  }

  /**
   * The core has accepted the snapshot: it replaces the group's rows and log. Until `done`, nothing may be submitted for
   * this group.
   */
  restore(
    group: number,
    { index }: Snapshot,
    hardState: HardStateRecord,
    done: (configuration: StoredConfiguration) => void,
  ): void {
    const { transfer } = this;
    assert(
      transfer?.phase === "complete" && transfer.group === group,
      "the core accepts only snapshots that were received",
    );
    const { configuration, description } = transfer.offer;
    assert(description.applied.index === index, "the core accepts the snapshot that it was given last");
    const state = { configuration: encodeConfiguration(configuration), hardState };
    transfer.phase = "restoring";
    this.options.storage.groupSnapshots.restore(transfer.id, state, (failure) => {
      assert(failure === undefined, `an accepted snapshot can be restored: ${failure?.message}`);
      if (transfer.isOver) return;
      this.transfer = undefined;
      this.tell("restored", transfer, transfer.layout.totalBytes);
      done(configuration);
    });
  }

  tick(): void {
    const { transfer } = this;
    if (transfer?.phase === "opening" || transfer?.phase === "receiving") {
      if (++transfer.silentTicks >= KEPT_PARTS_TICKS) this.stop(transfer, "the leader does not continue it");
    }
    this.ageParts(1);
  }

  ageParts(passedTicks: number): void {
    this.ticks += passedTicks;
    if (this.ticks < POLL_PARTS_TICKS) return;
    this.ticks -= POLL_PARTS_TICKS;
    for (const [group, ticks] of this.parts) {
      if (ticks + POLL_PARTS_TICKS < KEPT_PARTS_TICKS) this.parts.set(group, ticks + POLL_PARTS_TICKS);
      else this.deleteParts(group);
    }
  }

  get needsTicks(): boolean {
    return this.transfer !== undefined;
  }

  /** The node stops. A later process can continue the transfer. */
  end(): void {
    if (this.transfer !== undefined) this.forget(this.transfer);
  }

  /** Keeps the parts, in case the leader continues. */
  private forget(transfer: IncomingTransfer): void {
    transfer.isOver = true;
    this.transfer = undefined;
    this.parts.set(transfer.group, 0);
  }

  private stop(transfer: IncomingTransfer, reason: string, deletesParts = true): void {
    this.forget(transfer);
    if (deletesParts) this.deleteParts(transfer.group);
    this.tell("stopped", transfer, transfer.missingBytes, reason);
  }

  private deleteParts(group: number): void {
    this.parts.delete(group);
    this.options.storage.groupSnapshots.abandon(
      group,
      this.scope.calls.counted(() => undefined),
    );
  }

  private tell(kind: SnapshotEvent["kind"], got: IncomingTransfer, bytes: number, reason?: string): void {
    const { group, offer, startedMs } = got;
    const { index } = offer.description.applied;
    this.options.observer.tell(kind, { group, node: offer.from, index, startedMs }, bytes, reason);
  }
}

/** Returns undefined if a part of the offer cannot be read, for example because a later version has sent it. */
function offerOf(
  from: NodeId,
  { group, id, term, bytes, configuration }: SnapshotMessage,
): Offer | undefined {
  try {
    const description = decodeSnapshotDescription(bytes);
    if (description.group !== group || description.id !== id) return undefined;
    return { from, term, description, configuration: decodeConfiguration(configuration) };
  } catch (error) {
    if (error instanceof BasaltError) return undefined;
    throw error;
  }
}
