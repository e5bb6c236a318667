// Sends documents to the store of an index, and has its chores done. It knows the store's last status, and how fast it is.

import type { ByteString } from "../../../base/primitives/index";
import { answerOf } from "../../kv/index";
import type { Steps } from "../../kv/index";
import type { Definition } from "../language/definition";
import type { Document } from "../store/document";
import type { Update } from "../store/index-store";
import type { OutputOf, StoreStatus } from "../threads/engine";
import type { SearchThread } from "../threads/threads";
import { job } from "./background-steps";
import type { ShardView } from "./shard-view";
import type { SearchSurroundings } from "./surroundings";

/** An update takes about this long, so that other indexes of the thread and their queries get their turn. */
const UPDATE_MS = 100;
export const UPDATE_LIMITS = { leastKeys: 64, mostKeys: 4096, bytes: 2 * 1024 * 1024 };
/** A shortage of the node's disk ends at this multiple of min-free-disk. A build must not cause one. */
const DISK_MARGIN = 1.1;
/** Chores come this often after a change. An index is idle after the second time, and then only checks its vectors. */
const CHORE_MS = { busy: 3000, idle: 10_000 };

export interface IndexPlace {
  readonly thread: SearchThread;
  readonly store: number;
  readonly directory: string | undefined;
}

export interface FeedOwner {
  readonly definition: Definition;
  readonly place: IndexPlace;
  /** A query waits for the index. */
  readonly isAwaited: boolean;
  /** An update has ended, or the status has changed. */
  changed(before: StoreStatus): void;
}

const NO_STATUS: StoreStatus = {
  documents: 0,
  words: 0,
  lastId: 0,
  indexedTotal: 0,
  failuresTotal: 0,
  memoryBytes: 0,
  vectorMemoryBytes: 0,
  diskBytes: 0,
  vectorBytes: 0,
  dueMs: 0,
  isDiskShort: false,
};

export class IndexFeed {
  status = NO_STATUS;
  /** Keys of the current `send` that are not indexed yet. */
  keysLeft = 0;
  msPerKey = 0.2;
  updatedMs = 0;
  /** The time that the latest update has taken. */
  updateMs = 0;
  private changedMs = 0;
  /** When the next chore is due. Infinity while one runs, and while there are none. */
  private choreMs = Infinity;
  private isChoreRunning = false;
  private hasTurn = false;
  private isClosed = false;

  constructor(
    private readonly surroundings: SearchSurroundings,
    private readonly owner: FeedOwner,
  ) {}

  get keysPerUpdate(): number {
    return Math.round(
      Math.min(Math.max(UPDATE_MS / this.msPerKey, UPDATE_LIMITS.leastKeys), UPDATE_LIMITS.mostKeys),
    );
  }

  private get writing(): { readonly store: number; readonly keptFreeBytes: number } {
    return {
      store: this.owner.place.store,
      keptFreeBytes: DISK_MARGIN * this.surroundings.settings.minFreeDiskBytes,
    };
  }

  *open(): Steps<OutputOf<"open">> {
    const { definition, place } = this.owner;
    const opened = yield* job(place.thread, "open", {
      ...this.writing,
      definition,
      directory: place.directory,
    });
    this.isClosed = false;
    this.status = { ...NO_STATUS, failuresTotal: opened.failuresTotal };
    this.note(opened);
    this.choreMs = 0;
    return opened;
  }

  /** Its steps may have been dropped in the middle. */
  close(): void {
    this.isClosed = true;
    this.status = NO_STATUS;
    this.choreMs = Infinity;
    this.endTurn();
  }

  /**
   * Sends the documents in several updates. The last one has `last`, the others the progress `before`. While the thread indexes one, the
   * next is read. With `mayPause`, it stops when the disk is short, and returns false.
   */
  *send(
    view: ShardView,
    keys: readonly ByteString[],
    before: string,
    last: Omit<Update, "documents">,
    mayPause: boolean,
  ): Steps<boolean> {
    const reader = view.newReader();
    const source = this.surroundings.documentsOf(reader, this.owner.definition);
    const batch: Batch = { documents: [], bytes: 0, underWay: undefined, isPaused: false };
    const sendIfFull = (): Steps => this.sendIfFull(batch, before, mayPause);
    this.keysLeft = keys.length;
    try {
      if (keys.length > 0) yield* this.beginTurn();
      yield* reader.during(
        source.each(keys, function* (key, value) {
          yield* sendIfFull();
          if (batch.isPaused) return;
          const document = yield* source.forIndex(key, value);
          batch.documents.push(document);
          for (const texts of document.found ?? []) for (const { length } of texts) batch.bytes += length;
        }),
      );
      if (batch.underWay !== undefined) yield* batch.underWay;
      if (!batch.isPaused) yield* this.update({ ...last, documents: batch.documents.splice(0) });
      return !batch.isPaused;
    } finally {
      this.keysLeft = 0;
      this.endTurn();
    }
  }

