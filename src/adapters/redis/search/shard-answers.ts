// Answers a question about one shard, on its leader. The strings of an answer:
//
//   search       the encoded hits; unless only keys are wanted, then for each hit, packed: its payload, and the names and values of its content
//   aggregate    the count of KNN and the profile as JSON; the lines of the rows
//   others       their result as JSON

import { BasaltError, bytesOf } from "../../../base/index";
import type { ByteString } from "../../../base/index";
import { answerOf } from "../../../kv/index";
import type { LongReadClient, Reader, Site, Steps } from "../../../kv/index";
import {
  MAX_ANSWER_BYTES,
  decodeHits,
  encodeJson,
  linesIn,
  parseSearch,
  timeout,
  tooLarge,
} from "../../../search/index";
import type { Loaded, QueryJob } from "../../../search/index";
import { packStrings } from "../../../storage/index";
import { pointsHere } from "../keyspace/read-points";
import type { ReadPoint, TimeUse } from "../keyspace/read-points";
import { job } from "./background-steps";
import { Documents } from "./documents";
import { HitContents } from "./hit-contents";
import { DICTIONARIES_ROW, decodeDictionaries, indexNamed } from "./index-list";
import type { NodeIndexes } from "./node-indexes";
import { coversPrefixes } from "./key-rights";
import type { Answer, ShardQuestion } from "./search-messages";
import type { IndexSurroundings, ShardIndex, Turn } from "./shard-index";
import { ShardView } from "./shard-view";

const NO_CLIENT: LongReadClient = { hasLeft: false, sendPart: (next) => next(), announce: () => undefined };
/** FT.INFO waits this long for the end of a build. So it shows a small index complete. */
const INFO_WAIT_MS = 200;
/** A very short timeout should not fail only because one round of the index is under way. */
const LEAST_WAIT_MS = 50;

export interface ShardInfo {
  readonly documents: number;
  readonly words: number;
  readonly lastId: number;
  readonly bytes: number;
  readonly builtShare: number;
  readonly indexedTotal: number;
  readonly failuresTotal: number;
  readonly lastFailure?: readonly [key: ByteString, problem: ByteString] | undefined;
}

export function textOfLines({ buffer, byteOffset, length }: Uint8Array): ByteString {
  return Buffer.from(buffer, byteOffset, length).toString("latin1");
}

export class ShardRun {
  private readonly endMs: number;
  private bytes = 0;

  constructor(
    private readonly surroundings: Omit<IndexSurroundings, "paced">,
    private readonly site: Site,
    private readonly question: ShardQuestion,
  ) {
    this.endMs = surroundings.clock.monotonicMs() + question.timeoutMs;
  }

  private get leftMs(): number {
    return this.endMs - this.surroundings.clock.monotonicMs();
  }

  /** undefined if the question should be asked again. */
  *answer(indexes: NodeIndexes, [name = "", ...words]: readonly ByteString[]): Steps<Answer | undefined> {
    const { site, question } = this;
    const { evaluator } = site;
    const point = yield* this.point("read");
    if (point === undefined || evaluator === undefined || site.evaluator !== evaluator) return undefined;
    const { list, open } = indexes.of(evaluator);
    const listed = indexNamed(list, name);
    if (listed === undefined) return { head: {}, strings: [] };
    const index = open.get(listed.id)!;
    let view: ShardView | undefined;
    try {
      view = yield* this.viewAt(index, point);
      if (view === undefined) return undefined;
      const { hiddenSlots, owned } = view;
      const readable =
        question.readable &&
        (coversPrefixes(question.readable, index.definition.prefixes) ? undefined : question.readable);
      const query = {
        store: index.place.store,
        words,
        timeoutMs: this.leftMs,
        hiddenSlots,
        readable,
        synonyms: listed.synonyms,
        isProfiled: question.isProfiled,
      };
      const reader = view.newReader();
      const strings = yield* reader.during(this.run(index, query, reader));
      const isListed = question.kind === "info" || question.wantsDefinition === true;
      return { head: { index: listed.id, owned, ...(isListed && { listed }) }, strings };
    } catch (error) {
      if (!(error instanceof BasaltError) || !/^(SEARCH|ADDON)_/.test(error.code)) throw error;
      if (error.code === "SEARCH_CLOSED" || error.code === "SEARCH_DAMAGED") index.reportFailure(error);
      if (error.code === "SEARCH_CLOSED" && !open.has(listed.id)) return undefined;
      return {
        head: { index: listed.id, failure: { code: error.code, message: error.message } },
        strings: [],
      };
    } finally {
      view?.release();
    }
  }

  private *point(time: TimeUse): Steps<ReadPoint | undefined> {
    return (yield* answerOf<readonly ReadPoint[]>((done) =>
      pointsHere(NO_CLIENT, [this.site], time, done),
    ))[0];
  }

