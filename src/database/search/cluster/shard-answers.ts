// Answers a question about one shard, on its leader. The strings of an answer:
//
//   search       the encoded hits; unless only keys are wanted, then for each hit, packed: its payload, and the names and values of its content
//   aggregate    the count of KNN, the profile and the end of a page as JSON; the lines of the rows
//   others       their result as JSON

import type { BasaltError, ByteString } from "../../../base/primitives/index";
import type { Reader, Site, Steps } from "../../kv/index";
import { packStrings } from "../../../storage/engine/index";
import type { Field } from "../language/definition";
import { parseSearch } from "../language/requests";
import type { SearchRequest } from "../language/requests";
import { decodeJson, encodeJson } from "../language/values";
import { isSearchError, timeout, tooMuchMemory } from "../language/words";
import type { Loaded } from "../query/aggregation-rows";
import type { AggregationJob, ShardRows } from "../query/shard-aggregation";
import { coversPrefixes } from "../query/visibility";
import { job } from "../replicas/background-steps";
import { DICTIONARIES_ROW, decodeDictionaries, indexNamed } from "../replicas/index-list";
import type { ListedIndex } from "../replicas/index-list";
import { predecessorOf } from "../replicas/node-indexes";
import type { NodeIndexes } from "../replicas/node-indexes";
import type { ShardIndex } from "../replicas/shard-index";
import type { ShardView } from "../replicas/shard-view";
import { indexedValue } from "../replicas/surroundings";
import type { DocumentSource, SearchSurroundings } from "../replicas/surroundings";
import { decodeHits, encodeHits } from "../results/hits";
import type { Hits } from "../results/hits";
import { MAX_ANSWER_BYTES, bufferOf, endOfLines, linesIn, tooLarge } from "../results/lines";
import type { PageRequest } from "../results/paging";
import type { Lines } from "../results/pipeline";
import type { QueryJob, StoreStatus } from "../threads/engine";
import { HitContents } from "./hit-contents";
import type { Answer, ShardQuestion } from "./search-messages";
import { BUILD_WAIT_MS, ShardTurn } from "./shard-turn";
import type { ReadPoint, TurnSurroundings } from "./shard-turn";

/** An aggregation reads this much of its documents, before the thread folds them into its result. */
const LOADED_BYTES = 4 * 1024 * 1024;
/** The overhead of a value, beside its bytes. */
const VALUE_BYTES = 32;

export interface AnswerSurroundings extends SearchSurroundings, TurnSurroundings {
  /** The limit of `resultBytes`. */
  readonly workBytes: number;
  readonly counts: Record<"resultBytes" | "queriesTotal" | "failedQueriesTotal" | "timeoutsTotal", number>;
}

export interface ShardInfo extends Pick<
  StoreStatus,
  "documents" | "words" | "lastId" | "indexedTotal" | "failuresTotal"
> {
  readonly bytes: number;
  readonly memoryBytes: number;
  readonly vectorBytes: number;
  readonly builtShare: number;
  readonly isPaused: boolean;
  readonly lastFailure?: readonly [key: ByteString, problem: ByteString] | undefined;
}

export class ShardRun {
  private readonly endMs: number;
  private readonly turn: ShardTurn;
  /** Of the contents that it holds. */
  private bytes = 0;
  private hits: Hits | undefined;

  /** `isOwn`: this node has asked. */
  constructor(
    private readonly surroundings: AnswerSurroundings,
    private readonly site: Site,
    private readonly question: ShardQuestion,
    private readonly isOwn: boolean,
  ) {
    this.endMs = surroundings.clock.monotonicMs() + question.timeoutMs;
    this.turn = new ShardTurn(surroundings, site, () => this.leftMs);
  }

  private get leftMs(): number {
    return this.endMs - this.surroundings.clock.monotonicMs();
  }

  /** undefined if the question should be asked again. */
  *answer(indexes: NodeIndexes, [name = "", ...words]: readonly ByteString[]): Steps<Answer | undefined> {
    const { site, question, turn, surroundings } = this;
    const { evaluator } = site;
    const point = yield* turn.point("read");
    if (point === undefined || evaluator === undefined || site.evaluator !== evaluator) return undefined;
    const group = indexes.of(evaluator);
    const listed = indexNamed(group.list, name);
    if (listed === undefined) return { head: {}, strings: [] };
    const index = group.open.get(listed.id)!;
    surroundings.counts.queriesTotal++;
    if (question.kind === "info") yield* turn.awaitBuild(index, point, BUILD_WAIT_MS);
    const earlier = predecessorOf(group, listed);
    const waitMs = Math.min(
      index.createdMs + BUILD_WAIT_MS - surroundings.clock.monotonicMs(),
      this.leftMs / 4,
    );
    if (
      earlier !== undefined &&
      !namesAddedField(words, earlier, index) &&
      !(yield* turn.awaitBuild(index, point, waitMs))
    ) {
      const answer = yield* this.answerFrom(earlier, index, listed, point, words);
      // The earlier definition refuses a query with an added field.
      const mayBeAdded = addedFields(earlier, index).some((field) =>
        words.some((word) => word.includes(field.name)),
      );
      if (answer?.head.failure?.code !== "SEARCH_REFUSED" || !mayBeAdded) return this.counted(answer);
    }
    return this.counted(yield* this.answerFrom(index, index, listed, point, words));
  }