  /** Call this from time to time. */
  tendStore(failed: (outcome: { readonly code: string; readonly message: string }) => void): void {
    const { clock } = this.surroundings;
    if (this.isChoreRunning || clock.monotonicMs() < this.choreMs) return;
    const isIdle = clock.monotonicMs() - this.changedMs >= CHORE_MS.idle;
    this.isChoreRunning = true;
    this.choreMs = Infinity;
    this.owner.place.thread.call("chore", { ...this.writing, isIdle }, (outcome) => {
      this.isChoreRunning = false;
      if (this.isClosed || this.surroundings.isStopped()) return;
      if (!("output" in outcome)) return failed(outcome);
      const { hasMore, isDiskShort, vectorBytes } = outcome.output;
      this.note(outcome.output);
      const waitMs = hasMore
        ? 0
        : !isIdle || isDiskShort
          ? CHORE_MS.busy
          : vectorBytes > 0
            ? CHORE_MS.idle
            : Infinity;
      this.choreMs = Math.min(this.choreMs, clock.monotonicMs() + waitMs);
      if (hasMore) this.tendStore(failed);
    });
  }

  private *sendIfFull(batch: Batch, progress: string, mayPause: boolean): Steps {
    const { documents, bytes } = batch;
    if (batch.isPaused || (documents.length < this.keysPerUpdate && bytes < UPDATE_LIMITS.bytes)) return;
    if (batch.underWay !== undefined) yield* batch.underWay;
    batch.underWay = undefined;
    batch.isPaused = mayPause && this.status.isDiskShort;
    if (batch.isPaused) return;
    batch.bytes = 0;
    batch.underWay = this.update({ documents: documents.splice(0), progress });
    // After a very large document, the next one is not read meanwhile.
    if (!this.owner.place.thread.hasWaitingReaders && bytes < 4 * UPDATE_LIMITS.bytes) return;
    yield* batch.underWay;
    batch.underWay = undefined;
    this.endTurn();
    yield* this.beginTurn();
  }

  private *beginTurn(): Steps {
    const { thread } = this.owner.place;
    yield* answerOf<void>((begin) =>
      thread.awaitTurn(this.owner.isAwaited, () => {
        this.hasTurn = true;
        if (this.isClosed) this.endTurn();
        // The steps of a closed index end here, and release their view.
        begin();
      }),
    );
  }

  private endTurn(): void {
    if (!this.hasTurn) return;
    this.hasTurn = false;
    this.owner.place.thread.endTurn();
  }

  /** The job starts at once. */
  private update(update: Update): Steps<StoreStatus> {
    const { clock } = this.surroundings;
    const { thread } = this.owner.place;
    const [{ length }, isAlone, startedMs] = [update.documents, thread.jobs === 0, clock.monotonicMs()];
    const changes = length > 0 || update.pass === "ends" || update.emptiedSlots !== undefined;
    return job(thread, "update", { ...this.writing, ...update }, (status) => {
      this.updatedMs = clock.monotonicMs();
      this.updateMs = this.updatedMs - startedMs;
      if (isAlone && length >= UPDATE_LIMITS.leastKeys)
        this.msPerKey += ((this.updatedMs - startedMs) / length - this.msPerKey) / 4;
      this.keysLeft = Math.max(0, this.keysLeft - length);
      if (status === undefined || this.isClosed) return;
      if (changes) this.changedMs = this.updatedMs;
      if (changes || status.isDiskShort)
        this.choreMs = Math.min(this.choreMs, this.updatedMs + CHORE_MS.busy);
      this.note(status);
    });
  }

  private note(status: StoreStatus): void {
    const before = this.status;
    this.status = status;
    this.owner.changed(before);
  }
}

interface Batch {
  readonly documents: Document[];
  bytes: number;
  underWay: Steps<StoreStatus> | undefined;
  isPaused: boolean;
}
