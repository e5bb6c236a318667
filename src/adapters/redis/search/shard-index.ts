// Keeps one index of one replica current. It works in rounds:
//
//   1. Pin a view of the applied rows.
//   2. Read the keys that the log has changed up to that view, and send them to the index's thread.
//   3. While the index is being built, do the same for one more page of all keys.
//   4. Start the waiting queries. The thread runs them before the next update, so index and view show exactly the same.
//
// A view judges expiry by the time of its last entry, which is the same on all replicas and never goes back.

import { BasaltError, SLOT_COUNT, timeInEra } from "../../../base/index";
import type { ByteString } from "../../../base/index";
import { answerOf } from "../../../kv/index";
import type { Evaluator, Steps } from "../../../kv/index";
import { coversKey } from "../../../search/index";
import type { Definition, Document, SearchThread, Update } from "../../../search/index";
import {
  Space,
  databaseRange,
  decodeValueHeader,
  slotOfHeaderKey,
  userKeyOfHeader,
} from "../../../storage/index";
import type { ScanPage, Storage } from "../../../storage/index";
import { HEADER_PAGE } from "../commands/keyspace/header-page";
import { job, runSteps } from "./background-steps";
import type { StepSurroundings } from "./background-steps";
import { Backlog } from "./backlog";
import { Documents } from "./documents";
import { ShardView } from "./shard-view";

/** An update takes about this long, so that other indexes of the thread and their queries get their turn. */
const UPDATE_MS = 100;
const UPDATE_LIMITS = { leastKeys: 64, mostKeys: 4096, bytes: 4 * 1024 * 1024 };
/** Writers wait while the index needs longer than this to catch up. */
const MAX_LAG_MS = 1000;
/** An index that no entry concerns notes its progress this often, so that the log still continues from there after a restart. */
const PROGRESS_MS = 1000;
const SAVE_WHEN_IDLE_MS = 30_000;
const RETRY_MS = { first: 1000, most: 60_000 };

export interface IndexSurroundings extends StepSurroundings {
  readonly storage: Storage;
  readonly warn: (facts: object, text: string) => void;
  /** `isBehind` of some index may have changed. */
  readonly paced: (evaluator: Evaluator) => void;
}

/** Stored with the index. */
interface Progress {
  readonly incarnation: number;
  /** The index has the changes of the log up to this entry. */
  readonly index: number;
  readonly term: number;
  /** The physical id of database 0. */
  readonly database: number;
  /** Where the pass over all keys goes on. Absent when it is complete. */
  readonly passFrom?: ByteString | undefined;
}

/** The receiver must release a view. `due`: a document expires between the last logged time and that of the query. */
export type Turn = ShardView | "due" | BasaltError;

export interface Waiter {
  /** The query's read point. */
  readonly index: number;
  readonly nowMs: number;
  readonly acceptsUnfinished: boolean;
  /** Must call the thread before it returns. */
  readonly done: (turn: Turn) => void;
}

export class ShardIndex {
  readonly waiters = new Set<Waiter>();
  backlog: Backlog;
  private phase: "closed" | "opening" | "idle" | "working" | "ended" = "closed";
  private progress: Progress | undefined;
  /** That of the last round, until the next round or tick. Queries share it while nothing is written. */
  private view: ShardView | undefined;
  private dueMs = 0;
  private failure: BasaltError | undefined;
  private retry = { atMs: 0, afterMs: RETRY_MS.first };
  /** Keys of this round that are not indexed yet. */
  private keysLeft = 0;
  private msPerKey = 0.2;
  private updatedMs = 0;
  private isSaved = true;

  constructor(
    private readonly surroundings: IndexSurroundings,
    private readonly evaluator: Evaluator,
    readonly definition: Definition,
    readonly place: {
      readonly thread: SearchThread;
      readonly store: number;
      readonly directory: string | undefined;
    },
  ) {
    this.backlog = this.newBacklog();
    place.thread.stores++;
  }

