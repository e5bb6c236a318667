// Builds the groups of a new data directory from an archive. Entries take their usual way: into the log, and from there to the apply
// thread. So a replay gives the same rows as on any replica.
import { BatchEnds, LogBatch, PAYLOAD_HEADER_BYTES, putPayloadHeader } from "../engine/index";
import type { Storage, StorageListener, StoredEntry } from "../engine/index";
import { outcomeOf, receiveBase } from "./bases";
import { ChainReader } from "./chain-reader";
import type { Destination } from "./chain-reader";
import type { ShardFile } from "./file-names";
import { momentOf } from "./segments";
import type { LogPoint } from "./window";

export interface ReplayOptions extends Destination {
  /** A new one, which nobody else uses. */
  readonly storage: Storage;
  /** The record of a group whose members have last changed at this entry. */
  readonly configurationAt: (index: number) => Uint8Array;
  /** Hears of each piece that is read. */
  readonly read: (bytes: number) => void;
}

/** Encoded as in a log entry. */
export interface Operations {
  readonly operations: Buffer;
  readonly count: number;
}

/** Pages that are on their way to the apply thread while the next one is read. */
const PAGES_IN_FLIGHT = 8;

/** Replays one group after the other: `replay`, and then `finish`. `amend` returns to a finished one. */
export class Replay implements StorageListener {
  private group = 0;
  private last = { index: 0, term: 0 };
  private readonly finished = new Map<number, { index: number; term: number }>();
  private lastBatches = 0;
  private batchEnds = new BatchEnds(0);
  private lastMs = 0;
  private reached: LogPoint = { index: 0, ms: 0 };
  /** The pages that are not applied yet. `ticket` is 0 once the page is synced. */
  private pages: {
    ticket: number;
    readonly index: number;
    readonly term: number;
    readonly batchEnd: number;
  }[] = [];
  /** The ends of applied pages that are still in the log. */
  private compactable: { readonly index: number; readonly term: number }[] = [];
  private progress = { ticket: 0, applied: 0, persisted: 0 };
  private failure: Error | undefined;
  private wake: () => void = () => undefined;

  constructor(private readonly options: ReplayOptions) {
    options.storage.listen(this);
  }

  /** Applies the group's entries up to the moment. Resolves with the end of the last whole batch. */
  async replay(group: number): Promise<LogPoint> {
    const reader = await ChainReader.open(this.options, group);
    await this.begin(group, reader.base);
    for await (const page of reader.pages()) {
      await this.until(() => this.pages.length < PAGES_IN_FLIGHT);
      this.options.read(this.append(page));
    }
    await this.until(() => this.pages.length === 0);
    return this.reached;
  }

  /** Applies one more batch, and empties the log: a node that joins later must get a snapshot, not the changes of the old members. */
  async finish({ operations, count }: Operations): Promise<void> {
    const { storage, moment, configurationAt } = this.options;
    // A new term drops the fragments of a batch that the moment has cut.
    const [index, term] = [this.last.index + 1, this.last.term + 1];
    const payload = Buffer.concat([Buffer.alloc(PAYLOAD_HEADER_BYTES), operations]);
    const time = { hlcMs: moment.ms + 1, hlcCounter: this.lastBatches++ };
    putPayloadHeader(payload, 0, {
      flags: 0,
      term,
      routeEpoch: 0,
      ...time,
      operationCount: count,
      fragment: 0,
    });
    this.append([{ index, term, type: 0, payload }]);
    await this.until(() => this.pages.length === 0);
    storage.flush();
    await this.until(() => this.progress.persisted >= index);
    const batch = this.compaction();
    batch.hardState(this.group, term, 0, index);
    batch.configuration(this.group, configurationAt(index));
    const ticket = storage.submitLog(batch);
    await this.until(() => this.progress.ticket >= ticket);
    this.finished.set(this.group, this.last);
  }

  /** Finishes a group once more. */
  amend(group: number, operations: Operations): Promise<void> {
    this.last = this.finished.get(group)!;
    this.turnTo(group);
    return this.finish(operations);
  }

  logSynced(ticket: number): void {
    this.progress.ticket = ticket;
    const synced = this.pages.filter((page) => page.ticket !== 0 && page.ticket <= ticket);
    for (const page of synced) page.ticket = 0;
    if (synced.length > 0) this.options.storage.submitApply(this.group, synced.at(-1)!.index);
    this.advance();
  }

  applied(group: number, index: number): void {
    if (group === this.group) this.progress.applied = index;
    this.advance();
  }

  persisted(group: number, index: number): void {
    if (group === this.group) this.progress.persisted = index;
    this.wake();
  }

  failed(error: Error): void {
    this.failure = error;
    this.wake();
  }

  private async begin(group: number, base: ShardFile | undefined): Promise<void> {
    const { files, storage, configurationAt, read } = this.options;
    this.last = { index: 0, term: 0 };
    if (base !== undefined) {
      const { id, applied } = await this.unlessFailed(
        receiveBase(files, base.name, storage.groupSnapshots, read),
      );
      this.last = applied;
      const { index, term } = this.last;
      const state = { configuration: configurationAt(index), hardState: { term, vote: 0, commit: index } };
      await this.unlessFailed(outcomeOf((done) => storage.groupSnapshots.restore(id, state, done)));
    }
    this.lastMs = base?.lastMs ?? 0;
    this.reached = { index: this.last.index, ms: this.lastMs };
    this.turnTo(group);
  }

  private turnTo(group: number): void {
    this.group = group;
    this.batchEnds = new BatchEnds(this.last.index);
    this.progress = { ...this.progress, applied: this.last.index, persisted: this.last.index };
  }

  /** Returns the size of the payloads. */
  private append(entries: readonly StoredEntry[]): number {
    if (entries.length === 0) return 0;
    const batch = this.compaction();
    for (const entry of entries) {
      const { index, term, type, payload } = entry;
      batch.append(this.group, index, term, type, payload);
      this.batchEnds.add(index, term, type, payload);
      this.lastMs = momentOf(entry)?.ms ?? this.lastMs;
      if (this.batchEnds.last === index) this.reached = { index, ms: this.lastMs };
    }
    const { index, term } = entries.at(-1)!;
    this.last = { index, term };
    this.pages.push({
      ticket: this.options.storage.submitLog(batch),
      index,
      term,
      batchEnd: this.batchEnds.last,
    });
    return batch.payloadBytes;
  }

  /** A new log batch, which deletes the entries whose rows are on the disk. */
  private compaction(): LogBatch {
    const batch = new LogBatch();
    const count = this.compactable.findLastIndex(({ index }) => index <= this.progress.persisted) + 1;
    const last = this.compactable.splice(0, count).at(-1);
    if (last !== undefined) batch.compact(this.group, last.index, last.term);
    return batch;
  }

  /** Fragments are applied with the last one of their batch. So a page counts as applied when its last whole batch is. */
  private advance(): void {
    while (this.pages[0]?.ticket === 0 && this.pages[0].batchEnd <= this.progress.applied)
      this.compactable.push(this.pages.shift()!);
    this.wake();
  }

  private async until(isSo: () => boolean): Promise<void> {
    while (this.failure === undefined && !isSo())
      await new Promise<void>((resume) => {
        this.wake = resume;
      });
    if (this.failure !== undefined) throw this.failure;
  }

  /** A storage that has failed answers no more calls. */
  private async unlessFailed<T>(work: Promise<T>): Promise<T> {
    let isOver = false;
    const end = (): void => {
      isOver = true;
      this.wake();
    };
    work.then(end, end);
    await this.until(() => isOver);
    return work;
  }
}
