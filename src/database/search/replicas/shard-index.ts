// Keeps one index of one replica current. It works in rounds:
//
//   1. Pin a view of the applied rows.
//   2. Read the keys that the log has changed up to that view, and send them to the index's thread.
//   3. While the index is being built, do the same for one more page of all keys, unless the disk is short of space, or the build rests for clients.
//   4. Start the waiting queries. The thread runs them before the next update, so index and view show exactly the same.
//
// A view judges expiry by the time of its last entry, which is the same on all replicas and never goes back.

import { BasaltError, SLOT_COUNT, assert, timeInEra } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { answerOf } from "../../kv/index";
import type { Evaluator, Steps } from "../../kv/index";
import {
  Space,
  VALUE_HEADER_MAX_BYTES,
  databaseRange,
  decodeValueHeader,
  slotOfHeaderKey,
  userKeyOfHeader,
} from "../../../storage/engine/index";
import type { ScanPage } from "../../../storage/engine/index";
import { coversKey } from "../language/definition";
import type { Definition } from "../language/definition";
import { isSearchError } from "../language/words";
import type { Update } from "../store/index-store";
import type { StoreStatus } from "../threads/engine";
import { job, runSteps } from "./background-steps";
import { Backlog } from "./backlog";
import { IndexFeed, UPDATE_LIMITS } from "./index-feed";
import type { FeedOwner, IndexPlace } from "./index-feed";
import { ShardView } from "./shard-view";
import type { SearchSurroundings } from "./surroundings";

/** Writers wait while the index needs longer than this to catch up. */
const MAX_LAG_MS = 1000;
/** An index that no entry concerns notes its progress this often, so that the log still continues from there after a restart. */
const PROGRESS_MS = 1000;
/** After a first failure, the index is opened again at once. */
const RETRY_MS = { second: 1000, most: 60_000 };
/** The log has at most one line about documents that are left out in this time. */
const FAILURE_LOG_MS = 60_000;
const KEY_PAGE = { maxBytes: 256 * 1024, valuePrefixBytes: VALUE_HEADER_MAX_BYTES, isBulk: true };
/** A page of a build that gives way to clients. */
const PACED_PAGE = { documents: 32, mostRows: 512 };
/** The CPU time in which a thread starts and loads its modules. */
const THREAD_START_MS = 100;
/** The build of a smaller shard never rests, so that FT.INFO finds it complete at once. */
const SMALL_SHARD_KEYS = 1000;

export interface IndexSurroundings extends SearchSurroundings {
  /** `isBehind` of some index may have changed. */
  readonly paced: (evaluator: Evaluator) => void;
  readonly maxBacklogBytes: () => number;
  readonly counts: { rebuildsTotal: number };
}

export interface IndexIdentity {
  readonly id: string;
  readonly name: ByteString;
  readonly definition: Definition;
  /** It begins with the keys that are written after its definition. */
  readonly skipsScan: boolean;
}

/** Stored with the index. */
interface Progress {
  readonly incarnation: number;
  /** The index has the changes of the log up to this entry. */
  readonly index: number;
  readonly term: number;
  /** The physical id of database 0. Absent before the first round of an index that skips the scan. */
  readonly database?: number;
  /** Where the pass over all keys goes on. Absent when it is complete. */
  readonly passFrom?: ByteString | undefined;
}

/** The receiver must release a view. `due`: a document expires between the last logged time and that of the query. */
export type Turn = ShardView | "due" | BasaltError;

export interface Waiter {
  /** The query's read point. */
  readonly index: number;
  readonly nowMs: number;
  /** Unless it ignores a build, it waits for its end. `hurry` also ends the rests that the build takes for other clients. */
  readonly build: "ignore" | "watch" | "hurry";
  /** Must call the thread before it returns. */
  readonly done: (turn: Turn) => void;
}

export class ShardIndex implements FeedOwner {
  readonly waiters = new Set<Waiter>();
  readonly definition: Definition;
  readonly feed: IndexFeed;
  readonly createdMs: number;
  backlog: Backlog;
  /** Why it was closed, until it is open again. */
  failure: BasaltError | undefined;
  /** Counts how often it was opened. */
  life = 0;
  private phase: "closed" | "opening" | "idle" | "working" | "ended" = "closed";
  private progress: Progress | undefined;
  /** That of the last round, until the next round or tick. Queries share it while nothing is written. */
  private view: ShardView | undefined;
  /** A query or a chore has met this during a round. */
  private reported: BasaltError | undefined;
  private retry = { atMs: -Infinity, afterMs: 0 };
  private loggedFailureMs = -Infinity;
  private isResting = false;
  /** So many rows have about the documents of a paced page. */
  private pacedRows = PACED_PAGE.documents;