  /** The share of all keys that the index has passed. */
  get builtShare(): number {
    if (this.progress === undefined || this.backlog.lostUpTo !== 0) return 0;
    const { passFrom } = this.progress;
    return passFrom === undefined ? 1 : slotOfHeaderKey(passFrom) / SLOT_COUNT;
  }

  /** A thread that does not answer, as during a slow query, must not stop the writers. */
  get isBehind(): boolean {
    const isMoving = this.surroundings.clock.monotonicMs() - this.updatedMs < MAX_LAG_MS;
    return (
      this.phase === "working" &&
      isMoving &&
      (this.backlog.keyCount + this.keysLeft) * this.msPerKey > MAX_LAG_MS
    );
  }

  wait(waiter: Waiter): void {
    if (this.failure !== undefined && this.phase !== "opening") return waiter.done(this.failure);
    this.waiters.add(waiter);
    if (this.view === undefined || !this.serve(waiter, this.view)) this.work();
  }

  /** Call this from time to time. */
  tick(): void {
    this.releaseView();
    const quietMs = this.surroundings.clock.monotonicMs() - this.updatedMs;
    const isOutdated = quietMs >= PROGRESS_MS && this.evaluator.appliedIndex > (this.progress?.index ?? 0);
    if (this.phase !== "idle" || this.hasWork || isOutdated) return this.work();
    if (this.isSaved || quietMs < SAVE_WHEN_IDLE_MS) return;
    this.isSaved = true;
    this.place.thread.call("save", { store: this.place.store }, (outcome) => this.warnOf(outcome));
  }

  /** Closes the index for good. `done` is called when its files are saved or deleted. */
  end(deletes: boolean, done?: () => void): void {
    this.phase = "ended";
    this.place.thread.stores--;
    this.close(new BasaltError("SEARCH_CLOSED", "The index is closed"), deletes, done);
  }

  private get hasWork(): boolean {
    return this.waiters.size > 0 || !this.backlog.isEmpty || this.builtShare < 1;
  }

  private newBacklog(): Backlog {
    const { committedIndex, group } = this.evaluator;
    return new Backlog(
      this.definition,
      Math.max(committedIndex, this.surroundings.storage.readApplied(group).index),
    );
  }

  private work(): void {
    const { surroundings, phase } = this;
    if (phase !== "idle" && (phase !== "closed" || surroundings.clock.monotonicMs() < this.retry.atMs))
      return;
    runSteps(
      { ...surroundings, isStopped: () => this.phase === "ended" || surroundings.isStopped() },
      this.rounds(),
    );
  }

  private *rounds(): Steps {
    try {
      if (this.phase === "closed") yield* this.open();
      this.phase = "working";
      // Under a steady load, the ticks begin the rounds. So each has many keys, which is cheaper.
      while (
        (yield* this.round()) &&
        (this.waiters.size > 0 || this.builtShare < 1 || this.backlog.keyCount >= this.keysPerUpdate)
      );
      this.phase = "idle";
    } catch (error) {
      if (!(error instanceof BasaltError) || !/^(SEARCH|ADDON)_/.test(error.code)) throw error;
      this.failed(error);
    }
    this.surroundings.paced(this.evaluator);
  }

  private *open(): Steps {
    const { definition, place, surroundings, evaluator } = this;
    const { storage } = surroundings;
    this.phase = "opening";
    if (this.failure !== undefined) this.backlog = this.newBacklog();
    const opened = yield* job(place.thread, "open", {
      store: place.store,
      definition,
      directory: place.directory,
    });
    const progress = opened.progress === undefined ? undefined : (JSON.parse(opened.progress) as Progress);
    const continues =
      progress?.incarnation === storage.incarnation &&
      this.backlog.replay(storage, evaluator.group, progress);
    this.progress = continues ? progress : undefined;
    this.dueMs = opened.dueMs;
    this.failure = undefined;
  }

