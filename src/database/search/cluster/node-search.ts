// Search on one node: it answers for the shards that it leads, and asks all shards for its own clients.

import { BasaltError } from "../../../base/primitives/index";
import type { ByteString, SeededRandom } from "../../../base/primitives/index";
import { LONGEST_PAUSE_MS } from "../../dispatch/index";
import type { LeaderWaits, PeerCalls } from "../../dispatch/index";
import { answerOf, answersOf, atOneStep } from "../../kv/index";
import type { Placement, Site, Steps } from "../../kv/index";
import { KeySet, coverAllSlots } from "../../routing/index";
import { isSearchError, noSuchIndex, timeout } from "../language/words";
import { runSteps } from "../replicas/background-steps";
import { NodeIndexes } from "../replicas/node-indexes";
import type { IndexFigures, NodeIndexesOptions } from "../replicas/node-indexes";
import { bufferOf } from "../results/lines";
import { Cursors } from "./cursors";
import { SEARCH_SERVICE } from "./search-messages";
import type { Answer, CursorQuestion, Question, ShardQuestion } from "./search-messages";
import { ShardRun } from "./shard-answers";
import type { AnswerSurroundings } from "./shard-answers";

/** Each try repeats the query in all shards, so the pauses grow. A new leader or route ends a pause at once. Without a leader, only that ends it. */
const RETRY_MS = { first: 5, most: 200 };

export interface NodeSearchOptions extends NodeIndexesOptions, Pick<AnswerSurroundings, "pointAt"> {
  readonly nodeId: number;
  readonly leaderWaits: LeaderWaits;
  readonly random: SeededRandom;
  /** undefined if there are no other nodes. */
  readonly calls: PeerCalls | undefined;
}

/** The resources and the activity of this node's search. */
export interface SearchFigures {
  readonly indexes: readonly IndexFigures[];
  /** The part of `--memory` that search may use while it has an index. */
  readonly budgetBytes: number;
  /** Outside the heap of the node's own thread. */
  readonly cacheBytes: number;
  readonly threadBytes: number;
  /** Within it: the contents of results that are being read, and the rows of cursors. */
  readonly resultBytes: number;
  readonly cursors: number;
  /** Questions that this node has answered as a leader, and those of them that have failed or run out of time. */
  readonly queriesTotal: number;
  readonly failedQueriesTotal: number;
  readonly timeoutsTotal: number;
  readonly rebuildsTotal: number;
}

/** A generator function within a method would be costly: V8 makes a new prototype and hidden class for it at each call. */
function* answering(steps: Steps<Answer | undefined>, done: (answer: Answer | undefined) => void): Steps {
  let answer: Answer | undefined;
  try {
    answer = yield* steps;
  } finally {
    done(answer);
  }
}

export class NodeSearch {
  readonly indexes: NodeIndexes;
  readonly cursors: Cursors;
  private readonly surroundings: AnswerSurroundings;

  constructor(readonly options: NodeSearchOptions) {
    this.indexes = new NodeIndexes(options);
    const { workBytes } = this.indexes.budget;
    this.cursors = new Cursors(options, workBytes);
    this.surroundings = {
      ...options,
      workBytes,
      counts: { resultBytes: 0, queriesTotal: 0, failedQueriesTotal: 0, timeoutsTotal: 0 },
    };
  }

  get figures(): SearchFigures {
    const {
      cursors,
      surroundings: { counts },
    } = this;
    const { claimedBytes, figures: indexes, threadBytes, rebuildsTotal } = this.indexes;
    return {
      ...counts,
      indexes,
      threadBytes,
      rebuildsTotal,
      budgetBytes: claimedBytes,
      cacheBytes: indexes.reduce((sum, { memoryBytes }) => sum + memoryBytes, 0),
      resultBytes: counts.resultBytes + cursors.bytes,
      cursors: cursors.count,
    };
  }

  /** Without an answer, the question should be asked again. `isOwn`: this node asks. */
  serve({ head, strings }: Question, done: (answer: Answer | undefined) => void, isOwn = false): void {
    const { options, indexes } = this;
    if (options.isStopped()) return done(undefined);
    if (head.kind === "cursor") return runSteps(options, answering(this.readCursor(head, strings), done));
    const site = options.placement.all.find(({ group }) => group === head.group);
    if (site === undefined) return done(undefined);
    const run = new ShardRun(this.surroundings, site, head, isOwn);
    runSteps(options, answering(run.answer(indexes, strings), done));
  }

  private *readCursor(
    { id, count }: CursorQuestion,
    owner: readonly ByteString[],
  ): Steps<Answer | undefined> {
    try {
      const read = yield* this.cursors.read(id, owner, count);
      return read && { head: { cursor: read.cursor }, strings: [bufferOf(read.lines).toString("latin1")] };
    } catch (error) {
      if (!isSearchError(error)) throw error;
      return { head: { failure: { code: error.code, message: error.message } }, strings: [] };
    }
  }

