// The jobs of one search thread. Each method takes and returns plain data, and runs to its end before the next one begins.

import { rmSync } from "node:fs";
import { asBasaltError } from "../../addon/index";
import type { NativeDatabase } from "../../addon/index";
import { BasaltError, errorText } from "../../base/index";
import type { ByteString } from "../../base/index";
import type { Definition } from "../language/definition";
import { explanationOf } from "../language/explanation";
import { knownField } from "../language/field-conditions";
import type { Query } from "../language/query";
import { parseQuery } from "../language/query-parser";
import type { Synonyms } from "../language/query-parser";
import { parseAggregate, parseSearch, parseSpellCheck } from "../language/requests";
import type { QueryOptions } from "../language/requests";
import { refusal, timeout } from "../language/words";
import { encodeHits } from "../results/hits";
import { MAX_ANSWER_BYTES, Pipeline, linesIn, rowsIn, toLines, tooLarge } from "../results/pipeline";
import { Profiler } from "../results/profile";
import type { ProfileNode } from "../results/profile";
import { AggregationRows } from "./aggregation-rows";
import type { Pairs } from "./document";
import { decorator } from "./highlights";
import { IndexReader } from "./index-reader";
import type { Snapshot, StoreState } from "./index-reader";
import { IndexStore } from "./index-store";
import type { Update } from "./index-store";
import { QueryRun, partsOf, visibleCounter, visibleIds } from "./query-run";
import type { Visibility } from "./query-run";
import { bestHits } from "./ranking";
import { spellingOf } from "./spelling";
import type { Spelling } from "./spelling";
import { TermSearch } from "./term-search";

/** Names a store within its thread. */
interface Handle {
  readonly store: number;
}

export interface Timed {
  /** The words of the command after the name of the index. */
  readonly words: readonly ByteString[];
  readonly timeoutMs: number;
  /** A slow job is repeated on a spare thread, which reads this in place of the store. */
  readonly snapshot?: Snapshot | undefined;
}

export interface QueryJob extends Handle, Timed, Visibility {
  readonly synonyms: Synonyms;
  readonly isProfiled?: boolean | undefined;
}

export interface ShardRows {
  readonly lines: Uint8Array;
  /** The count of KNN. */
  readonly nearest: number | undefined;
  readonly profile: ProfileNode | undefined;
  /** The rows are not complete. The node must read these sources of these keys (lines of lists), and call `reduce`. */
  readonly missing?: {
    readonly keys: Uint8Array;
    readonly sources: readonly ByteString[];
    readonly loadsAll: boolean;
  };
}

export type JobName = keyof Engine;
export type InputOf<Name extends JobName> = Parameters<Engine[Name]>[0];
export type OutputOf<Name extends JobName> = ReturnType<Engine[Name]>;
export type Outcome<Output> =
  { readonly output: Output } | { readonly code: string; readonly message: string };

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
const MAX_TAGS = 100_000;

export function runJob(engine: Engine, name: JobName, input: unknown): Outcome<unknown> | Slow {
  try {
    return { output: engine[name](input as never) };
  } catch (thrown) {
    if (thrown instanceof TurnIsOver) return { snapshot: thrown.snapshot };
    const error = asBasaltError(thrown);
    if (!(error instanceof BasaltError)) return { code: "SEARCH_FAILED", message: errorText(error) };
    return { code: error.code, message: error.code === "SEARCH_TIMEOUT" ? timeout().message : error.message };
  }
}

export class Engine {
  private readonly stores = new Map<number, IndexStore>();
  /** The connections of the snapshots that spare threads read, by their handles. */
  private readonly lent = new Map<number, NativeDatabase>();

  /** A query may keep the thread for `turnMs`. */
  constructor(private readonly turnMs = Infinity) {}

  open({
    store,
    definition,
    directory,
  }: Handle & { definition: Definition; directory: string | undefined }): {
    progress: string | undefined;
    dueMs: number;
  } {
    const opened = new IndexStore(definition, directory);
    this.stores.set(store, opened);
    return { progress: opened.state.progress, dueMs: opened.dueMs };
  }