  /** Returns false if the next round has to wait until more is applied. */
  private *round(): Steps<boolean> {
    const { evaluator, backlog } = this;
    this.releaseView();
    const applied = this.surroundings.storage.readApplied(evaluator.group);
    const view = new ShardView(evaluator.views.pinApplied(timeInEra(applied.hlcMs)));
    try {
      const { index, nowMs } = view.pinned;
      if (this.progress === undefined && backlog.lostUpTo === 0) backlog.loseAll();
      backlog.expect(index);
      if (backlog.lostUpTo > index) return false;
      const hasUpdated = yield* this.catchUp(view, applied);
      while (this.dueMs !== 0 && this.dueMs <= nowMs) {
        const keys = yield* job(this.place.thread, "due", {
          store: this.place.store,
          nowMs,
          most: UPDATE_LIMITS.mostKeys,
        });
        yield* this.send(view, keys, {}, this.progress!);
      }
      const served = [...this.waiters].filter((waiter) => this.serve(waiter, view));
      if (served.length > 0) this.view = view.retain();
      return hasUpdated || served.length > 0;
    } finally {
      view.release();
    }
  }

  /** The index must be equal to the view. Returns false if that is not enough for the waiter. */
  private serve(waiter: Waiter, view: ShardView): boolean {
    if (waiter.index > view.pinned.index || (!waiter.acceptsUnfinished && this.builtShare < 1)) return false;
    const isDue = this.dueMs !== 0 && this.dueMs <= waiter.nowMs;
    if (this.waiters.delete(waiter)) waiter.done(isDue ? "due" : view.retain());
    return true;
  }

  private releaseView(): void {
    this.view?.release();
    this.view = undefined;
  }

  /** Steps 2 and 3. Returns whether there was anything to do. */
  private *catchUp(view: ShardView, { index, term }: { index: number; term: number }): Steps<boolean> {
    const { backlog, surroundings } = this;
    const database = view.pinned.database(0);
    const all = databaseRange(Space.header, database);
    if (backlog.lostUpTo !== 0 || this.progress!.database !== database) {
      backlog.lostUpTo = 0;
      this.progress = {
        incarnation: surroundings.storage.incarnation,
        index,
        term,
        database,
        passFrom: all.lower,
      };
      yield* this.send(view, [], { pass: "begins" }, this.progress);
    }
    const before = this.progress!;
    const { keys, emptied } = backlog.take(view.pinned.index);
    const emptiedSlots = emptied.filter((each) => each.database === database).map(({ slots }) => slots);
    const isOutdated =
      index > before.index && surroundings.clock.monotonicMs() - this.updatedMs >= PROGRESS_MS;
    const hasChanges = keys.length > 0 || emptiedSlots.length > 0 || isOutdated;
    if (emptiedSlots.length > 0) yield* this.send(view, [], { emptiedSlots }, before);
    // After a loss of changes, the progress must stay before them.
    if (hasChanges)
      yield* this.send(view, keys, {}, backlog.lostUpTo === 0 ? { ...before, index, term } : before);
    if (before.passFrom === undefined) return hasChanges;

    // The view's own scan includes the keys that are on their way to this group.
    const limits = { ...HEADER_PAGE, maxRows: this.keysPerUpdate, isBulk: true };
    const page = yield* answerOf<ScanPage>((done) =>
      view.pinned.scan(before.passFrom!, all.upper, limits, done),
    );
    const documents = new Documents(view.newReader(), this.definition);
    const met = page.keys
      .filter((_, at) => documents.hasType(decodeValueHeader(page.values[at]!)))
      .map(userKeyOfHeader);
    const after = { ...this.progress!, passFrom: page.done ? undefined : `${page.keys.at(-1)!}\0` };
    const own = met.filter((key) => coversKey(this.definition, key));
    yield* this.send(view, own, { pass: page.done ? "ends" : undefined }, after);
    return true;
  }