  private counted(answer: Answer | undefined): Answer | undefined {
    const code = answer?.head.failure?.code;
    if (code !== undefined)
      this.surroundings.counts[code === "SEARCH_TIMEOUT" ? "timeoutsTotal" : "failedQueriesTotal"]++;
    return answer;
  }

  /** `latest` has the listed definition. */
  private *answerFrom(
    index: ShardIndex,
    latest: ShardIndex,
    listed: ListedIndex,
    point: ReadPoint,
    words: readonly ByteString[],
  ): Steps<Answer | undefined> {
    const { question } = this;
    let view: ShardView | undefined;
    let life = -1;
    try {
      view = yield* this.turn.viewAt(index, point, question.kind === "info");
      if (view === undefined) return undefined;
      ({ life } = index);
      const { hiddenSlots, owned } = view;
      const query = {
        store: index.place.store,
        words,
        hiddenSlots,
        timeoutMs: this.leftMs,
        readable:
          question.readable &&
          (coversPrefixes(question.readable, index.definition.prefixes) ? undefined : question.readable),
        synonyms: listed.synonyms,
        isProfiled: question.isProfiled,
      };
      const reader = view.newReader();
      const strings = yield* reader.during(
        question.kind === "info" ? this.info(index, latest, query) : this.run(index, query, reader),
      );
      const isListed = question.kind === "info" || question.wantsDefinition === true;
      return { head: { index: listed.id, owned, ...(isListed && { listed }) }, strings, hits: this.hits };
    } catch (error) {
      if (!isSearchError(error)) throw error;
      return this.failed(error, index, life)
        ? { head: { index: listed.id, failure: { code: error.code, message: error.message } }, strings: [] }
        : undefined;
    } finally {
      view?.release();
      this.forgetContents();
    }
  }

  /** Returns false if the question can be asked again, because the index was replaced or is being built again. */
  private failed(error: BasaltError, index: ShardIndex, life: number): boolean {
    if (error.code !== "SEARCH_CLOSED" && error.code !== "SEARCH_DAMAGED") return true;
    index.reportFailure(error, life);
    return index.isBroken;
  }

  private *run(index: ShardIndex, query: QueryJob, reader: Reader): Steps<readonly ByteString[]> {
    const { thread } = index.place;
    const { kind, page, knowsLists } = this.question;
    const documents = (): DocumentSource => this.surroundings.documentsOf(reader, index.definition);
    if (kind === "search") return yield* this.search(index, query, documents);
    if (kind === "spellcheck") {
      // The job must begin before the next update, so this cannot wait for the disk.
      const row = this.surroundings.storage.get(this.site.group, DICTIONARIES_ROW, "anywhere");
      const dictionaries = decodeDictionaries(typeof row === "string" ? row : null);
      return [encodeJson(yield* job(thread, kind, { ...query, dictionaries }))];
    }
    if (kind !== "aggregate")
      return [encodeJson(yield* job(thread, kind === "tags" ? kind : "explain", query))];
    const asked = {
      ...query,
      knowsLists,
      page: page === undefined ? undefined : (decodeJson(page) as PageRequest),
    };
    const rows = yield* job(thread, kind, asked);
    const { lines, upTo } =
      rows.missing === undefined ? rows : yield* this.loaded(index, asked, rows, documents());
    return [
      encodeJson({ nearest: rows.nearest, profile: rows.profile, upTo }),
      bufferOf(lines).toString("latin1"),
    ];
  }

  private *info(index: ShardIndex, latest: ShardIndex, query: QueryJob): Steps<readonly ByteString[]> {
    const [{ builtShare, isPaused }, { lastId, indexedTotal, failuresTotal, lastFailure }] = [
      latest,
      index.feed.status,
    ];
    const sum = (size: "diskBytes" | "memoryBytes" | "vectorBytes"): number =>
      [...new Set([index, latest])].reduce((all, { feed }) => all + feed.status[size], 0);
    const info: ShardInfo = {
      builtShare,
      isPaused,
      lastId,
      indexedTotal,
      failuresTotal,
      bytes: sum("diskBytes"),
      memoryBytes: sum("memoryBytes"),
      vectorBytes: sum("vectorBytes"),
      // It names a key.
      lastFailure: query.readable === undefined ? lastFailure : undefined,
      ...(yield* job(index.place.thread, "count", query)),
    };
    return [encodeJson(info)];
  }