  /** Saves the graphs, or deletes the directory `deleted`. */
  close({ store, deleted }: Handle & { deleted?: string | undefined }): void {
    const open = this.stores.get(store);
    this.stores.delete(store);
    try {
      // SQLite neither writes nor syncs a deleted file when it closes it.
      if (deleted === undefined) open?.save();
      else rmSync(deleted, { recursive: true, force: true });
    } finally {
      open?.close();
    }
  }

  /** Returns when the next document is due. */
  update(job: Handle & Update): number {
    this.storeOf(job).update(job);
    return this.storeOf(job).dueMs;
  }

  save(job: Handle): void {
    this.storeOf(job).save();
  }

  release({ database }: Pick<Snapshot, "database">): void {
    this.lent.get(database)?.close();
    this.lent.delete(database);
  }

  due(job: Handle & { nowMs: number; most: number }): readonly ByteString[] {
    return this.storeOf(job).dueKeys(job.nowMs, job.most);
  }

  info(job: QueryJob): StoreState & { readonly bytes: number } {
    if (job.readable !== undefined)
      return this.timed(job, (store, check) => {
        const lengths = store.lengthsOf(visibleIds(store, job, check));
        const words = lengths.reduce((sum, length) => sum + length, 0);
        return { ...store.state, documents: lengths.length, words, bytes: store.fileBytes };
      });
    const store = this.storeOf(job);
    const hidden = job.hiddenSlots.length === 0 ? 0 : store.idsInSlots(job.hiddenSlots).length;
    return { ...store.state, documents: store.state.documents - hidden, bytes: store.fileBytes };
  }

  explain(job: QueryJob): ByteString {
    return this.querying(job, parseSearch(job.words), ({ definition }, query, check) =>
      explanationOf(definition, query, check),
    );
  }

  /** The tags of the field that the first word names. */
  tags(job: QueryJob): readonly ByteString[] {
    return this.timed(job, (store, check) => {
      const field = knownField(store.definition, job.words[0]!, "TAG");
      const tags = [
        ...new TermSearch(store, undefined, check).words(field, { kind: "prefix", text: "" }).keys(),
      ];
      if (tags.length > MAX_TAGS)
        throw refusal(`The field has more than ${MAX_TAGS} tags. Use FT.AGGREGATE WITHCURSOR`);
      if (job.readable === undefined && job.hiddenSlots.length === 0) return tags;
      const count = visibleCounter(store, job, check);
      return tags.filter(
        (text) => count({ kind: "term", fields: [field], pattern: { kind: "exact", text } }) > 0,
      );
    });
  }

  spellcheck(job: QueryJob & { dictionaries: Synonyms }): Spelling {
    const request = parseSpellCheck(job.words);
    return this.timed(job, (store, check) =>
      spellingOf(store, parseQuery(store.definition, request, [], check), request, job, check),
    );
  }

  /** Applies HIGHLIGHT and SUMMARIZE to the names and values of each hit. */
  decorate(job: QueryJob & { contents: readonly Pairs[] }): Pairs[] {
    const request = parseSearch(job.words);
    return this.querying(job, request, ({ definition }, query, check) => {
      const decorate = decorator(definition, request, query, check);
      return job.contents.map((pairs) => pairs.map(([name, text]) => [name, decorate(name, text)]));
    });
  }

  /** Returns the encoded hits. */
  search(job: QueryJob): ByteString {
    const request = parseSearch(job.words);
    return this.querying(job, request, (store, query, check) => {
      const forbidding = store.definition.options.find(
        (option) => option === "NOHL" || option === "NOOFFSETS",
      );
      if (forbidding !== undefined && (request.highlight ?? request.summary) !== undefined)
        throw refusal(`An index with ${forbidding} has no HIGHLIGHT or SUMMARIZE`);
      for (const name of [request.highlight, request.summary].flatMap((option) => option?.fields ?? []))
        knownField(store.definition, name, "TEXT");
      const ranksByScore = request.sort === undefined && query.nearest === undefined && request.count > 0;
      const scorer = ranksByScore || request.withScores === true ? request.scorer : undefined;
      const found = bestHits(new QueryRun(store, query, job, scorer, check, profilerFor(job)), request);
      // A longer string might not be possible at all.
      if (
        found.hits.reduce((sum, { key, sortValue }) => sum + key.length + bytesIn(sortValue), 0) >
        MAX_ANSWER_BYTES
      )
        throw tooLarge();
      return encodeHits(found);
    });
  }