  /** Waits until the index has reached the point. undefined if this node has lost its leadership. */
  private *viewAt(index: ShardIndex, point: ReadPoint): Steps<ShardView | undefined> {
    const isInfo = this.question.kind === "info";
    let turn = yield* this.turn(index, point, false, isInfo ? INFO_WAIT_MS : this.leftMs);
    if (turn === undefined && isInfo) turn = yield* this.turn(index, point, true, this.leftMs);
    if (turn === "due") {
      // A reply may leave out an expired key only if its time is logged (kv/long/long-reads.ts).
      if ((yield* this.point("log"))?.term !== point.term) return undefined;
      const logged = yield* this.point("read");
      if (logged === undefined) return undefined;
      turn = yield* this.turn(index, { ...logged, nowMs: point.nowMs }, isInfo, this.leftMs);
    }
    if (turn instanceof ShardView || turn === "due") return turn === "due" ? undefined : turn;
    if (turn !== undefined) throw turn;
    if (index.builtShare === 1) throw timeout();
    const percent = Math.floor(100 * index.builtShare);
    throw new BasaltError(
      "SEARCH_BUILDING",
      `The index is being built: shard ${this.site.group} has ${percent}% of its keys. FT.INFO shows the progress`,
    );
  }

  private turn(
    index: ShardIndex,
    point: ReadPoint,
    acceptsUnfinished: boolean,
    waitMs: number,
  ): Steps<Turn | undefined> {
    return answerOf((resume) => {
      let cancel = (): void => undefined;
      const done = (turn: Turn): void => {
        cancel();
        resume(turn);
      };
      const waiter = { index: point.index, nowMs: point.nowMs, acceptsUnfinished, done };
      index.wait(waiter);
      if (!index.waiters.has(waiter)) return;
      cancel = this.surroundings.scheduler.after(
        Math.max(waitMs, LEAST_WAIT_MS),
        () => index.waiters.delete(waiter) && resume(undefined),
      );
    });
  }

  private *run(index: ShardIndex, query: QueryJob, reader: Reader): Steps<readonly ByteString[]> {
    const { thread } = index.place;
    const { kind } = this.question;
    const documents = new Documents(reader, index.definition);
    if (kind === "search")
      return yield* this.withContents(index, yield* job(thread, kind, query), query, documents);
    if (kind === "spellcheck") {
      // The job must begin before the next update, so this cannot wait for the disk.
      const row = this.surroundings.storage.get(this.site.group, DICTIONARIES_ROW, "anywhere");
      const dictionaries = decodeDictionaries(typeof row === "string" ? row : null);
      return [encodeJson(yield* job(thread, kind, { ...query, dictionaries }))];
    }
    if (kind === "aggregate") return yield* this.aggregate(index, query, documents);
    if (kind !== "info") return [encodeJson(yield* job(thread, kind, query))];
    const { builtShare } = index;
    const { progress: _, lastFailure, ...state } = yield* job(thread, kind, query);
    // It names a key.
    const info: ShardInfo = {
      ...state,
      builtShare,
      lastFailure: query.readable === undefined ? lastFailure : undefined,
    };
    return [encodeJson(info)];
  }

  private readonly count = (bytes: number): void => {
    if ((this.bytes += bytes) > MAX_ANSWER_BYTES) throw tooLarge();
    if (this.leftMs <= 0) throw timeout();
  };

  private *withContents(
    { definition, place }: ShardIndex,
    encoded: ByteString,
    query: QueryJob,
    documents: Documents,
  ): Steps<readonly ByteString[]> {
    const request = parseSearch(query.words);
    const { returned, withPayloads, offset, highlight, summary } = request;
    if (returned?.length === 0 && withPayloads !== true) return [encoded];
    const found = decodeHits(encoded);
    const reader = new HitContents(definition, request, found, documents, this.count);
    yield* reader.read(this.question.isOnly && found.nearest === undefined ? offset : 0);
    let { contents } = reader;
    if ((highlight ?? summary) !== undefined)
      contents = yield* job(place.thread, "decorate", { ...query, timeoutMs: this.leftMs, contents });
    return [encoded, ...contents.map((pairs, at) => packStrings([reader.payloads[at]!, ...pairs.flat()]))];
  }

  private *aggregate(
    { place: { thread } }: ShardIndex,
    query: QueryJob,
    documents: Documents,
  ): Steps<readonly ByteString[]> {
    const { lines, missing, ...head } = yield* job(thread, "aggregate", query);
    if (missing === undefined) return [encodeJson(head), textOfLines(lines)];
    const { count } = this;
    const loaded: ByteString[] = [];
    for (const [keys] of linesIn(missing.keys)) {
      yield* documents.each(keys as ByteString[], function* (_key, value) {
        const whole = missing.loadsAll ? yield* documents.whole(value!, count) : [];
        const found = yield* documents.found(value!, missing.sources);
        // A source without a value takes room, too.
        count(found.flat().reduce((sum, { length }) => sum + length, found.length));
        loaded.push(`${JSON.stringify({ found, whole } satisfies Loaded)}\n`);
      });
      yield "pause";
    }
    const reduced = yield* job(thread, "reduce", {
      ...query,
      timeoutMs: this.leftMs,
      rows: lines,
      loaded: bytesOf(loaded.join("")),
    });
    return [encodeJson(head), textOfLines(reduced)];
  }
}