  private readonly count = (bytes: number): void => {
    const { counts, workBytes } = this.surroundings;
    this.bytes += bytes;
    counts.resultBytes += bytes;
    if (this.bytes > MAX_ANSWER_BYTES) throw tooLarge();
    // Small results do not pay for the large ones of others.
    if (counts.resultBytes > workBytes && this.bytes > 2 * LOADED_BYTES) throw tooMuchMemory();
    if (this.leftMs <= 0) throw timeout();
  };

  private forgetContents(): void {
    this.surroundings.counts.resultBytes -= this.bytes;
    this.bytes = 0;
  }

  private *search(
    index: ShardIndex,
    query: QueryJob,
    documents: () => DocumentSource,
  ): Steps<readonly ByteString[]> {
    const { thread } = index.place;
    const request = parseSearch(query.words);
    const hits = thread.searchAtOnce(query, request) ?? (yield* job(thread, "search", query));
    const hasContents = request.returned?.length !== 0 || request.withPayloads === true;
    const contents = hasContents
      ? yield* this.contents(
          index,
          typeof hits === "string" ? decodeHits(hits) : hits,
          query,
          request,
          documents(),
        )
      : [];
    if (typeof hits === "string") return [hits, ...contents];
    if (!this.isOwn) return [encodeHits(hits), ...contents];
    this.hits = hits;
    return ["", ...contents];
  }

  private *contents(
    { definition, place }: ShardIndex,
    found: Hits,
    query: QueryJob,
    request: SearchRequest,
    documents: DocumentSource,
  ): Steps<readonly ByteString[]> {
    const { offset, highlight, summary } = request;
    const reader = new HitContents(definition, request, found, documents, this.count);
    yield* reader.read(this.question.isOnly && found.nearest === undefined ? offset : 0);
    let { contents } = reader;
    if ((highlight ?? summary) !== undefined)
      contents = yield* job(place.thread, "decorate", { ...query, timeoutMs: this.leftMs, contents });
    return contents.map((pairs, at) => packStrings([reader.payloads[at]!, ...pairs.flat()]));
  }

  /** Reads the properties that the index lacks, and lets the thread finish the rows part by part. */
  private *loaded(
    { place }: ShardIndex,
    query: QueryJob & AggregationJob,
    rows: ShardRows,
    documents: DocumentSource,
  ): Steps<Lines> {
    const { keys, sources, loadsAll, areOrdered } = rows.missing!;
    const pageBytes = areOrdered ? query.page?.bytes : undefined;
    const loaded: Loaded[] = [];
    const state = {
      earlier: { lines: new Uint8Array(), upTo: rows.upTo } as Lines,
      passed: 0,
      endsPage: false,
    };
    const fold = (endsPage: boolean): Steps<Lines> => {
      const part = Buffer.from(
        rows.lines.subarray(state.passed, endOfLines(rows.lines, state.passed, loaded.length)),
      );
      state.passed += part.length;
      state.endsPage = endsPage && state.passed < rows.lines.length;
      this.forgetContents();
      const input = {
        rows: part,
        loaded: loaded.splice(0),
        earlier: state.earlier,
        areOrdered,
        endsPage: state.endsPage,
      };
      return job(place.thread, "reduce", { ...query, ...input, timeoutMs: this.leftMs });
    };
    const { count } = this;
    const isFull = (): boolean => this.bytes >= (pageBytes ?? LOADED_BYTES);
    for (const part of linesIn(keys)) {
      yield* documents.each(part as ByteString[], function* (_key, given) {
        if (state.endsPage) return;
        const value = indexedValue(given);
        const whole = loadsAll ? yield* documents.whole(value, count) : [];
        const found = yield* documents.found(value, sources);
        count(
          found
            .flat()
            .reduce((sum, { length }) => sum + length, VALUE_BYTES * (1 + found.length + whole.length)),
        );
        loaded.push({ found, whole });
        if (isFull()) state.earlier = yield* fold(pageBytes !== undefined);
      });
      if (state.endsPage) break;
      yield "pause";
    }
    return loaded.length === 0 ? state.earlier : yield* fold(false);
  }
}

function addedFields(earlier: ShardIndex, latest: ShardIndex): readonly Field[] {
  return latest.definition.fields.slice(earlier.definition.fields.length);
}

/** RETURN and LOAD take any name, so the earlier definition would not refuse that of an added field. */
function namesAddedField(words: readonly ByteString[], earlier: ShardIndex, latest: ShardIndex): boolean {
  const added = addedFields(earlier, latest).filter(({ name, source }) => name !== source);
  return added.some(({ name }) => words.includes(name, 1) || words.includes(`@${name}`, 1));
}
