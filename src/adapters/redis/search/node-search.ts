// Search on one node: it answers for the shards that it leads, and asks all shards for its own clients.

import { BasaltError } from "../../../base/index";
import type { ByteString, SeededRandom } from "../../../base/index";
import type { PeerCalls } from "../../../dispatch/index";
import { answerOf, answersOf } from "../../../kv/index";
import type { Site, Steps } from "../../../kv/index";
import { KeySet } from "../../../routing/index";
import { timeout } from "../../../search/index";
import { coverAllSlots } from "../keyspace/coverage";
import { runSteps } from "./background-steps";
import { Cursors } from "./cursors";
import { NodeIndexes } from "./node-indexes";
import type { NodeIndexesOptions } from "./node-indexes";
import { SEARCH_SERVICE } from "./search-messages";
import type { Answer, Question, ShardQuestion } from "./search-messages";
import { ShardRun, textOfLines } from "./shard-answers";

/** A move hands its slots over within a moment, and an election takes up to a second. */
const RETRY_MS = { first: 5, most: 200 };

export interface NodeSearchOptions extends NodeIndexesOptions {
  readonly nodeId: number;
  readonly random: SeededRandom;
  /** undefined if there are no other nodes. */
  readonly calls: PeerCalls | undefined;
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

  constructor(readonly options: NodeSearchOptions) {
    this.indexes = new NodeIndexes(options);
    this.cursors = new Cursors(options.nodeId, options.scheduler, options.random);
  }

  /** Without an answer, the question should be asked again. */
  serve({ head, strings }: Question, done: (answer: Answer | undefined) => void): void {
    const { options, indexes } = this;
    if (head.kind === "cursor") {
      const read = this.cursors.read(head.id, strings, head.count);
      return done(read && { head: { cursor: read.cursor }, strings: [textOfLines(read.lines)] });
    }
    const site = options.placement.all.find(({ group }) => group === head.group);
    if (site === undefined || options.isStopped()) return done(undefined);
    const run = new ShardRun(options, site, head);
    runSteps(options, answering(run.answer(indexes, strings), done));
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
      let isOver = false;
      const end = (answer?: Answer): void => {
        if (isOver) return;
        isOver = true;
        cancel();
        done(answer);
      };
      const cancel = scheduler.after(timeoutMs, end);
      this.serve(question, end);
    };
  }

  /**
   * The answers of all shards, when they have the same index and own each slot exactly once. undefined if no shard has the index.
   * Throws a BasaltError.
   */
  *gather(
    question: Omit<ShardQuestion, "group" | "isOnly">,
    words: readonly ByteString[],
    client: { readonly hasLeft: boolean },
  ): Steps<readonly Answer[] | undefined> {
    const { placement, clock, scheduler, isStopped } = this.options;
    // A very short limit is for the work of the shards. They need a moment to say that it is over.
    const endMs = clock.monotonicMs() + question.timeoutMs;
    for (let pauseMs = RETRY_MS.first; ; pauseMs = Math.min(2 * pauseMs, RETRY_MS.most)) {
      const { slotRoutes } = placement;
      const sites = [...placement.all];
      const timeoutMs = Math.max(1, Math.ceil(endMs - clock.monotonicMs()));
      const asks = sites.map((site) => {
        const head = { ...question, timeoutMs, group: site.group, isOnly: sites.length === 1 };
        return this.ask(site.leader, { head, strings: words }, timeoutMs + RETRY_MS.most, site);
      });
      const isLeaderless = sites.some(({ leader }) => leader === 0);
      const answers = isLeaderless ? [] : (yield* answersOf(asks)).filter((answer) => answer !== undefined);
      const failure = answers.find(({ head }) => head.failure !== undefined)?.head.failure;
      if (failure !== undefined) throw new BasaltError(failure.code, failure.message);
      const areAll =
        !isStopped() &&
        answers.length === sites.length &&
        placement.isCurrent !== false &&
        sites.every((site, at) => site === placement.all[at]);
      if (
        areAll &&
        placement.all.length === sites.length &&
        answers.every(({ head }) => head.index === answers[0]!.head.index)
      ) {
        if (answers[0]!.head.index === undefined) return undefined;
        const views = answers.map(({ head }, at) => ({
          group: sites[at]!.group,
          owned: head.owned && KeySet.from(head.owned),
        }));
        if (coverAllSlots(views, slotRoutes)) return answers;
      }
      if (client.hasLeft || isStopped() || clock.monotonicMs() + pauseMs >= endMs)
        throw isLeaderless ? new BasaltError("SEARCH_NO_LEADER", "A shard has no leader") : timeout();
      yield* answerOf<void>((done) => scheduler.after(pauseMs, done));
    }
  }

  close(): Promise<void> {
    this.cursors.clear();
    return this.indexes.close();
  }
}
