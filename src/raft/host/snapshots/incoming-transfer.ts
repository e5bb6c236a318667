// Receives one snapshot: writes its chunks, then checks the files.
//
//   opening     storage looks up which bytes are already here
//   receiving   chunks are written one after another; those that arrive too early wait
//   verifying   storage checks all files and syncs them
//   complete    everything else is up to the Raft core
//   restoring   storage replaces the group
//
// The owner forgets a transfer that ends early. Storage may still answer it then, so `isOver` is checked in every answer.
import { BasaltError, reached } from "../../../base/primitives/index";
import type { SnapshotDescription, Storage } from "../../../storage/engine/index";
import type { NodeId, Term } from "../../core/index";
import type { StoredConfiguration } from "../configuration-record";
import type { PendingCalls } from "./pending-calls";
import { FileLayout, NO_BYTES } from "./snapshot-message";
import type { SnapshotMessage } from "./snapshot-message";

type Phase = "opening" | "receiving" | "verifying" | "complete" | "restoring";

/** A chunk beyond them is dropped, and will be sent again. */
const MAX_WAITING_CHUNKS = 64;

/** The contents of an offer. */
export interface Offer {
  readonly from: NodeId;
  readonly term: Term;
  readonly description: SnapshotDescription;
  readonly configuration: StoredConfiguration;
}

export interface IncomingScope {
  readonly storage: Storage;
  readonly calls: PendingCalls;
  send(to: NodeId, message: SnapshotMessage): void;
  /** The member may continue here. Called again after each interruption. */
  receiving(transfer: IncomingTransfer): void;
  wrote(bytes: number): void;
  complete(transfer: IncomingTransfer): void;
  /** Nothing more can be received. */
  failed(transfer: IncomingTransfer, reason: string): void;
}

export class IncomingTransfer {
  phase: Phase = "opening";
  isOver = false;
  /** Ticks since the leader was last heard. */
  silentTicks = 0;
  readonly layout: FileLayout;
  private round = 0;
  /** The length of each file so far. */
  private lengths: number[] = [];
  /** The first byte that is not written. */
  private written = 0;
  /** Chunks that are not written yet, by position. */
  private readonly waiting = new Map<number, SnapshotMessage>();
  private isWriting = false;

  constructor(
    public offer: Offer,
    readonly startedMs: number,
    private readonly scope: IncomingScope,
  ) {
    this.layout = new FileLayout(offer.description.files);
  }

  get id(): number {
    return this.offer.description.id;
  }

  get group(): number {
    return this.offer.description.group;
  }

  get isComplete(): boolean {
    return this.phase === "complete" || this.phase === "restoring";
  }

  get missingBytes(): number {
    return this.layout.totalBytes - this.written;
  }

  /** The leader offers this snapshot, for the first time or again. */
  offered(offer: Offer, round: number): void {
    const isFirst = this.round === 0;
    this.offer = offer;
    this.round = round;
    this.silentTicks = 0;
    if (isFirst) this.open();
    else if (this.phase !== "opening") this.answer();
  }

  private open(): void {
    this.phase = "opening";
    this.waiting.clear();
    const { calls, storage } = this.scope;
    calls.afterAll(() => {
      if (!this.isOver) storage.groupSnapshots.receive(this.offer.description, calls.counted(this.opened));
    });
  }

  private readonly opened = (result: readonly number[] | BasaltError): void => {
    if (this.isOver) return;
    if (result instanceof BasaltError) return this.scope.failed(this, result.message);
    this.lengths = [...result];
    this.written = this.layout.firstMissing(this.lengths);
    if (this.written > 0) reached("a snapshot continues after an interruption");
    this.phase = "receiving";
    this.scope.receiving(this);
    this.answer();
    if (this.missingBytes === 0) this.verify();
  };

  /** Tells the leader where to continue. */
  private answer(): void {
    const { id, group, round } = this;
    const empty = { term: 0, configuration: NO_BYTES, bytes: NO_BYTES };
    this.scope.send(this.offer.from, {
      kind: "position",
      group,
      id,
      round,
      position: this.written,
      ...empty,
    });
  }

  chunk(message: SnapshotMessage): void {
    this.silentTicks = 0;
    if (this.phase !== "receiving" || message.position < this.written) return;
    // All others wait for the next chunk, so there is always room for it.
    const isNext = message.position === this.written;
    if (isNext || this.waiting.size < MAX_WAITING_CHUNKS) this.waiting.set(message.position, message);
    this.write();
  }

  private write(): void {
    const chunk = this.isWriting ? undefined : this.waiting.get(this.written);
    const place = this.layout.placeOf(this.written);
    if (chunk === undefined || place === undefined) return;
    this.waiting.delete(chunk.position);
    const { length } = chunk.bytes;
    if (length > place.left) return;
    this.isWriting = true;
    this.scope.storage.groupSnapshots.writeChunk(
      this.id,
      place.file,
      place.offset,
      chunk.bytes,
      this.scope.calls.counted((failure) => {
        this.isWriting = false;
        if (this.isOver) return;
        if (failure !== undefined) return this.scope.failed(this, failure.message);
        reached("a chunk of a snapshot is written");
        this.scope.wrote(length);
        this.lengths[place.file]! += length;
        this.written = this.layout.firstMissing(this.lengths);
        for (const position of this.waiting.keys())
          if (position < this.written) this.waiting.delete(position);
        this.answer();
        if (this.missingBytes === 0) this.verify();
        else this.write();
      }),
    );
  }

  private verify(): void {
    this.phase = "verifying";
    const verified = (failure: BasaltError | undefined): void => {
      if (this.isOver) return;
      if (failure === undefined) {
        this.phase = "complete";
        this.scope.complete(this);
      } else if (failure.code === "SNAPSHOT_DAMAGED") {
        // The damaged files were deleted. The leader will ask where to continue.
        this.open();
      } else {
        this.scope.failed(this, failure.message);
      }
    };
    this.scope.storage.groupSnapshots.verify(this.id, this.scope.calls.counted(verified));
  }
}