  /** Asks a node, which may be this one. */
  ask(
    node: number,
    question: Question,
    timeoutMs: number,
    whileLeading?: Site,
  ): (done: (answer: Answer | undefined) => void) => void {
    const { calls, nodeId, scheduler } = this.options;
    return (done) => {
      if (node !== nodeId && node !== 0 && calls !== undefined) {
        const call = {
          service: SEARCH_SERVICE,
          input: question,
          timeoutMs,
          ...(whileLeading && { whileLeading }),
        };
        return calls.send(node, call, (reached) =>
          done(
            typeof reached === "string" || reached.output?.head === null
              ? undefined
              : (reached.output as Answer | undefined),
          ),
        );
      }
      if (node !== nodeId) return done(undefined);
      let isOver = false as boolean;
      let cancel: (() => void) | undefined = undefined;
      const end = (answer?: Answer): void => {
        if (isOver) return;
        isOver = true;
        cancel?.();
        done(answer);
      };
      this.serve(question, end, true);
      if (!isOver) cancel = scheduler.after(timeoutMs, end);
    };
  }

  /**
   * The answers of all shards, when they have the same index and own each slot exactly once. `words` begin with the name of the index.
   * Throws a BasaltError. With `hasStep`, the caller already keeps a standby at one step.
   */
  *gather(
    question: Omit<ShardQuestion, "group" | "isOnly">,
    words: readonly ByteString[],
    client: { readonly hasLeft: boolean },
    hasStep = false,
  ): Steps<readonly Answer[]> {
    const { kind, readable, isProfiled, wantsDefinition, knowsLists, page } = question;
    const { placement, clock, leaderWaits, isStopped } = this.options;
    // A very short limit is for the work of the shards. They need a moment to say that it is over.
    const endMs = clock.monotonicMs() + question.timeoutMs;
    for (let pauseMs = RETRY_MS.first; ; pauseMs = Math.min(2 * pauseMs, RETRY_MS.most)) {
      const { slotRoutes } = placement;
      const sites = [...placement.all];
      const timeoutMs = Math.max(1, Math.ceil(endMs - clock.monotonicMs()));
      const asks = sites.map((site) => {
        const [{ group }, isOnly] = [site, sites.length === 1];
        const head = {
          kind,
          timeoutMs,
          readable,
          isProfiled,
          wantsDefinition,
          knowsLists,
          page,
          group,
          isOnly,
        };
        return this.ask(site.leader, { head, strings: words }, timeoutMs + RETRY_MS.most, site);
      });
      const isLeaderless = sites.some(({ leader }) => leader === 0);
      const standby = hasStep ? undefined : placement.standby;
      const given = isLeaderless ? [] : yield* atOneStep(standby, () => answersOf(asks));
      const answers = (given ?? []).filter((answer) => answer !== undefined);
      const failure = answers.find(({ head }) => head.failure !== undefined)?.head.failure;
      if (failure !== undefined) throw new BasaltError(failure.code, failure.message);
      const areAll =
        !isStopped() &&
        answers.length === sites.length &&
        placement.isCurrent !== false &&
        sites.every((site, at) => site === placement.all[at]);
      if (areAll && placement.all.length === sites.length) {
        const complete = completeAnswers(answers, sites, slotRoutes);
        if (complete !== undefined) return complete;
      }
      if (client.hasLeft || isStopped() || clock.monotonicMs() + pauseMs >= endMs)
        throw isLeaderless ? new BasaltError("SEARCH_NO_LEADER", "A shard has no leader") : timeout();
      const leftMs = Math.min(Math.ceil(endMs - pauseMs - clock.monotonicMs()), LONGEST_PAUSE_MS);
      yield* answerOf<void>((done) => leaderWaits.changes.next(done, isLeaderless ? leftMs : pauseMs));
    }
  }

  close(): Promise<void> {
    this.cursors.clear();
    return this.indexes.close();
  }
}

/** Undefined if the shards must be asked again. A new shard gets the list of indexes only after its start, and has no keys until then. */
export function completeAnswers(
  answers: readonly Answer[],
  sites: readonly Pick<Site, "group">[],
  routes: Placement["slotRoutes"],
): readonly Answer[] | undefined {
  const indexed = answers.filter(({ head }) => head.index !== undefined);
  if (indexed.length === 0) throw noSuchIndex();
  if (indexed.some(({ head }) => head.index !== indexed[0]!.head.index)) return undefined;
  const views = answers.map(({ head }, at) => {
    const { group } = sites[at]!;
    const isEmpty = head.index === undefined && routes?.every((route) => route.group !== group) === true;
    return {
      group,
      isKnown: isEmpty || head.index !== undefined,
      owned: isEmpty ? KeySet.EMPTY : head.owned && KeySet.from(head.owned),
    };
  });
  return views.every(({ isKnown }) => isKnown) && coverAllSlots(views, routes) ? indexed : undefined;
}
