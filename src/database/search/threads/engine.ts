// The jobs of one search thread. Each method takes and returns plain data, and runs to its end before the next one begins.

import { asBasaltError } from "../../../storage/addon/index";
import { BasaltError, errorText } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { Definition } from "../language/definition";
import { explanationOf } from "../language/explanation";
import { knownField } from "../language/field-conditions";
import type { Query, Synonyms } from "../language/query";
import { parseQuery } from "../language/query-parser";
import { parseAggregate, parseSearch, parseSpellCheck } from "../language/requests";
import type { QueryOptions, SearchRequest } from "../language/requests";
import { refusal, timeout } from "../language/words";
import { checkDecoration, decorator } from "../query/highlights";
import { QueryRun, plainRun, visibleCounter } from "../query/query-run";
import { bestHits } from "../query/ranking";
import { aggregated, reduced } from "../query/shard-aggregation";
import type { AggregationJob, LoadedPart, ShardRows } from "../query/shard-aggregation";
import { spellingOf } from "../query/spelling";
import type { Spelling } from "../query/spelling";
import { TermSearch } from "../query/term-search";
import type { Guard } from "../query/vector-search";
import type { Visibility } from "../query/visibility";
import { encodeHits } from "../results/hits";
import type { Hits } from "../results/hits";
import { MAX_ANSWER_BYTES, tooLarge } from "../results/lines";
import { Pipeline } from "../results/pipeline";
import type { Lines } from "../results/pipeline";
import { Profiler } from "../results/profile";
import type { Pairs } from "../store/document";
import { IndexReader } from "../store/index-reader";
import type { Snapshot, StoreState } from "../store/index-reader";
import type { IndexStore, StoreSizes, Update } from "../store/index-store";
import type { SearchBudget } from "./budget";
import type { HeapWatch } from "./heap-watch";
import { OpenStores } from "./open-stores";

/** Names a store within its thread. */
interface Handle {
  readonly store: number;
}

export interface Timed {
  /** The words of the command after the name of the index. */
  readonly words: readonly ByteString[];
  readonly timeoutMs: number;
  /** A spare thread or the node's own thread reads this in place of the store. */
  readonly snapshot?: Snapshot | undefined;
}

export interface QueryJob extends Handle, Timed, Visibility {
  readonly synonyms: Synonyms;
  readonly isProfiled?: boolean | undefined;
  /** On the node's own thread: the open reader of the snapshot. */
  readonly reader?: IndexReader;
}

/** A job that may write. */
interface Writing extends Handle {
  /** The disk is short when it has hardly more room than this. */
  readonly keptFreeBytes: number;
}

export type StoreCounts = Pick<
  StoreState,
  "documents" | "words" | "lastId" | "indexedTotal" | "failuresTotal" | "lastFailure"
>;

export interface StoreStatus extends StoreCounts, StoreSizes {
  /** When the next document changes by expiry. 0: never. */
  readonly dueMs: number;
  readonly isDiskShort: boolean;
}

export type JobName = Exclude<keyof Engine, "stores">;
export type InputOf<Name extends JobName> = Parameters<Engine[Name]>[0];
export type OutputOf<Name extends JobName> = ReturnType<Engine[Name]>;
export type Outcome<Output> =
  | { readonly output: Output }
  | { readonly code: string; readonly message: string };

/** In place of an outcome: the job has used up its turn, and should be repeated on a spare thread. */
export interface Slow {
  readonly snapshot: Snapshot | undefined;
}

class TurnIsOver extends Error {
  constructor(readonly snapshot?: Snapshot) {
    super();
  }
}

/** The clock is read once in this many checks. */
const CHECKS_PER_READING = 16;
const MEMORY_CHECK_MS = 5;
const MAX_TAGS = 100_000;
/** A query with more would use up its time on the node's thread in vain. */
const MAX_BORROWED_POSTINGS = 25_000;

export function runJob(engine: Engine, name: JobName, input: unknown): Outcome<unknown> | Slow {
  try {
    return { output: engine[name](input as never) };
  } catch (thrown) {
    if (thrown instanceof TurnIsOver) return { snapshot: thrown.snapshot };
    const error = asBasaltError(thrown);
    if (!(error instanceof BasaltError)) return { code: "SEARCH_FAILED", message: errorText(error) };
    return { code: error.code, message: error.code === "SEARCH_TIMEOUT" ? timeout().message : error.message };
  } finally {
    engine.stores.fitMemory();
  }
}

export class Engine {
  readonly stores: OpenStores;
  /** Each ends a snapshot that a spare thread reads. By their handles. */
  private readonly lent = new Map<number, () => void>();

  /** A query may keep the thread for `turnMs`. */
  constructor(
    private readonly budget: SearchBudget,
    private readonly turnMs = Infinity,
    private readonly heap?: Pick<HeapWatch, "check" | "dropGarbage">,
  ) {
    this.stores = new OpenStores(budget, () => heap?.dropGarbage());
  }

