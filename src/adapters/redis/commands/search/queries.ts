// The commands that ask indexes. The client's node asks all shards, and joins their answers.

import { Level, bytesOf } from "../../../../base/index";
import type { ByteString } from "../../../../base/index";
import { answerOf } from "../../../../kv/index";
import type { Steps } from "../../../../kv/index";
import {
  Words,
  decodeHits,
  decodeJson,
  fusedRows,
  limitOf,
  numberText,
  pageOf,
  parseAggregate,
  parseDefinition,
  parseHybrid,
  parseSearch,
  parseSpellCheck,
  refusal,
  suggestionsOf,
  toLines,
} from "../../../../search/index";
import type { Hit, Hits, Spelling } from "../../../../search/index";
import { unpackStrings } from "../../../../storage/index";
import { job } from "../../search/background-steps";
import { nodeOfCursor } from "../../search/cursors";
import { keysAllowed } from "../../search/key-rights";
import type { Answer, QuestionKind } from "../../search/search-messages";
import type { ShardInfo } from "../../search/shard-answers";
import { setOf, writeReply } from "../nested-replies";
import type { NestedReply } from "../nested-replies";
import { infoOf } from "./index-info";
import { profileReply } from "./profile-reply";
import { mapOf, writeFused, writeHits, writeRows } from "./replies";
import { ERR_UNKNOWN_INDEX, wordsFrom } from "./search-context";
import type { SearchContext } from "./search-context";

const CURSOR_TIMEOUT_MS = 10_000;

/** A query as its node asks it. */
interface Asked {
  readonly words: readonly ByteString[];
  readonly wantsDefinition?: boolean;
  /** Only for FT.PROFILE. */
  readonly profiled?: (shards: readonly Pick<Hits, "profile">[]) => NestedReply;
}

/** The words of a query, from this argument on. The node's settings stand before the client's options, which replace them. */
function askedFrom({ args, server: { settings } }: SearchContext, first: number): Asked {
  const [text = "", ...options] = wordsFrom(args, first);
  return {
    words: [
      text,
      "DIALECT",
      String(settings.searchDialect),
      "TIMEOUT",
      String(settings.searchTimeoutMs),
      ...options,
    ],
  };
}

/** undefined after the reply that there is no such index. */
function* askShards(
  context: SearchContext,
  kind: QuestionKind,
  { words, profiled, wantsDefinition }: Asked = { words: wordsFrom(context.args, 2) },
  timeoutMs = limitOf(context.server.settings.searchTimeoutMs),
): Steps<readonly Answer[] | undefined> {
  const { args, connection, reply, server } = context;
  if (connection.database !== 0) throw refusal("Indexes belong to database 0");
  const readable = keysAllowed(connection.user, args.string(0).toLowerCase(), "mayRead");
  const question = { kind, timeoutMs, readable, isProfiled: profiled && true, wantsDefinition };
  // Older nodes would not answer.
  const mayExist = !server.level.isKnown || server.level.current >= Level.search;
  const answers = mayExist
    ? yield* server.search.loaded.gather(question, [args.string(1), ...words], connection)
    : undefined;
  if (answers === undefined) reply.error(ERR_UNKNOWN_INDEX);
  return answers;
}

/** The first string of each answer. */
function resultsOf<Result>(answers: readonly Answer[]): Result[] {
  return answers.map(({ strings }) => decodeJson(strings[0]!) as Result);
}

function hitsOf(answers: readonly Answer[]): Hits[] {
  return answers.map(({ strings }) => {
    const shard = decodeHits(strings[0]!);
    for (let at = 1; at < strings.length; at++) shard.hits[at - 1]!.content = strings[at]!;
    return shard;
  });
}

export function* search(context: SearchContext, asked = askedFrom(context, 2)): Steps {
  const request = parseSearch(asked.words);
  const answers = yield* askShards(context, "search", asked, request.timeoutMs);
  if (answers === undefined) return;
  const shards = hitsOf(answers);
  yield* writeHits(context, pageOf(shards, request), request, asked.profiled?.(shards));
}

export function* aggregate(context: SearchContext, asked = askedFrom(context, 2)): Steps {
  const { args, connection, server } = context;
  const { words, profiled } = asked;
  const { timeoutMs, cursor: wanted } = parseAggregate(words);
  if (wanted !== undefined && profiled !== undefined)
    throw refusal("FT.PROFILE does not support `WITHCURSOR`");
  const answers = yield* askShards(context, "aggregate", asked, timeoutMs);
  if (answers === undefined) return;
  const { indexes, cursors } = server.search.loaded;
  const shards = resultsOf<Pick<Hits, "nearest" | "profile">>(answers);
  const parts = answers.map(({ strings }) => bytesOf(strings[1]!));
  const rows = yield* job(indexes.leastBusy("jobs"), "finish", {
    words,
    timeoutMs,
    parts,
    nearest: shards[0]!.nearest,
  });
  const lines = Buffer.from(rows.buffer, rows.byteOffset, rows.length);
  if (wanted === undefined) return yield* writeRows(context, lines, undefined, profiled?.(shards));
  const owner = [args.string(1), connection.user.name];
  const first = cursors.read(cursors.add(lines, { ...wanted, owner }), owner, undefined)!;
  yield* writeRows(context, first.lines, first.cursor);
}

