// The commands that ask indexes.

import { BasaltError, bytesOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { answerOf } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import {
  Aggregation,
  Words,
  ask,
  findPage,
  fusedRows,
  job,
  limitOf,
  nodeOfCursor,
  numberText,
  parseAggregate,
  parseDefinition,
  parseHybrid,
  parseSearch,
  parseSpellCheck,
  refusal,
  resultsOf,
  suggestionsOf,
  toLines,
  withDefaultLimit,
} from "../../../../database/search/index";
import type { Asking, Hit, Hits, ShardInfo, Spelling } from "../../../../database/search/index";
import { unpackStrings } from "../../../../storage/engine/index";
import { setOf, writeReply } from "../nested-replies";
import type { NestedReply } from "../nested-replies";
import { infoOf } from "./index-info";
import { keysAllowed } from "./key-rights";
import { profileReply } from "./profile-reply";
import { mapOf, writeFused, writeHits, writeRows } from "./replies";
import { wordsFrom } from "./search-context";
import type { SearchContext } from "./search-context";

/** The node of a cursor may have to run its query again. */
const CURSOR_TIMEOUT_MS = limitOf(0) + 10_000;

/** A query as its node asks it. */
interface Asked {
  readonly words: readonly ByteString[];
  /** Only for FT.PROFILE. */
  readonly profiled?: (shards: readonly Hits["profile"][]) => NestedReply;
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

function askingOf({ args, connection, server }: SearchContext, asked?: Asked): Asking {
  if (connection.database !== 0) throw refusal("Indexes belong to database 0");
  return {
    search: server.search.loaded,
    name: args.string(1),
    client: connection,
    readable: keysAllowed(connection.user, args.string(0).toLowerCase(), "mayRead"),
    isProfiled: asked?.profiled && true,
  };
}

/** For a command without a TIMEOUT of its own. */
function askPlainly(context: SearchContext, kind: "info" | "tags"): ReturnType<typeof ask> {
  return ask(
    askingOf(context),
    { kind, timeoutMs: limitOf(context.server.settings.searchTimeoutMs) },
    wordsFrom(context.args, 2),
  );
}

export function* search(context: SearchContext, asked = askedFrom(context, 2)): Steps {
  const request = parseSearch(asked.words);
  const { page, shards } = yield* findPage(askingOf(context, asked), asked.words, request);
  yield* writeHits(context, page, request, asked.profiled?.(shards.map((shard) => shard.profile)));
}

export function* aggregate(context: SearchContext, asked = askedFrom(context, 2)): Steps {
  const { args, connection, server } = context;
  const words = withDefaultLimit(asked.words);
  const request = parseAggregate(words);
  if (request.cursor !== undefined && asked.profiled !== undefined)
    throw refusal("FT.PROFILE does not support `WITHCURSOR`");
  const aggregation = new Aggregation(askingOf(context, asked), words, request);
  const lines = yield* aggregation.first();
  if (request.cursor === undefined)
    return yield* writeRows(context, lines, undefined, asked.profiled?.(aggregation.profiles));
  const { cursors } = server.search.loaded;
  const owner = [args.string(1), connection.user.name];
  const first = (yield* cursors.read(
    cursors.add(lines, aggregation, { ...request.cursor, owner }),
    owner,
    undefined,
  ))!;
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
    const asking = { ...askingOf(context), wantsDefinition: sides.length > 0 };
    const { page, answers } = yield* findPage(asking, words, parseSearch(words), leftMs());
    if (sides.length === 0 && page.distances.length > 0)
      throw refusal("Vectors belong to VSIM, not to SEARCH");
    sides.push(page.hits);
    definition = answers[0]!.head.listed?.words ?? [];
  }
  const fused = fusedRows(parseDefinition(definition), request, sides, ({ content = "" }) =>
    unpackStrings(content).slice(1),
  );
  const { lines, groupCount } = yield* job(indexes.leastBusy("jobs"), "finish", {
    words: request.laterWords,
    timeoutMs: leftMs(),
    parts: [{ lines: toLines(fused) }],
    nearest: fused.length,
  });
  writeFused(context, lines, groupCount ?? fused.length, usedMs());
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
        shards.map((shard) => shard!),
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
  words.options(
    isRead
      ? {
          COUNT: (option) => {
            count = words.integer(option, 1);
          },
        }
      : {},
  );
  const question = { head: { kind: "cursor", id, count }, strings: [index, connection.user.name] } as const;
  const answer = yield* answerOf(
    server.search.loaded.ask(nodeOfCursor(id) || server.nodeId, question, CURSOR_TIMEOUT_MS),
  );
  if (answer === undefined) throw refusal(isRead ? `Cursor not found, id: ${id}` : "Cursor does not exist");
  if (answer.head.failure !== undefined)
    throw new BasaltError(answer.head.failure.code, answer.head.failure.message);
  if (isRead) yield* writeRows(context, bytesOf(answer.strings[0]!), answer.head.cursor);
  else reply.ok();
}

export function* info(context: SearchContext): Steps {
  const answers = yield* askPlainly(context, "info");
  writeReply(
    context.reply,
    infoOf(answers[0]!.head.listed!, resultsOf<ShardInfo>(answers), context.connection.protocol),
  );
}

/** FT.EXPLAINCLI has a string for each line. */
export function explaining(isByLine: boolean): (context: SearchContext) => Steps {
  return function* (context) {
    const { words } = askedFrom(context, 2);
    const answers = yield* ask(
      askingOf(context),
      { kind: "explain", timeoutMs: parseSearch(words).timeoutMs },
      words,
    );
    const text = resultsOf<ByteString>(answers)[0]!;
    writeReply(context.reply, isByLine ? text.split("\n") : text);
  };
}

export function* tagValues(context: SearchContext): Steps {
  const answers = yield* askPlainly(context, "tags");
  writeReply(context.reply, setOf([...new Set(resultsOf<ByteString[]>(answers).flat())].sort()));
}

export function* spellCheck(context: SearchContext): Steps {
  const { connection, reply } = context;
  const { words: query } = askedFrom(context, 2);
  const answers = yield* ask(
    askingOf(context),
    { kind: "spellcheck", timeoutMs: parseSpellCheck(query).timeoutMs },
    query,
  );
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