  constructor(
    private readonly surroundings: IndexSurroundings,
    private readonly evaluator: Evaluator,
    readonly identity: IndexIdentity,
    readonly place: IndexPlace,
  ) {
    this.definition = identity.definition;
    this.feed = new IndexFeed(surroundings, this);
    this.createdMs = surroundings.clock.monotonicMs();
    this.backlog = this.newBacklog();
    place.thread.stores++;
  }

  /** The share of all keys that the index has passed. */
  get builtShare(): number {
    if (this.progress === undefined || this.backlog.lostUpTo !== 0) return 0;
    const { passFrom } = this.progress;
    return passFrom === undefined ? 1 : slotOfHeaderKey(passFrom) / SLOT_COUNT;
  }

  /** Its build waits for room on the disk. */
  get isPaused(): boolean {
    return this.feed.status.isDiskShort && this.builtShare < 1;
  }

  /** It has failed again and again, and waits before the next try. */
  get isBroken(): boolean {
    return this.phase === "closed" && this.surroundings.clock.monotonicMs() < this.retry.atMs;
  }

  /** Changed keys that it has not taken yet. */
  get waitingKeys(): number {
    return this.backlog.keyCount + this.feed.keysLeft;
  }

  /** A thread that does not answer, as during a slow query, must not stop the writers. */
  get isBehind(): boolean {
    const isMoving = this.surroundings.clock.monotonicMs() - this.feed.updatedMs < MAX_LAG_MS;
    return this.phase === "working" && isMoving && this.waitingKeys * this.feed.msPerKey > MAX_LAG_MS;
  }

  get isAwaited(): boolean {
    return this.waiters.size > 0 && this.builtShare === 1;
  }

  wait(waiter: Waiter): void {
    if (this.isBroken || this.phase === "ended") return waiter.done(this.failure!);
    this.waiters.add(waiter);
    if (this.view === undefined || !this.serve(waiter, this.view)) this.work();
  }

  /** Call this from time to time. */
  tick(): void {
    const { feed, life, phase } = this;
    this.releaseView();
    // A chore commits, which would slow a build.
    if ((phase === "idle" || phase === "working") && (this.builtShare === 1 || this.isPaused))
      feed.tendStore(({ code, message }) => this.reportFailure(new BasaltError(code, message), life));
    const quietMs = this.surroundings.clock.monotonicMs() - feed.updatedMs;
    const isOutdated = quietMs >= PROGRESS_MS && this.evaluator.appliedIndex > (this.progress?.index ?? 0);
    if (
      phase !== "idle" ||
      this.waiters.size > 0 ||
      !this.backlog.isEmpty ||
      this.builtShare < 1 ||
      isOutdated
    ) {
      this.surroundings.scheduler.polls?.stir();
      this.work();
    }
  }

  /** Closes the index for good. `done` is called when its files are saved or deleted. */
  end(deletes: boolean, done?: () => void): void {
    assert(this.phase !== "ended", "an index ends once");
    this.phase = "ended";
    this.place.thread.stores--;
    this.close(new BasaltError("SEARCH_CLOSED", "The index is closed"), deletes, done);
  }

  /** A job of this life has found the store closed or damaged. */
  reportFailure(error: BasaltError, life: number): void {
    if (life !== this.life) return;
    if (this.phase === "idle") this.failed(error);
    else if (this.phase === "working") this.reported ??= error;
  }

  changed(before: StoreStatus): void {
    const { clock, log, paced } = this.surroundings;
    const { isDiskShort, failuresTotal, lastFailure } = this.feed.status;
    if (isDiskShort !== before.isDiskShort && this.builtShare < 1) {
      if (isDiskShort)
        log.warn(this.facts, "the build of a search index pauses, because the disk is short of space");
      else log.info(this.facts, "the build of a search index goes on");
    }
    if (
      failuresTotal > before.failuresTotal &&
      clock.monotonicMs() - this.loggedFailureMs >= FAILURE_LOG_MS
    ) {
      this.loggedFailureMs = clock.monotonicMs();
      log.warn(
        { ...this.facts, failuresTotal, problem: lastFailure?.[1] },
        "a search index leaves out documents. FT.INFO names the last one",
      );
    }
    paced(this.evaluator);
  }

  private get facts(): object {
    return { shard: this.evaluator.group, index: this.identity.name };
  }

  private newBacklog(): Backlog {
    const { committedIndex, group } = this.evaluator;
    const { storage, maxBacklogBytes } = this.surroundings;
    return new Backlog(
      this.definition,
      Math.max(committedIndex, storage.readApplied(group).index),
      maxBacklogBytes,
    );
  }