export function* hybrid(context: SearchContext): Steps {
  const { args, server } = context;
  const request = parseHybrid(wordsFrom(args, 2), server.settings.searchTimeoutMs);
  const { indexes, options } = server.search.loaded;
  const startMs = options.clock.monotonicMs();
  const usedMs = (): number => options.clock.monotonicMs() - startMs;
  const leftMs = (): number => request.later.timeoutMs - usedMs();
  const sides: (readonly Hit[])[] = [];
  let definition: readonly ByteString[] = [];
  for (const words of request.searches) {
    const parsed = parseSearch(words);
    const answers = yield* askShards(
      context,
      "search",
      { words, wantsDefinition: sides.length > 0 },
      leftMs(),
    );
    if (answers === undefined) return;
    const shards = hitsOf(answers);
    if (sides.length === 0 && shards[0]!.distances.length > 0)
      throw refusal("Vectors belong to VSIM, not to SEARCH");
    sides.push(pageOf(shards, parsed).hits);
    definition = answers[0]!.head.listed?.words ?? [];
  }
  const fused = fusedRows(parseDefinition(definition), request, sides, ({ content = "" }) =>
    unpackStrings(content).slice(1),
  );
  const rows = yield* job(indexes.leastBusy("jobs"), "finish", {
    words: request.laterWords,
    timeoutMs: leftMs(),
    parts: [toLines(fused)],
    nearest: fused.length,
  });
  writeFused(context, rows, fused.length, usedMs());
}

/** FT.PROFILE index SEARCH|AGGREGATE [LIMITED] QUERY query … */
export function profile(context: SearchContext): Steps {
  const { args, connection, server } = context;
  const words = new Words(wordsFrom(args, 2));
  const run = words.choice("FT.PROFILE", ["SEARCH", "AGGREGATE"]) === "SEARCH" ? search : aggregate;
  const form = { protocol: connection.protocol, isLimited: words.take("LIMITED") };
  words.choice("FT.PROFILE", ["QUERY"]);
  words.next("QUERY");
  const { clock } = server.search.loaded.options;
  const startMs = clock.monotonicMs();
  return run(context, {
    ...askedFrom(context, form.isLimited ? 5 : 4),
    profiled: (shards) =>
      profileReply(
        shards.map((shard) => shard.profile!),
        clock.monotonicMs() - startMs,
        form,
      ),
  });
}

/** READ index id [COUNT count], and DEL index id. */
export function* cursor(context: SearchContext): Steps {
  const { args, connection, reply, server } = context;
  const words = new Words(wordsFrom(args, 1));
  const isRead = words.choice("FT.CURSOR", ["READ", "DEL"]) === "READ";
  const [index, id] = [words.next("FT.CURSOR"), words.integer("the cursor")];
  let count = isRead ? undefined : 0;
  words.options(isRead ? { COUNT: (option) => (count = words.integer(option, 1)) } : {});
  const question = { head: { kind: "cursor", id, count }, strings: [index, connection.user.name] } as const;
  const answer = yield* answerOf(
    server.search.loaded.ask(nodeOfCursor(id) || server.nodeId, question, CURSOR_TIMEOUT_MS),
  );
  if (answer === undefined) throw refusal(isRead ? `Cursor not found, id: ${id}` : "Cursor does not exist");
  if (isRead) yield* writeRows(context, bytesOf(answer.strings[0]!), answer.head.cursor);
  else reply.ok();
}

export function* info(context: SearchContext): Steps {
  const answers = yield* askShards(context, "info");
  if (answers !== undefined)
    writeReply(
      context.reply,
      infoOf(answers[0]!.head.listed!, resultsOf<ShardInfo>(answers), context.connection.protocol),
    );
}

/** FT.EXPLAINCLI has a string for each line. */
export function explaining(isByLine: boolean): (context: SearchContext) => Steps {
  return function* (context) {
    const asked = askedFrom(context, 2);
    const answers = yield* askShards(context, "explain", asked, parseSearch(asked.words).timeoutMs);
    const [text] = resultsOf<ByteString>(answers ?? []);
    if (text !== undefined) writeReply(context.reply, isByLine ? text.split("\n") : text);
  };
}

export function* tagValues(context: SearchContext): Steps {
  const answers = yield* askShards(context, "tags");
  if (answers !== undefined)
    writeReply(context.reply, setOf([...new Set(resultsOf<ByteString[]>(answers).flat())].sort()));
}

export function* spellCheck(context: SearchContext): Steps {
  const { connection, reply } = context;
  const asked = askedFrom(context, 2);
  const answers = yield* askShards(context, "spellcheck", asked, parseSpellCheck(asked.words).timeoutMs);
  if (answers === undefined) return;
  const terms = suggestionsOf(resultsOf<Spelling>(answers));
  if (connection.protocol === 2)
    return writeReply(
      reply,
      terms.map(([term, words]) => ["TERM", term, words.map(([word, score]) => [numberText(score), word])]),
    );
  const scored = ([word, score]: readonly [ByteString, number]): NestedReply =>
    mapOf([word, () => reply.double(score)]);
  writeReply(reply, { results: mapOf(terms.flatMap(([term, words]) => [term, words.map(scored)])) });
}