  private get keysPerUpdate(): number {
    return Math.round(
      Math.min(Math.max(UPDATE_MS / this.msPerKey, UPDATE_LIMITS.leastKeys), UPDATE_LIMITS.mostKeys),
    );
  }

  /** Sends the documents in several updates. The last one has `last` and the new progress. While the thread indexes one, the next is read. */
  private *send(
    view: ShardView,
    keys: readonly ByteString[],
    last: Pick<Update, "pass" | "emptiedSlots">,
    progress: Progress,
  ): Steps {
    const reader = view.newReader();
    const source = new Documents(reader, this.definition);
    let [documents, bytes]: [Document[], number] = [[], 0];
    let underWay: Steps<number> | undefined;
    const start = (update: Update): Steps<number> => this.update(update);
    function* flush(rest: typeof last, reached: Progress): Steps {
      if (underWay !== undefined) yield* underWay;
      underWay = start({ ...rest, documents, progress: JSON.stringify(reached) });
      [documents, bytes] = [[], 0];
    }
    const isFull = (): boolean => documents.length >= this.keysPerUpdate || bytes >= UPDATE_LIMITS.bytes;
    const before = this.progress!;
    this.keysLeft = keys.length;
    yield* reader.during(
      source.each(keys, function* (key, value) {
        if (isFull()) yield* flush({}, before);
        const document = yield* source.forIndex(key, value);
        documents.push(document);
        for (const texts of document.found ?? []) for (const { length } of texts) bytes += length;
      }),
    );
    yield* flush(last, progress);
    this.dueMs = yield* underWay!;
    this.progress = progress;
  }

  /** The steps return when the next document is due. */
  private update(update: Update): Steps<number> {
    const { clock, paced } = this.surroundings;
    const { thread, store } = this.place;
    const [{ length }, isAlone, startedMs] = [update.documents, thread.jobs === 0, clock.monotonicMs()];
    return job(thread, "update", { store, ...update }, () => {
      this.updatedMs = clock.monotonicMs();
      if (isAlone && length >= UPDATE_LIMITS.leastKeys)
        this.msPerKey += ((this.updatedMs - startedMs) / length - this.msPerKey) / 4;
      this.keysLeft -= length;
      this.isSaved &&= length === 0;
      paced(this.evaluator);
    });
  }

  /** The files are deleted, unless only their thread was lost. They may be damaged, and can be built again. */
  private failed(error: BasaltError): void {
    const { surroundings, retry } = this;
    surroundings.warn(
      { shard: this.evaluator.group, problem: error.message },
      "a search index has failed, and will be opened or built again",
    );
    const nowMs = surroundings.clock.monotonicMs();
    const afterMs = nowMs > retry.atMs + RETRY_MS.most ? RETRY_MS.first : retry.afterMs;
    this.retry = { atMs: nowMs + afterMs, afterMs: Math.min(2 * afterMs, RETRY_MS.most) };
    this.phase = "closed";
    this.progress = undefined;
    this.close(error, error.code !== "SEARCH_CLOSED");
  }

  /** A query has found the store closed or damaged. */
  reportFailure(error: BasaltError): void {
    if (this.phase === "idle") this.failed(error);
  }

  private close(reason: BasaltError, deletes: boolean, done?: () => void): void {
    const { thread, store, directory } = this.place;
    this.failure = reason;
    this.releaseView();
    thread.call("close", { store, deleted: deletes ? directory : undefined }, (outcome) => {
      this.warnOf(outcome);
      done?.();
    });
    const waiters = [...this.waiters];
    this.waiters.clear();
    for (const waiter of waiters) waiter.done(reason);
  }

  private warnOf(outcome: object): void {
    if ("message" in outcome)
      this.surroundings.warn(
        { problem: outcome.message },
        "the files of a search index cannot be saved or deleted",
      );
  }
}