  /** `problem` says why files were deleted. */
  open(job: Writing & { definition: Definition; directory: string | undefined }): StoreStatus & {
    progress: string | undefined;
    problem: string | undefined;
  } {
    const problem = this.stores.open(job.store, job.definition, job.directory);
    return this.stores.write(job.store, (store) => ({
      ...statusOf(store, job),
      progress: store.state.progress,
      problem,
    }));
  }

  /** Saves the graphs, or deletes the directory `deleted`. */
  close({ store, deleted }: Handle & { deleted?: string | undefined }): void {
    this.stores.close(store, deleted);
  }

  update(job: Writing & Update): StoreStatus {
    return this.stores.write(job.store, (store) => {
      store.update(job);
      return statusOf(store, job);
    });
  }

  /** Links vectors, renews their files, saves graphs and shrinks the file, a little at a time. */
  chore(job: Writing & { isIdle: boolean }): StoreStatus & { hasMore: boolean } {
    return this.stores.write(job.store, (store) => {
      const hasMore = store.doChore(job.isIdle);
      return { ...statusOf(store, job), hasMore };
    });
  }

  /** For short queries on the node's thread. It is valid until the store changes, and only while this thread has no job. */
  lend({ store }: Handle): Snapshot {
    return this.stores.write(store, (own) => {
      own.commit();
      const { definition, state, database } = own;
      return { definition, state, database: database.handle(), vectors: [], isBorrowed: true };
    });
  }

  release({ database }: Pick<Snapshot, "database">): void {
    const release = this.lent.get(database);
    this.lent.delete(database);
    release?.();
  }

  due(job: Handle & { nowMs: number; most: number }): readonly ByteString[] {
    return this.stores.get(job.store).dueKeys(job.nowMs, job.most);
  }

  /** Of the visible documents. */
  count(job: QueryJob): Pick<StoreState, "documents" | "words"> {
    return this.timed(job, (store, guard) => {
      const run = plainRun(store, job, guard);
      if (run.isEverything) return { documents: run.count, words: store.state.words };
      return {
        documents: run.count,
        words: store.columnOf("length", run.matches.ids).reduce((sum, length) => sum + length, 0),
      };
    });
  }

  explain(job: QueryJob): ByteString {
    return this.querying(job, parseSearch(job.words), ({ definition }, query, { check }) =>
      explanationOf(definition, query, check),
    );
  }

  /** The tags of the field that the first word names. */
  tags(job: QueryJob): readonly ByteString[] {
    return this.timed(job, (store, guard) => {
      const field = knownField(store.definition, job.words[0]!, "TAG");
      const tags = [
        ...new TermSearch(store, undefined, guard.check).words(field, { kind: "prefix", text: "" }).keys(),
      ];
      if (tags.length > MAX_TAGS)
        throw refusal(`The field has more than ${MAX_TAGS} tags. Use FT.AGGREGATE WITHCURSOR`);
      if (job.readable === undefined && job.hiddenSlots.length === 0) return tags;
      const count = visibleCounter(store, job, guard);
      return tags.filter(
        (text) => count({ kind: "term", fields: [field], pattern: { kind: "exact", text } }) > 0,
      );
    });
  }

  spellcheck(job: QueryJob & { dictionaries: Synonyms }): Spelling {
    const request = parseSpellCheck(job.words);
    return this.timed(job, (store, guard) =>
      spellingOf(store, parseQuery(store.definition, request, [], guard.check), request, job, guard),
    );
  }

  /** Applies HIGHLIGHT and SUMMARIZE to the names and values of each hit. */
  decorate(job: QueryJob & { contents: readonly Pairs[] }): Pairs[] {
    const request = parseSearch(job.words);
    return this.querying(job, request, ({ definition }, query, { check }) => {
      const decorate = decorator(definition, request, query, check);
      return job.contents.map((pairs) => pairs.map(([name, text]) => [name, decorate(name, text)]));
    });
  }

  /** Returns the encoded hits. */
  search(job: QueryJob): ByteString {
    const request = parseSearch(job.words);
    return this.querying(job, request, (store, query, guard) =>
      encodeHits(hitsIn(store, query, guard, job, request)),
    );
  }

  /** The same on the node's thread, which has parsed the request, and needs no encoding. */
  searchHere(job: QueryJob & { readonly request: SearchRequest }): Hits {
    return this.querying(job, job.request, (store, query, guard) =>
      hitsIn(store, query, guard, job, job.request),
    );
  }

  aggregate(job: QueryJob & AggregationJob): ShardRows {
    const request = parseAggregate(job.words);
    const scorer = request.addsScores === true ? request.scorer : undefined;
    return this.querying(job, request, (store, query, guard) =>
      aggregated(
        request,
        job,
        store.definition,
        query,
        () => new QueryRun(store, query, job, scorer, guard, profilerFor(job)),
      ),
    );
  }

  /** Goes on with an aggregation, when the node has read some of its documents. */
  reduce(job: QueryJob & AggregationJob & LoadedPart): Lines {
    const request = parseAggregate(job.words);
    return this.querying(job, request, ({ definition }, query, { check }) =>
      reduced(request, job, definition, query, check),
    );
  }