  aggregate(job: QueryJob): ShardRows {
    const request = parseAggregate(job.words);
    return this.querying(job, request, (store, query, check) => {
      const nearest = query.nearest?.count;
      const maker = new AggregationRows(store.definition, request, query);
      const pipeline = new Pipeline(request, nearest, check);
      const run = new QueryRun(
        store,
        query,
        job,
        request.addsScores === true ? request.scorer : undefined,
        check,
        profilerFor(job),
      );
      const [{ sources }, { profile }] = [maker, run];
      if (sources === undefined)
        return { nearest, profile, lines: pipeline.onShard(maker.of(run, pipeline.mostRows)) };
      const lines = toLines(maker.of(run, pipeline.mostRows));
      const ids = run.matches.ids.subarray(0, pipeline.mostRows);
      const keys = toLines(Array.from(partsOf(ids, check), (part) => store.keysOf(part)));
      return { nearest, profile, lines, missing: { keys, sources, loadsAll: request.loadsAll === true } };
    });
  }

  /** `loaded` has a line for each of the rows. */
  reduce(job: QueryJob & { rows: Uint8Array; loaded: Uint8Array }): Uint8Array {
    const request = parseAggregate(job.words);
    return this.querying(job, request, ({ definition }, query, check) => {
      const rows = new AggregationRows(definition, request, query).withLoaded(
        rowsIn([job.rows]),
        linesIn(job.loaded),
      );
      return new Pipeline(request, query.nearest?.count, check).onShard(rows);
    });
  }

  /** Joins the rows of all shards. */
  finish(job: Timed & { parts: readonly Uint8Array[]; nearest: number | undefined }): Uint8Array {
    const request = parseAggregate(job.words);
    const run = (ms: number): Uint8Array => new Pipeline(request, job.nearest, checker(ms)).finish(job.parts);
    const finished = this.withinTurn(job, run);
    if (finished === undefined) throw new TurnIsOver();
    return finished;
  }

  private storeOf({ store }: Handle): IndexStore {
    const found = this.stores.get(store);
    if (found === undefined) throw new BasaltError("SEARCH_CLOSED", "The index is closed");
    return found;
  }

  private querying<Result>(
    job: QueryJob,
    options: QueryOptions,
    run: (store: IndexReader, query: Query, check: () => void) => Result,
  ): Result {
    return this.timed(job, (store, check) =>
      run(store, parseQuery(store.definition, options, job.synonyms, check), check),
    );
  }

  private timed<Result>(job: QueryJob, run: (store: IndexReader, check: () => void) => Result): Result {
    const limited = (reader: IndexReader, ms: number): Result => {
      reader.database.limit(Math.max(0, ms));
      try {
        const result = run(reader, checker(ms));
        // The node makes one string of it.
        if (bytesIn(result) > MAX_ANSWER_BYTES) throw tooLarge();
        return result;
      } finally {
        reader.database.limit(-1);
      }
    };
    if (job.snapshot !== undefined) {
      const reader = IndexReader.of(job.snapshot);
      try {
        return limited(reader, job.timeoutMs);
      } finally {
        reader.close();
      }
    }
    const store = this.storeOf(job);
    store.commit();
    const result = this.withinTurn(job, (ms) => limited(store, ms));
    if (result !== undefined) return result;
    const [snapshot, connection] = store.snapshot() ?? [];
    if (snapshot === undefined) return limited(store, job.timeoutMs - this.turnMs);
    this.lent.set(snapshot.database, connection!);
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

/** Returns a function that throws after this time. */
function checker(ms: number): () => void {
  const endMs = performance.now() + ms;
  let checks = 0;
  return () => {
    if (checks++ % CHECKS_PER_READING === 0 && performance.now() >= endMs) throw timeout();
  };
}
