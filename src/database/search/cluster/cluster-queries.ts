// FT.SEARCH and FT.AGGREGATE on the client's node. It asks all shards, and joins their answers.

import { bytesOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { atOneStep } from "../../kv/index";
import type { Steps } from "../../kv/index";
import type { AggregateRequest, SearchRequest } from "../language/requests";
import { decodeJson, encodeJson } from "../language/values";
import { timeout } from "../language/words";
import { job } from "../replicas/background-steps";
import { decodeHits, pageOf } from "../results/hits";
import type { Hits } from "../results/hits";
import { MAX_ANSWER_BYTES, countOfLines, isTooLarge, tooLarge } from "../results/lines";
import { pagingOf } from "../results/paging";
import type { PageRequest, Position } from "../results/paging";
import type { Lines } from "../results/pipeline";
import type { FurtherRows } from "./cursors";
import type { NodeSearch } from "./node-search";
import type { Answer, ShardQuestion } from "./search-messages";

/** If the shards would read more documents than these in vain, they are asked for keys first. */
const MAX_NEEDLESS_CONTENTS = 100;
/** For all shards together, but each may send the least bytes. */
export const PAGE = { rows: 10_000, bytes: 4 * 1024 * 1024, leastBytes: 64 * 1024 };

/** The client of a query, and its index. */
export interface Asking extends Pick<ShardQuestion, "readable" | "isProfiled" | "wantsDefinition"> {
  readonly search: NodeSearch;
  readonly name: ByteString;
  readonly client: { readonly hasLeft: boolean };
  /** The query keeps a standby at one step over several questions. */
  readonly hasStep?: boolean;
}

export function ask(
  { search, name, client, readable, isProfiled, wantsDefinition, hasStep }: Asking,
  question: Pick<ShardQuestion, "kind" | "timeoutMs" | "page" | "knowsLists">,
  words: readonly ByteString[],
): Steps<readonly Answer[]> {
  const { kind, timeoutMs, page, knowsLists } = question;
  return search.gather(
    { kind, timeoutMs, readable, isProfiled, wantsDefinition, knowsLists, page },
    [name, ...words],
    client,
    hasStep,
  );
}

/** The first string of each answer. */
export function resultsOf<Result>(answers: readonly Answer[]): Result[] {
  return answers.map(({ strings }) => decodeJson(strings[0]!) as Result);
}

export interface FoundPage {
  readonly page: Hits;
  readonly shards: readonly Hits[];
  readonly answers: readonly Answer[];
}

function* askForHits(
  asking: Asking,
  words: readonly ByteString[],
  request: SearchRequest,
  timeoutMs: number,
): Steps<FoundPage> {
  const answers = yield* ask(asking, { kind: "search", timeoutMs }, words);
  const shards = answers.map(({ strings, hits }) => {
    const shard = hits ?? decodeHits(strings[0]!);
    for (let at = 1; at < strings.length; at++) shard.hits[at - 1]!.content = strings[at]!;
    return shard;
  });
  return { page: pageOf(shards, request), shards, answers };
}

/**
 * No shard knows which of its hits are on the page. So for a late page, the shards first return only keys and sort values, and then
 * repeat the query for the keys of the page. If one of these no longer matches, both steps begin again.
 */
export function* findPage(
  asking: Asking,
  words: readonly ByteString[],
  request: SearchRequest,
  timeoutMs = request.timeoutMs,
): Steps<FoundPage> {
  const { clock, placement } = asking.search.options;
  const { offset, count, returned } = request;
  const endMs = clock.monotonicMs() + timeoutMs;
  const { length: shards } = placement.all;
  if (returned?.length === 0) return yield* askForHits(asking, words, request, timeoutMs);
  if (
    shards === 1 ||
    shards * (offset + count) - count <= Math.max(MAX_NEEDLESS_CONTENTS, offset === 0 ? 10 * shards : 0)
  ) {
    try {
      return yield* askForHits(asking, words, request, timeoutMs);
    } catch (error) {
      if (!isTooLarge(error)) throw error;
    }
  }
  while (clock.monotonicMs() < endMs) {
    const found = yield* atOneStep(placement.standby, () =>
      askForKeysFirst({ ...asking, hasStep: true }, words, request, endMs),
    );
    if (found !== undefined) return found;
  }
  throw timeout();
}

/** Undefined if a key of the page no longer matches. */
function* askForKeysFirst(
  asking: Asking,
  words: readonly ByteString[],
  request: SearchRequest,
  endMs: number,
): Steps<FoundPage | undefined> {
  const { clock } = asking.search.options;
  const found = yield* askForHits(asking, [...words, "NOCONTENT"], request, endMs - clock.monotonicMs());
  const keys = found.page.hits.map(({ key }) => key);
  if (keys.length === 0) return found;
  const narrowed = [...words, "LIMIT", "0", String(keys.length), "INKEYS", String(keys.length), ...keys];
  const { page } = yield* askForHits(
    { ...asking, isProfiled: undefined },
    narrowed,
    { ...request, offset: 0 },
    endMs - clock.monotonicMs(),
  );
  return page.hits.length === keys.length
    ? { ...found, page: { ...page, total: found.page.total } }
    : undefined;
}

/** The rows of an aggregation, at once or in pages. */
export class Aggregation implements FurtherRows {
  isOver = false;
  profiles: readonly Hits["profile"][] = [];
  private after: Position | undefined;
  /** The rows before `after`. */
  private passed = 0;

  constructor(
    private asking: Asking,
    private readonly words: readonly ByteString[],
    private readonly request: AggregateRequest,
  ) {}

  get bytes(): number {
    return this.words.reduce((sum, { length }) => sum + length, 0);
  }

  /** Without a cursor, these are all. */
  *first(): Steps<Uint8Array> {
    const { cursor, steps, timeoutMs } = this.request;
    const { clock, placement } = this.asking.search.options;
    const paging = pagingOf(steps);
    const endMs = clock.monotonicMs() + timeoutMs;
    if (paging !== undefined && cursor !== undefined) {
      const lines = yield* this.next(cursor.count, PAGE.bytes);
      // The cursor outlives its connection.
      this.asking = { ...this.asking, client: { hasLeft: false } };
      return lines;
    }
    try {
      const { lines } = yield* this.askShards(undefined, 0, endMs);
      this.isOver = true;
      return lines;
    } catch (error) {
      // Only the rows before a late window may have been too large.
      if (!isTooLarge(error) || paging === undefined || paging.window[0] === 0) throw error;
    }
    this.asking = { ...this.asking, hasStep: true };
    const lines = yield* atOneStep(placement.standby, () => this.next(Infinity, MAX_ANSWER_BYTES, endMs));
    if (lines === undefined) throw timeout();
    if (!this.isOver) throw tooLarge();
    return lines;
  }

  *next(
    rows: number,
    bytes: number,
    endMs = this.asking.search.options.clock.monotonicMs() + this.request.timeoutMs,
  ): Steps<Uint8Array> {
    const { clock, placement } = this.asking.search.options;
    const parts: Uint8Array[] = [];
    let [{ after, passed }, rowsLeft, bytesLeft] = [this, rows, bytes];
    do {
      if (clock.monotonicMs() >= endMs) throw timeout();
      const { length: shards } = placement.all;
      const limits = {
        rows: Math.ceil(PAGE.rows / shards),
        bytes: Math.max(PAGE.leastBytes, PAGE.bytes / shards),
      };
      const page = yield* this.askShards({ ...limits, after }, passed, endMs);
      [after, passed] = [page.upTo, page.passed ?? 0];
      parts.push(page.lines);
      rowsLeft -= countOfLines(page.lines);
      bytesLeft -= page.lines.length;
      // After half of its time, a cursor returns the rows that it has, even none. So a narrow FILTER makes progress.
      if (rows < Infinity && endMs - clock.monotonicMs() < this.request.timeoutMs / 2) break;
    } while (after !== undefined && rowsLeft > 0 && bytesLeft > 0);
    [this.after, this.passed, this.isOver] = [after, passed, after === undefined];
    return Buffer.concat(parts);
  }

  private *askShards(
    page: PageRequest | undefined,
    passed: number,
    endMs: number,
  ): Steps<Lines & { readonly passed?: number }> {
    const { asking, words } = this;
    const { indexes, options } = asking.search;
    const leftMs = (): number => endMs - options.clock.monotonicMs();
    const answers = yield* ask(
      asking,
      { kind: "aggregate", timeoutMs: leftMs(), knowsLists: true, page: page && encodeJson(page) },
      words,
    );
    const heads = resultsOf<Pick<Hits, "nearest" | "profile"> & Pick<Lines, "upTo">>(answers);
    const { nearest } = heads[0]!;
    this.profiles = heads.map(({ profile }) => profile);
    const parts = answers.map(({ strings }, at) => ({ lines: bytesOf(strings[1]!), upTo: heads[at]!.upTo }));
    const isPage = page !== undefined && nearest === undefined;
    return yield* job(indexes.leastBusy("jobs"), "finish", {
      words,
      timeoutMs: leftMs(),
      parts,
      nearest,
      passed: isPage ? passed : undefined,
    });
  }
}