  /** Joins the rows of all shards. `passed` is given for a page, and counts the rows before it. */
  finish(
    job: Timed & { parts: readonly Lines[]; nearest: number | undefined; passed?: number | undefined },
  ): Lines & { readonly passed?: number; readonly groupCount?: number | undefined } {
    const { parts, passed } = job;
    const request = parseAggregate(job.words);
    const finished = this.withinTurn(job, (ms) => {
      const pipeline = new Pipeline(request, job.nearest, this.guard(ms).check);
      return passed === undefined
        ? { lines: pipeline.finish(parts.map(({ lines }) => lines)), groupCount: pipeline.groupCount }
        : pipeline.finishPage(parts, passed);
    });
    if (finished === undefined) throw new TurnIsOver();
    return finished;
  }

  private querying<Result>(
    job: QueryJob,
    options: QueryOptions,
    run: (store: IndexReader, query: Query, guard: Guard) => Result,
  ): Result {
    return this.timed(job, (store, guard) =>
      run(store, parseQuery(store.definition, options, job.synonyms, guard.check), guard),
    );
  }

  private timed<Result>(job: QueryJob, run: (store: IndexReader, guard: Guard) => Result): Result {
    const limited = (reader: IndexReader, ms: number): Result => {
      reader.database.limit(Math.max(0, ms), this.budget.workBytes, job.snapshot?.isBorrowed);
      try {
        const result = run(reader, this.guard(ms));
        // The node makes one string of it.
        if (job.snapshot?.isBorrowed !== true && bytesIn(result) > MAX_ANSWER_BYTES) throw tooLarge();
        return result;
      } finally {
        reader.database.limit(-1);
      }
    };
    if (job.reader !== undefined) return limited(job.reader, job.timeoutMs);
    if (job.snapshot !== undefined) {
      const reader = IndexReader.of(job.snapshot);
      try {
        return limited(reader, job.timeoutMs);
      } finally {
        reader.close();
      }
    }
    const store = this.stores.get(job.store);
    this.stores.write(job.store, () => store.commit());
    const result = this.withinTurn(job, (ms) => limited(store, ms));
    if (result !== undefined) return result;
    const [snapshot, release] = store.snapshot() ?? [];
    if (snapshot === undefined) return limited(store, job.timeoutMs - this.turnMs);
    this.lent.set(snapshot.database, release!);
    throw new TurnIsOver(snapshot);
  }

  /** undefined if the turn is over before the job's own time. */
  private withinTurn<Result>({ timeoutMs }: Timed, run: (ms: number) => Result): Result | undefined {
    try {
      return run(Math.min(timeoutMs, this.turnMs));
    } catch (error) {
      if (timeoutMs > this.turnMs && (error as { code?: unknown }).code === "SEARCH_TIMEOUT")
        return undefined;
      throw error;
    }
  }

  private guard(ms: number): Guard {
    const startMs = performance.now();
    let [checks, memoryMs] = [0, startMs + MEMORY_CHECK_MS];
    const check = (): void => {
      if (checks++ % CHECKS_PER_READING !== 0) return;
      const nowMs = performance.now();
      if (nowMs >= startMs + ms) throw timeout();
      if (nowMs < memoryMs) return;
      memoryMs = nowMs + MEMORY_CHECK_MS;
      this.heap?.check();
    };
    return { check, leftMs: () => Math.max(0, startMs + ms - performance.now()) };
  }
}

function hitsIn(store: IndexReader, query: Query, guard: Guard, job: QueryJob, request: SearchRequest): Hits {
  checkDecoration(store.definition, request);
  const ranksByScore = request.sort === undefined && query.nearest === undefined && request.count > 0;
  const scorer = ranksByScore || request.withScores === true ? request.scorer : undefined;
  const run = new QueryRun(store, query, job, scorer, guard, profilerFor(job));
  if (job.snapshot?.isBorrowed === true && run.decodesMoreThan(MAX_BORROWED_POSTINGS)) throw timeout();
  const found = bestHits(run, request);
  const bytes = found.hits.reduce((sum, { key, sortValue }) => sum + key.length + bytesIn(sortValue), 0);
  // A longer string might not be possible at all.
  if (bytes > MAX_ANSWER_BYTES) throw tooLarge();
  return found;
}

function statusOf(store: IndexStore, { keptFreeBytes }: Writing): StoreStatus {
  store.measureDisk(keptFreeBytes);
  const { documents, words, lastId, indexedTotal, failuresTotal, lastFailure } = store.state;
  const counts = {
    documents,
    words,
    lastId,
    indexedTotal,
    failuresTotal,
    ...(lastFailure && { lastFailure }),
  };
  return { ...counts, ...store.sizes, dueMs: store.dueMs, isDiskShort: store.isDiskShort };
}

/** Roughly. Lines of rows have their own bound. */
function bytesIn(value: unknown): number {
  if (typeof value === "string") return value.length;
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return 8;
  let bytes = 8;
  for (const each of Array.isArray(value) ? value : Object.values(value)) bytes += bytesIn(each);
  return bytes;
}

function profilerFor({ isProfiled }: QueryJob): Profiler | undefined {
  return isProfiled === true ? new Profiler() : undefined;
}