  private work(): void {
    const { surroundings, phase } = this;
    if (phase !== "idle" && (phase !== "closed" || this.isBroken)) return;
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
        this.reported === undefined &&
        (this.waiters.size > 0 || this.mayBuild || this.backlog.keyCount >= this.feed.keysPerUpdate)
      );
      if (this.reported !== undefined) throw this.reported;
      this.phase = "idle";
    } catch (error) {
      if (!isSearchError(error)) throw error;
      this.failed(error);
    }
    this.surroundings.paced(this.evaluator);
  }

  private *open(): Steps {
    const {
      identity,
      surroundings: { counts, log, storage },
      evaluator: { group },
    } = this;
    this.phase = "opening";
    yield* this.restBeforeThread();
    if (this.life++ > 0) this.backlog = this.newBacklog();
    const { progress: stored, problem } = yield* this.feed.open();
    if (problem !== undefined) {
      counts.rebuildsTotal++;
      log.warn(
        { ...this.facts, problem },
        "the files of a search index are damaged or of another release, and are built again",
      );
    }
    const isNew = stored === undefined && problem === undefined && this.life === 1;
    const start =
      isNew && identity.skipsScan ? this.backlog.entryBefore(storage, group, identity.id) : undefined;
    const progress =
      stored === undefined
        ? start && { ...start, incarnation: storage.incarnation }
        : (JSON.parse(stored) as Progress);
    const continues =
      progress?.incarnation === storage.incarnation && this.backlog.replay(storage, group, progress);
    this.progress = continues ? progress : undefined;
    this.failure = undefined;
  }

  /** So a node's threads start one after another, and not while it still works on FT.CREATE. */
  private *restBeforeThread(): Steps {
    const { pacer, scheduler } = this.surroundings;
    if (!this.place.thread.isUnstarted || pacer?.yields !== true || this.waiters.size > 0 || !this.isLarge)
      return;
    yield (resume) => void scheduler.after(pacer.restMs(THREAD_START_MS), resume);
  }

  /** Returns false if the next round has to wait until more is applied. */
  private *round(): Steps<boolean> {
    const { evaluator, backlog, feed, place } = this;
    this.releaseView();
    const applied = this.surroundings.storage.readApplied(evaluator.group);
    const view = new ShardView(evaluator.views.pinApplied(timeInEra(applied.hlcMs)));
    try {
      const { index, nowMs } = view.pinned;
      if (this.progress === undefined && backlog.lostUpTo === 0) backlog.loseAll();
      backlog.expect(index);
      if (backlog.lostUpTo > index) return false;
      const hasUpdated = yield* this.catchUp(view, applied);
      while (feed.status.dueMs !== 0 && feed.status.dueMs <= nowMs) {
        const keys = yield* job(place.thread, "due", {
          store: place.store,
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
    if (waiter.index > view.pinned.index || (waiter.build !== "ignore" && this.builtShare < 1)) return false;
    assert(this.feed.keysLeft === 0, "no query runs between the updates of one view");
    const { dueMs } = this.feed.status;
    if (this.waiters.delete(waiter))
      waiter.done(dueMs !== 0 && dueMs <= waiter.nowMs ? "due" : view.retain());
    return true;
  }

  private releaseView(): void {
    this.view?.release();
    this.view = undefined;
  }

  /** Steps 2 and 3. Returns whether there was anything to do. */
  private *catchUp(view: ShardView, { index, term }: { index: number; term: number }): Steps<boolean> {
    const { backlog, surroundings, feed } = this;
    const database = view.pinned.database(0);
    const all = databaseRange(Space.header, database);
    if (backlog.lostUpTo !== 0 || (this.progress!.database ?? database) !== database) {
      backlog.lostUpTo = 0;
      this.progress = {
        incarnation: surroundings.storage.incarnation,
        index,
        term,
        database,
        passFrom: all.lower,
      };
      surroundings.log.info(this.facts, "a search index passes over all keys");
      yield* this.send(view, [], { pass: "begins" }, this.progress);
    }
    const before = { ...this.progress!, database };
    const { keys, emptied } = backlog.take(view.pinned.index);
    const emptiedSlots = emptied.filter((each) => each.database === database).map(({ slots }) => slots);
    const isOutdated =
      index > before.index && surroundings.clock.monotonicMs() - feed.updatedMs >= PROGRESS_MS;
    const hasChanges =
      keys.length > 0 || emptiedSlots.length > 0 || isOutdated || this.progress!.database === undefined;
    if (emptiedSlots.length > 0) yield* this.send(view, [], { emptiedSlots }, before);
    // After a loss of changes, the progress must stay before them.
    if (hasChanges)
      yield* this.send(view, keys, {}, backlog.lostUpTo === 0 ? { ...before, index, term } : before);
    const { passFrom } = before;
    if (passFrom === undefined || feed.status.isDiskShort || !this.mayBuild) return hasChanges;
    yield* this.buildPage(view, passFrom, all.upper);
    return true;
  }

  private get mayBuild(): boolean {
    return this.builtShare < 1 && (!this.isResting || this.isBuildAwaited);
  }

  private get isBuildAwaited(): boolean {
    return [...this.waiters].some(({ build }) => build === "hurry");
  }

  private get isLarge(): boolean {
    const tallies = this.surroundings.storage.readTallies(this.evaluator.group, Space.header);
    return tallies.reduce((sum, { rows }) => sum + rows, 0) > SMALL_SHARD_KEYS;
  }

  private *buildPage(view: ShardView, from: ByteString, upper: ByteString): Steps {
    const { surroundings, feed } = this;
    const isPaced = surroundings.pacer?.yields === true && !this.isBuildAwaited && this.isLarge;
    const maxRows = isPaced ? this.pacedRows : feed.keysPerUpdate;
    // The view's own scan includes the keys that are on their way to this group.
    const page = yield* answerOf<ScanPage>((done) =>
      view.pinned.scan(from, upper, { ...KEY_PAGE, maxRows }, done),
    );
    const documents = surroundings.documentsOf(view.newReader(), this.definition);
    const met = page.keys
      .filter((_, at) => documents.hasType(decodeValueHeader(page.values[at]!)))
      .map(userKeyOfHeader);
    const after = { ...this.progress!, passFrom: page.done ? undefined : `${page.keys.at(-1)!}\0` };
    const own = met.filter((key) => coversKey(this.definition, key));
    const isSent = yield* this.send(view, own, { pass: page.done ? "ends" : undefined }, after, true);
    if (isSent && page.done)
      surroundings.log.info({ ...this.facts, documents: feed.status.documents }, "a search index is built");
    const fitting = Math.ceil((PACED_PAGE.documents * page.keys.length) / Math.max(1, own.length));
    this.pacedRows = Math.max(1, Math.min(fitting, 2 * this.pacedRows, PACED_PAGE.mostRows));
    if (isPaced && !page.done) this.rest(surroundings.pacer.restMs(feed.updateMs));
  }

  private rest(ms: number): void {
    if (this.isResting) return;
    this.isResting = true;
    this.surroundings.scheduler.after(ms, () => {
      this.isResting = false;
      if (!this.surroundings.isStopped()) this.work();
    });
  }

  /** With `mayPause`, it stops when the disk is short, and returns false. */
  private *send(
    view: ShardView,
    keys: readonly ByteString[],
    last: Pick<Update, "pass" | "emptiedSlots">,
    progress: Progress,
    mayPause = false,
  ): Steps<boolean> {
    const isComplete = yield* this.feed.send(
      view,
      keys,
      JSON.stringify(this.progress),
      { ...last, progress: JSON.stringify(progress) },
      mayPause,
    );
    if (isComplete) this.progress = progress;
    return isComplete;
  }

  /** The files are deleted, unless only their thread was lost. They may be damaged, and can be built again. */
  private failed(error: BasaltError): void {
    const { surroundings, retry } = this;
    const deletes = error.code !== "SEARCH_CLOSED";
    surroundings.counts.rebuildsTotal += Number(deletes);
    surroundings.log.warn(
      { ...this.facts, problem: error.message },
      "a search index has failed, and will be opened or built again",
    );
    const nowMs = surroundings.clock.monotonicMs();
    const afterMs = nowMs > retry.atMs + RETRY_MS.most ? 0 : retry.afterMs;
    this.retry = {
      atMs: nowMs + afterMs,
      afterMs: Math.min(Math.max(2 * afterMs, RETRY_MS.second), RETRY_MS.most),
    };
    this.phase = "closed";
    this.progress = undefined;
    this.reported = undefined;
    this.close(error, deletes);
  }

  private close(reason: BasaltError, deletes: boolean, done?: () => void): void {
    const { thread, store, directory } = this.place;
    this.failure = reason;
    this.releaseView();
    this.feed.close();
    thread.call("close", { store, deleted: deletes ? directory : undefined }, (outcome) => {
      if ("message" in outcome)
        this.surroundings.log.warn(
          { ...this.facts, problem: outcome.message },
          "the files of a search index cannot be saved or deleted",
        );
      done?.();
    });
    const waiters = [...this.waiters];
    this.waiters.clear();
    for (const waiter of waiters) waiter.done(reason);
  }
}
